import type { Json } from '../history/history.ts';
import { REJECTED, type Model } from './model.ts';
import {
  casEffect,
  parseCasArguments,
  describeOperation,
  explainRejectedEffect,
  isObservation,
  validateCas,
  serializeEffect,
  show,
  showState,
  applyRegisterEffect,
  unknownFunctionMessage,
} from './register.ts';
import { unappliedExample, exampleOperation } from './example-operation.ts';

const SUPPORTED_FUNCTIONS = ['read', 'cas'] as const;

/**
 * An incrementing register that allows stale reads: `cas [n, n + 1]`, starting from null to 1;
 * `read` → any current or earlier value. It still checks that no acknowledged update is lost and
 * that no read returns a future value. Every number up to the state is an earlier value.
 */
export const laggingRegister: Model = {
  name: 'lagging-register',
  about: 'an incrementing register that allows stale reads',
  allows: 'old reads',
  functions: SUPPORTED_FUNCTIONS,
  words: [
    exampleOperation('read', null, 3, 'the current or any earlier value'),
    exampleOperation('cas', [3, 4], [3, 4], 'increments by one, starting from null to 1'),
    unappliedExample('cas', [3, 4], 'observed that the value is not 3'),
  ],
  initial: null,
  malformed(operation) {
    const { f, input, output, outcome } = operation;
    if (f === 'read') {
      const isNumber = output === null || Number.isSafeInteger(output);
      return outcome === 'info' || isNumber
        ? undefined
        : `read returned ${show(output)}, expected an integer or null`;
    }
    if (f !== 'cas')
      return unknownFunctionMessage('lagging-register', SUPPORTED_FUNCTIONS, operation);
    const malformed = validateCas(operation);
    if (malformed !== undefined) return malformed;
    const [from, to] = parseCasArguments(input) ?? [null, null];
    return Number.isSafeInteger(to) && to === Number(from) + 1
      ? undefined
      : `cas has value ${show(input)}, expected an increment [n, n + 1]`;
  },
  step(state, operation) {
    if (operation.f === 'cas') return applyRegisterEffect(state, casEffect(operation));
    return operation.outcome === 'info' || hasEverHeldValue(state, operation.output)
      ? state
      : REJECTED;
  },
  isReadOnly: (operation) => operation.f === 'read' || isObservation(operation),
  effectKey: (operation) =>
    operation.f === 'cas'
      ? serializeEffect(casEffect(operation))
      : `read ${operation.outcome} ${show(operation.output)}`,
  describe: describeOperation,
  describeState: showState,
  explainRejection(state, operation) {
    if (operation.f === 'cas') return explainRejectedEffect(state, operation, casEffect(operation));
    return `it returned ${show(operation.output)}, but the value was at most ${showState(state)}`;
  },
};

function hasEverHeldValue(state: Json, value: Json): boolean {
  return value === null || (Number(value) >= 1 && Number(value) <= Number(state));
}
