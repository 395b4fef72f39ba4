/** Validates the answers of a user's client. A mistake in the client must not look like a violation. */
import { isDeepStrictEqual } from 'node:util';
import type { Json } from '../../../checker/index.ts';
import { copyAsJson } from '../../../checker/internal.ts';
import type { Completion, Invocation } from '../../contracts/client.ts';
import { UNDECODABLE_RESULT } from '../../contracts/damaged-results.ts';
import { isModulePath } from '../../lib/module-path.ts';
import { isMultiKeyTransaction } from '../key-prefix.ts';
import { isRecord, parseRespondingNode } from '../responses.ts';
import { toStoreError } from '../store-error.ts';
import { formatError } from './error-text.ts';
import {
  interpretNamespaceResult,
  interpretReadResult,
  OBSERVING_FUNCTIONS,
  type ReadContext,
} from './read-results.ts';
import { interpretTransactionResult } from './transaction-results.ts';
import { isJson } from './values.ts';

/** Operations whose result value must equal the invoked value. */
const VALUE_ECHOING_FUNCTIONS = ['write', 'put', 'delete', 'cas'];
/** Lock operations, which a store may decline with `applied: false`. */
const LOCK_FUNCTIONS: readonly string[] = ['acquire', 'renew', 'release'];
/** Every result of this model has a value, and the checker validates its form. */
export const UNVALIDATED_MODEL = 'kubernetes';
const SHOWN_VALUE_LENGTH_MAX = 300;

export interface AnswerContext extends ReadContext {
  /** See `Workload.resultFunctions`. */
  readonly resultFunctions?: readonly string[] | undefined;
}

/** Formats an invocation as in `write 3 of k1`. */
export function describeInvocation({ f, key, value }: Invocation): string {
  const argument =
    value === null ? '' : ` ${JSON.stringify(value).slice(0, SHOWN_VALUE_LENGTH_MAX)}`;
  return `${f}${argument}${key === undefined ? '' : ` of ${key}`}`;
}

/** @param bad - builds the error for an answer of the wrong form, from the end of its message */
export function validateAnswer(
  invocation: Invocation,
  response: unknown,
  context: AnswerContext,
  bad: (why: string) => Error,
): Completion {
  const { model, resultFunctions } = context;
  if (!isRecord(response)) throw bad('must be an object with a type');
  const responder = parseRespondingNode(response);
  const { type, error, isRedirected } = response;
  if (type === 'fail' || type === 'info') {
    return { type, ...toStoreError(formatError(error)), ...responder };
  }
  if (type !== 'ok') throw bad("must have the type 'ok', 'fail' or 'info'");
  const served = { ...responder, ...(isRedirected === true && { isRedirected }) };
  if (isModulePath(model) || model === UNVALIDATED_MODEL) {
    const custom = { ...readCustomResult(invocation, response, resultFunctions, bad), ...served };
    if (model !== UNVALIDATED_MODEL || custom.applied === false) return custom;
    return { ...custom, value: interpretNamespaceResult(invocation, custom.value, context) };
  }
  const { applied } = response;
  const isMultiKey = isMultiKeyTransaction(invocation);
  if (isMultiKey && applied === false) return { type: 'fail', error: 'not applied', ...responder };
  if (isMultiKey || (model === 'txn-kv' && applied !== false)) {
    const given = response['value'];
    const returned = given === undefined && !isMultiKey ? invocation.value : given;
    const steps = interpretTransactionResult(invocation, returned, context, bad);
    if (steps !== undefined) return { type, value: steps, ...served };
    return { type: 'info', error: `${UNDECODABLE_RESULT}: ${formatError(given)}`, ...responder };
  }
  const isDeclinedLock = applied === false && LOCK_FUNCTIONS.includes(invocation.f);
  const result =
    isDeclinedLock && response['value'] === undefined ? invocation.value : response['value'];
  const value = validateResultValue(invocation, result, context, bad);
  // The transaction's condition did not hold.
  if (invocation.f === 'txn' && applied === false) return { type, value, applied, ...served };
  if (isDeclinedLock) return { type, value, applied, ...served };
  if (invocation.f !== 'cas') return { type, value, ...served };
  if (typeof applied !== 'boolean') throw bad('must include applied: true or applied: false');
  return { type, value, ...(applied ? {} : { applied }), ...served };
}

/** Under a custom model or `UNVALIDATED_MODEL`, no function has its usual meaning. */
function readCustomResult(
  { f }: Invocation,
  { value, applied = true }: Readonly<Record<string, unknown>>,
  resultFunctions: readonly string[] | undefined,
  bad: (why: string) => Error,
): Extract<Completion, { type: 'ok' }> {
  if (typeof applied !== 'boolean') throw bad('must have applied: true or applied: false');
  if (value === undefined && applied && resultFunctions?.includes(f) === true)
    throw bad('must have a value, because the model expects one; use null for no value');
  const { value: copy, nonJson } = copyAsJson(value);
  if (nonJson !== undefined) throw bad(`must have a JSON value, but contains ${nonJson}`);
  return { type: 'ok', value: copy, ...(applied ? {} : { applied }) };
}

function validateResultValue(
  { f, value: invoked }: Invocation,
  value: unknown,
  context: AnswerContext,
  bad: (why: string) => Error,
): Json {
  if (VALUE_ECHOING_FUNCTIONS.includes(f)) {
    if (value === undefined || isDeepStrictEqual(value, invoked)) return invoked;
    throw bad(`must have the value passed to ${f}, or no value`);
  }
  if (value === undefined && invoked !== null) return invoked;
  if (OBSERVING_FUNCTIONS.includes(f)) return interpretReadResult(f, value, context, bad);
  if (!isJson(value)) throw bad('must have a JSON value; use null for an absent key');
  const problem = context.written.describeUnwrittenType(value);
  if (problem !== undefined) throw bad(problem);
  return value;
}
