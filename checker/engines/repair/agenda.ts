/** A piece of a search. Before each part of its work, it yields the cost of that part. */
export type Task = Generator<number, void>;

interface Entry {
  readonly task: Task;
  cost: number;
}

/** Runs tasks in the order of their costs. */
export class Agenda {
  readonly #heap: Entry[] = [];

  get size(): number {
    return this.#heap.length;
  }

  add(task: Task, cost: number): void {
    const heap = this.#heap;
    let at = heap.length;
    for (; at > 0 && (heap[(at - 1) >> 1] as Entry).cost >= cost; at = (at - 1) >> 1)
      heap[at] = heap[(at - 1) >> 1] as Entry;
    heap[at] = { task, cost };
  }

  /** Resumes the cheapest task. The agenda must not be empty. */
  runNext(): void {
    const heap = this.#heap;
    const { task } = heap[0] as Entry;
    const last = heap.pop() as Entry;
    let at = 0;
    for (let child = 1; child < heap.length; at = child, child = 2 * at + 1) {
      const hasSibling = child + 1 < heap.length;
      if (hasSibling && (heap[child + 1] as Entry).cost < (heap[child] as Entry).cost) child++;
      if ((heap[child] as Entry).cost >= last.cost) break;
      heap[at] = heap[child] as Entry;
    }
    if (heap.length > 0) heap[at] = last;
    const step = task.next();
    if (step.done !== true) this.add(task, step.value);
  }
}
