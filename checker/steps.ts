import type { Json } from './history/history.ts';
import { canonicalJson, isArray } from './history/json.ts';

/** The fourth element of a read that is part of a range read: `["r", key, result, "range"]`. */
export const RANGE_MARK = 'range';

/** One micro-operation in Elle's notation: `["r", key, result]` or `["append", key, value]`. */
export type RecordedTxnStep =
  | readonly [verb: string, key: Json]
  | readonly [verb: string, key: Json, value: Json]
  | readonly [verb: string, key: Json, value: Json, mark: typeof RANGE_MARK];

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
    (step.length <= 3 || isRangeReadStep(step)) &&
    TXN_STEP_NAMES.includes(step[0] ?? null)
  );
}

export function isRangeReadStep(step: readonly Json[]): boolean {
  return step.length === 4 && step[3] === RANGE_MARK && READ_STEP_NAMES.includes(step[0] ?? null);
}

export function isReadStep([verb]: RecordedTxnStep): boolean {
  return READ_STEP_NAMES.includes(verb);
}

/**
 * The request of a transaction. Interactive clients know their steps only at the end, and record
 * them in the completion. The completion replaces an invocation without steps. If the transaction
 * did not commit, it also replaces an invocation that lacks one of its writes. The invoked writes
 * then remain, unless the completion gives them another value.
 *
 * @returns `invoked` itself if the completion adds nothing
 */
export function resolveRequestedSteps(invoked: Json, completed: Json, isCommitted: boolean): Json {
  if (!isTxnStepList(completed)) return invoked;
  const isEmpty = invoked === null || (isArray(invoked) && invoked.length === 0);
  if (!isEmpty && (isCommitted || !isTxnStepList(invoked))) return invoked;
  const before = isTxnStepList(invoked) ? invoked : [];
  const added = listWritesMissingFrom(before, completed);
  if (!isEmpty && added.length === 0) return invoked;
  const changedKeys = new Set(added.map(([, key]) => canonicalJson(key)));
  const omitted = listWritesMissingFrom(completed, before).filter(
    ([, key, value = null]) => value !== null && !changedKeys.has(canonicalJson(key)),
  );
  return [...omitted, ...completed].map(([verb, key, value = null, ...mark]) => [
    verb,
    key,
    READ_STEP_NAMES.includes(verb) ? null : value,
    ...mark,
  ]);
}

function listWritesMissingFrom(
  others: readonly RecordedTxnStep[],
  steps: readonly RecordedTxnStep[],
): readonly RecordedTxnStep[] {
  const toText = ([, key, value = null]: RecordedTxnStep): string => canonicalJson([key, value]);
  const known = new Set(others.filter((step) => !isReadStep(step)).map(toText));
  return steps.filter((step) => !isReadStep(step) && !known.has(toText(step)));
}
