import type { Clue, ExplanationOf, StateTrace } from '../../checker/index.ts';
import { labelOperation } from './operation-text.ts';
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

/** @param noun - the word for a position in the history */
export function describeClue(
  clue: Clue<ReportedOperation>,
  key: string | null,
  noun: string,
): string {
  const name = (one: ReportedOperation): string =>
    `${noun} ${one.line} (${labelOperation(one, key)})`;
  if (clue.type === 'conflict') {
    const names = clue.operations.map(name).join(' and ');
    return `${names} overlapped; each is legal in state ${clue.state}, but not after the other`;
  }
  const { operation, overlapping } = clue;
  const overlap =
    overlapping.length === 0 ? '' : `; it overlapped ${overlapping.map(name).join(', ')}`;
  return `the result would be legal if ${name(operation)} had no effect${overlap}`;
}

/** States the impossible result and its clue in one line; undefined without a clue. */
export function summarizeExplanation({
  key,
  couldNotPlace: { line, description },
  explanation,
}: NonLinearizableKeyReport): string | undefined {
  if (!explanation?.clue) return undefined;
  return `line ${line} (${description}) is impossible: ${describeClue(explanation.clue, key, 'line')}`;
}
