import type { Operation } from '../history/history.ts';
import { asObjectOrEmpty, canonicalJson, sameJson } from '../history/json.ts';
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
  step: (state, operation) => (isEchoed(operation) ? state : REJECTED),
  isReadOnly: () => true,
  effectKey: (operation) =>
    isEchoed(operation) ? 'echo' : `echo ${canonicalJson([operation.input, operation.output])}`,
  commutes: () => true,
  describe: (operation) => describeCall(operation, formatTruncatedValue(operation.output)),
  describeState: () => 'no state',
  explainRejection: (_, { input, output }) =>
    `the operation returned ${formatTruncatedValue(output)} instead of ${formatTruncatedValue(input)}`,
};

/** Maelstrom records the whole body of the response as the result. */
function isEchoed({ input, output, outcome }: Operation): boolean {
  if (outcome === 'info' || sameJson(input, output)) return true;
  const { type = 'echo_ok', echo: echoed } = asObjectOrEmpty(output);
  return type === 'echo_ok' && echoed !== undefined && sameJson(input, echoed);
}
