import type { Json } from './history/history.ts';
import { canonicalJson, isArray } from './history/json.ts';
import { some } from './iterables.ts';

/** One micro-operation in Elle's notation: `["r", key, result]` or `["append", key, value]`. */
export type RecordedTxnStep =
  | readonly [verb: string, key: Json]
  | readonly [verb: string, key: Json, value: Json];

export const READ_STEP_NAMES: readonly Json[] = ['r', 'read'];
export const WRITE_STEP_NAMES: readonly Json[] = ['w', 'write', 'append'];
const TXN_STEP_NAMES: readonly Json[] = [...READ_STEP_NAMES, ...WRITE_STEP_NAMES];

/** Whether a value lists the steps of a transaction. An empty list does not count. */
export function isTxnStepList(value: Json | undefined): value is readonly RecordedTxnStep[] {
  return value !== undefined && isArray(value) && value.length > 0 && value.every(isTxnStep);
}

function isTxnStep(step: Json): boolean {
  return (
    isArray(step) &&
    step.length >= 2 &&
    step.length <= 3 &&
    TXN_STEP_NAMES.includes(step[0] ?? null)
  );
}

export function isReadStep([verb]: RecordedTxnStep): boolean {
  return READ_STEP_NAMES.includes(verb);
}

/**
 * The request of a transaction. Interactive clients know their steps only at the end, and record
 * them in the completion. The completion replaces an invocation without steps. If the transaction
 * did not commit, it also replaces an invocation that lacks one of its writes.
 *
 * @returns `invoked` itself if the completion adds nothing
 */
export function resolveRequestedSteps(invoked: Json, completed: Json, isCommitted: boolean): Json {
  if (!isTxnStepList(completed)) return invoked;
  const isEmpty = invoked === null || (isArray(invoked) && invoked.length === 0);
  if (
    !isEmpty &&
    (isCommitted || !isTxnStepList(invoked) || !completionAddsWrite(invoked, completed))
  ) {
    return invoked;
  }
  return completed.map(([verb, key, value = null]) => [
    verb,
    key,
    READ_STEP_NAMES.includes(verb) ? null : value,
  ]);
}

function completionAddsWrite(
  invoked: readonly RecordedTxnStep[],
  completed: readonly RecordedTxnStep[],
): boolean {
  const writesOf = (steps: readonly RecordedTxnStep[]): ReadonlySet<string> =>
    new Set(
      steps
        .filter((step) => !isReadStep(step))
        .map(([, key, value = null]) => canonicalJson([key, value])),
    );
  const invokedWrites = writesOf(invoked);
  return some(writesOf(completed), (write) => !invokedWrites.has(write));
}
