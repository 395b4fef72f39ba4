import type { ClusterKindSummary } from './kind.ts';
import { FAULTS_OF_LINK_PROXIES } from './storage-setup.ts';

/** The simulator has its own command, because it can run only the reference node. */
export const SIMULATED_CLUSTER_KIND: ClusterKindSummary = {
  name: 'sim',
  about: 'the reference node in simulated time (gong sim)',
  startsNodes: true,
  capabilities: new Set(['processes', 'links', 'membership', 'leadership']),
  unsupportedFaults: new Map(FAULTS_OF_LINK_PROXIES),
};
