import { Cursor, type Table } from '../history/table.ts';
import { NONE } from './numbering.ts';

/**
 * Finds two acquires whose fencing tokens contradict their order: the later one did not get a
 * greater token, or both got the same.
 *
 * SAFETY: tokens grow strictly in every legal order, and an acquire that returned before another
 * was invoked comes first in each of them. No other operation can change that.
 *
 * @returns the rows of both; undefined when there are none
 */
export function brokenOrder(table: Table): readonly number[] | undefined {
  const cursor = new Cursor(table.columns);
  const holders = new Map<number, number>();
  /** For each row: of the acquires completed before it began, the one with the greatest token. */
  const before = new Int32Array(table.size).fill(NONE);
  let [greatest, its] = [-Infinity, NONE];
  for (const event of table.events) {
    const row = event >>> 1;
    if ((event & 1) === 0) {
      before[row] = its;
      continue;
    }
    const { f, applied, output } = cursor.at(row);
    if (f !== 'acquire' || !applied) continue;
    const token = Number(output);
    const same = holders.get(token);
    if (same !== undefined) return [same, row];
    const earlier = before[row] as number;
    if (earlier !== NONE && Number(cursor.at(earlier).output) > token) return [earlier, row];
    holders.set(token, row);
    if (token > greatest) [greatest, its] = [token, row];
  }
  return undefined;
}
