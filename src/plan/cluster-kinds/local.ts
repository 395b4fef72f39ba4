import path from 'node:path';
import { nemeses } from '../../../nemesis/index.ts';
import { launchLocalCluster, type LocalClusterOptions } from '../../clusters/local/launch.ts';
import type { Capability, Cluster } from '../../contracts/cluster.ts';
import type { Target } from '../../contracts/target.ts';
import { defined } from '../../lib/assert.ts';
import { readManifest, updateManifest } from '../../results/manifest.ts';
import { resolveExecutablePath } from '../../targets/install/command.ts';
import { awaitFirstInstance } from '../service/prepare.ts';
import type { ClusterKind, LaunchContext } from './kind.ts';
import {
  type FilterUse,
  hasPlannedFault,
  isClockFault,
  isStorageFault,
  planStorageSetup,
  probeFilteredFaults,
} from './storage-setup.ts';

const NETWORK_CAPABILITIES: ReadonlySet<Capability> = new Set(['links', 'bandwidth', 'loss']);

export const LOCAL_CLUSTER_KIND: ClusterKind = {
  name: 'local',
  flag: '--cluster local',
  about:
    'local processes with proxied links (--cluster local); membership, leadership, damage and wipe ' +
    'faults need support from the target',
  capabilities: new Set([
    'processes',
    'links',
    'clients',
    'hooks',
    'membership',
    'leadership',
    'damage',
    'wipe',
    'bandwidth',
    'restarts',
    'disks',
    'storage',
    'clocks',
  ]),
  probeUnsupportedFaults: () => probeFilteredFaults(isStorageFault),
  startsNodes: true,
  runsLocalPrograms: true,
  sharesAddress: true,
  hasRoundTrips: true,
  describe: (nodes, { hasDirectLinks }) =>
    `${nodes} on this machine${hasDirectLinks === true ? '' : ', with proxied links'}`,
  launch: (context) => launchProcesses(context, isStorageFault, launchLocalCluster),
};

/** Returns the kind without network faults if the target's nodes would bypass its link proxies. */
export function adaptKindToTarget(kind: ClusterKind, target: Target): ClusterKind {
  if (kind.sharesAddress !== true || target.needsOwnAddresses !== true) return kind;
  const why = `the nodes of ${target.name} bypass Gong's link proxies, so each needs its own address`;
  const networkFaults = [...nemeses.values()].filter(({ requires }) =>
    NETWORK_CAPABILITIES.has(requires),
  );
  return {
    ...kind,
    hasRoundTrips: false,
    capabilities: kind.capabilities.difference(NETWORK_CAPABILITIES),
    unsupportedFaults: new Map(networkFaults.map((one) => [one.kind, why])),
    unsupportedFaultFix: 'pass --cluster netns',
    describe: (nodes, system) => kind.describe(nodes, { ...system, hasDirectLinks: true }),
    launch({ plan, ...context }) {
      const system = { ...plan.system, hasDirectLinks: true };
      return kind.launch({ ...context, plan: { ...plan, system } });
    },
  };
}

/** Passes the target's commands to `launch`, and records the program that they run. */
export async function launchProcesses(
  { plan, paths, dataDir, signal }: LaunchContext,
  usesFilter: FilterUse,
  launch: (options: LocalClusterOptions) => Promise<Cluster>,
): Promise<Cluster> {
  const { system, faults, seed } = plan;
  const { target, isUserTarget, namedVersion: version } = system;
  const { servers, sharesDataDir, roles } = target;
  const directory = defined(dataDir, 'a local cluster has no data directory');
  const executables = new Set<string>();
  await using started = new AsyncDisposableStack();
  const options: LocalClusterOptions = {
    target: {
      launch(request) {
        const versioned = version === undefined ? request : { ...request, version };
        const spec = defined(target.launch?.(versioned), 'the target has no launch function');
        const kind = isUserTarget ? 'usage' : 'infrastructure';
        executables.add(resolveExecutablePath(spec, kind));
        if (spec.restart !== undefined) resolveExecutablePath(spec.restart, kind);
        return spec;
      },
    },
    nodes: system.nodes,
    spares: system.spares,
    servers,
    dataDir: directory,
    // The node of one role may only read a file of another, such as its socket.
    sharesDataDir: sharesDataDir ?? (isUserTarget && roles === undefined ? undefined : false),
    ...((servers !== undefined || sharesDataDir === true) && {
      awaitFirstNode: (...start) => awaitFirstInstance(target, ...start),
    }),
    logDir: paths.logsDir,
    settings: system.settings,
    versions: faults.versions,
    hasDirectLinks: system.hasDirectLinks,
    roundTrips: system.roundTrips,
    clusterId: `gong-${seed}-${path.basename(directory).slice(-6).toLowerCase()}`,
    basePort: system.basePort,
    removeOnExit: [directory],
    storage: planStorageSetup(plan, usesFilter),
    tracesClocks: hasPlannedFault(faults.planned, isClockFault),
    signal,
  };
  const cluster = started.use(await launch(options));
  // A built-in target may be launched by a wrapper, and its program is already recorded.
  const [executable] = isUserTarget && executables.size === 1 ? executables : [];
  // The shell of a command is not the tested program.
  if (executable !== undefined && path.basename(executable) !== 'sh') {
    const { program } = await readManifest(paths.manifest);
    if (program !== undefined)
      await updateManifest(paths.manifest, { program: { ...program, path: executable } });
  }
  started.move();
  return cluster;
}
