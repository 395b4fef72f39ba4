import type { ShownState } from '../../../checker/index.ts';
import { plural } from '../../lib/text.ts';
import { describeClue } from '../../results/explanation.ts';
import { labelOperation } from '../../results/operation-text.ts';
import type {
  NonLinearizableKeyReport,
  ReportedExplanation,
  ReportedOperation,
} from '../../results/verdict.ts';
import { formatTable } from './table.ts';

/** One row of an explanation. Terminals, pages and assertions show the same rows. */
export interface ExplanationRow {
  readonly role: 'before' | 'change' | 'omitted' | 'impossible' | 'possible' | 'clue';
  /** Empty if the row continues the previous one. */
  readonly label: string;
  /** The operation of the row. Its line number precedes `text`. */
  readonly operation?: ReportedOperation;
  readonly text: string;
  /** The state after a change and the operations that it overlaps, or the model's rejection. */
  readonly note?: string;
}

type ExplainedKey = Pick<NonLinearizableKeyReport, 'explanation' | 'couldNotPlace' | 'key'>;

/**
 * Returns no rows for a key without an explanation. The texts contain users' values unescaped.
 *
 * @param noun - the word for a position in the history
 */
export function listExplanationRows(
  failure: ExplainedKey,
  noun: string = 'line',
): readonly ExplanationRow[] {
  const { explanation, couldNotPlace: operation, key } = failure;
  if (explanation === undefined) return [];
  const { before, omittedChanges, possibleResults, hasMoreResults, rejection, clue } = explanation;
  const rows: ExplanationRow[] = [
    { role: 'before', label: 'state before', text: before },
    ...listChangeRows(explanation, failure, noun),
  ];
  const rest = explanation.changes.reduce((sum, one) => sum - one.omittedBefore, omittedChanges);
  if (rest > 0)
    rows.push({
      role: 'omitted',
      label: '',
      text: `… and at least ${plural(rest, 'more change')}`,
    });
  // The rejection of a short value would only repeat one of the possible results.
  const hasDetail =
    rejection !== null && (possibleResults.length === 0 || possibleResults.some(isLong));
  const text = labelOperation(operation, key);
  rows.push({
    role: 'impossible',
    label: 'impossible',
    operation,
    text,
    ...(hasDetail && { note: rejection }),
  });
  if (possibleResults.length > 0) {
    const shown = possibleResults.slice(
      0,
      possibleResults.some(isLong) ? LONG_RESULTS_MAX : undefined,
    );
    const hasMore = hasMoreResults || shown.length < possibleResults.length;
    const results = [...shown, ...(hasMore ? ['…'] : [])].join(' or ');
    rows.push({ role: 'possible', label: 'possible', text: results });
  }
  if (clue !== null)
    rows.push({ role: 'clue', label: 'clue', text: describeClue(clue, key, noun) });
  return rows;
}

/** Aligns the rows of an explanation for a terminal. The lines are not escaped. */
export function formatExplanationRows(
  rows: readonly ExplanationRow[],
  noun: string = 'line',
): readonly string[] {
  const listed = rows.filter(({ operation }) => operation !== undefined);
  const hasNodes = new Set(listed.map(({ operation }) => operation?.node)).size > 1;
  const cells = formatTable(
    listed.map(({ operation, text }) => [
      `${noun} ${operation?.line}`,
      hasNodes && operation?.node ? `${text}, on ${operation.node}` : text,
    ]),
  );
  const width = Math.max(
    0,
    ...cells.map(({ length }) => (length > ALIGNED_LENGTH_MAX ? 0 : length)),
  );
  return formatTable(
    rows.map((row) => {
      const text = cells[listed.indexOf(row)] ?? row.text;
      return [row.label, row.note === undefined ? text : `${text.padEnd(width)}  (${row.note})`];
    }),
  );
}

/** A longer operation does not move the notes of the others. */
const ALIGNED_LENGTH_MAX = 50;
const LONG_RESULTS_MAX = 2;
const OVERLAPS_LISTED_MAX = 3;
const SHORT_VALUE_LENGTH_MAX = 24;

function isLong(value: string): boolean {
  return value.length > SHORT_VALUE_LENGTH_MAX;
}

function listChangeRows(
  { changes }: ReportedExplanation,
  { couldNotPlace, key }: ExplainedKey,
  noun: string,
): readonly ExplanationRow[] {
  const all = [
    ...new Map(
      [...changes.map(({ operation }) => operation), couldNotPlace].map((one) => [one.id, one]),
    ).values(),
  ];
  const rows = changes.flatMap(
    ({ operation, omittedBefore, after, overlaps }): ExplanationRow[] => {
      const others = all.filter(({ id }) => overlaps.includes(id));
      const overlap =
        others.length > OVERLAPS_LISTED_MAX
          ? `overlaps ${others.length} of these`
          : `overlaps ${formatPositions(others, noun)}`;
      const unplaced =
        operation.id === couldNotPlace.id
          ? 'fits here only with another result'
          : 'not yet applied';
      const notes = [
        after === null ? unplaced : describeNewState(after),
        ...(others.length === 0 ? [] : [overlap]),
      ];
      const text = labelOperation(operation, key);
      const row = { role: 'change', label: '', operation, text, note: notes.join('; ') } as const;
      if (omittedBefore === 0) return [row];
      return [
        { role: 'omitted', label: '', text: `… ${plural(omittedBefore, 'other change')}` },
        row,
      ];
    },
  );
  return rows.map((row, i) => (i === 0 ? { ...row, label: 'changes' } : row));
}

function describeNewState({ text, change }: ShownState): string {
  return change ?? `state ${text}`;
}

function formatPositions(operations: readonly ReportedOperation[], noun: string): string {
  const lines = operations.map(({ line }) => line).toSorted((a, b) => a - b);
  return `${noun}${lines.length === 1 ? '' : 's'} ${lines.join(', ')}`;
}
