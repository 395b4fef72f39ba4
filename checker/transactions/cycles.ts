import { SESSION_EDGE } from './edges.ts';
import { START_TO_COMMIT_EDGE, type Graph } from './graph.ts';
import { HEAVY_STEP_COST, type WorkMeter, type Task } from './task.ts';

/** An edge of a cycle between two transaction nodes. */
export interface CycleEdge {
  readonly from: number;
  readonly to: number;
  readonly kind: number;
}

/** Merges each sequence of consecutive session edges of a cycle into one edge. */
export function* mergeSessionEdges<T extends CycleEdge>(
  cycle: readonly T[],
  meter: WorkMeter,
): Task<readonly T[]> {
  const links: T[] = [];
  yield* meter.forEach(cycle.length, 1, (i) => {
    const link = cycle[i] as T;
    if (link.kind !== SESSION_EDGE || cycle.at(i - 1)?.kind !== SESSION_EDGE) links.push(link);
  });
  yield* meter.forEach(links.length, 1, (i) => {
    const link = links[i] as T;
    const to = (links[(i + 1) % links.length] as T).from;
    if (link.to !== to) links[i] = { ...link, to };
  });
  return links;
}

/** The maximum number of edges that the search for a shorter cycle examines. */
const EXAMINED_EDGES_MAX = 30_000_000;

/**
 * Finds the cycle with the fewest transactions, or the best one so far after `EXAMINED_EDGES_MAX` edges.
 *
 * @param component - the strongly connected component of each node
 * @param transactions - the number of transaction nodes, which have the lowest numbers
 * @param starts - transactions such that every cycle passes through the start of one
 * @returns undefined if no cycle has two or more transactions
 */
export function* findShortestCycle(
  graph: Graph,
  component: Int32Array,
  transactions: number,
  starts: readonly number[],
  meter: WorkMeter,
): Task<readonly CycleEdge[] | undefined> {
  const search = new BreadthFirstCycleSearch(graph, component, transactions, meter);
  let best: readonly CycleEdge[] | undefined;
  for (const start of starts) {
    if (best !== undefined && (search.edgesExamined > EXAMINED_EDGES_MAX || best.length === 2))
      break;
    best = (yield* search.findCycleThrough(start << graph.shift, best?.length ?? Infinity)) ?? best;
  }
  return best;
}

class BreadthFirstCycleSearch {
  readonly #graph: Graph;
  readonly #component: Int32Array;
  readonly #transactions: number;
  readonly #meter: WorkMeter;
  readonly #distance: Int32Array;
  /** The number of the search that last set each node's distance. */
  readonly #search: Int32Array;
  /** The edge and the predecessor through which each node was reached. */
  readonly #edge: Int32Array;
  readonly #before: Int32Array;
  edgesExamined = 0;
  #searches = 0;

  constructor(graph: Graph, component: Int32Array, transactions: number, meter: WorkMeter) {
    this.#meter = meter;
    this.#graph = graph;
    this.#component = component;
    this.#transactions = transactions;
    this.#distance = new Int32Array(graph.size);
    this.#search = new Int32Array(graph.size);
    this.#edge = new Int32Array(graph.size);
    this.#before = new Int32Array(graph.size);
  }

  /** Returns the shortest cycle through `start` that has fewer than `limit` transactions. */
  *findCycleThrough(start: number, limit: number): Task<readonly CycleEdge[] | undefined> {
    const search = ++this.#searches;
    let reached = [start];
    for (let distance = 0; reached.length > 0 && distance < limit; distance++) {
      const frontier = { start, limit, distance, reached, further: [] };
      // Edges that lead to no other transaction have length 0, so `reached` grows during this loop.
      for (let i = 0; i < reached.length; i++) {
        const edges = this.#relaxOutgoingEdges(reached[i] as number, frontier);
        if (this.#meter.chargeSteps(HEAVY_STEP_COST + edges)) yield;
      }
      // No node that is reached later can shorten the cycle.
      if (this.#search[start] === search && this.#distance[start] === distance + 1) {
        return yield* this.#traceCycleEdges(start);
      }
      reached = frontier.further;
    }
    return undefined;
  }

  /** Relaxes the outgoing edges of a node, and returns their number. */
  #relaxOutgoingEdges(
    node: number,
    { start, limit, distance, reached, further }: SearchFrontier,
  ): number {
    const { begin, to, kind, shift } = this.#graph;
    const search = this.#searches;
    const isStale = this.#search[node] === search && this.#distance[node] !== distance;
    if (isStale && node !== start) return 0;
    const first = begin[node] as number;
    const end = begin[node + 1] as number;
    for (let edge = first; edge < end; edge++) {
      const target = to[edge] as number;
      if (this.#component[target] !== this.#component[start]) continue;
      const isFree = kind[edge] === START_TO_COMMIT_EDGE || target >> shift >= this.#transactions;
      const targetDistance = distance + Number(!isFree);
      if (targetDistance >= limit) continue;
      const isKnown = this.#search[target] === search;
      if (isKnown && (this.#distance[target] as number) <= targetDistance) continue;
      this.#search[target] = search;
      this.#distance[target] = targetDistance;
      this.#edge[target] = edge;
      this.#before[target] = node;
      if (target !== start) (isFree ? reached : further).push(target);
    }
    this.edgesExamined += end - first;
    return end - first;
  }

  *#traceCycleEdges(start: number): Task<readonly CycleEdge[]> {
    const { kind, shift } = this.#graph;
    const links: CycleEdge[] = [];
    let to = start >> shift;
    let node = start;
    do {
      if (this.#meter.chargeSteps(HEAVY_STEP_COST)) yield;
      const type = kind[this.#edge[node] as number] as number;
      node = this.#before[node] as number;
      const from = node >> shift;
      if (from >= this.#transactions || from === to) continue;
      links.push({ from, to, kind: type });
      to = from;
    } while (node !== start);
    return links.reverse();
  }
}

/** The nodes at the current distance from `start`, and those at the next distance. */
interface SearchFrontier {
  readonly start: number;
  readonly limit: number;
  readonly distance: number;
  readonly reached: number[];
  readonly further: number[];
}
