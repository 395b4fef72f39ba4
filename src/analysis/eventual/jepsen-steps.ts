/** The values of `send`, `poll` and `txn` in the Kafka tests of Jepsen and Maelstrom. */
import type { Json } from '../../../checker/index.ts';
import { asArrayOrEmpty, sameJson } from '../../../checker/internal.ts';
import { isOffset, isPollResult, type PollResult } from '../../lib/log-records.ts';
import { formatKey } from './annotations.ts';

export type LogStep =
  | {
      readonly type: 'send';
      readonly key: string;
      readonly message: Json;
      readonly offset: number | undefined;
    }
  | { readonly type: 'poll'; readonly result: PollResult };

export function hasStep(steps: Json, type: LogStep['type']): boolean {
  return asArrayOrEmpty(steps).some((step) => asArrayOrEmpty(step)[0] === type);
}

export function listPollResults(steps: readonly LogStep[]): readonly PollResult[] {
  return steps.filter((step) => step.type === 'poll').map(({ result }) => result);
}

/**
 * Joins the steps of an invocation, `[:send KEY MESSAGE]` and `[:poll]`, with those of its
 * completion, `[:send KEY [OFFSET MESSAGE]]` and `[:poll {KEY [[OFFSET MESSAGE] …]}]`.
 *
 * @param completed - a step may lack its result, as in a transaction that was cut short
 * @returns undefined unless both have this form, with the same functions and keys
 */
export function parseSteps(invoked: Json, completed: Json): readonly LogStep[] | undefined {
  if (!Array.isArray(invoked) || !Array.isArray(completed)) return undefined;
  if (invoked.length !== completed.length) return undefined;
  const results = asArrayOrEmpty(completed);
  const steps = asArrayOrEmpty(invoked).map((step, i) => parseStep(step, results[i] ?? null));
  return steps.every((step) => step !== undefined) ? steps : undefined;
}

function parseStep(invoked: Json, completed: Json): LogStep | undefined {
  const [type, key = null, message] = asArrayOrEmpty(invoked);
  const [completedType, second = null, third = null] = asArrayOrEmpty(completed);
  if (type !== completedType) return undefined;
  if (type === 'poll') {
    const result = second ?? {};
    return isPollResult(result) ? { type, result } : undefined;
  }
  if (type !== 'send' || key === null || message === undefined) return undefined;
  if (formatKey(key) !== formatKey(second)) return undefined;
  if (sameJson(third, message)) return { type, key: formatKey(key), message, offset: undefined };
  const [offset, sent, ...more] = asArrayOrEmpty(third);
  if (sent === undefined || more.length > 0 || (offset !== null && !isOffset(offset)))
    return undefined;
  // As everywhere in Jepsen's formats, the value of the completion counts.
  return { type, key: formatKey(key), message: sent, offset: offset ?? undefined };
}
