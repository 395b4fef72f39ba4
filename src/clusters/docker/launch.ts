import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Capability, Cluster } from '../../contracts/cluster.ts';
import { nodeId } from '../../contracts/names.ts';
import type { ContainerLaunch, LaunchSpec } from '../../contracts/target.ts';
import { allEnded } from '../../lib/all-ended.ts';
import { assert, defined } from '../../lib/assert.ts';
import { firstError } from '../../lib/first-error.ts';
import { onOneLine } from '../../lib/one-line.ts';
import { UserError } from '../../lib/user-error.ts';
import { archiveData } from './data-archive.ts';
import { connectEngine, type Engine } from './engine.ts';
import { FEATURES } from './features.ts';
import { claimHostPorts, type HostPorts } from './host-ports.ts';
import { ensureImage, type Image } from './images/index.ts';
import { labelsOf } from './labels.ts';
import { LOOPBACK } from './loopback.ts';
import { createNetwork, type PodNetwork } from './network.ts';
import type { OpenFeature, PodSite } from './pod-feature.ts';
import { CLIENT_PORT, createPod, DATA_DIR, PEER_PORT } from './pod.ts';
import { Pods } from './pods.ts';
import { urlsOf } from './reach.ts';
import { startReaper } from './reaper/index.ts';
import { removeRun } from './removal.ts';

export interface DockerClusterOptions {
  /** How a node of the target runs in a container. */
  readonly container: ContainerLaunch;
  /** How many; they are called n1 … nN. */
  readonly nodes: number;
  /** How many more run from the start and belong to nobody until they are added; by default none. */
  readonly spares?: number | undefined;
  /** Gets `<node>.log`, appended to. Created when absent. */
  readonly logDir: string;
  /** Gets `<node>.tar` at the end, what each node has stored; by default nothing is kept. */
  readonly archiveDir?: string | undefined;
  readonly settings: Readonly<Record<string, string>>;
  /** Names it among the clusters of this engine, too: letters, digits, `-`. */
  readonly clusterId: string;
  /** What the run will ask of it: nothing else is made ready. */
  readonly uses: ReadonlySet<Capability>;
  /** The clients' port of node N is this one + N, on 127.0.0.1. Without it free ones are found. */
  readonly basePort?: number | undefined;
  /** Gives up the launch (what was started is removed); without effect once it is done. */
  readonly signal?: AbortSignal | undefined;
  /** Told what the containers are made of, before there are any. */
  readonly onImages?: ((images: readonly Image[]) => Promise<void>) | undefined;
  /** Told what takes time, one line each: images that are not there yet. */
  readonly say?: ((line: string) => void) | undefined;
}

/** Somebody else may take a port between our looking and the engine's listening; then we look again. */
const ATTEMPTS_MAX = 3;

/**
 * Brings up a cluster in containers, one pod for each node. Resolves when every node's process runs;
 * whether the nodes serve is for the target's probe to say. Disposal removes all that it made.
 *
 * @throws UserError (`infrastructure`) when there is no engine, or it cannot do what is needed;
 *   GONG-E032 (`usage`) when `basePort` is out of range
 * @throws the signal's reason
 */
export async function launchDockerCluster(options: DockerClusterOptions): Promise<Cluster> {
  assert(options.nodes > 0, 'a cluster has at least one node');
  options.signal?.throwIfAborted();
  const engine = await connectEngine();
  requireNear(engine);
  // One after the other: they have much in common, which is fetched once.
  const { signal, say: onProgress } = options;
  const images: Image[] = [];
  for (const name of ['reaper', 'tools', imageOf(options)]) {
    images.push(await ensureImage(engine, name, { onProgress, signal }));
    signal?.throwIfAborted();
  }
  await options.onImages?.(images);
  for (let attempt = 1; ; attempt++) {
    try {
      return await launch(engine, options);
    } catch (error) {
      const isLostRace = options.basePort === undefined && isPortTaken(error);
      if (!isLostRace || attempt === ATTEMPTS_MAX) throw explained(error);
    }
  }
}

async function launch(engine: Engine, options: DockerClusterOptions): Promise<Cluster> {
  const { clusterId, signal, uses, archiveDir, say: onProgress } = options;
  const nodes = Array.from({ length: options.nodes + (options.spares ?? 0) }, (_, i) =>
    nodeId(`n${i + 1}`),
  );
  const labels = labelsOf(clusterId);
  await using opening = new AsyncDisposableStack();
  const ports = opening.use(await claimHostPorts(nodes, options.basePort));
  // Whatever ends this process, and whatever is left by others that were killed.
  opening.use(await startReaper(engine, clusterId));
  // Everything that carries the labels, whatever came of its making.
  opening.defer(() => removeRun(engine, clusterId));
  const network = await createNetwork(engine, { name: clusterId, labels });
  if (engine.inside !== undefined) opening.use(await network.join(engine.inside.id));
  const site: PodSite = {
    engine,
    nodes,
    name: clusterId,
    labels,
    uses,
    dataDir: DATA_DIR,
    volumeOf: (node) => `${clusterId}-${node}`,
    image: async (name) => (await ensureImage(engine, name, { onProgress })).id,
  };
  const features: OpenFeature[] = [];
  for (const feature of FEATURES) {
    if (!feature.capabilities.some((one) => uses.has(one))) continue;
    features.push(opening.use(await feature.open(site)));
  }
  signal?.throwIfAborted();
  const pods = new Pods(nodes);
  if (archiveDir !== undefined) {
    // What cannot be kept must not cost the result.
    opening.defer(() => archiveData(pods, archiveDir).catch(() => {}));
  }
  opening.defer(() => pods.stopAll());
  await createPods({ options, site, network, ports, pods, features });
  signal?.throwIfAborted();
  const controls: Partial<Cluster>[] = [];
  for (const feature of features) controls.push(await feature.controls(pods));
  signal?.throwIfAborted();
  await allEnded(nodes.map((node) => pods.processes.start(node)));
  signal?.throwIfAborted();
  const urls = await urlsOf(pods, ports, engine.inside);
  const owned = opening.move();
  let disposal: Promise<void> | undefined;
  const cluster: Cluster = {
    nodes,
    spares: nodes.slice(options.nodes),
    url: (node) => defined(urls.get(node), `there is no node ${node}`),
    processes: pods.processes,
    onUnexpectedExit: (listener) => pods.onUnexpectedExit(listener),
    [Symbol.asyncDispose]: () => (disposal ??= owned.disposeAsync()),
  };
  return Object.assign(cluster, ...controls);
}

interface Start {
  readonly options: DockerClusterOptions;
  readonly site: PodSite;
  readonly network: PodNetwork;
  readonly ports: HostPorts;
  readonly pods: Pods;
  readonly features: readonly OpenFeature[];
}

async function createPods(start: Start): Promise<void> {
  const { options, site, network, ports, pods, features } = start;
  const { engine, labels, nodes } = site;
  // Before anything starts: a setting that the target refuses is a usage error.
  const specs = nodes.map((_, i) => specOf(start, i));
  const [tools, image] = await Promise.all([site.image('tools'), site.image(imageOf(options))]);
  mkdirSync(options.logDir, { recursive: true });
  await allEnded(
    nodes.map(async (node, i) => {
      const pod = await createPod({
        engine,
        node,
        name: `${site.name}-${node}`,
        labels,
        network: network.name,
        address: network.addressOf(i),
        // Of no use to who runs in a container itself, where nobody knows which ones the engine's machine has free.
        hostPort:
          engine.inside === undefined || options.basePort !== undefined
            ? ports.of(node)
            : undefined,
        images: { tools, node: image },
        volume: site.volumeOf(node),
        shared: features.flatMap(({ shared = [] }) => shared),
        spec: defined(specs[i], 'one for each node'),
        switchesUser: options.container.switchesUser === true,
        logFile: join(options.logDir, `${node}.log`),
        adapt: async (creation) => {
          let adapted = creation;
          for (const feature of features) {
            adapted = (await feature.adapt?.(node, adapted)) ?? adapted;
          }
          return adapted;
        },
        onExit: (exit) => pods.hasExited(exit),
      });
      pods.add(pod);
    }),
  );
}

function imageOf({ container: { image }, settings }: DockerClusterOptions): string {
  return typeof image === 'string' ? image : image(settings);
}

function specOf({ options, site: { nodes }, network }: Start, index: number): LaunchSpec {
  const node = defined(nodes[index], 'one of them');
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

/** GONG-E212: its ports are published on its own 127.0.0.1, and nowhere else. */
function requireNear({ host, inside }: Engine): void {
  if (host === LOOPBACK || inside !== undefined) return;
  throw new UserError({
    kind: 'infrastructure',
    code: 'GONG-E212',
    what: `the Docker engine runs on another machine (${host})`,
    why: 'nodes are reached at the 127.0.0.1 of the machine that runs them: nobody else is to',
    fix: 'run gong there, or unset DOCKER_HOST to use the engine of this machine',
  });
}

function isPortTaken(error: unknown): boolean {
  const text = error instanceof Error ? error.message : '';
  return /port is already allocated|address already in use|ports are not available/i.test(text);
}

/** What the engine says has no code and no next step. */
function explained(error: unknown): unknown {
  const cause = firstError(error);
  if (!(cause instanceof Error) || !('statusCode' in cause)) return error;
  return new UserError({
    kind: 'infrastructure',
    code: 'GONG-E213',
    what: 'the Docker engine did not bring up the cluster',
    why: onOneLine(cause.message),
    fix: isPortTaken(cause)
      ? 'pass another --base-port, or leave it out: then free ports are found'
      : 'see the log of the engine (journalctl -u docker), and run again',
    cause: error,
  });
}
