import { assertNever } from '../../assert.ts';
import { LINE_BYTES_MAX } from '../json/jsonl.ts';

/** A field of a row as it stands there. */
export interface Cell {
  readonly text: string;
  readonly isQuoted: boolean;
}

export interface Row {
  readonly cells: readonly Cell[];
  /** Where it begins, from 1. */
  readonly line: number;
}

/** Why a text is no table. */
export interface RowError {
  readonly line: number;
  readonly message: string;
}

/**
 * Cuts a text that comes in pieces into rows of cells (RFC 4180, with any separator). Blanks may stand around quotes;
 * quotes within a list or an object that was printed as it is belong to it.
 */
export class Rows {
  readonly #separator: string;
  readonly #special: RegExp;
  #row: Cell[] = [];
  /** What of the present cell was read. */
  #cell = '';
  #length = 0;
  #place: 'begin' | 'plain' | 'quoted' | 'behind a quote' | 'behind the cell' = 'begin';
  /** Whether a carriage return came last: the next character tells whether it ends a line alone. */
  #isReturned = false;
  #line: number;
  #rowLine: number;

  /** @param line - of the first row */
  constructor(separator: string, line: number = 1) {
    this.#separator = separator;
    this.#special = new RegExp(`[\\n\\r"${separator === '|' ? '\\|' : separator}]`, 'g');
    this.#line = line;
    this.#rowLine = line;
  }

  /** Whether the next character begins a row. */
  get isBetween(): boolean {
    return (
      !this.#isReturned && this.#place === 'begin' && this.#row.length === 0 && this.#cell === ''
    );
  }

  skipLine(): void {
    this.#rowLine = ++this.#line;
  }

  /** @param rows - takes those that became complete. @returns the first error, after which nothing may be pushed */
  push(text: string, rows: Row[]): RowError | undefined {
    for (let at = 0; at < text.length;) {
      const next = this.#place === 'quoted' ? this.#quoted(text, at) : this.#plain(text, at, rows);
      if (typeof next !== 'number') return next;
      at = next;
    }
    if (this.#length <= LINE_BYTES_MAX) return undefined;
    return this.#error(
      `the row is longer than ${LINE_BYTES_MAX} characters, expected one operation`,
    );
  }

  end(rows: Row[]): RowError | undefined {
    if (this.#place === 'quoted') return this.#error('nothing closes a quoted field of this row');
    return this.isBetween ? undefined : this.push('\n', rows);
  }

  /** @returns where to go on */
  #quoted(text: string, at: number): number {
    const quote = text.indexOf('"', at);
    const end = quote < 0 ? text.length : quote;
    const piece = text.slice(at, end);
    for (let i = piece.indexOf('\n'); i >= 0; i = piece.indexOf('\n', i + 1)) this.#line++;
    this.#add(piece);
    if (quote < 0) return end;
    this.#place = 'behind a quote';
    return quote + 1;
  }

  #plain(text: string, at: number, rows: Row[]): number | RowError {
    const character = text[at] ?? '';
    if (this.#isReturned) {
      // Old Macs end lines with it alone.
      this.#isReturned = false;
      this.#endRow(rows);
      return character === '\n' ? at + 1 : at;
    }
    if (character === '"') return this.#quote(at);
    if (character === this.#separator) {
      this.#endCell();
      return at + 1;
    }
    if (character === '\n') {
      this.#endRow(rows);
      return at + 1;
    }
    if (character === '\r') {
      this.#isReturned = true;
      return at + 1;
    }
    if (character === ' ' && this.#place !== 'plain') {
      if (this.#place === 'begin') this.#add(' ');
      else this.#place = 'behind the cell';
      return at + 1;
    }
    if (this.#place === 'behind a quote' || this.#place === 'behind the cell') {
      return this.#error('text behind a quoted field');
    }
    this.#special.lastIndex = at + 1;
    const end = this.#special.exec(text)?.index ?? text.length;
    this.#add(text.slice(at, end));
    this.#place = 'plain';
    return end;
  }

  #quote(at: number): number | RowError {
    switch (this.#place) {
      case 'begin':
        // Blanks before it are none of the cell's.
        this.#cell = '';
        this.#place = 'quoted';
        return at + 1;
      case 'behind a quote':
        // The second of two stands for one.
        this.#add('"');
        this.#place = 'quoted';
        return at + 1;
      case 'plain':
        // Lists and objects that were printed as they are.
        if (!/^\s*[[{(#]/.test(this.#cell)) {
          return this.#error('a quote within a field that has none around');
        }
        this.#add('"');
        return at + 1;
      case 'quoted':
      case 'behind the cell':
        return this.#error('text behind a quoted field');
      default:
        return assertNever(this.#place);
    }
  }

  #add(piece: string): void {
    this.#cell += piece;
    this.#length += piece.length;
  }

  #endCell(): void {
    this.#row.push({ text: this.#cell, isQuoted: this.#place.startsWith('behind') });
    this.#cell = '';
    this.#length++;
    this.#place = 'begin';
  }

  #endRow(rows: Row[]): void {
    this.#endCell();
    rows.push({ cells: this.#row, line: this.#rowLine });
    this.#row = [];
    this.#length = 0;
    this.#rowLine = ++this.#line;
  }

  #error(message: string): RowError {
    return { line: this.#rowLine, message };
  }
}
