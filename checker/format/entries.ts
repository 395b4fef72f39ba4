import type { Json } from '../history/history.ts';

/** A place in a text. */
export interface Position {
  /** From 1. */
  readonly line: number;
  /** Of the line, in characters, from 1. */
  readonly column: number;
}

/** Where an input is not what it should be, and what was expected. */
export interface InputError extends Position {
  readonly message: string;
}

/** One operation, event or row as a file has it, and where it begins. */
export interface Entry extends Position {
  readonly value: Json;
}

export interface Entries {
  /** Those that became complete with this call, in order; also those before an error. */
  readonly entries: readonly Entry[];
  /** The first one; nothing may be pushed after it. */
  readonly error?: InputError;
  /**
   * Only at the end of the input: `error` leaves the entries intact. `torn`: the writer stopped
   * within the last line, or before the closing bracket. `joined`: several arrays follow each other.
   */
  readonly flaw?: 'torn' | 'joined';
}

/** Finds the entries of a text that comes in pieces, which may end anywhere. */
export interface EntryReader {
  push(text: string): Entries;
  /** Ends the input. */
  end(): Entries;
  /** What was passed over: a sentence each, for people. */
  readonly remarks: readonly string[];
  /** Whether the next character may begin an entry. */
  readonly isBetween: boolean;
  /** Passes over a line that somebody else has read. */
  skipLine(): void;
}

/** A text is no value of its format. */
export class EntryError extends Error {
  override readonly name = 'EntryError';
  /** The character of the text at which that shows, from 0. */
  readonly at: number;

  constructor(message: string, at: number) {
    super(message);
    this.at = at;
  }
}

/** A value as messages show it. */
export function shown(value: Json | undefined): string {
  if (value === undefined) return 'missing';
  const text = JSON.stringify(value);
  return text.length > 40 ? `${text.slice(0, 39)}…` : text;
}
