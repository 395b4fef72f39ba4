import type { Clock } from '../contracts/clock.ts';
import type { Cluster } from '../contracts/cluster.ts';
import type { NodeStatus, Target } from '../contracts/target.ts';
import { MILLISECOND } from '../lib/duration.ts';

export const PROBE_TIMEOUT_NS: number = 500 * MILLISECOND;
export const PROBE_INTERVAL_NS: number = 20 * MILLISECOND;

/** The dependencies of a fault control that works on any cluster, given these parts of a target. */
export interface FaultControlDependencies<Uses extends keyof Target> {
  readonly target: Pick<Target, 'probe' | Uses>;
  readonly clock: Clock;
  /** Aborts the operation in progress. */
  readonly signal: AbortSignal;
}

/** Returns undefined if the probe fails or times out. */
export async function probeStatus(
  target: Pick<Target, 'probe'>,
  url: string,
): Promise<NodeStatus | undefined> {
  const response = await target.probe(url, PROBE_TIMEOUT_NS);
  return response === undefined || 'failure' in response ? undefined : response;
}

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
