import type net from 'node:net';
import { MILLISECOND } from '../../lib/duration.ts';
import { errorMessage } from '../../lib/text.ts';
import { describeSocketError, openSocket, type TlsOptions } from './connection.ts';
import { HeaderDecoder, type HeaderField } from './hpack.ts';
import {
  contentOf,
  encodeFrames,
  FLAG,
  type Frame,
  FRAME_TYPE,
  PAYLOAD_BYTES_MAX,
  readUInt31,
  splitFrames,
} from './http2-frames.ts';

export type Http2Result =
  /** `fields` has the headers and then the trailers. */
  | { readonly type: 'answer'; readonly fields: readonly HeaderField[]; readonly body: Buffer }
  /** `never-sent`: no byte of the request was sent, and none will be. */
  | { readonly type: 'never-sent' | 'maybe-sent'; readonly error: string }
  /**
   * The server guarantees that it has not processed the request, and will not (RFC 9113 §8.7).
   * `isRenewal` is true if it accepted earlier requests, and only ends this connection.
   */
  | { readonly type: 'unprocessed'; readonly error: string; readonly isRenewal: boolean };

/** A request in progress. */
export interface PendingExchange<Result> {
  /** Never rejects. */
  readonly result: Promise<Result>;
  /** Ends the exchange at once, unless it has ended. */
  readonly cancel: () => void;
}

interface Stream {
  /** 0 until the request starts. From then on, any failure leaves its outcome unknown. */
  id: number;
  readonly headerBlock: Buffer;
  unsent: Buffer;
  /** The server's window updates minus the bytes sent. The initial window adds to it. */
  credit: number;
  readonly fields: HeaderField[];
  readonly chunks: Buffer[];
  /** Of a streamed response: only those since its last window update. */
  receivedBytes: number;
  readonly resolve: (result: Http2Result) => void;
  readonly timer: NodeJS.Timeout | undefined;
  /** Takes the body in place of `chunks`, if the response is a stream. */
  readonly onData: ((chunk: Buffer) => void) | undefined;
}

const PREFACE = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n';
const SETTING = { enablePush: 2, maxConcurrentStreams: 3, initialWindowSize: 4 } as const;
const REFUSED_STREAM_ERROR_CODE = 7;
const CANCEL_ERROR_CODE = 8;
const DEFAULT_WINDOW_BYTES = 65_535;
/** Keeps an endless response from exhausting memory. */
const RESPONSE_BYTES_MAX = 16 * 2 ** 20;
/** The window of the connection, and of each stream. Only a streamed response needs a window update. */
const RECEIVE_WINDOW_BYTES = 2 ** 30;
/** Stream ids have 31 bits, and a client uses every second one. */
const REQUESTS_MAX = 2 ** 29;

/**
 * An HTTP/2 client on one socket (RFC 9113), for requests with a body. It never retries. After any
 * failure it accepts no further requests, since the socket may be dead, but it completes the others.
 *
 * It uses a raw socket for the same reasons as `Connection`. With `node:http2`, a write to etcd
 * costs the client more CPU time than it costs an etcd node.
 */
export class Http2Connection {
  readonly #socket: net.Socket;
  readonly #decoder = new HeaderDecoder();
  /** The requests that wait for the server's settings, or for a free stream. */
  readonly #queued = new Set<Stream>();
  readonly #open = new Map<number, Stream>();
  /** The open streams whose body has not been sent completely. */
  readonly #sending = new Set<Stream>();
  #outgoing: Frame[] = [];
  #incoming: Buffer = Buffer.alloc(0);
  /** A header block that continues in the next frame. */
  #partialHeaders: Frame | undefined;
  #nextStreamId = 1;
  #requestCount = 0;
  /** Undefined until the server has sent its settings, so a failed handshake sends no request. */
  #openStreamsMax: number | undefined;
  #initialStreamWindow = DEFAULT_WINDOW_BYTES;
  #sendWindow = DEFAULT_WINDOW_BYTES;
  #unacknowledgedBytes = 0;
  #isRetired = false;

  constructor(url: URL, tls: TlsOptions) {
    this.#socket = openSocket(url, { ...tls, ALPNProtocols: ['h2'] });
    this.#socket.on('data', (chunk: Buffer) => this.#receive(chunk));
    this.#socket.on('error', (error) => this.#failAll(describeSocketError(error)));
    this.#socket.on('end', () => this.#failAll('the server closed the connection'));
    this.#socket.on('close', () => this.#failAll('the connection was closed'));
    this.#socket.write(PREFACE);
    const settings = Buffer.alloc(12);
    settings.writeUInt16BE(SETTING.enablePush, 0);
    settings.writeUInt16BE(SETTING.initialWindowSize, 6);
    settings.writeUInt32BE(RECEIVE_WINDOW_BYTES, 8);
    this.#write(FRAME_TYPE.settings, 0, 0, settings);
    this.#write(FRAME_TYPE.windowUpdate, 0, 0, uint32(RECEIVE_WINDOW_BYTES));
  }

  get acceptsRequests(): boolean {
    return !this.#isRetired;
  }

  /**
   * @param headerBlock - the result of `encodeHeaders`, which must fit into one frame
   * @param body - not empty
   * @param deadlineNs - the timeout, relative to now; may be infinite
   * @param onData - receives the body as it arrives, without a limit on its size. If it throws, the connection fails
   */
  request(
    headerBlock: Buffer,
    body: Buffer,
    deadlineNs: number,
    onData?: (chunk: Buffer) => void,
  ): PendingExchange<Http2Result> {
    const { promise: result, resolve } = Promise.withResolvers<Http2Result>();
    const late = (): void => this.#fail(stream, 'timed out waiting for a response');
    const stream: Stream = {
      id: 0,
      headerBlock,
      unsent: body,
      credit: 0,
      fields: [],
      chunks: [],
      receivedBytes: 0,
      resolve,
      timer: deadlineNs === Infinity ? undefined : setTimeout(late, deadlineNs / MILLISECOND),
      onData,
    };
    this.#queued.add(stream);
    if (++this.#requestCount >= REQUESTS_MAX) this.retire();
    this.#sendRequests();
    return { result, cancel: () => this.#fail(stream, 'the client cancelled the request') };
  }

  /** Accepts no further requests, and closes the socket when the pending ones have ended. */
  retire(): void {
    this.#isRetired = true;
    if (this.#queued.size + this.#open.size === 0) this.#socket.destroy();
  }

  /** Sends as much as the server's limit on streams and its flow-control windows allow. */
  #sendRequests(): void {
    for (const stream of this.#queued) {
      if (this.#open.size >= (this.#openStreamsMax ?? 0)) break;
      this.#queued.delete(stream);
      stream.id = this.#nextStreamId;
      this.#nextStreamId += 2;
      this.#open.set(stream.id, stream);
      this.#sending.add(stream);
      this.#write(FRAME_TYPE.headers, FLAG.endHeaders, stream.id, stream.headerBlock);
    }
    for (const stream of this.#sending) {
      for (;;) {
        const window = Math.min(this.#sendWindow, this.#initialStreamWindow + stream.credit);
        const length = Math.min(window, stream.unsent.length, PAYLOAD_BYTES_MAX);
        if (length <= 0) break;
        this.#sendWindow -= length;
        stream.credit -= length;
        if (length === stream.unsent.length) {
          this.#write(FRAME_TYPE.data, FLAG.endStream, stream.id, stream.unsent);
          this.#sending.delete(stream);
          break;
        }
        this.#write(FRAME_TYPE.data, 0, stream.id, stream.unsent.subarray(0, length));
        stream.unsent = stream.unsent.subarray(length);
      }
    }
  }

  /** The frames of one turn of the event loop need only one system call. */
  #write(type: number, flags: number, streamId: number, payload: Buffer): void {
    if (this.#outgoing.push({ type, flags, streamId, payload }) > 1) return;
    setImmediate(() => {
      if (!this.#socket.destroyed) this.#socket.write(encodeFrames(this.#outgoing));
      this.#outgoing = [];
    });
  }

  #receive(chunk: Buffer): void {
    const bytes = this.#incoming.length === 0 ? chunk : Buffer.concat([this.#incoming, chunk]);
    try {
      this.#incoming = splitFrames(bytes, (frame) => this.#receiveFrame(frame));
    } catch (error) {
      return this.#failAll(`invalid HTTP/2 response: ${errorMessage(error)}`);
    }
    this.#sendRequests();
  }

  /** Frames of a stream that has ended, and frames of unknown types, are ignored. */
  #receiveFrame(frame: Frame): void {
    const { type, flags, streamId, payload } = frame;
    const partial = this.#partialHeaders;
    if (partial !== undefined || type === FRAME_TYPE.continuation) {
      if (type !== FRAME_TYPE.continuation || partial?.streamId !== streamId)
        throw new Error('the frames of a header block are not consecutive');
      const joined = Buffer.concat([partial.payload, payload]);
      const allFlags = partial.flags | (flags & FLAG.endHeaders);
      return this.#receiveHeaders({ ...partial, flags: allFlags, payload: joined });
    }
    const stream = this.#open.get(streamId);
    switch (type) {
      case FRAME_TYPE.headers:
        return this.#receiveHeaders({ type, flags, streamId, payload: contentOf(frame) });
      case FRAME_TYPE.data:
        return this.#receiveData(frame, stream);
      case FRAME_TYPE.reset:
        return stream && this.#receiveReset(stream, payload.readUInt32BE(0));
      case FRAME_TYPE.settings:
        if ((flags & FLAG.ack) === 0) this.#applySettings(payload);
        return;
      case FRAME_TYPE.ping:
        if ((flags & FLAG.ack) === 0) this.#write(type, FLAG.ack, 0, payload);
        return;
      case FRAME_TYPE.windowUpdate:
        if (streamId === 0) this.#sendWindow += readUInt31(payload, 0);
        else if (stream !== undefined) stream.credit += readUInt31(payload, 0);
        return;
      case FRAME_TYPE.goAway:
        return this.#receiveGoAway(readUInt31(payload, 0));
      case FRAME_TYPE.pushPromise:
        throw new Error('the server pushed a stream');
      default:
    }
  }

  #receiveReset(stream: Stream, code: number): void {
    this.#isRetired = true;
    const error = `the server reset the stream with code ${code}`;
    if (code === REFUSED_STREAM_ERROR_CODE) this.#settleAsUnprocessed(stream, error, false);
    else this.#settle(stream, { type: 'maybe-sent', error });
  }

  #receiveGoAway(lastStreamId: number): void {
    const isRenewal = lastStreamId > 0 && this.#nextStreamId > 1;
    for (const stream of [...this.#open.values(), ...this.#queued]) {
      if (stream.id === 0 || stream.id > lastStreamId)
        this.#settleAsUnprocessed(stream, 'the server is closing the connection', isRenewal);
    }
    this.retire();
  }

  /** SAFETY: a server that has begun to respond has processed the request, whatever it says later. */
  #settleAsUnprocessed(stream: Stream, error: string, isRenewal: boolean): void {
    if (stream.receivedBytes > 0) this.#settle(stream, { type: 'maybe-sent', error });
    else this.#settle(stream, { type: 'unprocessed', error, isRenewal });
  }

  #receiveHeaders(frame: Frame): void {
    if (frame.payload.length > RESPONSE_BYTES_MAX) throw new Error('the headers are too large');
    this.#partialHeaders = (frame.flags & FLAG.endHeaders) === 0 ? frame : undefined;
    if (this.#partialHeaders !== undefined) return;
    // Every block may change the decoder's table, even if its stream was cancelled.
    const fields = this.#decoder.decode(frame.payload);
    const stream = this.#open.get(frame.streamId);
    if (stream === undefined) return;
    stream.fields.push(...fields);
    this.#advance(stream, frame);
  }

  #receiveData(frame: Frame, stream: Stream | undefined): void {
    this.#unacknowledgedBytes += frame.payload.length;
    if (this.#unacknowledgedBytes >= RESPONSE_BYTES_MAX) {
      this.#write(FRAME_TYPE.windowUpdate, 0, 0, uint32(this.#unacknowledgedBytes));
      this.#unacknowledgedBytes = 0;
    }
    if (stream === undefined) return;
    if (stream.onData === undefined) {
      stream.chunks.push(contentOf(frame));
      return this.#advance(stream, frame);
    }
    if (stream.receivedBytes >= RESPONSE_BYTES_MAX / 2) {
      this.#write(FRAME_TYPE.windowUpdate, 0, stream.id, uint32(stream.receivedBytes));
      stream.receivedBytes = 0;
    }
    stream.onData(contentOf(frame));
    this.#advance(stream, frame);
  }

  /** Counts a frame of a response, and completes the response after its last frame. */
  #advance(stream: Stream, { flags, payload }: Frame): void {
    stream.receivedBytes += payload.length;
    if (stream.receivedBytes > RESPONSE_BYTES_MAX)
      return this.#fail(stream, `response larger than ${RESPONSE_BYTES_MAX / 2 ** 20} MiB`);
    if ((flags & FLAG.endStream) === 0) return;
    // A server may respond before it has received the whole request.
    if (this.#sending.has(stream)) this.#reset(stream);
    const { fields, chunks } = stream;
    this.#settle(stream, { type: 'answer', fields, body: Buffer.concat(chunks) });
  }

  #applySettings(payload: Buffer): void {
    this.#openStreamsMax ??= Infinity;
    for (let at = 0; at < payload.length; at += 6) {
      const [id, value] = [payload.readUInt16BE(at), payload.readUInt32BE(at + 2)];
      if (id === SETTING.maxConcurrentStreams) this.#openStreamsMax = value;
      if (id === SETTING.initialWindowSize) this.#initialStreamWindow = value;
    }
    this.#write(FRAME_TYPE.settings, FLAG.ack, 0, Buffer.alloc(0));
  }

  #reset(stream: Stream): void {
    this.#write(FRAME_TYPE.reset, 0, stream.id, uint32(CANCEL_ERROR_CODE));
  }

  #failAll(error: string): void {
    const reason = this.#openStreamsMax === undefined ? `no HTTP/2 connection: ${error}` : error;
    for (const stream of [...this.#queued, ...this.#open.values()]) this.#fail(stream, reason);
    this.retire();
  }

  #fail(stream: Stream, error: string): void {
    if (!this.#queued.has(stream) && !this.#open.has(stream.id)) return;
    this.#isRetired = true;
    if (stream.id !== 0) this.#reset(stream);
    this.#settle(stream, { type: stream.id === 0 ? 'never-sent' : 'maybe-sent', error });
  }

  #settle(stream: Stream, result: Http2Result): void {
    this.#queued.delete(stream);
    this.#open.delete(stream.id);
    this.#sending.delete(stream);
    clearTimeout(stream.timer);
    stream.resolve(result);
    if (this.#isRetired) this.retire();
  }
}

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}
