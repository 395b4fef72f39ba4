import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import type { LinkDelay, LinkTraffic } from '../../contracts/cluster.ts';
import type { RequestAbandoner } from './abandoned-requests.ts';
import { LinkConnection, type LinkTarget } from './link-connection.ts';
import { LinkFaultState, type ResponseLoss, type Throttle } from './link-gate.ts';
import type { NoiseSource } from './link-noise.ts';
import { HOST, type LinkSpec } from './protocol.ts';

/**
 * The directed link between two nodes: a TCP proxy that `from` dials instead of `to`'s peer port.
 *
 * While the link is cut, no data, FIN, RST or upstream connection crosses in either direction of
 * its connections (those that `to` opens use the opposite link). The proxy stops reading to create
 * back-pressure, and accepts and holds new connections. The heal delivers everything in order, and
 * resets any stream that would have a gap.
 *
 * A slow link delays each chunk, FIN and RST from its arrival, but connects immediately. A
 * throttled link queues excess data. A round-trip time is a permanent delay, to which faults add.
 */
export class LinkProxy implements AsyncDisposable {
  readonly #server: Server;
  readonly #connections = new Set<LinkConnection>();
  readonly #gate: LinkFaultState;
  readonly #target: LinkTarget;

  private constructor(target: LinkTarget, roundTripNs: number) {
    this.#gate = new LinkFaultState(roundTripNs / 2);
    this.#target = target;
    this.#server = createServer({ allowHalfOpen: true }, (down) => this.acceptConnection(down));
  }

  /** @throws the system error, with `code` and `port`, when listening fails */
  static async listen(spec: Omit<LinkSpec, 'from' | 'to'>): Promise<LinkProxy> {
    const { targetHost: host = HOST, targetPort: port } = spec;
    const proxy = new LinkProxy({ host, port }, spec.roundTripNs ?? 0);
    proxy.#server.listen({ host: HOST, port: spec.port });
    await once(proxy.#server, 'listening');
    return proxy;
  }

  /** @param down - a socket from node `from`, with `allowHalfOpen` and no other reader */
  acceptConnection(down: Socket): void {
    const connection = new LinkConnection(down, {
      gate: this.#gate,
      target: this.#target,
      onGone: () => this.#connections.delete(connection),
    });
    this.#connections.add(connection);
    this.#gate.addToCounter('connections', 1);
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  get isCut(): boolean {
    return !this.#gate.isOpen;
  }

  /** Cuts the link immediately. It reopens when every cut has been released. */
  addCut(): void {
    if (!this.#gate.addCut()) return;
    for (const connection of this.#connections) connection.onLinkCut();
  }

  /** Releases one cut. Releasing the last cut heals the link. */
  removeCut(): void {
    if (!this.#gate.removeCut()) return;
    for (const connection of this.#connections) connection.onLinkHealed();
  }

  /** Delays data that arrives from now on. The longest active delay applies. */
  addDelay(delay: LinkDelay): void {
    this.#gate.addDelay(delay);
  }

  /** Removes a delay. Waiting data is rescheduled as if it had just arrived. */
  removeDelay(delay: LinkDelay): void {
    this.#gate.removeDelay(delay);
    for (const connection of this.#connections) connection.rescheduleDelivery();
  }

  /** Limits the bandwidth. The lowest active limit applies. */
  addThrottle(throttle: Throttle): void {
    this.#gate.addThrottle(throttle);
  }

  removeThrottle(throttle: Throttle): void {
    this.#gate.removeThrottle(throttle);
    for (const connection of this.#connections) connection.rescheduleDelivery();
  }

  /** See `LinkControl.loseResponses`. Overlapping losses act independently. */
  addResponseLoss(loss: ResponseLoss): void {
    this.#gate.addResponseLoss(loss);
  }

  removeResponseLoss(loss: ResponseLoss): void {
    this.#gate.removeResponseLoss(loss);
  }

  /** See `LinkControl.addNoise`. */
  addNoise(source: NoiseSource): void {
    this.#gate.addNoise(source);
  }

  removeNoise(source: NoiseSource): void {
    this.#gate.removeNoise(source);
    for (const connection of this.#connections) connection.endHolds(source);
  }

  /** See `ClientControl.abandonRequests`. Returns the function that heals the fault. */
  addAbandoner(abandoner: RequestAbandoner): () => void {
    const gate = this.#gate;
    gate.abandoners = [...gate.abandoners, abandoner];
    return () => void (gate.abandoners = gate.abandoners.filter((one) => one !== abandoner));
  }

  /** Resets all connections and returns their number. On a cut link, this waits for the heal. */
  resetConnections(): number {
    return [...this.#connections].filter((connection) => connection.resetOrDefer()).length;
  }

  /**
   * Returns the counters for both directions since the proxy started. `forwardedBytes` were written
   * to the receiver's socket. `heldBytes` were held by a cut (up to 64 KiB per direction of a
   * connection), whether or not they were delivered later.
   */
  traffic(): LinkTraffic {
    return this.#gate.traffic();
  }

  /** Resets every connection and stops listening. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#server.listening) return;
    const closed = once(this.#server, 'close');
    this.#server.close();
    for (const connection of this.#connections) connection.destroy();
    await closed;
  }
}
