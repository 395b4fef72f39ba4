import { NONE } from '../numbering.ts';
import type { Problem } from './problem.ts';
import { Search, type SearchResult } from './wgl.ts';

/**
 * Decides histories with many crashed operations by abstraction refinement: it counts their uses
 * only as precisely as necessary. Exact counting creates too many configurations, few of which
 * matter.
 *
 * The first search counts nothing, so each crashed operation can be used without limit (see
 * `CrashedOperationCounter`). If no order exists even then, none exists at all. If the order found
 * overuses no operation, it is legal.
 *
 * Otherwise one search follows for each state that was produced too often, and counts only the
 * operations that produce that state. A single counter is cheap, because of two configurations that
 * differ only in the counter, the one with the lower count dominates the other.
 *
 * If those searches are inconclusive too, all such states are counted at once. Operations that are
 * still overused are then counted as well: first together with all others that produce the same
 * state, then on their own. Eventually all counts are exact, so every history is decided.
 */
export class LooseSearch {
  readonly #problem: Problem;
  readonly #memoryBytesMax: number;
  /** The state that each group of interchangeable crashed operations produces. */
  readonly #made: Int32Array;
  /** The counting mode of each group: UNCOUNTED, COUNTED_PER_STATE or COUNTED_PER_RUN. */
  readonly #how: Uint8Array;
  /** The states that still await a search of their own. Undefined until an order was found. */
  #singly: number[] | undefined;
  #search: Search;
  #rounds = 0;

  /** @param problem - a problem in which no operation's effect depends on the state */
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

  get bytes(): number {
    return this.#search.bytes;
  }

  /** The number of searches started, each with a different way of counting crashed operations. */
  get rounds(): number {
    return this.#rounds;
  }

  /** Runs about `steps` more steps. Returns undefined if there is no result yet. */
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
      // Count the groups of one state separately only after every state has had its own search.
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
