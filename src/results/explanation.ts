import type { Clue } from '../../checker/index.ts';
import { labelOperation } from './operation-text.ts';
import type { NonLinearizableKeyReport, ReportedOperation } from './verdict.ts';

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
