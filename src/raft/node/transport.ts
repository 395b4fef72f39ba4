import net from 'node:net';
import tls from 'node:tls';
import { members } from '../core/configuration.ts';
import { type NodeId, nodeId, type Configuration } from '../core/types.ts';
import type { Network } from '../driver/ports.ts';
import { encodeFrame, encodeHandshake, FRAME_BYTES_MAX } from './frames.ts';
import { type HostAndPort, parseAddress } from './peer-address.ts';
import { LogLimiter } from './log-limiter.ts';
import { type CloseReason, PeerListener, type PeerListenerOptions } from './peer-listener.ts';
import { checkNodeCertificate } from './tls-identity.ts';

export interface PeerAddress extends HostAndPort {
  readonly id: NodeId;
}

export interface TransportOptions extends PeerListenerOptions {
  /** The `--peer` addresses. They override those in configurations, since links may be proxied. */
  readonly peers: readonly PeerAddress[];
  /** This node's client URL, which is announced to its peers. */
  readonly clientUrl?: string | undefined;
  readonly onDisconnect: (peer: NodeId) => void;
  /** The time to wait for a receipt before reconnecting. Defaults to `PEER_SILENCE_TIMEOUT_MS`. */
  readonly silenceMsMax?: number;
}

const RECONNECT_BACKOFF_MS = { first: 20, max: 500 };
/** A connection that lasted this long resets the reconnect backoff. */
const STABLE_CONNECTION_MS = 1000;
const CONNECT_TIMEOUT_MS = 1000;
/** The send queue limit per peer. Further messages are dropped, which Raft tolerates. */
const QUEUED_BYTES_MAX = 2 * FRAME_BYTES_MAX;
/**
 * A connection without a receipt for this long is closed and reopened. After a partition, TCP's
 * retransmission backoff could otherwise keep a reachable node out for as long again.
 */
export const PEER_SILENCE_TIMEOUT_MS = 1500;
/** How long the connection to a removed member stays open. */
const REMOVED_PEER_LINGER_MS = 10_000;
/** The limit on connected peers that are neither in `peers` nor in a configuration. */
const UNKNOWN_PEERS_MAX = 64;
const CACHED_CLIENT_URLS_MAX = 1024;

/**
 * Manages one connection per peer and direction. A node sends on the connections that it opens and
 * receives on those that it accepts, where it writes only receipts.
 */
export class Transport implements Network, AsyncDisposable {
  readonly #options: TransportOptions;
  readonly #listener: PeerListener;
  readonly #outgoing: Map<NodeId, OutgoingConnection>;
  readonly #clientUrls = new Map<NodeId, string>();
  /** The timers that close the connections to removed members. */
  readonly #leaving = new Map<NodeId, NodeJS.Timeout>();
  #isConnecting = false;

  private constructor(options: TransportOptions) {
    this.#options = options;
    this.#listener = new PeerListener({
      ...options,
      acceptPeerName: (name) => this.#acceptPeerName(name),
      onClientUrl: (id, url) => this.#rememberClientUrl(id, url),
    });
    this.#outgoing = new Map(
      options.peers.map((at) => [at.id, new OutgoingConnection(options, at)]),
    );
  }

  /** Starts listening, or rejects if the port is in use. `connect` dials the peers. */
  static async listen(options: TransportOptions): Promise<Transport> {
    const transport = new Transport(options);
    await transport.#listener.listen();
    return transport;
  }

  connect(): void {
    this.#isConnecting = true;
    for (const outgoing of this.#outgoing.values()) outgoing.dial();
  }

  /** Connects to new members, unless `--peer` gave their address, and drops removed members. */
  applyConfiguration(configuration: Configuration): void {
    const { id: own, peers } = this.#options;
    const all = members(configuration);
    for (const node of all) {
      this.#cancelPeerRemoval(node);
      const address = parseAddress(configuration.addresses.get(node) ?? '');
      if (address === undefined || node === own || peers.some(({ id }) => id === node)) continue;
      const before = this.#outgoing.get(node);
      if (before?.hasAddress(address) === true) continue;
      before?.close();
      const outgoing = new OutgoingConnection(this.#options, { id: node, ...address });
      this.#outgoing.set(node, outgoing);
      if (this.#isConnecting) outgoing.dial();
    }
    for (const node of this.#outgoing.keys()) {
      if (!all.includes(node) && !peers.some(({ id }) => id === node))
        this.#schedulePeerRemoval(node);
    }
  }

  #cancelPeerRemoval(node: NodeId): void {
    clearTimeout(this.#leaving.get(node));
    this.#leaving.delete(node);
  }

  /** The connection lingers so that the node can learn of its removal. */
  #schedulePeerRemoval(node: NodeId): void {
    if (this.#leaving.has(node)) return;
    const timer = setTimeout(() => {
      this.#leaving.delete(node);
      this.#outgoing.get(node)?.close();
      this.#outgoing.delete(node);
    }, REMOVED_PEER_LINGER_MS);
    this.#leaving.set(node, timer.unref());
  }

  /**
   * Accepts unknown peers, because this node's configuration may be out of date (§6). Their number
   * is limited, since they choose their own names.
   */
  #acceptPeerName(name: string): NodeId | undefined {
    const id = nodeId(name);
    if (name === '' || id === this.#options.id) return undefined;
    if (this.#outgoing.has(id)) return id;
    return this.#listener.canAcceptPeer(id, UNKNOWN_PEERS_MAX) ? id : undefined;
  }

  /** The map is bounded because a peer could connect under ever new names. */
  #rememberClientUrl(peer: NodeId, url: string): void {
    const hasRoom = this.#clientUrls.has(peer) || this.#clientUrls.size < CACHED_CLIENT_URLS_MAX;
    if (hasRoom || this.knowsAddressOf(peer)) this.#clientUrls.set(peer, url);
  }

  knowsAddressOf(node: NodeId): boolean {
    return this.#outgoing.has(node);
  }

  supportsVoteRefusalField(node: NodeId): boolean {
    return this.#outgoing.get(node)?.supportsVoteRefusalField ?? false;
  }

  send(to: NodeId, bytes: Uint8Array): boolean {
    return this.#outgoing.get(to)?.send(bytes) ?? false;
  }

  flush(): void {
    for (const outgoing of this.#outgoing.values()) outgoing.flush();
  }

  /** Returns the URL that the peer announced, or undefined if it has never connected. */
  clientUrlOf(peer: NodeId): string | undefined {
    return this.#clientUrls.get(peer);
  }

  /** Closes the connections from a misbehaving peer, which may reconnect. */
  closeConnectionsFrom(peer: NodeId, reason: CloseReason, why: string): void {
    this.#listener.closeConnectionsFrom(peer, reason, why);
  }

  /** The number of open incoming connections, and of those that this node closed, by reason. */
  get connections(): {
    readonly open: number;
    readonly closed: Readonly<Record<CloseReason, number>>;
  } {
    return { open: this.#listener.connectionCount, closed: this.#listener.closed };
  }

  get queuedBytes(): ReadonlyMap<NodeId, number> {
    return new Map([...this.#outgoing].map(([peer, outgoing]) => [peer, outgoing.queuedBytes]));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const timer of this.#leaving.values()) clearTimeout(timer);
    for (const outgoing of this.#outgoing.values()) outgoing.close();
    await this.#listener[Symbol.asyncDispose]();
  }
}

/** The connection on which this node sends to one peer. It reconnects whenever it is lost. */
class OutgoingConnection {
  readonly #options: TransportOptions;
  readonly #peer: PeerAddress;
  readonly #log: LogLimiter;
  #socket: net.Socket | undefined;
  #isConnected = false;
  #connectedAt = 0;
  #isCorked = false;
  #isClosed = false;
  #backoffMs = RECONNECT_BACKOFF_MS.first;
  #timer: NodeJS.Timeout | undefined;
  /** False until the first receipt arrives. */
  supportsVoteRefusalField = false;
  /** The timer that runs while sent data awaits a receipt. */
  #receiptTimer: NodeJS.Timeout | undefined;

  constructor(options: TransportOptions, peer: PeerAddress) {
    this.#options = options;
    this.#peer = peer;
    this.#log = new LogLimiter(options.log);
  }

  hasAddress({ host, port }: HostAndPort): boolean {
    return this.#peer.host === host && this.#peer.port === port;
  }

  dial(): void {
    if (this.#isClosed) return;
    const socket = this.#connect();
    this.#socket = socket;
    this.#timer = setTimeout(() => socket.destroy(), CONNECT_TIMEOUT_MS);
    socket.on(socket instanceof tls.TLSSocket ? 'secureConnect' : 'connect', () => {
      clearTimeout(this.#timer);
      this.#isConnected = true;
      this.#connectedAt = performance.now();
      socket.write(this.#encodeHandshake());
      this.#startReceiptTimer(socket);
    });
    socket.on('error', (error) => {
      // A refused connection is normal, but a certificate error needs an operator's attention.
      if (isCertificateError(error)) this.#log.write(`${this.#peer.id}: ${error.message}`);
      socket.destroy();
    });
    // The peer sends only receipts. The latest one gives its current feature level.
    socket.on('data', (receipts: Buffer) => {
      this.supportsVoteRefusalField = (receipts.at(-1) ?? 0) >= 1;
      this.#clearReceiptTimer();
    });
    socket.on('close', () => this.#onClose());
  }

  #connect(): net.Socket {
    const { id, host, port } = this.#peer;
    const { tls: identity } = this.#options;
    if (identity === undefined) return net.connect({ host, port, noDelay: true });
    const socket = tls.connect({
      ...identity,
      host,
      port,
      minVersion: 'TLSv1.2',
      // The certificate names the node id, because addresses may change.
      checkServerIdentity: (_host, certificate) => {
        const why = checkNodeCertificate(id, certificate);
        return why === undefined ? undefined : new Error(why);
      },
    });
    return socket.setNoDelay(true);
  }

  #encodeHandshake(): Uint8Array {
    const { clusterId, id, clientUrl = '', token } = this.#options;
    const to = this.#peer.id;
    return encodeHandshake({
      clusterId,
      from: id,
      to,
      clientUrl,
      token: token?.revealSecret() ?? '',
    });
  }

  get queuedBytes(): number {
    return this.#socket?.writableLength ?? 0;
  }

  send(bytes: Uint8Array): boolean {
    const socket = this.#socket;
    if (socket === undefined || !this.#isConnected) return false;
    if (socket.writableLength > QUEUED_BYTES_MAX) return false;
    // All messages of one turn share a system call, which costs at least 5 µs regardless of size.
    if (!this.#isCorked) {
      this.#isCorked = true;
      socket.cork();
      process.nextTick(() => this.flush());
    }
    socket.write(encodeFrame('message', bytes));
    this.#startReceiptTimer(socket);
    return true;
  }

  flush(): void {
    if (!this.#isCorked) return;
    this.#isCorked = false;
    this.#socket?.uncork();
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#clearReceiptTimer();
    this.#socket?.destroy();
  }

  #startReceiptTimer(socket: net.Socket): void {
    this.#receiptTimer ??= setTimeout(() => {
      const silence = this.#receiptTimer;
      // A process that was paused must first read the receipts that arrived in the meantime.
      setImmediate(() => {
        if (silence === undefined || silence !== this.#receiptTimer) return;
        // A reset discards stale buffered data that would arrive in a burst. TLS sockets cannot be
        // reset.
        if (socket instanceof tls.TLSSocket) socket.destroy();
        else socket.resetAndDestroy();
      });
    }, this.#options.silenceMsMax ?? PEER_SILENCE_TIMEOUT_MS);
  }

  #clearReceiptTimer(): void {
    clearTimeout(this.#receiptTimer);
    this.#receiptTimer = undefined;
  }

  #onClose(): void {
    clearTimeout(this.#timer);
    this.#clearReceiptTimer();
    this.#socket = undefined;
    this.supportsVoteRefusalField = false;
    this.#isCorked = false;
    if (this.#isConnected) {
      this.#options.onDisconnect(this.#peer.id);
      const lastedMs = performance.now() - this.#connectedAt;
      if (lastedMs >= STABLE_CONNECTION_MS) this.#backoffMs = RECONNECT_BACKOFF_MS.first;
    }
    this.#isConnected = false;
    if (this.#isClosed) return;
    // Jitter keeps nodes that lost the same peer from reconnecting in lockstep.
    const waitMs = this.#backoffMs * (0.5 + Math.random() / 2);
    this.#backoffMs = Math.min(this.#backoffMs * 2, RECONNECT_BACKOFF_MS.max);
    this.#timer = setTimeout(() => this.dial(), waitMs);
  }
}

function isCertificateError(error: Error): boolean {
  const code = 'code' in error ? String(error.code) : '';
  return code === '' || /^ERR_(TLS|SSL)|CERT|SELF_SIGNED|SIGNATURE/.test(code);
}
