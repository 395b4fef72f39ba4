import { SESSION } from './edges.ts';
import { INNER, type Graph } from './graph.ts';

/** One edge of a cycle, between nodes of `Edges` that are transactions. */
export interface Link {
  readonly from: number;
  readonly to: number;
  readonly kind: number;
}

/** The same cycle without the transactions that it only passes on its way through a session. */
export function withSessionsJoined<T extends Link>(cycle: readonly T[]): readonly T[] {
  const kept = cycle.filter(({ kind }, i) => kind !== SESSION || cycle.at(i - 1)?.kind !== SESSION);
  return kept.map((link, i) => ({ ...link, to: (kept[(i + 1) % kept.length] as T).from }));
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
export function shortestCycle(
  graph: Graph,
  component: Int32Array,
  transactions: number,
  starts: readonly number[],
): readonly Link[] | undefined {
  const search = new Search(graph, component, transactions);
  const { origin } = graph;
  let best: readonly Link[] | undefined;
  for (const start of starts) {
    const node = origin === undefined ? start : 2 * start;
    if (best !== undefined && (search.looked > EDGES_MAX || best.length === 2)) break;
    best = search.from(node, best?.length ?? Infinity) ?? best;
  }
  return best;
}

class Search {
  readonly #graph: Graph;
  readonly #component: Int32Array;
  readonly #transactions: number;
  readonly #distance: Int32Array;
  /** The search that has set `distance`. */
  readonly #search: Int32Array;
  /** The edge and the node by which a node was reached. */
  readonly #edge: Int32Array;
  readonly #before: Int32Array;
  /** How many edges were looked at so far. */
  looked = 0;
  #searches = 0;

  constructor(graph: Graph, component: Int32Array, transactions: number) {
    this.#graph = graph;
    this.#component = component;
    this.#transactions = transactions;
    this.#distance = new Int32Array(graph.size);
    this.#search = new Int32Array(graph.size);
    this.#edge = new Int32Array(graph.size);
    this.#before = new Int32Array(graph.size);
  }

  /** The shortest cycle through a node that has fewer than `limit` transactions. */
  from(start: number, limit: number): readonly Link[] | undefined {
    const { begin, to, kind, origin } = this.#graph;
    const search = ++this.#searches;
    let reached = [start];
    for (let distance = 0; reached.length > 0 && distance < limit; distance++) {
      const further: number[] = [];
      // Steps that lead to no other transaction cost nothing: `reached` grows meanwhile.
      for (let i = 0; i < reached.length; i++) {
        const node = reached[i] as number;
        const isStale = this.#search[node] === search && this.#distance[node] !== distance;
        if (isStale && node !== start) continue;
        const end = begin[node + 1] as number;
        this.looked += end - (begin[node] as number);
        for (let edge = begin[node] as number; edge < end; edge++) {
          const target = to[edge] as number;
          if (this.#component[target] !== this.#component[start]) continue;
          const isFree = kind[edge] === INNER || (origin?.[target] ?? target) >= this.#transactions;
          const itsDistance = distance + Number(!isFree);
          if (itsDistance >= limit) continue;
          const isKnown = this.#search[target] === search;
          if (isKnown && (this.#distance[target] as number) <= itsDistance) continue;
          this.#search[target] = search;
          this.#distance[target] = itsDistance;
          this.#edge[target] = edge;
          this.#before[target] = node;
          if (target === start) continue;
          (isFree ? reached : further).push(target);
        }
      }
      // Nothing that is reached later makes it shorter.
      if (this.#search[start] === search && this.#distance[start] === distance + 1) {
        return this.#links(start);
      }
      reached = further;
    }
    return undefined;
  }

  #links(start: number): readonly Link[] {
    const { kind, origin } = this.#graph;
    const transactionOf = (node: number): number => origin?.[node] ?? node;
    const links: Link[] = [];
    let to = start;
    let node = start;
    do {
      const its = kind[this.#edge[node] as number] as number;
      node = this.#before[node] as number;
      const from = transactionOf(node);
      if (from >= this.#transactions || from === transactionOf(to)) continue;
      links.push({ from, to: transactionOf(to), kind: its });
      to = node;
    } while (node !== start);
    return links.toReversed();
  }
}
