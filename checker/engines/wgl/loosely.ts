import { NONE } from '../numbering.ts';
import type { Problem } from './problem.ts';
import { Search, type SearchResult } from './wgl.ts';

/**
 * Decides histories with many crashed operations by counting their uses only as exactly as needed.
 * The exact count leads to far too many configurations, of which few make a difference.
 *
 * The first search counts nothing: each crashed operation can be used without limit (see
 * `Crashed`). If no order exists even so, none exists at all. If the order found uses no operation
 * too often, it is legal.
 *
 * Otherwise the next searches count one state at a time: only the operations that produce this
 * state, for each state that was produced too often. A single number costs little, because of two
 * configurations that differ only in it the one with the smaller number makes the other
 * superfluous.
 *
 * If this does not decide either, all these states are counted at once. Operations that are still
 * used too often are then counted too: first together with all others that produce the same state,
 * then by themselves. In the end everything is counted exactly, so every history is decided.
 */
export class LooseSearch {
  readonly #problem: Problem;
  readonly #memoryBytesMax: number;
  /** The state that each group of interchangeable crashed operations produces. */
  readonly #made: Int32Array;
  /** How the uses of each group are counted: UNCOUNTED, TOGETHER with others, or ALONE. */
  readonly #how: Uint8Array;
  /** States that are still to be counted alone; undefined before the first order was found. */
  #singly: number[] | undefined;
  #search: Search;
  #rounds = 0;

  /** @param problem - one in which the effect of every operation is independent of the state */
  constructor(problem: Problem, memoryBytesMax: number) {
    this.#problem = problem;
    this.#memoryBytesMax = memoryBytesMax;
    this.#made = Int32Array.from(
      problem.crashedRuns,
      ({ first }) => problem.values?.produces[first] ?? NONE,
    );
    this.#how = new Uint8Array(this.#made.length).fill(UNCOUNTED);
    this.#search = this.#begin(this.#how);
  }

  /** Memory in use, in bytes. */
  get bytes(): number {
    return this.#search.bytes;
  }

  /** How many searches were begun. Each counts crashed operations in another way. */
  get rounds(): number {
    return this.#rounds;
  }

  /** Continues for about this many steps. Undefined while there is no result yet. */
  advance(steps: number): SearchResult | undefined {
    const result = this.#search.advance(steps);
    if (result?.type !== 'overused') return result;
    this.#refine(result.runs);
    const single = (this.#singly ??= this.#statesCounted()).shift();
    const how =
      single === undefined
        ? this.#how
        : this.#made.map((made) => (made === single ? TOGETHER : UNCOUNTED));
    this.#search = this.#begin(how);
    return undefined;
  }

  #refine(overused: readonly number[]): void {
    const together = new Set<number>();
    for (const run of overused) {
      const made = this.#made[run] as number;
      if (this.#how[run] === UNCOUNTED && !together.has(made)) together.add(made);
      // Only count groups that produce the same state apart once every state has had its turn.
      else if (this.#singly?.length === 0) this.#how[run] = ALONE;
    }
    for (const [run, made] of this.#made.entries()) {
      if (this.#how[run] === UNCOUNTED && together.has(made)) this.#how[run] = TOGETHER;
    }
  }

  #statesCounted(): number[] {
    return [...new Set(this.#made.filter((_, run) => this.#how[run] !== UNCOUNTED))];
  }

  #begin(how: ArrayLike<number>): Search {
    this.#rounds++;
    const poolOfState = new Map<number, number>();
    let pools = 0;
    const numbers = Int32Array.from(this.#made, (made, run) => {
      if (how[run] === UNCOUNTED) return NONE;
      if (how[run] === ALONE) return pools++;
      const known = poolOfState.get(made);
      if (known !== undefined) return known;
      poolOfState.set(made, pools);
      return pools++;
    });
    return new Search(this.#problem, { pools: numbers, memoryBytesMax: this.#memoryBytesMax });
  }
}

const UNCOUNTED = 0;
const TOGETHER = 1;
const ALONE = 2;
