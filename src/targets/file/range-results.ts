import type { RangeBounds, RangeRow } from '../../contracts/transaction-steps.ts';
import { belongsInRange } from '../range-keys.ts';
import { interpretReadStep, type ReadContext } from './read-results.ts';

/**
 * Validates the rows that a client returned for a range. As with other reads, a wrong row is a
 * mistake of the client until it has returned a written value, and evidence from then on.
 *
 * @param position - the number of the micro-operation, from 1
 */
export function interpretRangeRows(
  position: number,
  [from, to]: RangeBounds,
  rows: unknown,
  context: ReadContext,
  bad: (why: string) => Error,
): readonly RangeRow[] {
  const where = `in micro-operation ${position}`;
  if (!Array.isArray(rows) || !rows.every(isPair))
    throw bad(`must have a list of [key, value] ${where}; use [] for an empty range`);
  const isProven = context.written.hasReturnedWrittenValue('range');
  const seen = new Set<string>();
  return rows.map(([key, value]): RangeRow => {
    // A client that includes the end is right about most ranges, so no earlier result clears it.
    if (key === to)
      throw bad(
        `has the key ${JSON.stringify(to)} ${where}, but a range excludes its end; if the client asks for that, the store's scan is wrong`,
      );
    if (!isProven && (!belongsInRange(key, [from, to]) || seen.has(key)))
      throw bad(`must have each key of the range at most once ${where}, and no other key`);
    seen.add(key);
    return [key, interpretReadStep(position, value, context, bad, 'range')];
  });
}

function isPair(row: unknown): row is readonly [string, unknown] {
  return Array.isArray(row) && row.length === 2 && typeof row[0] === 'string';
}
