import { HTTPParser } from 'http-parser-js';

export interface LoadResponse {
  readonly statusCode: number;
  readonly shouldKeepAlive: boolean;
  readonly body: string;
}

type ResponseHeader = Omit<LoadResponse, 'body'>;

interface CachedHeader extends ResponseHeader {
  /** The status line and the header fields, including the empty line. */
  readonly bytes: Buffer;
}

const END_OF_HEADER = '\r\n\r\n';
const CACHED_HEADERS_MAX = 64;

/**
 * Reads the HTTP responses of one connection without pipelining.
 *
 * Under load, almost every response arrives in one chunk and repeats the header of an earlier one.
 * Such a header is not parsed again, which saves a fifth of the generator's CPU time.
 */
export class ResponseReader {
  readonly #parser = new HTTPParser(HTTPParser.RESPONSE);
  readonly #cacheByResponseLength = new Map<number, CachedHeader>();
  /** The responses that the current chunk has completed. */
  readonly #completed: LoadResponse[] = [];
  #isBetweenResponses = true;

  constructor() {
    let header: ResponseHeader = { statusCode: 0, shouldKeepAlive: false };
    let parts: Buffer[] = [];
    this.#parser[HTTPParser.kOnHeadersComplete] = ({ statusCode, shouldKeepAlive }) => {
      header = { statusCode, shouldKeepAlive };
      parts = [];
    };
    this.#parser[HTTPParser.kOnBody] = (chunk, start, length) =>
      void parts.push(chunk.subarray(start, start + length));
    this.#parser[HTTPParser.kOnMessageComplete] = () => {
      // After a 1xx response, the final response is still to come.
      if (header.statusCode >= 200)
        this.#completed.push({ ...header, body: Buffer.concat(parts).toString() });
    };
  }

  /** Returns the response that the chunk completes, or an error if the connection is unusable. */
  read(chunk: Buffer): LoadResponse | Error | undefined {
    const isFirstChunk = this.#isBetweenResponses;
    const cached = isFirstChunk ? this.#cacheByResponseLength.get(chunk.length) : undefined;
    if (cached?.bytes.compare(chunk, 0, cached.bytes.length) === 0) {
      const { statusCode, shouldKeepAlive, bytes } = cached;
      return { statusCode, shouldKeepAlive, body: chunk.toString('utf8', bytes.length) };
    }
    this.#isBetweenResponses = false;
    const parsed = this.#parser.execute(chunk);
    const [response, second] = this.#completed.splice(0);
    if (parsed instanceof Error) return parsed;
    if (second !== undefined) return new Error('a second response to one request');
    if (response === undefined) return undefined;
    this.reset();
    if (isFirstChunk) this.#cacheHeader(chunk, response);
    return response;
  }

  /** Returns a response without a length, which ends when the server closes the connection. */
  finish(): LoadResponse | undefined {
    this.#parser.finish();
    return this.#completed.pop();
  }

  /** Discards an incomplete response. */
  reset(): void {
    this.#parser.initialize(HTTPParser.RESPONSE);
    this.#isBetweenResponses = true;
  }

  /** Caches the header if the rest of the chunk is exactly the body, with a `Content-Length`. */
  #cacheHeader(chunk: Buffer, { statusCode, shouldKeepAlive, body }: LoadResponse): void {
    const length = Buffer.byteLength(body);
    const bytes = chunk.subarray(0, Math.max(0, chunk.length - length));
    const text = bytes.toString('latin1').toLowerCase();
    const isWhole =
      text.indexOf(END_OF_HEADER) === text.length - END_OF_HEADER.length &&
      text.includes(`\r\ncontent-length: ${length}\r\n`) &&
      !text.includes('\ntransfer-encoding:');
    if (!isWhole) return;
    const cache = this.#cacheByResponseLength;
    if (cache.size >= CACHED_HEADERS_MAX) cache.clear();
    cache.set(chunk.length, { statusCode, shouldKeepAlive, bytes: Buffer.from(bytes) });
  }
}
