import { closeSync, fstatSync, openSync, readSync, statSync } from 'node:fs';
import { stripVTControlCharacters } from 'node:util';
import { onOneLine } from './one-line.ts';

const BYTES_MAX = 16 * 1024;
const LINES_MAX = 15;
const COLUMNS_MAX = 200;
/** Of a stack in JavaScript or Java: below the error's own words, and more than all others together. */
const STACK_FRAME = /^\s+at /;

/** How long a log is: what a process says from now on begins there. Nothing where there is none. */
export function lengthOf(logFile: string): number {
  return withFile(logFile, (file) => fstatSync(file).size) ?? 0;
}

/**
 * What a process wrote last, as text for people: no control characters, no empty lines, no frames of stacks,
 * and little enough for a screen. Nothing where it cannot be read.
 *
 * @param fromByte - where its life began; what was said before is another's
 */
export function lastLines(logFile: string, fromByte = 0): readonly string[] {
  const tail = withFile(logFile, (file) => {
    const { size } = fstatSync(file);
    const begin = Math.max(fromByte, size - BYTES_MAX);
    const bytes = Buffer.alloc(Math.max(0, size - begin));
    const text = bytes.toString('utf8', 0, readSync(file, bytes, 0, bytes.length, begin));
    // The first line has lost its beginning; a single one is shown all the same.
    return begin === fromByte ? text : text.slice(text.indexOf('\n') + 1);
  });
  return (tail ?? '')
    .split(/[\r\n]+/)
    .map((line) => stripVTControlCharacters(line).replaceAll('\t', '  ').trimEnd())
    .filter((line) => line !== '' && !STACK_FRAME.test(line))
    .slice(-LINES_MAX)
    .map(readable);
}

/** A line of a log, short and harmless enough for a terminal. */
export function readable(line: string): string {
  return onOneLine(shortened(line.trimEnd()));
}

/** Reads a log while it grows. A log that is not there yet has no lines. */
export class LogFollower {
  readonly #file: string;
  readonly #buffer = Buffer.alloc(BYTES_MAX);
  #position = 0;

  constructor(file: string) {
    this.#file = file;
  }

  /** The whole lines that were written since the last call, without colours. Very long ones come in pieces. */
  *newLines(): Generator<string> {
    const length = statSync(this.#file, { throwIfNoEntry: false })?.size ?? 0;
    while (this.#position < length) {
      const read = (file: number) => readSync(file, this.#buffer, { position: this.#position });
      const bytes = this.#buffer.subarray(0, withFile(this.#file, read) ?? 0);
      const whole = bytes.lastIndexOf('\n') + 1;
      if (whole === 0 && bytes.length < BYTES_MAX) return;
      const used = whole === 0 ? BYTES_MAX : whole;
      this.#position += used;
      const text = stripVTControlCharacters(bytes.toString('utf8', 0, used));
      yield* text.split(/[\r\n]+/).filter((line) => line !== '');
    }
  }
}

function shortened(line: string): string {
  return line.length > COLUMNS_MAX ? `${line.slice(0, COLUMNS_MAX).toWellFormed()}…` : line;
}

function withFile<T>(path: string, act: (file: number) => T): T | undefined {
  let file: number | undefined;
  try {
    file = openSync(path, 'r');
    return act(file);
  } catch {
    return undefined;
  } finally {
    if (file !== undefined) closeSync(file);
  }
}
