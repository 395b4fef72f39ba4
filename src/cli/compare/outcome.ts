import { answerOf, describeAnswer } from '../../compare/answer.ts';
import { runsOfVariant } from '../../compare/comparison-report.ts';
import { describeHigherErrorRate } from '../../compare/disqualify.ts';
import { failsMoreOften } from '../../compare/error-rate.ts';
import { type ComparisonResult, findVeto } from '../../compare/result.ts';
import { EXIT } from '../exit-codes.ts';
import { decideOutcome, type Reason, type SetOutcome } from '../outcome/outcome.ts';

/** Fewer runs do not show how much an error rate scatters. Such a comparison is undecided anyway. */
const RUNS_MIN = 3;

/**
 * The outcome of a comparison: 4 if the second variant is worse or fails more often, 2 if the
 * comparison is undecided, and any exit code of a run that takes precedence.
 *
 * @param problems - further reasons, such as an interruption
 */
export function decideComparison(
  result: ComparisonResult,
  problems: readonly Reason[],
): SetOutcome {
  const { runs, names } = result;
  return decideOutcome(
    runs.map((run) => ({ ...run, subject: names[run.variant] ?? '' })),
    [...problems, ...reasonsOfErrorRates(result), ...reasonsOfAnswer(result)],
  );
}

function reasonsOfErrorRates({ runs, names }: ComparisonResult): readonly Reason[] {
  const [base, other] = [runsOfVariant(runs, 0), runsOfVariant(runs, 1)];
  if (Math.min(base.length, other.length) < RUNS_MIN || !failsMoreOften(other, base)) return [];
  const text = `operations ${describeHigherErrorRate(other, base)}`;
  return [{ exit: EXIT.regression, subject: names[1], text }];
}

function reasonsOfAnswer(result: ComparisonResult): readonly Reason[] {
  const { report, names } = result;
  const answer = answerOf(report.primary);
  const text = describeAnswer(report.primary);
  if (answer === 'cannot tell') return [{ exit: EXIT.unknown, subject: null, text }];
  if (answer !== 'worse') return [];
  const regression = { exit: EXIT.regression, subject: names[1], text };
  const veto = findVeto(result, report.primary);
  if (veto === undefined) return [regression];
  // The first variant may owe its lead to what disqualifies it.
  const doubt = `its ${report.primary.metric.title} is no fair reference: ${veto.why}`;
  return [{ exit: EXIT.unknown, subject: names[0], text: doubt }];
}
