import { summarizeErrors } from '../../analysis/statistics/operation-counts.ts';
import { assertNever } from '../../lib/assert.ts';
import { type Answer, answerOf, describeAnswer } from './answer.ts';
import {
  type ComparisonReport,
  type MeasuredRun,
  type MetricComparison,
  programsOf,
  runsOfVariant,
} from './comparison-report.ts';
import { correctnessOf, describeCorrectness } from './correctness.ts';
import { describeHigherErrorRate, findDisqualification } from './disqualify.ts';
import { failsMoreOften, sumOperations } from './error-rate.ts';

/** Why no more runs are done. */
export type Ending =
  /** The difference is known. */
  | { readonly type: 'known' }
  /** The difference is so small, or runs are so different, that more of them are not worth their time. */
  | { readonly type: 'too-many' }
  | { readonly type: 'time'; readonly maxTime: string }
  | { readonly type: 'interrupted' }
  /** There are no more: they were done before. */
  | { readonly type: 'all-read' }
  /** Runs of this variant fail. */
  | { readonly type: 'failed'; readonly variant: number };

/** A comparison that is over. */
export interface ComparisonResult {
  /** Of what is compared against, and of what is compared. */
  readonly names: readonly [string, string];
  readonly runs: readonly MeasuredRun[];
  readonly report: ComparisonReport;
  readonly precision: number;
  readonly ending: Ending;
  /** How long a pair took; undefined where none was done. */
  readonly pairNs: number | undefined;
}

/** The answer, why the comparison ended, and details of the runs: a sentence each. */
export function describeResult(result: ComparisonResult): {
  readonly headline: string;
  readonly ending: string;
  readonly correctness: readonly string[];
  readonly errors: readonly string[];
  readonly programs: readonly string[];
} {
  const { names, runs } = result;
  const [base, other] = names;
  const perVariant = (describe: (variant: number) => string | undefined): readonly string[] =>
    names.flatMap((name, variant) => {
      const text = describe(variant);
      return text === undefined || text === '' ? [] : [`${name}: ${text}`];
    });
  const programs = programsOf(runs);
  return {
    headline: `${other} against ${base}: ${describeVerdict(result)}`,
    ending: describeEnding(result),
    correctness: perVariant((variant) => describeCorrectness(correctnessOf(runs, variant))),
    errors: perVariant((variant) => summarizeErrors(sumOperations(runsOfVariant(runs, variant)))),
    programs: (programs.length > 1
      ? perVariant((variant) => programsOf(runsOfVariant(runs, variant)).join('; '))
      : programs
    ).map((program) => `tested ${program}`),
  };
}

/** The answer in words. It takes disqualifications and error rates into account. */
export function describeVerdict(result: ComparisonResult): string {
  const { names, report, pairNs } = result;
  const { primary } = report;
  const veto = findVeto(result, primary);
  if (veto !== undefined) {
    return `${names[veto.variant]} leads in ${primary.metric.title}, but is disqualified: ${veto.why}`;
  }
  const errors = answerOf(primary) === 'worse' ? undefined : describeErrorRegression(result);
  return errors === undefined ? describeAnswer(primary, pairNs) : `worse: ${errors}`;
}

/** Fewer runs do not show how much an error rate scatters. */
const RUNS_MIN = 3;

/** `operations fail more often (60 % against 0 %)`, if that holds of the second variant. */
export function describeErrorRegression({ runs }: ComparisonResult): string | undefined {
  const [base, other] = [runsOfVariant(runs, 0), runsOfVariant(runs, 1)];
  if (Math.min(base.length, other.length) < RUNS_MIN || !failsMoreOften(other, base))
    return undefined;
  return `operations ${describeHigherErrorRate(other, base)}`;
}

/** The variant that leads in this metric but is disqualified, if there is one. */
export function findVeto(
  { runs }: ComparisonResult,
  one: MetricComparison,
): { readonly variant: 0 | 1; readonly why: string } | undefined {
  const answer = answerOf(one);
  if (answer !== 'better' && answer !== 'worse') return undefined;
  const variant = answer === 'better' ? 1 : 0;
  const why = findDisqualification(runsOfVariant(runs, variant), [
    runsOfVariant(runs, 1 - variant),
  ]);
  return why === undefined ? undefined : { variant, why };
}

/** The answer for one metric. The lead of a disqualified variant decides nothing. */
export function finalAnswer(result: ComparisonResult, one: MetricComparison): Answer {
  return findVeto(result, one) === undefined ? answerOf(one) : 'cannot tell';
}

function describeEnding({ ending, report, precision, names }: ComparisonResult): string {
  const { pairs } = report.primary.comparison;
  const counted = `${pairs} ${pairs === 1 ? 'pair' : 'pairs'} of runs`;
  switch (ending.type) {
    case 'known':
      return `known well enough after ${counted} (--precision ${100 * precision}%)`;
    case 'too-many':
      return `${counted}, and still unknown: try a greater --precision, or longer runs`;
    case 'time':
      return `the time was up after ${counted} (--max-time ${ending.maxTime})`;
    case 'interrupted':
      return `interrupted after ${counted}`;
    case 'all-read':
      return pairs === 1 ? 'one run of each: more of them are needed' : `${counted} were there`;
    case 'failed':
      return `${names[ending.variant] ?? ''} does not run: ended after ${counted}`;
    default:
      return assertNever(ending);
  }
}
