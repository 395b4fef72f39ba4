import { closeSync, fstatSync, openSync, readSync, statSync } from 'node:fs';
import { stripVTControlCharacters } from 'node:util';
import { escapeToOneLine } from './one-line.ts';

const TAIL_BYTES_MAX = 16 * 1024;
const FOLLOWED_BYTES_MAX = 256 * 1024;
const FOLLOW_INTERVAL_MS = 100;
const TAIL_LINES_MAX = 15;
const LINE_START_LENGTH = 200;
const LINE_END_LENGTH = 100;
/** JavaScript and Java stack frames follow the error message and would crowd it out. */
const STACK_FRAME_PATTERN = /^\s+at /;

/** Returns the byte offset at which new output will start; 0 if the log does not exist. */
export function logSize(logFile: string): number {
  return withOpenFile(logFile, (file) => fstatSync(file).size) ?? 0;
}

/**
 * Returns the last few lines of a log, safe to print, without blank lines and stack frames. Returns
 * no lines if the log is unreadable.
 *
 * @param fromByte - the offset at which the current incarnation of the process began to write
 */
export function lastLines(logFile: string, fromByte = 0): readonly string[] {
  const tail = withOpenFile(logFile, (file) => {
    const { size } = fstatSync(file);
    const begin = Math.max(fromByte, size - TAIL_BYTES_MAX);
    const bytes = Buffer.alloc(Math.max(0, size - begin));
    const text = bytes.toString('utf8', 0, readSync(file, bytes, 0, bytes.length, begin));
    // Drop the truncated first line, unless it is the only line.
    return begin === fromByte ? text : text.slice(text.indexOf('\n') + 1);
  });
  return (tail ?? '')
    .split(/[\r\n]+/)
    .map((line) => stripVTControlCharacters(line).replaceAll('\t', '  ').trimEnd())
    .filter((line) => line !== '' && !STACK_FRAME_PATTERN.test(line))
    .slice(-TAIL_LINES_MAX)
    .map(sanitizeLine);
}

/** Passes on each new line of a log, safe to print, until disposal. A flood of lines is sampled. */
export function followLog(logFile: string, onLine: (line: string) => void): Disposable {
  const bytes = Buffer.alloc(FOLLOWED_BYTES_MAX);
  let offset = 0;
  const read = (): void => {
    offset = Math.max(offset, logSize(logFile) - bytes.length);
    const length = withOpenFile(logFile, (file) => readSync(file, bytes, 0, bytes.length, offset));
    const end = bytes.subarray(0, length ?? 0).lastIndexOf('\n') + 1;
    offset += end;
    for (const line of bytes.toString('utf8', 0, end).split('\n').slice(0, -1))
      onLine(sanitizeLine(line));
  };
  const timer = setInterval(read, FOLLOW_INTERVAL_MS);
  return {
    [Symbol.dispose]() {
      clearInterval(timer);
      read();
    },
  };
}

/** Escapes a log line for a terminal. A long line loses its middle, as a chain of errors ends with the cause. */
export function sanitizeLine(line: string): string {
  const text = line.trimEnd();
  if (text.length <= LINE_START_LENGTH + LINE_END_LENGTH) return escapeToOneLine(text);
  return escapeToOneLine(
    `${text.slice(0, LINE_START_LENGTH)}…${text.slice(-LINE_END_LENGTH)}`.toWellFormed(),
  );
}

/** Follows a growing log file, which need not exist yet. */
export class LogFollower {
  readonly #file: string;
  readonly #buffer = Buffer.alloc(TAIL_BYTES_MAX);
  #position = 0;

  constructor(file: string) {
    this.#file = file;
  }

  /** Continues at this byte offset. */
  seek(position: number): void {
    this.#position = position;
  }

  /**
   * Yields the complete lines written since the last call, without colors. Very long lines are
   * split.
   */
  *readAppendedLines(): Generator<string> {
    const length = statSync(this.#file, { throwIfNoEntry: false })?.size ?? 0;
    while (this.#position < length) {
      const read = (file: number) => readSync(file, this.#buffer, { position: this.#position });
      const bytes = this.#buffer.subarray(0, withOpenFile(this.#file, read) ?? 0);
      const whole = bytes.lastIndexOf('\n') + 1;
      if (whole === 0 && bytes.length < TAIL_BYTES_MAX) return;
      const used = whole === 0 ? TAIL_BYTES_MAX : whole;
      this.#position += used;
      const text = stripVTControlCharacters(bytes.toString('utf8', 0, used));
      yield* text.split(/[\r\n]+/).filter((line) => line !== '');
    }
  }
}

function withOpenFile<T>(path: string, act: (file: number) => T): T | undefined {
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
