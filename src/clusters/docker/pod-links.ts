import type { LinkControl, LinkTraffic } from '../../contracts/cluster.ts';
import type { Link, NodeId } from '../../contracts/names.ts';
import { assert, defined } from '../../lib/assert.ts';
import type { LinkFault } from '../local/protocol.ts';
import type { AgentRequest } from './agent-protocol.ts';
import type { PodAgentClient } from './pod-agent.ts';
import {
  buildProxyRedirectRules,
  parseDroppedPacketCount,
  type PodAddress,
  proxyPort,
  packetFilterRules,
} from './iptables-rules.ts';
import { PEER_PORT } from './pod.ts';
import type { PodProcessManager } from './pods.ts';

/** A local pod responds in under a millisecond, so no response in this time means it is cut off. */
const CUT_PROBE_TIMEOUT_MS = 25;
/** Time limit for a healed link to accept connections on a busy machine. */
const HEAL_TIMEOUT_MS = 10_000;

/** A fault that the kernel applies to packets. */
type PacketFault =
  | { readonly type: 'cut'; readonly links: readonly Link[] }
  | { readonly type: 'lose'; readonly links: readonly Link[]; readonly probability: number };

/** A fault that only the agents' proxies apply. */
type ProxyFault = Exclude<LinkFault, { type: 'cut' }>;

export interface PodLinksOptions {
  readonly pods: PodProcessManager;
  readonly agents: ReadonlyMap<NodeId, PodAgentClient>;
  /** The iptables variant in the tools image that this kernel supports. */
  readonly iptables: string;
}

/**
 * Controls the links between pods. A node's outgoing connections pass through its pod's agent.
 *
 * A cut first makes the agents hold data in flight, then makes the kernel drop all packets, and
 * finally verifies that connections fail. A heal reverses the steps and verifies that connections
 * succeed. So no traffic crosses by any route, and held data needs no retransmission. TCP backs off
 * only where an acknowledgement was pending, as in a real partition; a store that keeps such a
 * connection stays disconnected for longer than the cut.
 */
export class PodLinkController {
  readonly #options: PodLinksOptions;
  readonly #addresses: readonly PodAddress[];
  readonly #packetFaults = new Map<number, PacketFault>();
  /** Links that have ever had a packet loss fault. Lost packets are counted only for these. */
  readonly #lossy = new Set<string>();
  readonly #saving = new Map<NodeId, Promise<string>>();
  #nextFault = 1;

  private constructor(options: PodLinksOptions) {
    this.#options = options;
    this.#addresses = options.pods.nodes.map((node) => {
      return { node, address: options.pods.getPod(node).address };
    });
  }

  /** Call this before any node starts, because existing connections would bypass the proxies. */
  static async open(options: PodLinksOptions): Promise<PodLinkController> {
    const links = new PodLinkController(options);
    await links.#forEachNode(async (node) => {
      const specs = links.#addresses.flatMap(({ node: to, address: targetHost }, i) => {
        const spec = { from: node, to, port: proxyPort(i), targetHost, targetPort: PEER_PORT };
        return to === node ? [] : [spec];
      });
      await links.#getAgent(node).request({ type: 'open', links: specs });
      await links.#applyIptablesRules(node, buildProxyRedirectRules(node, links.#addresses));
    });
    await links.#verifyLinksReachable(links.#listAllLinks());
    return links;
  }

  readonly control: LinkControl = {
    cut: (links) => this.#cutLinks(this.#validateLinks(links)),
    delayTraffic: (links, delay) =>
      this.#injectProxyFault(this.#validateLinks(links), { type: 'slow', delay }),
    reset: async (links) => {
      const counts = await this.#requestFromAgents(this.#validateLinks(links), (own) => {
        return { type: 'reset', links: own };
      });
      return counts.reduce((sum, count) => sum + count, 0);
    },
    resetEvery: (links, everyNs) => {
      return this.#injectProxyFault(this.#validateLinks(links), { type: 'reset-every', everyNs });
    },
    dropPackets: (links, probability) =>
      this.#injectPacketLoss(this.#validateLinks(links), probability),
    throttle: (links, bytesPerSecond) => {
      return this.#injectProxyFault(this.#validateLinks(links), {
        type: 'throttle',
        bytesPerSecond,
      });
    },
    healAll: () => this.#healAll(),
    traffic: (link) => this.#readLinkTraffic(link),
  };

  async #cutLinks(links: readonly Link[]): Promise<AsyncDisposable> {
    const fault = this.#nextFault++;
    const heal = this.#makeIdempotentHeal(() => this.#healPacketFault(fault));
    return injectWithRollback(heal, async () => {
      // Stop the agents first, so that packets already in the kernel still arrive.
      await this.#requestFromAgents(links, (own) => ({ type: 'cut', fault, links: own }));
      this.#packetFaults.set(fault, { type: 'cut', links });
      await this.#updatePacketFilters(links);
      await this.#verifyCut(links);
    });
  }

  /** Makes a heal idempotent. A cluster that is shutting down has no links left to heal. */
  #makeIdempotentHeal(act: () => Promise<void>): () => Promise<void> {
    let done: Promise<void> | undefined;
    return () => (done ??= this.#options.pods.isShuttingDown ? Promise.resolve() : act());
  }

  /** Updates the kernel first, so that the data which the agents release is not dropped. */
  async #healPacketFault(fault: number): Promise<void> {
    const links = this.#packetFaults.get(fault)?.links ?? [];
    this.#packetFaults.delete(fault);
    await this.#updatePacketFilters(links);
    await this.#forEachNode((node) => this.#getAgent(node).request({ type: 'heal', fault }));
    await this.#verifyLinksReachable(links.filter((link) => !this.#isCut(link)));
  }

  async #injectPacketLoss(links: readonly Link[], probability: number): Promise<AsyncDisposable> {
    const fault = this.#nextFault++;
    for (const link of links) this.#lossy.add(formatLink(link));
    const heal = this.#makeIdempotentHeal(async () => {
      this.#packetFaults.delete(fault);
      await this.#updatePacketFilters(links);
    });
    this.#packetFaults.set(fault, { type: 'lose', links, probability });
    return injectWithRollback(heal, () => this.#updatePacketFilters(links));
  }

  async #injectProxyFault(links: readonly Link[], what: ProxyFault): Promise<AsyncDisposable> {
    const fault = this.#nextFault++;
    const heal = this.#makeIdempotentHeal(async () => {
      await this.#forEachNode((node) => this.#getAgent(node).request({ type: 'heal', fault }));
    });
    return injectWithRollback(heal, () =>
      this.#requestFromAgents(links, (own) => ({ ...what, fault, links: own })),
    );
  }

  async #healAll(): Promise<void> {
    const hadPacketFaults = this.#packetFaults.size > 0;
    this.#packetFaults.clear();
    if (hadPacketFaults) await this.#updatePacketFilters(this.#listAllLinks());
    await this.#forEachNode((node) => this.#getAgent(node).request({ type: 'heal-all' }));
    await this.#verifyLinksReachable(this.#listAllLinks());
  }

  async #readLinkTraffic(link: Link): Promise<LinkTraffic> {
    const [{ from, to } = link] = this.#validateLinks([link]);
    const [traffic, lost] = await Promise.all([
      this.#getAgent(from).request({ type: 'traffic', link: { from, to } }),
      this.#lossy.has(formatLink(link)) ? this.#lostPackets(link) : 0,
    ]);
    return { ...traffic, lostPackets: lost };
  }

  /** Sums the counters of both pods, because a link's packets travel in both directions. */
  async #lostPackets(link: Link): Promise<number> {
    const counted = await Promise.all(
      (['from', 'to'] as const).map(async (end) => {
        return parseDroppedPacketCount(await this.#readRules(link[end]), link, end);
      }),
    );
    return counted.reduce((sum, count) => sum + count, 0);
  }

  /** Reads a pod's iptables rules and counters. Simultaneous callers share one read. */
  #readRules(node: NodeId): Promise<string> {
    const pending = this.#saving.get(node);
    if (pending !== undefined) return pending;
    const { pods, iptables } = this.#options;
    const saving = pods.getPod(node).shell.run(`${iptables} iptables-save -c -t filter`);
    this.#saving.set(node, saving);
    queueMicrotask(() => this.#saving.delete(node));
    return saving;
  }

  /** Rewrites the complete packet filter of every pod at either end of the given links. */
  async #updatePacketFilters(links: readonly Link[]): Promise<void> {
    const touched = new Set(links.flatMap(({ from, to }) => [from, to]));
    // Read the state synchronously, so that a later update always has newer state.
    const wires = this.#listAllLinks().map((link) => {
      return { ...link, isCut: this.#isCut(link), loss: this.#packetLossProbability(link) };
    });
    await Promise.all(
      [...touched].map((node) =>
        this.#applyIptablesRules(node, packetFilterRules(node, this.#addresses, wires)),
      ),
    );
  }

  async #applyIptablesRules(node: NodeId, rules: string): Promise<void> {
    const { pods, iptables } = this.#options;
    await pods
      .getPod(node)
      .shell.run(`${iptables} iptables-restore --noflush <<'RULES'\n${rules}RULES`);
  }

  async #verifyCut(links: readonly Link[]): Promise<void> {
    const open = (await this.#findReachableLinks(links, CUT_PROBE_TIMEOUT_MS)).map(formatLink);
    if (open.length > 0)
      throw new Error(`these links are still open after the cut: ${open.join(', ')}`);
  }

  async #verifyLinksReachable(links: readonly Link[]): Promise<void> {
    const open = new Set((await this.#findReachableLinks(links, HEAL_TIMEOUT_MS)).map(formatLink));
    const shut = links.map(formatLink).filter((name) => !open.has(name));
    if (shut.length > 0)
      throw new Error(`these links do not accept connections: ${shut.join(', ')}`);
  }

  /** Returns the links over which a test connection succeeds. */
  async #findReachableLinks(links: readonly Link[], limitMs: number): Promise<readonly Link[]> {
    const addressOf = (node: NodeId): string => this.#options.pods.getPod(node).address;
    const reached = await Promise.all(
      [...Map.groupBy(links, ({ from }) => from)].map(async ([from, own]) => {
        const hosts = own.map(({ to }) => addressOf(to));
        const responding = await this.#getAgent(from).request({ type: 'reach', hosts, limitMs });
        return own.filter(({ to }) => responding.includes(addressOf(to)));
      }),
    );
    return reached.flat();
  }

  #isCut(link: Link): boolean {
    return this.#packetFaultsOnLink(link).some(({ type }) => type === 'cut');
  }

  #packetLossProbability(link: Link): number {
    const passed = this.#packetFaultsOnLink(link).reduce(
      (share, fault) => (fault.type === 'lose' ? share * (1 - fault.probability) : share),
      1,
    );
    return 1 - passed;
  }

  #packetFaultsOnLink({ from, to }: Link): readonly PacketFault[] {
    return [...this.#packetFaults.values()].filter(({ links }) =>
      links.some((link) => link.from === from && link.to === to),
    );
  }

  #requestFromAgents<R extends AgentRequest>(
    links: readonly Link[],
    build: (own: readonly Link[]) => R,
  ) {
    return Promise.all(
      [...Map.groupBy(links, ({ from }) => from)].map(([from, own]) =>
        this.#getAgent(from).request(build(own)),
      ),
    );
  }

  async #forEachNode(act: (node: NodeId) => Promise<unknown>): Promise<void> {
    await Promise.all(this.#addresses.map(({ node }) => act(node)));
  }

  #getAgent(node: NodeId): PodAgentClient {
    return defined(this.#options.agents.get(node), `unknown node ${node}`);
  }

  #listAllLinks(): readonly Link[] {
    const { nodes } = this.#options.pods;
    return nodes.flatMap((from) =>
      nodes.filter((to) => to !== from).map((to): Link => ({ from, to })),
    );
  }

  #validateLinks(links: readonly Link[]): readonly Link[] {
    return links.map(({ from, to }) => {
      assert(from !== to, `a node has no link to itself: ${from}`);
      return { from: this.#options.pods.getPod(from).node, to: this.#options.pods.getPod(to).node };
    });
  }
}

/** Injects a fault whose disposal calls `heal`. A failed injection is healed immediately. */
async function injectWithRollback(
  heal: () => Promise<void>,
  inject: () => Promise<unknown>,
): Promise<AsyncDisposable> {
  try {
    await inject();
  } catch (error) {
    await heal().catch(() => {});
    throw error;
  }
  return { [Symbol.asyncDispose]: heal };
}

function formatLink({ from, to }: Link): string {
  return `${from}->${to}`;
}
