import type { Level } from './levels.ts';
import type { Task } from './task.ts';

export interface TransactionOptions {
  /** The level that matters most. It is checked first, and its search may use the whole budget. */
  readonly wanted?: Level;
  /**
   * Polled regularly in every phase. After it returns true, the check does a small, fixed amount of
   * further work, and the levels that are still open stay undecided. Without this function, the
   * search for `wanted` ends after a number of steps that grows with the history.
   */
  readonly isOver?: () => boolean;
  /**
   * Limits the memory that can grow faster than the history: the state of the search for an order
   * of writes. A level whose search needs more stays undecided.
   */
  readonly memoryBytesMax?: number;
}

/** A task may run for so many slices after the budget has ended. Small histories need no more. */
const GRACE_SLICES = 24;

/** The limits that the caller has set for one check. */
export class Budget {
  /** True from the first time that the caller's `isOver` returned true. */
  isOver = false;
  /** Whether the caller can end the check. */
  readonly isCancellable: boolean;
  readonly memoryBytesMax: number;
  readonly #poll: (() => boolean) | undefined;

  constructor({ isOver, memoryBytesMax = Infinity }: TransactionOptions) {
    this.#poll = isOver;
    this.isCancellable = isOver !== undefined;
    this.memoryBytesMax = memoryBytesMax;
  }

  /** @returns the result of the task, or undefined when the budget ended first */
  *run<T>(task: Task<T>): Task<T | undefined> {
    for (let grace = GRACE_SLICES; grace > 0; grace -= Number(this.isOver)) {
      const step = task.next();
      if (step.done === true) return step.value;
      yield;
      this.isOver ||= this.#poll?.() === true;
    }
    return undefined;
  }
}
