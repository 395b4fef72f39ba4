import type { IncomingMessage } from 'node:http';
import { BadRequest } from './bad-request.ts';

/** The limit on the total size of all bodies being read at the same time. */
const BUFFERED_BODY_BYTES_MAX = 256 * 1024 * 1024;

const utf8 = new TextDecoder('utf-8', { fatal: true });

/** Reads JSON request bodies, with a size limit per body and one for all bodies together. */
export class JsonBodyReader {
  readonly #bytesMax: number;
  /** The total size of the bodies being read. */
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /**
   * Calls either `done` with the body's JSON object, or `refuse` if the body is too large,
   * truncated or invalid. The rest of a rejected body is not read.
   *
   * Every write passes through here, so it avoids promises and `for await`: a stream iterator costs
   * 4 µs of the 15 µs that node:http needs for a small PUT.
   */
  read(
    request: IncomingMessage,
    done: (body: object) => void,
    refuse: (why: BadRequest) => void,
  ): void {
    const bytesMax = this.#bytesMax;
    // A declared length allows rejecting the body without reading it.
    if (Number(request.headers['content-length']) > bytesMax) {
      return refuse(new BadRequest(413, `the body is larger than ${bytesMax} bytes`));
    }
    // Most bodies arrive in one chunk, which is then not copied.
    let firstChunk: Buffer | undefined;
    let more: Buffer[] | undefined;
    let size = 0;
    let isOver = false;
    const end = (refusal: BadRequest): void => {
      if (isOver) return;
      isOver = true;
      this.#bytes -= size;
      refuse(refusal);
    };
    request.on('data', (chunk: Buffer) => {
      if (isOver) return;
      size += chunk.length;
      this.#bytes += chunk.length;
      if (size > bytesMax || this.#bytes > BUFFERED_BODY_BYTES_MAX) {
        request.pause();
        return end(
          size > bytesMax
            ? new BadRequest(413, `the body is larger than ${bytesMax} bytes`)
            : new BadRequest(503, 'too much request data is being received'),
        );
      }
      if (firstChunk === undefined) firstChunk = chunk;
      else (more ??= []).push(chunk);
    });
    request.on('end', () => {
      if (isOver) return;
      isOver = true;
      this.#bytes -= size;
      const first = firstChunk ?? Buffer.alloc(0);
      const body = parseJsonObject(more === undefined ? first : Buffer.concat([first, ...more]));
      if (body instanceof BadRequest) refuse(body);
      else done(body);
    });
    request.on('error', () => end(new BadRequest(400, 'the body is truncated')));
  }
}

function parseJsonObject(bytes: Buffer): object | BadRequest {
  let text: string;
  try {
    text = utf8.decode(bytes);
  } catch {
    // Lossy decoding would store a different value than the client sent.
    return new BadRequest(400, 'the body is not valid UTF-8');
  }
  let body: unknown;
  try {
    body = JSON.parse(text);
  } catch {
    return new BadRequest(400, 'the body is not valid JSON');
  }
  if (typeof body === 'object' && body !== null) return body;
  return new BadRequest(400, 'the body must be a JSON object');
}
