import { setImmediate } from 'node:timers/promises';
import type {
  IsolationLevel,
  IsolationResult,
  TransactionHistory,
} from '../../../../checker/index.ts';
import { decideIsolation } from '../../../../checker/transactions/index.ts';
import { noTransactions } from '../../histories/transactions.ts';
import { MILLISECOND } from '../../../lib/duration.ts';
import type { Allowance } from '../allowance.ts';

/** The event loop runs at this interval, so that signals are handled. */
const TURN_NS = 20 * MILLISECOND;

/** Runs a computation to its end. It must end by itself when the allowance is exhausted. */
export async function inTurns<T>(task: Generator<void, T>, { now }: Allowance): Promise<T> {
  for (let turnEnds = now() + TURN_NS; ;) {
    const step = task.next();
    if (step.done === true) return step.value;
    if (now() < turnEnds) continue;
    await setImmediate();
    turnEnds = now() + TURN_NS;
  }
}

/**
 * Checks one level first, and then the others. Levels that the allowance does not reach are unknown.
 *
 * @param name - of the history in messages
 * @throws UserError GONG-E391 if a value was written twice to a key
 */
export async function decideLevels(
  name: string,
  history: TransactionHistory,
  isolation: IsolationLevel,
  allowance: Allowance,
  isVerified = true,
): Promise<{ readonly result: IsolationResult; readonly verifyNs: number }> {
  const { now, memoryBytesMax } = allowance;
  let decided: number | undefined;
  const task = decideIsolation(history, isolation, {
    isVerified,
    memoryBytesMax,
    isOver: () => allowance.exhaustion() !== undefined,
    onDecided: () => void (decided = now()),
  });
  const result = await inTurns(task, allowance);
  if ('message' in result) throw noTransactions(name, result);
  return { result, verifyNs: decided === undefined ? 0 : now() - decided };
}
