import { sliceColumns } from '../history/by-key.ts';
import { Cursor, eraseOutcome, NEVER, Table } from '../history/table.ts';
import { lowerBound } from '../lower-bound.ts';
import type { Model } from '../models/model.ts';

/**
 * Returns the history before the rank `end`. Operations that complete later are pending, and
 * pending reads are omitted.
 */
export function takeHistoryPrefix(table: Table, end: number, model: Model): Table {
  const { return: returns } = table;
  const size = lowerBound(table.invoke, (rank) => rank < end);
  const pending: number[] = [];
  for (let row = 0; row < size; row++) if ((returns[row] as number) >= end) pending.push(row);
  const cursor = new Cursor(table.columns);
  const reads = pending.filter((row) => model.isReadOnly(cursor.at(row)));
  if (reads.length === 0) return takeLeadingRows(table, { size, end }, pending);
  const rows = new Int32Array(size - reads.length);
  for (let row = 0, omitted = 0; row < size; row++) {
    if (omitted < reads.length && row === reads[omitted]) omitted++;
    else rows[row - omitted] = row;
  }
  return table.select(rows, (row) => returns[row] !== NEVER && (returns[row] as number) >= end);
}

/** No row is omitted, so the events keep their ranks, and only the outcomes need a copy. */
function takeLeadingRows(
  table: Table,
  { size, end }: { readonly size: number; readonly end: number },
  pending: readonly number[],
): Table {
  const leading = sliceColumns(table.columns, 0, size);
  const columns = {
    ...leading,
    return: leading.return.slice(),
    returnTime: leading.returnTime.slice(),
    output: leading.output.slice(),
    applied: leading.applied.slice(),
    servedBy: leading.servedBy.slice(),
    isRedirected: leading.isRedirected.slice(),
  };
  const returns = table.return.slice(0, size);
  for (const row of pending) {
    if (returns[row] !== NEVER) eraseOutcome(columns, row);
    returns[row] = NEVER;
  }
  return new Table(columns, undefined, {
    events: table.events.subarray(0, end),
    invoke: table.invoke.subarray(0, size),
    return: returns,
  });
}
