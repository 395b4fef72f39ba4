import type { Duplex } from 'node:stream';
import type {
  SqlStatement,
  StatementResult,
  StatementSender,
} from '../../contracts/sql-session.ts';
import { errorMessage } from '../../lib/text.ts';

type Results = readonly StatementResult[];

const NO_RESULTS: Results = [];

/**
 * Exchanges statements and responses on a stream that a driver has logged in. The drivers' own
 * queries take two to three times as much CPU time, which would limit a benchmark.
 *
 * SAFETY: a statement succeeds only at the message that ends its response. Anything unexpected
 * destroys the stream with an error that has no code of the server, and thus proves no rollback.
 */
export abstract class QueryStream implements StatementSender {
  isInTransaction = false;
  /** The results of the current statement so far; undefined if it wants none. */
  protected results: StatementResult[] | undefined;
  /** The server's first error for the current statement. */
  protected serverError: Error | undefined;
  readonly #stream: Duplex;
  readonly #headerBytes: number;
  #pending: PromiseWithResolvers<Results> | undefined;
  #closeError: Error | undefined;
  /** The start of an incomplete message, and the number of bytes until it can be read further. */
  #chunks: Buffer[] = [];
  #missingBytes = 0;

  /** @param lostMessage - the error for a stream that closes without a reason */
  protected constructor(stream: Duplex, headerBytes: number, lostMessage: string) {
    this.#stream = stream;
    this.#headerBytes = headerBytes;
    stream.removeAllListeners('data');
    stream.on('data', (chunk: Buffer) => this.#receive(chunk));
    stream.prependListener('error', (error) => this.close(error));
    stream.prependListener('close', () => this.close(new Error(lostMessage)));
    if (stream.destroyed) this.#closeError = new Error(lostMessage);
  }

  /** A statement waits for the response to the previous one. */
  send(statement: SqlStatement): Promise<Results> {
    if (this.#closeError !== undefined) return Promise.reject(this.#closeError);
    if (this.#pending !== undefined) {
      const again = (): Promise<Results> => this.send(statement);
      return this.#pending.promise.then(again, again);
    }
    let request: Buffer;
    try {
      request = this.encode(statement);
    } catch (error) {
      return Promise.reject(error);
    }
    const pending = (this.#pending = Promise.withResolvers());
    this.results = statement.wantsResults === true ? [] : undefined;
    this.#stream.write(request);
    return pending.promise;
  }

  /** Returns the request, and prepares for its response. */
  protected abstract encode(statement: SqlStatement): Buffer;

  /** Returns the length of the message whose header starts at `at`, with that header. */
  protected abstract measure(buffer: Buffer, at: number): number;

  /** Handles one message, with its header. @throws for a message that the protocol does not allow */
  protected abstract handle(buffer: Buffer, start: number, end: number): void;

  protected write(bytes: Buffer): void {
    this.#stream.write(bytes);
  }

  protected get isAwaitingResponse(): boolean {
    return this.#pending !== undefined;
  }

  /** Ends the current statement. */
  protected finish(): void {
    const pending = this.#pending;
    if (pending === undefined) throw new Error('the server sent a response without a request');
    this.#pending = undefined;
    if (this.serverError === undefined) return pending.resolve(this.results ?? NO_RESULTS);
    pending.reject(this.serverError);
    this.serverError = undefined;
  }

  /** Fails the current statement and all later ones. */
  protected close(error: Error): void {
    if (this.#closeError !== undefined) return;
    this.#closeError = error;
    this.#pending?.reject(this.serverError ?? error);
    this.#pending = undefined;
    this.#stream.destroy();
  }

  #receive(chunk: Buffer): void {
    let buffer = chunk;
    if (this.#missingBytes > 0) {
      this.#chunks.push(chunk);
      this.#missingBytes -= chunk.length;
      if (this.#missingBytes > 0) return;
      buffer = Buffer.concat(this.#chunks);
      this.#chunks = [];
    }
    try {
      for (let at = 0; at < buffer.length && this.#closeError === undefined;) {
        const hasHeader = at + this.#headerBytes <= buffer.length;
        const end = at + (hasHeader ? this.measure(buffer, at) : this.#headerBytes);
        if (end > buffer.length) {
          this.#chunks.push(buffer.subarray(at));
          this.#missingBytes = end - buffer.length;
          return;
        }
        this.handle(buffer, at, end);
        at = end;
      }
    } catch (cause) {
      const why = cause instanceof RangeError ? 'a message is too short' : errorMessage(cause);
      this.close(new Error(`protocol error: ${why}`, { cause }));
    }
  }
}
