/** Plans runs on a sharded store, whose endpoints may name further servers. */
import type { Threshold } from '../analysis/thresholds/threshold.ts';
import { nameNodes } from '../clusters/launch-request.ts';
import type { Topology } from '../contracts/topology.ts';
import type { PolledShard } from '../contracts/workload.ts';
import { defined } from '../lib/assert.ts';
import { usageError } from '../lib/failure-message.ts';
import type { PlanInputs } from './inputs.ts';

/** One process probes and polls every node. The lower limit of `--endpoints` is that of runs with faults. */
const DISCOVERED_NODES_MAX = 50;

interface ShardedSystem {
  readonly topology: Topology | undefined;
  readonly nodes: number;
}

/** Returns the inputs with every server of the topology as a node, or undefined if the endpoints stay the nodes. */
export function addDiscoveredNodes(inputs: PlanInputs): PlanInputs | undefined {
  const { system, topology } = inputs;
  const { endpoints: listed = [], clusterKind } = system;
  const urls = topology?.servers.map(({ url }) => url) ?? [];
  const isExtended = urls.length > listed.length && urls.length <= DISCOVERED_NODES_MAX;
  if (!isExtended || clusterKind.withDiscoveredNodes === undefined) return undefined;
  const extended = { endpoints: urls, clusterKind: clusterKind.withDiscoveredNodes(urls) };
  return { ...inputs, system: { ...system, ...extended } };
}

export function hasReplicatedShards(topology: Topology | undefined): boolean {
  if (topology?.shards === undefined) return false;
  return (
    topology.servers.some(({ role }) => role === 'replica') ||
    (topology.downReplicas ?? []).length > 0
  );
}

/**
 * Returns the shards that have a node to poll, or undefined if the store has no shards.
 *
 * @param polled - the nodes that the probe reads from
 */
export function pollShards(
  { topology, nodes: count }: ShardedSystem,
  polled: 'all' | 'primaries' | 'replicas',
): readonly PolledShard[] | undefined {
  const names = nameNodes(count);
  const shards = topology?.shards?.flatMap(({ keySuffix, servers }) => {
    const members = servers.flatMap((position) => names[position] ?? []);
    const replicas = servers
      .filter((position) => topology.servers[position]?.role === 'replica')
      .flatMap((position) => names[position] ?? []);
    // A node of another shard redirects the requests for a shard that has no node in the run.
    const primary = members[0] ?? defined(names[0], 'a run needs a node');
    const nodes = { all: members, primaries: [primary], replicas }[polled];
    if (nodes.length === 0 && polled === 'replicas') return [];
    return { keySuffix, primary, members, nodes: nodes.length === 0 ? [primary] : nodes };
  });
  return shards?.length === 0 ? undefined : shards;
}

export function warnOfUnprobedReplicas(system: ShardedSystem): readonly string[] {
  return listUnprobedReplicas(system).map(({ why }) => `no read goes to ${why}`);
}

/** @throws UserError (`usage`, GONG-E919) if a limit on staleness would pass without a read of some replica */
export function requireProbedReplicas(
  system: ShardedSystem,
  thresholds: readonly Threshold[],
): void {
  const [gap] = listUnprobedReplicas(system);
  const limit = thresholds.find(({ metric }) => metric.type === 'staleness');
  if (gap === undefined || limit === undefined) return;
  throw usageError({
    code: 'GONG-E919',
    what: `--threshold '${limit.text}' cannot cover every replica`,
    why: `no read would go to ${gap.why}`,
    fix: gap.fix,
  });
}

function listUnprobedReplicas({
  topology,
  nodes,
}: ShardedSystem): readonly { why: string; fix: string }[] {
  const { servers = [], downReplicas = [] } = topology ?? {};
  const unlisted = servers.flatMap(({ role }, i) =>
    role === 'replica' && i >= nodes ? `n${i + 1}` : [],
  );
  const gaps = [];
  if (downReplicas.length > 0)
    gaps.push({
      why: `the replicas that the store reports as down: ${downReplicas.join(', ')}`,
      fix: 'restart these replicas, or remove them from the cluster',
    });
  if (unlisted.length > 0)
    gaps.push({
      why: `the replicas ${unlisted.join(', ')}: discovered servers become nodes only without faults and shells, and in clusters of up to ${DISCOVERED_NODES_MAX} servers`,
      fix: 'list every server in --endpoints, remove the faults, or remove the threshold',
    });
  return gaps;
}
