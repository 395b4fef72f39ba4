import type { Json, Operation } from '../history/history.ts';
import { canonicalJson, asArrayOrEmpty } from '../history/json.ts';
import { insertIfAbsent, sortElements, JsonMultiset } from './elements.ts';
import { REJECTED, type Model, type Replay } from './model.ts';
import {
  buildModelValidation,
  rejectUnappliedOperation,
  formatTruncatedValue,
} from './register.ts';
import { formatCount, describeCall } from './describe.ts';
import { exampleOperation } from './example-operation.ts';

/**
 * An id generator: `generate` → a non-null value that was never returned before. A crashed call has
 * no effect, because its id is unknown. The state lists the issued ids by canonical JSON.
 */
export const uniqueIds: Model = {
  ...buildModelValidation('unique-ids', {
    generate: (operation) =>
      operation.outcome === 'ok' && operation.output === null
        ? 'generate returned null, expected an id'
        : rejectUnappliedOperation(operation),
  }),
  about: 'a generator of unique ids',
  words: [exampleOperation('generate', null, 7, 'returns a new id: a number or a string')],
  structure: 'ids',
  initial: [],
  step: (state, { output, outcome }) =>
    outcome === 'info' ? state : (insertIfAbsent(asArrayOrEmpty(state), output) ?? REJECTED),
  isReadOnly: ({ outcome }) => outcome === 'info',
  effectKey: ({ output, outcome }) =>
    outcome === 'info' ? 'generate' : `generate ${canonicalJson(output)}`,
  // In either order, two calls are both accepted unless they return the same id.
  commutes: () => true,
  replay: () => new UniqueIdsReplay(),
  describe: (operation) => describeCall(operation, formatTruncatedValue(operation.output)),
  describeState: (state) => `${formatCount(asArrayOrEmpty(state).length, 'id')} issued`,
  explainRejection: (_, { output }) =>
    `the operation returned the id ${formatTruncatedValue(output)}, which had already been issued`,
};

class UniqueIdsReplay implements Replay {
  readonly #ids = new JsonMultiset();

  apply({ output, outcome }: Operation): boolean {
    if (outcome === 'info') return true;
    if (this.#ids.get(output) > 0) return false;
    this.#ids.set(output, 1);
    return true;
  }

  state(): Json {
    return sortElements(Array.from(this.#ids.entries(), ([id]) => id));
  }
}
