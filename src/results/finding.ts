import type { AnomalyKind } from '../contracts/anomaly.ts';
import type { ClusterFinding } from './cluster-log.ts';

export type FailureKind = AnomalyKind | ClusterFinding['check'] | 'crash' | `invariant:${string}`;

/**
 * What Gong knows about the cause of a failure. An absent field is unknown. Faults are named by their
 * class: `restart`, `pause`, `network`, or else the kind of the fault.
 */
export interface FindingCause {
  /** The families of diagnoses that may explain the failure, such as `data-loss` and `staleness`. */
  readonly families?: readonly string[] | undefined;
  /** The failure has occurred with no other faults than these. */
  readonly sufficientFaults?: readonly string[] | undefined;
  /** The failure needs at least one of these faults. */
  readonly neededFaults?: readonly string[] | undefined;
}

/** The name of a finding, and its kind. Older logs and replay files lack the kind. */
export interface FindingIdentity {
  readonly finding: string;
  readonly kind?: FailureKind | undefined;
  /** If absent, only the kind describes the cause. */
  readonly cause?: FindingCause | undefined;
}
