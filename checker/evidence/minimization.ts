import { runInSlices, type Slice } from '../engines/run.ts';
import type { Counterexample, CounterexampleOperation } from '../verdict.ts';
import type { WorkBudget } from './work-budget.ts';
import type { MinimizerInput } from './starting-points.ts';
import { asOpen, type WeakenedHistory } from './weakening.ts';

/** A counterexample in two forms: one to display and one to derive the explanation from. */
export interface CounterexampleResult {
  readonly counterexample: Counterexample;
  /**
   * The counterexample plus all other operations that could have produced its observed values. An
   * explanation needs them to claim that no other operation wrote a value.
   */
  readonly extended: Counterexample;
}

/** The size of a counterexample, which is built lazily because most candidates are discarded. */
export interface CounterexampleCandidate {
  readonly isMinimal: boolean;
  /** The number of operations, and the number of strong ones among them. */
  readonly size: number;
  readonly strong: number;
  readonly build: () => Generator<Slice, CounterexampleResult>;
}

/** With more weak operations than this, minimization does not try to omit any. */
const PRUNABLE_WEAK_OPS_MAX = 40;

interface SubsetCheckResult {
  readonly isRefuted: boolean;
  /** The rows of the weak operations that the legal order used. */
  readonly used: readonly number[];
}

/** A counterexample up to this size fits on a screen, so all relevant operations are shown. */
export const SMALL_COUNTEREXAMPLE_OPS_MAX = 12;

/**
 * Shrinks a refutation to a minimal set of *strong* operations: the history stays refuted if all
 * other outcomes are treated as unknown, and no proper subset refutes it.
 *
 * Refutation is monotone: if a set does not refute the history, no subset does. The candidates form
 * a pool, sorted by preference. Each round bisects for the shortest prefix of the pool that refutes
 * together with the operations kept so far. The last operation of that prefix is necessary, because
 * the set does not refute without it and the final set is a subset of this one. So that operation
 * is kept, and the rest of the pool after it is dropped.
 */
export class CounterexampleMinimizer {
  #weakening: WeakenedHistory;
  #pool: number[];
  readonly #isKnown: boolean;
  readonly #before: MinimizerInput['before'];
  readonly #effort: WorkBudget;
  #kept: number[] = [];
  /** False once a subset could not be decided. The result may then not be minimal. */
  #isCertain = true;
  /** The rows of the weak operations that some legal order needed. */
  readonly #needed = new Set<number>();

  constructor({ weakening, pool, isKnown, before }: MinimizerInput, effort: WorkBudget) {
    this.#before = before;
    this.#weakening = weakening;
    this.#pool = pool;
    this.#isKnown = isKnown;
    this.#effort = effort;
  }

  *minimize(): Generator<Slice, CounterexampleCandidate | undefined> {
    if (!this.#isKnown && !(yield* this.#isSubsetRefuted(this.#pool))) return undefined;
    const isMinimal =
      (yield* this.#keepNecessaryOps()) && (yield* this.#verifyMinimality()) && this.#isCertain;
    return this.#toCandidate(isMinimal);
  }

  /**
   * Moves the necessary operations from the pool to the kept set. Returns false if the budget ran
   * out, in which case their union still refutes the history.
   */
  *#keepNecessaryOps(): Generator<Slice, boolean> {
    while (this.#pool.length > 0) {
      this.#dropIrrelevantRows();
      if (!(yield* this.#truncateToRefutingPrefix())) return false;
      const last = this.#pool.pop();
      if (last !== undefined) this.#kept.push(last);
    }
    return true;
  }

  /** Truncates the pool to its shortest prefix that still refutes the history. */
  *#truncateToRefutingPrefix(): Generator<Slice, boolean> {
    // Invariant: the first `high` candidates suffice and the first `low` do not (-1 if unknown).
    const isFirst = this.#kept.length === 0;
    let low = isFirst ? 0 : -1;
    let high = this.#pool.length;
    let step = 1;
    while (high - low > 1) {
      if (this.#effort.isExhausted) {
        this.#pool.length = high;
        return false;
      }
      let count = (low + high) >>> 1;
      // The first round gallops from the front, where necessary operations tend to be. Later rounds
      // gallop from the end, because necessary operations are often adjacent.
      if (isFirst && low < step) count = Math.min(count, step);
      if (!isFirst && low < 0) count = Math.max(0, high - step);
      step *= 2;
      const isEnough = yield* this.#isSubsetRefuted([...this.#kept, ...this.#pool.slice(0, count)]);
      if (isEnough) high = count;
      else low = count;
    }
    this.#pool.length = high;
    return true;
  }

  #dropIrrelevantRows(): void {
    const strong = [...this.#kept, ...this.#pool].sort((a, b) => a - b);
    this.#effort.spend(this.#weakening.table.size >>> 2);
    const narrowed = this.#weakening.withoutIrrelevantRows(strong);
    if (narrowed === undefined) return;
    const numbers = new Map(narrowed.rows.map((row, i) => [row, i]));
    const renumbered = (rows: readonly number[]): number[] =>
      rows.map((row) => numbers.get(row) ?? -1);
    this.#kept = renumbered(this.#kept);
    this.#pool = renumbered(this.#pool);
    this.#weakening = narrowed.weakening;
  }

  /**
   * Verifies that every kept operation is necessary: a legal order must exist without its outcome.
   * Those orders also reveal which weak operations are needed.
   */
  *#verifyMinimality(): Generator<Slice, boolean> {
    const orders = new Map<number, readonly number[]>();
    const kept = this.#kept;
    for (const row of kept) {
      if (this.#effort.isPastGracePeriod) return false;
      const others = this.#kept.filter((each) => each !== row);
      const decided = yield* this.#checkSubset(others);
      if (decided === undefined) return false;
      if (decided.isRefuted) this.#kept = others;
      else orders.set(row, decided.used);
    }
    const used = new Set([...orders.values()].flat());
    for (const row of this.#kept) used.delete(row);
    const isTooLarge = this.#kept.length + used.size > SMALL_COUNTEREXAMPLE_OPS_MAX;
    if (isTooLarge && used.size <= PRUNABLE_WEAK_OPS_MAX) yield* this.#pruneWeakOperations(orders);
    else for (const row of used) this.#needed.add(row);
    return true;
  }

  /**
   * Looks for legal orders that need few weak operations, preferably the same ones. It drops the
   * weak operations of each order one by one, as long as some legal order remains.
   *
   * @param orders - for each strong operation: the weak ones in a legal order that exists without
   *   its outcome
   */
  *#pruneWeakOperations(orders: ReadonlyMap<number, readonly number[]>): Generator<Slice, void> {
    for (const row of this.#kept) {
      if (this.#effort.isPastGracePeriod) {
        this.#isCertain = false;
        return;
      }
      const others = this.#kept.filter((each) => each !== row);
      const own = this.#weakening.relevantWeakRows(others).filter((each) => each === row);
      if (yield* this.#hasLegalOrder(others, own)) continue;
      const used = new Set(orders.get(row));
      used.delete(row);
      for (const each of orders.get(row) ?? []) {
        if (!used.delete(each)) continue;
        if (!(yield* this.#hasLegalOrder(others, [...used, ...own]))) used.add(each);
      }
      for (const each of used) this.#needed.add(each);
    }
  }

  /** Whether a legal order exists that uses only these weak operations and those already needed. */
  *#hasLegalOrder(strong: readonly number[], weak: readonly number[]): Generator<Slice, boolean> {
    const all = new Set([...this.#needed, ...weak]);
    for (const row of strong) all.delete(row);
    const decided = yield* this.#checkWithWeakOps(strong, [...all]);
    return decided?.isRefuted === false;
  }

  *#isSubsetRefuted(strong: readonly number[]): Generator<Slice, boolean> {
    const decided = yield* this.#checkSubset(strong);
    if (decided === undefined) this.#isCertain = false;
    return decided?.isRefuted === true;
  }

  *#checkSubset(strong: readonly number[]): Generator<Slice, SubsetCheckResult | undefined> {
    const sorted = [...strong].sort((a, b) => a - b);
    // The search for the relevant operations scans all rows, however few it finds.
    if (this.#weakening.overwrites === undefined)
      this.#effort.spend(this.#weakening.table.size >>> 6);
    return yield* this.#checkWithWeakOps(sorted, this.#weakening.relevantWeakRows(sorted));
  }

  /** Returns undefined if the subset could not be decided within the budget. */
  *#checkWithWeakOps(
    strong: readonly number[],
    weak: readonly number[],
  ): Generator<Slice, SubsetCheckResult | undefined> {
    const weakening = this.#weakening;
    const table = weakening.buildSubhistory(strong, weak);
    const decided = yield* this.#effort.checkHistory(table, weakening.model);
    if (decided.type === 'unknown') return undefined;
    if (decided.type === 'not-linearizable') return { isRefuted: true, used: [] };
    const used: number[] = [];
    for (const row of decided.order) {
      const extended = table.isCompleted(row) ? undefined : weakening.table.rowOf(table.id(row));
      if (extended !== undefined) used.push(extended);
    }
    return { isRefuted: false, used };
  }

  /**
   * Builds the result. It includes all relevant weak operations if they fit on a screen, and
   * otherwise only those that some order needed.
   */
  #toCandidate(isMinimal: boolean): CounterexampleCandidate {
    const strong = [...this.#kept, ...this.#pool].sort((a, b) => a - b);
    const relevant = this.#weakening.relevantWeakRows(strong);
    const needed = [...this.#needed];
    const isScreenful = strong.length + relevant.length <= SMALL_COUNTEREXAMPLE_OPS_MAX;
    const shown = isScreenful || !isMinimal ? [...relevant, ...needed] : needed;
    const kept = new Set(this.#kept);
    const size = strong.length + new Set(shown.filter((row) => !kept.has(row))).size;
    const build = (): Generator<Slice, CounterexampleResult> =>
      this.#buildResult(isMinimal, strong, shown, relevant);
    return { isMinimal, size, strong: strong.length, build };
  }

  *#buildResult(
    isMinimal: boolean,
    strong: readonly number[],
    shown: readonly number[],
    relevant: readonly number[],
  ): Generator<Slice, CounterexampleResult> {
    const direct = this.#weakening.writersOfObservedValues(strong, relevant);
    const counterexample = yield* this.#toCounterexample(isMinimal, strong, shown);
    const extended = yield* this.#toCounterexample(isMinimal, strong, [...shown, ...direct]);
    return { counterexample, extended };
  }

  *#toCounterexample(
    isMinimal: boolean,
    strong: readonly number[],
    weak: readonly number[],
  ): Generator<Slice, Counterexample> {
    const { table } = this.#weakening;
    const isStrong = new Set(strong);
    const before = this.#before;
    const rows = Int32Array.from([...strong, ...weak]).sort();
    const operations: CounterexampleOperation[] = [];
    yield* runInSlices(rows.length, (from, to) => {
      for (let i = from; i < to; i++) {
        const row = rows[i] as number;
        if (row === rows[i - 1]) continue;
        const isWeak = !isStrong.has(row);
        const recorded = table.operation(row);
        const isOwn = before?.syntheticIds.has(recorded.id) === true;
        const operation = isWeak ? asOpen(recorded) : recorded;
        operations.push({ operation, recorded, isWeak, isOwn });
      }
    });
    if (before === undefined) return { isMinimal, operations };
    return { isMinimal, before: { state: before.state, position: before.position }, operations };
  }
}
