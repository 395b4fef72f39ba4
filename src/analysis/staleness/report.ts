import type { Json } from '../../../checker/index.ts';
import type { ExactValueOrLowerBound } from './delta.ts';
import type { Guarantee, GuaranteeResult } from './guarantees.ts';
import type { UnmeasuredReadCount } from './measure.ts';
import type { NodeStalenessRow } from './rows.ts';
import type { StaleShareCurve } from './time-since-write.ts';
import type { CorruptReadReason } from './versions.ts';

/** The schema version of the output of `gong stale --json`. */
export const STALENESS_SCHEMA = 1;

/**
 * A read and the node that served it. Times are nanoseconds since the run began, or null if absent.
 */
export interface ReportedRead {
  /** The 1-based line of the invocation in the history file. */
  readonly line: number;
  readonly key: string | null;
  readonly process: string;
  readonly atNs: number | null;
  /** The node that served the read if known, otherwise the node that received the request. */
  readonly node: string | null;
  /** The node's last reported role before the read; null if its status was never polled. */
  readonly role: string | null;
  readonly term: number | null;
  readonly readMode: string | null;
  /** The faults active during the read, such as `partition:leader-minority`. */
  readonly faults: readonly string[];
  readonly value: Json;
}

export interface ReportedStaleRead extends ReportedRead {
  /** The time since the first proof that the value was overwritten; null without timestamps. */
  readonly lateNs: number | null;
  /** A lower bound on the number of newer versions when the read began. */
  readonly versionsBehind: number;
  readonly newerValue: Json;
  /** The lines of the overwriting mutation and of the operation that proves the overwrite. */
  readonly newerLine: number;
  readonly proofLine: number;
  /** The session guarantees that the read violated. */
  readonly broke: readonly Guarantee[];
}

export interface ReportedCorruptRead extends ReportedRead {
  readonly why: CorruptReadReason;
}

export interface StalenessReport {
  readonly schema: typeof STALENESS_SCHEMA;
  readonly model: string;
  readonly readMode: string | null;
  /** One row for all nodes together, followed by one row per node. */
  readonly rows: readonly NodeStalenessRow[];
  /** The reads by the time since the write: one curve for all nodes, followed by one per node. */
  readonly timeSinceWrite: readonly StaleShareCurve[];
  readonly unmeasured: readonly UnmeasuredReadCount[];
  /** The stale reads in invocation order. */
  readonly stale: readonly ReportedStaleRead[];
  readonly corrupt: readonly ReportedCorruptRead[];
  /** Δ in nanoseconds; null if the history is not linearizable and has no timestamps. */
  readonly delta: ExactValueOrLowerBound | null;
  readonly k: ExactValueOrLowerBound;
  readonly guarantees: Readonly<Record<Guarantee, GuaranteeResult>>;
}
