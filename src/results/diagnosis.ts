import type { AnomalyKind } from '../contracts/anomaly.ts';

/** The patterns that refine an anomaly kind. `docs/reference/violations.md` defines them. */
export type DiagnosisName =
  | 'deposed-leader-read'
  | 'new-leader-read'
  | 'leader-read'
  | 'follower-read'
  | 'candidate-read'
  | 'restarted-node-read'
  | 'new-node-read'
  | 'skipped-write'
  | 'replicas-diverged'
  | 'lost-in-failover'
  | 'lost-in-restart'
  | 'missing-after-failover'
  | 'missing-after-restart'
  | 'two-leaders'
  | 'applied-twice'
  | 'delivered-twice'
  | 'event-repeated'
  | 'failed-write-applied'
  | 'value-never-written'
  | 'condition-ignored'
  | 'two-lock-holders'
  | 'repeated-token'
  | 'foreign-release'
  | 'isolation-anomaly'
  | 'eventual-anomaly'
  | 'broken-invariant'
  | 'lease-timing'
  | 'listing-anomaly'
  /** The evidence fits no pattern, and the diagnosis states only the observation. */
  | 'undiagnosed';

/** An operation of a diagnosis. Times are nanoseconds since the start of the run. */
export interface DiagnosedOperation {
  /** The line of the invocation in `history.jsonl`, from 1. */
  readonly line: number;
  readonly process: number;
  readonly description: string;
  /** The node that served the operation, or else received the request. */
  readonly node: string | null;
  readonly outcome: 'ok' | 'fail' | 'info';
  readonly invokeTime: number;
  /** Null unless the outcome is `ok`. */
  readonly returnTime: number | null;
}

/** The violations of a run that fit one pattern. All evidence concerns one example of them. */
export interface Diagnosis {
  readonly name: DiagnosisName;
  readonly title: string;
  /** The observation that best supports the title: the first fact, or else `explanation`. */
  readonly summary: string;
  /** The counts of all diagnoses add up to the counts of the run's anomalies. */
  readonly counts: readonly { readonly kind: AnomalyKind; readonly count: number }[];
  /** True if `--expect` or the target's promise covers all of these violations. */
  readonly isExcused: boolean;
  /** For an isolation or eventual anomaly, its name in the verdict, such as `G2-item`. */
  readonly anomaly?: string;
  readonly key: string | null;
  /** The statement of the contradiction between `operations`. */
  readonly explanation: string;
  /** The operations that show the violation, in invocation order. */
  readonly operations: readonly DiagnosedOperation[];
  /** The line of the operation that observed the violation; null if no single operation did. */
  readonly line: number | null;
  /** Statements about the nodes and the operations, each taken from the files of the run. */
  readonly facts: readonly string[];
  /** The facts that `summary` does not state. Absent in older results. */
  readonly furtherFacts?: readonly string[];
  /** The `fault` indexes of the faults that were active between the operations. */
  readonly faults: readonly number[];
  /** A frequent cause of the pattern. Unlike the facts, it is not an observation. */
  readonly typicalCause: string | null;
  /** One sentence on what the faults and the other keys of the run suggest, such as a race. */
  readonly circumstances?: string;
  /** Set if several keys all failed, and no fault preceded the first violation. */
  readonly isClientSuspected?: true;
}

/** The part of a diagnosis that a finding of a hunt or a nightly run carries. */
export type FindingDiagnosis = Pick<Diagnosis, 'name' | 'title' | 'summary' | 'typicalCause'> & {
  /** The last fault of the node concerned, in words. */
  readonly lastFault?: string;
};

/** A violation, in the same form for every kind of check. */
export interface Violation {
  /** `not-linearizable`, or the name of an anomaly, such as `G2-item` or `lost-element`. */
  readonly name: string;
  readonly key: string | null;
  readonly sentence: string;
  /** The lines of the history that show the violation. */
  readonly lines: readonly number[];
}
