/**
 * Decides who is to blame for a read result of the wrong type. Until a client has returned a written
 * value correctly, it is the client. From then on it is the store, and the result is evidence.
 */
import { inspect } from 'node:util';
import type { Json } from '../../../checker/index.ts';
import { validateKubernetesCall } from '../../../checker/internal.ts';
import type { Invocation } from '../../contracts/client.ts';
import { toCounterResult, toDamagedText, toListResult } from '../../contracts/damaged-results.ts';
import { isJson, type WrittenTypeTracker } from './values.ts';

/** The functions that return stored data, apart from transactions. */
export const OBSERVING_FUNCTIONS: readonly string[] = [
  'read',
  'get',
  'watch',
  'dequeue',
  'incr',
  'list',
];

/** The results that a model accepts from a read. */
interface ResultForm {
  readonly absent: Json;
  /** Returns the end of an error message if the result has another form. */
  readonly findProblem: (result: Json) => string | undefined;
  readonly toEvidence: (result: Json) => Json;
}

const ANY_VALUE: ResultForm = {
  absent: null,
  findProblem: () => undefined,
  toEvidence: toDamagedText,
};
const COUNT: ResultForm = {
  absent: 0,
  findProblem: (result) => (Number.isSafeInteger(result) ? undefined : 'must be an integer'),
  toEvidence: toCounterResult,
};
const LIST: ResultForm = {
  absent: null,
  findProblem: (result) =>
    result === null || Array.isArray(result) ? undefined : 'must be a list',
  toEvidence: toListResult,
};
const FORMS_BY_MODEL: ReadonlyMap<string, ResultForm> = new Map([
  ['counter', COUNT],
  ['grow-counter', COUNT],
  ['set', LIST],
  ['append-list', LIST],
  ['listing', LIST],
]);

export function toUnwrittenText(result: unknown): string {
  return toDamagedText(isJson(result) ? result : inspect(result));
}

export interface ReadContext {
  readonly model: string;
  readonly written: WrittenTypeTracker;
}

/**
 * Returns the value that the history records for one of `OBSERVING_FUNCTIONS`.
 *
 * @param bad - builds the error for a mistake of the client, from the end of its message
 */
export function interpretReadResult(
  f: string,
  result: unknown,
  { model, written }: ReadContext,
  bad: (why: string) => Error,
): Json {
  const form = FORMS_BY_MODEL.get(model) ?? ANY_VALUE;
  const isProven = written.hasReturnedWrittenValue(f);
  // The model `kv` stores plain strings, so its checker decides what an empty one means.
  const isEmpty = result === null || (result === '' && model !== 'kv' && !written.hasEmptyString);
  if (f !== 'incr' && (isEmpty || (isProven && result === undefined))) return form.absent;
  if (!isJson(result)) {
    if (isProven) return form.toEvidence(inspect(result));
    throw bad('must have a JSON value; use null for an absent key');
  }
  const problem = written.describeUnwrittenType(result) ?? form.findProblem(result);
  if (problem === undefined) {
    written.recordReturnedValue(f, result);
    return result;
  }
  if (isProven) return form.toEvidence(result);
  throw bad(problem);
}

/**
 * Returns the value that the history records for a read within a transaction of `list-append` or
 * `rw-transactions`.
 *
 * @param position - the number of the micro-operation, from 1
 * @param f - the kind of read, because a client decodes each kind with code of its own
 */
export function interpretReadStep(
  position: number,
  result: unknown,
  { model, written }: ReadContext,
  bad: (why: string) => Error,
  f: 'txn' | 'range' = 'txn',
): Json {
  const isList = model === 'list-append';
  const isWellFormed = isList
    ? Array.isArray(result) && result.every(Number.isInteger)
    : result === null || Number.isInteger(result);
  if (isWellFormed) {
    written.recordReturnedValue(f, result as Json);
    return result as Json;
  }
  const absent = isList ? [] : null;
  if (result === '') return absent;
  if (!written.hasReturnedWrittenValue(f)) {
    const expected = isList ? 'a list of integers' : 'an integer';
    throw bad(
      `must read ${expected} in micro-operation ${position}; use ${JSON.stringify(absent)} for an absent key`,
    );
  }
  if (result === null || result === undefined) return absent;
  const toEvidence = (part: unknown): Json =>
    Number.isInteger(part) ? Number(part) : toUnwrittenText(part);
  if (!isList) return toEvidence(result);
  return Array.isArray(result) ? result.map(toEvidence) : [toDamagedText(toEvidence(result))];
}

/**
 * Returns the value that the history records for a result of the model `kubernetes`. The checker reports
 * a malformed one that remains as a mistake of the client.
 */
export function interpretNamespaceResult(
  { f, value: input }: Invocation,
  output: Json,
  { written }: ReadContext,
): Json {
  if (f !== 'list' && f !== 'watch') return output;
  if (validateKubernetesCall({ f, input, output, outcome: 'ok', applied: true }) === undefined) {
    if (JSON.stringify(output).includes('"mod":')) written.recordProof(f);
    return output;
  }
  if (!written.hasReturnedWrittenValue(f)) return output;
  const version = { name: '?', mod: 1, value: toDamagedText(output) };
  return f === 'list' ? { revision: 1, objects: [version] } : [{ ...version, previous: 0 }];
}
