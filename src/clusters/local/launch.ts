import { mkdirSync } from 'node:fs';
import type { UpgradeVersionPair } from '../../contracts/machine.ts';
import type { NodeId } from '../../contracts/names.ts';
import { listServerNodes, type StartedServers, type UsedServers } from '../../contracts/servers.ts';
import type { LaunchableTarget, LaunchSpec, NodeAddresses } from '../../contracts/target.ts';
import { assert, defined } from '../../lib/assert.ts';
import { UserError } from '../../lib/user-error.ts';
import { type DataLayout, locateData, namesOneDirectory } from '../data-layout.ts';
import { buildAddressFields, nameNodes } from '../launch-request.ts';
import type { StorageSetup } from '../storage/protocol.ts';
import { requireFilterSupport } from '../native/support.ts';
import { LocalCluster } from './local-cluster.ts';
import { requireLoopbackRange } from './loopback-range.ts';
import { buildNodeLaunchSpecs } from './node-commands.ts';
import {
  type ClaimedPorts,
  claimPorts,
  advertisedPeerHost,
  assignPorts,
  countRequiredPorts,
  type PortLayout,
  listConsecutivePorts,
  requireFreePorts,
} from './ports.ts';
import { HOST } from './protocol.ts';
import { createLocalFileControl } from './node-files.ts';
import { runToEnd } from './run-to-end.ts';
import type { RoundTrips } from '../../contracts/round-trips.ts';

export interface LocalClusterOptions {
  readonly target: LaunchableTarget;
  /** The number of nodes, which are named n1 … nN. */
  readonly nodes: number;
  /** The number of extra nodes that run but are not initial members. The default is 0. */
  readonly spares?: number | undefined;
  /** Their nodes are members too, and start before the others. */
  readonly servers?: UsedServers | undefined;
  /** The parent of each node's data directory. It is created if missing. */
  readonly dataDir: string;
  /** See `Target.sharesDataDir`. By default, the commands of the nodes decide. */
  readonly sharesDataDir?: boolean | undefined;
  /** If present, one node starts alone, and the others follow when the result resolves. */
  readonly awaitFirstNode?:
    | ((node: NodeId, cluster: StartedServers, signal?: AbortSignal) => Promise<void>)
    | undefined;
  /** The directory for `<node>.log` and `supervisor.log`. It is created if missing. */
  readonly logDir: string;
  readonly settings: Readonly<Record<string, string>>;
  /** Connects nodes without proxies, which removes their latency but disables network faults. */
  readonly hasDirectLinks?: boolean | undefined;
  /** The link proxies add these times, so the links must not be direct. */
  readonly roundTrips?: RoundTrips | undefined;
  /** The two versions of an upgrade or downgrade. By default the target's own version runs. */
  readonly versions?: UpgradeVersionPair | undefined;
  readonly clusterId: string;
  /** Determines all ports (see `listConsecutivePorts`). By default, free ports are chosen. */
  readonly basePort?: number | undefined;
  /** Directories that the supervisor deletes if the harness dies. Otherwise the caller does. */
  readonly removeOnExit?: readonly string[] | undefined;
  /** If set, the nodes run under the system call filter, which storage faults need. */
  readonly storage?: StorageSetup | undefined;
  /** Whether the nodes run under the tracer, which clock faults need. */
  readonly tracesClocks?: boolean | undefined;
  /** Aborts the launch and stops what it started. It has no effect after the launch. */
  readonly signal?: AbortSignal | undefined;
}

/** Another process may take a free port before it is bound, so the launch is retried. */
const LAUNCH_ATTEMPTS_MAX = 3;

/**
 * Starts a cluster on this machine. Resolves when all node processes run, which may be before they
 * serve.
 *
 * @throws UserError GONG-E031 (port in use), GONG-E032 (`basePort` out of range), GONG-E035 (node
 *   command cannot run), GONG-E036 (supervisor failed), a target's error, or the abort reason
 */
export async function launchLocalCluster(options: LocalClusterOptions): Promise<LocalCluster> {
  assert(Number.isInteger(options.nodes) && options.nodes > 0, 'a cluster needs at least one node');
  const { nodes: members, spares = 0, servers } = options;
  const nodes = nameNodes(members + spares, servers);
  options.signal?.throwIfAborted();
  for (let attempt = 1; ; attempt++) {
    try {
      const { layout, claimed } = await choosePorts(nodes, options.basePort);
      return await launchClusterAt(layout, options, claimed);
    } catch (error) {
      const isLostRace =
        error instanceof UserError && error.code === 'GONG-E031' && options.basePort === undefined;
      if (!isLostRace || attempt === LAUNCH_ATTEMPTS_MAX) throw error;
    }
  }
}

interface ChosenPorts {
  readonly layout: PortLayout;
  /** Undefined when the user chose the ports, in which case they are not reserved. */
  readonly claimed?: ClaimedPorts;
}

async function choosePorts(
  nodes: readonly NodeId[],
  basePort: number | undefined,
): Promise<ChosenPorts> {
  if (basePort === undefined) {
    const claimed = await claimPorts(countRequiredPorts(nodes.length));
    return { layout: assignPorts(nodes, claimed.ports), claimed };
  }
  const layout = assignPorts(nodes, listConsecutivePorts(basePort, nodes.length));
  await requireFreePorts(layout);
  return { layout };
}

/** Starts a cluster at the given addresses. See `launchLocalCluster`. */
export async function launchClusterAt(
  layout: PortLayout,
  options: LocalClusterOptions,
  claimed?: ClaimedPorts,
): Promise<LocalCluster> {
  assert(
    options.roundTrips === undefined || options.hasDirectLinks !== true,
    'direct links cannot have round-trip times',
  );
  await using opening = new AsyncDisposableStack();
  opening.use(claimed);
  const { dataDir, sharesDataDir } = options;
  const own = nameNodes(options.nodes + (options.spares ?? 0));
  const listSharers = (isShared = false) => (isShared && own.length > 1 ? own : undefined);
  const declared = { dataDir, sharers: listSharers(sharesDataDir) };
  // Build the commands first, so that an invalid setting fails before any process starts.
  const commands = buildNodeLaunchSpecs(
    (version) => buildLaunchSpecs(options, layout, declared, version),
    options.versions,
  );
  const sharers = listSharers(sharesDataDir ?? namesOneDirectory(dataDir, commands.specs));
  if (commands.specs.values().some((spec) => spec.needsLoopbackRange === true))
    await requireLoopbackRange();
  if (options.storage !== undefined) requireFilterSupport();
  if (options.tracesClocks === true) requireFilterSupport('clock');
  mkdirSync(options.logDir, { recursive: true });
  for (const { node } of layout.nodes) {
    mkdirSync(locateData(declared, node), { recursive: true });
  }
  options.signal?.throwIfAborted();
  const cluster = opening.use(
    await LocalCluster.open({
      layout: options.hasDirectLinks === true ? { ...layout, links: [] } : layout,
      spares: own.slice(options.nodes),
      ...commands,
      roundTrips: options.roundTrips,
      logDir: options.logDir,
      removeOnExit: options.removeOnExit ?? [],
      claimed,
      files: createLocalFileControl(dataDir, sharers),
      storage: options.storage && { ...options.storage, dataDir, sharers },
      tracesClocks: options.tracesClocks,
    }),
  );
  options.signal?.throwIfAborted();
  await startNodes(cluster, options);
  options.signal?.throwIfAborted();
  opening.move();
  return cluster;
}

/** If a server exits, the instances do not start, and the harness reports the exit. */
async function startNodes(
  cluster: LocalCluster,
  { servers, awaitFirstNode, signal, logDir, storage }: LocalClusterOptions,
): Promise<void> {
  const { processes } = cluster;
  const first = listServerNodes(servers);
  const isRunning = (node: NodeId): boolean => processes.pid(node) !== undefined;
  await Promise.all(first.map((node) => processes.start(node)));
  const started: StartedServers = {
    url: (node) => cluster.url(node),
    isRunning,
    runCommand: (name, command, stop) => runToEnd(name, command, logDir, stop),
  };
  await servers?.prepare(started, signal);
  if (signal?.aborted === true || !first.every(isRunning)) return;
  const others = cluster.nodes.filter((node) => !first.includes(node));
  // Instances that start together would race to create their tables. One that must crash cannot go first.
  const alone =
    others.length > 1
      ? awaitFirstNode && others.find((node) => node !== storage?.firstStart?.node)
      : undefined;
  if (alone !== undefined) {
    await processes.start(alone);
    await awaitFirstNode?.(alone, started, signal);
  }
  await Promise.all(others.filter((node) => node !== alone).map((node) => processes.start(node)));
}

function buildLaunchSpecs(
  options: LocalClusterOptions,
  layout: PortLayout,
  data: DataLayout,
  version: string | undefined,
): ReadonlyMap<NodeId, LaunchSpec> {
  const names = layout.nodes.map(({ node }) => node);
  const initial = nameNodes(options.nodes, options.servers);
  const isDirect = options.hasDirectLinks === true;
  const listAddresses = (from: NodeId): readonly NodeAddresses[] =>
    layout.nodes.map(({ node: id, host = HOST, clientPort, peerPort }) => {
      const port = isDirect || id === from ? peerPort : linkPort(layout, from, id);
      return { id, host, clientPort, peerPort: port };
    });
  return new Map(
    names.map((node) => [
      node,
      options.target.launch({
        ...buildAddressFields(node, listAddresses(node)),
        clusterId: options.clusterId,
        dataDir: locateData(data, node),
        ...(!isDirect && {
          common: {
            proxy: `socks5://${node}:gong@${HOST}:${layout.dialerPort}`,
            hosts: Object.fromEntries(names.map((name) => [name, advertisedPeerHost(names, name)])),
          },
        }),
        initial,
        settings: options.settings,
        ...(version === undefined ? {} : { version }),
      }),
    ]),
  );
}

function linkPort(layout: PortLayout, from: NodeId, to: NodeId): number {
  const link = layout.links.find((entry) => entry.from === from && entry.to === to);
  return defined(link, `no port is assigned to the link ${from}->${to}`).port;
}
