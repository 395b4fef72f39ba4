import { listInitialStates } from '../initial-state/collections.ts';
import type { Json, Operation } from '../history/history.ts';
import { canonicalJson, asArrayOrEmpty, sameJson } from '../history/json.ts';
import { validateInsertion, validateCollectionRead } from './elements.ts';
import { REJECTED, type Model, type Replay } from './model.ts';
import { buildModelValidation, formatTruncatedValue } from './register.ts';
import { formatCount, describeCall, showElements } from './describe.ts';
import { exampleOperation } from './example-operation.ts';

/**
 * An append-only list that starts empty: `append` v; `read` → all elements in order (null if
 * empty). `watch` is a read that the client assembled from change notifications.
 */
export const appendList: Model = {
  ...buildModelValidation('append-list', {
    append: validateInsertion,
    read: validateCollectionRead,
    watch: validateCollectionRead,
  }),
  about: 'an append-only list; a read returns all elements in order',
  words: [
    exampleOperation('append', 'a', 'a', ''),
    exampleOperation('read', null, ['a', 'b'], 'in order'),
    exampleOperation('watch', null, ['a', 'b'], 'a read assembled from change notifications'),
  ],
  structure: 'list',
  initial: [],
  begins: listInitialStates,
  step(state, operation) {
    const elements = asArrayOrEmpty(state);
    if (operation.f === 'append') return [...elements, operation.input];
    return readMatchesList(operation, elements) ? state : REJECTED;
  },
  isReadOnly: ({ f }) => f !== 'append',
  effectKey: ({ f, input, output, outcome }) =>
    f === 'append' ? `append ${canonicalJson(input)}` : `read ${outcome} ${canonicalJson(output)}`,
  replay: () => new AppendOnlyListReplay(),
  describe: (operation) =>
    describeCall(operation, operation.f === 'append' ? undefined : showElements(operation.output)),
  describeState: showElements,
  explainRejection(state, operation) {
    if (operation.outcome === 'info') return 'the result of the operation is unknown';
    const elements = asArrayOrEmpty(state);
    const seen = asArrayOrEmpty(operation.output);
    const at = seen.findIndex(
      (each, i) => i >= elements.length || !sameJson(each, elements[i] ?? null),
    );
    if (at < 0) {
      const missing = formatCount(elements.length - seen.length, 'element');
      return `the operation did not return the last ${missing}, starting with ${formatTruncatedValue(elements[seen.length] ?? null)}`;
    }
    const instead = elements[at];
    return (
      `the operation returned ${formatTruncatedValue(seen[at] ?? null)} at position ${at}, where ` +
      (instead === undefined
        ? 'the list had ended'
        : `${formatTruncatedValue(instead)} had been appended`)
    );
  },
};

function readMatchesList({ outcome, output }: Operation, elements: readonly Json[]): boolean {
  const seen = asArrayOrEmpty(output);
  if (outcome !== 'ok' || seen.length !== elements.length) return false;
  // The comparison starts at the end, where reads usually differ.
  for (let i = seen.length - 1; i >= 0; i--) {
    if (!sameJson(elements[i] ?? null, seen[i] ?? null)) return false;
  }
  return true;
}

class AppendOnlyListReplay implements Replay {
  readonly #elements: Json[] = [];

  apply(operation: Operation): boolean {
    if (operation.f !== 'append') return readMatchesList(operation, this.#elements);
    this.#elements.push(operation.input);
    return true;
  }

  state(): Json {
    return [...this.#elements];
  }
}
