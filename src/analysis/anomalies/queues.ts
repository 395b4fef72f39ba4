import type { Operation } from '../../../checker/index.ts';
import { getQueueElementJson, QueueLosses } from './queue-losses.ts';
import { isLinearizable, type SearchLimits } from './relaxation.ts';
import { PrefixMaximumIndex } from './running-maximum.ts';
import type { KeyViolationCollector } from './violation.ts';

/** Finds the duplicate and the lost elements of a queue whose elements are unique. */
export function findQueueViolations(
  operations: readonly Operation[],
  evidence: KeyViolationCollector,
): readonly Operation[] {
  const enqueues = operations.filter(({ f }) => f === 'enqueue');
  const dequeues = operations.filter(({ f }) => f === 'dequeue');
  if (new Set(enqueues.map(getQueueElementJson)).size < enqueues.length) return operations;
  const deliveries = Map.groupBy(
    dequeues.filter(({ output }) => output !== null),
    getQueueElementJson,
  );
  const explained = new Set<string>();
  for (const [element, [first, second, ...more]] of deliveries) {
    if (first === undefined || second === undefined) continue;
    explained.add(element);
    const predicate = (): string =>
      `returned the same element as ${evidence.describeOperation(first)}`;
    evidence.addViolation('duplicate', second, predicate, {
      name: 'delivered-twice',
      count: 1 + more.length,
      others: [first],
    });
  }

  const drained = findDrainingDequeue(dequeues, deliveries, evidence);
  const missing = enqueues.filter(
    (each) => each.outcome === 'ok' && !deliveries.has(getQueueElementJson(each)),
  );
  const losses = new QueueLosses(operations);
  const lost = losses.count(missing);
  if (drained !== undefined && lost > 0) {
    const predicate = `found the queue empty at the end, but ${lost} of its elements were never delivered`;
    const firstMiss = missing[0] && losses.findFirstMiss(missing[0]);
    evidence.addViolation('lost-write', drained, () => predicate, {
      lost: missing,
      count: lost,
      firstMiss,
    });
    for (const enqueue of missing) explained.add(getQueueElementJson(enqueue));
  }
  const rest = operations.filter((each) => !explained.has(getQueueElementJson(each)));
  return findStaleEmptyDequeues(rest, deliveries, evidence);
}

/** Returns the last final read that found the queue empty, unless a new element followed it. */
function findDrainingDequeue(
  dequeues: readonly Operation[],
  deliveries: ReadonlyMap<string, readonly Operation[]>,
  evidence: KeyViolationCollector,
): Operation | undefined {
  const empty = dequeues.findLast((each) => evidence.isInFinalReads(each) && each.output === null);
  if (empty === undefined) return undefined;
  const isRefuted = deliveries.values().some(([first]) => (first?.invoke ?? -1) > empty.return);
  return isRefuted ? undefined : empty;
}

/**
 * Reports a violation that the loss of undelivered elements explains completely, and returns whether
 * it did. The loss is not proven: a queue that no final read has drained may still hold the elements.
 */
export async function reportPossiblyLostElements(
  operations: readonly Operation[],
  evidence: KeyViolationCollector,
  limits: SearchLimits,
): Promise<boolean> {
  const dequeues = operations.filter(({ f, outcome }) => f === 'dequeue' && outcome === 'ok');
  const delivered = new Set(dequeues.map(getQueueElementJson));
  const isMissing = (each: Operation): boolean =>
    each.f === 'enqueue' && each.outcome === 'ok' && !delivered.has(getQueueElementJson(each));
  const [last, lost] = [dequeues.at(-1), operations.filter(isMissing)];
  if (last === undefined || lost.length === 0) return false;
  const rest = operations.filter((each) => !isMissing(each));
  if ((await isLinearizable(rest, evidence.model, limits)) !== true) return false;
  const predicate = 'skips elements that were never delivered, and may be lost';
  evidence.addUnattributedViolation('other', last.f, predicate, 'lost-write');
  return true;
}

/** Finds stale empty dequeues: those during which the queue always held an element that was delivered. */
function findStaleEmptyDequeues(
  operations: readonly Operation[],
  deliveries: ReadonlyMap<string, readonly Operation[]>,
  evidence: KeyViolationCollector,
): readonly Operation[] {
  const isEmpty = ({ f, outcome, output }: Operation): boolean =>
    f === 'dequeue' && outcome === 'ok' && output === null;
  const deliveredAt = (enqueue: Operation): number =>
    deliveries.get(getQueueElementJson(enqueue))?.[0]?.invoke ?? -1;
  const enqueues = operations.filter(({ f, outcome }) => f === 'enqueue' && outcome === 'ok');
  const longestWaiting = new PrefixMaximumIndex(enqueues, (each) => each.return, deliveredAt);
  // The next element may arrive before the previous one is delivered.
  const isOccupiedThroughout = ({ invoke, return: end }: Operation): boolean => {
    for (let position = invoke; position < end;) {
      const waiting = longestWaiting.highestBefore(position);
      if (waiting === undefined || deliveredAt(waiting) <= position) return false;
      position = deliveredAt(waiting);
    }
    return true;
  };
  for (const dequeue of operations.filter(isEmpty)) {
    const missed = longestWaiting.highestBefore(dequeue.invoke);
    if (missed === undefined || !isOccupiedThroughout(dequeue)) continue;
    evidence.addViolation(
      'stale-read',
      dequeue,
      () => `missed ${evidence.describeOperation(missed)}`,
      { missed },
    );
  }
  if (!evidence.hasViolation('stale-read')) return operations;
  return operations.filter((each) => !isEmpty(each) || evidence.isInFinalReads(each));
}
