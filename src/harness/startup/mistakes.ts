/** Finds mistakes in the setup of a user's store from the state of its running nodes. */
import type { Cluster, NodeSockets } from '../../contracts/cluster.ts';
import type { NodeId } from '../../contracts/names.ts';
import type { Target } from '../../contracts/target.ts';
import { SECOND } from '../../lib/duration.ts';
import type { ClusterStatusPoller } from '../observer.ts';

/** A symptom must last this long, because a store that is still starting may show it briefly. */
export const MISTAKE_CONFIRMATION_NS: number = 5 * SECOND;
const OTHER_PORT_PROBE_TIMEOUT_NS = SECOND / 4;
const OTHER_PORTS_MAX = 4;

export interface SetupMistake {
  readonly what: string;
  readonly why: string;
  readonly fix: string;
  /** The node whose log may explain the mistake. */
  readonly node?: NodeId;
}

export interface InspectedCluster {
  readonly cluster: Cluster;
  readonly observer: ClusterStatusPoller;
  readonly target: Target;
}

export const SLOW_START_HINT = 'if the store needs more time to start, set startNsMax';
const CLIENT_PORT_FIX = 'make the node listen on the host and clientPort that Gong assigns to it';

/** Returns a mistake whose symptom a slow start is unlikely to explain. */
export async function findEvidentMistake(
  inspected: InspectedCluster,
): Promise<SetupMistake | undefined> {
  const blocked = await findBlockedHostPort(inspected);
  if (blocked !== undefined) return blocked;
  for (const node of listSilentNodes(inspected)) {
    const failure = inspected.observer.lastProbeFailure(node);
    if (failure?.isMistake === true) return describeProbeMistake(inspected, node, failure.failure);
    const sockets = await inspected.cluster.readSockets?.(node);
    const mistake = sockets && (await findWrongClientAddress(inspected, node, sockets));
    if (mistake !== undefined) return mistake;
  }
  return listSilentNodes(inspected).length === 0 ? findClosedPeerPort(inspected) : undefined;
}

/** Finds a node of a Compose stack that addresses another service through the host. */
export async function findBlockedHostPort({
  cluster,
}: InspectedCluster): Promise<SetupMistake | undefined> {
  for (const node of cluster.nodes) {
    const port = await cluster.findBlockedHostPort?.(node);
    if (port === undefined) continue;
    return {
      node,
      what: `${node} connects to port ${port}, which the Compose file publishes on the host`,
      why: 'Gong blocks such connections, because they would reach a running stack instead of the copy',
      fix: 'make the services address each other by service name and container port',
    };
  }
  return undefined;
}

/** Explains a cluster that used up its time to start. Undefined if a busy machine may be the cause. */
export async function explainFailedStart(
  inspected: InspectedCluster,
): Promise<SetupMistake | undefined> {
  const { cluster, observer } = inspected;
  const evident = await findEvidentMistake(inspected);
  if (evident !== undefined) return evident;
  const [node] = listSilentNodes(inspected);
  if (node === undefined) {
    const unused = await findUnusedLinks(inspected);
    return unused && { ...unused, why: `the probes report no common leader; ${unused.why}` };
  }
  const sockets = await cluster.readSockets?.(node);
  if (sockets === undefined) return undefined;
  if (!listensOn(sockets, sockets.clientPort)) {
    return {
      node,
      what: `nothing listens on ${node}'s client port ${sockets.clientPort}`,
      why: describeListeners(node, sockets),
      fix: cluster.stack === undefined ? CLIENT_PORT_FIX : "pass the container's port in --ports",
    };
  }
  const { failure = 'the probe returned undefined', isTimeout = false } =
    observer.lastProbeFailure(node) ?? {};
  return isTimeout ? undefined : describeProbeMistake(inspected, node, failure);
}

/** Finds nodes that connect to their peers through the link proxies, but accept no peer. */
export async function findClosedPeerPort({
  cluster,
}: InspectedCluster): Promise<SetupMistake | undefined> {
  if (cluster.hasLinkProxies !== true || (await countLinkConnections(cluster)) === 0)
    return undefined;
  const all = await Promise.all(cluster.nodes.map(async (node) => cluster.readSockets?.(node)));
  // A node without its client port is starting or stopping.
  const servesOnlyClients = (one: NodeSockets | undefined): boolean =>
    one !== undefined && listensOn(one, one.clientPort) && !listensOn(one, one.peerPort);
  // In some stores only the primary accepts connections.
  if (!all.every(servesOnlyClients)) return undefined;
  const [[node], [sockets]] = [cluster.nodes, all];
  if (node === undefined || sockets === undefined) return undefined;
  return {
    node,
    what: `nothing listens on ${node}'s peer port ${sockets.peerPort}`,
    why: `the addresses in peers lead to that port, but ${describeListeners(node, sockets)}`,
    fix: 'make the node accept its peers on the peerPort that Gong assigns to it',
  };
}

/** Finds a cluster in which no node has ever connected to a link proxy. */
export async function findUnusedLinks({
  cluster,
}: InspectedCluster): Promise<SetupMistake | undefined> {
  if (cluster.hasLinkProxies !== true || cluster.nodes.length < 2) return undefined;
  if ((await countLinkConnections(cluster)) > 0) return undefined;
  return {
    what: 'the nodes bypass the link proxies, or do not know each other',
    why: 'no node has connected to an address in peers, and network faults act only on these',
    fix: 'pass the addresses in peers to each node; if the store needs one address per node, use --cluster netns',
  };
}

function listSilentNodes({ cluster, observer }: InspectedCluster): readonly NodeId[] {
  return cluster.nodes.filter((node) => observer.status(node) === undefined);
}

function describeProbeMistake(
  { target }: InspectedCluster,
  node: NodeId,
  failure: string,
): SetupMistake {
  return {
    node,
    what: `the probe of ${node} does not succeed`,
    why: failure,
    fix: target.probeFix ?? 'correct probe in the target file',
  };
}

async function findWrongClientAddress(
  { cluster, target }: InspectedCluster,
  node: NodeId,
  sockets: NodeSockets,
): Promise<SetupMistake | undefined> {
  const { clientPort, peerPort, listening } = sockets;
  const own = listening.filter(({ port }) => port === clientPort);
  if (own.length > 0 && !own.some(({ isReachable }) => isReachable)) {
    return {
      node,
      what: `${node} listens on ${own[0]?.host}:${clientPort}, where clients cannot reach it`,
      why: `clients connect to ${cluster.url(node)}`,
      fix: 'make the node listen on the host that Gong assigns to it; in a container, 0.0.0.0 works too',
    };
  }
  const url = new URL(cluster.url(node));
  // Through a forwarded port, Gong cannot reach the node's other ports.
  if (url.port !== String(clientPort)) return undefined;
  // A node may open its peer port long before its client port.
  const others = listening.filter(
    ({ port, isReachable }) =>
      isReachable && port !== clientPort && (port !== peerPort || own.length > 0),
  );
  for (const { port } of others.slice(0, OTHER_PORTS_MAX)) {
    const other = `${url.protocol}//${url.hostname}:${port}`;
    // An administration port may respond to any request while the node is still starting.
    const status = await target.probe(other, OTHER_PORT_PROBE_TIMEOUT_NS, true);
    if (status === undefined || 'failure' in status) continue;
    return {
      node,
      what: `${node} serves clients on port ${port} instead of its client port ${clientPort}`,
      why: `the probe succeeds only on ${port === peerPort ? 'the peer port' : 'port'} ${port}`,
      fix: cluster.stack === undefined ? CLIENT_PORT_FIX : `pass --ports ${port}`,
    };
  }
  return undefined;
}

function listensOn({ listening }: NodeSockets, port: number): boolean {
  return listening.some((one) => one.port === port && one.isReachable);
}

function describeListeners(node: NodeId, { listening }: NodeSockets): string {
  const addresses = listening.map(({ host, port }) => `${host}:${port}`);
  return addresses.length === 0
    ? `${node} runs, but listens on no TCP port`
    : `${node} listens only on ${addresses.join(', ')}`;
}

async function countLinkConnections({ nodes, links }: Cluster): Promise<number> {
  const all = nodes.flatMap((from) =>
    nodes.filter((to) => to !== from).map((to) => ({ from, to })),
  );
  const counters = await Promise.all(all.map(async (link) => links?.traffic(link)));
  return counters.reduce((sum, one) => sum + (one?.connections ?? 0), 0);
}
