import { decideTable } from '../engines/auto.ts';
import type { Decision } from '../engines/decision.ts';
import { GRACE_NS, withGrace, within, type Slice } from '../engines/run.ts';
import { gaveUp } from '../engines/wgl/slots.ts';
import type { Model } from '../models/model.ts';
import type { Table } from '../history/table.ts';
import type { Budget } from '../verdict.ts';

/** How long a slice of an engine's work takes, if every look at the clock ends one. */
const SLICE_NS = 2e6;
/** Costs in units of about half a microsecond: of a slice, of a decision, of each of its rows. */
const SLICE_WORK = 4_000;
const DECISION_WORK = 200;
const ROW_WORK = 4;
/** The most slices for one decision. The small decisions that evidence needs take one or two. */
const SLICES_MAX = 60;
/**
 * The work allowed for a small and for a large history. A large one was decided fast, or has had
 * its share of the time already.
 */
const WORK_SMALL = 1_200_000;
const WORK_LARGE = 1_000_000;
/**
 * The work allowed for finding where a history becomes illegal, and what each row adds to it: this
 * decides prefixes that may be as long as the whole history.
 */
const WORK_PLACE = 3_000_000;
const WORK_PLACE_ROW = 40;
/** A history with at least so many rows is large. */
const LARGE = 10_000;

/**
 * Limits what gathering evidence may cost. It counts work instead of time, so that the same history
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

  /** @param rows - of the refuted history; evidence must not cost much more than the verdict did */
  static of(budget: Budget, rows: number): Effort {
    const work = rows < LARGE ? WORK_SMALL : WORK_LARGE;
    return new Effort(budget, work + ROW_WORK * rows, SLICES_MAX);
  }

  /**
   * The effort for finding where the history stops being linearizable. One decision may use all of
   * it.
   *
   * @param rows - the size of the refuted history
   */
  static ofPlace(budget: Budget, rows: number): Effort {
    return new Effort(budget, WORK_PLACE + WORK_PLACE_ROW * rows, Infinity);
  }

  /** Sets aside a share of what is left, for an attempt that may fail. @param share - in (0, 1] */
  part(share: number): Effort {
    return new Effort(this.#budget, this.#left * share, this.#slicesMax, this);
  }

  /** True when the effort or the time is used up. */
  get isSpent(): boolean {
    return this.#left <= 0 || this.#isLate;
  }

  get #isLate(): boolean {
    return this.#budget.now() >= this.#budget.deadlineNs;
  }

  /** True when even the grace period after the deadline is over. */
  get isOverdue(): boolean {
    return this.#budget.now() >= this.#budget.deadlineNs + GRACE_NS;
  }

  /** Runs work that only completes a result. @returns undefined if it becomes overdue */
  *complete<T>(work: Generator<Slice, T>): Generator<Slice, T | undefined> {
    return (yield* within(withGrace(this.#budget), work))?.result;
  }

  spend(work: number): void {
    this.#left -= work;
    this.#whole?.spend(work);
  }

  /** Decides a history with the remaining effort. */
  *decide(table: Table, model: Model): Generator<Slice, Decision> {
    return yield* this.run(table.size, (budget) => decideTable(table, model, budget));
  }

  /**
   * Runs an engine with the remaining effort. The engine gets a clock of its own, on which each
   * look takes one slice. So an engine that divides its time among several searches does so here
   * too.
   */
  *run(
    rows: number,
    engine: (budget: Budget) => Generator<Slice, Decision>,
  ): Generator<Slice, Decision> {
    this.spend(DECISION_WORK + ROW_WORK * rows);
    // A linear engine may never yield or check its clock.
    yield 'running';
    if (rows >= LARGE && this.#isLate) return gaveUp('time');
    let elapsedNs = 0;
    const now = (): number => {
      if (this.isSpent) return Infinity;
      elapsedNs += SLICE_NS;
      // The first slice is already paid for by the cost of the rows.
      if (elapsedNs > SLICE_NS) this.spend(SLICE_WORK);
      return elapsedNs;
    };
    const { memoryBytesMax } = this.#budget;
    const budget = { now, deadlineNs: this.#slicesMax * SLICE_NS, memoryBytesMax };
    return yield* engine(budget);
  }
}
