import type { Json, Operation } from '../history/history.ts';
import type { Model, REJECTED, StepMeter } from '../models/model.ts';
import type { EngineBudget } from './decision.ts';

/** Ends a search from inside a step of the model. The search cannot be resumed. */
export class BudgetExceededError extends Error {
  override readonly name = 'BudgetExceededError';
  readonly reason: 'time' | 'memory';

  constructor(reason: 'time' | 'memory') {
    super(`the search ran out of ${reason}`);
    this.reason = reason;
  }
}

/** States of up to this many bytes in total never abort a step, regardless of the memory limit. */
export const STATE_BYTES_ALWAYS_ALLOWED: number = 2 ** 24;
/** Reading the clock costs about as much as the fastest steps. */
const WORK_PER_DEADLINE_CHECK = 16;

/**
 * Runs the steps of a model within a budget, and counts them. One step of a custom model may take
 * any time, so a search cannot wait for the end of its slice to read the clock. Such a model calls
 * `count`. For the others, the clock is read once per slice, which simulated clocks rely on.
 */
export class MeteredModel implements StepMeter {
  readonly model: Model;
  readonly #budget: EngineBudget;
  #nextCheck = WORK_PER_DEADLINE_CHECK;
  /** The number of steps and outcomes so far. It does not depend on the machine. */
  work = 0;
  possibleStates = 1;
  retainedBytes = 0;

  constructor(model: Model, budget: EngineBudget) {
    this.model = model;
    this.#budget = budget;
  }

  /** @throws BudgetExceededError */
  step(state: Json, operation: Operation): Json | typeof REJECTED {
    this.work++;
    return this.model.step(state, operation, this);
  }

  count(outcomes: number, bytes: number): void {
    this.work += outcomes;
    if (this.work < this.#nextCheck) return;
    this.#nextCheck = this.work + WORK_PER_DEADLINE_CHECK;
    const budget = this.#budget;
    if (
      bytes > Math.max(budget.memoryBytesMax / 4, STATE_BYTES_ALWAYS_ALLOWED) ||
      this.retainedBytes > Math.max(budget.memoryBytesMax / 2, STATE_BYTES_ALWAYS_ALLOWED)
    )
      throw new BudgetExceededError('memory');
    if (budget.evidence?.isOverdue() ?? budget.now() >= budget.deadlineNs)
      throw new BudgetExceededError('time');
  }
}
