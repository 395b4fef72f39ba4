import { launchMessageCluster } from '../../clusters/messages/launch.ts';
import type { Cluster } from '../../contracts/cluster.ts';
import { defined } from '../../lib/assert.ts';
import { followLog } from '../../lib/log-tail.ts';
import { plural } from '../../lib/text.ts';
import { MessageLog } from '../../results/message-log.ts';
import { nodeLogPath } from '../../results/paths.ts';
import type { MaelstromOptions } from '../flags/maelstrom-flags.ts';
import type { ClusterKind, ClusterKindSummary, LaunchContext } from './kind.ts';
import { LOCAL_CLUSTER_KIND } from './local.ts';
import {
  hasPlannedFault,
  isClockFault,
  isStorageFault,
  planStorageSetup,
  probeFilteredFaults,
} from './storage-setup.ts';

export const MAELSTROM_SUMMARY: ClusterKindSummary = {
  name: 'bin',
  about: 'Maelstrom nodes, whose messages Gong routes (--bin PROGRAM)',
  startsNodes: true,
  capabilities: new Set([
    'processes',
    'links',
    'hooks',
    'loss',
    'messages',
    'restarts',
    'disks',
    'storage',
    'clocks',
  ]),
  unsupportedFaults: new Map([
    ['reset', 'Maelstrom nodes have no connections'],
    ['noise', 'Maelstrom nodes have no connections'],
  ]),
};

export function createMaelstromKind(options: MaelstromOptions): ClusterKind {
  return {
    ...MAELSTROM_SUMMARY,
    // Manifests record these runs as local ones.
    name: LOCAL_CLUSTER_KIND.name,
    flag: '--bin',
    runsLocalPrograms: true,
    isolatesRuns: true,
    mayHaveKeys: false,
    probeUnsupportedFaults: () => probeFilteredFaults(isStorageFault),
    nodeCount: options.nodes.length,
    nameNodes: () => options.nodes,
    loadTarget: options.loadTarget,
    describe: (_, { nodes }) =>
      `${plural(nodes, 'Maelstrom node')} on this machine, with routed messages`,
    launch: (context) => launchNodes(context, options),
  };
}

async function launchNodes(
  { plan, paths, clock, print, hasViolation, dataDir: directory }: LaunchContext,
  { spec, nodes, topology, latency, printsStderr }: MaelstromOptions,
): Promise<Cluster> {
  const { seed } = plan;
  const dataDir = defined(directory, 'a local cluster has no data directory');
  await using owned = new AsyncDisposableStack();
  const log = owned.use(new MessageLog(paths.messages, hasViolation));
  for (const node of printsStderr ? nodes : [])
    owned.use(followLog(nodeLogPath(paths, node), (line) => print(`${node}: ${line}\n`)));
  const storage = planStorageSetup(plan, isStorageFault);
  const options = {
    nodes,
    spec,
    topology,
    latency,
    dataDir,
    logDir: paths.logsDir,
    seed,
    clock,
    storage,
    tracesClocks: hasPlannedFault(plan.faults.planned, isClockFault),
  };
  const cluster = owned.use(
    await launchMessageCluster({ ...options, onMessage: (one) => log.append(one) }),
  );
  const running = owned.move();
  return { ...cluster, [Symbol.asyncDispose]: () => running.disposeAsync() };
}
