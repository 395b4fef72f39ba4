import {
  WRITE_VERSION_MARKER,
  COMMITTED,
  type TransactionHistory,
  writtenOrLastReadValue,
} from '../history.ts';
import { mayMissWrites } from '../ranges.ts';
import type { TopologicalSchedule } from '../search/schedule.ts';
import type { WorkMeter, Task } from '../task.ts';
import type { RegisterObservations } from './observations.ts';

const NO_ENTRY = -1;

/**
 * Verifies a schedule by executing it. Each transaction must read the values that were committed
 * when it started, and no other transaction may write its keys until it commits.
 */
export function* verifyScheduleByReplay(
  history: TransactionHistory,
  { happened, initialValueOf }: RegisterObservations,
  schedule: TopologicalSchedule,
  meter: WorkMeter,
): Task<boolean> {
  const { begin, end, key: keys, outcome, version } = history;
  // For each key: the row of the committed write, the lock holder, and the row of its write.
  const committed = new Int32Array(history.keys).fill(NO_ENTRY);
  const holder = new Int32Array(history.keys).fill(NO_ENTRY);
  const pending = new Int32Array(history.keys);
  const execute = (transaction: number, row: number): boolean => {
    const key = keys[row] as number;
    if (version[row] === WRITE_VERSION_MARKER) {
      if (holder[key] !== NO_ENTRY && holder[key] !== transaction) return false;
      holder[key] = transaction;
      pending[key] = row;
      return true;
    }
    if (outcome[transaction] !== COMMITTED || mayMissWrites(history, row)) return true;
    const write = (holder[key] === transaction ? pending : committed)[key] as number;
    return (
      writtenOrLastReadValue(history, row) ===
      (write === NO_ENTRY ? initialValueOf(key) : writtenOrLastReadValue(history, write))
    );
  };
  for (let position = 0; position < schedule.positionCount; position++) {
    if (meter.chargeSteps(2)) yield;
    const transaction = schedule.transactionAt(position);
    if (happened[transaction] !== 1) continue;
    const [first, last] = [begin[transaction] as number, end[transaction] as number];
    if (schedule.startPositionOf(transaction) === position) {
      for (let row = first; row < last; row++) {
        if (!execute(transaction, row)) return false;
        if (meter.chargeSteps(6)) yield;
      }
    }
    if (schedule.commitPositionOf(transaction) !== position) continue;
    for (let row = first; row < last; row++) {
      if (version[row] !== WRITE_VERSION_MARKER) continue;
      committed[keys[row] as number] = row;
      holder[keys[row] as number] = NO_ENTRY;
    }
  }
  return true;
}
