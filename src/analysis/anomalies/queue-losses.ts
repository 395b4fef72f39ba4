import type { Operation } from '../../../checker/index.ts';
import { canonicalJson } from '../../../checker/internal.ts';
import { PrefixMaximumIndex } from './running-maximum.ts';

export function getQueueElementJson({ f, input, output }: Operation): string {
  return canonicalJson(f === 'enqueue' ? input : output);
}

/** Determines how many of the undelivered elements of a queue are lost, and since when. */
export class QueueLosses {
  readonly #earliestPassing: PrefixMaximumIndex<Operation>;
  readonly #unanswered: readonly Operation[];

  constructor(operations: readonly Operation[]) {
    const enqueues = operations.filter(({ f }) => f === 'enqueue');
    const dequeues = operations.filter(({ f }) => f === 'dequeue');
    const enqueuedAt = new Map(enqueues.map((each) => [getQueueElementJson(each), each.invoke]));
    this.#earliestPassing = new PrefixMaximumIndex(
      dequeues.filter(({ outcome }) => outcome === 'ok'),
      (each) => -(enqueuedAt.get(getQueueElementJson(each)) ?? each.invoke),
      (each) => -each.return,
    );
    this.#unanswered = dequeues.filter(({ outcome }) => outcome === 'info');
  }

  /** Returns the first dequeue after an enqueue that found the queue empty or delivered a later element. */
  findFirstMiss(enqueue: Operation): Operation | undefined {
    return this.#earliestPassing.highestBefore(-enqueue.return);
  }

  /**
   * Counts the missing elements that no dequeue without a response can have taken. Such a dequeue
   * must have begun before the first miss of the element.
   */
  count(missing: readonly Operation[]): number {
    const deadlines = missing
      .map((enqueue) => this.findFirstMiss(enqueue)?.return ?? Number.MAX_VALUE)
      .toSorted((a, b) => a - b);
    let taken = 0;
    for (const deadline of deadlines)
      if ((this.#unanswered[taken]?.invoke ?? Infinity) < deadline) taken++;
    return missing.length - taken;
  }
}
