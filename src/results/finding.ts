import type { AnomalyKind } from '../contracts/anomaly.ts';
import type { ClusterFinding } from './cluster-log.ts';

export type FailureKind = AnomalyKind | ClusterFinding['check'] | 'crash' | `invariant:${string}`;

/** The name of a finding, and its kind. Older logs and replay files lack the kind. */
export interface FindingIdentity {
  readonly finding: string;
  readonly kind?: FailureKind | undefined;
}
