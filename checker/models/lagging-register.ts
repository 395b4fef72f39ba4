import type { Json, Operation } from '../history/history.ts';
import { REJECTED, type Model } from './model.ts';
import {
  casEffect,
  parseCasArguments,
  describeOperation,
  explainRejectedEffect,
  isFailedCondition,
  validateCas,
  serializeEffect,
  formatTruncatedValue,
  showState,
  applyRegisterEffect,
  buildModelValidation,
} from './register.ts';
import { unappliedOpExample, exampleOperation } from './example-operation.ts';
import { isArray } from '../history/json.ts';

/**
 * An incrementing register that allows stale reads: `cas [n, n + 1]`, starting from null to 1;
 * `write n`, which raises the value to n; `read` → any current or earlier value. It still checks that no acknowledged update is lost and
 * that no read returns a future value. Every number up to the state is an earlier value.
 */
export const laggingRegister: Model = {
  ...buildModelValidation('lagging-register', {
    read: validateRead,
    cas: validateIncrementByCas,
    write: validateWrite,
  }),
  about: 'an incrementing register that allows stale reads',
  allows: 'old reads',
  words: [
    exampleOperation('read', null, 3, 'returns the current value or any earlier value'),
    exampleOperation(
      'cas',
      [3, 4],
      [3, 4],
      'increments the value by one; the first cas is [null, 1]',
    ),
    unappliedOpExample('cas', [3, 4], 'the comparison failed: the value was not 3'),
    exampleOperation('write', 4, 4, 'raises the value to 4, unless it is higher'),
  ],
  initial: null,
  step(state, operation) {
    if (operation.f === 'cas')
      return applyRegisterEffect(highestValue(state), casEffect(operation));
    if (operation.f === 'write')
      return [Math.max(Number(highestValue(state)), Number(operation.input))];
    return operation.outcome === 'info' || hasEverHeldValue(state, operation.output)
      ? state
      : REJECTED;
  },
  isReadOnly: (operation) => operation.f === 'read' || isFailedCondition(operation),
  effectKey(operation) {
    if (operation.f === 'cas') return serializeEffect(casEffect(operation));
    if (operation.f === 'write') return `write ${formatTruncatedValue(operation.input)}`;
    return `read ${operation.outcome} ${formatTruncatedValue(operation.output)}`;
  },
  describe: describeOperation,
  describeState: (state) => showState(highestValue(state)),
  explainRejection(state, operation) {
    if (operation.f === 'cas')
      return explainRejectedEffect(highestValue(state), operation, casEffect(operation));
    return `the operation returned ${formatTruncatedValue(operation.output)}, but the value was at most ${showState(highestValue(state))}`;
  },
};

function validateRead({ output, outcome }: Operation): string | undefined {
  // Text that is no number cannot be a mistake of types. It is a value that nobody wrote.
  const isGarbage = typeof output === 'string' && Number.isNaN(Number(output));
  if (outcome === 'info' || output === null || isGarbage || Number.isSafeInteger(output))
    return undefined;
  return `read returned ${formatTruncatedValue(output)}, expected an integer or null`;
}

function validateWrite({ input }: Operation): string | undefined {
  if (Number.isSafeInteger(input) && Number(input) >= 0) return undefined;
  return `write has value ${formatTruncatedValue(input)}, expected an integer from 0`;
}

function validateIncrementByCas(operation: Operation): string | undefined {
  const malformed = validateCas(operation);
  if (malformed !== undefined) return malformed;
  const [from, to] = parseCasArguments(operation.input) ?? [null, null];
  if (Number.isSafeInteger(to) && to === Number(from) + 1) return undefined;
  return `cas has value ${formatTruncatedValue(operation.input)}, expected an increment [n, n + 1]`;
}

/** A write wraps the value in a list, because writes may start at 0, and increments start at 1. */
function highestValue(state: Json): Json {
  return isArray(state) ? (state[0] ?? null) : state;
}

function hasEverHeldValue(state: Json, value: Json): boolean {
  const lowest = isArray(state) ? 0 : 1;
  return (
    value === null || (Number(value) >= lowest && Number(value) <= Number(highestValue(state)))
  );
}
