import { decideTable } from '../engines/auto.ts';
import type { Decision } from '../engines/decision.ts';
import { GRACE_NS, withGrace, within, type Slice } from '../engines/run.ts';
import { gaveUp } from '../engines/wgl/slots.ts';
import type { Model } from '../models/model.ts';
import type { Table } from '../history/table.ts';
import type { Budget } from '../verdict.ts';

/** The simulated time that passes with each clock read by an engine: one slice of work. */
const SLICE_NS = 2e6;
/** The cost of a slice, a decision and a row, in work units of about half a microsecond. */
const SLICE_WORK = 4_000;
const DECISION_WORK = 200;
const ROW_WORK = 4;
/** The maximum number of slices per decision. Decisions during minimization take one or two. */
const SLICES_MAX = 60;
/**
 * The work budgets for a small and a large history. A large history was either decided quickly or
 * has already used much time.
 */
const WORK_SMALL = 1_200_000;
const WORK_LARGE = 1_000_000;
/**
 * The work budget for locating the first violation: a base amount plus an amount per row, because
 * the prefixes to decide may be as long as the whole history.
 */
const WORK_PLACE = 3_000_000;
const WORK_PLACE_ROW = 40;
/** The number of rows from which a history counts as large. */
const LARGE = 10_000;

/**
 * Limits the cost of collecting evidence. The budget counts work instead of time, so that a history
 * gives the same evidence on every machine. The caller's deadline also applies.
 */
export class Effort {
  readonly #budget: Budget;
  readonly #whole: Effort | undefined;
  readonly #slicesMax: number;
  #left: number;

  private constructor(budget: Budget, left: number, slicesMax: number, whole?: Effort) {
    this.#budget = budget;
    this.#left = left;
    this.#slicesMax = slicesMax;
    this.#whole = whole;
  }

  /** Returns the budget for `rows` operations. Evidence must cost little more than the verdict. */
  static of(budget: Budget, rows: number): Effort {
    const work = rows < LARGE ? WORK_SMALL : WORK_LARGE;
    return new Effort(budget, work + ROW_WORK * rows, SLICES_MAX);
  }

  /** Returns the budget for locating the first violation. A single decision may use all of it. */
  static ofPlace(budget: Budget, rows: number): Effort {
    return new Effort(budget, WORK_PLACE + WORK_PLACE_ROW * rows, Infinity);
  }

  /** Returns a share in (0, 1] of the remaining budget, for an attempt that may fail. */
  part(share: number): Effort {
    return new Effort(this.#budget, this.#left * share, this.#slicesMax, this);
  }

  /** True if the work budget is exhausted or the deadline has passed. */
  get isSpent(): boolean {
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
    this.#whole?.spend(work);
  }

  *decide(table: Table, model: Model): Generator<Slice, Decision> {
    return yield* this.run(table.size, (budget) => decideTable(table, model, budget));
  }

  /**
   * Runs an engine within the remaining budget. The engine gets a simulated clock that advances by
   * one slice per read, so it can still divide its time among several searches.
   */
  *run(
    rows: number,
    engine: (budget: Budget) => Generator<Slice, Decision>,
  ): Generator<Slice, Decision> {
    this.spend(DECISION_WORK + ROW_WORK * rows);
    // A linear-time engine may never yield or read its clock.
    yield 'running';
    if (rows >= LARGE && this.#isLate) return gaveUp('time');
    let elapsedNs = 0;
    const now = (): number => {
      if (this.isSpent) return Infinity;
      elapsedNs += SLICE_NS;
      // The cost of the rows already covers the first slice.
      if (elapsedNs > SLICE_NS) this.spend(SLICE_WORK);
      return elapsedNs;
    };
    const { memoryBytesMax } = this.#budget;
    const budget = { now, deadlineNs: this.#slicesMax * SLICE_NS, memoryBytesMax };
    return yield* engine(budget);
  }
}
