import type { CheckContext } from '../context.ts';
import { ABORTED, COMMITTED, writtenOrLastReadValue } from '../history.ts';
import type { AppendOrders } from '../lists/orders.ts';
import { forEachOperation } from '../operations.ts';
import type { RegisterObservations } from '../registers/observations.ts';
import type { Task } from '../task.ts';
import type { WriteIndex } from '../writes.ts';

/** The source of a read that returned the initial state. */
export const INITIAL_STATE = -1;
/** The source of a write, and of a read that shows no committed state of other transactions. */
export const NO_SOURCE = -2;

/** The writes that the reads of a history returned. */
export interface ReadSources {
  /** 1 for each transaction that took effect. */
  readonly happened: Uint8Array;
  /**
   * For each operation: the row of the newest write of another transaction that it returned,
   * INITIAL_STATE or NO_SOURCE.
   */
  readonly source: Int32Array;
  /** Present for lists, whose reads also show all appends before the source. */
  readonly orders?: AppendOrders;
}

export function* findRegisterSources(
  { history, meter }: CheckContext,
  writes: WriteIndex,
  { happened, initialValueOf }: RegisterObservations,
): Task<ReadSources> {
  const { key, outcome, version } = history;
  const source = new Int32Array(key.length).fill(NO_SOURCE);
  yield* forEachOperation(history, meter, 3, (reader, row) => {
    if (outcome[reader] !== COMMITTED || (version[row] as number) < 0) return;
    const value = writtenOrLastReadValue(history, row);
    const write = value === undefined ? -1 : writes.findWriteRow(key[row] as number, value);
    if (write >= 0) {
      const writer = writes.owner[write] as number;
      if (writer !== reader && outcome[writer] !== ABORTED) source[row] = write;
    } else if (value === initialValueOf(key[row] as number)) source[row] = INITIAL_STATE;
  });
  return { happened, source };
}

export function* findListSources(
  { history, meter }: CheckContext,
  orders: AppendOrders,
): Task<ReadSources> {
  const { key, outcome, version } = history;
  const { begin, happened, order, owner, position } = orders;
  const source = new Int32Array(key.length).fill(NO_SOURCE);
  yield* forEachOperation(history, meter, 2, (reader, row) => {
    const seen = position[row] as number;
    if (outcome[reader] !== COMMITTED || (version[row] as number) < 0 || seen < 0) return;
    const first = begin[key[row] as number] as number;
    let at = first + seen - 1;
    for (; at >= first && owner[order[at] as number] === reader; at--) meter.steps++;
    source[row] = at < first ? INITIAL_STATE : (order[at] as number);
  });
  return { happened, source, orders };
}

/** Returns the write that a read shows before the given one: the previous element of a list. */
export function findEarlierShownWrite({ orders }: ReadSources, key: number, write: number): number {
  const position = orders?.position[write] ?? 0;
  return orders === undefined || position === 0
    ? INITIAL_STATE
    : (orders.order[(orders.begin[key] as number) + position - 1] as number);
}
