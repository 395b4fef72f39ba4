import { assert } from '../../assert.ts';
import type { Step } from '../anomaly.ts';
import type { CheckContext } from '../context.ts';
import type { CycleEdge } from '../cycles.ts';
import { READ_WRITE, REAL_TIME_EDGE, SESSION_EDGE, WRITE_READ } from '../edges.ts';
import { WRITE_VERSION_MARKER, writtenOrLastReadValue } from '../history.ts';
import { forEachOperationInTxn } from '../operations.ts';
import { mayMissWrites } from '../ranges.ts';
import type { Task } from '../task.ts';
import type { AppendOrders } from './orders.ts';

/** Finds the operations that cause an edge, in time linear in the size of its two transactions. */
export function* resolveListEdge(
  context: CheckContext,
  orders: AppendOrders,
  link: CycleEdge,
): Task<Step> {
  const { from, to, kind } = link;
  if (kind === SESSION_EDGE) return { type: 'session', from, to };
  if (kind === REAL_TIME_EDGE) return { type: 'real-time', from, to };
  const { history } = context;
  const valueOf = (row: number): number => writtenOrLastReadValue(history, row) as number;
  if (kind === WRITE_READ) {
    const append = yield* findAppendReadByTarget(context, orders, link);
    assert(append >= 0, 'no read causes this write-read dependency');
    const key = history.key[append] as number;
    return { type: 'write-read', from, to, key, before: valueOf(append) };
  }
  const [first, second] = yield* findOverwritingAppend(context, orders, link);
  const step = { from, to, key: history.key[first] as number, after: valueOf(second) };
  return kind === READ_WRITE
    ? { type: 'read-write', ...step }
    : { type: 'write-write', ...step, before: valueOf(first) };
}

/** Returns the first append of `from` with which a read of `to` ends. */
function* findAppendReadByTarget(
  { history, meter }: CheckContext,
  { begin, order, owner, position }: AppendOrders,
  { from, to }: CycleEdge,
): Task<number> {
  let first = -1;
  yield* forEachOperationInTxn(history, to, meter, (row) => {
    const seen = position[row] as number;
    if (history.version[row] === WRITE_VERSION_MARKER || seen <= 0) return;
    const append = order[(begin[history.key[row] as number] as number) + seen - 1] as number;
    if (owner[append] === from && (first < 0 || append < first)) first = append;
  });
  return first;
}

/** Returns the first read or append of `from` that an append of `to` follows, and that append. */
function* findOverwritingAppend(
  { history, meter }: CheckContext,
  { position }: AppendOrders,
  { from, to, kind }: CycleEdge,
): Task<readonly [number, number]> {
  const { key, version } = history;
  // An unread append comes after all others.
  const rankOf = (append: number): number =>
    position[append] === -1 ? Infinity : (position[append] as number);
  const lastRanks = new Map<number, number>();
  yield* forEachOperationInTxn(history, to, meter, (row) => {
    if (version[row] !== WRITE_VERSION_MARKER) return;
    const written = key[row] as number;
    lastRanks.set(written, Math.max(rankOf(row), lastRanks.get(written) ?? -1));
  });
  let [first, second] = [-1, -1];
  yield* forEachOperationInTxn(history, from, meter, (row) => {
    const at = position[row] as number;
    if (first >= 0 || at < 0 || (version[row] === WRITE_VERSION_MARKER) === (kind === READ_WRITE))
      return;
    if ((lastRanks.get(key[row] as number) ?? -1) >= at && !mayMissWrites(history, row))
      first = row;
  });
  assert(first >= 0, `no pair of operations causes this dependency edge (kind ${kind})`);
  yield* forEachOperationInTxn(history, to, meter, (row) => {
    if (second >= 0 || version[row] !== WRITE_VERSION_MARKER || key[row] !== key[first]) return;
    if (rankOf(row) >= (position[first] as number)) second = row;
  });
  return [first, second];
}
