import type { Json } from '../../history/history.ts';
import { asObjectOrEmpty, isArray, type JsonObject } from '../../history/json.ts';
import { BracketedEntryReader } from '../bracket-reader.ts';
import { EntryError, type EntryBatchResult, type EntryReader } from '../entries.ts';
import { isObject } from '../entry-fields.ts';
import { FieldNameResolver, type FieldName } from '../field-names.ts';
import { formatFieldName } from '../fields/usage.ts';
import type { Mapping } from '../mapping.ts';
import { CommentLineFilter } from './comment-lines.ts';
import { parseJson } from './json-value.ts';
import { LINE_BYTES_MAX } from './jsonl.ts';

/** Members within this many characters can still show that the first object is itself an operation. */
const LOOKAHEAD_CHARS = 1 << 14;
/** Bounds the work for an object that contains many arrays. */
const EXAMINED_ARRAYS_MAX = 100;
/** The search for the array ends at this depth, because each open bracket needs memory. */
const SEARCH_DEPTH_MAX = 10_000;
/** An operation has one of these fields, unlike a fault. */
const CLIENT_FIELDS: readonly (FieldName | undefined)[] = ['process', 'key', 'value', 'input'];

interface OpenBracket {
  /** The offset in the file. */
  readonly begin: number;
  readonly isArray: boolean;
  /** The name of the current member of an object. */
  member: string;
  /** Whether an array's first element has ended. */
  hasElement: boolean;
}

/**
 * Reads JSON entries, which may be in an array inside one object, as in `{"seed":7,"ops":[…]}`. The
 * array is streamed, and the text before it is replaced by spaces to keep lines and columns.
 */
export class JsonEntryReader implements EntryReader {
  readonly ignoredFields: string[] = [];
  readonly #entries = new BracketedEntryReader(parseJson);
  readonly #comments = new CommentLineFilter();
  readonly #mapping: Mapping;
  #layout: 'undecided' | 'plain' | 'wrapped' = 'undecided';
  /** All text while the layout is undecided, and afterwards the text around the array. */
  #outer = '';
  #offset = 0;
  readonly #open: OpenBracket[] = [];
  #lexer: 'value' | 'string' | 'escape' = 'value';
  #lastString = '';
  readonly #topLevelNames: string[] = [];
  #examinedArrays = 0;
  /** The array of operations. Its end is infinite until the closing bracket arrives. */
  #array: { readonly path: string; readonly begin: number; end: number } | undefined;

  constructor(mapping: Mapping = {}) {
    this.#mapping = mapping;
  }

  get remarks(): readonly string[] {
    return this.#comments.remarks;
  }

  get isBetween(): boolean {
    return this.#layout !== 'undecided' && !this.#comments.isHolding && this.#entries.isBetween;
  }

  skipLine(): void {
    this.#entries.skipLine();
  }

  push(text: string): EntryBatchResult {
    return this.#pushData(this.#comments.push(text));
  }

  #pushData(text: string): EntryBatchResult {
    if (this.#layout === 'plain') return this.#entries.push(text);
    const offset = this.#offset;
    const wasUndecided = this.#layout === 'undecided';
    if (wasUndecided) this.#outer += text;
    this.#scanChunk(text);
    if (!wasUndecided) return this.#splitChunk(text, offset);
    return this.#layout === 'undecided' ? { entries: [] } : this.#releaseHead();
  }

  end(): EntryBatchResult {
    // The held text is the start of a line, and so completes no entry.
    let head = this.#pushData(this.#comments.end());
    if (head.error !== undefined) return head;
    if (this.#layout === 'undecided') {
      this.#decideLayout();
      head = this.#releaseHead();
      if (head.error !== undefined) return head;
    }
    const last = this.#entries.end();
    const result = { ...last, entries: [...head.entries, ...last.entries] };
    const problem = this.#layout === 'wrapped' && !last.error ? this.#checkWrapper() : undefined;
    return problem === undefined ? result : { ...failure(problem), entries: result.entries };
  }

  #releaseHead(): EntryBatchResult {
    const head = this.#outer;
    this.#outer = '';
    if (this.#layout === 'wrapped') return this.#splitChunk(head, 0);
    const { operations } = this.#mapping;
    return operations === undefined
      ? this.#entries.push(head)
      : failure(`the file has no array ${formatFieldName(operations)}, which the mapping names`);
  }

  #splitChunk(text: string, offset: number): EntryBatchResult {
    const { begin = 0, end = 0 } = this.#array ?? {};
    const [from, to] = [Math.max(0, begin - offset), Math.max(0, end - offset)];
    const before = text.slice(0, from);
    this.#outer += (from > 0 ? `${before}[]` : '') + text.slice(to);
    if (this.#outer.length > LINE_BYTES_MAX)
      return failure(`more than ${LINE_BYTES_MAX} characters surround the array of operations`);
    return this.#entries.push(before.replaceAll(/[^\n]/g, ' ') + text.slice(from, to));
  }

  #scanChunk(text: string): void {
    for (let at = 0; at < text.length && this.#layout !== 'plain'; at++, this.#offset++) {
      const character = text[at] as string;
      if (this.#lexer === 'value') this.#scanStructure(character);
      else if (this.#lexer === 'escape') this.#lexer = 'string';
      else if (character === '"') this.#lexer = 'value';
      else if (character === '\\') this.#lexer = 'escape';
      else if (this.#layout === 'undecided') this.#lastString += character;
      if (this.#layout !== 'undecided') continue;
      const [outermost] = this.#open;
      const isOutside = outermost === undefined ? character.trim() !== '' : outermost.isArray;
      const limit = this.#array === undefined ? LINE_BYTES_MAX : LOOKAHEAD_CHARS;
      if (isOutside || this.#open.length > SEARCH_DEPTH_MAX || this.#offset >= limit)
        this.#decideLayout();
    }
  }

  #scanStructure(character: string): void {
    const open = this.#open;
    if (character === '"') {
      this.#lexer = 'string';
      this.#lastString = '';
    } else if (character === ':' && this.#layout === 'undecided') {
      const object = open.at(-1);
      if (object !== undefined) object.member = this.#lastString;
      if (open.length === 1) this.#topLevelNames.push(this.#lastString);
    } else if (character === '{' || character === '[') {
      open.push({ begin: this.#offset, isArray: character === '[', member: '', hasElement: false });
    } else if (character === '}' || character === ']') {
      const { begin = 0 } = open.pop() ?? {};
      if (this.#array === undefined) this.#examineElement(begin);
      else if (this.#array.begin === begin) this.#array.end = this.#offset + 1;
    }
  }

  /** Decides from the first element of an array whether the array holds the operations. */
  #examineElement(begin: number): void {
    const array = this.#open.at(-1);
    if (array?.isArray !== true || array.hasElement) return;
    array.hasElement = true;
    if (this.#open.find((bracket) => bracket.isArray) !== array) return;
    if (this.#examinedArrays++ >= EXAMINED_ARRAYS_MAX) return;
    const path = this.#open
      .slice(0, -1)
      .map(({ member }) => member)
      .join('.');
    const { operations } = this.#mapping;
    const isChosen =
      operations === undefined
        ? this.#resemblesOperation(tryParseObject(this.#outer.slice(begin, this.#offset + 1)))
        : path === operations;
    if (isChosen) this.#array = { path, begin: array.begin, end: Infinity };
  }

  #decideLayout(): void {
    const isWrapped =
      this.#array !== undefined &&
      (this.#mapping.operations !== undefined || !this.#isFirstObjectOperation());
    this.#layout = isWrapped ? 'wrapped' : 'plain';
  }

  #isFirstObjectOperation(): boolean {
    const fields = this.#recognizeFields(this.#topLevelNames);
    const has = (...names: FieldName[]): boolean => names.some((name) => fields.includes(name));
    return has('value', 'input') || (has('f', 'type') && has('process', 'key'));
  }

  #resemblesOperation(element: Json | undefined): boolean {
    const fields = this.#recognizeFields(Object.keys(asObjectOrEmpty(element ?? null)));
    const hasTypeOrTime = fields.some(
      (field) => field === 'f' || field === 'type' || field === 'start',
    );
    return hasTypeOrTime && fields.some((field) => CLIENT_FIELDS.includes(field));
  }

  #recognizeFields(names: readonly string[]): readonly (FieldName | undefined)[] {
    const resolvers = [new FieldNameResolver(this.#mapping), new FieldNameResolver()];
    return resolvers.flatMap((resolver) => names.map((name) => resolver.canonicalName(name)));
  }

  /** Lists the other members of the outer object. Returns a message if they make the file ambiguous. */
  #checkWrapper(): string | undefined {
    const { path: chosen = '' } = this.#array ?? {};
    const wrapper = tryParseObject(this.#outer);
    if (wrapper === undefined)
      return `the text around the array ${formatFieldName(chosen)} is not one JSON object`;
    let rival: string | undefined;
    const visit = (object: JsonObject, prefix: string): void => {
      for (const [name, value] of Object.entries(object)) {
        const path = prefix + name;
        if (chosen.startsWith(prefix) && !`${chosen}.`.startsWith(`${path}.`))
          this.ignoredFields.push(path);
        if (isObject(value)) visit(value, `${path}.`);
        else if (isArray(value) && this.#resemblesOperation(value[0])) rival ??= path;
      }
    };
    visit(wrapper, '');
    if (rival === undefined || this.#mapping.operations !== undefined) return undefined;
    return (
      `both ${formatFieldName(chosen)} and ${formatFieldName(rival)} seem to hold operations; if one ` +
      `array is the whole history, pass --mapping FILE with ${JSON.stringify({ operations: chosen })}`
    );
  }
}

function tryParseObject(text: string): JsonObject | undefined {
  try {
    return asObjectOrEmpty(parseJson(text));
  } catch (error) {
    if (error instanceof EntryError) return undefined;
    throw error;
  }
}

function failure(message: string): EntryBatchResult {
  return { entries: [], error: { line: 1, column: 1, message } };
}
