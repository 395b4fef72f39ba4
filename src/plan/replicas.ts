import type { ConsistencyPromise } from '../contracts/target.ts';
import { requireOneOf } from './flags/flag-values.ts';
import type { AnomalyKindTally } from '../results/anomalies.ts';
import type { ClusterKind } from './cluster-kinds/kind.ts';

/** @throws UserError (`usage`, GONG-E063) for a name that is not one of the nodes */
export function parseReplicasBehind(
  text: string | undefined,
  nodes: readonly string[],
): readonly string[] {
  const names = text?.split(',') ?? [];
  return names.map((name) => requireOneOf('--replicas-behind', name.trim(), nodes));
}

/** Adds stale reads to a promise that is only about the servers which Gong can see. */
export function allowReplicaReads(
  promise: ConsistencyPromise,
  replicasBehind: readonly string[],
): ConsistencyPromise {
  if (replicasBehind.length === 0) return promise;
  const note = `replicas behind ${replicasBehind.join(' and ')} serve reads`;
  const stale = { allows: ['stale-read'], note } as const;
  if (promise.consistency === 'linearizable')
    return { ...promise, consistency: 'weaker', ...stale };
  return allowsLag(promise)
    ? promise
    : { ...promise, weaknesses: [...(promise.weaknesses ?? []), stale] };
}

/** Whether the promise allows stale reads at any time, and not only across an event. */
export function allowsLag(promise: ConsistencyPromise): boolean {
  if (promise.consistency === 'linearizable') return false;
  const { allows = ['stale-read'], needs, needsOldLeader } = promise;
  return allows.includes('stale-read') && needs === undefined && needsOldLeader !== true;
}

/** Stale reads without any fault are what a proxy with replicas looks like from the outside. */
export function suggestReplicasFlag(
  run: {
    readonly clusterKind: Pick<ClusterKind, 'startsNodes'>;
    readonly plan: readonly unknown[];
    readonly hasWeakReads: boolean;
  },
  anomalies: readonly AnomalyKindTally[] = [],
): readonly string[] {
  const isUndeclared = !run.clusterKind.startsNodes && run.plan.length === 0 && !run.hasWeakReads;
  const isOnlyStale = anomalies.every(
    ({ kind }) => kind === 'stale-read' || kind === 'stale-or-lost',
  );
  if (!isUndeclared || !isOnlyStale || anomalies.length === 0) return [];
  return [
    'if an endpoint is a proxy that sends reads to replicas, declare that, as in --replicas-behind n1',
  ];
}
