import { SESSION } from './edges.ts';
import { INNER, type Graph } from './graph.ts';
import { HEAVY, type Meter, type Task } from './task.ts';

/** One edge of a cycle, between nodes of `Edges` that are transactions. */
export interface Link {
  readonly from: number;
  readonly to: number;
  readonly kind: number;
}

/** The same cycle without the transactions that it only passes on its way through a session. */
export function* withSessionsJoined<T extends Link>(
  cycle: readonly T[],
  meter: Meter,
): Task<readonly T[]> {
  const links: T[] = [];
  yield* meter.each(cycle.length, 1, (i) => {
    const link = cycle[i] as T;
    if (link.kind !== SESSION || cycle.at(i - 1)?.kind !== SESSION) links.push(link);
  });
  yield* meter.each(links.length, 1, (i) => {
    const link = links[i] as T;
    const to = (links[(i + 1) % links.length] as T).from;
    if (link.to !== to) links[i] = { ...link, to };
  });
  return links;
}

/** How many edges the search for a shorter cycle looks at. */
const EDGES_MAX = 30_000_000;

/**
 * Looks for the cycle with the fewest transactions. After `EDGES_MAX` edges the best one counts.
 *
 * @param component - the number of the component of each node
 * @param transactions - nodes of `Edges` below are transactions
 * @param starts - each cycle passes the beginning of one of these transactions
 * @returns undefined when no cycle has two transactions
 */
export function* shortestCycle(
  graph: Graph,
  component: Int32Array,
  transactions: number,
  starts: readonly number[],
  meter: Meter,
): Task<readonly Link[] | undefined> {
  const search = new Search(graph, component, transactions, meter);
  let best: readonly Link[] | undefined;
  for (const start of starts) {
    if (best !== undefined && (search.looked > EDGES_MAX || best.length === 2)) break;
    best = (yield* search.from(start << graph.shift, best?.length ?? Infinity)) ?? best;
  }
  return best;
}

class Search {
  readonly #graph: Graph;
  readonly #component: Int32Array;
  readonly #transactions: number;
  readonly #meter: Meter;
  readonly #distance: Int32Array;
  /** The search that has set `distance`. */
  readonly #search: Int32Array;
  /** The edge and the node by which a node was reached. */
  readonly #edge: Int32Array;
  readonly #before: Int32Array;
  /** How many edges were looked at so far. */
  looked = 0;
  #searches = 0;

  constructor(graph: Graph, component: Int32Array, transactions: number, meter: Meter) {
    this.#meter = meter;
    this.#graph = graph;
    this.#component = component;
    this.#transactions = transactions;
    this.#distance = new Int32Array(graph.size);
    this.#search = new Int32Array(graph.size);
    this.#edge = new Int32Array(graph.size);
    this.#before = new Int32Array(graph.size);
  }

  /** The shortest cycle through a node that has fewer than `limit` transactions. */
  *from(start: number, limit: number): Task<readonly Link[] | undefined> {
    const search = ++this.#searches;
    let reached = [start];
    for (let distance = 0; reached.length > 0 && distance < limit; distance++) {
      const frontier = { start, limit, distance, reached, further: [] };
      // Steps that lead to no other transaction cost nothing: `reached` grows meanwhile.
      for (let i = 0; i < reached.length; i++) {
        if (this.#meter.spend(HEAVY + this.#expand(reached[i] as number, frontier))) yield;
      }
      // Nothing that is reached later makes it shorter.
      if (this.#search[start] === search && this.#distance[start] === distance + 1) {
        return yield* this.#links(start);
      }
      reached = frontier.further;
    }
    return undefined;
  }

  /** Follows the edges of a node. @returns their number */
  #expand(node: number, { start, limit, distance, reached, further }: Frontier): number {
    const { begin, to, kind, shift } = this.#graph;
    const search = this.#searches;
    const isStale = this.#search[node] === search && this.#distance[node] !== distance;
    if (isStale && node !== start) return 0;
    const first = begin[node] as number;
    const end = begin[node + 1] as number;
    for (let edge = first; edge < end; edge++) {
      const target = to[edge] as number;
      if (this.#component[target] !== this.#component[start]) continue;
      const isFree = kind[edge] === INNER || target >> shift >= this.#transactions;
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
    this.looked += end - first;
    return end - first;
  }

  *#links(start: number): Task<readonly Link[]> {
    const { kind, shift } = this.#graph;
    const links: Link[] = [];
    let to = start >> shift;
    let node = start;
    do {
      if (this.#meter.spend(HEAVY)) yield;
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

/** The nodes at one distance from `start`, and those at the next. */
interface Frontier {
  readonly start: number;
  readonly limit: number;
  readonly distance: number;
  readonly reached: number[];
  readonly further: number[];
}
