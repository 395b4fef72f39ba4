/** A callback that runs at a simulated time. */
export type ScheduledCallback = () => void;

/** A min-heap of actions by time, then insertion order. Parallel arrays avoid allocations. */
export class EventQueue {
  readonly #times: number[] = [];
  readonly #orders: number[] = [];
  readonly #actions: ScheduledCallback[] = [];
  #added = 0;

  get size(): number {
    return this.#times.length;
  }

  /** The time of the next event, or Infinity if the queue is empty. */
  get nextEventTimeNs(): number {
    return this.#times[0] ?? Infinity;
  }

  add(atNs: number, action: ScheduledCallback): void {
    const order = this.#added++;
    let at = this.#times.length;
    this.#times.push(atNs);
    this.#orders.push(order);
    this.#actions.push(action);
    while (at > 0) {
      const parent = (at - 1) >> 1;
      // A new event goes after all existing events with the same time.
      if (atNs >= (this.#times[parent] as number)) break;
      this.#moveHeapEntry(parent, at);
      at = parent;
    }
    this.#setHeapEntry(at, atNs, order, action);
  }

  /** Removes and returns the earliest action. The queue must not be empty. */
  popEarliest(): ScheduledCallback {
    const first = this.#actions[0] as ScheduledCallback;
    const time = this.#times.pop() as number;
    const order = this.#orders.pop() as number;
    const action = this.#actions.pop() as ScheduledCallback;
    if (this.#times.length > 0) this.#siftDown(time, order, action);
    return first;
  }

  /** Sifts an entry down from the vacated root. */
  #siftDown(time: number, order: number, action: ScheduledCallback): void {
    const size = this.#times.length;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= size) break;
      if (child + 1 < size && this.#isEarlierEvent(child + 1, child)) child += 1;
      const childTime = this.#times[child] as number;
      if (time < childTime) break;
      if (time === childTime && order < (this.#orders[child] as number)) break;
      this.#moveHeapEntry(child, at);
      at = child;
    }
    this.#setHeapEntry(at, time, order, action);
  }

  #isEarlierEvent(a: number, b: number): boolean {
    const [timeA, timeB] = [this.#times[a] as number, this.#times[b] as number];
    if (timeA !== timeB) return timeA < timeB;
    return (this.#orders[a] as number) < (this.#orders[b] as number);
  }

  #moveHeapEntry(from: number, to: number): void {
    this.#setHeapEntry(
      to,
      this.#times[from] as number,
      this.#orders[from] as number,
      this.#actions[from] as ScheduledCallback,
    );
  }

  #setHeapEntry(at: number, time: number, order: number, action: ScheduledCallback): void {
    this.#times[at] = time;
    this.#orders[at] = order;
    this.#actions[at] = action;
  }
}
