import { ENDPOINTS_CAPABILITIES } from '../../clusters/endpoints/endpoints-cluster.ts';
import type { Capability } from '../../contracts/cluster.ts';

/** A kind of cluster that this Gong can run against. */
export interface ClusterKind {
  /** One line for `gong nemeses`. */
  readonly about: string;
  /** What it lets a nemesis do. */
  readonly capabilities: ReadonlySet<Capability>;
}

/** Processes on this machine. */
export const LOCAL: ClusterKind = {
  about:
    'processes that Gong starts on this machine, links through proxies (--cluster local); membership, ' +
    'leadership and damage of targets that say how',
  capabilities: new Set<Capability>([
    'processes',
    'links',
    'hooks',
    'membership',
    'leadership',
    'damage',
    'bandwidth',
    'restarts',
  ]),
};

/** The same in containers, each node with an address of its own. */
export const DOCKER: ClusterKind = {
  about:
    'containers that Gong starts in a Docker engine (--cluster docker), for targets that say how; ' +
    'membership, leadership and damage as above; clocks of nodes that ask the C library for the time',
  capabilities: new Set<Capability>([
    'processes',
    'links',
    'hooks',
    'membership',
    'leadership',
    'loss',
    'bandwidth',
    'restarts',
    'disks',
    'damage',
    'clocks',
    'resources',
  ]),
};

/** What a cluster can be asked for only where its target says how. */
export const BY_TARGET: ReadonlySet<Capability> = new Set<Capability>([
  'membership',
  'leadership',
  'damage',
  'clocks',
]);

/** Whatever runs already. */
export const ENDPOINTS: ClusterKind = {
  about: 'a cluster that runs already (--endpoints URL,…)',
  capabilities: new Set(ENDPOINTS_CAPABILITIES),
};

/** Nodes in simulated time: a verb of its own, since only the reference node runs there. */
export const SIM: ClusterKind = {
  about: 'the reference node in simulated time (gong sim)',
  capabilities: new Set<Capability>(['processes', 'links', 'membership', 'leadership']),
};

/** Every kind by its name. */
export const CLUSTERS: ReadonlyMap<string, ClusterKind> = new Map([
  ['local', LOCAL],
  ['docker', DOCKER],
  ['endpoints', ENDPOINTS],
  ['sim', SIM],
]);

/** What Gong starts itself, by the words of `--cluster`. */
export const STARTED: ReadonlyMap<string, ClusterKind> = new Map([
  ['local', LOCAL],
  ['docker', DOCKER],
]);
