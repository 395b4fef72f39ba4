import { canonicalJson, sameJson } from '../history/json.ts';
import { describeCall } from './describe.ts';
import { exampleOperation } from './example-operation.ts';
import { type Model, REJECTED } from './model.ts';
import {
  buildModelValidation,
  formatTruncatedValue,
  rejectUnappliedOperation,
} from './register.ts';

/** A service without state: `echo` v → v. */
export const echo: Model = {
  ...buildModelValidation('echo', { echo: rejectUnappliedOperation }),
  about: 'a service that returns its argument',
  words: [exampleOperation('echo', 'hello', 'hello', 'returns the same value')],
  initial: null,
  step: (state, { input, output, outcome }) =>
    outcome === 'info' || sameJson(input, output) ? state : REJECTED,
  isReadOnly: () => true,
  effectKey: ({ input, output, outcome }) =>
    outcome === 'info' || sameJson(input, output)
      ? 'echo'
      : `echo ${canonicalJson([input, output])}`,
  commutes: () => true,
  describe: (operation) => describeCall(operation, formatTruncatedValue(operation.output)),
  describeState: () => 'no state',
  explainRejection: (_, { input, output }) =>
    `the operation returned ${formatTruncatedValue(output)} instead of ${formatTruncatedValue(input)}`,
};
