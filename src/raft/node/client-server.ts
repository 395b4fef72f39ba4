import type http from 'node:http';
import https from 'node:https';
import type net from 'node:net';
import { sendJsonResponse } from './http.ts';
import { mutualTlsOptions, type TlsIdentity } from './tls-identity.ts';
import type { SharedToken } from './token.ts';

// An import would also load Node's WebSocket client, which delays every start by 30 ms.
const { createServer } = process.getBuiltinModule('node:http');

/** Authentication and limits for client connections. */
export interface ClientServerOptions {
  /** Clients must present it as `Authorization: Bearer TOKEN`. */
  readonly token?: SharedToken | undefined;
  /** Clients must present a certificate signed by this CA. */
  readonly tls?: TlsIdentity | undefined;
  readonly maxClientConnections: number;
  readonly maxPendingRequests: number;
  /** The time limits for receiving the request headers and the whole request. */
  readonly headTimeoutMs?: number;
  readonly requestTimeoutMs?: number;
}

/** Counts of requests and connections that were rejected before they reached the API. */
export interface RejectedRequestCounts {
  /** Invalid or timed-out HTTP requests. */
  malformed: number;
  /** Requests without a valid token or certificate. */
  unauthorized: number;
  /** Requests beyond `maxPendingRequests`. */
  overloaded: number;
  /** Connections beyond `maxClientConnections`. */
  dropped: number;
}

const HEADERS_TIMEOUT_MS = 10_000;
const REQUEST_TIMEOUT_MS = 30_000;
/** The idle timeout is long so that a connection is rarely closed just as a client reuses it. */
const KEEP_ALIVE_MS = 120_000;
const HEADER_BYTES_MAX = 16 * 1024;
/** The liveness probe needs no token, since it reveals nothing secret. */
const UNAUTHENTICATED_PATH = '/healthz';

/**
 * The HTTP server for clients, which enforces authentication, concurrency limits and timeouts. A
 * slow, silent or malformed client loses only its own connection.
 */
export class ClientHttpServer {
  readonly server: http.Server;
  readonly counts: RejectedRequestCounts = {
    malformed: 0,
    unauthorized: 0,
    overloaded: 0,
    dropped: 0,
  };
  readonly #options: ClientServerOptions;
  #pending = 0;
  readonly #pendingResponses = new WeakMap<net.Socket, Set<http.ServerResponse>>();

  constructor(options: ClientServerOptions, api: http.RequestListener) {
    this.#options = options;
    const requestTimeout = options.requestTimeoutMs ?? REQUEST_TIMEOUT_MS;
    const headersTimeout = Math.min(options.headTimeoutMs ?? HEADERS_TIMEOUT_MS, requestTimeout);
    const limits: http.ServerOptions = {
      headersTimeout,
      requestTimeout,
      connectionsCheckingInterval: Math.min(1000, headersTimeout),
      keepAliveTimeout: KEEP_ALIVE_MS,
      maxHeaderSize: HEADER_BYTES_MAX,
      noDelay: true,
    };
    const listener: http.RequestListener = (request, response) =>
      this.#admitRequest(request, response, api);
    this.server =
      options.tls === undefined
        ? createServer(limits, listener)
        : https.createServer(
            { ...limits, ...mutualTlsOptions(options.tls), handshakeTimeout: headersTimeout },
            listener,
          );
    // A client that does not read its responses is idle. One that waits for this node is not.
    this.server.timeout = KEEP_ALIVE_MS;
    this.server.on('timeout', (socket) => {
      const waiting = [...(this.#pendingResponses.get(socket) ?? [])];
      if (!waiting.some((response) => !response.writableEnded)) socket.destroy();
    });
    this.server.maxConnections = options.maxClientConnections;
    this.server.on('drop', () => (this.counts.dropped += 1));
    this.server.on('tlsClientError', () => (this.counts.unauthorized += 1));
    this.server.on('clientError', (error: NodeJS.ErrnoException, socket) => {
      this.#onMalformedRequest(error, socket as net.Socket);
    });
  }

  /** The number of requests that await a response. */
  get pending(): number {
    return this.#pending;
  }

  #admitRequest(
    request: http.IncomingMessage,
    response: http.ServerResponse,
    api: http.RequestListener,
  ): void {
    const { token, maxPendingRequests } = this.#options;
    const { socket } = request;
    this.#pending += 1;
    const pendingResponses = this.#pendingResponses.get(socket) ?? new Set();
    this.#pendingResponses.set(socket, pendingResponses.add(response));
    response.on('close', () => {
      this.#pending -= 1;
      pendingResponses.delete(response);
    });
    if (token !== undefined && request.url !== UNAUTHENTICATED_PATH) {
      if (!token.matchesBearerHeader(request.headers.authorization)) {
        this.counts.unauthorized += 1;
        response.setHeader('www-authenticate', 'Bearer');
        return rejectRequest(request, response, 401, 'missing or invalid bearer token');
      }
    }
    if (this.#pending > maxPendingRequests) {
      this.counts.overloaded += 1;
      return rejectRequest(request, response, 503, 'too many pending requests');
    }
    api(request, response);
  }

  #onMalformedRequest(error: NodeJS.ErrnoException, socket: net.Socket): void {
    if (error.code === 'ECONNRESET') return void socket.destroy();
    this.counts.malformed += 1;
    // SAFETY: an error response would be mistaken for the response to the oldest pending request.
    if (!socket.writable || (this.#pendingResponses.get(socket)?.size ?? 0) > 0)
      return void socket.destroy();
    const body = JSON.stringify({
      error: `malformed HTTP request: ${error.message}`,
      definite: true,
    });
    socket.end(
      `HTTP/1.1 ${statusOfParseError(error)}\r\nconnection: close\r\ncontent-type: application/json\r\n` +
        `content-length: ${Buffer.byteLength(body)}\r\n\r\n${body}`,
    );
  }
}

/** Rejects a request without reading its body, so a connection with a body must be closed. */
function rejectRequest(
  request: http.IncomingMessage,
  response: http.ServerResponse,
  status: number,
  error: string,
): void {
  if (hasBody(request)) response.setHeader('connection', 'close');
  sendJsonResponse(response, status, { error, definite: true });
}

function hasBody({ headers }: http.IncomingMessage): boolean {
  return headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0;
}

function statusOfParseError({ code }: NodeJS.ErrnoException): string {
  if (code === 'ERR_HTTP_REQUEST_TIMEOUT') return '408 Request Timeout';
  if (code === 'HPE_HEADER_OVERFLOW') return '431 Request Header Fields Too Large';
  return '400 Bad Request';
}
