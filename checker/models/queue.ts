import { queueInitialStates } from '../initial-state/collections.ts';
import type { Json, Operation } from '../history/history.ts';
import { canonicalJson, asArrayOrEmpty, sameJson } from '../history/json.ts';
import { validateInsertion, lowerBoundByJson, sortElements, JsonMultiset } from './elements.ts';
import { REJECTED, type Model, type Replay } from './model.ts';
import {
  buildModelValidation,
  rejectUnappliedOperation,
  formatTruncatedValue,
} from './register.ts';
import { formatCount, describeCall, showElements } from './describe.ts';
import { exampleOperation } from './example-operation.ts';

const DRAIN_EXAMPLE = {
  ...exampleOperation('drain', null, ['a', 'b'], 'dequeues until the queue is empty'),
  isSeries: true,
} as const;

/**
 * A FIFO queue that starts empty: `enqueue` v (never null); `dequeue` → the oldest element, or null
 * if empty. A crashed dequeue removes the oldest element and is rejected if there is none. The
 * state is an array, oldest first.
 */
export const queue: Model = orderedContainerModel('queue', 'a FIFO queue');

/**
 * A stack that starts empty: `push` v (never null); `pop` → the newest element, or null if empty. A
 * crashed pop removes the newest element and is rejected if there is none. The state is an array,
 * oldest first.
 */
export const stack: Model = orderedContainerModel('stack', 'a stack');

/**
 * Like `queue`, but `dequeue` may return any element. The state is sorted by canonical JSON.
 *
 * A crashed dequeue removes the *smallest* element and is rejected if there is none. This keeps the
 * model deterministic and gives the same verdicts as a free choice:
 *
 * - A linearization that removes the smallest element is one of the choices.
 * - In any other linearization, move each crashed dequeue of `x` to just before the next empty
 *   dequeue, or drop it if there is none. It has no deadline, no other dequeue takes that `x`, and
 *   only an empty dequeue notices it. Each run of crashed dequeues then empties the queue, which
 *   removing the smallest element each time does too.
 */
export const unorderedQueue: Model = {
  ...queueModelBase('unordered-queue', 'enqueue', 'dequeue'),
  about: 'a queue that returns its elements in any order',
  structure: 'bag',
  step(state, operation) {
    const elements = asArrayOrEmpty(state);
    if (operation.f === 'enqueue') {
      return elements.toSpliced(lowerBoundByJson(elements, operation.input), 0, operation.input);
    }
    if (operation.outcome === 'info') return elements.length === 0 ? REJECTED : elements.slice(1);
    if (operation.output === null) return elements.length === 0 ? state : REJECTED;
    const at = lowerBoundByJson(elements, operation.output);
    const found = elements[at];
    if (found === undefined || !sameJson(found, operation.output)) return REJECTED;
    return elements.toSpliced(at, 1);
  },
  replay: () => new UnorderedQueueReplayer(),
  explainRejection(state, operation) {
    const elements = asArrayOrEmpty(state);
    if (operation.outcome === 'info') return 'the queue is empty';
    return operation.output === null
      ? `the operation returned empty, but the queue held ${formatCount(elements.length, 'element')}`
      : `the operation returned ${formatTruncatedValue(operation.output)}, which was not in the queue (${showElements(state)})`;
  },
};

function orderedContainerModel(name: 'queue' | 'stack', about: string): Model {
  const [put, take] = name === 'queue' ? ['enqueue', 'dequeue'] : ['push', 'pop'];
  const next = name === 'queue' ? 'oldest' : 'newest';
  const at = name === 'queue' ? 0 : -1;
  return {
    ...queueModelBase(name, put, take),
    about,
    structure: name,
    step: (state, operation) =>
      operation.f === put
        ? [...asArrayOrEmpty(state), operation.input]
        : applyRemoval(state, operation, at),
    replay: () => new QueueOrStackReplay(next),
    explainRejection: (state, operation) =>
      explainWrongRemoval(asArrayOrEmpty(state), operation, next),
  };
}

/** The members that the queue and stack models share. */
function queueModelBase(name: string, put: string, take: string) {
  return {
    ...buildModelValidation(name, { [put]: validateInsertion, [take]: rejectUnappliedOperation }),
    words: [
      exampleOperation(put, 'a', 'a', 'the value must not be null'),
      exampleOperation(take, null, 'a', 'returns null if the collection is empty'),
      ...(take === 'dequeue' ? [DRAIN_EXAMPLE] : []),
    ],
    initial: [],
    begins: queueInitialStates(put, take),
    isReadOnly: ({ f, outcome, output }: Operation) =>
      f === take && outcome === 'ok' && output === null,
    effectKey({ f, input, output, outcome }: Operation): string {
      if (f === put) return `${put} ${canonicalJson(input)}`;
      return outcome === 'info' ? take : `${take} ${canonicalJson(output)}`;
    },
    describe(operation: Operation): string {
      if (operation.f === put) return describeCall(operation);
      return describeCall(
        operation,
        operation.output === null ? 'empty' : formatTruncatedValue(operation.output),
      );
    },
    describeState: showElements,
  } satisfies Partial<Model>;
}

/** Applies a removal of the element at index 0 (the oldest) or -1 (the newest). */
function applyRemoval(state: Json, operation: Operation, at: 0 | -1): Json | typeof REJECTED {
  const elements = asArrayOrEmpty(state);
  const { outcome, output } = operation;
  const next = elements.at(at);
  if (outcome === 'ok' && output === null) return next === undefined ? state : REJECTED;
  if (next === undefined || (outcome === 'ok' && !sameJson(next, output))) return REJECTED;
  return elements.toSpliced(at, 1);
}

function explainWrongRemoval(
  elements: readonly Json[],
  { outcome, output }: Operation,
  which: 'oldest' | 'newest',
): string {
  if (outcome === 'info') return 'the collection is empty';
  if (output === null)
    return `the operation returned empty, but the collection held ${formatCount(elements.length, 'element')}`;
  const next = elements.at(which === 'oldest' ? 0 : -1);
  const instead =
    next === undefined
      ? 'the collection was empty'
      : `the ${which} was ${formatTruncatedValue(next)}`;
  return `the operation returned ${formatTruncatedValue(output)}, but ${instead}`;
}

class QueueOrStackReplay implements Replay {
  readonly #next: 'oldest' | 'newest';
  /** The elements before `#begin` have been removed. */
  #elements: Json[] = [];
  #begin = 0;

  constructor(next: 'oldest' | 'newest') {
    this.#next = next;
  }

  apply({ f, input, output, outcome }: Operation): boolean {
    if (f === 'enqueue' || f === 'push') {
      this.#elements.push(input);
      return true;
    }
    const isEmpty = this.#begin === this.#elements.length;
    if (isEmpty) return outcome === 'ok' && output === null;
    const at = this.#next === 'oldest' ? this.#begin : this.#elements.length - 1;
    if (outcome === 'ok' && !sameJson(this.#elements[at] ?? null, output)) return false;
    if (this.#next === 'newest') this.#elements.pop();
    else if (++this.#begin * 2 > this.#elements.length) {
      this.#elements = this.#elements.slice(this.#begin);
      this.#begin = 0;
    }
    return true;
  }

  state(): Json {
    return this.#elements.slice(this.#begin);
  }
}

class UnorderedQueueReplayer implements Replay {
  readonly #counts = new JsonMultiset();
  #size = 0;
  /** The elements in descending order, sorted once per run of crashed dequeues. */
  #descending: Json[] | undefined;

  apply({ f, input, output, outcome }: Operation): boolean {
    if (f === 'enqueue' || outcome === 'ok') this.#descending = undefined;
    if (f === 'enqueue') {
      this.#counts.set(input, this.#counts.get(input) + 1);
      this.#size++;
      return true;
    }
    if (outcome === 'ok' && output === null) return this.#size === 0;
    if (this.#size === 0) return false;
    const wanted = outcome === 'ok' ? output : this.#takeSmallestElement();
    const count = this.#counts.get(wanted);
    if (count === 0) return false;
    this.#counts.set(wanted, count - 1);
    this.#size--;
    return true;
  }

  state(): Json {
    const each = Array.from(this.#counts.entries(), ([element, count]) =>
      Array.from({ length: count }, () => element),
    );
    return sortElements(each.flat(1));
  }

  #takeSmallestElement(): Json {
    this.#descending ??= asArrayOrEmpty(this.state()).toReversed();
    return this.#descending.pop() ?? null;
  }
}
