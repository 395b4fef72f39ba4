import type { MessageCounts } from '../../lib/message.ts';
import type { StalenessSummary } from '../staleness/report.ts';
import type { LatencySummary } from './latency.ts';
import type { OperationCounts } from './operation-counts.ts';
import type { Outcome, OutcomeCounts } from './outcome.ts';
import type { FaultInterval, Phase, DurationNsByPhase } from './phase.ts';
import type { SeriesSnapshot } from './series.ts';
import type { StalenessRow } from './staleness.ts';
import type { TimeInterval } from './time-interval.ts';
import type { UnavailabilitySnapshot } from './unavailability.ts';

export const STATISTICS_SCHEMA_VERSION = 1;

/** The totals of one operation function, such as `read`. */
export interface OperationTypeSummary {
  readonly f: string;
  readonly operations: OutcomeCounts;
  readonly okPerSecond: number;
  /** The share of completed operations that were ok, from 0 to 1; null if none completed. */
  readonly okRatio: number | null;
  /** The unavailability of this function alone. */
  readonly unavailability: UnavailabilitySnapshot;
}

/** The throughput and latency of one function with one outcome. */
export interface LatencyRow {
  readonly f: string;
  readonly outcome: Outcome;
  readonly perSecond: number;
  /** The latency from the intended start, which an open loop may miss, to the completion. */
  readonly latency: LatencySummary;
  /** The full histogram, encoded by `LatencyHistogram.encode`, so that runs can be merged. */
  readonly histogram: string;
  /** How many of the operations timed out. Absent if none did. */
  readonly timeouts?: number;
}

/** A latency row for one phase. `perSecond` is relative to the duration of that phase. */
export interface PhaseLatencyRow extends LatencyRow {
  readonly phase: Phase;
}

/** A requested threshold and the measured value. */
export interface ThresholdResult {
  /** The threshold as the user wrote it, such as `p99(read) < 50ms`. */
  readonly text: string;
  /**
   * The measured value in `unit`. Null if there was nothing to measure, which fails the threshold.
   */
  readonly value: number | null;
  /** The formatted value, such as `p99(read) 41.2 ms`, or the reason why there is none. */
  readonly shown: string;
  readonly limit: number;
  /** Nanoseconds, a ratio from 0 to 1, operations per second, or a number of operations. */
  readonly unit: 'ns' | 'ratio' | 'perSecond' | 'count';
  readonly kept: boolean;
  /** Set if the threshold is not kept because the measurements neither meet nor break it. */
  readonly isUnproven?: true;
  /** A remark on the value, which `shown` also contains. */
  readonly note?: string;
  /** For a latency of a run: the operations that the value omits because they timed out, if any. */
  readonly timeouts?: number;
}

/**
 * The content of `stats.json`: all client measurements of a run, excluding the final reads. Times
 * are nanoseconds since the run began.
 */
export interface RunStatisticsSnapshot {
  readonly schema: typeof STATISTICS_SCHEMA_VERSION;
  /** The times at which the clients started and stopped. */
  readonly startNs: number;
  readonly endNs: number;
  readonly operations: OutcomeCounts;
  readonly okPerSecond: number;
  /** The share of completed operations that were ok, from 0 to 1; null if none completed. */
  readonly okRatio: number | null;
  /** The outcomes as the clients saw them, with errors grouped by kind. Absent in older runs. */
  readonly counts?: OperationCounts;
  readonly functions: readonly OperationTypeSummary[];
  readonly rows: readonly LatencyRow[];
  /** The latency rows, broken down by phase. */
  readonly phases: readonly PhaseLatencyRow[];
  /** The time spent in each phase, without the pauses of a run in a simultaneous comparison. */
  readonly phaseNs: DurationNsByPhase;
  readonly faultStretches: readonly FaultInterval[];
  /** The length of the recovery phase after a heal. */
  readonly recoveryNs: number;
  readonly series: SeriesSnapshot;
  /** The longest interval in which operations were waiting and none completed ok. */
  readonly unavailability: TimeInterval;
  /** The longest unavailability of mutations; null if no mutation completed. */
  readonly mutationUnavailability: TimeInterval | null;
  /** All unavailable intervals of at least half a second. */
  readonly unavailabilityWindows: {
    readonly all: UnavailabilitySnapshot;
    readonly mutations: UnavailabilitySnapshot | null;
  };
  /**
   * The stale reads of the workload's own clients, by node. Absent unless the workload writes
   * increasing version numbers.
   */
  readonly staleness?: readonly StalenessRow[];
  /** The staleness of all reads in the history, if the workload or a threshold required it. */
  readonly staleReads?: StalenessSummary;
  /** Absent unless the run used a client driver or Maelstrom nodes. */
  readonly messages?: MessageCounts;
  /** Absent unless the workload counts events of its own, such as resumed watches. */
  readonly events?: Readonly<Record<string, number>>;
  /**
   * Present for a run of a simultaneous comparison. All other fields then describe only the
   * measured interval.
   */
  readonly warmUp?: { readonly durationNs: number; readonly hasSettled: boolean };
  /** The closed-loop turn that such a run adds to an interval at a fixed rate. */
  readonly closedLoop?: { readonly okPerSecond: number; readonly counts: OperationCounts };
  /** Empty if no thresholds were requested, or if the run was interrupted or failed. */
  readonly thresholds: readonly ThresholdResult[];
}
