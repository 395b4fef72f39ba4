import type { Json, OwnModel } from '../../../../checker/index.ts';

/** A register whose states are not JSON, so each thread numbers them in its own way. */
export const model: OwnModel<ReadonlyMap<'value', Json>> = {
  name: 'boxed-register',
  functions: ['read', 'write'],
  initial: new Map([['value', null]]),
  isNondeterministic: true,
  step: (state, { f, input }) => [
    f === 'read'
      ? { state, output: state.get('value') ?? null }
      : { state: new Map([['value', input]]) },
  ],
  equal: (a, b) => a.get('value') === b.get('value'),
  hash: (state) => `box of ${JSON.stringify(state.get('value'))}`,
};
