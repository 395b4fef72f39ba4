import { ENDPOINTS_CAPABILITIES } from '../../clusters/endpoints/endpoints-cluster.ts';
import type { Capability } from '../../contracts/cluster.ts';

export interface ClusterKind {
  readonly about: string;
  readonly capabilities: ReadonlySet<Capability>;
  /** The reason for each `kind` or `kind:shape` that is unavailable despite the capabilities. */
  readonly unsupportedFaults?: ReadonlyMap<string, string>;
}

const MANAGED_CLUSTER_CAPABILITIES = [
  'processes',
  'links',
  'hooks',
  'membership',
  'leadership',
] as const;

export const LOCAL_CLUSTER_KIND: ClusterKind = {
  about:
    'local processes with proxied links (--cluster local); membership, leadership, damage and wipe ' +
    'faults need support from the target',
  capabilities: new Set<Capability>([
    ...MANAGED_CLUSTER_CAPABILITIES,
    'damage',
    'wipe',
    'bandwidth',
    'restarts',
  ]),
};

const NETNS_CLUSTER_KIND: ClusterKind = {
  about:
    'local processes in network namespaces (--cluster netns, Linux); as local, but also loss and ' +
    'full or read-only disks; slow links need netem in the kernel',
  capabilities: new Set<Capability>([...LOCAL_CLUSTER_KIND.capabilities, 'loss', 'disks']),
  unsupportedFaults: new Map(
    ['power', 'disk:slow', 'disk:slow-leader', 'disk:slow-all'].map((name) => [
      name,
      'the disks of --cluster netns are in memory',
    ]),
  ),
};

const DOCKER_CLUSTER_KIND: ClusterKind = {
  about:
    'Docker containers (--cluster docker); membership, leadership, damage and wipe faults need ' +
    'support from the target; clock faults need nodes that read the time through libc',
  capabilities: new Set<Capability>([
    ...MANAGED_CLUSTER_CAPABILITIES,
    'loss',
    'bandwidth',
    'restarts',
    'disks',
    'damage',
    'wipe',
    'clocks',
    'resources',
  ]),
};

/** The capabilities that need support from the target as well as from the cluster. */
export const TARGET_DEPENDENT_CAPABILITIES: ReadonlySet<Capability> = new Set<Capability>([
  'membership',
  'leadership',
  'damage',
  'wipe',
  'clocks',
]);

export const EXTERNAL_CLUSTER_KIND: ClusterKind = {
  about: 'a running cluster that Gong does not manage (--endpoints URL,…)',
  capabilities: new Set(ENDPOINTS_CAPABILITIES),
};

export const MESSAGE_CLUSTER_KIND: ClusterKind = {
  about: 'Maelstrom nodes, whose messages Gong routes (--bin PROGRAM)',
  capabilities: new Set<Capability>([
    'processes',
    'links',
    'hooks',
    'loss',
    'messages',
    'restarts',
  ]),
  unsupportedFaults: new Map([['reset', 'Maelstrom nodes have no connections']]),
};

/** The simulator has its own command, because it can run only the reference node. */
export const SIMULATED_CLUSTER_KIND: ClusterKind = {
  about: 'the reference node in simulated time (gong sim)',
  capabilities: new Set<Capability>(['processes', 'links', 'membership', 'leadership']),
};

/** The cluster kinds that Gong can start, by their `--cluster` value. */
export const STARTABLE_CLUSTERS: ReadonlyMap<string, ClusterKind> = new Map([
  ['local', LOCAL_CLUSTER_KIND],
  ['docker', DOCKER_CLUSTER_KIND],
  ['netns', NETNS_CLUSTER_KIND],
]);

export const CLUSTER_KINDS: ReadonlyMap<string, ClusterKind> = new Map([
  ...STARTABLE_CLUSTERS,
  ['endpoints', EXTERNAL_CLUSTER_KIND],
  ['bin', MESSAGE_CLUSTER_KIND],
  ['sim', SIMULATED_CLUSTER_KIND],
]);
