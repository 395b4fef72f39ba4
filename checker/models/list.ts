import { listInitialStates } from '../initial-state/collections.ts';
import type { Json, Operation } from '../history/history.ts';
import { canonicalJson, sameJson } from '../history/json.ts';
import {
  elementsReadBy,
  stateElements,
  validateInsertion,
  validateCollectionRead,
} from './elements.ts';
import { REJECTED, type Model, type Replay } from './model.ts';
import { show, unknownFunctionMessage } from './register.ts';
import { counted, describeCall, showElements } from './describe.ts';
import { exampleOperation } from './example-operation.ts';

const LIST_FUNCTIONS = ['append', 'read', 'watch'] as const;

/**
 * An append-only list that starts empty: `append` v; `read` → all elements in order (null if
 * empty). `watch` is a read that the client assembled from change notifications.
 */
export const appendList: Model = {
  name: 'append-list',
  about: 'an append-only list; a read returns all elements in order',
  functions: LIST_FUNCTIONS,
  words: [
    exampleOperation('append', 'a', 'a', ''),
    exampleOperation('read', null, ['a', 'b'], 'in order'),
    exampleOperation('watch', null, ['a', 'b'], 'the list as assembled from change notifications'),
  ],
  structure: 'list',
  initial: [],
  begins: listInitialStates,
  malformed(operation) {
    if (operation.f === 'append') return validateInsertion(operation);
    if (operation.f === 'read' || operation.f === 'watch') return validateCollectionRead(operation);
    return unknownFunctionMessage('append-list', LIST_FUNCTIONS, operation);
  },
  step(state, operation) {
    const elements = stateElements(state);
    if (operation.f === 'append') return [...elements, operation.input];
    return operation.outcome === 'ok' && areListsEqual(elements, elementsReadBy(operation))
      ? state
      : REJECTED;
  },
  isReadOnly: ({ f }) => f !== 'append',
  effectKey: ({ f, input, output, outcome }) =>
    f === 'append' ? `append ${canonicalJson(input)}` : `read ${outcome} ${canonicalJson(output)}`,
  replay: () => new AppendOnlyListReplay(),
  describe: (operation) =>
    describeCall(operation, operation.f === 'append' ? undefined : showElements(operation.output)),
  describeState: showElements,
  explainRejection(state, operation) {
    if (operation.outcome === 'info') return 'its result is unknown';
    const elements = stateElements(state);
    const seen = elementsReadBy(operation);
    const at = seen.findIndex(
      (each, i) => i >= elements.length || !sameJson(each, elements[i] ?? null),
    );
    if (at < 0) {
      const missing = counted(elements.length - seen.length, 'element');
      return `it did not return the last ${missing}, starting with ${show(elements[seen.length] ?? null)}`;
    }
    const instead = elements[at];
    return (
      `it returned ${show(seen[at] ?? null)} at position ${at}, where ` +
      (instead === undefined ? 'the list had ended' : `${show(instead)} had been appended`)
    );
  },
};

function areListsEqual(a: readonly Json[], b: readonly Json[]): boolean {
  if (a.length !== b.length) return false;
  // The comparison starts at the end, where reads usually differ.
  for (let i = a.length - 1; i >= 0; i--) if (!sameJson(a[i] ?? null, b[i] ?? null)) return false;
  return true;
}

class AppendOnlyListReplay implements Replay {
  readonly #elements: Json[] = [];

  apply(operation: Operation): boolean {
    if (operation.f !== 'append') {
      return operation.outcome === 'ok' && areListsEqual(this.#elements, elementsReadBy(operation));
    }
    this.#elements.push(operation.input);
    return true;
  }

  state(): Json {
    return [...this.#elements];
  }
}
