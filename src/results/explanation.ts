import type { ExplanationOf, StateTrace } from '../../checker/index.ts';
import type { NonLinearizableKeyReport, ReportedOperation } from './verdict.ts';

/**
 * The explanation of a failed key, stored as `verdict.failures[].explanation`. The result that no
 * order allows is that of `couldNotPlace`. All states are text, so a report needs no model.
 */
export type ReportedExplanation = ExplanationOf<ReportedOperation>;

/** An operation in `verdict.failures[].trace`. */
export interface TracedOperation extends Pick<
  ReportedOperation,
  'id' | 'line' | 'process' | 'processName'
> {
  readonly label: string;
  /** The position of the completion; null if the outcome is unknown. */
  readonly returnIndex: number | null;
}

/** The states for a timeline, stored as `verdict.failures[].trace`. */
export type ReportedTrace = StateTrace<TracedOperation>;

/**
 * Rates how much a failed key explains, as an integer from 0 to 300. A clue counts most, above all
 * one that names overlapping operations, and then a short list of changes.
 */
export function rateExplanation({ explanation }: NonLinearizableKeyReport): number {
  if (explanation === undefined) return 0;
  const { clue, changes, omittedChanges } = explanation;
  const count = changes.length + omittedChanges;
  const brevity = Math.ceil(100 / (count === 0 ? 3 : Math.max(1, count - 1)));
  if (clue === null) return brevity;
  return brevity + (clue.type === 'conflict' || clue.overlapping.length > 0 ? 200 : 100);
}
