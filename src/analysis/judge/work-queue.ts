/** A queue of keys to check. It is in shared memory, so any idle thread can take the next key. */
export interface WorkQueue {
  /** The key indexes in processing order. */
  readonly order: Int32Array;
  /** For each position in `order`, the operation count of that key and all later keys. */
  readonly operationsFrom: Float64Array;
  /** Two slots: the position of the next key, and 1 if the queue is interrupted. */
  readonly control: Int32Array;
  /** Whether a key's share of the time grows with its number of operations. */
  readonly isBySize: boolean;
}

const NEXT_POSITION_SLOT = 0;
const INTERRUPT_FLAG_SLOT = 1;

/** @param sizes - returns the number of operations of a key */
export function createWorkQueue(
  order: readonly number[],
  sizes: (key: number) => number,
  isBySize: boolean,
): WorkQueue {
  const shared = new SharedArrayBuffer(order.length * 12 + 16);
  const operationsFrom = new Float64Array(shared, 0, order.length + 1);
  const control = new Int32Array(shared, 8 * (order.length + 1), 2);
  const numbers = new Int32Array(shared, 8 * (order.length + 2), order.length);
  numbers.set(order);
  for (let i = order.length - 1; i >= 0; i--) {
    operationsFrom[i] = (operationsFrom[i + 1] as number) + sizes(order[i] as number);
  }
  return { order: numbers, operationsFrom, control, isBySize };
}

/** Claims the next key and returns its position in `order`; undefined if empty or interrupted. */
export function claimNextKey(queue: WorkQueue): number | undefined {
  if (isInterrupted(queue)) return undefined;
  const at = Atomics.add(queue.control, NEXT_POSITION_SLOT, 1);
  return at < queue.order.length ? at : undefined;
}

/** Returns the total number of operations of the unclaimed keys. */
export function countUnclaimedOperations({ control, order, operationsFrom }: WorkQueue): number {
  return operationsFrom[
    Math.min(Atomics.load(control, NEXT_POSITION_SLOT), order.length)
  ] as number;
}

export function interruptQueue(queue: WorkQueue): void {
  Atomics.store(queue.control, INTERRUPT_FLAG_SLOT, 1);
}

export function isInterrupted(queue: WorkQueue): boolean {
  return Atomics.load(queue.control, INTERRUPT_FLAG_SLOT) === 1;
}

/**
 * Returns the time budget of the key at a position. The remaining time of all threads is divided
 * equally among the remaining keys, so that one hard key cannot starve the others. With `isBySize`,
 * half of the time is divided by operation count instead.
 *
 * @param leftNs - the remaining time for all keys
 * @param lanes - the number of keys that are checked concurrently
 */
export function keyTimeBudgetNs(
  queue: WorkQueue,
  at: number,
  leftNs: number,
  lanes: number,
): number {
  const { order, operationsFrom, isBySize } = queue;
  const from = operationsFrom[at] as number;
  const part = 1 / (order.length - at);
  const own = isBySize ? (1 - (operationsFrom[at + 1] as number) / from) / 2 + part / 2 : part;
  return Math.max(0, Math.min(leftNs, leftNs * lanes * own));
}
