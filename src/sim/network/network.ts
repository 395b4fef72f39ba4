import type { LinkControl } from '../../contracts/cluster.ts';
import { defined } from '../../lib/assert.ts';
import type { NodeId } from '../../raft/core/types.ts';
import { type NodeNetworkEndpoint, Link } from './link.ts';
import type { EnvironmentEvent } from '../observer.ts';
import type { RangeNs } from '../profile.ts';
import type { Simulation } from '../simulation.ts';
import type { Link as Name } from '../../contracts/names.ts';

const SEND_BUFFER_BYTES = 64 * 1024;

export interface SimNetworkOptions {
  readonly sim: Simulation;
  readonly latency: RangeNs;
  /** See `LinkOptions`. Defaults to 64 KiB. */
  readonly bufferBytes?: number | undefined;
  readonly happened: (what: EnvironmentEvent) => void;
}

/** The simulated links between nodes, with the faults of a real cluster and message faults. */
export class SimNetwork {
  readonly control: LinkControl;
  /** Whether a fault has injected an invalid message. Otherwise such a message is a bug. */
  hasInvalidMessages = false;
  readonly #options: SimNetworkOptions;
  readonly #endpoints: NodeNetworkEndpoint[] = [];
  /** The links by sender and receiver. */
  readonly #links = new Map<string, Map<string, Link>>();

  constructor(options: SimNetworkOptions) {
    this.#options = options;
    this.control = makeLinkControl(options.sim, (from, to) => this.link(from, to));
  }

  /** Adds a node and creates its links to all existing nodes. */
  addEndpoint(endpoint: NodeNetworkEndpoint): void {
    this.#links.set(endpoint.node, new Map());
    for (const other of this.#endpoints) {
      this.#addLink(endpoint, other);
      this.#addLink(other, endpoint);
    }
    this.#endpoints.push(endpoint);
  }

  /** Called when a node has finished recovery and starts dialling its peers. */
  onNodeRecovered(node: NodeId): void {
    for (const link of this.#outgoingLinks(node).values()) link.startDialling();
  }

  /** Called when a node's process starts listening. */
  onNodeListening(node: NodeId): void {
    for (const link of this.links()) if (link.receiver === node) link.onReceiverRestarted();
  }

  /** Called when a node's process dies or its machine loses power. */
  onNodeStopped(node: NodeId): void {
    for (const link of this.links()) {
      if (link.sender === node) link.onSenderStopped();
      if (link.receiver === node) link.onReceiverStopped();
    }
  }

  /** Returns false if the message was certainly not sent. */
  send(from: NodeId, to: NodeId, bytes: Uint8Array): boolean {
    return this.#outgoingLinks(from).get(to)?.send(bytes) ?? false;
  }

  link(from: string, to: string): Link {
    return defined(
      this.#outgoingLinks(from).get(to),
      () => `there is no link from ${from} to ${to}`,
    );
  }

  links(): readonly Link[] {
    return [...this.#links.values()].flatMap((links) => [...links.values()]);
  }

  #addLink(from: NodeNetworkEndpoint, to: NodeNetworkEndpoint): void {
    const { sim, latency, bufferBytes = SEND_BUFFER_BYTES, happened } = this.#options;
    const random = sim.forkRandom(`network/${from.node}>${to.node}`);
    const link = new Link({ sim, latency, bufferBytes, random, from, to, happened });
    this.#outgoingLinks(from.node).set(to.node, link);
  }

  #outgoingLinks(node: string): Map<string, Link> {
    return defined(this.#links.get(node), () => `there is no node ${node}`);
  }
}

/**
 * Creates the link control of a simulated cluster. Each fault is in effect when its promise
 * settles.
 *
 * @param link - looks up a link; throws InvariantError if it does not exist
 */
function makeLinkControl(sim: Simulation, link: (from: string, to: string) => Link): LinkControl {
  /** The heal function of each active fault, in injection order. */
  const heals = new Set<() => void>();
  const named = (names: readonly Name[]): readonly Link[] =>
    names.map(({ from, to }) => link(from, to));
  const registerHeal = (end: () => void): AsyncDisposable => {
    heals.add(end);
    return {
      [Symbol.asyncDispose]: async () => {
        if (heals.delete(end)) end();
      },
    };
  };
  const reset = (some: readonly Link[]): number =>
    some.reduce((count, one) => count + one.resetConnections(), 0);
  return {
    async cut(names) {
      const some = named(names);
      for (const one of some) one.gate.addCut();
      return registerHeal(() => some.forEach((one) => one.removeCut()));
    },
    async delayTraffic(names, delay) {
      const some = named(names);
      // Delays are identified by object identity, so each fault needs its own copy.
      const own = { ...delay };
      for (const one of some) one.gate.addDelay(own);
      return registerHeal(() => some.forEach((one) => one.gate.removeDelay(own)));
    },
    reset: async (names) => reset(named(names)),
    async resetEvery(names, everyNs) {
      const some = named(names);
      let isOn = true;
      const again = (): void => {
        if (!isOn) return;
        reset(some);
        sim.scheduleAfter(everyNs, again);
      };
      again();
      return registerHeal(() => {
        isOn = false;
      });
    },
    async healAll() {
      for (const end of heals) {
        heals.delete(end);
        end();
      }
    },
    traffic: async ({ from, to }) => link(from, to).gate.trafficCounters,
  };
}
