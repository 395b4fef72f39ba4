import { createWriteStream, mkdirSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import type { Capability, Cluster } from '../../contracts/cluster.ts';
import { nodeId } from '../../contracts/names.ts';
import type { ContainerLaunch, LaunchSpec } from '../../contracts/target.ts';
import { awaitAllSettled } from '../../lib/await-all-settled.ts';
import { assert, defined } from '../../lib/assert.ts';
import { unwrapSuppressedError } from '../../lib/first-error.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';
import { UserError } from '../../lib/user-error.ts';
import { CLOCK_FAULTS_FEATURE } from './clock-control.ts';
import { DISK_FAULTS_FEATURE } from './disk-control.ts';
import { connectEngine, type DockerEngineConnection } from './engine.ts';
import { claimHostPorts, type ForwardedClientPorts } from './host-ports.ts';
import { ensureImage, type Image } from './images/index.ts';
import { createRunLabels } from './labels.ts';
import { NETWORK_FAULTS_FEATURE } from './links-feature.ts';
import { LOOPBACK } from './loopback.ts';
import { createNetwork, type PodNetwork } from './network.ts';
import type { ActivePodFaultPlugin, PodFaultPlugin, ClusterSetupContext } from './pod-feature.ts';
import { CLIENT_PORT, createPod, DATA_DIR, PEER_PORT } from './pod.ts';
import { PodProcessManager } from './pods.ts';
import { resolveNodeUrls } from './node-urls.ts';
import { startReaper } from './reaper/index.ts';
import { removeRunResources } from './removal.ts';
import { RESOURCE_FAULTS_FEATURE } from './resource-control.ts';

export interface DockerClusterOptions {
  readonly container: ContainerLaunch;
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
  /** Node N gets client port `basePort + N` on 127.0.0.1. By default, free ports are chosen. */
  readonly basePort?: number | undefined;
  /** Aborts the launch and removes what it created. It has no effect after the launch. */
  readonly signal?: AbortSignal | undefined;
  /** Called with the images before any container is created. */
  readonly onImages?: ((images: readonly Image[]) => Promise<void>) | undefined;
  /** Called with a progress line for each image that must be built or fetched. */
  readonly reportProgress?: ((line: string) => void) | undefined;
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
  const images: Image[] = [];
  for (const name of ['reaper', 'tools', imageName(options)]) {
    images.push(await ensureImage(engine, name, { onProgress, signal }));
    signal?.throwIfAborted();
  }
  await options.onImages?.(images);
  for (let attempt = 1; ; attempt++) {
    try {
      return await attemptClusterLaunch(engine, options);
    } catch (error) {
      const isLostRace = options.basePort === undefined && isPortTaken(error);
      if (!isLostRace || attempt === LAUNCH_ATTEMPTS_MAX) throw wrapEngineError(error);
    }
  }
}

async function attemptClusterLaunch(
  engine: DockerEngineConnection,
  options: DockerClusterOptions,
): Promise<Cluster> {
  const { clusterId, signal, uses, archiveDir, reportProgress: onProgress } = options;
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
  await createPods({ options, context, network, ports, pods, features });
  signal?.throwIfAborted();
  const controls: Partial<Cluster>[] = [];
  for (const feature of features) controls.push(await feature.createControls(pods));
  signal?.throwIfAborted();
  await awaitAllSettled(nodes.map((node) => pods.processes.start(node)));
  signal?.throwIfAborted();
  const urls = await resolveNodeUrls(pods, ports, engine.inside);
  const owned = opening.move();
  let disposal: Promise<void> | undefined;
  const cluster: Cluster = {
    nodes,
    spares: nodes.slice(options.nodes),
    url: (node) => defined(urls.get(node), `unknown node ${node}`),
    processes: pods.processes,
    onUnexpectedExit: (listener) => pods.onUnexpectedExit(listener),
    [Symbol.asyncDispose]: () => (disposal ??= owned.disposeAsync()),
  };
  return Object.assign(cluster, ...controls);
}

interface LaunchContext {
  readonly options: DockerClusterOptions;
  readonly context: ClusterSetupContext;
  readonly network: PodNetwork;
  readonly ports: ForwardedClientPorts;
  readonly pods: PodProcessManager;
  readonly features: readonly ActivePodFaultPlugin[];
}

async function createPods(start: LaunchContext): Promise<void> {
  const { options, context, network, ports, pods, features } = start;
  const { engine, labels, nodes } = context;
  // Build the commands first, so that an invalid setting fails before any container starts.
  const specs = nodes.map((_, i) => buildNodeLaunchSpec(start, i));
  const [tools, image] = await Promise.all([
    context.resolveImageId('tools'),
    context.resolveImageId(imageName(options)),
  ]);
  mkdirSync(options.logDir, { recursive: true });
  await awaitAllSettled(
    nodes.map(async (node, i) => {
      const pod = await createPod({
        engine,
        node,
        name: `${context.name}-${node}`,
        labels,
        network: network.name,
        address: network.addressOf(i),
        // Inside a container, host ports are unreachable and Gong cannot know which are free.
        hostPort:
          engine.inside === undefined || options.basePort !== undefined
            ? ports.portOf(node)
            : undefined,
        images: { tools, node: image },
        volume: context.volumeOf(node),
        shared: features.flatMap(({ shared = [] }) => shared),
        spec: defined(specs[i], `${node} has no launch spec`),
        switchesUser: options.container.switchesUser === true,
        logFile: join(options.logDir, `${node}.log`),
        env: features.flatMap(({ env = [] }) => env),
        onExit: (exit) => pods.handleExit(exit),
      });
      pods.add(pod);
    }),
  );
}

function imageName({ container: { image }, settings }: DockerClusterOptions): string {
  return typeof image === 'string' ? image : image(settings);
}

function buildNodeLaunchSpec(
  { options, context: { nodes }, network }: LaunchContext,
  index: number,
): LaunchSpec {
  const node = defined(nodes[index], 'the node index is out of range');
  return options.container.launch({
    node,
    clusterId: options.clusterId,
    dataDir: DATA_DIR,
    host: network.addressOf(index),
    clientPort: CLIENT_PORT,
    peerPort: PEER_PORT,
    peers: nodes
      .map((id, i) => ({ id, host: network.addressOf(i), port: PEER_PORT }))
      .filter(({ id }) => id !== node),
    initial: nodes.slice(0, options.nodes),
    settings: options.settings,
  });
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
function wrapEngineError(error: unknown): unknown {
  const cause = unwrapSuppressedError(error);
  if (!(cause instanceof Error) || !('statusCode' in cause)) return error;
  return new UserError({
    kind: 'infrastructure',
    code: 'GONG-E213',
    what: 'the Docker engine could not start the cluster',
    why: escapeToOneLine(cause.message),
    fix: isPortTaken(cause)
      ? 'pass another --base-port, or omit it to use free ports'
      : 'check the Docker log (journalctl -u docker) and run again',
    cause: error,
  });
}

/** Copies each node's data volume to `<node>.tar`. Stop the nodes before calling this. */
async function archiveNodeVolumes(pods: PodProcessManager, directory: string): Promise<void> {
  if (pods.createdPods.length === 0) return;
  await mkdir(directory, { recursive: true });
  await Promise.all(
    pods.createdPods.map(async ({ node, container }) => {
      const archive = await container.getArchive({ path: DATA_DIR });
      await pipeline(archive, createWriteStream(join(directory, `${node}.tar`)));
    }),
  );
}
