import { statSync } from 'node:fs';
import { mayHaveTransactions } from '../../../checker/startup.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { UserError } from '../../lib/user-error.ts';
import {
  decodeLeadingBytes,
  FORMAT_SNIFF_BYTES,
  readLeadingBytes,
  SMALL_FILE_BYTES_MAX,
  type ByteSource,
} from './byte-source.ts';
import { openHistorySource, STDIN_PATH, toReadError } from './source.ts';

/** The limit for buffering a pipe whose first bytes show no transactions. */
const PIPE_BUFFER_BYTES_MAX = 16 << 20;

/**
 * A file or pipe that can be reread from the start. A transaction history is reread if the fast
 * reader declines it, or if its shape changes the meaning of nil.
 */
export class RewindableHistoryInput implements AsyncDisposable {
  readonly path: string;
  /** The first bytes of the input, decoded as text. */
  readonly head: string;
  /** A guess based on `head`. It only determines which reader is tried first. */
  readonly mayHaveTransactions: boolean;
  /** If true, a pipe of any length is buffered. */
  isRetained = false;
  readonly #source: ByteSource;
  readonly #isPipe: boolean;
  readonly #onWait: ((waitedNs: number) => void) | undefined;
  /** All chunks read so far, for rereading. Undefined once buffering has stopped. */
  #chunks: Uint8Array[] | undefined;
  #bytes = 0;

  private constructor(
    path: string,
    source: ByteSource,
    head: Uint8Array,
    onWait: ((waitedNs: number) => void) | undefined,
  ) {
    this.path = path;
    this.head = decodeLeadingBytes(head);
    this.mayHaveTransactions = mayHaveTransactions(this.head);
    this.#source = source;
    this.#isPipe = isReadOnceInput(path);
    this.#onWait = onWait;
    this.#chunks = head.length === 0 ? [] : [new Uint8Array(head)];
  }

  /**
   * @param onWait - receives the time spent waiting for the writer of a pipe
   * @throws UserError like `openHistorySource`; GONG-E101 if the file cannot be read
   */
  static async open(
    path: string,
    onWait?: (waitedNs: number) => void,
  ): Promise<RewindableHistoryInput> {
    const begin = performance.now();
    let source: ByteSource | undefined;
    try {
      source = await openHistorySource(path);
      const head = await readLeadingBytes(source, FORMAT_SNIFF_BYTES);
      const input = new RewindableHistoryInput(path, source, head, onWait);
      input.#reportPipeWaitTime(begin);
      return input;
    } catch (cause) {
      await source?.[Symbol.asyncDispose]();
      throw toReadError(path, cause) ?? cause;
    }
  }

  /** Whether the input is an uncompressed file that takes only milliseconds to parse. */
  get isSmall(): boolean {
    const { size = Infinity, position, isCompressed } = this.#source;
    return !isCompressed && Math.max(size, position) <= SMALL_FILE_BYTES_MAX;
  }

  /**
   * Returns a source positioned at the start. Only one source may be in use at a time.
   *
   * @throws UserError GONG-E415 for a pipe that was too long to buffer
   */
  async source(): Promise<ByteSource> {
    const copied = this.#chunks;
    if (copied === undefined) {
      if (this.#isPipe) throw cannotRewindError(this.path);
      return openHistorySource(this.path);
    }
    const source = this.#source;
    let next = 0;
    return {
      size: source.size,
      isCompressed: source.isCompressed,
      get position() {
        return source.position;
      },
      next: async () => copied[next++] ?? this.#readNextChunk(),
      [Symbol.asyncDispose]: () => Promise.resolve(),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#chunks = undefined;
    const closed = this.#source[Symbol.asyncDispose]();
    // A pending read of an idle pipe would block the close indefinitely.
    if (this.#isPipe) closed.then(undefined, () => undefined);
    else await closed;
  }

  async #readNextChunk(): Promise<Uint8Array> {
    const begin = performance.now();
    const chunk = await this.#source.next();
    this.#reportPipeWaitTime(begin);
    if (chunk.length === 0) return chunk;
    this.#bytes += chunk.length;
    const isCopied =
      this.#isPipe &&
      (this.mayHaveTransactions || this.isRetained || this.#bytes <= PIPE_BUFFER_BYTES_MAX);
    if (isCopied) this.#chunks?.push(new Uint8Array(chunk));
    else this.#chunks = undefined;
    return chunk;
  }

  #reportPipeWaitTime(sinceMs: number): void {
    if (this.#isPipe) this.#onWait?.((performance.now() - sinceMs) * MILLISECOND);
  }
}

/** Whether the path is standard input, a pipe or a device, which can be read only once. */
export function isReadOnceInput(path: string): boolean {
  if (path === STDIN_PATH) return true;
  try {
    const found = statSync(path);
    return !found.isFile() && !found.isDirectory();
  } catch {
    return false;
  }
}

/** A pipe was too long to buffer for a second pass. */
export class CannotRewindError extends UserError {}

function cannotRewindError(path: string): UserError {
  return new CannotRewindError({
    kind: 'usage',
    code: 'GONG-E415',
    what: `cannot read the pipe ${path} a second time`,
    why: 'the first transaction appears late in the input, which was already read as a history without transactions',
    fix: 'save the history to a file, or pass --nil absent',
  });
}
