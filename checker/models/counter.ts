import { counterInitialStates } from '../initial-state/counters.ts';
import type { Operation } from '../history/history.ts';
import { REJECTED, type Model } from './model.ts';
import {
  buildModelValidation,
  rejectUnappliedOperation,
  formatTruncatedValue,
} from './register.ts';
import { describeCall } from './describe.ts';
import { exampleOperation } from './example-operation.ts';

/**
 * A counter that starts at 0: `add` n (any integer), `incr` n → the new value, `read` → the value.
 * A crashed `incr` acts as an `add`. Adding 0 is read-only. Values are exact up to 2⁵³.
 */
export const counter: Model = counterModel('counter', 'a counter: add integers, read the sum');

/** Like `counter`, but `add` and `incr` require n ≥ 0. */
export const growCounter: Model = counterModel('grow-counter', 'a counter that never decreases');

function counterModel(name: 'counter' | 'grow-counter', about: string): Model {
  const isGrowing = name === 'grow-counter';
  const validate = (operation: Operation): string | undefined => {
    const { f, input, output, outcome } = operation;
    if (f !== 'read') {
      if (!Number.isSafeInteger(input))
        return `${f} has value ${formatTruncatedValue(input)}, expected an integer`;
      if (isGrowing && Number(input) < 0)
        return `${f} of ${formatTruncatedValue(input)}, but ${name} never decreases`;
    }
    if (f !== 'add' && outcome === 'ok' && !Number.isSafeInteger(output)) {
      return `${f} returned ${formatTruncatedValue(output)}, expected an integer`;
    }
    return f === 'read' ? undefined : rejectUnappliedOperation(operation);
  };
  return {
    ...buildModelValidation(name, { add: validate, incr: validate, read: validate }),
    about,
    words: [
      exampleOperation('add', 5, 5, 'integers'),
      exampleOperation('incr', 5, 12, 'adds the value to the counter and returns the new sum'),
      exampleOperation('read', null, 12, 'the sum'),
    ],
    structure: name,
    initial: 0,
    begins: counterInitialStates(isGrowing),
    step(state, { f, input, output, outcome }) {
      const sum = f === 'read' ? state : Number(state) + Number(input);
      const hasResult = f === 'read' || (f === 'incr' && outcome === 'ok');
      return !hasResult || (outcome === 'ok' && Number(output) === sum) ? sum : REJECTED;
    },
    isReadOnly: ({ f, input }) => f === 'read' || input === 0,
    effectKey({ f, input, output, outcome }) {
      if (f === 'read') return `read ${outcome} ${Number(output)}`;
      // An `incr` without a result is equivalent to an `add`.
      const result = f === 'incr' && outcome === 'ok' ? ` to ${Number(output)}` : '';
      return `add ${Number(input)}${result}`;
    },
    describe: (operation) =>
      describeCall(
        operation,
        operation.f === 'add' ? undefined : formatTruncatedValue(operation.output),
      ),
    describeState: formatTruncatedValue,
    explainRejection: (state, { f, input, output, outcome }) => {
      if (outcome === 'info') return 'the result of the operation is unknown';
      const sum = f === 'incr' ? Number(state) + Number(input) : state;
      return `the operation returned ${formatTruncatedValue(output)}, but the sum is ${formatTruncatedValue(sum)}`;
    },
  };
}
