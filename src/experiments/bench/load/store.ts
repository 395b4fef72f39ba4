import type { Cluster } from '../../../contracts/cluster.ts';
import type { NodeId } from '../../../contracts/names.ts';
import type { Target } from '../../../contracts/target.ts';
import { defined } from '../../../lib/assert.ts';
import { SECOND } from '../../../lib/duration.ts';
import { isInNestedPidNamespace } from '../../../lib/processes/usage.ts';
import { assignRoles, selectServingNodes } from '../../../lib/roles.ts';

const PROBE_TIMEOUT_NS = 2 * SECOND;

export class BenchCluster {
  readonly target: Target;
  readonly #cluster: Cluster;
  readonly #hasLocalPids: boolean;

  constructor(target: Target, cluster: Cluster, hasLocalPids: boolean) {
    this.target = target;
    this.#cluster = cluster;
    this.#hasLocalPids = hasLocalPids;
  }

  url(node: NodeId): string {
    return this.#cluster.url(node);
  }

  listUrls(): ReadonlyMap<NodeId, string> {
    return new Map(this.#cluster.nodes.map((node) => [node, this.url(node)]));
  }

  listServingNodes(): readonly NodeId[] {
    return selectServingNodes(this.#cluster.nodes, assignRoles(this.target.roles, this.#cluster));
  }

  /** Returns the leader with the highest term, or else the first node. */
  findLeader(): Promise<NodeId> {
    return this.findPrimary(this.target.hasLeader === true || this.target.topology !== undefined);
  }

  /** Like `findLeader`, but by default also for a store without elections. */
  async findPrimary(hasRoles = true): Promise<NodeId> {
    const nodes = this.listServingNodes();
    const first = defined(nodes[0], 'the cluster has no node that serves clients');
    if (!hasRoles || nodes.length === 1) return first;
    const probes = nodes.map(async (node) => {
      const status = await this.target
        .probe(this.url(node), PROBE_TIMEOUT_NS)
        .catch(() => undefined);
      const isLeader = status !== undefined && 'role' in status && status.role === 'leader';
      return isLeader ? [{ node, term: status.term ?? 0 }] : [];
    });
    const leaders = (await Promise.all(probes)).flat();
    return leaders.toSorted((a, b) => b.term - a.term)[0]?.node ?? first;
  }

  getProcessGroups(): ReadonlyMap<NodeId, number> {
    const { nodes, processes } = this.#cluster;
    return new Map(
      nodes.flatMap((node): [NodeId, number][] => {
        const pid = processes?.pid(node);
        if (pid === undefined) return [];
        // If the container engine has other pids than Gong, this one is an unrelated process.
        return this.#hasLocalPids || isInNestedPidNamespace(pid) ? [[node, pid]] : [];
      }),
    );
  }

  async readFsyncCount(node: NodeId): Promise<number | undefined> {
    return this.target.readLogSyncCount?.(this.url(node), PROBE_TIMEOUT_NS);
  }
}
