/** A computation that yields regularly, so that its caller can stay responsive or abandon it. */
export type Task<T = void> = Generator<void, T, void>;

/** A step is roughly one visit of an edge: 10 to 100 ns, depending on the processor cache. */
const WORK_STEPS_PER_YIELD = 250_000;
/** The cost in steps of a loop iteration that allocates objects or uses hash tables. */
export const HEAVY_STEP_COST = 8;
/** The length of the runs that the built-in sort handles without yielding. */
export const SORT_RUN_LENGTH: number = 1 << 14;

/** Counts the steps of a task and divides them into slices. The task yields after each slice. */
export class WorkMeter {
  steps = 0;
  #sliceEnd = WORK_STEPS_PER_YIELD;

  /** Adds to the step count. Returns true if a slice has ended, and the caller must then yield. */
  chargeSteps(steps: number): boolean {
    this.steps += steps;
    if (this.steps < this.#sliceEnd) return false;
    this.#sliceEnd = this.steps + WORK_STEPS_PER_YIELD;
    return true;
  }

  /** Visits the indexes below `count`. Each visit costs `cost` steps, plus any that it adds itself. */
  *forEach(count: number, cost: number, visit: (index: number) => void): Task {
    for (let index = 0; index < count;) {
      index = this.#visitSlice(index, count, cost, visit);
      if (this.chargeSteps(0)) yield;
    }
  }

  /** Like `forEach`, but passes ranges of indexes, so that a cheap visit can be a tight loop. */
  *forEachRange(count: number, cost: number, visit: (first: number, end: number) => void): Task {
    for (let first = 0, end; first < count; first = end) {
      const fitting = Math.ceil((this.#sliceEnd - this.steps) / cost);
      end = Math.min(count, first + Math.max(1, fitting)) | 0;
      visit(first, end);
      if (this.chargeSteps(cost * (end - first))) yield;
    }
  }

  /** Charges for work that was done at once, so that a concurrent task gets its share of slices. */
  chargeInSlices(count: number, cost: number): Task {
    return this.forEachRange(count, cost, () => {});
  }

  /** Sorts with a stable merge sort that yields regularly. */
  *sort<T>(items: readonly T[], compare: (a: T, b: T) => number): Task<T[]> {
    const runs: T[][] = [];
    yield* this.forEach(Math.ceil(items.length / SORT_RUN_LENGTH), 0, (i) => {
      const run = items.slice(i * SORT_RUN_LENGTH, (i + 1) * SORT_RUN_LENGTH).sort(compare);
      this.steps += HEAVY_STEP_COST * run.length;
      runs.push(run);
    });
    while (runs.length > 1) {
      for (let i = 0; i + 1 < runs.length; i++) {
        const [left = [], right = []] = runs.slice(i, i + 2);
        const merged: T[] = [];
        let [l, r] = [0, 0];
        yield* this.forEach(left.length + right.length, 2, () => {
          const isLeft =
            r === right.length || (l < left.length && compare(left[l] as T, right[r] as T) <= 0);
          merged.push((isLeft ? left[l++] : right[r++]) as T);
        });
        runs.splice(i, 2, merged);
      }
    }
    return runs[0] ?? [];
  }

  /** This loop is outside the generator because V8 optimizes ordinary functions better. */
  #visitSlice(first: number, count: number, cost: number, visit: (index: number) => void): number {
    let index = first;
    do {
      visit(index++);
      this.steps += cost;
    } while (index < count && this.steps < this.#sliceEnd);
    return index;
  }
}

/** Runs a task to completion without pausing. */
export function runTask<T>(task: Task<T>): T {
  for (;;) {
    const step = task.next();
    if (step.done === true) return step.value;
  }
}
