import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { runIdOf } from '../../clusters/docker/labels.ts';
import { endpointsCluster } from '../../clusters/endpoints/endpoints-cluster.ts';
import { withDamage } from '../../clusters/damage.ts';
import { Hooks, withHooks } from '../../clusters/endpoints/hooks.ts';
import { launchLocalCluster } from '../../clusters/local/launch.ts';
import { withRestarts } from '../../clusters/restarts.ts';
import { withSteering } from '../../clusters/steering.ts';
import type { Clock } from '../../contracts/clock.ts';
import type { Capability, Cluster } from '../../contracts/cluster.ts';
import { defined } from '../../lib/assert.ts';
import { UserError } from '../../lib/user-error.ts';
import { nemeses } from '../../../nemesis/index.ts';
import { requireCommand } from '../../targets/install/command.ts';
import { noteImages } from '../../results/manifest.ts';
import type { RunPaths } from '../../results/paths.ts';
import type { RunConfig } from './options.ts';
import { recordPath } from './tested-program.ts';

export interface BringUpParts {
  readonly config: RunConfig;
  readonly paths: RunPaths;
  /** Of the nodes; undefined where they have it elsewhere: in containers, or in a cluster that runs already. */
  readonly dataDir: string | undefined;
  readonly clock: Clock;
  /** Gives up what is under way. */
  readonly signal: AbortSignal;
  /** For what takes longer than one expects: lines that stay. */
  readonly say: (text: string) => void;
}

/** The cluster that was asked for, with fault scripts if there are any. */
export async function bringUp(options: BringUpParts): Promise<Cluster> {
  const { config, paths, clock, signal } = options;
  const plain = await withoutHooks(options);
  const { target, endpoints } = config;
  const parts = { target, clock, signal };
  const cluster =
    endpoints === undefined
      ? withRestarts(withSteering(withDamage(plain, parts), parts), parts)
      : plain;
  if (config.scripts.length === 0) return cluster;
  try {
    mkdirSync(paths.logsDir, { recursive: true });
    const hooks = await Hooks.open({
      scripts: config.scripts,
      cluster,
      seed: config.seed,
      limitNs: config.hookTimeoutNs,
      logFile: path.join(paths.logsDir, 'hooks.log'),
      clock,
      signal,
    });
    return withHooks(cluster, hooks);
  } catch (error) {
    await cluster[Symbol.asyncDispose]();
    throw error;
  }
}

/**
 * Whether what nodes have stored is worth its room and its seconds: not where a violation is what the reads
 * allow. Who bounds what a run may write has no room for what comes at its end.
 */
function isDataTelling({ maxDiskBytes, promise }: RunConfig): boolean {
  return maxDiskBytes === undefined && promise.consistency === 'linearizable';
}

async function withoutHooks(parts: BringUpParts): Promise<Cluster> {
  const { config, paths, dataDir, signal, say } = parts;
  const { target, endpoints, nodes, spares, settings, seed, basePort } = config;
  if (endpoints !== undefined) return endpointsCluster(endpoints);
  if (config.isInContainers) {
    // What talks to Docker takes its time to load, and most runs do without.
    const { launchDockerCluster } = await import('../../clusters/docker/launch.ts');
    return launchDockerCluster({
      container: defined(target.container, 'it was asked for before'),
      nodes,
      spares,
      logDir: paths.logsDir,
      archiveDir: isDataTelling(config) ? paths.archiveDir : undefined,
      settings,
      clusterId: runIdOf(seed),
      uses: usedBy(config),
      basePort,
      signal,
      onImages: (images) => noteImages(paths.manifest, images),
      say: (line) => say(`image ${line}\n`),
    });
  }
  const directory = defined(dataDir, 'a local cluster has a directory for its data');
  const { versions } = config;
  for (const version of versions === undefined ? [] : [versions.older, versions.newer]) {
    await target.versions?.prepare?.(version, { signal, onProgress: (line) => say(`${line}\n`) });
  }
  const executables = new Set<string>();
  await using started = new AsyncDisposableStack();
  const cluster = await launchLocalCluster({
    target: {
      launch(request) {
        const spec = defined(target.launch?.(request), 'its launch was asked for before');
        executables.add(requireCommand(spec));
        return spec;
      },
    },
    nodes,
    spares,
    dataDir: directory,
    logDir: paths.logsDir,
    settings,
    versions,
    hasDirectLinks: config.hasDirectLinks,
    clusterId: `gong-${seed}-${process.pid}`,
    basePort,
    removeOnExit: [directory],
    signal,
  });
  started.use(cluster);
  // The command of a built-in target may be a wrapper, and its program is recorded already.
  const [executable] = config.isTargetFile && executables.size === 1 ? executables : [];
  if (executable !== undefined) await recordPath(paths.manifest, executable);
  started.move();
  return cluster;
}

/** What the faults of the plan will ask of the cluster. */
function usedBy({ plan }: RunConfig): ReadonlySet<Capability> {
  return new Set(
    plan.flatMap(({ kind }) => {
      const nemesis = nemeses.get(kind);
      return nemesis === undefined ? [] : [nemesis.requires];
    }),
  );
}

/** GONG-E155: nodes that Gong does not control went away, and did not come back. */
export function notBack(silentNodes: readonly string[]): UserError {
  const who = silentNodes.length === 0 ? 'the cluster' : silentNodes.join(', ');
  return new UserError({
    kind: 'infrastructure',
    code: 'GONG-E155',
    what: `${who} did not answer any more at the end of the run`,
    why: 'Gong has no control of these nodes, and healed whatever it had broken itself',
    fix: 'see why they went away; what was recorded until then was judged all the same',
  });
}
