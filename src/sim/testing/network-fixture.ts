import { MILLISECOND } from '../../lib/duration.ts';
import { nodeId, type NodeId } from '../../raft/core/types.ts';
import type { NodeNetworkEndpoint } from '../network/link.ts';
import { SimNetwork } from '../network/network.ts';
import type { EnvironmentEvent } from '../observer.ts';
import type { RangeNs } from '../profile.ts';
import { Simulation } from '../simulation.ts';

export const LINK_LATENCY_RANGE: RangeNs = { minNs: MILLISECOND, maxNs: 5 * MILLISECOND };

export interface ReceivedMessage {
  readonly from: NodeId;
  readonly to: NodeId;
  /** The payload of the message. */
  readonly number: number;
  readonly atNs: number;
}

/** A simulated network whose nodes only record the messages that they receive. */
export class NetworkFixture {
  readonly sim: Simulation;
  readonly network: SimNetwork;
  readonly received: ReceivedMessage[] = [];
  readonly disconnected: { readonly node: NodeId; readonly peer: NodeId; readonly atNs: number }[] =
    [];
  readonly happened: EnvironmentEvent[] = [];
  readonly #states = new Map<NodeId, 'up' | 'down' | 'off'>();

  constructor(seed: string, size: number, options: { readonly bufferBytes?: number } = {}) {
    this.sim = new Simulation(seed);
    this.network = new SimNetwork({
      sim: this.sim,
      latency: LINK_LATENCY_RANGE,
      bufferBytes: options.bufferBytes,
      happened: (what) => void this.happened.push(what),
    });
    for (let i = 1; i <= size; i++) this.network.addEndpoint(this.#makeEndpoint(nodeId(`n${i}`)));
    for (let i = 1; i <= size; i++) this.start(`n${i}`);
  }

  start(name: string): void {
    const node = nodeId(name);
    this.#states.set(node, 'up');
    this.network.onNodeListening(node);
    this.network.onNodeRecovered(node);
  }

  stop(name: string, state: 'down' | 'off'): void {
    this.#states.set(nodeId(name), state);
    this.network.onNodeStopped(nodeId(name));
  }

  /** @param type - the frame type: 0 for a Raft message, 1 for a forwarded request */
  send(from: string, to: string, number: number, type: 0 | 1 = 0): boolean {
    const bytes = new Uint8Array([type, number >> 8, number & 0xff]);
    return this.network.send(nodeId(from), nodeId(to), bytes);
  }

  advanceTime(ns: number): Promise<void> {
    return this.sim.runUntilSettled(this.sim.sleep(ns));
  }

  /** Returns the payloads received on one link, in order. */
  receivedPayloads(from: string, to: string): number[] {
    return this.received
      .filter((one) => one.from === nodeId(from) && one.to === nodeId(to))
      .map(({ number }) => number);
  }

  countEvents(kind: string): number {
    return this.happened.filter((what) => what.kind === kind).length;
  }

  #makeEndpoint(node: NodeId): NodeNetworkEndpoint {
    const stateOf = () => this.#states.get(node) ?? 'down';
    return {
      node,
      get state() {
        return stateOf();
      },
      receive: (from, bytes) => {
        const number = ((bytes[1] ?? 0) << 8) | (bytes[2] ?? 0);
        this.received.push({ from, to: node, number, atNs: this.sim.now() });
      },
      onPeerDisconnected: (peer) =>
        void this.disconnected.push({ node, peer, atNs: this.sim.now() }),
      runWhenUnpaused: (act) => {
        if (stateOf() === 'up') act();
      },
    };
  }
}
