import type { Json, Operation } from '../history/history.ts';
import { canonicalJson, sameJson } from '../history/json.ts';
import { stateElements, lowerBoundByJson, sortElements, Tally } from './elements.ts';
import { REJECTED, type Model, type Replay } from './model.ts';
import { validateUnconditional, show, unknownFunctionMessage } from './register.ts';
import { counted, describeCall } from './describe.ts';
import { exampleOperation } from './example-operation.ts';

const ID_GENERATOR_FUNCTIONS = ['generate'] as const;

/**
 * An id generator: `generate` → a non-null value that was never returned before. A crashed call has
 * no effect, because its id is unknown. The state lists the issued ids by canonical JSON.
 */
export const uniqueIds: Model = {
  name: 'unique-ids',
  about: 'a generator of unique ids',
  functions: ID_GENERATOR_FUNCTIONS,
  words: [
    exampleOperation('generate', null, 7, 'a number or string that was never returned before'),
  ],
  structure: 'ids',
  initial: [],
  malformed(operation) {
    const { f, outcome, output } = operation;
    if (f !== 'generate')
      return unknownFunctionMessage('unique-ids', ID_GENERATOR_FUNCTIONS, operation);
    if (outcome === 'ok' && output === null) return 'generate returned null, expected an id';
    return validateUnconditional(operation);
  },
  step(state, { output, outcome }) {
    if (outcome === 'info') return state;
    const ids = stateElements(state);
    const at = lowerBoundByJson(ids, output);
    const found = ids[at];
    if (found !== undefined && sameJson(found, output)) return REJECTED;
    return ids.toSpliced(at, 0, output);
  },
  isReadOnly: ({ outcome }) => outcome === 'info',
  effectKey: ({ output, outcome }) =>
    outcome === 'info' ? 'generate' : `generate ${canonicalJson(output)}`,
  // In either order, two calls are both accepted unless they return the same id.
  commutes: () => true,
  replay: () => new IssuedIds(),
  describe: (operation) => describeCall(operation, show(operation.output)),
  describeState: (state) => `${counted(stateElements(state).length, 'id')} issued`,
  explainRejection: (_: Json, { output }: Operation) =>
    `it returned ${show(output)}, which had already been issued`,
};

class IssuedIds implements Replay {
  readonly #ids = new Tally();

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
