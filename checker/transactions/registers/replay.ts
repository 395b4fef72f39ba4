import { COMMITTED, operationsIn, type TransactionHistory } from '../history.ts';
import type { Schedule } from '../search/schedule.ts';

/**
 * Runs the transactions in the order that the search found. Each must read what was committed when
 * it began, and nobody else may write its keys until it commits.
 */
export function replays(
  history: TransactionHistory,
  happened: Uint8Array,
  schedule: Schedule,
): boolean {
  const timeOf = (event: number): number =>
    event % 2 === 0 ? schedule.beginOf(event >> 1) : schedule.commitOf(event >> 1) + 0.5;
  const events = Array.from({ length: 2 * history.size }, (_, event) => event)
    .filter((event) => happened[event >> 1] === 1)
    .toSorted((a, b) => timeOf(a) - timeOf(b));
  const committed = new Map<number, number | undefined>();
  const locks = new Map<number, { readonly owner: number; readonly value: number | undefined }>();
  return events.every((event) => {
    const owner = event >> 1;
    return operationsIn(history, owner).every(({ isWrite, key, value }) => {
      const lock = locks.get(key);
      const isOwn = lock?.owner === owner;
      if (event % 2 === 1) {
        if (isWrite) committed.set(key, value);
        if (isOwn) locks.delete(key);
        return true;
      }
      if (isWrite) {
        locks.set(key, { owner, value });
        return lock === undefined || isOwn;
      }
      return (
        history.outcome[owner] !== COMMITTED || value === (isOwn ? lock.value : committed.get(key))
      );
    });
  });
}
