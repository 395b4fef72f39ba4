import type { Level } from './levels.ts';
import type { Task } from './task.ts';

export interface TransactionOptions {
  /** The requested level. It is checked first, and its search may use the whole budget. */
  readonly wanted?: Level;
  /** The names of anomalies that `wanted` forbids, but that the caller tolerates. */
  readonly allow?: readonly string[] | undefined;
  /**
   * Polled regularly in every phase. Once it returns true, the check does a small, fixed amount of
   * further work and leaves the remaining levels undecided. Without this function, the search for
   * `wanted` ends after a number of steps that grows with the history.
   */
  readonly isOver?: () => boolean;
  /**
   * Limits the state of the search for a write order, which is the only memory that can grow faster
   * than the history. A level whose search needs more stays undecided.
   */
  readonly memoryBytesMax?: number;
}

/** The slices that a task may still run after the budget ends: enough for small histories. */
const SLICES_AFTER_CANCEL_MAX = 24;

/** The limits that the caller has set for one check. */
export class IsolationBudget {
  /** True once the caller's `isOver` has returned true. */
  isOver = false;
  /** Whether the caller can cancel the check. */
  readonly isCancellable: boolean;
  readonly memoryBytesMax: number;
  readonly #poll: (() => boolean) | undefined;

  constructor({ isOver, memoryBytesMax = Infinity }: TransactionOptions) {
    this.#poll = isOver;
    this.isCancellable = isOver !== undefined;
    this.memoryBytesMax = memoryBytesMax;
  }

  /** Runs a task. Returns its result, or undefined if the budget ends first. */
  *runWithinBudget<T>(task: Task<T>): Task<T | undefined> {
    for (let grace = SLICES_AFTER_CANCEL_MAX; grace > 0; grace -= Number(this.isOver)) {
      const step = task.next();
      if (step.done === true) return step.value;
      yield;
      this.isOver ||= this.#poll?.() === true;
    }
    return undefined;
  }
}
