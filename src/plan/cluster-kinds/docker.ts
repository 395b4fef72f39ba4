import { randomBytes } from 'node:crypto';
import { lookUpEffects } from '../../../nemesis/index.ts';
import { ONE_WAY_PARTITION } from '../../../nemesis/partition.ts';
import type { ComposeStack } from '../../clusters/docker/compose/stack.ts';
import { assertEngineAvailable, connectEngine } from '../../clusters/docker/engine.ts';
import { createRunId } from '../../clusters/docker/labels.ts';
import { NO_ONE_WAY_CUTS_REASON } from '../../clusters/packets/rules.ts';
import type { Cluster } from '../../contracts/cluster.ts';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { usageError } from '../../lib/failure-message.ts';
import { recordContainerImages } from '../../results/manifest.ts';
import type { ClusterKind, LaunchedSystem, LaunchContext } from './kind.ts';
import { LOCAL_CLUSTER_KIND } from './local.ts';
import { FAULTS_OF_LINK_PROXIES, listFaultsAsUnsupported } from './storage-setup.ts';
import { STROBE_SHAPE } from '../../../nemesis/clock.ts';

export const DOCKER_CLUSTER_KIND: ClusterKind = {
  name: 'docker',
  flag: '--cluster docker',
  about:
    'Docker containers (--cluster docker); membership, leadership, damage and wipe faults need ' +
    'support from the target; clock faults need the target raft',
  capabilities: new Set([
    ...LOCAL_CLUSTER_KIND.capabilities.values().filter((one) => one !== 'storage'),
    'loss',
    'resources',
  ]),
  unsupportedFaults: new Map([
    ...FAULTS_OF_LINK_PROXIES,
    [`clock:${STROBE_SHAPE}`, 'Gong sets the clock of a container too slowly'],
    ...listFaultsAsUnsupported(
      ({ requires }, { isAtSite }) => requires !== 'storage' && isAtSite === true,
      'Gong cannot observe the file operations of a container',
    ),
  ]),
  unsupportedFaultFix: 'pass --cluster local',
  // The launch reports an engine that does not work.
  probeEngineLimits: (system, print) => probeEngineLimits(system, print).catch(() => []),
  startsNodes: true,
  runsLocalPrograms: false,
  isolatesRuns: true,
  isHeavy: true,
  // A node reports its time in whole seconds.
  libcClockStepNsMin: 10 * SECOND,
  startTimeoutNs: 60 * SECOND,
  requireTarget({ name, container, sharesDataDir }, isUserTarget) {
    if (sharesDataDir === true) {
      throw usageError({
        code: 'GONG-E210',
        what: `--cluster docker cannot be used with ${name}`,
        why: 'the target has sharesDataDir, but each container would get a disk of its own',
        fix: 'use --cluster local or netns, or share a volume in a file for --compose',
      });
    }
    if (container !== undefined) return;
    throw usageError({
      code: 'GONG-E210',
      what: `--cluster docker cannot be used with ${name}`,
      why: 'the target does not define a container',
      fix: isUserTarget
        ? 'add container to the target file, or pass --compose FILE; see docs/guides/own-cluster.md'
        : 'use --cluster local, or test a running cluster with --endpoints URL,…',
    });
  },
  requireAvailable: assertEngineAvailable,
  describe: (nodes) => `${nodes}, one container each`,
  launch: launchContainers,
};

let lacksOneWayCuts: Promise<boolean> | undefined;

async function probeEngineLimits(
  { checksSetup }: LaunchedSystem,
  print: (text: string) => void,
): Promise<readonly (readonly [string, string])[]> {
  const probes = await import('../../clusters/docker/engine-limits.ts');
  const engine = await connectEngine();
  const why = 'this engine cannot change the limits of a running container';
  const limits = (await probes.lacksLimitUpdates(engine))
    ? listFaultsAsUnsupported(({ requires }) => requires === 'resources', why)
    : [];
  // The proxies of the built-in targets cut one direction without the kernel module.
  if (!checksSetup) return limits;
  const onProgress = (line: string): void => print(`image ${line}\n`);
  lacksOneWayCuts ??= probes.engineLacksOneWayCuts(engine, { onProgress });
  return (await lacksOneWayCuts)
    ? [...limits, [ONE_WAY_PARTITION, NO_ONE_WAY_CUTS_REASON]]
    : limits;
}

/** @param stack - replaces the target's container */
export async function launchContainers(
  { plan, uses, paths, signal, print }: LaunchContext,
  stack?: ComposeStack,
): Promise<Cluster> {
  const { purpose, seed, system, rules, faults, workloads } = plan;
  const { target, nodes, spares, settings, basePort } = system;
  // The nodes' data is not worth archiving if the read mode allows violations, or if `--max-disk`
  // leaves no room at the end of the run.
  const archivesData =
    rules.maxDiskBytes === undefined &&
    workloads.some(({ promise }) => promise.consistency === 'linearizable');
  // The Docker client is slow to load, and most runs do not need it.
  const { launchDockerCluster } = await import('../../clusters/docker/launch.ts');
  return launchDockerCluster({
    container: stack ?? defined(target.container, 'the target defines no container'),
    nodes,
    spares,
    logDir: paths.logsDir,
    archiveDir: archivesData ? paths.archiveDir : undefined,
    settings,
    // The runs of a simultaneous pair have the same seed and the same process.
    clusterId: createRunId(purpose === 'pair' ? `${randomBytes(3).toString('hex')}-${seed}` : seed),
    uses,
    // A user's store may use any port and protocol, but only proxies can delay traffic.
    filtersPackets:
      system.checksSetup && !faults.planned.flatMap(lookUpEffects).includes('adds-latency'),
    basePort,
    signal,
    onImages: (images) => recordContainerImages(paths.manifest, images),
    warn: (text) => print(`warning: ${text}\n`),
    reportProgress: (line) => print(`image ${line}\n`),
  });
}
