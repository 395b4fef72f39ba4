/** Reads the HTTP responses of a closed loop with little CPU time. */
import { HTTPParser } from 'http-parser-js';

export interface ResponseHeader {
  readonly statusCode: number;
  readonly shouldKeepAlive: boolean;
}

/** The members of `http-parser-js` that Gong relies on. */
export interface ResponseParser {
  readonly state: string;
  /** The incomplete line at the end of the last chunk. */
  readonly line: string;
  [HTTPParser.kOnHeadersComplete]: (header: ResponseHeader) => void;
  [HTTPParser.kOnBody]: (chunk: Buffer, start: number, length: number) => void;
  [HTTPParser.kOnMessageComplete]: () => void;
  execute(chunk: Buffer): unknown;
  initialize(type: 'RESPONSE'): void;
}

interface CachedHeader {
  /** The status line and the header fields, including the empty line. */
  readonly bytes: Buffer;
  readonly header: ResponseHeader;
}

const END_OF_HEADER = '\r\n\r\n';
const CACHED_HEADERS_MAX = 64;

/**
 * Makes a parser pass each complete response to `onResponse`.
 *
 * Under load, almost every response arrives in one chunk and repeats the header of an earlier one.
 * Such a header is not parsed again, which saves a fifth of the generator's CPU time.
 */
export function receiveResponses(
  parser: ResponseParser,
  onResponse: (header: ResponseHeader, body: string) => void,
): void {
  let header: ResponseHeader | undefined;
  let parts: Buffer[] = [];
  parser[HTTPParser.kOnHeadersComplete] = (parsed) => {
    header = parsed;
    parts = [];
  };
  parser[HTTPParser.kOnBody] = (chunk, start, length) =>
    void parts.push(chunk.subarray(start, start + length));
  parser[HTTPParser.kOnMessageComplete] = () => {
    if (header !== undefined) onResponse(header, Buffer.concat(parts).toString());
  };

  const execute = parser.execute.bind(parser);
  const cacheByResponseLength = new Map<number, CachedHeader>();
  parser.execute = (chunk) => {
    if (parser.state !== 'RESPONSE_LINE' || parser.line !== '') return execute(chunk);
    const cached = cacheByResponseLength.get(chunk.length);
    if (cached?.bytes.compare(chunk, 0, cached.bytes.length) === 0)
      return onResponse(cached.header, chunk.toString('utf8', cached.bytes.length));
    const isValid = execute(chunk) === chunk.length;
    const bytes = isValid ? findHeaderOfWholeResponse(chunk) : undefined;
    if (bytes === undefined || header === undefined) return undefined;
    if (cacheByResponseLength.size >= CACHED_HEADERS_MAX) cacheByResponseLength.clear();
    return void cacheByResponseLength.set(chunk.length, { bytes, header });
  };
}

/** Returns a copy of the header if the chunk is exactly one response with a `Content-Length`. */
function findHeaderOfWholeResponse(chunk: Buffer): Buffer | undefined {
  const end = chunk.indexOf(END_OF_HEADER);
  if (end === -1) return undefined;
  const bytes = chunk.subarray(0, end + END_OF_HEADER.length);
  const text = bytes.toString('latin1').toLowerCase();
  const isWhole =
    text.includes(`\r\ncontent-length: ${chunk.length - bytes.length}\r\n`) &&
    !text.includes('\ntransfer-encoding:');
  return isWhole ? Buffer.from(bytes) : undefined;
}
