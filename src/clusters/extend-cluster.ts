import type { Cluster } from '../contracts/cluster.ts';

/**
 * Returns a copy of the cluster with members added or replaced. Fault controls are own properties,
 * so the spread copies them. Methods are forwarded to the original.
 */
export function extendCluster(cluster: Cluster, overrides: Partial<Cluster>): Cluster {
  return {
    ...cluster,
    url: (node) => cluster.url(node),
    onUnexpectedExit: (listener) => cluster.onUnexpectedExit(listener),
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
    ...overrides,
  };
}
