import type { Json, Operation } from '../history/history.ts';
import { canonicalJson, sameJson } from '../history/json.ts';
import { inside, placeOf, sortElements, Tally } from './elements.ts';
import { REJECTED, type Model, type Replay } from './model.ts';
import { malformedObservation, show, unknownFunction } from './register.ts';
import { counted, describeCall } from './wording.ts';
import { word } from './words.ts';

const FUNCTIONS = ['generate'] as const;

/**
 * Gives out ids: `generate` → one that nobody got before, of any kind and in any order; never null. What a
 * crashed one would have got nobody knows, so that it gives nothing.
 *
 * States are arrays of all that were given out, sorted by canonical text.
 */
export const uniqueIds: Model = {
  name: 'unique-ids',
  about: 'ids, of which none is given out twice',
  functions: FUNCTIONS,
  words: [word('generate', null, 7, 'a number or a text that nobody got before')],
  structure: 'ids',
  initial: [],
  malformed(operation) {
    const { f, outcome, output } = operation;
    if (f !== 'generate') return unknownFunction('unique-ids', FUNCTIONS, operation);
    if (outcome === 'ok' && output === null) return 'generate returned null, expected an id';
    return malformedObservation(operation);
  },
  step(state, { output, outcome }) {
    if (outcome === 'info') return state;
    const ids = inside(state);
    const at = placeOf(ids, output);
    const found = ids[at];
    if (found !== undefined && sameJson(found, output)) return REJECTED;
    return ids.toSpliced(at, 0, output);
  },
  isReadOnly: ({ outcome }) => outcome === 'info',
  effectKey: ({ output, outcome }) =>
    outcome === 'info' ? 'generate' : `generate ${canonicalJson(output)}`,
  // Whoever comes first, both get their ids, or they got the same one.
  commutes: () => true,
  replay: () => new GivenOut(),
  describe: (operation) => describeCall(operation, show(operation.output)),
  describeState: (state) => `${counted(inside(state).length, 'id')} given out`,
  explainRejection: (_: Json, { output }: Operation) =>
    `it returned ${show(output)}, which had been given out`,
};

class GivenOut implements Replay {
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
