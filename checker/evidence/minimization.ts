import { inSlices, type Slice } from '../engines/run.ts';
import type { Counterexample, CounterexampleOperation } from '../verdict.ts';
import type { Effort } from './effort.ts';
import type { Start } from './starts.ts';
import { asOpen, type Weakening } from './weakening.ts';

/** A counterexample, to show it and to explain it. */
export interface Found {
  readonly counterexample: Counterexample;
  /**
   * The same counterexample, with all other operations that could have produced what it shows as
   * read. A sentence that nobody else did so relies on them.
   */
  readonly whole: Counterexample;
}

/** A counterexample by its size. Most are discarded, and a large one takes long to build. */
export interface Attempt {
  readonly isMinimal: boolean;
  /** How many operations it has, and how many of them are strong. */
  readonly size: number;
  readonly strong: number;
  readonly build: () => Generator<Slice, Found>;
}

/** With more operations of unknown outcome than this, no attempt is made to leave some out. */
const SPARSE_MAX = 40;

interface Answer {
  readonly isRefuted: boolean;
  /** The operations with unknown outcome that a legal order used, as rows. */
  readonly used: readonly number[];
}

/** What fits on a screen: up to this size, all operations that can matter are shown. */
export const SIZE_GOOD = 12;

/**
 * Reduces a refutation to a minimal set of *strong* operations. The history stays refuted if the
 * outcome of all others counts as unknown, and no smaller part of the set refutes it.
 *
 * Refuting is monotone: if a set does not refute, no part of it does. The candidates are in a pool,
 * sorted by preference. Each round uses bisection to find the shortest beginning of the pool that
 * refutes together with the operations kept so far. The last operation of that beginning is needed
 * for good, because the set without it does not refute, and the final set is a part of this one. So
 * it is kept, and everything behind it in the pool is dropped.
 */
export class Minimization {
  #weakening: Weakening;
  #pool: number[];
  readonly #isKnown: boolean;
  readonly #before: Start['before'];
  readonly #effort: Effort;
  #kept: number[] = [];
  /** False once some part could not be decided. The result may then not be minimal. */
  #isCertain = true;
  /** Rows of operations with unknown outcome that some legal order needed. */
  readonly #needed = new Set<number>();

  constructor({ weakening, pool, isKnown, before }: Start, effort: Effort) {
    this.#before = before;
    this.#weakening = weakening;
    this.#pool = pool;
    this.#isKnown = isKnown;
    this.#effort = effort;
  }

  *run(): Generator<Slice, Attempt | undefined> {
    if (!this.#isKnown && !(yield* this.#refutes(this.#pool))) return undefined;
    const isMinimal = (yield* this.#reduce()) && (yield* this.#verify()) && this.#isCertain;
    return this.#found(isMinimal);
  }

  /**
   * Finds the operations that are needed to refute, and moves them from `pool` to `kept`. @returns
   * false when the effort was used up; both together still refute
   */
  *#reduce(): Generator<Slice, boolean> {
    while (this.#pool.length > 0) {
      this.#narrow();
      if (!(yield* this.#shorten())) return false;
      const last = this.#pool.pop();
      if (last !== undefined) this.#kept.push(last);
    }
    return true;
  }

  /** Cuts the candidates in `pool` to the shortest beginning that still refutes the history. */
  *#shorten(): Generator<Slice, boolean> {
    // Invariant: the first `high` of the pool are enough, the first `low` are not (-1: unknown).
    const isFirst = this.#kept.length === 0;
    let low = isFirst ? 0 : -1;
    let high = this.#pool.length;
    let step = 1;
    while (high - low > 1) {
      if (this.#effort.isSpent) {
        this.#pool.length = high;
        return false;
      }
      let count = (low + high) >>> 1;
      // In the first round search from the front, because what is needed is mostly near. In later
      // rounds search from the end, because needed operations often come next to each other.
      if (isFirst && low < step) count = Math.min(count, step);
      if (!isFirst && low < 0) count = Math.max(0, high - step);
      step *= 2;
      const isEnough = yield* this.#refutes([...this.#kept, ...this.#pool.slice(0, count)]);
      if (isEnough) high = count;
      else low = count;
    }
    this.#pool.length = high;
    return true;
  }

  /** Continues with a smaller history, if one is enough. */
  #narrow(): void {
    const strong = [...this.#kept, ...this.#pool].sort((a, b) => a - b);
    this.#effort.spend(this.#weakening.table.size >>> 2);
    const narrowed = this.#weakening.narrowed(strong);
    if (narrowed === undefined) return;
    const numbers = new Map(narrowed.rows.map((row, i) => [row, i]));
    const renumbered = (rows: readonly number[]): number[] =>
      rows.map((row) => numbers.get(row) ?? -1);
    this.#kept = renumbered(this.#kept);
    this.#pool = renumbered(this.#pool);
    this.#weakening = narrowed.weakening;
  }

  /**
   * Checks that every kept operation is needed: without its outcome there must be a legal order.
   * These orders also show which operations with unknown outcome are needed.
   */
  *#verify(): Generator<Slice, boolean> {
    const orders = new Map<number, readonly number[]>();
    const kept = this.#kept;
    for (const row of kept) {
      if (this.#effort.isOverdue) return false;
      const others = this.#kept.filter((each) => each !== row);
      const decided = yield* this.#decide(others);
      if (decided === undefined) return false;
      if (decided.isRefuted) this.#kept = others;
      else orders.set(row, decided.used);
    }
    const used = new Set([...orders.values()].flat());
    for (const row of this.#kept) used.delete(row);
    const isMuch = this.#kept.length + used.size > SIZE_GOOD;
    if (isMuch && used.size <= SPARSE_MAX) yield* this.#spare(orders);
    else for (const row of used) this.#needed.add(row);
    return true;
  }

  /**
   * Looks for legal orders that need few weak operations, if possible the same ones for all. It
   * tries to leave out the weak operations of each order one by one, as long as some legal order
   * remains.
   *
   * @param orders - for each strong operation: the weak ones in a legal order that exists without
   *   its outcome
   */
  *#spare(orders: ReadonlyMap<number, readonly number[]>): Generator<Slice, void> {
    for (const row of this.#kept) {
      if (this.#effort.isOverdue) {
        this.#isCertain = false;
        return;
      }
      const others = this.#kept.filter((each) => each !== row);
      const own = this.#weakening.mattering(others).filter((each) => each === row);
      const isEnough = function* (
        this: Minimization,
        weak: Iterable<number>,
      ): Generator<Slice, boolean> {
        const all = new Set([...this.#needed, ...weak, ...own]);
        for (const each of others) all.delete(each);
        const decided = yield* this.#decideWith(others, [...all]);
        return decided?.isRefuted === false;
      }.bind(this);
      if (yield* isEnough([])) continue;
      const used = new Set(orders.get(row));
      used.delete(row);
      for (const each of orders.get(row) ?? []) {
        if (!used.delete(each)) continue;
        if (!(yield* isEnough(used))) used.add(each);
      }
      for (const each of used) this.#needed.add(each);
    }
  }

  *#refutes(strong: readonly number[]): Generator<Slice, boolean> {
    const decided = yield* this.#decide(strong);
    if (decided === undefined) this.#isCertain = false;
    return decided?.isRefuted === true;
  }

  *#decide(strong: readonly number[]): Generator<Slice, Answer | undefined> {
    const sorted = [...strong].sort((a, b) => a - b);
    return yield* this.#decideWith(sorted, this.#weakening.mattering(sorted));
  }

  /** @returns undefined when this could not be decided with the given effort */
  *#decideWith(
    strong: readonly number[],
    weak: readonly number[],
  ): Generator<Slice, Answer | undefined> {
    const weakening = this.#weakening;
    const table = weakening.tableOf(strong, weak);
    const decided = yield* this.#effort.decide(table, weakening.model);
    if (decided.type === 'unknown') return undefined;
    if (decided.type === 'not-linearizable') return { isRefuted: true, used: [] };
    const used: number[] = [];
    for (const row of decided.order) {
      const whole = table.isCompleted(row) ? undefined : weakening.table.rowOf(table.id(row));
      if (whole !== undefined) used.push(whole);
    }
    return { isRefuted: false, used };
  }

  /**
   * Makes the result. It shows all operations with unknown outcome that can matter if everything
   * fits on a screen, else only those that some order needed.
   */
  #found(isMinimal: boolean): Attempt {
    const strong = [...this.#kept, ...this.#pool].sort((a, b) => a - b);
    const matter = this.#weakening.mattering(strong);
    const needed = [...this.#needed];
    const isScreenful = strong.length + matter.length <= SIZE_GOOD;
    const told = isScreenful || !isMinimal ? [...matter, ...needed] : needed;
    const size = strong.length + new Set(told).difference(new Set(this.#kept)).size;
    const build = (): Generator<Slice, Found> => this.#build(isMinimal, strong, told, matter);
    return { isMinimal, size, strong: strong.length, build };
  }

  *#build(
    isMinimal: boolean,
    strong: readonly number[],
    told: readonly number[],
    matter: readonly number[],
  ): Generator<Slice, Found> {
    const direct = this.#weakening.direct(strong, matter);
    const counterexample = yield* this.#operations(isMinimal, strong, told);
    const whole = yield* this.#operations(isMinimal, strong, [...told, ...direct]);
    return { counterexample, whole };
  }

  *#operations(
    isMinimal: boolean,
    strong: readonly number[],
    weak: readonly number[],
  ): Generator<Slice, Counterexample> {
    const { table } = this.#weakening;
    const isStrong = new Set(strong);
    const before = this.#before;
    const rows = Int32Array.from([...strong, ...weak]).sort();
    const operations: CounterexampleOperation[] = [];
    yield* inSlices(rows.length, (from, to) => {
      for (let i = from; i < to; i++) {
        const row = rows[i] as number;
        if (row === rows[i - 1]) continue;
        const isWeak = !isStrong.has(row);
        const recorded = table.operation(row);
        const isOwn = before?.ownIds.has(recorded.id) === true;
        operations.push({
          operation: isWeak ? asOpen(recorded) : recorded,
          recorded,
          isWeak,
          isOwn,
        });
      }
    });
    return {
      isMinimal,
      ...(before === undefined
        ? undefined
        : { before: { state: before.state, position: before.position } }),
      operations,
    };
  }
}
