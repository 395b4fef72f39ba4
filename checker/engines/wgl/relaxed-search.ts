import { NONE } from '../numbering.ts';
import type { SearchProblem } from './problem.ts';
import { WglSearch, type SearchResult } from './wgl.ts';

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
export class RelaxedSearch {
  readonly #problem: SearchProblem;
  readonly #memoryBytesMax: number;
  /** The state that each group of interchangeable crashed operations produces. */
  readonly #producedStates: Int32Array;
  /** The counting mode of each group: UNCOUNTED, CRASHED_OPS_COUNTED_BY_STATE or CRASHED_OPS_COUNTED_BY_GROUP. */
  readonly #countingModes: Uint8Array;
  /** The states that still await a search of their own. Undefined until an order was found. */
  #pendingStates: number[] | undefined;
  #search: WglSearch;
  #rounds = 0;

  /** @param problem - a problem in which no operation's effect depends on the state */
  constructor(problem: SearchProblem, memoryBytesMax: number) {
    this.#problem = problem;
    this.#memoryBytesMax = memoryBytesMax;
    this.#producedStates = Int32Array.from(
      problem.crashedRuns,
      ({ first }) => problem.values?.produces[first] ?? NONE,
    );
    this.#countingModes = new Uint8Array(this.#producedStates.length).fill(CRASHED_OPS_UNCOUNTED);
    this.#search = this.#startSearch(this.#countingModes);
  }

  get bytes(): number {
    return this.#search.bytes;
  }

  /** The number of searches started, each with a different way of counting crashed operations. */
  get searchCount(): number {
    return this.#rounds;
  }

  /** Runs about `steps` more steps. Returns undefined if there is no result yet. */
  runSteps(steps: number): SearchResult | undefined {
    const result = this.#search.runSteps(steps);
    if (result?.type !== 'overused') return result;
    this.#refineCountingModes(result.runs);
    const isCounted = (_: number, run: number): boolean =>
      this.#countingModes[run] !== CRASHED_OPS_UNCOUNTED;
    this.#pendingStates ??= [...new Set(this.#producedStates.filter(isCounted))];
    const single = this.#pendingStates.shift();
    const countingModes =
      single === undefined
        ? this.#countingModes
        : this.#producedStates.map((produced) =>
            produced === single ? CRASHED_OPS_COUNTED_BY_STATE : CRASHED_OPS_UNCOUNTED,
          );
    this.#search = this.#startSearch(countingModes);
    return undefined;
  }

  #refineCountingModes(overused: readonly number[]): void {
    const together = new Set<number>();
    for (const run of overused) {
      const produced = this.#producedStates[run] as number;
      if (this.#countingModes[run] === CRASHED_OPS_UNCOUNTED && !together.has(produced))
        together.add(produced);
      // Count the groups of one state separately only after every state has had its own search.
      else if (this.#pendingStates?.length === 0)
        this.#countingModes[run] = CRASHED_OPS_COUNTED_BY_GROUP;
    }
    for (const [run, produced] of this.#producedStates.entries()) {
      if (this.#countingModes[run] === CRASHED_OPS_UNCOUNTED && together.has(produced))
        this.#countingModes[run] = CRASHED_OPS_COUNTED_BY_STATE;
    }
  }

  #startSearch(countingModes: ArrayLike<number>): WglSearch {
    this.#rounds++;
    const poolOfState = new Map<number, number>();
    let pools = 0;
    const numbers = Int32Array.from(this.#producedStates, (produced, run) => {
      if (countingModes[run] === CRASHED_OPS_UNCOUNTED) return NONE;
      if (countingModes[run] === CRASHED_OPS_COUNTED_BY_GROUP) return pools++;
      const known = poolOfState.get(produced);
      if (known !== undefined) return known;
      poolOfState.set(produced, pools);
      return pools++;
    });
    return new WglSearch(this.#problem, { pools: numbers, memoryBytesMax: this.#memoryBytesMax });
  }
}

const CRASHED_OPS_UNCOUNTED = 0;
const CRASHED_OPS_COUNTED_BY_STATE = 1;
const CRASHED_OPS_COUNTED_BY_GROUP = 2;
