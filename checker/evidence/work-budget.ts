import { decideWithBestEngine } from '../engines/auto.ts';
import type { Decision } from '../engines/decision.ts';
import { GRACE_NS, withGrace, within, type Slice } from '../engines/run.ts';
import { unknownDecision } from '../engines/wgl/slots.ts';
import type { Model } from '../models/model.ts';
import type { Table } from '../history/table.ts';
import type { Budget } from '../verdict.ts';

/** The simulated time that passes with each clock read by an engine: one slice of work. */
const SIMULATED_SLICE_NS = 2e6;
/** The cost of a slice, a decision and a row, in work units of about half a microsecond. */
const WORK_UNITS_PER_SLICE = 4_000;
const WORK_UNITS_PER_DECISION = 200;
const WORK_UNITS_PER_ROW = 4;
/** The maximum number of slices per decision. Decisions during minimization take one or two. */
const SLICES_PER_DECISION_MAX = 60;
/**
 * The work budgets for a small and a large history. A large history was either decided quickly or
 * has already used much time.
 */
const SMALL_HISTORY_WORK = 1_200_000;
const LARGE_HISTORY_WORK = 1_000_000;
/**
 * The work budget for locating the first violation: a base amount plus an amount per row, because
 * the prefixes to decide may be as long as the whole history.
 */
const LOCATE_WORK_BASE = 3_000_000;
const LOCATE_WORK_PER_ROW = 40;
/** The number of rows from which a history counts as large. */
const LARGE_HISTORY_ROWS = 10_000;

/**
 * Limits the cost of collecting evidence. The budget counts work instead of time, so that a history
 * gives the same evidence on every machine. The caller's deadline also applies.
 */
export class WorkBudget {
  readonly #budget: Budget;
  readonly #parent: WorkBudget | undefined;
  readonly #slicesMax: number;
  #left: number;

  private constructor(budget: Budget, left: number, slicesMax: number, parent?: WorkBudget) {
    this.#budget = budget;
    this.#left = left;
    this.#slicesMax = slicesMax;
    this.#parent = parent;
  }

  /** Returns the budget for `rows` operations. Evidence must cost little more than the verdict. */
  static of(budget: Budget, rows: number): WorkBudget {
    const work = rows < LARGE_HISTORY_ROWS ? SMALL_HISTORY_WORK : LARGE_HISTORY_WORK;
    return new WorkBudget(budget, work + WORK_UNITS_PER_ROW * rows, SLICES_PER_DECISION_MAX);
  }

  /** Returns the budget for locating the first violation. A single decision may use all of it. */
  static forLocating(budget: Budget, rows: number): WorkBudget {
    return new WorkBudget(budget, LOCATE_WORK_BASE + LOCATE_WORK_PER_ROW * rows, Infinity);
  }

  /** Returns a share in (0, 1] of the remaining budget, for an attempt that may fail. */
  subBudget(share: number): WorkBudget {
    return new WorkBudget(this.#budget, this.#left * share, this.#slicesMax, this);
  }

  /** True if the work budget is exhausted or the deadline has passed. */
  get isExhausted(): boolean {
    return this.#left <= 0 || this.#isLate;
  }

  get #isLate(): boolean {
    return this.#budget.now() >= this.#budget.deadlineNs;
  }

  /** True if the grace period after the deadline has passed too. */
  get isOverdue(): boolean {
    return this.#budget.now() >= this.#budget.deadlineNs + GRACE_NS;
  }

  /** Runs work that only finalizes a result. Returns undefined if the grace period ends first. */
  *complete<T>(work: Generator<Slice, T>): Generator<Slice, T | undefined> {
    return (yield* within(withGrace(this.#budget), work))?.result;
  }

  spend(work: number): void {
    this.#left -= work;
    this.#parent?.spend(work);
  }

  *decide(table: Table, model: Model): Generator<Slice, Decision> {
    return yield* this.run(table.size, (budget) => decideWithBestEngine(table, model, budget));
  }

  /**
   * Runs an engine within the remaining budget. The engine gets a simulated clock that advances by
   * one slice per read, so it can still divide its time among several searches.
   */
  *run(
    rows: number,
    engine: (budget: Budget) => Generator<Slice, Decision>,
  ): Generator<Slice, Decision> {
    this.spend(WORK_UNITS_PER_DECISION + WORK_UNITS_PER_ROW * rows);
    // A linear-time engine may never yield or read its clock.
    yield 'running';
    if (rows >= LARGE_HISTORY_ROWS && this.#isLate) return unknownDecision('time');
    let elapsedNs = 0;
    const now = (): number => {
      if (this.isExhausted) return Infinity;
      elapsedNs += SIMULATED_SLICE_NS;
      // The cost of the rows already covers the first slice.
      if (elapsedNs > SIMULATED_SLICE_NS) this.spend(WORK_UNITS_PER_SLICE);
      return elapsedNs;
    };
    const { memoryBytesMax } = this.#budget;
    const budget = { now, deadlineNs: this.#slicesMax * SIMULATED_SLICE_NS, memoryBytesMax };
    return yield* engine(budget);
  }
}
