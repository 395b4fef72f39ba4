import { setInitialStates } from '../initial-state/collections.ts';
import type { Json, Operation } from '../history/history.ts';
import { canonicalJson, asArrayOrEmpty, sameJson } from '../history/json.ts';
import {
  validateInsertion,
  validateCollectionRead,
  insertIfAbsent,
  sortElements,
  JsonMultiset,
} from './elements.ts';
import { REJECTED, type Model, type Replay } from './model.ts';
import { buildModelValidation, formatTruncatedValue } from './register.ts';
import { formatCount, describeCall, showElements } from './describe.ts';
import { exampleOperation } from './example-operation.ts';

/**
 * A grow-only set that starts empty: `add` v, which may be repeated; `read` → all elements in any
 * order (null if empty). A duplicate in a read is a violation, not malformed input. The state is an
 * array sorted by canonical JSON.
 */
export const set: Model = {
  ...buildModelValidation('set', { add: validateInsertion, read: validateCollectionRead }),
  about: 'a grow-only set; a read returns all elements in any order',
  words: [
    exampleOperation('add', 'a', 'a', ''),
    exampleOperation('read', null, ['a', 'b'], 'in any order'),
  ],
  structure: 'set',
  initial: [],
  begins: setInitialStates,
  step(state, operation) {
    const elements = asArrayOrEmpty(state);
    if (operation.f === 'add') return insertIfAbsent(elements, operation.input) ?? state;
    const seen = asArrayOrEmpty(operation.output);
    // Lengths are compared first, because most mismatches show there and sorting is expensive.
    if (operation.outcome === 'info' || seen.length !== elements.length) return REJECTED;
    return sameJson(sortElements(seen), elements) ? state : REJECTED;
  },
  isReadOnly: ({ f }) => f === 'read',
  effectKey: ({ f, input, output, outcome }) =>
    f === 'add' ? `add ${canonicalJson(input)}` : `read ${outcome} ${canonicalJson(output)}`,
  replay: () => new GrowOnlySetReplay(),
  describe: (operation) =>
    describeCall(operation, operation.f === 'read' ? showElements(operation.output) : undefined),
  describeState: showElements,
  explainRejection: (state, operation) =>
    operation.outcome === 'info'
      ? 'the result of the operation is unknown'
      : explainReadMismatch(asArrayOrEmpty(state), asArrayOrEmpty(operation.output)),
};

function explainReadMismatch(elements: readonly Json[], seen: readonly Json[]): string {
  const times = new JsonMultiset();
  for (const element of seen) times.set(element, times.get(element) + 1);
  const twice = seen.find((element) => times.get(element) > 1);
  if (twice !== undefined)
    return `the operation returned ${formatTruncatedValue(twice)} more than once`;
  const missing = elements.filter((element) => times.get(element) === 0);
  for (const element of elements) times.set(element, 0);
  const extra = seen.filter((element) => times.get(element) > 0);
  const parts: string[] = [];
  if (extra.length > 0)
    parts.push(`the operation returned ${summarizeElements(extra)}, which had not been added`);
  if (missing.length > 0)
    parts.push(`the operation did not return ${summarizeElements(missing)}, which had been added`);
  return parts.join('; ');
}

function summarizeElements(elements: readonly Json[]): string {
  const [first] = elements;
  const rest = elements.length - 1;
  return `${formatTruncatedValue(first ?? null)}${rest > 0 ? ` and ${formatCount(rest, 'other')}` : ''}`;
}

class GrowOnlySetReplay implements Replay {
  /** For each element, 1 plus the number of the last read that returned it (0 if none did). */
  readonly #elements = new JsonMultiset();
  #size = 0;
  #reads = 0;

  apply(operation: Operation): boolean {
    if (operation.f === 'add') {
      if (this.#elements.get(operation.input) === 0) {
        this.#elements.set(operation.input, 1);
        this.#size++;
      }
      return true;
    }
    const seen = asArrayOrEmpty(operation.output);
    if (operation.outcome === 'info' || seen.length !== this.#size) return false;
    const mark = 1 + ++this.#reads;
    for (const element of seen) {
      const marked = this.#elements.get(element);
      if (marked === 0 || marked === mark) return false;
      this.#elements.set(element, mark);
    }
    return true;
  }

  state(): Json {
    return sortElements(Array.from(this.#elements.entries(), ([element]) => element));
  }
}
