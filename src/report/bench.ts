import {
  type BenchMeasurements,
  type Estimate,
  type MeasurementSummary,
  summarizeMeasurements,
} from '../analysis/statistics/bench-summary.ts';
import { INTERVAL_SAMPLES_MIN } from '../analysis/statistics/center.ts';
import type { KneeLimit } from '../analysis/statistics/load-measurement.ts';
import type { ThresholdResult } from '../analysis/statistics/snapshot.ts';
import { formatDuration } from '../lib/duration.ts';
import { formatPercent } from '../lib/text.ts';
import type { Manifest } from '../results/manifest.ts';

/** The workload of the canary clients. A separate name keeps reports from presenting it as the load. */
export const BENCH_WORKLOAD_NAME = 'bench-canaries';
/** The workload of a benchmark without canary clients, which has no history and no verdict. */
export const UNCHECKED_WORKLOAD_NAME = 'bench-load';
export const NO_CONSISTENCY_CLAIM = 'this load has no model, so Gong checked no consistency';

export function isUncheckedBench(manifest: Pick<Manifest, 'workload'> | undefined): boolean {
  return manifest?.workload === UNCHECKED_WORKLOAD_NAME;
}

/** The part of `bench.json` that the reports of a run directory show. */
export interface StoredBenchmark extends BenchMeasurements {
  /** These fields are absent in older results. */
  readonly thresholds?: readonly ThresholdResult[];
  readonly commit?: string | null;
  readonly mergedFrom?: readonly string[];
  readonly omissions?: readonly string[];
}

/** Why a knee is a lower bound, with the remedy. */
export const KNEE_LIMIT_TEXTS: Readonly<Record<KneeLimit, string>> = {
  connections: "all of Gong's connections were busy (raise --connections)",
  generator: 'the load generator was saturated (try more --workers)',
};

/** States how little of a store's life the searches have seen. Returns nothing without a search. */
export function describeKneeCoverage({ figures, knees }: BenchMeasurements): readonly string[] {
  if (knees.length === 0) return [];
  const each = Number(Math.min(...figures.map(({ seconds }) => seconds)).toFixed(1));
  const searches = knees.flatMap(({ coveredSeconds }) => coveredSeconds ?? []);
  const whole =
    searches.length === 0 ? '' : ` from a search of ${Math.round(Math.min(...searches))} s`;
  return [
    `A knee${whole} covers ${each} s of the store's life at its rate, and may miss periodic work such as checkpoints; a longer --duration covers more.`,
  ];
}

/** Returns the header and one row for each load, with the intervals of repeated measurements. */
export function buildBenchSummaryTable(summaries: readonly MeasurementSummary[]): string[][] {
  return [
    ['measurement', 'done/s', 'p50 ms', 'p99 ms', 'error rate', 'limit'],
    ...summaries.map(
      ({ name, perSecond, p50Ns, p99Ns, errorRate, limit = 'unknown', kneeLimitedBy }) => [
        name,
        formatEstimate(perSecond, (value) => value.toFixed(0)),
        ...[p50Ns, p99Ns].map((one) => formatEstimate(one, (ns) => (ns / 1e6).toFixed(2))),
        errorRate === null ? '-' : formatPercent(errorRate),
        kneeLimitedBy === undefined ? limit : `${kneeLimitedBy} (lower bound)`,
      ],
    ),
  ];
}

function formatEstimate(estimate: Estimate | null, format: (value: number) => string): string {
  if (estimate === null) return '-';
  const { value, low, high } = estimate;
  const interval = low === null || high === null ? '' : ` (${format(low)} to ${format(high)})`;
  return format(value) + interval;
}

export function describeRepetitions(summaries: readonly MeasurementSummary[]): string {
  const count = Math.max(0, ...summaries.map(({ repetitions }) => repetitions));
  if (count < INTERVAL_SAMPLES_MIN)
    return `${count} of the ${INTERVAL_SAMPLES_MIN} repetitions that a confidence interval needs (--repeat)`;
  return `${count} repetitions; the 95 % confidence intervals are in parentheses`;
}

/** Returns the load with the highest throughput, which represents a benchmark in lists. */
export function findFastestMeasurement(bench: BenchMeasurements): MeasurementSummary | undefined {
  return summarizeMeasurements(bench).toSorted(
    (a, b) => (b.perSecond?.value ?? 0) - (a.perSecond?.value ?? 0),
  )[0];
}

/** Returns the operations such as `read:stale`, whose read mode the canary clients did not use. */
export function listUncheckedReadModes(
  { figures }: BenchMeasurements,
  manifest: Pick<Manifest, 'config'> | undefined,
): readonly string[] {
  const isUnchecked = (operation: string): boolean =>
    operation.startsWith('read:') && operation.slice(5) !== manifest?.config['readMode'];
  return [...new Set(figures.map(({ operation }) => operation))].filter(isUnchecked);
}

/**
 * Returns `1121 operations/s at p99 20.9 ms (write, connections 8)` for the fastest load. The verdict
 * on the canary clients follows the headline, so a load in their read mode is preferred.
 */
export function describeBenchHeadline(
  bench: BenchMeasurements,
  manifest: Pick<Manifest, 'config'> | undefined,
): string {
  const unchecked = listUncheckedReadModes(bench, manifest);
  const isChecked = ({ operation }: { readonly operation: string }): boolean =>
    !unchecked.includes(operation);
  const checked = {
    figures: bench.figures.filter(isChecked),
    knees: bench.knees.filter(isChecked),
  };
  const fastest = findFastestMeasurement(checked) ?? findFastestMeasurement(bench);
  if (fastest === undefined) return 'Nothing was measured';
  const { name, perSecond, p99Ns, limit, kneeLimitedBy } = fastest;
  if (perSecond === null)
    return bench.knees.length > 0 ? 'No knee was found' : 'No throughput was measured';
  const latency = p99Ns === null ? '' : ` at p99 ${formatDuration(p99Ns.value)}`;
  const ofGenerator = limit === 'generator' ? ', limited by the load generator' : '';
  const used = bench.knees
    .filter(
      ({ operation, connections }) =>
        operation === fastest.operation && connections === fastest.connections,
    )
    .map(({ finalConnections = 0 }) => finalConnections);
  const added =
    Math.max(...used) > fastest.connections ? `, with up to ${Math.max(...used)} connections` : '';
  const caveat =
    kneeLimitedBy === undefined
      ? ''
      : `; a lower bound, because ${KNEE_LIMIT_TEXTS[kneeLimitedBy]}`;
  return `${perSecond.value.toFixed(0)} operations/s${latency} (${name})${ofGenerator}${added}${caveat}`;
}
