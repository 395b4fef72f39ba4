import { computePackedCounterLayout, type PackedCounterLayout } from './memo.ts';
import { NONE } from '../numbering.ts';
import type { SearchProblem } from './problem.ts';

/**
 * Counts the crashed operations that a search has used. A *run* is a group of crashed operations
 * with the same effect, and a *pool* is a set of runs that share one counter.
 *
 * Exact counting has one pool per run, and uses the operations of a run in invocation order.
 *
 * Relaxed counting distinguishes fewer configurations, so the search is faster. Runs share pools,
 * and a run may be used as many times as its pool has invoked operations. A run without a pool may
 * be used without limit once its first operation was invoked. Both rules over-approximate the
 * history, so if no order exists under relaxed counting, none exists at all.
 */
export class CrashedOperationCounter {
  readonly #problem: SearchProblem;
  readonly #poolOf: Int32Array;
  /** The ascending invocation ranks of the crashed operations in each pool. */
  readonly #invoked: readonly Int32Array[];
  readonly #usedOf: Int32Array;
  readonly #runOf: Int32Array;
  readonly #packing: PackedCounterLayout;
  /** For each state: a linked list of the runs of CAS operations that produce it. */
  readonly #firstProducer: Int32Array;
  readonly #nextProducer: Int32Array;
  /** The number of crashed operations used from each pool, packed into 32-bit words. */
  readonly used: Int32Array;
  /** The guard bits of `used`, one above each count. */
  readonly guards: Int32Array;
  readonly runs: number;
  /** True when every crashed operation is used at most once. */
  readonly isExact: boolean;

  /**
   * @param pools - the pool number of each run, or NONE if its uses are not counted. By default,
   *   each run has its own pool.
   */
  constructor(problem: SearchProblem, pools?: Int32Array) {
    const { crashedRuns, completed, size, invoke, values } = problem;
    this.#problem = problem;
    this.isExact = pools === undefined;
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
    this.#packing = computePackedCounterLayout(invoked.map((all) => all.length));
    this.used = new Int32Array(this.#packing.wordCount);
    this.guards = this.#packing.guards;
    this.#firstProducer = new Int32Array(this.runs === 0 ? 0 : (values?.states ?? 0)).fill(NONE);
    this.#nextProducer = new Int32Array(this.runs);
    for (const [run, { first }] of crashedRuns.entries()) {
      if (values === undefined || values.requires[first] === NONE) continue;
      const made = values.produces[first] as number;
      this.#nextProducer[run] = this.#firstProducer[made] as number;
      this.#firstProducer[made] = run;
    }
  }

  /** Returns the first run of crashed CAS operations that produce a state, or NONE. */
  firstCasGroupProducing(state: number): number {
    return this.#firstProducer[state] as number;
  }

  /** Returns the next run of crashed CAS operations that produce the same state, or NONE. */
  nextCasGroupWithSameState(run: number): number {
    return this.#nextProducer[run] as number;
  }

  /** Returns the next unused crashed operation of a run, if invoked before `rank`, or NONE. */
  nextUnusedOperation(run: number, rank: number): number {
    const { crashedRuns, invoke } = this.#problem;
    const { first } = crashedRuns[run] as SearchProblem['crashedRuns'][number];
    const pool = this.#poolOf[run] as number;
    if (pool === NONE) return (invoke[first] as number) < rank ? first : NONE;
    const used = this.#usedOf[pool] as number;
    const invoked = this.#invoked[pool] as Int32Array;
    if (used === invoked.length || (invoked[used] as number) > rank) return NONE;
    if (this.isExact) return first + used;
    return (invoke[first] as number) < rank ? first : NONE;
  }

  adjustUseCount(operation: number, change: 1 | -1): void {
    const run = this.#runOf[operation - this.#problem.completed] as number;
    const pool = this.#poolOf[run] as number;
    if (pool === NONE) return;
    this.#usedOf[pool] = (this.#usedOf[pool] as number) + change;
    const word = this.#packing.wordOf[pool] as number;
    const one = this.#packing.increments[pool] as number;
    this.used[word] = (this.used[word] as number) + change * one;
  }

  /**
   * Replaces each use of a crashed operation in `order`, in place, by a distinct operation of the
   * same run. Under relaxed counting, an order may use one operation several times.
   *
   * @returns the runs with too few operations, or with too few that were invoked in time
   */
  assignDistinctOperations(order: Int32Array): readonly number[] {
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
      const { first, end } = crashedRuns[run] as SearchProblem['crashedRuns'][number];
      const next = first + (used[run] as number);
      used[run] = next - first + 1;
      if (next < end && (invoke[next] as number) < (least[i] as number)) order[i] = next;
      else overused.add(run);
    }
    return [...overused];
  }
}
