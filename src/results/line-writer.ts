import { closeSync, openSync, writeSync } from 'node:fs';
import { assert } from '../lib/assert.ts';
import { makeFileWriteError } from './write-error.ts';

const WRITE_BUFFER_CHARS = 64 * 1024;
const FLUSH_DELAY_MS = 20;

/**
 * Appends lines to a file in call order. Lines are batched into synchronous writes, because a
 * stream costs several times as much per line and reports errors at unpredictable times.
 *
 * A failed write is remembered, and later calls of `append` and `close` throw it (GONG-E041), so
 * that a history with a gap is never mistaken for a complete one.
 */
export class LineWriter implements Disposable {
  readonly path: string;
  readonly #descriptor: number;
  readonly #waitMs: number;
  #lines = '';
  #timer: NodeJS.Timeout | undefined;
  #failure: Error | undefined;
  /** Whether the failure has been thrown to a caller. */
  #isFailureReported = false;
  #isClosed = false;

  /**
   * @param waitMs - the flush delay, which bounds what a crash of this process can lose
   * @throws UserError (`infrastructure`, GONG-E041)
   */
  constructor(path: string, waitMs: number = FLUSH_DELAY_MS) {
    this.path = path;
    this.#waitMs = waitMs;
    try {
      this.#descriptor = openSync(path, 'a');
    } catch (cause) {
      throw makeFileWriteError(path, cause);
    }
  }

  /** @param line - must not contain a newline */
  append(line: string): void {
    // A closed file descriptor may be reused for another file.
    assert(!this.#isClosed, `a line was appended to ${this.path} after it was closed`);
    this.#throwStoredError();
    this.#lines += `${line}\n`;
    if (this.#lines.length >= WRITE_BUFFER_CHARS) this.flush();
    else this.#timer ??= setTimeout(() => this.#flushWithoutThrowing(), this.#waitMs);
  }

  flush(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#throwStoredError();
    if (this.#lines === '') return;
    const bytes = Buffer.from(this.#lines);
    this.#lines = '';
    try {
      for (let written = 0; written < bytes.length;) {
        written += writeSync(this.#descriptor, bytes, written);
      }
    } catch (cause) {
      this.#failure = makeFileWriteError(this.path, cause);
      this.#throwStoredError();
    }
  }

  /** Flushes and closes; a second call does nothing. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    try {
      this.flush();
    } finally {
      closeSync(this.#descriptor);
    }
  }

  /** Like `close`, but does not rethrow a failure that a caller has already received. */
  [Symbol.dispose](): void {
    const isKnown = this.#isFailureReported;
    try {
      this.close();
    } catch (error) {
      if (!isKnown || error !== this.#failure) throw error;
    }
  }

  #throwStoredError(): void {
    if (this.#failure === undefined) return;
    this.#isFailureReported = true;
    throw this.#failure;
  }

  /** No caller could catch an error in the timer, so the next call throws it instead. */
  #flushWithoutThrowing(): void {
    try {
      this.flush();
    } catch {
      // `flush` stored the failure, but no caller has received it yet.
      this.#isFailureReported = false;
    }
  }
}
