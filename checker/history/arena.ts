import { assert } from '../assert.ts';

/** The state of an arena at one moment, which can be posted to another thread. */
export interface ArenaSnapshot {
  /** All entries. The same buffer may hold later entries beyond this view. */
  readonly words: Int32Array;
  readonly starts: Int32Array;
  readonly table: Int32Array;
}

/** The layout of an entry's header: its number, and then its size and kind. */
const HEADER_SIZE_OFFSET = 1;
const ENTRY_HEADER_WORDS = 2;

/** The size (in words or bytes) and the kind share one word. */
const ENTRY_KIND_COUNT = 8;
const ENTRY_SIZE_MAX = 0x7fff_ffff / ENTRY_KIND_COUNT;

/** V8 concatenates strings up to this length by copying, and longer ones as ropes. */
const SHORT_ASCII_BYTES_MAX = 12;

/**
 * Interns sequences of words or bytes, each with a kind from 0 to 7, and numbers them from 0 in
 * insertion order. Entries are packed into one array and indexed by an open-addressing hash table.
 * Equality is decided by a full comparison, never by the hash alone.
 */
export class SequenceInterner {
  readonly #isShared: boolean;
  /** Read-only entries from a snapshot. This arena's own entries are numbered after them. */
  readonly #base: SequenceInterner | undefined;
  readonly #baseCount: number;
  #count = 0;
  #words: Int32Array;
  #used = 0;
  /** The offset of each of this arena's own entries. */
  #starts: Int32Array;
  /**
   * The hash table: a power of two in size, at most three quarters full. A slot has two words: the
   * entry's offset plus 1, or 0, and its hash, so that a collision does not load the entry.
   */
  #table: Int32Array;

  /** @param isShared - whether snapshots share memory with other threads instead of being copied */
  constructor(isShared: boolean, base?: SequenceInterner) {
    this.#isShared = isShared;
    this.#base = base;
    this.#baseCount = base?.count ?? 0;
    this.#words = allocateWords(64, isShared);
    this.#starts = allocateWords(16, isShared);
    this.#table = allocateWords(32, isShared);
  }

  /** Creates an arena on top of a snapshot, whose memory it never writes. */
  static from(snapshot: ArenaSnapshot): SequenceInterner {
    const base = new SequenceInterner(false);
    base.#count = snapshot.starts.length;
    base.#words = snapshot.words;
    base.#used = snapshot.words.length;
    base.#starts = snapshot.starts;
    base.#table = snapshot.table;
    return new SequenceInterner(false, base);
  }

  /** @throws CheckerBug if the arena was created from a snapshot; post the original instead */
  snapshot(): ArenaSnapshot {
    assert(this.#base === undefined, 'cannot snapshot an arena that was created from a snapshot');
    return {
      words: this.#words.subarray(0, this.#used),
      starts: this.#starts.subarray(0, this.#count),
      table: this.#table,
    };
  }

  get count(): number {
    return this.#baseCount + this.#count;
  }

  kind(index: number): number {
    return this.#entrySize(index) % ENTRY_KIND_COUNT;
  }

  /** The length of an entry, in words or bytes. */
  getEntryLength(index: number): number {
    return (this.#entrySize(index) / ENTRY_KIND_COUNT) | 0;
  }

  /** Returns a stable, read-only view of a word entry. */
  words(index: number): Int32Array {
    if (index < this.#baseCount && this.#base !== undefined) return this.#base.words(index);
    const content = (this.#starts[index - this.#baseCount] as number) + ENTRY_HEADER_WORDS;
    return this.#words.subarray(content, content + this.getEntryLength(index));
  }

  /** Returns one word of an entry, which is cheaper than a view. */
  wordAt(index: number, offset: number): number {
    if (index < this.#baseCount && this.#base !== undefined)
      return this.#base.wordAt(index, offset);
    const start = this.#starts[index - this.#baseCount] as number;
    return this.#words[start + ENTRY_HEADER_WORDS + offset] as number;
  }

  /** Returns a copy of a byte entry. */
  bytes(index: number): Uint8Array<ArrayBuffer> {
    if (index < this.#baseCount && this.#base !== undefined) return this.#base.bytes(index);
    const content = (this.#starts[index - this.#baseCount] as number) + ENTRY_HEADER_WORDS;
    const bytes = new Uint8Array(this.getEntryLength(index));
    for (let i = 0; i < bytes.length; i++) {
      bytes[i] = (this.#words[content + (i >>> 2)] as number) >>> (8 * (i & 3));
    }
    return bytes;
  }

  /** Returns a byte entry as a string if it is short and ASCII, which is faster than decoding it. */
  shortAscii(index: number): string | undefined {
    if (index < this.#baseCount && this.#base !== undefined) return this.#base.shortAscii(index);
    const length = this.getEntryLength(index);
    if (length > SHORT_ASCII_BYTES_MAX) return undefined;
    const content = (this.#starts[index - this.#baseCount] as number) + ENTRY_HEADER_WORDS;
    let text = '';
    for (let i = 0; i < length; i++) {
      const byte = ((this.#words[content + (i >>> 2)] as number) >>> (8 * (i & 3))) & 0xff;
      if (byte > 0x7f) return undefined;
      text += String.fromCharCode(byte);
    }
    return text;
  }

  /** Interns the words from `begin` up to, but excluding, `end`, and returns the entry's number. */
  entry(kind: number, source: Int32Array, begin: number, end: number): number {
    const hash = hashOfWords(kind, source, begin, end);
    const base = this.#base;
    const known = base === undefined ? -1 : base.#findWordEntry(hash, kind, source, begin, end);
    if (known >= 0) return known;
    const own = this.#findWordEntry(hash, kind, source, begin, end);
    if (own >= 0) return this.#baseCount + own;
    let word = this.#appendEntryHeader(hash, kind, end - begin, end - begin);
    for (let at = begin; at < end; at++) this.#words[word++] = source[at] as number;
    return this.#baseCount + this.#count - 1;
  }

  /** Like `entry`, for bytes. */
  internBytes(kind: number, source: Uint8Array, begin: number, end: number): number {
    const hash = hashOfBytes(kind, source, begin, end);
    const base = this.#base;
    const known = base === undefined ? -1 : base.#findByteEntry(hash, kind, source, begin, end);
    if (known >= 0) return known;
    const own = this.#findByteEntry(hash, kind, source, begin, end);
    if (own >= 0) return this.#baseCount + own;
    let word = this.#appendEntryHeader(hash, kind, end - begin, (end - begin + 3) >>> 2);
    for (let at = begin; at < end; at += 4) this.#words[word++] = readWordAt(source, at, end);
    return this.#baseCount + this.#count - 1;
  }

  /** Searches this arena's own entries. Returns -1 if there is no match. */
  #findWordEntry(
    hash: number,
    kind: number,
    source: Int32Array,
    begin: number,
    end: number,
  ): number {
    const size = (end - begin) * ENTRY_KIND_COUNT + kind;
    let slot = -1;
    while ((slot = this.#nextMatchingSlot(hash, size, slot)) >= 0) {
      const start = (this.#table[slot] as number) - 1;
      let word = start + ENTRY_HEADER_WORDS;
      let at = begin;
      for (; at < end; at++) if (this.#words[word++] !== source[at]) break;
      if (at >= end) return this.#words[start] as number;
    }
    return -1;
  }

  #findByteEntry(
    hash: number,
    kind: number,
    source: Uint8Array,
    begin: number,
    end: number,
  ): number {
    const size = (end - begin) * ENTRY_KIND_COUNT + kind;
    let slot = -1;
    while ((slot = this.#nextMatchingSlot(hash, size, slot)) >= 0) {
      const start = (this.#table[slot] as number) - 1;
      let word = start + ENTRY_HEADER_WORDS;
      let at = begin;
      for (; at < end; at += 4) if (this.#words[word++] !== readWordAt(source, at, end)) break;
      if (at >= end) return this.#words[start] as number;
    }
    return -1;
  }

  /** Returns the next slot after `slot` (-1 to start) with this hash and size, or -1. */
  #nextMatchingSlot(hash: number, size: number, slot: number): number {
    const table = this.#table;
    const mask = table.length - 2;
    for (let at = slot < 0 ? hash & mask : (slot + 2) & mask; ; at = (at + 2) & mask) {
      const start = (table[at] as number) - 1;
      if (start < 0) return -1;
      // The owning thread added this entry after the snapshot, so it is not visible here.
      if (start >= this.#used) continue;
      if (table[at + 1] === hash && this.#words[start + HEADER_SIZE_OFFSET] === size) return at;
    }
  }

  /** Adds an entry's header and returns the offset for its content. */
  #appendEntryHeader(hash: number, kind: number, length: number, wordsNeeded: number): number {
    assert(length < ENTRY_SIZE_MAX, 'a value has 2^28 elements or more');
    const own = this.#count++;
    if (own === this.#starts.length)
      this.#starts = growArray(this.#starts, 2 * own, this.#isShared);
    const start = this.#used;
    this.#used += ENTRY_HEADER_WORDS + wordsNeeded;
    if (this.#used > this.#words.length) {
      const capacity = Math.max(this.#used, 2 * this.#words.length);
      this.#words = growArray(this.#words, capacity, this.#isShared);
    }
    this.#starts[own] = start;
    this.#words[start] = own;
    this.#words[start + HEADER_SIZE_OFFSET] = length * ENTRY_KIND_COUNT + kind;
    if (8 * this.#count > 3 * this.#table.length) this.#rehash();
    this.#insertIntoHashTable(start, hash);
    return start + ENTRY_HEADER_WORDS;
  }

  #rehash(): void {
    const old = this.#table;
    this.#table = allocateWords(2 * old.length, this.#isShared);
    for (let at = 0; at < old.length; at += 2) {
      if (old[at] !== 0) this.#insertIntoHashTable((old[at] as number) - 1, old[at + 1] as number);
    }
  }

  #insertIntoHashTable(start: number, hash: number): void {
    const table = this.#table;
    const mask = table.length - 2;
    let at = hash & mask;
    while (table[at] !== 0) at = (at + 2) & mask;
    table[at] = start + 1;
    table[at + 1] = hash;
  }

  #entrySize(index: number): number {
    if (index < this.#baseCount && this.#base !== undefined) return this.#base.#entrySize(index);
    const start = this.#starts[index - this.#baseCount] as number;
    return this.#words[start + HEADER_SIZE_OFFSET] as number;
  }
}

function allocateWords(length: number, isShared: boolean): Int32Array {
  return isShared ? new Int32Array(new SharedArrayBuffer(4 * length)) : new Int32Array(length);
}

function growArray(old: Int32Array, length: number, isShared: boolean): Int32Array {
  const array = allocateWords(length, isShared);
  array.set(old);
  return array;
}

function hashOfWords(kind: number, source: Int32Array, begin: number, end: number): number {
  let hash = kind;
  for (let i = begin; i < end; i++) {
    hash = Math.imul(((hash << 5) | (hash >>> 27)) ^ (source[i] as number), 0x9e3779b1);
  }
  return finalizeHash(hash);
}

function hashOfBytes(kind: number, source: Uint8Array, begin: number, end: number): number {
  let hash = kind;
  for (let at = begin; at < end; at += 4) {
    hash = Math.imul(((hash << 5) | (hash >>> 27)) ^ readWordAt(source, at, end), 0x9e3779b1);
  }
  return finalizeHash(hash);
}

/** Reads four bytes as a little-endian word, padded with zeros at the end. */
function readWordAt(source: Uint8Array, at: number, end: number): number {
  if (at + 4 > end) return readPaddedLastWord(source, at, end);
  return (
    (source[at] as number) |
    ((source[at + 1] as number) << 8) |
    ((source[at + 2] as number) << 16) |
    ((source[at + 3] as number) << 24)
  );
}

function readPaddedLastWord(source: Uint8Array, at: number, end: number): number {
  let word = source[at] as number;
  if (at + 1 < end) word |= (source[at + 1] as number) << 8;
  if (at + 2 < end) word |= (source[at + 2] as number) << 16;
  return word;
}

/** MurmurHash3's finalizer, which mixes all bits into the low bits that select the slot. */
function finalizeHash(hash: number): number {
  let bits = hash ^ (hash >>> 16);
  bits = Math.imul(bits, 0x85ebca6b);
  bits ^= bits >>> 13;
  bits = Math.imul(bits, 0xc2b2ae35);
  return bits ^ (bits >>> 16);
}
