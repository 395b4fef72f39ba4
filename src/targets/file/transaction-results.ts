/** Validates the result of a transaction, and keeps a damaged one as evidence. */
import { isDeepStrictEqual } from 'node:util';
import type { Json } from '../../../checker/index.ts';
import type { Invocation } from '../../contracts/client.ts';
import type { RangeBounds } from '../../contracts/transaction-steps.ts';
import { isMultiKeyTransaction } from '../key-prefix.ts';
import { interpretRangeRows } from './range-results.ts';
import {
  interpretReadResult,
  interpretReadStep,
  type ReadContext,
  toUnwrittenText,
} from './read-results.ts';
import { isJson } from './values.ts';

type Step = readonly Json[];

const isReadStep = ([kind]: Step): boolean => kind === 'r' || kind === 'read';
const isRangeStep = ([kind]: Step): boolean => kind === 'range';

/**
 * Returns the steps that the history records. A client that drops a micro-operation or returns numbers
 * as strings would otherwise make the store look broken.
 *
 * @param bad - builds the error for a mistake of the client, from the end of its message
 * @returns undefined if the result is undecodable, and the transaction has no read that could show it
 */
export function interpretTransactionResult(
  invocation: Invocation,
  result: unknown,
  context: ReadContext,
  bad: (why: string) => Error,
): Json | undefined {
  const { written } = context;
  const requested = (Array.isArray(invocation.value) ? invocation.value : []) as readonly Step[];
  // A client may have separate code for transactions that only read, that only write, and that do both.
  const form = `txn ${requested.some(isReadStep)} ${requested.every(isReadStep)}`;
  const isProven = written.hasReturnedWrittenValue('txn') && written.hasReturnedWrittenValue(form);
  let returned = result;
  if (!Array.isArray(result) && isProven) {
    if (!requested.some(isReadStep) || requested.some(isRangeStep)) return undefined;
    const isEmpty = result === undefined || result === null || result === '';
    const read = isEmpty ? null : toUnwrittenText(result);
    returned = requested.map((step) => (isReadStep(step) ? step.with(2, read) : step));
  }
  if (!Array.isArray(returned) || returned.length !== requested.length)
    throw bad('must contain all micro-operations of the transaction, with the reads filled in');
  const steps = requested.map((step, i): Step => {
    const [kind = null, key = null, sent = null] = step;
    const actual: readonly unknown[] = Array.isArray(returned[i]) ? returned[i] : [];
    const isRead = isReadStep(step);
    const isMultiKey = isMultiKeyTransaction(invocation);
    const isRange = isMultiKey && isRangeStep(step);
    const fixed = isMultiKey && !isRead && !isRange ? [kind, key, sent] : [kind, key];
    if (!isDeepStrictEqual(actual.slice(0, fixed.length), fixed))
      throw bad(`changes micro-operation ${i + 1}; only reads may be filled in`);
    if (isRange)
      return [kind, key, interpretRangeRows(i + 1, key as RangeBounds, actual[2], context, bad)];
    if (!isRead) return step;
    if (isMultiKey) return [kind, key, interpretReadStep(i + 1, actual[2], context, bad)];
    const read = actual.length < 3 ? null : actual[2];
    // The steps of a workload file may read data of any type that existed before the run.
    if (!isJson(read) || read === '')
      return [kind, key, interpretReadResult('txn', read, context, bad)];
    written.recordReturnedValue('txn', read);
    return [kind, key, read];
  });
  for (const [, , value = null] of steps) written.recordReturnedValue(form, value);
  return steps;
}
