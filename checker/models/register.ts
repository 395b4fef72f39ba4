import { registerInitialStates } from '../initial-state/registers.ts';
import { canonicalJson, isArray, sameJson } from '../history/json.ts';
import type { Json, Operation } from '../history/history.ts';
import { REJECTED, type Model, type Overwrite } from './model.ts';
import { unappliedOpExample, exampleOperation } from './example-operation.ts';

export const CAS_EXAMPLES: NonNullable<Model['words']> = [
  exampleOperation('cas', [3, 4], [3, 4], 'changes the value from 3 to 4'),
  unappliedOpExample('cas', [3, 4], 'the comparison failed: the value was not 3'),
];

export const DELETE_EXAMPLES: NonNullable<Model['words']> = [
  exampleOperation('delete', null, null, ''),
  unappliedOpExample('delete', null, 'the key was absent'),
];

/** A register with `read` and `write`. It starts absent (`null`), and `null` is never written. */
export const register: Model = registerModel(
  'register',
  'a single value with read and write',
  false,
);

/**
 * A register with `read`, `write`, `delete` and `cas [from, to]`; a `from` of `null` means absent. A
 * CAS that observed a value other than `from` is `ok` with `applied: false`.
 */
export const casRegister: Model = registerModel(
  'cas-register',
  'a register with compare-and-set',
  true,
);

function registerModel(name: string, about: string, hasCas: boolean): Model {
  const validators = { read: () => undefined, write: validateWrite };
  const further = hasCas ? { cas: validateCas, delete: () => undefined } : {};
  return {
    ...buildModelValidation(name, { ...validators, ...further }),
    about,
    words: [
      exampleOperation('read', null, 3, 'returns null if the register was never written'),
      exampleOperation('write', 3, 3, 'the value must not be null'),
      ...(hasCas ? [...CAS_EXAMPLES, ...DELETE_EXAMPLES] : []),
    ],
    initial: null,
    begins: registerInitialStates(operationEffect),
    step: (state, operation) => applyRegisterEffect(state, operationEffect(operation)),
    isReadOnly: (operation) => operation.f === 'read' || isFailedCondition(operation),
    effectKey: (operation) => serializeEffect(operationEffect(operation)),
    overwrite: operationEffect,
    assign: (state) => (state === null ? undefined : { f: 'write', input: state }),
    describe: describeOperation,
    describeState: showState,
    explainRejection: (state, operation) =>
      explainRejectedEffect(state, operation, operationEffect(operation)),
  };
}

function operationEffect(operation: Operation): Overwrite {
  if (operation.f === 'read') return { requires: operation.output };
  if (operation.f === 'write') return { produces: operation.input };
  return operation.f === 'delete' ? deleteEffect(operation) : casEffect(operation);
}

/** A `delete` with `applied: false` observed that the key was absent. */
export function deleteEffect(operation: Operation): Overwrite {
  return isFailedCondition(operation) ? { requires: null } : { produces: null };
}

/** Whether the operation completed and observed that its condition did not hold. */
export function isFailedCondition(operation: Operation): boolean {
  return operation.outcome === 'ok' && !operation.applied;
}

/** The result of a CAS that was not applied because the key did not exist. */
export const ABSENT_KEY_RESULT: Json = { absent: true };

function reportsAbsentKey(operation: Operation): boolean {
  return isFailedCondition(operation) && sameJson(operation.output, ABSENT_KEY_RESULT);
}

/** Returns the effect of a well-formed `cas`. */
export function casEffect(operation: Operation): Overwrite {
  const [from, to] = parseCasArguments(operation.input) ?? [null, null];
  if (reportsAbsentKey(operation))
    return { requires: null, ...(from === null && { forbids: null }) };
  return isFailedCondition(operation) ? { forbids: from } : { requires: from, produces: to };
}

export function parseCasArguments(input: Json): readonly [Json, Json] | undefined {
  if (!isArray(input) || input.length !== 2) return undefined;
  const [from, to] = input;
  return from === undefined || to === undefined ? undefined : [from, to];
}

/**
 * Returns the `name`, `functions` and `malformed` of a model.
 *
 * @param validators - the implementation of `Model.malformed` for each supported function
 */
export function buildModelValidation(
  name: string,
  validators: Readonly<Record<string, Model['malformed']>>,
): Pick<Model, 'name' | 'functions' | 'malformed'> {
  const byFunction = new Map(Object.entries(validators));
  const functions = [...byFunction.keys()];
  const reject = (operation: Operation): string =>
    unknownFunctionMessage(name, functions, operation);
  return {
    name,
    functions,
    malformed: (operation) => (byFunction.get(operation.f) ?? reject)(operation),
  };
}

export function unknownFunctionMessage(
  name: string,
  functions: readonly string[],
  operation: Pick<Operation, 'f'>,
): string {
  return `f is "${operation.f}", but model ${name} supports ${functions.join(', ')}`;
}

export function validateWrite(operation: Operation): string | undefined {
  if (operation.input === null) return `${operation.f} must not write null, which means absent`;
  return rejectUnappliedOperation(operation);
}

/** Rejects `applied: false` on an unconditional function. */
export function rejectUnappliedOperation({ f, applied }: Operation): string | undefined {
  return applied
    ? undefined
    : `${f} has applied: false, which only conditional operations may have`;
}

export function validateCas(operation: Operation): string | undefined {
  const pair = parseCasArguments(operation.input);
  if (pair === undefined)
    return `cas has value ${formatTruncatedValue(operation.input)}, expected [from, to]`;
  return pair[1] === null ? 'cas must not write null, which means absent' : undefined;
}

/** Implements `Model.step` for an operation whose effect does not depend on the state. */
export function applyRegisterEffect(state: Json, effect: Overwrite): Json | typeof REJECTED {
  if (effect.requires !== undefined && !sameJson(state, effect.requires)) return REJECTED;
  if (effect.forbids !== undefined && sameJson(state, effect.forbids)) return REJECTED;
  return effect.produces === undefined ? state : effect.produces;
}

export function serializeEffect({ requires, forbids, produces }: Overwrite): string {
  const part = (value: Json | undefined): string =>
    value === undefined ? '' : canonicalJson(value);
  return `${part(requires)} ${part(forbids)} ${part(produces)}`;
}

export function describeOperation(operation: Operation): string {
  const { f, input, output, outcome } = operation;
  const of = formatKeySuffix(operation);
  if (f === 'cas') {
    const [from, to] = parseCasArguments(input) ?? [null, null];
    const refusal = reportsAbsentKey(operation) ? ' (found it absent)' : ' (value differed)';
    const end = outcome === 'info' ? ' (outcome unknown)' : operation.applied ? '' : refusal;
    return `cas${of} ${formatTruncatedValue(from)} → ${formatTruncatedValue(to)}${end}`;
  }
  const unknown = outcome === 'info' ? ' (outcome unknown)' : '';
  if (f === 'read' || f === 'get')
    return `${f}${of}${unknown || ` → ${formatTruncatedValue(output)}`}`;
  const argument = input === null ? '' : ` ${formatTruncatedValue(input)}`;
  return `${f}${of}${argument}${unknown}${operation.applied ? '' : ' (found it absent)'}`;
}

export function explainRejectedEffect(
  state: Json,
  operation: Operation,
  effect: Overwrite,
): string {
  if (effect.forbids !== undefined && sameJson(state, effect.forbids)) {
    return `the cas reported a value other than ${formatTruncatedValue(effect.forbids)}, but the state is that value`;
  }
  const did = operation.f === 'cas' && operation.applied ? 'expects' : 'returned';
  return `the operation ${did} ${formatTruncatedValue(effect.requires ?? null)}, but the state is ${showState(state)}`;
}

/** Formats the key as a suffix such as ` of k17`; empty if the operation has no key. */
export function formatKeySuffix({ key }: Operation): string {
  return key === undefined ? '' : ` of ${truncateText(key)}`;
}

/** Truncates a key or a value to 80 characters for display. */
export function truncateText(text: string): string {
  return text.length > 80 ? `${text.slice(0, 79)}…` : text;
}

/** Formats a value for display, truncated to 80 characters. */
export function formatTruncatedValue(value: Json): string {
  if (value === null) return 'null (absent)';
  return truncateText(JSON.stringify(value));
}

export function showState(state: Json): string {
  return state === null ? 'absent' : formatTruncatedValue(state);
}
