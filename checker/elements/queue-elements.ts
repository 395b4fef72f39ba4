import { sliceColumns, type GroupedColumns } from '../history/by-key.ts';
import { Numbering } from '../engines/numbering.ts';
import { NEVER, type Columns } from '../history/table.ts';
import { NULL } from '../history/values.ts';
import { ElementCount, type SomeElements } from './some.ts';

/** What became of the elements of queues. Of all keys together; each queue is counted by itself. */
export interface QueueElements {
  readonly type: 'queue';
  /** Enqueues that were begun, and those that were acknowledged. */
  readonly attempted: number;
  readonly acknowledged: number;
  /**
   * Acknowledged before somebody found the queue empty, and never taken out: a violation always. Where more
   * dequeues crashed than these are, they may have been taken, and count as `left`.
   */
  readonly lost: SomeElements;
  /** Acknowledged and never taken out, which is no harm: still inside, for all that is known. */
  readonly left: SomeElements;
  /** Taken out more often than anybody had put them in: a violation. */
  readonly duplicated: SomeElements;
  /** Taken out though nobody knew whether they had been put in. */
  readonly recovered: SomeElements;
  /** Taken out, and never put in: a violation. */
  readonly unexpected: SomeElements;
}

/**
 * Counts what went into queues and what came out, in linear time.
 *
 * @param history - `enqueue` and `dequeue` only: see `withoutDrains`
 */
export function queueElements({ columns, starts }: GroupedColumns): QueueElements {
  const sum = { attempted: 0, acknowledged: 0 };
  const kinds = {
    lost: new ElementCount(),
    left: new ElementCount(),
    duplicated: new ElementCount(),
    recovered: new ElementCount(),
    unexpected: new ElementCount(),
  };
  for (let part = 0; part < starts.length - 1; part++) {
    const queue = sliceColumns(columns, starts[part] as number, starts[part + 1] as number);
    countQueue(queue, sum, kinds);
  }
  const { lost, left, duplicated, recovered, unexpected } = kinds;
  return {
    type: 'queue',
    ...sum,
    lost: lost.found,
    left: left.found,
    duplicated: duplicated.found,
    recovered: recovered.found,
    unexpected: unexpected.found,
  };
}

function countQueue(
  queue: Columns,
  sum: { attempted: number; acknowledged: number },
  kinds: Readonly<Record<Exclude<keyof QueueElements, 'type' | keyof typeof sum>, ElementCount>>,
): void {
  const { size, f, input, output, return: returns, invoke } = queue;
  const put = queue.functions.indexOf('enqueue');
  const numbers = new Numbering([input, output], NULL);
  const ids: number[] = [];
  const numberOf = (id: number): number => {
    const number = numbers.add(id);
    ids[number] = id;
    return number;
  };
  /** Begins of the last dequeue that found nothing. */
  let lastEmpty = -Infinity;
  let crashedTakes = 0;
  for (let row = 0; row < size; row++) {
    if (f[row] === put) continue;
    if (returns[row] === NEVER) crashedTakes++;
    else if (output[row] === NULL) lastEmpty = invoke[row] as number;
  }
  const attempts = new Int32Array(size);
  const acknowledged = new Int32Array(size);
  /** Acknowledged before the queue was found empty. */
  const settled = new Int32Array(size);
  const takes = new Int32Array(size);
  const count = (counts: Int32Array, at: number): void => {
    counts[at] = (counts[at] as number) + 1;
  };
  for (let row = 0; row < size; row++) {
    const end = returns[row] as number;
    if (f[row] === put) {
      const at = numberOf(input[row] as number);
      count(attempts, at);
      sum.attempted++;
      if (end === NEVER) continue;
      count(acknowledged, at);
      sum.acknowledged++;
      if (end < lastEmpty) count(settled, at);
    } else if (end !== NEVER && output[row] !== NULL) {
      count(takes, numberOf(output[row] as number));
    }
  }
  const missing = (counts: Int32Array, at: number): number =>
    Math.max(0, (counts[at] as number) - (takes[at] as number));
  const missed = ids.reduce((all, _, at) => all + missing(settled, at), 0);
  const areLost = missed > crashedTakes;
  for (const [at, id] of ids.entries()) {
    const [began = 0, known = 0, taken = 0] = [attempts[at], acknowledged[at], takes[at]];
    const lost = areLost ? missing(settled, at) : 0;
    kinds.lost.add(queue, id, lost);
    kinds.left.add(queue, id, missing(acknowledged, at) - lost);
    if (began === 0) kinds.unexpected.add(queue, id, taken);
    else kinds.duplicated.add(queue, id, taken - began);
    kinds.recovered.add(queue, id, Math.min(taken, began) - known);
  }
}
