import { validateHeaderName, validateHeaderValue } from 'node:http';
import net from 'node:net';
import tls from 'node:tls';
import { HTTPParser } from 'http-parser-js';
import type { HttpRequest } from '../../contracts/target.ts';
import { assert } from '../../lib/assert.ts';
import { MILLISECOND } from '../../lib/duration.ts';

/** How one HTTP exchange ended, seen from a client that never repeats a request. */
export type Exchange =
  | { readonly type: 'answer'; readonly status: number; readonly body: string }
  /** Not a byte of the request left this process, and none will. */
  | { readonly type: 'never-sent'; readonly error: string }
  /** The request was handed to the socket; what became of it is not known. */
  | { readonly type: 'maybe-sent'; readonly error: string; readonly isClosedByServer?: true };

/** Far more than any value; an answer without an end must not fill the memory until its deadline. */
const BODY_BYTES_MAX = 16 * 2 ** 20;
/** What would end the path, or the line. */
const NOT_IN_PATH = /[^\x21-\x7e]/;

type Parser = InstanceType<typeof HTTPParser>;

/** Takes the body of an answer piece by piece. */
export type TakePiece = (piece: Uint8Array) => void;

/** A request that waits for its answer. */
interface Asked {
  readonly text: string;
  readonly onData: TakePiece | undefined;
  readonly resolve: (exchange: Exchange) => void;
  readonly timer: NodeJS.Timeout | undefined;
  isSent: boolean;
  status: number;
  bytes: number;
  readonly pieces: Buffer[];
}

/**
 * A server, asked over one socket, one request at a time: no pipelining, no retry, no redirect. The socket
 * is opened when it is needed, and given up after anything but a whole answer.
 *
 * On sockets, and not by one of the larger HTTP clients, for two reasons. Whether a request was handed to
 * its socket decides between "certainly not" and "maybe", and here it is seen. And what a client costs is taken
 * away from the store that is measured on the same machine: an exchange takes two thirds of the CPU time
 * that it takes with undici.
 */
export class Connection implements AsyncDisposable {
  readonly #url: URL;
  /** What follows the path. Names of headers as most write them: some servers put others right first. */
  readonly #version: string;
  readonly #secureContext: tls.SecureContext | undefined;
  #socket: net.Socket | undefined;
  /** Of that socket. */
  #parser: Parser | undefined;
  #asked: Asked | undefined;

  /**
   * @param url - `http:` or `https:`; its path is not used
   * @param secureContext - certificates for `https:`; by default whom Node trusts, and none of its own
   * @throws TypeError when it is no URL
   */
  constructor(url: string, secureContext?: tls.SecureContext) {
    this.#url = new URL(url);
    this.#secureContext = secureContext;
    this.#version = ` HTTP/1.1\r\nHost: ${this.#url.host}\r\n`;
  }

  /**
   * One request, one answer. Never rejects.
   *
   * @param deadlineNs - from now; Infinity for an answer that may have no end
   * @param onData - takes the body; that of the exchange is empty then
   */
  exchange(request: HttpRequest, deadlineNs: number, onData?: TakePiece): Promise<Exchange> {
    assert(this.#asked === undefined, 'a connection has one request at a time');
    const { promise, resolve } = Promise.withResolvers<Exchange>();
    let text: string;
    try {
      text = this.#textOf(request);
    } catch (error) {
      resolve({ type: 'never-sent', error: String(error) });
      return promise;
    }
    const late = (): void => this.#lose('no answer in time');
    const timer = deadlineNs === Infinity ? undefined : setTimeout(late, deadlineNs / MILLISECOND);
    this.#asked = {
      text,
      onData,
      resolve,
      timer,
      isSent: false,
      status: 0,
      bytes: 0,
      pieces: [],
    };
    if (this.#socket === undefined) this.#socket = this.#open();
    else this.#send(this.#socket);
    return promise;
  }

  /** Gives the socket up; a request that is under way ends as it stands. Resolves when it is closed. */
  async [Symbol.asyncDispose](): Promise<void> {
    const socket = this.#socket;
    this.#lose('the connection was given up');
    if (socket === undefined || socket.closed) return;
    await new Promise<void>((resolve) => void socket.once('close', () => resolve()));
  }

  #textOf({ method, path, headers, body }: HttpRequest): string {
    if (!path.startsWith('/') || NOT_IN_PATH.test(path)) {
      throw new TypeError(`${JSON.stringify(path)} is no path of HTTP`);
    }
    const head = `${method} ${path}${this.#version}${headers === undefined ? '' : linesOf(headers)}`;
    if (body === undefined) return `${head}\r\n`;
    const isTyped = headers !== undefined && /^content-type:/im.test(head);
    const type = isTyped ? '' : 'Content-Type: application/json\r\n';
    return `${head}${type}Content-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`;
  }

  #open(): net.Socket {
    const { protocol, hostname, port } = this.#url;
    const host = hostname.replace(/^\[|\]$/g, '');
    const isSecure = protocol === 'https:';
    const at = { host, port: Number(port || (isSecure ? 443 : 80)), noDelay: true };
    const name = net.isIP(host) === 0 ? { servername: host } : {};
    const secureContext = this.#secureContext;
    const identity = secureContext === undefined ? {} : { secureContext };
    const socket = isSecure ? tls.connect({ ...at, ...name, ...identity }) : net.connect(at);
    const parser = this.#parserFor(socket);
    this.#parser = parser;
    const isCurrent = (): boolean => this.#socket === socket;
    socket.once(isSecure ? 'secureConnect' : 'connect', () => {
      if (isCurrent()) this.#send(socket);
    });
    socket.on('data', (chunk: Buffer) => {
      if (!isCurrent()) return;
      // Whatever nobody asked for must not meet the next request.
      if (this.#asked === undefined) return this.#lose('an answer that nobody asked for');
      const parsed = parser.execute(chunk);
      if (parsed instanceof Error && isCurrent()) this.#lose(`no HTTP: ${parsed.message}`);
    });
    socket.on('end', () => {
      // An answer without a length ends here.
      if (isCurrent()) parser.finish();
      if (isCurrent())
        this.#lose('the other side closed the connection', { isClosedByServer: true });
    });
    socket.on('error', (error) => {
      if (isCurrent()) this.#lose(reasonOf(error));
    });
    socket.on('close', () => {
      if (isCurrent()) this.#lose('the connection was closed');
    });
    return socket;
  }

  #parserFor(socket: net.Socket): Parser {
    const parser = new HTTPParser(HTTPParser.RESPONSE);
    let keepsAlive = false;
    parser[HTTPParser.kOnHeadersComplete] = ({ statusCode, shouldKeepAlive }) => {
      if (this.#socket !== socket) return;
      if (this.#asked === undefined) return this.#lose('a second answer to one request');
      this.#asked.status = statusCode;
      keepsAlive = shouldKeepAlive;
    };
    parser[HTTPParser.kOnBody] = (chunk, offset, length) => {
      if (this.#socket === socket) this.#take(chunk.subarray(offset, offset + length));
    };
    parser[HTTPParser.kOnMessageComplete] = () => {
      const asked = this.#asked;
      // 1xx: the answer itself is still to come.
      if (this.#socket !== socket || asked === undefined || asked.status < 200) return;
      if (!keepsAlive) this.#giveUp();
      const [only = Buffer.alloc(0)] = asked.pieces;
      const body = asked.pieces.length > 1 ? Buffer.concat(asked.pieces) : only;
      this.#end({ type: 'answer', status: asked.status, body: body.toString('utf8') });
    };
    return parser;
  }

  /** What was asked, if anything was. */
  #send(socket: net.Socket): void {
    if (this.#asked === undefined) return;
    // The beginning of a second answer to the last request may have come with the first.
    this.#parser?.initialize(HTTPParser.RESPONSE);
    // From here on everything is "maybe".
    this.#asked.isSent = true;
    socket.write(this.#asked.text);
  }

  #take(piece: Buffer): void {
    const asked = this.#asked;
    if (asked === undefined) return;
    if (asked.onData !== undefined) return asked.onData(piece);
    asked.bytes += piece.length;
    if (asked.bytes <= BODY_BYTES_MAX) asked.pieces.push(piece);
    else this.#lose(`an answer of more than ${BODY_BYTES_MAX / 2 ** 20} MiB`);
  }

  #lose(error: string, cause?: { readonly isClosedByServer: true }): void {
    this.#giveUp();
    if (this.#asked === undefined) return;
    this.#end(
      this.#asked.isSent ? { type: 'maybe-sent', error, ...cause } : { type: 'never-sent', error },
    );
  }

  #giveUp(): void {
    this.#socket?.destroy();
    this.#socket = undefined;
  }

  #end(exchange: Exchange): void {
    const asked = this.#asked;
    this.#asked = undefined;
    clearTimeout(asked?.timer);
    asked?.resolve(exchange);
  }
}

/** @throws TypeError for what is no header */
function linesOf(headers: Readonly<Record<string, string>>): string {
  let lines = '';
  for (const [name, value] of Object.entries(headers)) {
    validateHeaderName(name);
    validateHeaderValue(name, value);
    lines += `${name}: ${value}\r\n`;
  }
  return lines;
}

/** A name with several addresses, none of which answers, makes an error for each, and one without words. */
function reasonOf(error: Error): string {
  const errors: readonly unknown[] = error instanceof AggregateError ? error.errors : [];
  const reasons = errors.map((one) => (one instanceof Error ? one.message : String(one)));
  return [error.message, ...reasons].filter((text) => text !== '').join(', ') || error.name;
}
