import type { OperationCounts } from '../../analysis/statistics/operation-counts.ts';
import { type ComparisonVerdict, classifyComparison } from './answer.ts';
import {
  type MeasuredRun,
  type MetricComparison,
  listTestedPrograms,
  runsOfVariant,
  type SecondaryMetricComparison,
} from './comparison-report.ts';
import { type ViolationCounts, countViolations } from './correctness.ts';
import { sumOperations } from './error-rate.ts';
import {
  type ComparisonResult,
  describeResult,
  type StopReason,
  findDisqualifiedWinner,
} from './result.ts';
import type { MetricDefinition } from './metrics.ts';
import { listDetailLines } from './text.ts';
import type { OverallOutcome } from '../outcome/outcome.ts';

export const COMPARISON_SCHEMA_VERSION = 1;

interface MetricComparisonJson {
  readonly metric: string;
  readonly title: string;
  readonly unit: MetricDefinition['unit'];
  readonly answer: ComparisonVerdict;
  readonly medians: readonly [number | null, number | null];
  readonly pairs: number;
  /** The second variant divided by the first. `low` and `high` are its confidence bounds. */
  readonly ratio: number | null;
  readonly low: number | null;
  readonly high: number | null;
}

interface VariantSummaryJson extends ViolationCounts {
  readonly name: string;
  readonly operations: OperationCounts | null;
  readonly programs: readonly string[];
}

/** The format of `--json` and `comparison.json`. Times are in nanoseconds, shares from 0 to 1. */
export interface ComparisonDocument extends OverallOutcome {
  readonly schema: typeof COMPARISON_SCHEMA_VERSION;
  readonly directory: string | null;
  readonly sentence: string;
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
  readonly runs: readonly (Omit<MeasuredRun, 'variant'> & { readonly variant: string })[];
}

export function buildComparisonDocument(
  result: ComparisonResult,
  options: { readonly directory: string | null; readonly outcome: OverallOutcome },
): ComparisonDocument {
  const { names, runs, report, precision, ending } = result;
  return {
    schema: COMPARISON_SCHEMA_VERSION,
    directory: options.directory,
    ...options.outcome,
    sentence: describeResult(result).headline,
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
      programs: listTestedPrograms(runsOfVariant(runs, variant)),
    })),
    primary: buildMetricDocument(result, report.primary),
    others: report.others.map((one) => ({
      ...buildMetricDocument(result, one),
      isSignificant: one.isSignificant,
      hasEnoughPairs: one.hasEnoughPairs,
    })),
    runs: runs.map((run) => ({ ...run, variant: names[run.variant] ?? '' })),
  };
}

function buildMetricDocument(
  result: ComparisonResult,
  one: MetricComparison,
): MetricComparisonJson {
  const { name: metric, title, unit } = one.metric;
  const { pairs, ratio, low, high } = one.comparison;
  const answer = findDisqualifiedWinner(result, one) ? 'cannot tell' : classifyComparison(one);
  return { metric, title, unit, answer, medians: one.medians, pairs, ratio, low, high };
}
