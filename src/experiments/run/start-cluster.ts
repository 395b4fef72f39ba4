import { randomBytes } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { createRunId } from '../../clusters/docker/labels.ts';
import { endpointsCluster } from '../../clusters/endpoints/endpoints-cluster.ts';
import { withDataCorruption } from '../../clusters/damage.ts';
import { FaultScriptRunner, withFaultScripts } from '../../clusters/endpoints/hooks.ts';
import { launchLocalCluster, type LocalClusterOptions } from '../../clusters/local/launch.ts';
import { launchMessageCluster, nameMaelstromNodes } from '../../clusters/messages/launch.ts';
import { launchNetnsCluster } from '../../clusters/netns/launch.ts';
import { withRestarts } from '../../clusters/restarts.ts';
import { withAdminOperations } from '../../clusters/admin-operations.ts';
import type { Clock } from '../../contracts/clock.ts';
import type { Cluster } from '../../contracts/cluster.ts';
import { defined } from '../../lib/assert.ts';
import { followLog } from '../../lib/log-tail.ts';
import { UserError } from '../../lib/user-error.ts';
import { lookUpEffects, nemeses } from '../../../nemesis/index.ts';
import { resolveExecutablePath } from '../../targets/install/command.ts';
import { recordContainerImages } from '../../results/manifest.ts';
import { MessageLog } from '../../results/message-log.ts';
import { nodeLogPath, type RunPaths } from '../../results/paths.ts';
import type { MaelstromOptions } from './maelstrom-flags.ts';
import type { RunConfig } from './options.ts';
import { recordProgramPath } from './tested-program.ts';

export interface StartClusterOptions {
  readonly config: RunConfig;
  readonly paths: RunPaths;
  /** The data directory of local nodes; undefined for containers and `--endpoints`. */
  readonly dataDir: string | undefined;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Prints a message about a slow step, such as an image build. */
  readonly print: (text: string) => void;
  /** Returns whether the background checker has found a violation. */
  readonly hasViolation: () => boolean;
  readonly isSimultaneous?: boolean;
}

/** Starts or connects to the cluster, and attaches the fault scripts of the plan. */
export async function startCluster(options: StartClusterOptions): Promise<Cluster> {
  const { config, paths, clock, signal } = options;
  const baseCluster = await launchCluster(options);
  const { target, endpoints } = config;
  const parts = { target, clock, signal };
  const cluster =
    endpoints === undefined
      ? withRestarts(withAdminOperations(withDataCorruption(baseCluster, parts), parts), parts)
      : baseCluster;
  if (config.scripts.length === 0) return cluster;
  try {
    mkdirSync(paths.logsDir, { recursive: true });
    const hooks = await FaultScriptRunner.startWithWatchdog({
      scripts: config.scripts,
      cluster,
      seed: config.seed,
      limitNs: config.hookTimeoutNs,
      logFile: path.join(paths.logsDir, 'hooks.log'),
      clock,
      signal,
    });
    return withFaultScripts(cluster, hooks);
  } catch (error) {
    await cluster[Symbol.asyncDispose]();
    throw error;
  }
}

/**
 * Returns whether the nodes' data is worth the time and space to archive. It is not if the read
 * mode allows violations, or if `--max-disk` leaves no room at the end of the run.
 */
function shouldArchiveData({ maxDiskBytes, promise }: RunConfig): boolean {
  return maxDiskBytes === undefined && promise.consistency === 'linearizable';
}

async function launchCluster(parts: StartClusterOptions): Promise<Cluster> {
  const { config, paths, dataDir, signal, print } = parts;
  const { target, endpoints, nodes, spares, settings, seed, basePort } = config;
  if (endpoints !== undefined) return endpointsCluster(endpoints);
  const uses = new Set(config.plan.flatMap(({ kind }) => nemeses.get(kind)?.requires ?? []));
  if (config.isInContainers) {
    // The Docker client is slow to load, and most runs do not need it.
    const { launchDockerCluster } = await import('../../clusters/docker/launch.ts');
    return launchDockerCluster({
      container: config.compose ?? defined(target.container, 'the target defines no container'),
      nodes,
      spares,
      logDir: paths.logsDir,
      archiveDir: shouldArchiveData(config) ? paths.archiveDir : undefined,
      settings,
      // The runs of a simultaneous pair have the same seed and the same process.
      clusterId: createRunId(
        parts.isSimultaneous ? `${randomBytes(3).toString('hex')}-${seed}` : seed,
      ),
      uses,
      // A user's store may use any port and protocol, but only proxies can delay traffic.
      filtersPackets:
        config.checksSetup && !config.plan.flatMap(lookUpEffects).includes('adds-latency'),
      basePort,
      signal,
      onImages: (images) => recordContainerImages(paths.manifest, images),
      warn: (text) => print(`warning: ${text}\n`),
      reportProgress: (line) => print(`image ${line}\n`),
    });
  }
  const directory = defined(dataDir, 'a local cluster has no data directory');
  if (config.maelstrom !== undefined)
    return launchMaelstromNodes(parts, config.maelstrom, directory);
  await prepareVersions(config, signal, print);
  const executables = new Set<string>();
  await using started = new AsyncDisposableStack();
  const options: LocalClusterOptions = {
    target: {
      launch(request) {
        const { namedVersion: version } = config;
        const versioned = version === undefined ? request : { ...request, version };
        const spec = defined(target.launch?.(versioned), 'the target has no launch function');
        const kind = config.isUserTarget ? 'usage' : 'infrastructure';
        executables.add(resolveExecutablePath(spec, kind));
        if (spec.restart !== undefined) resolveExecutablePath(spec.restart, kind);
        return spec;
      },
    },
    nodes,
    spares,
    dataDir: directory,
    logDir: paths.logsDir,
    settings,
    versions: config.versions,
    hasDirectLinks: config.hasDirectLinks,
    clusterId: `gong-${seed}-${path.basename(directory).slice(-6).toLowerCase()}`,
    basePort,
    removeOnExit: [directory],
    signal,
  };
  const cluster = started.use(
    await (config.isInNamespaces
      ? launchNetnsCluster(options, uses.has('disks'))
      : launchLocalCluster(options)),
  );
  // A built-in target may be launched by a wrapper, and its program is already recorded.
  const [executable] = config.isUserTarget && executables.size === 1 ? executables : [];
  // The shell of a command is not the tested program.
  if (executable !== undefined && path.basename(executable) !== 'sh')
    await recordProgramPath(paths.manifest, executable);
  started.move();
  return cluster;
}

async function launchMaelstromNodes(
  { config, paths, clock, print, hasViolation }: StartClusterOptions,
  { spec, latency, printsStderr }: MaelstromOptions,
  dataDir: string,
): Promise<Cluster> {
  const nodes = nameMaelstromNodes(config.nodes);
  await using owned = new AsyncDisposableStack();
  const log = owned.use(new MessageLog(paths.messages, hasViolation));
  for (const node of printsStderr ? nodes : [])
    owned.use(followLog(nodeLogPath(paths, node), (line) => print(`${node}: ${line}\n`)));
  const options = {
    nodes,
    spec,
    latency,
    dataDir,
    logDir: paths.logsDir,
    seed: config.seed,
    clock,
  };
  const cluster = owned.use(
    await launchMessageCluster({ ...options, onMessage: (one) => log.append(one) }),
  );
  const running = owned.move();
  return { ...cluster, [Symbol.asyncDispose]: () => running.disposeAsync() };
}

/** Fetches or builds both versions of an upgrade. */
export async function prepareVersions(
  { target, versions }: RunConfig,
  signal: AbortSignal,
  print: (text: string) => void,
): Promise<void> {
  for (const version of versions === undefined ? [] : [versions.older, versions.newer]) {
    await target.versions?.prepare?.(version, { signal, onProgress: (line) => print(`${line}\n`) });
  }
}

/** Returns the error for `--endpoints` nodes that stopped responding and did not recover. */
export function nodesUnreachableError(silentNodes: readonly string[]): UserError {
  const who = silentNodes.length === 0 ? 'the cluster' : silentNodes.join(', ');
  return new UserError({
    kind: 'infrastructure',
    code: 'GONG-E155',
    what: `${who} no longer responded at the end of the run`,
    why: 'Gong does not manage these nodes, and it healed every fault that it injected',
    fix: 'check why the nodes went down; the history recorded until then was still checked',
  });
}
