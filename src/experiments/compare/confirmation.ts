/** Checks a winner of short runs with one long run of each variant, which sees periodic work. */
import { SECOND } from '../../lib/duration.ts';
import { classifyComparison, formatMetricValue } from './answer.ts';
import {
  type MetricComparisonSet,
  type MeasuredRun,
  type MetricComparison,
  runsOfVariant,
} from './comparison-report.ts';
import { findDisqualifyingReason } from './correctness.ts';
import { metricFloor } from './metrics.ts';
import type { VariantRunOptions } from './series.ts';

export const CONFIRMATION_SECONDS = 60;
/** From this `--max-time` on, even a winner of the last pair is confirmed. */
export const ALWAYS_CONFIRMING_MAX_TIME_NS: number = 300 * SECOND;
/** The directory of the long runs in that of a comparison. No variant can have this name. */
export const CONFIRMATION_DIRECTORY = '+confirmation';

export interface Confirmation {
  /** `no-time`: `--max-time` left no room. `unfinished`: a signal ended the long runs. */
  readonly type: 'agrees' | 'disagrees' | 'no-time' | 'unfinished';
  readonly runs: readonly MeasuredRun[];
}

function findMeasuredNs({ config, bench }: VariantRunOptions): number {
  return bench === undefined ? config.durationNs : bench.config.measuredMs * 1e6;
}

/** Returns by how much the long runs exceed a pair; 0 if the variants need none or can have none. */
export function findExtraTimeNs(variants: readonly VariantRunOptions[]): number {
  // A search at that length would take a quarter of an hour.
  if (variants.some(({ bench }) => bench?.config.knee !== undefined)) return 0;
  return variants.reduce(
    (sum, one) => sum + Math.max(0, CONFIRMATION_SECONDS * SECOND - findMeasuredNs(one)),
    0,
  );
}

/** Returns the options of the long run of a variant. */
export function lengthenRuns<Variant extends VariantRunOptions>(variant: Variant): Variant {
  const durationNs = CONFIRMATION_SECONDS * SECOND;
  if (findMeasuredNs(variant) >= durationNs) return variant;
  const { options, config, bench } = variant;
  const duration = `${CONFIRMATION_SECONDS}s`;
  return {
    ...variant,
    options: { ...options, duration },
    config: { ...config, durationNs },
    ...(bench && {
      bench: {
        flags: { ...bench.flags, duration },
        config: { ...bench.config, measuredMs: durationNs / 1e6 },
      },
    }),
  };
}

/** Returns the variant that is significantly better, if there is one. */
export function findLeader(one: MetricComparison): 0 | 1 | undefined {
  const answer = classifyComparison(one);
  if (answer === 'better') return 1;
  return answer === 'worse' ? 0 : undefined;
}

/**
 * The long runs agree if the leader leads there too. One pair has no interval, so half of the
 * precision suffices, or half of the smallest lead that the short runs allow.
 */
export function judgeLongRuns(
  primary: MetricComparison,
  runs: readonly MeasuredRun[],
  precision: number,
): Confirmation {
  const { metric, comparison } = primary;
  const leader = findLeader(primary) ?? 0;
  const [own, rival] = [runsOfVariant(runs, leader), runsOfVariant(runs, 1 - leader)];
  const lead = measureLead(runs, metric, leader);
  const claimed = [comparison.low, comparison.high].map((bound) => Math.abs(Math.log(bound ?? 1)));
  const agrees =
    lead > Math.min(Math.log1p(precision), ...claimed) / 2 &&
    findDisqualifyingReason(own, [rival]) === undefined;
  return { type: agrees ? 'agrees' : 'disagrees', runs };
}

/** Returns `200 ms with A, 1.10 s with B`. */
export function describeLongRuns(
  { runs }: Confirmation,
  { metric }: MetricComparison,
  names: readonly string[],
): string {
  return names
    .map((name, variant) => {
      const own = runsOfVariant(runs, variant);
      const value = own[0]?.values[metric.name] ?? null;
      const flaw = findDisqualifyingReason(own, [runsOfVariant(runs, 1 - variant)]);
      const shown = value === null ? 'no value' : formatMetricValue(metric, value);
      return `${shown} with ${name}${flaw === undefined ? '' : ` (${flaw})`}`;
    })
    .join(', ');
}

/** One pair has no interval, so only a large difference counts. */
const LONG_RUN_PRICE_RATIO_MIN = 2;

/** Names the other metrics in which the winner's long run is far worse, as after a stall. */
export function describeLongRunPrice(
  confirmation: Confirmation,
  { primary, others }: MetricComparisonSet,
  names: readonly string[],
): readonly string[] {
  const winner = findLeader(primary) ?? 0;
  const worse = others
    .filter(
      ({ metric }) =>
        -measureLead(confirmation.runs, metric, winner) > Math.log(LONG_RUN_PRICE_RATIO_MIN),
    )
    .map((one) => `${one.metric.title} (${describeLongRuns(confirmation, one, names)})`);
  return worse.length === 0
    ? []
    : [`In those runs, ${names[winner]} was far worse in ${worse.join(' and ')}.`];
}

/** Returns the logarithm of the factor by which a variant's long run is better; NaN without values. */
function measureLead(
  runs: readonly MeasuredRun[],
  metric: MetricComparison['metric'],
  variant: number,
): number {
  const [value = NaN, rivalValue = NaN] = [variant, 1 - variant].map((one) =>
    Math.max(runsOfVariant(runs, one)[0]?.values[metric.name] ?? NaN, metricFloor(metric)),
  );
  return Math.log(value / rivalValue) * (metric.isLowerBetter ? -1 : 1);
}
