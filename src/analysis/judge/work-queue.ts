/**
 * Keys to decide, in order. The queue is in shared memory, so that each thread takes the next key
 * when it is free.
 */
export interface WorkQueue {
  /** The keys, by number. */
  readonly order: Int32Array;
  /** For each position in `order`: how many operations the keys from there on have together. */
  readonly operationsFrom: Float64Array;
  /** Two numbers: the position of the next key, and 1 when the queue is interrupted. */
  readonly control: Int32Array;
  /** Whether a key's share grows with its size. */
  readonly isBySize: boolean;
}

const NEXT = 0;
const INTERRUPTED = 1;

/** @param sizes - how many operations a key has */
export function workQueue(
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

/**
 * Takes the next key.
 *
 * @returns its position in `order`; undefined when no key is left or the queue is interrupted
 */
export function take(queue: WorkQueue): number | undefined {
  if (isInterrupted(queue)) return undefined;
  const at = Atomics.add(queue.control, NEXT, 1);
  return at < queue.order.length ? at : undefined;
}

/** How many operations the keys have that no thread has taken. */
export function operationsLeft({ control, order, operationsFrom }: WorkQueue): number {
  return operationsFrom[Math.min(Atomics.load(control, NEXT), order.length)] as number;
}

export function interrupt(queue: WorkQueue): void {
  Atomics.store(queue.control, INTERRUPTED, 1);
}

export function isInterrupted(queue: WorkQueue): boolean {
  return Atomics.load(queue.control, INTERRUPTED) === 1;
}

/**
 * How long the key at this position may take. The remaining time of all threads is divided among
 * the remaining keys, so that one hard key leaves time for the others. Keys get equal parts; with
 * `isBySize`, half of the time is divided by their numbers of operations instead. Time that a key
 * does not need goes to those after it.
 *
 * @param leftNs - time until the end of the budget for all keys
 * @param lanes - how many keys are decided at the same time
 */
export function shareNs(queue: WorkQueue, at: number, leftNs: number, lanes: number): number {
  const { order, operationsFrom, isBySize } = queue;
  const from = operationsFrom[at] as number;
  const part = 1 / (order.length - at);
  const own = isBySize ? (1 - (operationsFrom[at + 1] as number) / from) / 2 + part / 2 : part;
  return Math.max(0, Math.min(leftNs, leftNs * lanes * own));
}
