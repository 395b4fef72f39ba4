import { Cursor, type Table } from '../history/table.ts';
import { NONE } from './numbering.ts';

/**
 * Finds two acquires whose fencing tokens are equal or contradict their real-time order.
 *
 * SAFETY: tokens strictly increase in every legal order, and an acquire that returned before
 * another was invoked precedes it in every legal order. No other operation can change that.
 *
 * @returns the rows of both acquires, or undefined if there is no such pair
 */
export function brokenOrder(table: Table): readonly number[] | undefined {
  const cursor = new Cursor(table.columns);
  const holders = new Map<number, number>();
  /**
   * For each row: the acquire with the greatest token among those completed before its invocation.
   */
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
