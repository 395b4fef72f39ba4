import { assertNever } from '../../assert.ts';
import type { InputError } from '../entries.ts';
import { LINE_BYTES_MAX } from '../json/jsonl.ts';

export interface CsvCell {
  readonly text: string;
  readonly isQuoted: boolean;
}

export interface CsvRow {
  readonly cells: readonly CsvCell[];
  /** The 1-based line on which the row starts. */
  readonly line: number;
}

/**
 * Splits chunks of text into rows of cells (RFC 4180, with any separator). It also allows spaces
 * around quoted cells, and quotes inside an unquoted list or object.
 */
export class RowSplitter {
  readonly #separator: string;
  readonly #special: RegExp;
  #row: CsvCell[] = [];
  /** The text of the current cell so far. */
  #cell = '';
  /** Whether `#cell` is known to start like a list or object. A test at every quote would take quadratic time. */
  #isCollection = false;
  #length = 0;
  #state: 'begin' | 'plain' | 'quoted' | 'after-quote' | 'after-cell' = 'begin';
  /** Whether the last character was a carriage return, which a line feed may follow. */
  #isAfterCarriageReturn = false;
  #line = 1;
  #rowLine = 1;

  constructor(separator: string) {
    this.#separator = separator;
    this.#special = new RegExp(`[\\n\\r"${separator === '|' ? '\\|' : separator}]`, 'g');
  }

  get isBetweenRows(): boolean {
    return (
      !this.#isAfterCarriageReturn &&
      this.#state === 'begin' &&
      this.#row.length === 0 &&
      this.#cell === ''
    );
  }

  countParsedLine(): void {
    this.#rowLine = ++this.#line;
  }

  /** Appends the completed rows to `rows`. Returns the first error, which is final. */
  push(text: string, rows: CsvRow[]): InputError | undefined {
    for (let at = 0; at < text.length;) {
      const next =
        this.#state === 'quoted'
          ? this.#consumeQuotedText(text, at)
          : this.#consumeUnquotedText(text, at, rows);
      if (typeof next !== 'number') return next;
      at = next;
    }
    if (this.#length <= LINE_BYTES_MAX) return undefined;
    return this.#createRowError(
      `the row is longer than ${LINE_BYTES_MAX} characters, expected one operation`,
    );
  }

  end(rows: CsvRow[]): InputError | undefined {
    if (this.#state === 'quoted') return this.#createRowError('unterminated quoted field');
    return this.isBetweenRows ? undefined : this.push('\n', rows);
  }

  /** Consumes quoted text and returns the next offset. */
  #consumeQuotedText(text: string, at: number): number {
    const quote = text.indexOf('"', at);
    const end = quote < 0 ? text.length : quote;
    const chunk = text.slice(at, end);
    for (let i = chunk.indexOf('\n'); i >= 0; i = chunk.indexOf('\n', i + 1)) this.#line++;
    this.#appendToCell(chunk);
    if (quote < 0) return end;
    this.#state = 'after-quote';
    return quote + 1;
  }

  #consumeUnquotedText(text: string, at: number, rows: CsvRow[]): number | InputError {
    const character = text[at] ?? '';
    if (this.#isAfterCarriageReturn) {
      // Classic Mac OS ends lines with a carriage return alone.
      this.#isAfterCarriageReturn = false;
      this.#endRow(rows);
      return character === '\n' ? at + 1 : at;
    }
    if (character === '"') return this.#consumeQuoteMark(at);
    if (character === this.#separator) {
      this.#endCell();
      return at + 1;
    }
    if (character === '\n') {
      this.#endRow(rows);
      return at + 1;
    }
    if (character === '\r') {
      this.#isAfterCarriageReturn = true;
      return at + 1;
    }
    if (character === ' ' && this.#state !== 'plain') {
      if (this.#state === 'begin') this.#appendToCell(' ');
      else this.#state = 'after-cell';
      return at + 1;
    }
    if (this.#state === 'after-quote' || this.#state === 'after-cell') {
      return this.#createRowError('unexpected text after a quoted field');
    }
    this.#special.lastIndex = at + 1;
    const end = this.#special.exec(text)?.index ?? text.length;
    this.#appendToCell(text.slice(at, end));
    this.#state = 'plain';
    return end;
  }

  #consumeQuoteMark(at: number): number | InputError {
    switch (this.#state) {
      case 'begin':
        // Spaces before the opening quote are not part of the cell.
        this.#cell = '';
        this.#state = 'quoted';
        return at + 1;
      case 'after-quote':
        // A doubled quote is an escaped quote.
        this.#appendToCell('"');
        this.#state = 'quoted';
        return at + 1;
      case 'plain':
        // An unquoted list or object may contain quotes.
        this.#isCollection ||= /^\s*[[{(#]/.test(this.#cell);
        if (!this.#isCollection) {
          return this.#createRowError('unexpected quote in an unquoted field');
        }
        this.#appendToCell('"');
        return at + 1;
      case 'quoted':
      case 'after-cell':
        return this.#createRowError('unexpected text after a quoted field');
      default:
        return assertNever(this.#state);
    }
  }

  #appendToCell(chunk: string): void {
    this.#cell += chunk;
    this.#length += chunk.length;
  }

  #endCell(): void {
    this.#row.push({ text: this.#cell, isQuoted: this.#state.startsWith('after') });
    this.#cell = '';
    this.#isCollection = false;
    this.#length++;
    this.#state = 'begin';
  }

  #endRow(rows: CsvRow[]): void {
    this.#endCell();
    rows.push({ cells: this.#row, line: this.#rowLine });
    this.#row = [];
    this.#length = 0;
    this.#rowLine = ++this.#line;
  }

  #createRowError(message: string): InputError {
    return { line: this.#rowLine, column: 1, message };
  }
}
