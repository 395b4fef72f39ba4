import { kvInitialStates } from '../initial-state/registers.ts';
import { canonicalJson } from '../history/json.ts';
import type { Json, Operation } from '../history/history.ts';
import { REJECTED, type Model, type Overwrite } from './model.ts';
import {
  CAS_EXAMPLES,
  casEffect,
  DELETE_EXAMPLES,
  deleteEffect,
  parseCasArguments,
  describeOperation,
  explainRejectedEffect,
  isFailedCondition,
  validateCas,
  rejectUnappliedOperation,
  validateWrite,
  serializeEffect,
  formatTruncatedValue,
  showState,
  applyRegisterEffect,
  buildModelValidation,
} from './register.ts';
import { exampleOperation } from './example-operation.ts';
import { lowerBound } from '../lower-bound.ts';

/**
 * One key of a key-value store: `get`, `put`, `delete`, `cas [from, to]` and `append`. The key
 * starts absent (`null`), which `append` treats as an empty string and `get` may return as `null`
 * or `""`. A `delete` with `applied: false` observed that the key was absent.
 */
export const kv: Model = {
  ...buildModelValidation('kv', {
    get: () => undefined,
    put: validateWrite,
    delete: () => undefined,
    cas: validateCas,
    append: (operation) =>
      typeof operation.input === 'string'
        ? rejectUnappliedOperation(operation)
        : `append has value ${formatTruncatedValue(operation.input)}, expected a string`,
  }),
  about: 'one key of a key-value store: get, put, delete, compare-and-set and string append',
  words: [
    exampleOperation('get', null, 3, 'returns null if the key is absent'),
    exampleOperation('put', 3, 3, 'the value must not be null'),
    ...DELETE_EXAMPLES,
    ...CAS_EXAMPLES,
    exampleOperation(
      'append',
      'a',
      'a',
      'appends a string; an absent key counts as an empty string',
    ),
  ],
  initial: null,
  begins: kvInitialStates(operationEffect),
  step(state, operation) {
    const effect = operationEffect(operation);
    if (effect !== undefined) return applyRegisterEffect(state, effect);
    if (operation.f === 'get') return state === null || state === '' ? state : REJECTED;
    return applyAppend(state, operation);
  },
  isReadOnly: (operation) => operation.f === 'get' || isFailedCondition(operation),
  effectKey(operation) {
    const effect = operationEffect(operation);
    if (effect !== undefined) return serializeEffect(effect);
    return operation.f === 'get' ? 'get empty' : `append ${canonicalJson(operation.input)}`;
  },
  overwrite: operationEffect,
  folding: createStateCanonicalizer,
  assign: (state) => (state === null ? { f: 'delete', input: null } : { f: 'put', input: state }),
  describe: describeOperation,
  describeState: showState,
  explainRejection(state, operation) {
    const effect = operationEffect(operation);
    if (effect !== undefined) return explainRejectedEffect(state, operation, effect);
    return operation.f === 'get'
      ? `the operation returned ${formatTruncatedValue(operation.output)}, but the state is ${showState(state)}`
      : `cannot append to ${showState(state)}`;
  },
};

function operationEffect(operation: Operation): Overwrite | undefined {
  switch (operation.f) {
    case 'get':
      // An empty result matches two states, absent and "", so it requires neither.
      return operation.output === '' ? undefined : { requires: operation.output };
    case 'put':
      return { produces: operation.input };
    case 'delete':
      return deleteEffect(operation);
    case 'cas':
      return casEffect(operation);
    default:
      return undefined;
  }
}

/**
 * Merges all strings that are not a prefix of any value read or expected by a CAS. Appending keeps
 * such a string a non-prefix, and no `get` or CAS matches it, so they are indistinguishable.
 */
function createStateCanonicalizer(operations: readonly Operation[]): (state: Json) => Json {
  const expected: string[] = [];
  for (const each of operations) {
    const value =
      each.f === 'get' ? each.output : each.f === 'cas' ? parseCasArguments(each.input)?.[0] : null;
    if (typeof value === 'string') expected.push(value);
  }
  expected.sort();
  // Strings with this prefix are adjacent in sorted order, starting at its lower bound.
  const isPrefixOfAny = (text: string): boolean =>
    expected[lowerBound(expected, (other) => other < text)]?.startsWith(text) ?? false;
  let code = 0;
  while (isPrefixOfAny(String.fromCodePoint(code))) code++;
  const other = String.fromCodePoint(code);
  return (state) => (typeof state !== 'string' || isPrefixOfAny(state) ? state : other);
}

function applyAppend(state: Json, operation: Operation): Json | typeof REJECTED {
  if (typeof operation.input !== 'string') return REJECTED;
  if (state === null) return operation.input;
  return typeof state === 'string' ? state + operation.input : REJECTED;
}
