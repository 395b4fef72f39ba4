import type { Operation } from '../../checker/index.ts';
import { canonicalJson } from '../../checker/internal.ts';
import type { KeyEvidence } from './violation.ts';

/** Finds the duplicate and the lost elements of a queue whose elements are unique. */
export function checkQueue(
  operations: readonly Operation[],
  evidence: KeyEvidence,
): readonly Operation[] {
  const enqueues = operations.filter(({ f }) => f === 'enqueue');
  const dequeues = operations.filter(({ f }) => f === 'dequeue');
  if (new Set(enqueues.map(elementOf)).size < enqueues.length) return operations;
  const deliveries = Map.groupBy(
    dequeues.filter(({ output }) => output !== null),
    elementOf,
  );
  const explained = new Set<string>();
  for (const [element, [first, second, ...more]] of deliveries) {
    if (first === undefined || second === undefined) continue;
    explained.add(element);
    const predicate = (): string => `returned the same element as ${evidence.describe(first)}`;
    evidence.add('duplicate', second, predicate, 1 + more.length);
  }

  const drained = dequeues.findLast((each) => evidence.isFinal(each) && each.output === null);
  const missing = enqueues.filter(
    (each) => each.outcome === 'ok' && !deliveries.has(elementOf(each)),
  );
  // Each dequeue without a response may have taken one of the missing elements.
  const lost = missing.length - dequeues.filter(({ outcome }) => outcome === 'info').length;
  if (drained !== undefined && lost > 0) {
    const predicate = `found the queue empty at the end, but ${lost} of its elements were never delivered`;
    evidence.add('lost-write', drained, () => predicate, lost);
    for (const enqueue of missing) explained.add(elementOf(enqueue));
  }
  return operations.filter((each) => !explained.has(elementOf(each)));
}

function elementOf({ f, input, output }: Operation): string {
  return canonicalJson(f === 'enqueue' ? input : output);
}
