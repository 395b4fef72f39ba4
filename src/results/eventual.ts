import type { AnomalyKind } from '../contracts/anomaly.ts';
import type { DiagnosedOperation, DiagnosisName } from './diagnosis.ts';

/** The models that allow a read to lag, and judge the state that the nodes reach after a wait. */
export type EventualModel = 'eventual-set' | 'eventual-counter' | 'kafka';

/**
 * The nemesis event that ends the wait of a run. Its value lists the nodes that must respond, or
 * has the number of `clients` in a run with invariants. If those may hold late, the values `start` and `end`
 * enclose each further round of reads.
 */
export const FINAL_READS_EVENT_NAME = 'final-reads';

/** All anomalies of one name. The other fields describe the first of them. */
export interface EventualAnomaly {
  readonly name: string;
  readonly title: string;
  readonly kind: AnomalyKind;
  readonly count: number;
  readonly key: string | null;
  readonly sentence: string;
  /** In invocation order. */
  readonly operations: readonly DiagnosedOperation[];
  /** The line of the operation that shows the anomaly. */
  readonly line: number | null;
  readonly typicalCause: string | null;
  /** The interval whose faults may explain the anomaly. By default, that of `operations`. */
  readonly periodNs?: readonly [number, number];
  /** The last operation that evidently precedes a loss. An earlier event does not excuse that loss. */
  readonly lastBeforeLoss?: DiagnosedOperation;
  /** All operations of the key, or those around the anomaly. */
  readonly history?: readonly DiagnosedOperation[];
  /** The part of `count` that needs excuses of its own, because it has another key or time. */
  readonly others?: readonly AnomalyOccurrence[];
}

export type AnomalyOccurrence = Pick<
  EventualAnomaly,
  'count' | 'key' | 'sentence' | 'operations' | 'line' | 'periodNs'
>;

/**
 * The time from the acknowledgement or first read of an update to the start of the last read that
 * missed it. It is a lower bound, because nothing is known between two reads of a node.
 */
export interface ConvergenceTimes {
  readonly p50Ns: number;
  readonly p99Ns: number;
  readonly maxNs: number;
}

export interface EventualResult {
  readonly updates: { readonly acknowledged: number; readonly unknown: number };
  /** The number of nodes that served a final read; of clients, if the history names no nodes. */
  readonly finalReaders: number;
  readonly anomalies: readonly EventualAnomaly[];
  /** Why the history cannot prove the property. An anomaly still refutes it. */
  readonly undecided?: string;
  /** Names the nodes that `times` does not cover. A threshold on the times then fails. */
  readonly caveat?: string;
  /** Null without timestamps, and for a counter with negative updates. */
  readonly times: ConvergenceTimes | null;
}

/** The property of a check, as in "not convergent", and its headlines. */
export type VerdictWords = Readonly<Record<'property' | 'kept' | 'broken', string>>;

/** The result of a check of a whole history. The reports need nothing else from that check. */
export interface HistoryFindings extends Pick<EventualResult, 'anomalies' | 'undecided'> {
  readonly words: VerdictWords;
  /** What was checked, such as "144 payments". */
  readonly subject: string;
  /** By default `eventual-anomaly`. */
  readonly diagnosis?: DiagnosisName;
}
