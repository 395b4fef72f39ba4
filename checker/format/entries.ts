import type { Json } from '../history/history.ts';

/** A line and column in a text file. */
export interface Position {
  /** 1-based. */
  readonly line: number;
  /** 1-based, in characters. */
  readonly column: number;
}

/** An error in the input, with its position. */
export interface InputError extends Position {
  readonly message: string;
}

/** One parsed record of a file (an operation, event or row) and its start position. */
export interface ParsedFileRecord extends Position {
  readonly value: Json;
  /** The cells of a table row that are not part of `value`, with the names of their columns. */
  readonly ignored?: readonly DroppedField[];
}

export interface EntryBatchResult {
  /** The entries that this call completed, in order, including those before an error. */
  readonly entries: readonly ParsedFileRecord[];
  /** The first error. No more input may be pushed after it. */
  readonly error?: InputError;
  /**
   * Set at the end of the input if `error` leaves the entries intact. `torn`: the writer stopped
   * within the last line or before the closing bracket. `joined`: several arrays are concatenated.
   */
  readonly flaw?: 'torn' | 'joined';
}

/** Splits text into entries. The text arrives in chunks that may end anywhere. */
export interface EntryReader {
  push(text: string): EntryBatchResult;
  end(): EntryBatchResult;
  /** Human-readable notes on skipped input. */
  readonly remarks: readonly string[];
  /** The ignored columns of a table, or the fields around the entries. */
  readonly ignoredFields: readonly string[];
  /** Whether the reader is between two entries. */
  readonly isBetween: boolean;
  /** Counts a line that the fast path has already parsed. */
  skipLine(): void;
}

/** A field of one entry that the reader did not use, under its name in the file. */
export type DroppedField = readonly [name: string, value: Json];

/** A syntax error within one entry. */
export class EntryError extends Error {
  override readonly name = 'EntryError';
  /** The 0-based offset of the error in the entry's text. */
  readonly at: number;

  constructor(message: string, at: number) {
    super(message);
    this.at = at;
  }
}

/** Formats a value for an error message, truncated to 40 characters. */
export function formatValue(value: Json | undefined): string {
  if (value === undefined) return 'missing';
  const text = JSON.stringify(value);
  return text.length > 40 ? `${text.slice(0, 39)}…` : text;
}
