import { decideAnswer, describeAnswer } from './answer.ts';
import {
  type ComparisonResult,
  describeErrorRegression,
  findDisqualifiedLeader,
} from './result.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import { decideOutcome, type FailureReason, type SetOutcome } from '../outcome/outcome.ts';

/**
 * Decides the exit code of a comparison: 4 if the second variant is worse or fails more often, 2 if
 * the result is inconclusive, or a more severe exit code of a run.
 *
 * @param problems - additional reasons to fail, such as an interruption
 */
export function decideComparison(
  result: ComparisonResult,
  problems: readonly FailureReason[],
): SetOutcome {
  const { runs, names } = result;
  return decideOutcome(
    runs.map((run) => ({ ...run, subject: names[run.variant] ?? '' })),
    [...problems, ...reasonsOfAnswer(result)],
  );
}

function reasonsOfAnswer(result: ComparisonResult): readonly FailureReason[] {
  const { report, names } = result;
  const answer = decideAnswer(report.primary);
  const text = describeAnswer(report.primary);
  const regression = (why: string): FailureReason => ({
    exit: EXIT.regression,
    subject: names[1],
    text: why,
  });
  const errors = describeErrorRegression(result);
  // A higher error rate decides the comparison, whatever the metric shows.
  if (errors !== undefined) return [errors, ...(answer === 'worse' ? [text] : [])].map(regression);
  if (answer === 'cannot tell') return [{ exit: EXIT.unknown, subject: null, text }];
  if (answer !== 'worse') return [];
  const veto = findDisqualifiedLeader(result, report.primary);
  if (veto === undefined) return [regression(text)];
  // The first variant may be faster only because of the defect that disqualifies it.
  const doubt = `its ${report.primary.metric.title} is not a fair reference: ${veto.why}`;
  return [{ exit: EXIT.unknown, subject: names[0], text: doubt }];
}
