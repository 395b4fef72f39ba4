import type { ConnectOptions, NodeStatus } from '../../contracts/target.ts';
import type { TopologyUse } from '../../contracts/topology.ts';
import type { ClientRouting } from './client.ts';
import { SlotMap } from './slot-map.ts';
import type { RedisTopology } from './layout.ts';
import type { WriteGuard } from './write-guard.ts';

/** What the clients and the probes of one run know about its running servers. */
export class Deployment {
  readonly #topology: RedisTopology;
  readonly #use: TopologyUse;
  readonly #guards = new Map<string, WriteGuard>();
  /** Undefined unless the servers form a Redis Cluster. */
  readonly cluster: Pick<ClientRouting, 'urls' | 'names' | 'slots'> | undefined;

  constructor(topology: RedisTopology, use: TopologyUse) {
    this.#topology = topology;
    this.#use = use;
    for (const { url, guard } of topology.servers) if (guard) this.#guards.set(url, guard);
    const { layout } = topology;
    if (layout === undefined) return;
    const members = layout.members
      .toReversed()
      .flatMap((one) => one.addresses.map((address) => [address, one] as const));
    this.cluster = {
      urls: new Map(members.map(([address, { url }]) => [address, url])),
      names: new Map(members.map(([address, { name }]) => [address, name])),
      slots: use.hasFaults ? undefined : new SlotMap(layout),
    };
  }

  /** Returns the URLs together with those of the other servers that get the keys of the run. */
  addDiscovered(urls: readonly string[]): readonly string[] {
    const shards = this.cluster === undefined ? [] : this.#topology.servers;
    return [...new Set([...urls, ...shards.map(({ url }) => url)])];
  }

  routeClient(url: string, options: ConnectOptions): Partial<ClientRouting> {
    if (this.cluster === undefined) return { findGuard: () => this.#guards.get(url) };
    const hasReplicas = this.#topology.layout?.hasReadableReplicas === true;
    // A failover may turn a primary into a replica, so its clients send `READONLY` too.
    const sendsReadOnly = hasReplicas && this.#use.allowsStaleReads(options);
    return { ...this.cluster, isSharded: true, sendsReadOnly };
  }

  /** The status of a server whose login may not run `INFO`. */
  assumeStatus(url: string): NodeStatus {
    const { servers } = this.#topology;
    const { role } = servers.find((one) => one.url === url) ?? {};
    if (role === 'replica') return { role: 'follower', term: 0, isReadOnly: true };
    const hasReplica = servers.some((one) => one.role === 'replica');
    return role === 'primary' || hasReplica ? { role: 'leader', term: 0 } : {};
  }

  /** Follows a probe. It covers a setting that the login could not read, or that has changed since. */
  noticeRole(url: string, isWritableReplica: boolean): void {
    const { guard, canGuardWrites } = this.#topology.servers.find((one) => one.url === url) ?? {};
    if (guard === 'script') return;
    if (isWritableReplica) this.#guards.set(url, canGuardWrites === true ? 'script' : 'refusal');
    else if (this.#guards.get(url) === 'refusal') this.#guards.delete(url);
  }
}
