import { decideWithBestEngine } from '../engines/auto.ts';
import type { Decision } from '../engines/decision.ts';
import { GRACE_NS, withGrace, within, type Slice } from '../engines/run.ts';
import { unknownDecision } from '../engines/wgl/slots.ts';
import type { Model } from '../models/model.ts';
import type { Table } from '../history/table.ts';
import type { Budget } from '../verdict.ts';

/** The simulated time that passes with each clock read by an engine: one slice of work. */
const VIRTUAL_TIME_SLICE_NS = 2e6;
/** The cost of a slice, a decision and a row, in work units of about half a microsecond. */
const ENGINE_TIME_SLICE_COST = 4_000;
const ENGINE_START_COST = 200;
const COST_PER_OPERATION = 4;
/** The maximum number of slices per decision. Decisions during minimization take one or two. */
const TIME_SLICES_PER_CHECK_MAX = 60;
/**
 * The work budgets for a small and a large history. A large history was either decided quickly or
 * has already used much time.
 */
const SMALL_HISTORY_WORK_UNITS = 1_200_000;
const LARGE_HISTORY_WORK_UNITS = 1_000_000;
/**
 * The work budget for locating the first violation: a base amount plus an amount per row, because
 * the prefixes to decide may be as long as the whole history.
 */
const BISECTION_BASE_BUDGET = 3_000_000;
const BISECTION_BUDGET_PER_OPERATION = 40;
const LARGE_HISTORY_OPS_MIN = 10_000;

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
  static forCounterexample(budget: Budget, rows: number): WorkBudget {
    const work = rows < LARGE_HISTORY_OPS_MIN ? SMALL_HISTORY_WORK_UNITS : LARGE_HISTORY_WORK_UNITS;
    return new WorkBudget(budget, work + COST_PER_OPERATION * rows, TIME_SLICES_PER_CHECK_MAX);
  }

  /** Returns the budget for locating the first violation. A single decision may use all of it. */
  static forBisection(budget: Budget, rows: number): WorkBudget {
    return new WorkBudget(
      budget,
      BISECTION_BASE_BUDGET + BISECTION_BUDGET_PER_OPERATION * rows,
      Infinity,
    );
  }

  /** Returns a budget of so many work units, for work that makes no decisions with an engine. */
  static of(budget: Budget, work: number): WorkBudget {
    return new WorkBudget(budget, work, TIME_SLICES_PER_CHECK_MAX);
  }

  /** Returns a share in (0, 1] of the remaining budget, for an attempt that may fail. */
  subBudget(share: number): WorkBudget {
    return new WorkBudget(this.#budget, this.#left * share, this.#slicesMax, this);
  }

  get isExhausted(): boolean {
    return this.#left <= 0 || this.#isPastDeadline;
  }

  get #isPastDeadline(): boolean {
    return this.#budget.now() >= this.#budget.deadlineNs;
  }

  get isPastGracePeriod(): boolean {
    return this.#budget.now() >= this.#budget.deadlineNs + GRACE_NS;
  }

  /** Runs work that only finalizes a result. Returns undefined if the grace period ends first. */
  *runWithinGracePeriod<T>(work: Generator<Slice, T>): Generator<Slice, T | undefined> {
    return (yield* within(withGrace(this.#budget), work))?.result;
  }

  spend(work: number): void {
    this.#left -= work;
    this.#parent?.spend(work);
  }

  /**
   * Decides a history within the remaining budget. The engine gets a simulated clock that advances
   * by one slice per read, so it can still divide its time among several searches.
   */
  *checkHistory(table: Table, model: Model): Generator<Slice, Decision> {
    const rows = table.size;
    this.spend(ENGINE_START_COST + COST_PER_OPERATION * rows);
    // A linear-time engine may never yield or read its clock.
    yield 'running';
    if (rows >= LARGE_HISTORY_OPS_MIN && this.#isPastDeadline) return unknownDecision('time');
    let elapsedNs = 0;
    const now = (): number => {
      if (this.isExhausted) return Infinity;
      elapsedNs += VIRTUAL_TIME_SLICE_NS;
      // The cost of the rows already covers the first slice.
      if (elapsedNs > VIRTUAL_TIME_SLICE_NS) this.spend(ENGINE_TIME_SLICE_COST);
      return elapsedNs;
    };
    const { memoryBytesMax } = this.#budget;
    const evidence = { isOverdue: () => this.isPastGracePeriod };
    const budget = {
      now,
      deadlineNs: this.#slicesMax * VIRTUAL_TIME_SLICE_NS,
      memoryBytesMax,
      evidence,
    };
    return yield* decideWithBestEngine(table, model, budget);
  }
}
