import type { ExplanationOf, StateTrace } from '../../checker/index.ts';
import type { NonLinearizableKeyReport, ReportedOperation } from './verdict.ts';

/**
 * The explanation of a failed key, stored as `verdict.failures[].explanation`. The result that no
 * order allows is that of `couldNotPlace`. All states are text, so a report needs no model.
 */
export type ReportedExplanation = ExplanationOf<ReportedOperation>;

/** An operation in `verdict.failures[].trace`. */
export type TracedOperation = Pick<ReportedOperation, 'id' | 'line'> & { readonly label: string };

/** The states for a timeline, stored as `verdict.failures[].trace`. */
export type ReportedTrace = StateTrace<TracedOperation>;

/** Rates how much a failed key explains. Higher is better. */
export function rateExplanation({ explanation }: NonLinearizableKeyReport): number {
  if (explanation === undefined) return 0;
  const { clue, changes, omittedChanges } = explanation;
  const count = changes.length + omittedChanges;
  const brevity = 1 / (1 + Math.max(0, count - 2) + (count === 0 ? 2 : 0));
  if (clue === null) return brevity;
  return brevity + (clue.type === 'conflict' ? 2 : clue.overlapping.length > 0 ? 2 : 1);
}
