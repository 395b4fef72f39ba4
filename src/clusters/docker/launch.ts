import { mkdirSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Capability, Cluster, NodeSockets } from '../../contracts/cluster.ts';
import { type NodeId, nodeId } from '../../contracts/names.ts';
import type { ContainerLaunch, UserContainerLaunch } from '../../contracts/target.ts';
import { awaitAllSettled } from '../../lib/await-all-settled.ts';
import { assert, defined } from '../../lib/assert.ts';
import { unwrapSuppressedError } from '../../lib/first-error.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';
import { errorMessage } from '../../lib/text.ts';
import { NODE_DATA_LIMITS, writeArchive } from '../data-archive.ts';
import { UserError } from '../../lib/user-error.ts';
import { listListeners, parseSocketTables } from '../sockets.ts';
import { AGENT_UID } from './agent-protocol.ts';
import { CLOCK_FAULTS_FEATURE } from './clock-control.ts';
import { describeBlockedTraffic } from './compose/firewall.ts';
import { ComposeNodeSource } from './compose/nodes.ts';
import type { ComposeStack } from './compose/stack.ts';
import { DISK_FAULTS_FEATURE } from './disk-control.ts';
import { connectEngine, type DockerEngineConnection } from './engine.ts';
import { claimHostPorts, type ForwardedClientPorts } from './host-ports.ts';
import { ImageNodeSource } from './image-nodes.ts';
import { ensureImage } from './images/index.ts';
import { createRunLabels } from './labels.ts';
import { NETWORK_FAULTS_FEATURE } from './links-feature.ts';
import { LOOPBACK } from './loopback.ts';
import { createNetwork, type PodNetwork } from './network.ts';
import type { ClusterSetupContext } from './setup-context.ts';
import type { ActivePodFaultPlugin, PodFaultPlugin } from './pod-feature.ts';
import { NodeContainer } from './node-container.ts';
import type { UsedImage } from './images/user-image.ts';
import type { CreatedNodes, NodeSource } from './node-source.ts';
import { createSandbox, type PodNetworkSettings } from './pod.ts';
import { type Pod, PodProcessManager } from './pods.ts';
import { resolveNodeUrls } from './node-urls.ts';
import { startReaper } from './reaper/index.ts';
import { removeRunResources } from './removal.ts';
import { RESOURCE_FAULTS_FEATURE } from './resource-control.ts';

export interface DockerClusterOptions {
  readonly container: ContainerLaunch | UserContainerLaunch | ComposeStack;
  /** The number of nodes, which are named n1 … nN. */
  readonly nodes: number;
  /** The number of extra nodes that run but are not initial members. The default is 0. */
  readonly spares?: number | undefined;
  /** The directory in which output is appended to `<node>.log`. It is created if missing. */
  readonly logDir: string;
  /** If set, each node's data is saved here as `<node>.tar` at shutdown. */
  readonly archiveDir?: string | undefined;
  readonly settings: Readonly<Record<string, string>>;
  /** Also the prefix of Docker resource names, so only letters, digits and `-` are allowed. */
  readonly clusterId: string;
  /** The capabilities that the run needs. No others are set up. */
  readonly uses: ReadonlySet<Capability>;
  /**
   * If true, network faults act on all packets, as with `--cluster netns`, but cannot delay them. By
   * default they act through proxies, on the connections to the peer port.
   */
  readonly filtersPackets?: boolean | undefined;
  /** Node N gets client port `basePort + N` on 127.0.0.1. By default, free ports are chosen. */
  readonly basePort?: number | undefined;
  /** Aborts the launch and removes what it created. It has no effect after the launch. */
  readonly signal?: AbortSignal | undefined;
  /** Called with the images before any container is created. */
  readonly onImages?: ((images: readonly UsedImage[]) => Promise<void>) | undefined;
  /** Called with a progress line for each image that must be built or fetched. */
  readonly reportProgress?: ((line: string) => void) | undefined;
  /** Called for a restart in a Compose stack, and at shutdown for its failed services and blocked traffic. */
  readonly warn?: ((text: string) => void) | undefined;
}

/** All pod features, in the order in which they are opened. */
const ALL_POD_FEATURES: readonly PodFaultPlugin[] = [
  NETWORK_FAULTS_FEATURE,
  DISK_FAULTS_FEATURE,
  CLOCK_FAULTS_FEATURE,
  RESOURCE_FAULTS_FEATURE,
];

/** Another process may take a free port before the engine binds it, so the launch is retried. */
const LAUNCH_ATTEMPTS_MAX = 3;

/**
 * Starts a cluster with one pod per node. Resolves when all node processes run, which may be before
 * they serve. Disposal removes all Docker resources of the cluster.
 *
 * @throws UserError (`infrastructure`) when there is no suitable engine; GONG-E032 (`usage`) when
 *   `basePort` is out of range; or the signal's abort reason
 */
export async function launchDockerCluster(options: DockerClusterOptions): Promise<Cluster> {
  assert(options.nodes > 0, 'a cluster needs at least one node');
  options.signal?.throwIfAborted();
  const engine = await connectEngine();
  requireLocalEngine(engine);
  // Prepare the images sequentially, so that shared packages are downloaded only once.
  const { signal, reportProgress: onProgress } = options;
  const { container } = options;
  const source =
    'model' in container
      ? new ComposeNodeSource(container, options.warn)
      : new ImageNodeSource({ ...options, container });
  const images: UsedImage[] = [];
  for (const name of ['reaper', 'tools']) {
    images.push(await ensureImage(engine, name, { onProgress, signal }));
    signal?.throwIfAborted();
  }
  images.push(...(await source.prepareImages(engine, { onProgress, signal })));
  signal?.throwIfAborted();
  await options.onImages?.(images);
  for (let attempt = 1; ; attempt++) {
    try {
      return await attemptClusterLaunch(engine, source, options);
    } catch (error) {
      const isLostRace = options.basePort === undefined && isPortTaken(error);
      if (!isLostRace || attempt === LAUNCH_ATTEMPTS_MAX)
        throw wrapEngineError(error, 'source' in container);
    }
  }
}

async function attemptClusterLaunch(
  engine: DockerEngineConnection,
  source: NodeSource,
  options: DockerClusterOptions,
): Promise<Cluster> {
  const { container, clusterId, signal, uses, archiveDir, reportProgress: onProgress } = options;
  const nodes = Array.from({ length: options.nodes + (options.spares ?? 0) }, (_, i) =>
    nodeId(`n${i + 1}`),
  );
  const labels = createRunLabels(clusterId);
  await using opening = new AsyncDisposableStack();
  const ports = opening.use(await claimHostPorts(nodes, options.basePort));
  // The reaper cleans up if this process dies, and removes leftovers of killed runs.
  opening.use(await startReaper(engine, clusterId));
  // Remove every resource with the run's labels, even if its creation failed halfway.
  opening.defer(() => removeRunResources(engine, clusterId));
  const network = await createNetwork(engine, { name: clusterId, labels });
  if (engine.inside !== undefined) opening.use(await network.connectContainer(engine.inside.id));
  const context: ClusterSetupContext = {
    engine,
    nodes,
    peerPort: source.peerPort,
    filtersPackets: options.filtersPackets === true,
    name: clusterId,
    labels,
    volumeOf: (node) => `${clusterId}-${node}`,
    resolveImageId: async (name) => (await ensureImage(engine, name, { onProgress })).id,
  };
  const features: ActivePodFaultPlugin[] = [];
  for (const feature of ALL_POD_FEATURES) {
    if (!feature.capabilities.some((one) => uses.has(one))) continue;
    features.push(await feature.open(context));
  }
  signal?.throwIfAborted();
  const pods = new PodProcessManager(nodes);
  if (archiveDir !== undefined) {
    // A failure to archive the data must not fail the run.
    opening.defer(() => archiveNodeVolumes(pods, archiveDir).catch(() => {}));
  }
  opening.defer(() => pods.stopAll());
  const { startAll, listBlockedTraffic, saveOtherLogs } = await createPods({
    options,
    source,
    context,
    network,
    ports,
    pods,
    features,
  });
  // A diagnosis that fails must not hide the run's own result.
  const listBlocked = async () => (await listBlockedTraffic?.().catch(() => [])) ?? [];
  opening.defer(async () => {
    for (const one of await listBlocked()) options.warn?.(describeBlockedTraffic(one));
    for (const text of (await saveOtherLogs?.(options.logDir).catch(describeUnsavedLogs)) ?? [])
      options.warn?.(text);
  });
  signal?.throwIfAborted();
  const controls: Partial<Cluster>[] = [];
  for (const feature of features) controls.push(await feature.createControls(pods));
  signal?.throwIfAborted();
  if (startAll !== undefined)
    controls.push(await startAll(pods, controls.find(({ links }) => links !== undefined)?.links));
  else await awaitAllSettled(pods.createdPods.map(({ process }) => process.start()));
  signal?.throwIfAborted();
  const urls = await resolveNodeUrls(pods, ports, engine.inside);
  const owned = opening.move();
  let disposal: Promise<void> | undefined;
  const cluster: Cluster = {
    nodes,
    spares: nodes.slice(options.nodes),
    url: (node) => defined(urls.get(node), `unknown node ${node}`),
    aliases: new Map(
      nodes.flatMap((node, i) => listAliases(pods.getPod(node), source.describePod(i))),
    ),
    processes: pods.processes,
    readSockets: (node) => readPodSockets(pods.getPod(node), source.peerPort),
    async findBlockedHostPort(node) {
      const own = 'model' in container ? container.nodes[nodes.indexOf(node)]?.service : undefined;
      return (await listBlocked()).find(({ service }) => service === own)?.publishedPort;
    },
    onUnexpectedExit: (listener) => pods.onUnexpectedExit(listener),
    [Symbol.asyncDispose]: () => (disposal ??= owned.disposeAsync()),
  };
  return Object.assign(cluster, ...controls);
}

interface LaunchContext {
  readonly options: DockerClusterOptions;
  readonly source: NodeSource;
  readonly context: ClusterSetupContext;
  readonly network: PodNetwork;
  readonly ports: ForwardedClientPorts;
  readonly pods: PodProcessManager;
  readonly features: readonly ActivePodFaultPlugin[];
}

/** Adds the pods to `pods` without starting their nodes. */
async function createPods(start: LaunchContext): Promise<CreatedNodes> {
  const { options, source, context, network, ports, pods, features } = start;
  const { engine, labels } = context;
  const toolsImage = await context.resolveImageId('tools');
  const shared = features.flatMap((feature) => feature.shared ?? []);
  // Inside a container, host ports are unreachable and Gong cannot know which are free.
  const isPublished = engine.inside === undefined || options.basePort !== undefined;
  const sandboxes = await awaitAllSettled(
    context.nodes.map((node, i) =>
      createSandbox({
        ...source.describePod(i),
        engine,
        node,
        name: `${context.name}-${node}`,
        labels,
        network: network.name,
        address: network.addressOf(i),
        hostPort: isPublished ? ports.portOf(node) : undefined,
        toolsImage,
        shared,
      }),
    ),
  );
  const created = await source.createNodes({
    ...context,
    network,
    sandboxes,
    shared,
    env: Object.fromEntries(features.flatMap(({ env = {} }) => Object.entries(env))),
    signal: options.signal,
  });
  mkdirSync(options.logDir, { recursive: true });
  for (const sandbox of sandboxes) {
    const { node } = sandbox;
    const { dataDir, ...containers } = defined(created.nodes.get(node), `${node} was not created`);
    const process = new NodeContainer({
      ...containers,
      node,
      logFile: join(options.logDir, `${node}.log`),
      onExit: (exit) => pods.handleExit(exit),
    });
    pods.add({
      ...sandbox,
      dataDir,
      process,
      get container() {
        return process.container;
      },
    });
  }
  return created;
}

function describeUnsavedLogs(error: unknown): readonly string[] {
  const why = escapeToOneLine(errorMessage(error));
  return [`the logs and failures of the other services could not be read: ${why}`];
}

function listAliases(
  { node, address, clientPort }: Pod,
  { hostname = node, aliases = [], originalPorts = [] }: PodNetworkSettings,
): readonly [string, NodeId][] {
  const inside = [address, hostname, ...aliases].map((host) => `${host}:${clientPort}`);
  return [...inside, ...originalPorts.map((port) => `${LOOPBACK}:${port}`)].map((one) => [
    one,
    node,
  ]);
}

/** Omits the sockets of Docker's DNS server and of the pod's agent. */
async function readPodSockets(pod: Pod, peerPort: number): Promise<NodeSockets | undefined> {
  const { address, clientPort, process, shell } = pod;
  if (process.pid === undefined) return undefined;
  const tables = await shell.run('cat /proc/net/tcp /proc/net/tcp6 || true');
  const sockets = parseSocketTables(tables).filter(
    ({ host, uid }) => host !== '127.0.0.11' && uid !== AGENT_UID,
  );
  return { clientPort, peerPort, listening: listListeners(sockets, [address]) };
}

/** Rejects a remote engine (GONG-E212), because ports are published only on its 127.0.0.1. */
function requireLocalEngine({ host, inside }: DockerEngineConnection): void {
  if (host === LOOPBACK || inside !== undefined) return;
  throw new UserError({
    kind: 'infrastructure',
    code: 'GONG-E212',
    what: `the Docker engine runs on another machine (${host})`,
    why: 'node ports are published only on 127.0.0.1 of the Docker host',
    fix: 'run gong on that machine, or unset DOCKER_HOST to use the local engine',
  });
}

function isPortTaken(error: unknown): boolean {
  const text = error instanceof Error ? error.message : '';
  return /port is already allocated|address already in use|ports are not available/i.test(text);
}

/** Wraps a Docker API error in a UserError with a code and a suggested fix. */
function wrapEngineError(error: unknown, isUserImage: boolean): unknown {
  const cause = unwrapSuppressedError(error);
  if (!(cause instanceof Error) || !('statusCode' in cause)) return error;
  const isWrongCommand = isUserImage && /exec[: ]|no command specified/i.test(cause.message);
  return new UserError({
    kind: isWrongCommand ? 'usage' : 'infrastructure',
    code: 'GONG-E213',
    what: 'the Docker engine could not start the cluster',
    why: escapeToOneLine(cause.message),
    fix: isPortTaken(cause)
      ? 'pass another --base-port, or omit it to use free ports'
      : isWrongCommand
        ? 'correct container.command in the target file, or the ENTRYPOINT and CMD of the image'
        : 'check the Docker log (journalctl -u docker) and run again',
    cause: error,
  });
}

/** Copies each node's data volume to `<node>.tar`. Stop the nodes before calling this. */
async function archiveNodeVolumes(pods: PodProcessManager, directory: string): Promise<void> {
  if (pods.createdPods.length === 0) return;
  await mkdir(directory, { recursive: true });
  await awaitAllSettled(
    pods.createdPods.map(async ({ node, container, dataDir }) => {
      if (dataDir === undefined) return;
      const archive = await container.getArchive({ path: dataDir });
      await writeArchive(archive, join(directory, `${node}.tar`), NODE_DATA_LIMITS.bytesMax);
    }),
  );
}
