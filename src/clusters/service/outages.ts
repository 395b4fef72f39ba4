import type { Clock } from '../../contracts/clock.ts';
import type { Link, NodeId } from '../../contracts/names.ts';
import type { UsedServer } from '../../contracts/servers.ts';

interface Outage {
  readonly server: UsedServer;
  /** Undefined if all instances are affected. */
  readonly instance: NodeId | undefined;
  endNs: number;
}

/** Records when each instance of a service could not rely on each of its servers. */
export class ServerOutages {
  readonly #servers: readonly UsedServer[];
  readonly #clock: Clock;
  readonly #outages = new Set<Outage>();

  constructor(servers: readonly UsedServer[], clock: Clock) {
    this.#servers = servers;
    this.#clock = clock;
  }

  serverOf(node: NodeId): UsedServer | undefined {
    return this.#servers.find(({ nodes }) => nodes.includes(node));
  }

  /** Begins the outages that a fault of these links causes. A link within a server affects all instances. */
  begin(links: readonly Link[]): Disposable {
    const started = links
      .flatMap(({ from, to }) => [[from, to] as const, [to, from] as const])
      .flatMap(([end, other]): Outage[] => {
        const server = this.serverOf(end);
        const instance = this.serverOf(other) === server ? undefined : other;
        return server === undefined ? [] : [{ server, instance, endNs: Infinity }];
      });
    for (const outage of started) this.#outages.add(outage);
    const end = (outage: Outage): void => {
      for (const old of this.#outages) {
        const isSame = old.server === outage.server && old.instance === outage.instance;
        if (isSame && old !== outage && old.endNs < Infinity) this.#outages.delete(old);
      }
      outage.endNs = this.#clock.now();
    };
    return { [Symbol.dispose]: () => started.splice(0).forEach(end) };
  }

  /** Begins the outages that a fault of these nodes causes. */
  beginAt(nodes: readonly NodeId[]): Disposable {
    return this.begin(nodes.map((node) => ({ from: node, to: node })));
  }

  /** Lists the servers whose outage has affected the instance at or after this time. */
  listSince(instance: NodeId, sinceNs: number): readonly UsedServer[] {
    return [...this.#outages]
      .filter((one) => (one.instance ?? instance) === instance && one.endNs >= sinceNs)
      .map(({ server }) => server);
  }
}
