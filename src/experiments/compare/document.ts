import type { OperationCounts } from '../../analysis/statistics/operation-counts.ts';
import { type ComparisonVerdict, classifyComparison } from './answer.ts';
import {
  type Doubt,
  type MeasuredRun,
  type MetricComparison,
  listTestedPrograms,
  runsOfVariant,
  type SecondaryMetricComparison,
} from './comparison-report.ts';
import { type ViolationCounts, countViolations } from './correctness.ts';
import { failsMoreOften, sumOperations } from './error-rate.ts';
import {
  type ComparisonResult,
  describeDecision,
  describeResult,
  describeVerdict,
  findDisqualifiedWinner,
  findQualifiedTradeOff,
  listDetailLines,
  listOtherWorseMetrics,
  type StopReason,
} from './result.ts';
import type { MetricDefinition } from './metrics.ts';
import type { OverallOutcome } from '../outcome/outcome.ts';
import type { ValueEstimates } from './estimates.ts';
import { listLoadLines } from './load-text.ts';
import type { Confirmation } from './confirmation.ts';
import { type Coverage, findTypicalCoverage } from './coverage.ts';
import { findPromise, listWeakerPromises } from './promises.ts';
import { capitalize } from '../../lib/text.ts';

export const COMPARISON_SCHEMA_VERSION = 1;

interface MetricComparisonJson extends Omit<MetricDefinition, 'name' | 'of'>, ValueEstimates {
  readonly metric: string;
  readonly answer: ComparisonVerdict;
  readonly medians: readonly [number | null, number | null];
  readonly pairs: number;
  /** The second variant divided by the first. `low` and `high` are its confidence bounds. */
  readonly ratio: number | null;
  readonly low: number | null;
  readonly high: number | null;
  /** Present if a limit of the measurement makes the answer `cannot tell`. */
  readonly doubt?: Doubt;
}

interface VariantSummaryJson extends ViolationCounts {
  readonly name: string;
  readonly operations: OperationCounts | null;
  /** True if the error rate is clearly higher than that of the other variant. */
  readonly failsMoreOften: boolean;
  readonly programs: readonly string[];
  /** The points in which the variant promises less than the other one. */
  readonly weakerPromises: readonly string[];
}

type RunJson = Omit<MeasuredRun, 'variant'> & { readonly variant: string };

/** The format of `--json` and `comparison.json`. Times are in nanoseconds, shares from 0 to 1. */
export interface ComparisonDocument extends OverallOutcome {
  readonly schema: typeof COMPARISON_SCHEMA_VERSION;
  readonly directory: string | null;
  readonly sentence: string;
  /** The answer of `sentence`, as a heading. */
  readonly headline: string;
  /** The best variant with its gain and its price, or the limit of a result without a difference. */
  readonly decision: readonly string[];
  /** The load, the data set and the isolation level. */
  readonly setup: readonly string[];
  /** The lines that the reports print below the metrics. */
  readonly details: readonly string[];
  readonly ended: StopReason['type'];
  readonly precision: number;
  readonly method: ComparisonResult['method'];
  readonly unit: ComparisonResult['unit'];
  /** The runs whose value of the primary metric makes their pair an outlier. */
  readonly disturbed: readonly {
    readonly variant: string;
    readonly pair: number;
    readonly directory: string | null;
  }[];
  readonly variants: readonly VariantSummaryJson[];
  readonly primary: MetricComparisonJson;
  /** The secondary metrics. Their significance is corrected for multiple comparisons. */
  readonly others: readonly (MetricComparisonJson &
    Omit<SecondaryMetricComparison, keyof MetricComparison>)[];
  /** The names of the significantly better and worse metrics; absent unless there are both. */
  readonly tradeOff?: Readonly<Record<'better' | 'worse', readonly string[]>>;
  /** The names of the secondary metrics in which the second variant is significantly worse. */
  readonly worse: readonly string[];
  /** The part of a store's life that a run of a pair has seen; null if unknown. */
  readonly coverage: Coverage | null;
  /** The check of a winner by long runs, which are not among `runs`. */
  readonly confirmation?: {
    readonly type: Confirmation['type'];
    readonly runs: readonly RunJson[];
  };
  readonly runs: readonly RunJson[];
}

export function buildComparisonDocument(
  result: ComparisonResult,
  options: { readonly directory: string | null; readonly outcome: OverallOutcome },
): ComparisonDocument {
  const { names, runs, report, precision, ending, confirmation } = result;
  const verdict = describeVerdict(result);
  const startsWithName = findDisqualifiedWinner(result, report.primary) !== undefined;
  const tradeOff = findQualifiedTradeOff(result);
  const nameOf = ({ metric }: MetricComparison): string => metric.name;
  const toJson = (run: MeasuredRun): RunJson => ({ ...run, variant: names[run.variant] ?? '' });
  const promises = names.map((_, variant) => findPromise(runsOfVariant(runs, variant)));
  return {
    schema: COMPARISON_SCHEMA_VERSION,
    directory: options.directory,
    ...options.outcome,
    sentence: describeResult(result).headline,
    headline: startsWithName ? verdict : capitalize(verdict),
    decision: describeDecision(result),
    setup: listLoadLines(names, runs),
    details: listDetailLines(result),
    ended: ending.type,
    precision,
    method: result.method,
    unit: result.unit,
    disturbed: report.disturbed.map(({ run: { variant, pair, directory } }) => ({
      variant: names[variant] ?? '',
      pair,
      directory,
    })),
    variants: names.map((name, variant) => ({
      name,
      ...countViolations(runs, variant),
      operations: sumOperations(runsOfVariant(runs, variant)),
      failsMoreOften: failsMoreOften(
        runsOfVariant(runs, variant),
        runsOfVariant(runs, 1 - variant),
      ),
      programs: listTestedPrograms(runsOfVariant(runs, variant)),
      weakerPromises: listWeakerPromises(promises[variant], promises[1 - variant]),
    })),
    primary: buildMetricDocument(result, report.primary),
    others: report.others.map((one) => ({
      ...buildMetricDocument(result, one),
      isSignificant: one.isSignificant,
      hasEnoughPairs: one.hasEnoughPairs,
    })),
    ...(tradeOff && {
      tradeOff: { better: tradeOff.better.map(nameOf), worse: tradeOff.worse.map(nameOf) },
    }),
    worse: listOtherWorseMetrics(result).map(nameOf),
    coverage: findTypicalCoverage(runs) ?? null,
    ...(confirmation && { confirmation: { ...confirmation, runs: confirmation.runs.map(toJson) } }),
    runs: runs.map(toJson),
  };
}

function buildMetricDocument(
  result: ComparisonResult,
  one: MetricComparison,
): MetricComparisonJson {
  const { name: metric, of: _, ...definition } = one.metric;
  const { pairs, ratio, low, high } = one.comparison;
  const answer = findDisqualifiedWinner(result, one) ? 'cannot tell' : classifyComparison(one);
  const { medians, estimates, isAbsolute, doubt } = one;
  return {
    metric,
    ...definition,
    answer,
    medians,
    estimates,
    isAbsolute,
    pairs,
    ratio,
    low,
    high,
    ...(doubt && { doubt }),
  };
}
