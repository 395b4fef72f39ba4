import type { Json } from '../history/history.ts';
import { REJECTED, type Model } from './model.ts';
import {
  casOverwrite,
  casPair,
  describe,
  explainOverwrite,
  isObservation,
  malformedCas,
  overwriteKey,
  show,
  showState,
  stepOverwrite,
  unknownFunction,
} from './register.ts';
import { refused, word } from './words.ts';

const FUNCTIONS = ['read', 'cas'] as const;

/**
 * A register that is counted up and whose reads may be old: `cas [n, n + 1]`, the first from absent (null) to
 * 1; `read` → any number that it holds or held, or absent. For stores that promise no more of reads: what is
 * left is that nothing acknowledged is lost to those who change it, and that no read is from the future.
 *
 * It counts by one, so that it held every number up to its state.
 */
export const laggingRegister: Model = {
  name: 'lagging-register',
  about: 'a register that is counted up, and whose reads may return what it held before',
  allows: 'old reads',
  functions: FUNCTIONS,
  words: [
    word('read', null, 3, 'any number that it holds or held'),
    word('cas', [3, 4], [3, 4], 'counts by one, the first from null to 1'),
    refused('cas', [3, 4], 'it was seen that the number is not 3'),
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
    if (f !== 'cas') return unknownFunction('lagging-register', FUNCTIONS, operation);
    const malformed = malformedCas(operation);
    if (malformed !== undefined) return malformed;
    const [from, to] = casPair(input) ?? [null, null];
    return Number.isSafeInteger(to) && to === Number(from) + 1
      ? undefined
      : `cas has value ${show(input)}, expected [n, n + 1]: it is counted up`;
  },
  step(state, operation) {
    if (operation.f === 'cas') return stepOverwrite(state, casOverwrite(operation));
    return operation.outcome === 'info' || hasHeld(state, operation.output) ? state : REJECTED;
  },
  isReadOnly: (operation) => operation.f === 'read' || isObservation(operation),
  effectKey: (operation) =>
    operation.f === 'cas'
      ? overwriteKey(casOverwrite(operation))
      : `read ${operation.outcome} ${show(operation.output)}`,
  describe,
  describeState: showState,
  explainRejection(state, operation) {
    if (operation.f === 'cas') return explainOverwrite(state, operation, casOverwrite(operation));
    return `it returned ${show(operation.output)}, but the state was ${showState(state)} at most`;
  },
};

function hasHeld(state: Json, value: Json): boolean {
  return value === null || (Number(value) >= 1 && Number(value) <= Number(state));
}
