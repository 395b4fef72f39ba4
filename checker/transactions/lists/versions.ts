import type { CheckContext } from '../context.ts';
import { forEachOperation } from '../operations.ts';
import { mayMissWrites } from '../ranges.ts';
import { HEAVY_STEP_COST, type Task } from '../task.ts';
import { extendKnownOrder, type KeyVersions } from '../tolerance/version-orders.ts';
import type { AppendOrders } from './orders.ts';

/** Returns the versions of each list: one per append that was read, and one per later writer. */
export function* collectListVersions(
  { history, meter }: CheckContext,
  { begin, order, owner, position, unread }: AppendOrders,
): Task<readonly KeyVersions[]> {
  const versionOf = (writer: number) => ({ writer, readers: [] as number[] });
  const writersOf = (rows: Iterable<number>) => Array.from(rows, (row) => owner[row] as number);
  const known: ReturnType<typeof versionOf>[][] = [];
  const keys: KeyVersions[] = [];
  yield* meter.forEach(history.keys, HEAVY_STEP_COST, (key) => {
    const read = [-1, ...writersOf(order.subarray(begin[key], begin[key + 1]))].map(versionOf);
    const later = [...new Set(writersOf(unread.get(key) ?? []))].map(versionOf);
    meter.steps += HEAVY_STEP_COST * (read.length + later.length);
    known.push(read);
    keys.push(extendKnownOrder(read, later));
  });
  yield* forEachOperation(history, meter, 3, (transaction, row) => {
    if ((history.version[row] as number) < 0 || mayMissWrites(history, row)) return;
    const seen = known[history.key[row] as number]?.[position[row] as number];
    if (seen !== undefined && seen.writer !== transaction) seen.readers.push(transaction);
  });
  return keys;
}
