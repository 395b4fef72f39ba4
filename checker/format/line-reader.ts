import type { Json } from '../history/history.ts';
import {
  EntryError,
  type EntryBatchResult,
  type ParsedFileRecord,
  type EntryReader,
} from './entries.ts';
import { LINE_BYTES_MAX } from './json/jsonl.ts';

/** Reads a file with at most one entry per line. */
export class LineReader implements EntryReader {
  readonly ignoredFields: readonly string[] = [];
  readonly #parse: (line: string) => Json | undefined;
  /** The incomplete last line of the previous chunk. */
  #rest = '';
  #line = 1;
  #skippedLines = 0;

  /** @param parse - parses one line; returns undefined to skip it, or throws EntryError */
  constructor(parse: (line: string) => Json | undefined) {
    this.#parse = parse;
  }

  get remarks(): readonly string[] {
    const count = this.#skippedLines;
    return count === 0 ? [] : [`skipped lines that contain no operation (${count})`];
  }

  get isBetween(): boolean {
    return this.#rest === '';
  }

  skipLine(): void {
    this.#line++;
  }

  push(text: string): EntryBatchResult {
    const entries: ParsedFileRecord[] = [];
    let begin = 0;
    for (let end = text.indexOf('\n'); end >= 0; end = text.indexOf('\n', begin)) {
      const line = (this.#rest + text.slice(begin, end)).replace(/\r$/, '');
      this.#rest = '';
      begin = end + 1;
      try {
        const value = this.#parse(line);
        if (value !== undefined) entries.push({ value, line: this.#line, column: 1 });
        else if (line.trim() !== '') this.#skippedLines++;
      } catch (error) {
        if (!(error instanceof EntryError)) throw error;
        const place = { line: this.#line, column: error.at + 1 };
        return { entries, error: { ...place, message: error.message } };
      }
      this.#line++;
    }
    this.#rest += text.slice(begin);
    if (this.#rest.length <= LINE_BYTES_MAX) return { entries };
    const message = `the line is longer than ${LINE_BYTES_MAX} characters, expected one operation`;
    return { entries, error: { line: this.#line, column: 1, message } };
  }

  end(): EntryBatchResult {
    return this.#rest === '' ? { entries: [] } : this.push('\n');
  }
}
