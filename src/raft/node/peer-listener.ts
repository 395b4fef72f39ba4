import { once } from 'node:events';
import net from 'node:net';
import tls from 'node:tls';
import { DecodeError } from '../../lib/bytes.ts';
import { errorMessage } from '../../lib/text.ts';
import type { NodeId } from '../core/types.ts';
import { decodeHandshake, FRAME_BYTES_MAX, FrameReader, HANDSHAKE_BYTES_MAX } from './frames.ts';
import { LogLimiter } from './log-limiter.ts';
import { mutualTlsOptions, type TlsIdentity, checkNodeCertificate } from './tls-identity.ts';
import type { SharedToken } from './token.ts';

/** The reasons for which this node closes an incoming peer connection. */
export type CloseReason =
  /** An invalid frame or message. */
  | 'malformed'
  /** A handshake for another cluster or node, or from an unaccepted node. */
  | 'foreign'
  /** A missing or wrong token or certificate. */
  | 'unauthorized'
  | 'handshake-timeout'
  /** Too many connections. */
  | 'crowded'
  /** A message that contradicts a committed entry. */
  | 'contradiction';

export interface PeerListenerOptions {
  readonly clusterId: string;
  readonly id: NodeId;
  readonly host: string;
  readonly port: number;
  /** The shared token that peers must present. */
  readonly token?: SharedToken | undefined;
  /** Peers must present a certificate for their node id. */
  readonly tls?: TlsIdentity | undefined;
  readonly handshakeTimeoutMs?: number;
  /** @throws DecodeError, which closes the connection */
  readonly onMessage: (from: NodeId, bytes: Uint8Array) => void;
  readonly log: (line: string) => void;
}

interface PeerCallbacks {
  /** Returns undefined to reject the peer. */
  readonly acceptPeerName: (name: string) => NodeId | undefined;
  readonly onClientUrl: (id: NodeId, url: string) => void;
}

const HANDSHAKE_TIMEOUT_MS = 5000;
/** The maximum delay before received data is acknowledged with a one-byte receipt. */
const ACK_DELAY_MS_MAX = 200;
/**
 * The receipt's value is a feature level: 0 is commit c8fea27, and 1 can decode
 * `AppendResponse.patienceNs`. All versions accept any byte as a receipt.
 */
const FEATURE_LEVEL_ACK_BYTE = Uint8Array.of(1);
/** The limit on connections without a handshake. The oldest one is closed to make room. */
const PENDING_HANDSHAKES_MAX = 64;
/** A peer may have several connections, so that it can reconnect before its old one is closed. */
const CONNECTIONS_PER_PEER_MAX = 4;

class ConnectionRejectedError extends Error {
  readonly reason: CloseReason;
  constructor(reason: CloseReason, message: string) {
    super(message);
    this.reason = reason;
  }
}

interface PendingHandshake {
  readonly socket: net.Socket;
  readonly timer: NodeJS.Timeout;
}

/**
 * Accepts the connections on which peers send. Until a valid handshake, a connection has tight size
 * and time limits. A malformed stream closes only its own connection.
 */
export class PeerListener implements AsyncDisposable {
  readonly #options: PeerListenerOptions & PeerCallbacks;
  readonly #server: net.Server;
  readonly #sockets = new Set<net.Socket>();
  /** Keyed by remote address, which a TLS socket shares with its underlying socket. */
  readonly #pendingHandshakes = new Map<string, PendingHandshake>();
  /** The connections of each peer, oldest first. */
  readonly #socketsByPeer = new Map<NodeId, net.Socket[]>();
  readonly #log: LogLimiter;
  /** Connections closed by this node, by reason. */
  readonly closed: Record<CloseReason, number> = {
    malformed: 0,
    foreign: 0,
    unauthorized: 0,
    'handshake-timeout': 0,
    crowded: 0,
    contradiction: 0,
  };

  constructor(options: PeerListenerOptions & PeerCallbacks) {
    this.#options = options;
    this.#log = new LogLimiter(options.log);
    const accept = (socket: net.Socket): void => this.#acceptConnection(socket);
    this.#server =
      options.tls === undefined
        ? net.createServer({ noDelay: true }, accept)
        : tls.createServer({ ...mutualTlsOptions(options.tls), noDelay: true }, accept);
    this.#server.on('connection', (socket: net.Socket) => this.#startHandshakeTimer(socket));
    this.#server.on('tlsClientError', (error: NodeJS.ErrnoException, socket: tls.TLSSocket) => {
      socket.destroy();
      const why = tlsRejectionReason(error, socket);
      if (why !== undefined)
        this.#countClosedConnection('unauthorized', `rejected a TLS connection: ${why}`);
    });
  }

  /** Rejects if the port is in use. */
  async listen(): Promise<void> {
    await once(this.#server.listen(this.#options.port, this.#options.host), 'listening');
    this.#server.on('error', (error) => this.#options.log(`peer listener: ${error.message}`));
  }

  /** The number of open connections that have completed the handshake. */
  get connectionCount(): number {
    let count = 0;
    for (const sockets of this.#socketsByPeer.values()) {
      for (const socket of sockets) if (!socket.destroyed) count += 1;
    }
    return count;
  }

  /** Whether the peer is already connected or fewer than `peersMax` peers are. */
  canAcceptPeer(peer: NodeId, peersMax: number): boolean {
    return this.#socketsByPeer.has(peer) || this.#socketsByPeer.size < peersMax;
  }

  /** Closes all connections from this peer, which may reconnect. */
  closeConnectionsFrom(peer: NodeId, reason: CloseReason, why: string): void {
    for (const socket of this.#socketsByPeer.get(peer)?.slice() ?? []) {
      this.#closeConnection(socket, reason, why, peer);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { timer } of this.#pendingHandshakes.values()) clearTimeout(timer);
    for (const socket of this.#sockets) socket.destroy();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  /** Starts the handshake timer before TLS, so a silent connection cannot hold a slot forever. */
  #startHandshakeTimer(socket: net.Socket): void {
    const address = remoteAddressOf(socket);
    const timeoutMs = this.#options.handshakeTimeoutMs ?? HANDSHAKE_TIMEOUT_MS;
    const timer = setTimeout(
      () => this.#closeConnection(socket, 'handshake-timeout', 'the handshake timed out'),
      timeoutMs,
    );
    this.#pendingHandshakes.set(address, { socket, timer });
    this.#sockets.add(socket);
    socket.on('error', () => socket.destroy());
    socket.on('close', () => {
      this.#sockets.delete(socket);
      this.#endPendingHandshake(address);
    });
    const [oldest] = this.#pendingHandshakes;
    if (this.#pendingHandshakes.size > PENDING_HANDSHAKES_MAX && oldest !== undefined) {
      this.#closeConnection(
        oldest[1].socket,
        'crowded',
        'too many connections are waiting for a handshake',
      );
      this.#endPendingHandshake(oldest[0]);
    }
  }

  #endPendingHandshake(address: string): void {
    clearTimeout(this.#pendingHandshakes.get(address)?.timer);
    this.#pendingHandshakes.delete(address);
  }

  #acceptConnection(socket: net.Socket): void {
    const address = remoteAddressOf(socket);
    const frames = new FrameReader(HANDSHAKE_BYTES_MAX);
    let from: NodeId | undefined;
    let receipt: NodeJS.Timeout | undefined;
    const acknowledge = (): void => {
      receipt = undefined;
      socket.write(FEATURE_LEVEL_ACK_BYTE);
    };
    socket.on('close', () => clearTimeout(receipt));
    socket.on('data', (chunk: Buffer) => {
      try {
        for (const { kind, payload } of frames.decodeFramesFromChunk(chunk)) {
          if (from !== undefined && kind === 'message') this.#options.onMessage(from, payload);
          else if (from !== undefined) throw new DecodeError('unexpected second handshake');
          else if (kind !== 'handshake')
            throw new DecodeError('the first frame is not a handshake');
          else {
            from = this.#checkHandshake(socket, payload);
            frames.setFrameSizeLimit(FRAME_BYTES_MAX);
            this.#endPendingHandshake(address);
            this.#registerPeerSocket(from, socket);
            // The first receipt is sent immediately because it announces this node's feature level.
            socket.write(FEATURE_LEVEL_ACK_BYTE);
          }
          // Handling the frame may have closed the connection.
          if (socket.destroyed) return;
        }
        if (from !== undefined) receipt ??= setTimeout(acknowledge, ACK_DELAY_MS_MAX);
      } catch (error) {
        const reason = error instanceof ConnectionRejectedError ? error.reason : 'malformed';
        this.#closeConnection(socket, reason, errorMessage(error), from);
      }
    });
    socket.on('error', () => socket.destroy());
  }

  #checkHandshake(socket: net.Socket, payload: Uint8Array): NodeId {
    const { clusterId, from, to, clientUrl, token } = decodeHandshake(payload);
    const options = this.#options;
    // The token is checked first, so that an unauthenticated peer learns nothing about the cluster.
    if (options.token !== undefined && !options.token.matches(token)) {
      throw new ConnectionRejectedError('unauthorized', 'missing or invalid token');
    }
    if (clusterId !== options.clusterId) {
      const why = `the peer belongs to another cluster, ${JSON.stringify(clusterId)}`;
      throw new ConnectionRejectedError('foreign', why);
    }
    if (to !== options.id) {
      const why = `the peer expected node ${JSON.stringify(to)}, but this is ${options.id}`;
      throw new ConnectionRejectedError('foreign', why);
    }
    const peer = options.acceptPeerName(from);
    if (peer === undefined) {
      throw new ConnectionRejectedError(
        'foreign',
        `${JSON.stringify(from)} is not a peer of this node`,
      );
    }
    if (socket instanceof tls.TLSSocket) {
      const why = checkNodeCertificate(from, socket.getPeerCertificate());
      if (why !== undefined) throw new ConnectionRejectedError('unauthorized', why);
    }
    if (clientUrl !== '') options.onClientUrl(peer, clientUrl);
    return peer;
  }

  #registerPeerSocket(peer: NodeId, socket: net.Socket): void {
    const sockets = this.#socketsByPeer.get(peer) ?? [];
    this.#socketsByPeer.set(peer, sockets);
    sockets.push(socket);
    socket.on('close', () => {
      const at = sockets.indexOf(socket);
      if (at >= 0) sockets.splice(at, 1);
      if (sockets.length === 0 && this.#socketsByPeer.get(peer) === sockets)
        this.#socketsByPeer.delete(peer);
    });
    const [oldest] = sockets;
    if (sockets.length <= CONNECTIONS_PER_PEER_MAX || oldest === undefined) return;
    sockets.shift();
    this.#closeConnection(
      oldest,
      'crowded',
      'the peer has too many connections, and this is the oldest',
      peer,
    );
  }

  #closeConnection(socket: net.Socket, reason: CloseReason, why: string, from?: string): void {
    if (socket.destroyed) return;
    const address = remoteAddressOf(socket);
    socket.destroy();
    this.#countClosedConnection(reason, `closed the connection from ${from ?? address}: ${why}`);
  }

  #countClosedConnection(reason: CloseReason, line: string): void {
    this.closed[reason] += 1;
    this.#log.write(line);
  }
}

function remoteAddressOf(socket: net.Socket): string {
  return `${socket.remoteAddress ?? 'somewhere'}:${socket.remotePort ?? 0}`;
}

/** Returns why TLS rejected a connection, or undefined if it was merely closed. */
function tlsRejectionReason(
  error: NodeJS.ErrnoException,
  socket: tls.TLSSocket,
): string | undefined {
  // An untrusted certificate closes the socket, and the error then reports only the reset.
  if (error.code !== 'ECONNRESET') return error.message;
  // Despite its declared type, `authorizationError` is null or an error code.
  const refusal: unknown = socket.authorizationError;
  if (refusal === undefined || refusal === null) return undefined;
  return typeof refusal === 'string' ? refusal : 'the certificate is not trusted';
}
