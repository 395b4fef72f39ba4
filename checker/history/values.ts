import { SequenceInterner, type ArenaSnapshot } from './arena.ts';
import { CheckerBug, defined } from '../assert.ts';
import type { Json } from './history.ts';
import { isArray } from './json.ts';

/** The id of `null`. */
export const NULL_VALUE_ID = -1;

/** Integers from 0 to this limit are their own ids. */
const INLINE_INTEGER_MAX = 0x3fff_ffff;

/**
 * The kinds of arena entries. Entries are equal if their kind and words are, so by induction two
 * values share an entry if and only if they are structurally equal.
 */
const ENTRY_KIND_FALSE = 0;
const ENTRY_KIND_TRUE = 1;
/** The two halves of a double. */
const ENTRY_KIND_NUMBER = 2;
/** A string in UTF-8, four bytes per word. */
const ENTRY_KIND_STRING = 3;
/** A string in UTF-16, used only if it has a lone surrogate, which UTF-8 cannot encode. */
const ENTRY_KIND_UTF16_STRING = 4;
/** The ids of the elements. */
const ENTRY_KIND_ARRAY = 5;
/** Alternating ids of member names and values, in the order in which the names were interned. */
const ENTRY_KIND_OBJECT = 6;

/** The size limit of the cache of decoded values, in arena words. */
const DECODE_CACHE_WORDS_MAX = 1 << 22;

/** Larger objects need a sort that is not quadratic. */
const INSERTION_SORT_MEMBERS_MAX = 32;

/** A snapshot of a value store, for another thread. */
export type ValuesSnapshot = ArenaSnapshot;

/**
 * Interns JSON values as 32-bit ids, which are equal if and only if the values are structurally
 * equal. Integers from 0 to 2³⁰-1 are their own ids, so most histories need no lookups. `null` is
 * -1, and other values count down from -2 and are packed into an arena: a set of 100,000 integers
 * takes 400 KB. Values are decoded on demand.
 */
export class Values {
  readonly #arena: SequenceInterner;
  /** Caches decoded values, because engines request the same ones repeatedly. */
  readonly #decoded: (Json | undefined)[] = [];
  readonly #textIds = new Map<string, number>();
  #decodedWords = 0;
  /** The element ids of the arrays under construction, innermost last. */
  #stack = new Int32Array(64);
  #top = 0;
  #bytes = new Uint8Array(256);

  /** @param isShared - whether snapshots share memory with other threads, rather than copying it */
  constructor(isShared: boolean = false, arena: SequenceInterner = new SequenceInterner(isShared)) {
    this.#arena = arena;
  }

  /** Restores a store without copying shared memory. Later additions are private to it. */
  static from(snapshot: ValuesSnapshot): Values {
    return new Values(false, SequenceInterner.from(snapshot));
  }

  snapshot(): ValuesSnapshot {
    return this.#arena.snapshot();
  }

  id(value: Json = null): number {
    if (value === null) return NULL_VALUE_ID;
    if (typeof value === 'number') return this.number(value);
    if (typeof value === 'string') return this.#internString(value);
    if (typeof value === 'boolean') return this.boolean(value);
    return isArray(value) ? this.#internArray(value) : this.#internObject(value);
  }

  value(id: number): Json {
    if (id >= 0) return id;
    if (id === NULL_VALUE_ID) return null;
    const index = -2 - id;
    const known = this.#decoded[index];
    if (known !== undefined) return known;
    const value = this.#decodeEntry(index);
    this.#decodedWords += this.#arena.getEntryLength(index) + 4;
    if (this.#decodedWords > DECODE_CACHE_WORDS_MAX) return value;
    while (this.#decoded.length <= index) this.#decoded.push(undefined);
    this.#decoded[index] = value;
    return value;
  }

  /** Returns a read-only view of an array's element ids; undefined for any other value. */
  elements(id: number): Int32Array | undefined {
    if (id >= NULL_VALUE_ID) return undefined;
    const index = -2 - id;
    return this.#arena.kind(index) === ENTRY_KIND_ARRAY ? this.#arena.words(index) : undefined;
  }

  boolean(value: boolean): number {
    return -2 - this.#arena.entry(value ? ENTRY_KIND_TRUE : ENTRY_KIND_FALSE, this.#stack, 0, 0);
  }

  number(value: number): number {
    const integer = value | 0;
    if (integer === value && integer >= 0 && integer <= INLINE_INTEGER_MAX) return integer;
    double[0] = value;
    return -2 - this.#arena.entry(ENTRY_KIND_NUMBER, halves, 0, 2);
  }

  /** Returns the id of the ASCII string in the byte range; `end` is exclusive. */
  ascii(bytes: Uint8Array, start: number, end: number): number {
    return -2 - this.#arena.internBytes(ENTRY_KIND_STRING, bytes, start, end);
  }

  /** Starts a possibly nested array. Call `element` for each id, then `endArray(marker)`. */
  beginArray(): number {
    return this.#top;
  }

  element(id: number): void {
    if (this.#top === this.#stack.length) {
      const grown = new Int32Array(2 * this.#top);
      grown.set(this.#stack);
      this.#stack = grown;
    }
    this.#stack[this.#top++] = id;
  }

  /** Completes an array and returns its id. */
  endArray(begin: number): number {
    const index = this.#arena.entry(ENTRY_KIND_ARRAY, this.#stack, begin, this.#top);
    this.#top = begin;
    return -2 - index;
  }

  /**
   * Like `endArray`, for elements that alternate between the name and the value of a member.
   * Returns the id of that object, or undefined if a name is repeated.
   */
  endObject(begin: number): number | undefined {
    const stack = this.#stack;
    const end = this.#top;
    this.#top = begin;
    sortMembers(stack, begin, end);
    for (let at = begin + 2; at < end; at += 2) if (stack[at] === stack[at - 2]) return undefined;
    return -2 - this.#arena.entry(ENTRY_KIND_OBJECT, stack, begin, end);
  }

  /** Discards all arrays under construction. */
  abandonArrays(): void {
    this.#top = 0;
  }

  #internArray(value: readonly Json[]): number {
    const begin = this.beginArray();
    for (const element of value) this.element(this.id(element));
    return this.endArray(begin);
  }

  #internObject(value: { readonly [key: string]: Json }): number {
    const begin = this.beginArray();
    for (const name of Object.keys(value)) {
      const member = value[name];
      if (member === undefined) continue;
      this.element(this.#internString(name));
      this.element(this.id(member));
    }
    return defined(this.endObject(begin), 'two member names have one id');
  }

  #internString(value: string): number {
    const known = this.#textIds.get(value);
    if (known !== undefined) return known;
    const id = -2 - this.#storeStringInArena(value);
    if (this.#textIds.size < DECODE_CACHE_WORDS_MAX / 16 && value.length <= 1024) {
      this.#textIds.set(value, id);
    }
    return id;
  }

  #storeStringInArena(value: string): number {
    if (!value.isWellFormed()) {
      const units = Int32Array.from({ length: value.length }, (_, i) => value.charCodeAt(i));
      return this.#arena.entry(ENTRY_KIND_UTF16_STRING, units, 0, units.length);
    }
    if (this.#bytes.length < 3 * value.length) this.#bytes = new Uint8Array(3 * value.length);
    const { written } = encoder.encodeInto(value, this.#bytes);
    return this.#arena.internBytes(ENTRY_KIND_STRING, this.#bytes, 0, written);
  }

  #decodeEntry(index: number): Json {
    const kind = this.#arena.kind(index);
    switch (kind) {
      case ENTRY_KIND_FALSE:
        return false;
      case ENTRY_KIND_TRUE:
        return true;
      case ENTRY_KIND_NUMBER:
        halves.set(this.#arena.words(index));
        return double[0] as number;
      case ENTRY_KIND_STRING:
        return this.#arena.shortAscii(index) ?? decoder.decode(this.#arena.bytes(index));
      case ENTRY_KIND_UTF16_STRING:
        return Array.from(this.#arena.words(index), (unit) => String.fromCharCode(unit)).join('');
      case ENTRY_KIND_ARRAY:
        return this.#decodeArray(index);
      case ENTRY_KIND_OBJECT:
        return this.#decodeObject(index);
      default:
        throw new CheckerBug(`unknown value kind: ${kind}`);
    }
  }

  #decodeArray(index: number): Json {
    const arena = this.#arena;
    // oxlint-disable-next-line unicorn/no-new-array -- `push` would reserve 17 elements for a pair
    const array = new Array<Json>(arena.getEntryLength(index));
    for (let i = 0; i < array.length; i++) array[i] = this.value(arena.wordAt(index, i));
    return array;
  }

  #decodeObject(index: number): Json {
    const arena = this.#arena;
    let object: Record<string, Json> = {};
    for (let i = 0, length = arena.getEntryLength(index); i < length; i += 2) {
      const name = this.value(arena.wordAt(index, i)) as string;
      const member = this.value(arena.wordAt(index, i + 1));
      // Assignment would set the prototype.
      if (name === '__proto__') object = { ...object, [name]: member };
      else object[name] = member;
    }
    return object;
  }
}

/** Sorts pairs of a name and a value in place, by descending id of the name. */
function sortMembers(words: Int32Array, begin: number, end: number): void {
  if (end - begin > 2 * INSERTION_SORT_MEMBERS_MAX)
    return sortManyMembers(words.subarray(begin, end));
  for (let next = begin + 2; next < end; next += 2) {
    const name = words[next] as number;
    const value = words[next + 1] as number;
    let at = next;
    for (; at > begin && (words[at - 2] as number) < name; at -= 2) {
      words[at] = words[at - 2] as number;
      words[at + 1] = words[at - 1] as number;
    }
    words[at] = name;
    words[at + 1] = value;
  }
}

function sortManyMembers(words: Int32Array): void {
  const unsorted = words.slice();
  const offsets: number[] = [];
  for (let at = 0; at < words.length; at += 2) offsets.push(at);
  offsets.sort((a, b) => (unsorted[b] as number) - (unsorted[a] as number));
  let at = 0;
  for (const offset of offsets) {
    words[at++] = unsorted[offset] as number;
    words[at++] = unsorted[offset + 1] as number;
  }
}

const double = new Float64Array(1);
const halves = new Int32Array(double.buffer);
const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
