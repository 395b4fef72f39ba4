import { ONE_WAY_PARTITION } from '../../../nemesis/partition.ts';
import { isInsideNamespaces, rerunInNamespaces } from '../../clusters/netns/enter.ts';
import { launchNetnsCluster } from '../../clusters/netns/launch.ts';
import { probeNamespaceSupport, requireNamespaceSupport } from '../../clusters/netns/tools.ts';
import { NO_ONE_WAY_CUTS_REASON } from '../../clusters/packets/rules.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { ClusterKind } from './kind.ts';
import { launchProcesses, LOCAL_CLUSTER_KIND } from './local.ts';
import {
  FAULTS_OF_LINK_PROXIES,
  type FilterUse,
  hasPlannedFault,
  isPowerFailure,
  probeFilteredFaults,
} from './storage-setup.ts';

const usesFilter: FilterUse = (nemesis, shape) =>
  shape.isAtSite === true || isPowerFailure(nemesis, shape);
const usesMemoryDisks: FilterUse = (nemesis, shape) =>
  nemesis.requires === 'disks' && !usesFilter(nemesis, shape);

export const NETNS_CLUSTER_KIND: ClusterKind = {
  name: 'netns',
  flag: '--cluster netns',
  about:
    'local processes in network namespaces (--cluster netns, Linux); as local, but also loss, and ' +
    'no slow disks; slow links need netem in the kernel',
  capabilities: new Set([...LOCAL_CLUSTER_KIND.capabilities, 'loss']),
  unsupportedFaults: new Map([
    ...FAULTS_OF_LINK_PROXIES,
    ...['disk:slow', 'disk:slow-leader', 'disk:slow-all'].map(
      (name) => [name, 'the disks of --cluster netns are in memory'] as const,
    ),
  ]),
  startsNodes: true,
  runsLocalPrograms: true,
  isExclusive: true,
  hasOwnDisks: usesMemoryDisks,
  namespaces: { isInside: isInsideNamespaces, rerun: rerunInNamespaces },
  probeUnsupportedFaults() {
    const support = probeNamespaceSupport();
    const unsupported = [...probeFilteredFaults(usesFilter)];
    if ('why' in support) return unsupported;
    if (!support.hasNetem)
      unsupported.push([
        'slow',
        '--cluster netns delays packets with netem, which this kernel lacks',
      ]);
    if (!support.hasU32) unsupported.push([ONE_WAY_PARTITION, NO_ONE_WAY_CUTS_REASON]);
    return unsupported;
  },
  requireTarget({ name, needsLinkProxies }) {
    if (needsLinkProxies !== true) return;
    throw usageError({
      code: 'GONG-E210',
      what: `--cluster netns cannot be used with ${name}`,
      why: "the target routes its connections through Gong's link proxies",
      fix: 'use --cluster local',
    });
  },
  requireAvailable() {
    if (!isInsideNamespaces()) requireNamespaceSupport();
  },
  describe: (nodes) => `${nodes}, one network namespace each`,
  launch: (context) =>
    launchProcesses(context, usesFilter, (options) =>
      launchNetnsCluster(options, hasPlannedFault(context.plan.faults.planned, usesMemoryDisks)),
    ),
};
