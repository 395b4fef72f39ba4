import type { TransactionHistory } from './history.ts';
import { HEAVY_STEP_COST, type WorkMeter, type Task } from './task.ts';

/** The number of operations that are visited between two reports to the meter. */
const OPERATIONS_PER_YIELD_CHECK = 64;

/** Visits the operations of all transactions in order. It may yield within a large transaction. */
export function* forEachOperation(
  { size, begin, end }: TransactionHistory,
  meter: WorkMeter,
  cost: number,
  visit: (transaction: number, row: number) => void,
): Task {
  let transaction = 0;
  let done = 0;
  const visitBatch = (): boolean => {
    for (let left = OPERATIONS_PER_YIELD_CHECK; left > 0 && transaction < size; left--) {
      const row = (begin[transaction] as number) + done++;
      if (row < (end[transaction] as number)) visit(transaction, row);
      if (row + 1 < (end[transaction] as number)) continue;
      transaction++;
      done = 0;
    }
    return transaction < size;
  };
  while (visitBatch()) {
    if (meter.chargeSteps(cost * OPERATIONS_PER_YIELD_CHECK)) yield;
  }
}

/** Visits the operations of one transaction in order. */
export function forEachOperationInTxn(
  { begin, end }: TransactionHistory,
  transaction: number,
  meter: WorkMeter,
  visit: (row: number) => void,
): Task {
  const first = begin[transaction] as number;
  return meter.forEach((end[transaction] as number) - first, HEAVY_STEP_COST, (i) =>
    visit(first + i),
  );
}
