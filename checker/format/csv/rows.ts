import { assertNever } from '../../assert.ts';
import { LINE_BYTES_MAX } from '../json/jsonl.ts';

export interface Cell {
  readonly text: string;
  readonly isQuoted: boolean;
}

export interface Row {
  readonly cells: readonly Cell[];
  /** The 1-based line on which the row starts. */
  readonly line: number;
}

export interface RowError {
  readonly line: number;
  readonly message: string;
}

/**
 * Splits chunks of text into rows of cells (RFC 4180, with any separator). It also allows spaces
 * around quoted cells, and quotes inside an unquoted list or object.
 */
export class Rows {
  readonly #separator: string;
  readonly #special: RegExp;
  #row: Cell[] = [];
  /** The text of the current cell so far. */
  #cell = '';
  #length = 0;
  #place: 'begin' | 'plain' | 'quoted' | 'after-quote' | 'after-cell' = 'begin';
  /** Whether the last character was a carriage return, which a line feed may follow. */
  #isReturned = false;
  #line: number;
  #rowLine: number;

  /** @param line - the line number of the first row */
  constructor(separator: string, line: number = 1) {
    this.#separator = separator;
    this.#special = new RegExp(`[\\n\\r"${separator === '|' ? '\\|' : separator}]`, 'g');
    this.#line = line;
    this.#rowLine = line;
  }

  get isBetween(): boolean {
    return (
      !this.#isReturned && this.#place === 'begin' && this.#row.length === 0 && this.#cell === ''
    );
  }

  skipLine(): void {
    this.#rowLine = ++this.#line;
  }

  /** Appends the completed rows to `rows`. Returns the first error, which is final. */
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
    if (this.#place === 'quoted') return this.#error('unterminated quoted field');
    return this.isBetween ? undefined : this.push('\n', rows);
  }

  /** Consumes quoted text and returns the next offset. */
  #quoted(text: string, at: number): number {
    const quote = text.indexOf('"', at);
    const end = quote < 0 ? text.length : quote;
    const piece = text.slice(at, end);
    for (let i = piece.indexOf('\n'); i >= 0; i = piece.indexOf('\n', i + 1)) this.#line++;
    this.#add(piece);
    if (quote < 0) return end;
    this.#place = 'after-quote';
    return quote + 1;
  }

  #plain(text: string, at: number, rows: Row[]): number | RowError {
    const character = text[at] ?? '';
    if (this.#isReturned) {
      // Classic Mac OS ends lines with a carriage return alone.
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
      else this.#place = 'after-cell';
      return at + 1;
    }
    if (this.#place === 'after-quote' || this.#place === 'after-cell') {
      return this.#error('unexpected text after a quoted field');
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
        // Spaces before the opening quote are not part of the cell.
        this.#cell = '';
        this.#place = 'quoted';
        return at + 1;
      case 'after-quote':
        // A doubled quote is an escaped quote.
        this.#add('"');
        this.#place = 'quoted';
        return at + 1;
      case 'plain':
        // An unquoted list or object may contain quotes.
        if (!/^\s*[[{(#]/.test(this.#cell)) {
          return this.#error('unexpected quote in an unquoted field');
        }
        this.#add('"');
        return at + 1;
      case 'quoted':
      case 'after-cell':
        return this.#error('unexpected text after a quoted field');
      default:
        return assertNever(this.#place);
    }
  }

  #add(piece: string): void {
    this.#cell += piece;
    this.#length += piece.length;
  }

  #endCell(): void {
    this.#row.push({ text: this.#cell, isQuoted: this.#place.startsWith('after') });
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
