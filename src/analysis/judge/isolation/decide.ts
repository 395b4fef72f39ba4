import { setImmediate } from 'node:timers/promises';
import type { IsolationResult } from '../../../../checker/index.ts';
import {
  judgeIsolationInSlices,
  type TransactionHistory,
} from '../../../../checker/transactions/index.ts';
import { notTransactionsError } from '../../histories/transactions.ts';
import { type AnalysisBudget, YIELD_INTERVAL_NS } from '../analysis-budget.ts';
import type { IsolationRequirement } from './verdict.ts';

/** Runs a generator to completion, yielding to the event loop. The task must enforce the budget. */
export async function runCooperatively<T>(
  task: Generator<void, T>,
  { now }: AnalysisBudget,
): Promise<T> {
  for (let turnEnds = now() + YIELD_INTERVAL_NS; ;) {
    const step = task.next();
    if (step.done === true) return step.value;
    if (now() < turnEnds) continue;
    await setImmediate();
    turnEnds = now() + YIELD_INTERVAL_NS;
  }
}

/**
 * Checks the requested level, then the others. Levels not reached within the budget are unknown.
 *
 * @param name - the name of the history in messages
 * @throws UserError GONG-E391 if a value was written twice to a key
 */
export async function checkIsolationLevels(
  name: string,
  history: TransactionHistory,
  { isolation, allow }: IsolationRequirement,
  allowance: AnalysisBudget,
  isVerified = true,
): Promise<{ readonly result: IsolationResult; readonly verifyNs: number }> {
  const { now, memoryBytesMax } = allowance;
  let decided: number | undefined;
  const task = judgeIsolationInSlices(history, isolation, {
    allow,
    isVerified,
    memoryBytesMax,
    isOver: () => allowance.findStopReason() !== undefined,
    onDecided: () => void (decided = now()),
  });
  const result = await runCooperatively(task, allowance);
  if ('message' in result) throw notTransactionsError(name, result);
  return { result, verifyNs: decided === undefined ? 0 : now() - decided };
}
