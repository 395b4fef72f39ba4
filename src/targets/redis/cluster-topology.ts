/** Joins the node lists of the endpoints of a Redis Cluster. */
import type { Shard } from '../../contracts/topology.ts';
import { usageError } from '../../lib/failure-message.ts';
import { plural } from '../../lib/text.ts';
import type { ClusterNode } from './cluster-nodes.ts';
import type { ClusterReport, ServerReport } from './server-report.ts';
import { findHashTag } from './slots.ts';
import type { ClusterMember, RedisTopology } from './layout.ts';
import { addressOfServer, moveToAddress } from './url.ts';

/** @throws UserError (`usage`, GONG-E149) unless all endpoints belong to one Cluster; Error while it has no slots */
export function buildClusterTopology(all: readonly ServerReport[]): RedisTopology {
  const reports = requireOneCluster(all);
  const nodes = mergeNodeLists(reports);
  const byId = new Map(nodes.map((node) => [node.id, node]));
  const listed = reports.map((report) => byId.get(findOwnNode(report)?.id ?? ''));
  const primaries = nodes
    .filter(({ slots, isReplica }) => slots.length > 0 && !isReplica)
    .toSorted((a, b) => (a.slots[0]?.[0] ?? 0) - (b.slots[0]?.[0] ?? 0));
  if (primaries.length === 0) throw new Error('no node of the Redis Cluster has a slot');
  const groups = primaries.map((primary) => [
    primary,
    ...nodes.filter((node) => node !== primary && findRoot(node, byId) === primary),
  ]);
  const replicas = groups.flatMap((group) => group.slice(1));
  const isUp = (node: ClusterNode): boolean => !node.hasFailed && node.addresses.length > 0;
  const lost = primaries.find((node) => !listed.includes(node) && !isUp(node));
  if (lost !== undefined) throw new Error(`the primary ${labelOf(lost)} of a shard is down`);
  const discovered = [...primaries, ...replicas].filter(
    (one) => !listed.includes(one) && isUp(one),
  );
  const inOrder = [...listed, ...discovered];
  const spare = nodes.filter((node) => !inOrder.includes(node) && node.addresses.length > 0);
  const seed = reports[0]?.url ?? '';
  const urls = inOrder.map((node, i) => locate(node, reports[i]?.url, seed, discovered.length > 0));
  const nameOf = (node: ClusterNode): string =>
    inOrder.includes(node) ? `n${inOrder.indexOf(node) + 1}` : labelOf(node);
  const members = [...inOrder, ...spare].map((node, i): ClusterMember => {
    const url = urls[i] ?? locate(node, undefined, seed, true);
    return {
      url,
      name: i < inOrder.length ? `n${i + 1}` : addressOfServer(url),
      addresses: [...(node?.addresses ?? []), addressOfServer(url)],
      shard: groups.findIndex((group) => node !== undefined && group.includes(node)),
      slots: node?.slots ?? [],
    };
  });
  const shards = groups.map((group): Shard => {
    const [primary = -1, ...others] = group.flatMap((node) =>
      inOrder.flatMap((one, i) => (one === node ? i : [])),
    );
    return { keySuffix: findHashTag(group[0]?.slots ?? []), servers: [primary, ...others] };
  });
  const allowsReadOnly = reports.every((one) => one.allowsReadOnly);
  const unlisted = members.filter(({ url }, i) => url !== reports[i]?.url);
  return {
    servers: urls.map((url, i) => ({
      url,
      role: inOrder[i]?.isReplica === true ? 'replica' : 'primary',
    })),
    shards,
    downReplicas: replicas.filter((node) => !inOrder.includes(node)).map(labelOf),
    layout: { members, hasReadableReplicas: replicas.length > 0 && allowsReadOnly },
    summary: [
      `Redis Cluster with ${plural(groups.length, 'shard')}: ${groups.map((group) => describeShard(group.map(nameOf))).join('; ')}`,
      ...describeDiscovered(unlisted),
    ],
    warnings:
      replicas.length === 0 || allowsReadOnly
        ? []
        : ['without the privilege +readonly, the replicas redirect every read to their primaries'],
  };
}

function requireOneCluster(reports: readonly ServerReport[]): readonly ClusterReport[] {
  const first = reports.find((one) => one.type === 'cluster');
  const ids = new Set(first?.nodes.map(({ id }) => id));
  const stranger = reports.findIndex(
    (one) => one.type !== 'cluster' || (one !== first && !one.nodes.some(({ id }) => ids.has(id))),
  );
  if (stranger === -1) return reports.filter((one) => one.type === 'cluster');
  throw usageError({
    code: 'GONG-E149',
    what: `n${stranger + 1} is not part of the Redis Cluster of n${reports.findIndex((one) => one === first) + 1}`,
    why: 'unrelated servers have different keys, so writes would appear to be lost',
    fix: 'list only servers of one Cluster in --endpoints; one of them suffices',
  });
}

function findOwnNode({ url, nodes }: ClusterReport): ClusterNode | undefined {
  return (
    nodes.find(({ isMyself }) => isMyself) ??
    nodes.find(({ addresses }) => addresses.includes(addressOfServer(url)))
  );
}

/** A node knows its own role before the others do, but it may learn its address only from them. */
function mergeNodeLists(reports: readonly ClusterReport[]): readonly ClusterNode[] {
  const views = Map.groupBy(
    reports.flatMap(({ nodes }) => nodes),
    ({ id }) => id,
  );
  return [...views.values()].flatMap((all) => {
    const best = all.find(({ isMyself }) => isMyself) ?? all[0];
    const addresses = [...new Set(all.flatMap((one) => one.addresses))];
    return best === undefined ? [] : { ...best, addresses };
  });
}

/** For a moment after a failover, a replica may still follow another replica. */
function findRoot(node: ClusterNode, byId: ReadonlyMap<string, ClusterNode>): ClusterNode {
  let root = node;
  for (let steps = 0; steps < byId.size && root.isReplica; steps++)
    root = byId.get(root.primaryId ?? '') ?? root;
  return root;
}

/**
 * A provider's seed address may lead to another node with every connection. If the run needs the
 * announced addresses anyway, it therefore uses them for all nodes.
 */
function locate(
  node: ClusterNode | undefined,
  listedUrl: string | undefined,
  seed: string,
  usesAnnounced: boolean,
): string {
  const [announced] = node?.addresses ?? [];
  if (announced === undefined) return listedUrl ?? seed;
  const isDirect = listedUrl !== undefined && node?.addresses.includes(addressOfServer(listedUrl));
  if (listedUrl !== undefined && (isDirect === true || !usesAnnounced)) return listedUrl;
  return moveToAddress(listedUrl ?? seed, announced);
}

function labelOf({ addresses, id }: ClusterNode): string {
  return addresses[0] ?? id.slice(0, 8);
}

function describeShard([primary = '', ...replicas]: readonly string[]): string {
  if (replicas.length === 0) return primary;
  return `${primary} with the ${replicas.length === 1 ? 'replica' : 'replicas'} ${replicas.join(', ')}`;
}

function describeDiscovered(members: readonly ClusterMember[]): readonly string[] {
  const places = members.map(({ name, url }) => {
    const address = addressOfServer(url);
    return name === address ? `${address} (down, or without slots)` : `${name} at ${address}`;
  });
  if (places.length === 0) return [];
  return [`discovered ${places.join(', ')}; Gong uses the login and TLS settings of n1 for them`];
}
