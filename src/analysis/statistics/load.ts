import type { RunStatisticsSnapshot } from './run-statistics.ts';

/** The load that the clients generated and what limited it. Shares range from 0 to 1. */
export interface LoadGenerationStats {
  /** The requested operations per second; null for a closed loop. */
  readonly askedPerSecond: number | null;
  /** The number of operations scheduled before the clients stopped; null for a closed loop. */
  readonly due: number | null;
  readonly started: number;
  readonly startedPerSecond: number;
  /** The number of scheduled operations that never started. Latencies exclude them. */
  readonly neverStarted: number;
  /** The delay between intended and actual start times; all 0 for a closed loop. */
  readonly lateNs: { readonly p50: number; readonly p99: number; readonly max: number };
  /** The share of client time spent with an operation in flight. */
  readonly clientsBusyShare: number;
  readonly concurrency: number;
  /** The CPU use of the load generator's main thread. Near 1, the generator is the bottleneck. */
  readonly generatorCpuShare: number;
  /**
   * The total CPU time of all nodes under load. Null if nodes are remote or restarted; absent in
   * old runs.
   */
  readonly nodesCpuNs?: number | null;
}

/** The content of `stats.json`: the measurements and the load under which they were taken. */
export type StatsFile = RunStatisticsSnapshot & { readonly load: LoadGenerationStats };

/** Operations scheduled this close to the end still wait for their timer and do not count. */
const END_OF_RUN_GRACE_SECONDS = 0.02;

/** Counts the scheduled operations that were never sent because all clients were busy. */
export function countUnsentOperations({
  askedPerSecond,
  neverStarted,
}: LoadGenerationStats): number {
  return neverStarted > Math.max(1, (askedPerSecond ?? 0) * END_OF_RUN_GRACE_SECONDS)
    ? neverStarted
    : 0;
}
