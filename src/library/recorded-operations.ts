import { type Json, type Model, type Operation, REJECTED } from '../../checker/index.ts';
import type { RecordedCall } from './recorder.ts';

/** No model expects this result, so a model that accepts it ignores the result. */
const UNEXPECTED_RESULT = '\0unexpected';
const PROBED_STATES_MAX = 200;

/**
 * Converts the calls that may have taken effect.
 *
 * @throws TypeError if a call does not fit the model
 */
export function toOperations(calls: readonly RecordedCall[], model: Model): readonly Operation[] {
  const foreign = calls.find(({ f }) => !model.functions.includes(f));
  if (foreign !== undefined) {
    throw new TypeError(
      `the model ${model.name} has no function ${foreign.f}; its functions are ${model.functions.join(', ')}`,
    );
  }
  const effective = calls.filter(({ outcome }) => outcome !== 'fail');
  const operations = effective.flatMap((call) =>
    model.words === undefined || call.outcome !== 'ok'
      ? toOperation(call)
      : interpretResult(call, model),
  );
  const opaque = effective.filter(({ nonJson }) => nonJson !== undefined);
  const states =
    opaque.length === 0 || model.words !== undefined ? [] : listStates(operations, model);
  for (const call of opaque) {
    if (states.some((state) => dependsOnResult(toOperation(call), state, model)))
      throw nonJsonResultError(call);
  }
  return operations;
}

function nonJsonResultError({ f, nonJson }: RecordedCall): Error {
  return new TypeError(`the result of ${f} contains ${nonJson}; convert it to JSON in the call`);
}

export function toOperation(call: RecordedCall): Operation {
  const { f, key, input, output, process, invoke } = call;
  return {
    id: invoke,
    process,
    f,
    key,
    input,
    output,
    outcome: call.outcome === 'ok' ? 'ok' : 'info',
    applied: true,
    invoke,
    return: call.return,
    invokeTime: invoke,
    returnTime: call.return,
    node: undefined,
    servedBy: undefined,
  };
}

/** Translates the usual results of JavaScript objects to the operations of a built-in model. */
function interpretResult(call: RecordedCall, { words = [], name }: Model): readonly Operation[] {
  const { f, input, output, isNull } = call;
  const operation = toOperation(call);
  const examples = words.filter((word) => word.f === f);
  const isLock = f === 'acquire' || f === 'release';
  const isRefusal = output === false || (f === 'acquire' && isNull);
  if (isRefusal && examples.some(({ isObservation }) => isObservation))
    return [{ ...operation, output: input, applied: false }];
  // The other locks have no operation for a refusal, which changes nothing.
  if (isRefusal && isLock) return [];
  if (f === 'cas' && output !== true)
    throw new TypeError('cas must return true if it has replaced the value, and otherwise false');
  if (f === 'delete' && output === true) return [operation];
  if (
    f === 'echo' ||
    examples.some((one) => JSON.stringify(one.input) !== JSON.stringify(one.output))
  ) {
    if (call.nonJson !== undefined) throw nonJsonResultError(call);
    return [operation];
  }
  // A set has the element after `add`, whatever that returns.
  if (output === false && input !== false && name !== 'set') {
    throw new TypeError(
      `${f} returned false, but it cannot be refused in the model ${name}; throw in the call and pass isFailure, or return nothing`,
    );
  }
  return [{ ...operation, output: input }];
}

/** Returns the model `kv` or `cas-register` with a `delete` whose result `true` means that the key was present. */
export function withCheckedDeletes(model: Model, operations: readonly Operation[]): Model {
  const hasFoundKey = ({ f, output }: Operation): boolean => f === 'delete' && output === true;
  const hasDeletes = model.name === 'kv' || model.name === 'cas-register';
  if (!hasDeletes || model.words === undefined || !operations.some(hasFoundKey)) return model;
  // The specialized engines would assume the effects of the original.
  const general = { ...model };
  delete general.overwrite;
  delete general.folding;
  return {
    ...general,
    step: (state, one) => (state === null && hasFoundKey(one) ? REJECTED : model.step(state, one)),
    effectKey: (one) => (hasFoundKey(one) ? 'delete present' : model.effectKey(one)),
    describe: (one) => `${model.describe(one)}${hasFoundKey(one) ? ' → true' : ''}`,
    explainRejection: (state, one) =>
      hasFoundKey(one) ? 'the key is absent' : model.explainRejection(state, one),
  };
}

/** Returns whether the model examines the result, which it shows by rejecting `result`. */
export function dependsOnResult(
  operation: Operation,
  state: Json,
  model: Model,
  result: Json = UNEXPECTED_RESULT,
): boolean {
  const changed = { ...operation, output: result };
  return model.malformed(changed) !== undefined || tryStep(model, state, changed) === undefined;
}

/**
 * Returns the next state, or undefined if the model rejects the operation. A custom model may also
 * throw, because it is not written for a combination of state and result that never occurs.
 */
export function tryStep(model: Model, state: Json, operation: Operation): Json | undefined {
  try {
    const next = model.step(state, operation);
    return next === REJECTED ? undefined : next;
  } catch {
    return undefined;
  }
}

/** Returns the states through which the operations lead, in the order of their invocations. */
export function listStates(operations: readonly Operation[], model: Model): readonly Json[] {
  const states = [model.initial];
  for (const operation of operations.slice(0, PROBED_STATES_MAX)) {
    // The effects of unknown outcomes would multiply the states of a nondeterministic model.
    if (operation.outcome !== 'ok') continue;
    const next = tryStep(model, states.at(-1) ?? null, operation);
    if (next !== undefined) states.push(next);
  }
  return states;
}
