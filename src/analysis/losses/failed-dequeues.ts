import type { Operation } from '../../../checker/index.ts';
import { getQueueElementJson, QueueLosses } from '../anomalies/queue-losses.ts';
import { makeIndeterminate } from '../anomalies/relaxation.ts';

/**
 * Returns the failed dequeues with an unknown outcome. That outcome would let them take an element that
 * is enqueued after their end, and the search with deadlines is too slow for queues. So each missing
 * element gets a dequeue that overlaps its time in the queue. If some element gets none, the spare
 * dequeues are left out, and the check finds the loss.
 *
 * @param failed - the failed operations that may have taken effect
 * @param lagEndNs - an empty dequeue before this time may be stale
 */
export function weakenFailedDequeues(
  operations: readonly Operation[],
  failed: readonly Operation[],
  lagEndNs: number,
): readonly Operation[] {
  const isEnqueue = ({ f }: Operation): boolean => f === 'enqueue';
  const dequeues = failed.filter((one) => !isEnqueue(one));
  if (dequeues.length === 0) return [];
  const enqueues = [...operations, ...failed].filter(isEnqueue);
  if (new Set(enqueues.map(getQueueElementJson)).size < enqueues.length)
    return dequeues.map(makeIndeterminate);
  const recorded = operations.filter((one) => !isEnqueue(one));
  const served = recorded.filter(
    ({ outcome, output, invokeTime }) =>
      outcome === 'ok' && (output !== null || invokeTime >= lagEndNs),
  );
  const delivered = new Set(served.map(getQueueElementJson));
  const losses = new QueueLosses([...enqueues, ...served]);
  const stays = operations
    .filter((one) => isEnqueue(one) && one.outcome === 'ok')
    .filter((one) => !delivered.has(getQueueElementJson(one)))
    .flatMap((one) => {
      const end = losses.findFirstMiss(one)?.return;
      return end === undefined ? [] : { start: one.invoke, end };
    })
    .toSorted((a, b) => a.end - b.end);
  const unanswered = recorded.filter(({ outcome }) => outcome === 'info');
  // The earliest ends on both sides give a maximum matching of intervals.
  const spare = new Set(dequeues.toSorted((a, b) => a.return - b.return).concat(unanswered));
  let isComplete = true;
  for (const { start, end } of stays) {
    const taker = spare.values().find((one) => start < one.return && one.invoke < end);
    if (taker === undefined) isComplete = false;
    else spare.delete(taker);
  }
  return dequeues.filter((one) => isComplete || !spare.has(one)).map(makeIndeterminate);
}
