import type { Json } from './history/history.ts';
import { canonicalJson, isArray } from './history/json.ts';

/** One micro-operation in Elle's notation: `["r", key, result]` or `["append", key, value]`. */
export type RecordedStep =
  readonly [verb: string, key: Json] | readonly [verb: string, key: Json, value: Json];

const READ_VERBS: readonly Json[] = ['r', 'read'];
const VERBS: readonly Json[] = [...READ_VERBS, 'w', 'write', 'append'];

/** Whether a value lists the steps of a transaction. An empty list does not count. */
export function isSteps(value: Json | undefined): value is readonly RecordedStep[] {
  return value !== undefined && isArray(value) && value.length > 0 && value.every(isStep);
}

function isStep(step: Json): boolean {
  return isArray(step) && step.length >= 2 && step.length <= 3 && VERBS.includes(step[0] ?? null);
}

export function isReadStep([verb]: RecordedStep): boolean {
  return READ_VERBS.includes(verb);
}

/**
 * The request of a transaction. Interactive clients know their steps only at the end, and record
 * them in the completion. The completion replaces an invocation without steps. If the transaction
 * did not commit, it also replaces an invocation that lacks one of its writes.
 *
 * @returns `invoked` itself if the completion adds nothing
 */
export function requestedSteps(invoked: Json, completed: Json, isCommitted: boolean): Json {
  if (!isSteps(completed)) return invoked;
  const isEmpty = invoked === null || (isArray(invoked) && invoked.length === 0);
  if (!isEmpty && (isCommitted || !isSteps(invoked) || !addsWrite(invoked, completed))) {
    return invoked;
  }
  return completed.map(([verb, key, value = null]) => [
    verb,
    key,
    READ_VERBS.includes(verb) ? null : value,
  ]);
}

function addsWrite(invoked: readonly RecordedStep[], completed: readonly RecordedStep[]): boolean {
  const writesOf = (steps: readonly RecordedStep[]): ReadonlySet<string> =>
    new Set(
      steps
        .filter((step) => !isReadStep(step))
        .map(([, key, value = null]) => canonicalJson([key, value])),
    );
  return !writesOf(completed).isSubsetOf(writesOf(invoked));
}
