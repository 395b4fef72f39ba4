import { packing, type Packing } from './memo.ts';
import { NONE } from '../numbering.ts';
import type { Problem } from './problem.ts';

/**
 * Counts the crashed operations that a search has used. A *run* is a group of crashed operations
 * with the same effect, and a *pool* is what one counter counts.
 *
 * The exact count has one pool for each run and uses its operations in the order of their
 * invocations.
 *
 * A loose count distinguishes fewer configurations, so that the search is faster. Runs share pools
 * there, and a run may be used as often as its pool has operations that were invoked. A run without
 * a pool may be used without limit once its first operation was invoked. Both allow more than
 * really happened, so if no order exists under a loose count, none exists at all.
 */
export class Crashed {
  readonly #problem: Problem;
  readonly #isExact: boolean;
  readonly #poolOf: Int32Array;
  /** For each pool of crashed operations: when these were invoked, ascending. */
  readonly #invoked: readonly Int32Array[];
  readonly #usedOf: Int32Array;
  readonly #runOf: Int32Array;
  readonly #packing: Packing;
  /** For each state: the runs that produce it from another required state, as linked lists. */
  readonly #firstProducer: Int32Array;
  readonly #nextProducer: Int32Array;
  /** How many crashed operations were used from each pool, packed into words. */
  readonly used: Int32Array;
  readonly runs: number;

  /**
   * @param pools - for each run (crashed operations with the same effect) the number of the pool
   *   that counts its uses, from 0; NONE if nothing counts them. By default each run has its own
   */
  constructor(problem: Problem, pools?: Int32Array) {
    const { crashedRuns, completed, size, invoke, values } = problem;
    this.#problem = problem;
    this.#isExact = pools === undefined;
    this.runs = crashedRuns.length;
    this.#poolOf = pools ?? Int32Array.from(crashedRuns, (_, run) => run);
    const invoked: number[][] = [];
    this.#runOf = new Int32Array(size - completed);
    for (const [run, { first, end }] of crashedRuns.entries()) {
      this.#runOf.fill(run, first - completed, end - completed);
      const pool = this.#poolOf[run] as number;
      if (pool === NONE) continue;
      const all = (invoked[pool] ??= []);
      for (let i = first; i < end; i++) all.push(invoke[i] as number);
    }
    this.#invoked = invoked.map((all) => Int32Array.from(all).toSorted());
    this.#usedOf = new Int32Array(invoked.length);
    this.#packing = packing(invoked.map((all) => all.length));
    this.used = new Int32Array(this.#packing.words);
    this.#firstProducer = new Int32Array(this.runs === 0 ? 0 : (values?.states ?? 0)).fill(NONE);
    this.#nextProducer = new Int32Array(this.runs);
    for (const [run, { first }] of crashedRuns.entries()) {
      if (values === undefined || values.requires[first] === NONE) continue;
      const made = values.produces[first] as number;
      this.#nextProducer[run] = this.#firstProducer[made] as number;
      this.#firstProducer[made] = run;
    }
  }

  /** The first run of CAS operations that produce a state; NONE without any. */
  firstProducer(state: number): number {
    return this.#firstProducer[state] as number;
  }

  /** The next run of CAS operations that produce the same state as this one; NONE without any. */
  nextProducer(run: number): number {
    return this.#nextProducer[run] as number;
  }

  get guards(): Int32Array {
    return this.#packing.guards;
  }

  /** True when every crashed operation is used at most once. */
  get isExact(): boolean {
    return this.#isExact;
  }

  /** The next crashed operation to use of a run, if one was invoked before `rank`; else NONE. */
  next(run: number, rank: number): number {
    const { crashedRuns, invoke } = this.#problem;
    const { first } = crashedRuns[run] as Problem['crashedRuns'][number];
    const pool = this.#poolOf[run] as number;
    if (pool === NONE) return (invoke[first] as number) < rank ? first : NONE;
    const used = this.#usedOf[pool] as number;
    const invoked = this.#invoked[pool] as Int32Array;
    if (used === invoked.length || (invoked[used] as number) > rank) return NONE;
    if (this.#isExact) return first + used;
    return (invoke[first] as number) < rank ? first : NONE;
  }

  take(operation: number): void {
    this.#change(operation, 1);
  }

  giveBack(operation: number): void {
    this.#change(operation, -1);
  }

  #change(operation: number, change: 1 | -1): void {
    const run = this.#runOf[operation - this.#problem.completed] as number;
    const pool = this.#poolOf[run] as number;
    if (pool === NONE) return;
    this.#usedOf[pool] = (this.#usedOf[pool] as number) + change;
    const word = this.#packing.wordOf[pool] as number;
    const one = this.#packing.oneOf[pool] as number;
    this.used[word] = (this.used[word] as number) + change * one;
  }

  /**
   * A loose count may have used one crashed operation several times. This replaces each use by an
   * operation of its own, as far as there are enough.
   *
   * @param order - changed in place
   * @returns the runs of which the order uses more operations than there are, or uses some before
   *   they were invoked
   */
  assign(order: Int32Array): readonly number[] {
    const { completed, crashedRuns, invoke, return: returns } = this.#problem;
    const least = new Int32Array(order.length);
    let returned = 0x7fff_ffff;
    for (let i = order.length - 1; i >= 0; i--) {
      returned = Math.min(returned, returns[order[i] as number] as number);
      least[i] = returned;
    }
    const used = new Int32Array(this.runs);
    const overused = new Set<number>();
    for (let i = 0; i < order.length; i++) {
      const operation = order[i] as number;
      if (operation < completed) continue;
      const run = this.#runOf[operation - completed] as number;
      const { first, end } = crashedRuns[run] as Problem['crashedRuns'][number];
      const next = first + (used[run] as number);
      used[run] = next - first + 1;
      if (next < end && (invoke[next] as number) < (least[i] as number)) order[i] = next;
      else overused.add(run);
    }
    return [...overused];
  }
}
