import type { CasVersionChains } from './chains.ts';
import { MISSING_INDEX } from './effects.ts';
import type { RegisterVersions } from './versions.ts';

const DFS_UNVISITED = 0;
const DFS_VISITING = 1;
const DFS_FINISHED = 2;

/**
 * Constraints on the version order of a register, in addition to those of the history: a version
 * confirmed before a write was invoked precedes that write, and each chain is contiguous.
 */
export class VersionOrderConstraints {
  readonly #versions: RegisterVersions;
  readonly #chains: CasVersionChains;
  /** Per version: its chain, and its index in `CasVersionChains.order`. */
  readonly #chain: Int32Array;
  readonly #index: Int32Array;
  /** Per chain: the first of its incoming edges, which form a linked list. */
  readonly #firstEdge: Int32Array;
  readonly #nextEdge: number[] = [];
  readonly #source: number[] = [];

  /** @param chains - must have a valid order under the history's own constraints */
  constructor(versions: RegisterVersions, chains: CasVersionChains) {
    const { order, starts } = chains;
    this.#versions = versions;
    this.#chains = chains;
    this.#chain = new Int32Array(versions.count);
    this.#index = new Int32Array(versions.count);
    this.#firstEdge = new Int32Array(starts.length - 1).fill(MISSING_INDEX);
    for (let index = 0, chain = 0; index < order.length; index++) {
      if (index === starts[chain + 1]) chain++;
      this.#chain[order[index] as number] = chain;
      this.#index[order[index] as number] = index;
    }
  }

  /**
   * Requires that `older` is not newer than `newer`; both must be confirmed. Returns false, and
   * adds no constraint, if one chain contains them in the opposite order.
   */
  requireOrder(older: number, newer: number): boolean {
    const source = this.#chain[older] as number;
    const target = this.#chain[newer] as number;
    if (source === target) return (this.#index[older] as number) <= (this.#index[newer] as number);
    this.#nextEdge.push(this.#firstEdge[target] as number);
    this.#firstEdge[target] = this.#source.push(source) - 1;
    return true;
  }

  /**
   * Whether a total order satisfies all constraints, by a linear-time depth-first topological sort
   * of the chains. Real-time edges are implicit: chains are sorted by confirmation, so a chain has
   * an unordered real-time predecessor only if the first other unordered chain is one.
   */
  isSatisfiable(): boolean {
    const { confirmedAt, writer, table } = this.#versions;
    const { order, starts } = this.#chains;
    const count = starts.length - 1;
    const state = new Uint8Array(count);
    const edges = this.#firstEdge.slice();
    const lastBegins = new Int32Array(count).fill(MISSING_INDEX);
    for (const version of order) {
      const chain = this.#chain[version] as number;
      const begin = table.invoke[writer[version] as number] ?? MISSING_INDEX;
      lastBegins[chain] = Math.max(lastBegins[chain] as number, begin);
    }
    let first = 0;
    let second = 0;
    const nextPredecessor = (chain: number): number => {
      while (edges[chain] !== MISSING_INDEX) {
        const edge = edges[chain] as number;
        edges[chain] = this.#nextEdge[edge] as number;
        const source = this.#source[edge] as number;
        if (state[source] !== DFS_FINISHED) return source;
      }
      while (second <= first || state[second] === DFS_FINISHED) second++;
      const other = chain === first ? second : first;
      if (other >= count) return MISSING_INDEX;
      const root = order[starts[other] as number] as number;
      return (confirmedAt[root] as number) < (lastBegins[chain] as number) ? other : MISSING_INDEX;
    };
    const stack: number[] = [];
    while (first < count) {
      const chain = stack.pop() ?? first;
      state[chain] = DFS_VISITING;
      const predecessor = nextPredecessor(chain);
      if (predecessor === MISSING_INDEX) {
        state[chain] = DFS_FINISHED;
        while (state[first] === DFS_FINISHED) first++;
      } else if (state[predecessor] === DFS_UNVISITED) {
        stack.push(chain, predecessor);
      } else {
        return false;
      }
    }
    return true;
  }
}
