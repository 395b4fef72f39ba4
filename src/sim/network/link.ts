import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import type { SeededRandomGenerator } from '../../lib/prng.ts';
import type { NodeId } from '../../raft/core/types.ts';
import type { EnvironmentEventKind } from '../coverage/names.ts';
import { SimConnection, ControlPacket } from './connection.ts';
import { LinkTrafficShaper } from './link-gate.ts';
import { ActiveMessageFaults } from './message-faults.ts';
import type { EnvironmentEvent } from '../observer.ts';
import type { RangeNs } from '../profile.ts';
import type { Simulation } from '../simulation.ts';

/** These timings match the real transport. */
const RECONNECT_BACKOFF_NS = { first: 20 * MILLISECOND, max: 500 * MILLISECOND };
const BACKOFF_RESET_UPTIME_NS = SECOND;
const DIAL_TIMEOUT_NS = SECOND;
const STALL_TIMEOUT_NS = 5 * SECOND;
/** The longest time until a TCP retransmission discovers a half-open connection. */
const HALF_OPEN_DETECTION_NS_MAX = SECOND;
/** The longest time until a healed link has a working connection again. */
export const RECONNECT_NS_MAX: number =
  STALL_TIMEOUT_NS + HALF_OPEN_DETECTION_NS_MAX + DIAL_TIMEOUT_NS + 2 * RECONNECT_BACKOFF_NS.max;

/** The network's interface to a node. */
export interface NodeNetworkEndpoint {
  readonly node: NodeId;
  /** `down` means that the process is gone. `off` means no power, and so no TCP resets. */
  readonly state: 'up' | 'down' | 'off';
  receive(from: NodeId, bytes: Uint8Array): void;
  /** Called when the connection to `peer` is lost, possibly along with recent messages. */
  onPeerDisconnected(peer: NodeId): void;
  /** Runs `act` in the node's process: deferred while it is paused, dropped if it dies. */
  runWhenUnpaused(act: () => void): void;
}

export interface LinkOptions {
  readonly sim: Simulation;
  readonly latency: RangeNs;
  /** The bytes that a blocked connection can buffer. */
  readonly bufferBytes: number;
  /** The PRNG stream of this link. */
  readonly random: SeededRandomGenerator;
  readonly from: NodeNetworkEndpoint;
  readonly to: NodeNetworkEndpoint;
  readonly happened: (what: EnvironmentEvent) => void;
}

/**
 * A directed link. `from` dials a connection to `to` and redials whenever it is lost, like the real
 * transport. The link also carries the packets still in flight on earlier connections.
 */
export class Link {
  readonly gate: LinkTrafficShaper;
  readonly troubles: ActiveMessageFaults = new ActiveMessageFaults();
  readonly #options: LinkOptions;
  readonly #latency: SeededRandomGenerator;
  readonly #dials: SeededRandomGenerator;
  /** The connections that `to` has accepted and that have not ended. */
  readonly #connections = new Set<SimConnection>();
  /** The connection on which `from` currently sends. */
  #outgoing: SimConnection | undefined;
  #connectedAtNs = 0;
  /** The number of the current dial. Packets and timers of earlier dials are ignored. */
  #dial = 0;
  #backoffNs = RECONNECT_BACKOFF_NS.first;

  constructor(options: LinkOptions) {
    this.#options = options;
    this.#latency = options.random.fork('latency');
    this.#dials = options.random.fork('dials');
    this.gate = new LinkTrafficShaper(options.sim, options.random.fork('jitter'));
  }

  get sender(): NodeId {
    return this.#options.from.node;
  }

  get receiver(): NodeId {
    return this.#options.to.node;
  }

  startDialling(): void {
    this.#backoffNs = RECONNECT_BACKOFF_NS.first;
    this.#dialNow();
  }

  /** Handles the sender's death. Its kernel still sends buffered data if it has power. */
  onSenderStopped(): void {
    this.#dial += 1;
    this.#outgoing = undefined;
    const isOff = this.#options.from.state === 'off';
    for (const connection of this.#connections) connection.onSenderStopped(isOff);
  }

  /** Handles the receiver's death. Its kernel resets the connections if it has power. */
  onReceiverStopped(): void {
    const isOff = this.#options.to.state === 'off';
    for (const connection of this.#connections) {
      if (!connection.isReceiving) continue;
      connection.isReceiving = false;
      if (isOff) this.#emitConnectionEvent('connection-half-open');
      else this.#sendReset(connection);
    }
  }

  /** Handles the restart of the receiver's machine, which no longer knows its old connections. */
  onReceiverRestarted(): void {
    for (const connection of this.#connections) {
      if (connection.isReceiving || !connection.hasUnacknowledgedBytes) continue;
      const waitNs = this.#dials.integer(0, HALF_OPEN_DETECTION_NS_MAX);
      this.#options.sim.scheduleAfter(waitNs, () => this.#sendReset(connection));
    }
  }

  /** Returns false if the message was certainly not sent. */
  send(bytes: Uint8Array): boolean {
    const connection = this.#outgoing;
    if (connection === undefined) return false;
    const { sim, bufferBytes } = this.#options;
    if (connection.bufferFullDurationNs(sim.now(), bufferBytes) >= STALL_TIMEOUT_NS) {
      this.#closeStalledConnection(connection);
      return false;
    }
    const fate = this.troubles.drawMessageOutcome(bytes[0] === 0);
    if (fate.isLost) this.#emitMessageEvent('message-lost', bytes);
    else connection.send(bytes, fate.lateNs);
    if (fate.copyLateNs === undefined) return true;
    this.#emitMessageEvent('message-duplicated', bytes);
    connection.sendDuplicate(bytes, fate.copyLateNs);
    return true;
  }

  /**
   * Resets all connections on both sides. On a cut link, the reset happens at the heal.
   *
   * @returns the number of connections reset immediately
   */
  resetConnections(): number {
    let count = 0;
    for (const connection of this.#connections) {
      if (this.gate.isUncut) {
        this.#resetConnection(connection);
        count += 1;
      } else connection.endsAtHeal = true;
    }
    return count;
  }

  /** Removes one cut. */
  removeCut(): void {
    this.gate.removeCut(() => {
      for (const one of this.#connections) if (one.endsAtHeal) this.#resetConnection(one);
    });
  }

  /** Draws the arrival time of a packet that is sent now. */
  #drawArrivalTimeNs(): number {
    const { minNs, maxNs } = this.#options.latency;
    return this.#options.sim.now() + this.#latency.integer(minNs, maxNs);
  }

  #dialNow(): void {
    const { sim, to } = this.#options;
    this.#dial += 1;
    const dial = this.#dial;
    sim.scheduleAfter(DIAL_TIMEOUT_NS, () => {
      if (dial !== this.#dial || this.#outgoing !== undefined) return;
      this.#emitConnectionEvent('dial-timed-out');
      this.#onDialFailed(dial);
    });
    this.#sendControlPacket(() => {
      // The receiver has no power, or the sender has abandoned this dial.
      if (to.state === 'off' || dial !== this.#dial) return;
      if (to.state === 'down') return this.#sendControlPacket(() => this.#onDialFailed(dial));
      const connection = this.#acceptConnection();
      this.#sendControlPacket(() => this.#onConnected(dial, connection));
    });
  }

  #acceptConnection(): SimConnection {
    const { from, to } = this.#options;
    const connection = new SimConnection({
      flightNs: () => this.#drawArrivalTimeNs(),
      enter: (message) => this.gate.sendPacket(message),
      deliver: (bytes) => to.receive(from.node, bytes),
      refused: (message) => {
        if (to.state !== 'off') this.#sendReset(message.connection);
      },
      happened: (kind, bytes) => this.#emitMessageEvent(kind, bytes),
      isOver: (over) => void this.#connections.delete(over),
    });
    this.#connections.add(connection);
    return connection;
  }

  #onConnected(dial: number, connection: SimConnection): void {
    if (dial !== this.#dial) {
      // The sender died or abandoned this dial.
      connection.isBroken = true;
      this.#connections.delete(connection);
      return;
    }
    if (connection.isBroken) return this.#onDialFailed(dial);
    this.#outgoing = connection;
    this.#connectedAtNs = this.#options.sim.now();
    this.gate.incrementCounter('connections');
    this.#emitConnectionEvent('connection-made');
  }

  #onDialFailed(dial: number): void {
    if (dial !== this.#dial) return;
    this.#dial += 1;
    this.#scheduleRedial();
  }

  /** Redials after a half-random backoff, so that nodes do not redial in lockstep. */
  #scheduleRedial(): void {
    const { sim, from } = this.#options;
    const dial = this.#dial;
    const waitNs = this.#dials.integer(Math.floor(this.#backoffNs / 2), this.#backoffNs);
    this.#backoffNs = Math.min(2 * this.#backoffNs, RECONNECT_BACKOFF_NS.max);
    sim.scheduleAfter(waitNs, () =>
      from.runWhenUnpaused(() => {
        if (dial === this.#dial && this.#outgoing === undefined) this.#dialNow();
      }),
    );
  }

  /** Sends a TCP reset from `to` to `from` for an unknown connection. */
  #sendReset(connection: SimConnection): void {
    if (connection.isResetUnderWay) return;
    connection.isResetUnderWay = true;
    this.#sendControlPacket(() => this.#onConnectionLost(connection));
  }

  /** Closes a stalled connection at the sender, dropping its undelivered messages. */
  #closeStalledConnection(connection: SimConnection): void {
    if (connection.isGivenUp) return;
    connection.isGivenUp = true;
    connection.isReceiving = false;
    this.#emitConnectionEvent('connection-stalled');
    // A socket reports the error in a separate event, not within the send call.
    this.#options.sim.scheduleAfter(0, () => this.#onConnectionLost(connection));
  }

  #resetConnection(connection: SimConnection): void {
    connection.isReceiving = false;
    this.gate.incrementCounter('resets');
    this.#emitConnectionEvent('connection-reset');
    this.#onConnectionLost(connection);
  }

  /** Notifies `from` that the connection has ended. */
  #onConnectionLost(connection: SimConnection): void {
    const { from, sim } = this.#options;
    if (connection.isBroken) return;
    connection.isBroken = true;
    this.#connections.delete(connection);
    if (connection !== this.#outgoing) return;
    this.#outgoing = undefined;
    this.#dial += 1;
    const dial = this.#dial;
    const lastedNs = sim.now() - this.#connectedAtNs;
    from.runWhenUnpaused(() => {
      from.onPeerDisconnected(this.receiver);
      if (lastedNs >= BACKOFF_RESET_UPTIME_NS) this.#backoffNs = RECONNECT_BACKOFF_NS.first;
      if (dial === this.#dial) this.#scheduleRedial();
    });
  }

  #sendControlPacket(arrive: () => void): void {
    this.gate.sendPacket(new ControlPacket(() => this.#drawArrivalTimeNs(), arrive));
  }

  #emitMessageEvent(kind: EnvironmentEventKind, message: Uint8Array): void {
    this.#options.happened({ kind, node: this.receiver, detail: `from ${this.sender}`, message });
  }

  #emitConnectionEvent(kind: EnvironmentEventKind): void {
    this.#options.happened({ kind, node: this.sender, detail: `to ${this.receiver}` });
  }
}
