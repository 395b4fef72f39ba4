import { assertNever, defined } from '../assert.ts';
import type { Json } from '../history/history.ts';
import {
  EntryError,
  type EntryBatchResult,
  type ParsedFileRecord,
  type EntryReader,
  type InputError,
  type Position,
} from './entries.ts';
import { LINE_BYTES_MAX } from './json/jsonl.ts';

const NEWLINE = 10;
const TRAILING_TEXT_MESSAGE = 'unexpected text after the end of the history';
/** The characters that affect nesting. Inside brackets, all others are left to the parser. */
const STRUCTURAL_CHAR_TABLE = buildCharacterTable('\n;"\\()[]{}#');
const OPENING_BRACKET_TABLE = buildCharacterTable('([{');
const WHITESPACE_TABLE = buildCharacterTable(' ,\t\n\v\f\r');
/** The characters that end a number or a symbol. */
const TOKEN_DELIMITER_TABLE = buildCharacterTable(' ,\t\n\v\f\r;"()[]{}\\');

/** The lexical context of the next character. */
type LexerState =
  | 'value'
  /** A number, symbol or character literal outside brackets. */
  | 'word'
  | 'tag'
  | 'text'
  | 'string escape'
  | 'comment'
  | 'character'
  | 'behind #'
  /** As in `#<Object java.lang.Object@1f>`. */
  | 'unreadable';

/** A syntax error with its position, thrown to stop reading. */
class PositionedSyntaxError extends Error {
  readonly error: InputError;

  constructor(message: string, { line, column }: Position) {
    super(message);
    this.error = { line, column, message };
  }
}

/**
 * Splits an EDN or JSON file into entries, which are either concatenated or wrapped in one vector,
 * list or array. It buffers at most one incomplete entry and examines each character twice,
 * regardless of the chunk size.
 */
export class BracketedEntryReader implements EntryReader {
  readonly remarks: readonly string[] = [];
  readonly ignoredFields: readonly string[] = [];
  readonly #parse: (text: string) => Json | undefined;
  /** The current chunk and the offset of its next character. */
  #text = '';
  #at = 0;
  /** The entry's text from earlier chunks. It is read only once, since that forces a copy. */
  #buffered = '';
  /** The offset in the chunk at which the entry starts or continues. */
  #from = 0;
  #state: LexerState = 'value';
  /** The start of the current entry; undefined between entries. */
  #begin: Position | undefined;
  #depth = 0;
  /** The number of values the entry still needs. Metadata and discarded forms each add one. */
  #missing = 0;
  /** The nesting depth of `<` in an unreadable object. */
  #angles = 0;
  /** The matching bracket, while the current entry may still turn out to be the outer list. */
  #opening: string | undefined;
  /** The bracket that closes the outer list of entries; undefined outside such a list. */
  #close: string | undefined;
  #hasStarted = false;
  #isOver = false;
  /** The start of a second outer list, if the file has one. */
  #second: Position | undefined;
  /** The line in which the previous entry ended. */
  #previousLine = 0;
  /** The current line and its start offset in the chunk (negative for an earlier chunk). */
  #line = 1;
  #lineBegin = 0;

  /** @param parse - parses one entry; returns undefined to skip it, or throws EntryError */
  constructor(parse: (text: string) => Json | undefined) {
    this.#parse = parse;
  }

  get isBetween(): boolean {
    return this.#begin === undefined && this.#state === 'value' && !this.#isOver;
  }

  skipLine(): void {
    this.#hasStarted = true;
    this.#line++;
    this.#lineBegin = 0;
  }

  push(text: string): EntryBatchResult {
    this.#text = text;
    this.#at = 0;
    this.#from = 0;
    const entries: ParsedFileRecord[] = [];
    try {
      this.#scanChunk(entries);
    } catch (error) {
      if (!(error instanceof PositionedSyntaxError)) throw error;
      return { entries, error: error.error };
    }
    this.#lineBegin -= text.length;
    this.#at = 0;
    if (this.#begin === undefined) return { entries };
    this.#buffered += text.slice(this.#from);
    if (this.#buffered.length <= LINE_BYTES_MAX) return { entries };
    const message = `an entry is longer than ${LINE_BYTES_MAX} characters, expected one operation`;
    return { entries, error: new PositionedSyntaxError(message, this.#begin).error };
  }

  end(): EntryBatchResult {
    const end = this.#currentPosition();
    // The end of the file also ends an atom.
    const last = this.push('\n');
    if (last.error !== undefined) return last;
    if (this.#opening !== undefined) this.#openOuterList(this.#opening);
    const isOpen =
      this.#begin !== undefined || this.#state !== 'value' || this.#close !== undefined;
    if (!isOpen && this.#second !== undefined) {
      const { error } = new PositionedSyntaxError(TRAILING_TEXT_MESSAGE, this.#second);
      return { ...last, error, flaw: 'joined' };
    }
    if (!isOpen) return last;
    const message =
      this.#begin === undefined
        ? `the input ends before the closing "${this.#close}"`
        : 'the input ends before the end of this entry';
    const { error } = new PositionedSyntaxError(message, this.#begin ?? end);
    // An entry that began in an earlier line, or after another entry, may have swallowed whole entries.
    const isTorn =
      this.#begin === undefined ||
      this.#buffered.lastIndexOf('{') === 0 ||
      (this.#begin.line === end.line && this.#previousLine < end.line);
    return isTorn ? { ...last, error, flaw: 'torn' } : { ...last, error };
  }

  #scanChunk(entries: ParsedFileRecord[]): void {
    const text = this.#text;
    for (; this.#at < text.length; this.#at++) {
      const code = text.charCodeAt(this.#at);
      if (this.#state === 'value' && this.#depth > 0 && this.#opening === undefined) {
        if (code >= 128 || STRUCTURAL_CHAR_TABLE[code] === 0) continue;
        if (OPENING_BRACKET_TABLE[code] === 1) {
          this.#depth++;
          continue;
        }
      }
      this.#consumeCharacter(text[this.#at] ?? '', entries);
      if (code !== NEWLINE) continue;
      this.#line++;
      this.#lineBegin = this.#at + 1;
    }
  }

  #consumeCharacter(character: string, entries: ParsedFileRecord[]): void {
    switch (this.#state) {
      case 'text':
        if (character === '"') this.#endValue(this.#at + 1, entries);
        else if (character === '\\') this.#state = 'string escape';
        break;
      case 'comment':
        if (character === '\n') this.#state = 'value';
        break;
      case 'string escape':
        this.#state = 'text';
        break;
      case 'character':
        this.#state = this.#depth > 0 ? 'value' : 'word';
        break;
      case 'unreadable':
        if (character === '<') this.#angles++;
        else if (character === '>' && --this.#angles === 0) this.#endValue(this.#at + 1, entries);
        break;
      case 'word':
      case 'tag':
        if (!isCharacterInTable(TOKEN_DELIMITER_TABLE, character)) break;
        if (this.#state === 'word') this.#endValue(this.#at, entries);
        this.#state = 'value';
        this.#scanValueCharacter(character, entries);
        break;
      case 'behind #':
        this.#state = 'value';
        this.#scanDispatchCharacter(character, entries);
        break;
      case 'value':
        this.#scanValueCharacter(character, entries);
        break;
      default:
        assertNever(this.#state);
    }
  }

  #scanValueCharacter(character: string, entries: ParsedFileRecord[]): void {
    if (isCharacterInTable(WHITESPACE_TABLE, character)) return;
    if (character === ';') {
      this.#state = 'comment';
      return;
    }
    if (this.#opening !== undefined) {
      // An operation is a map, or a vector that starts with a process name.
      if ('()[]{}#^'.includes(character)) this.#openOuterList(this.#opening);
      this.#opening = undefined;
    }
    if (character === ')' || character === ']' || character === '}') {
      this.#closeBracket(character, entries);
      return;
    }
    const isFirst = this.#begin === undefined;
    if (this.#isOver && character === '[') {
      this.#second ??= this.#currentPosition();
      [this.#isOver, this.#hasStarted] = [false, false];
    }
    if (isFirst) this.#beginEntry();
    switch (character) {
      case '"':
        this.#state = 'text';
        break;
      case '\\':
        this.#state = 'character';
        break;
      case '#':
        if (!this.#isInsideSymbol()) this.#state = 'behind #';
        break;
      case '(':
      case '[':
        if (isFirst && !this.#hasStarted) this.#opening = character === '(' ? ')' : ']';
        this.#depth++;
        break;
      case '{':
        this.#depth++;
        break;
      case '^':
        if (this.#depth === 0) this.#missing++;
        break;
      // Quote characters neither start nor end a value.
      case "'":
      case '`':
      case '~':
      case '@':
        break;
      default:
        if (this.#depth === 0) this.#state = 'word';
    }
  }

  /** Whether a `#` inside brackets is part of a symbol, judging by the previous character. */
  #isInsideSymbol(): boolean {
    const before = this.#at === 0 ? this.#buffered.at(-1) : this.#text[this.#at - 1];
    return (
      this.#depth > 0 && before !== undefined && !isCharacterInTable(TOKEN_DELIMITER_TABLE, before)
    );
  }

  #scanDispatchCharacter(character: string, entries: ParsedFileRecord[]): void {
    const isFirst = this.#buffered.length + this.#at - this.#from === 1;
    switch (character) {
      case '_':
        // A `#_` form at the start of an entry is an entry of its own, which the parser discards.
        if (this.#depth === 0 && !isFirst) this.#missing++;
        break;
      case '!':
        this.#state = 'comment';
        if (isFirst) this.#begin = undefined;
        break;
      case '<':
        this.#state = 'unreadable';
        this.#angles = 1;
        break;
      case '#':
      case "'":
        if (this.#depth === 0) this.#state = 'word';
        break;
      default:
        if (character === '^' || isCharacterInTable(TOKEN_DELIMITER_TABLE, character))
          this.#scanValueCharacter(character, entries);
        else if (this.#depth === 0) this.#state = 'tag';
    }
  }

  #beginEntry(): void {
    const position = this.#currentPosition();
    if (this.#isOver) throw new PositionedSyntaxError(TRAILING_TEXT_MESSAGE, position);
    this.#begin = position;
    this.#from = this.#at;
    this.#missing = 1;
  }

  /** Reinterprets the current entry as the outer list that holds all entries. */
  #openOuterList(close: string): void {
    this.#begin = undefined;
    this.#opening = undefined;
    this.#buffered = '';
    this.#depth = 0;
    this.#hasStarted = true;
    this.#close = close;
  }

  #closeBracket(character: string, entries: ParsedFileRecord[]): void {
    if (this.#depth > 0) {
      if (--this.#depth === 0) this.#endValue(this.#at + 1, entries);
      return;
    }
    if (this.#begin !== undefined) this.#endEntry(this.#at, entries);
    if (character !== this.#close) {
      throw new PositionedSyntaxError(`unmatched "${character}"`, this.#currentPosition());
    }
    this.#close = undefined;
    this.#isOver = true;
  }

  #endValue(end: number, entries: ParsedFileRecord[]): void {
    this.#state = 'value';
    if (this.#depth === 0 && --this.#missing === 0) this.#endEntry(end, entries);
  }

  #endEntry(end: number, entries: ParsedFileRecord[]): void {
    const begin = defined(this.#begin, 'an entry ended that had not begun');
    const text = this.#buffered + this.#text.slice(this.#from, end);
    this.#begin = undefined;
    this.#buffered = '';
    this.#previousLine = this.#line;
    try {
      const value = this.#parse(text);
      if (value === undefined) return;
      this.#hasStarted = true;
      entries.push({ value, ...begin });
    } catch (error) {
      if (!(error instanceof EntryError)) throw error;
      throw new PositionedSyntaxError(error.message, positionAtOffset(text, error.at, begin));
    }
  }

  #currentPosition(): Position {
    return { line: this.#line, column: this.#at - this.#lineBegin + 1 };
  }
}

/** Returns the file position of offset `at` in a text that starts at the given position. */
function positionAtOffset(text: string, at: number, { line, column }: Position): Position {
  const lines = text.slice(0, at).split('\n');
  const before = lines.at(-1)?.length ?? 0;
  return lines.length === 1
    ? { line, column: column + before }
    : { line: line + lines.length - 1, column: before + 1 };
}

function buildCharacterTable(characters: string): Uint8Array {
  return Uint8Array.from({ length: 128 }, (_, code) =>
    characters.includes(String.fromCharCode(code)) ? 1 : 0,
  );
}

function isCharacterInTable(flags: Uint8Array, character: string): boolean {
  return flags[character.charCodeAt(0)] === 1;
}
