import { type DependencyEdges, READ_WRITE } from './edges.ts';
import type { WorkMeter, Task } from './task.ts';
import { accumulate } from './packed-lists.ts';

/** A directed graph in compressed sparse row form. */
export interface Graph {
  readonly size: number;
  /** The index of the first edge of each node, with a final sentinel entry. */
  readonly begin: Int32Array;
  readonly to: Int32Array;
  readonly kind: Uint8Array;
  /** `node >> shift` is the node's number in the edge list: 1 in snapshot graphs, otherwise 0. */
  readonly shift: number;
}

/** The kind of the edge from a transaction's start, when it takes its snapshot, to its commit. */
export const START_TO_COMMIT_EDGE = 0;

/** @param kinds - a bit mask of the edge kinds to include */
export function buildGraph(edges: DependencyEdges, kinds: number, meter: WorkMeter): Task<Graph> {
  return buildCsrGraph(edges.size, edges.columns(), meter, kinds);
}

/**
 * Builds the graph for snapshot isolation. Each transaction has two nodes, its start (`2 n`) and
 * its commit (`2 n + 1`). The transactions that it depends on committed before its start, and those
 * that it did not see committed after its start. This graph has a cycle iff the dependency graph
 * has one without two adjacent anti-dependencies.
 */
export function* buildSnapshotGraph(
  edges: DependencyEdges,
  kinds: number,
  meter: WorkMeter,
): Task<Graph> {
  const { transactions, size } = edges;
  const columns = edges.columns();
  const { count } = edges;
  const total = count + transactions;
  const [from, to, kind] = [new Int32Array(total), new Int32Array(total), new Uint8Array(total)];
  let length = 0;
  const add = (a: number, b: number, edgeKind: number): void => {
    from[length] = a;
    to[length] = b;
    kind[length++] = edgeKind;
  };
  const committed = (node: number): number => 2 * node + Number(node < transactions);
  yield* meter.forEach(count, 1, (i) => {
    const type = columns.kind[i] as number;
    if ((type & kinds) === 0) return;
    const a = columns.from[i] as number;
    const b = columns.to[i] as number;
    if (type === READ_WRITE) add(2 * a, committed(b), type);
    else add(committed(a), 2 * b, type);
  });
  yield* meter.forEach(transactions, 1, (i) => add(2 * i, 2 * i + 1, START_TO_COMMIT_EDGE));
  const graph = yield* buildCsrGraph(2 * size, { from: from.subarray(0, length), to, kind }, meter);
  return { ...graph, shift: 1 };
}

/** Returns the graph with every edge reversed. */
export function* reverseGraph(
  { size, begin, to, kind, shift }: Graph,
  meter: WorkMeter,
): Task<Graph> {
  const next = new Int32Array(size + 2);
  yield* meter.forEachRange(to.length, 1, (first, end) => {
    for (let edge = first; edge < end; edge++) (next[(to[edge] as number) + 2] as number)++;
  });
  accumulate(next);
  yield* meter.chargeInSlices(size, 2);
  const [from, kinds] = [new Int32Array(to.length), new Uint8Array(to.length)];
  let lastNode = 0;
  yield* meter.forEachRange(to.length, 1, (first, end) => {
    let node = lastNode;
    for (let edge = first; edge < end; edge++) {
      while (begin[node + 1] === edge) node++;
      const at = (next[(to[edge] as number) + 1] as number)++;
      from[at] = node;
      kinds[at] = kind[edge] as number;
    }
    lastNode = node;
  });
  return { size, begin: next.subarray(0, size + 1), to: from, kind: kinds, shift };
}

/** @param kinds - a bit mask of the edge kinds to include. Defaults to all. */
function* buildCsrGraph(
  size: number,
  edges: ReturnType<DependencyEdges['columns']>,
  meter: WorkMeter,
  kinds?: number,
): Task<Graph> {
  const { from, to: targets, kind: types } = edges;
  const begin = new Int32Array(size + 2);
  yield* meter.forEachRange(from.length, 1, (first, end) => {
    for (let i = first; i < end; i++)
      if (kinds === undefined || ((types[i] as number) & kinds) !== 0)
        (begin[(from[i] as number) + 2] as number)++;
  });
  accumulate(begin);
  const to = new Int32Array(begin[size + 1] as number);
  const kind = new Uint8Array(to.length);
  yield* meter.forEachRange(from.length, 1, (first, end) => {
    for (let i = first; i < end; i++) {
      if (kinds !== undefined && ((types[i] as number) & kinds) === 0) continue;
      const edge = (begin[(from[i] as number) + 1] as number)++;
      to[edge] = targets[i] as number;
      kind[edge] = types[i] as number;
    }
  });
  return { size, begin: begin.subarray(0, size + 1), to, kind, shift: 0 };
}

/**
 * Numbers the strongly connected components (Tarjan 1972, without recursion). Every edge leads to a
 * component with the same or a lower number.
 */
export function* findStrongComponents(graph: Graph, meter: WorkMeter): Task<Int32Array> {
  const search = new ComponentSearch(graph);
  yield* meter.forEachRange(graph.size + graph.to.length, 1, (first, end) =>
    search.advance(end - first),
  );
  return search.finish();
}

class ComponentSearch {
  readonly #graph: Graph;
  /** For each node: 0 before its visit, then its position in `#open` from 1, then `~component`. */
  readonly #state: Int32Array;
  /** The visited nodes that have no component yet. */
  readonly #open: Int32Array;
  /** For each node on the path: the node, its next edge, and the lowest position that it reaches. */
  readonly #path: Int32Array;
  #opened = 0;
  #top = -3;
  #root = 0;
  #components = 0;

  constructor(graph: Graph) {
    this.#graph = graph;
    this.#state = new Int32Array(graph.size);
    this.#open = new Int32Array(graph.size);
    this.#path = new Int32Array(3 * graph.size);
  }

  /** Each step follows one edge or leaves one node. */
  advance(steps: number): void {
    const { begin, to } = this.#graph;
    const state = this.#state;
    const path = this.#path;
    for (let left = steps; left > 0; left--) {
      if (this.#top < 0) this.#enterNextRoot();
      const top = this.#top;
      const node = path[top] as number;
      const edge = (path[top + 1] as number)++;
      const low = path[top + 2] as number;
      if (edge < (begin[node + 1] as number)) {
        const target = to[edge] as number;
        const position = state[target] as number;
        if (position === 0) this.#enter(target);
        else if (position > 0 && position < low) path[top + 2] = position;
        continue;
      }
      this.#top = top - 3;
      if (low === state[node]) this.#closeComponent(low);
      else if (low < (path[top - 1] as number)) path[top - 1] = low;
    }
  }

  /** Returns the component of each node. */
  finish(): Int32Array {
    const state = this.#state;
    for (let node = 0; node < state.length; node++) state[node] = ~(state[node] as number);
    return state;
  }

  #enterNextRoot(): void {
    while (this.#state[this.#root] !== 0) this.#root++;
    this.#enter(this.#root);
  }

  #closeComponent(position: number): void {
    const state = ~this.#components++;
    while (this.#opened >= position) this.#state[this.#open[--this.#opened] as number] = state;
  }

  #enter(node: number): void {
    const top = (this.#top += 3);
    this.#open[this.#opened++] = node;
    this.#path[top] = node;
    this.#path[top + 1] = this.#graph.begin[node] as number;
    this.#path[top + 2] = this.#state[node] = this.#opened;
  }
}
