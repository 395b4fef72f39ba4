import { type DependencyEdges, READ_WRITE } from './edges.ts';
import type { WorkMeter, Task } from './task.ts';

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
  const from = new Int32Array(to.length);
  yield* meter.forEach(size, 2, (node) => {
    const end = begin[node + 1] as number;
    for (let edge = begin[node] as number; edge < end; edge++) from[edge] = node;
  });
  return { ...(yield* buildCsrGraph(size, { from: to, to: from, kind }, meter)), shift };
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
  yield* meter.forEach(from.length, 1, (i) => {
    if (kinds !== undefined && ((types[i] as number) & kinds) === 0) return;
    const at = (from[i] as number) + 2;
    begin[at] = (begin[at] as number) + 1;
  });
  for (let i = 2; i < begin.length; i++) {
    begin[i] = (begin[i] as number) + (begin[i - 1] as number);
  }
  const to = new Int32Array(begin[size + 1] as number);
  const kind = new Uint8Array(to.length);
  yield* meter.forEach(from.length, 1, (i) => {
    if (kinds !== undefined && ((types[i] as number) & kinds) === 0) return;
    const at = (from[i] as number) + 1;
    const edgeIndex = begin[at] as number;
    begin[at] = edgeIndex + 1;
    to[edgeIndex] = targets[i] as number;
    kind[edgeIndex] = types[i] as number;
  });
  return { size, begin: begin.subarray(0, size + 1), to, kind, shift: 0 };
}

/**
 * Numbers the strongly connected components (Tarjan 1972, without recursion). Every edge leads to a
 * component with the same or a lower number.
 */
export function* findStrongComponents(
  { size, begin, to }: Graph,
  meter: WorkMeter,
): Task<Int32Array> {
  const component = new Int32Array(size).fill(-1);
  /** Each node's lowlink: its visit number, from 1, then the earliest node that it reaches. */
  const low = new Int32Array(size);
  const next = begin.slice(0, size);
  const path = new Int32Array(size);
  const open = new Int32Array(size);
  const visited = new Int32Array(size);
  let [opened, visits, components, root, depth] = [0, 0, 0, 0, -1];
  const enter = (node: number): void => {
    visited[node] = low[node] = ++visits;
    open[opened++] = node;
    path[++depth] = node;
  };
  // Each iteration follows one edge or leaves one node.
  yield* meter.forEach(size + to.length, 1, () => {
    if (depth < 0) {
      while (visited[root] !== 0) root++;
      enter(root);
    }
    const node = path[depth] as number;
    const edge = next[node] as number;
    if (edge < (begin[node + 1] as number)) {
      next[node] = edge + 1;
      const target = to[edge] as number;
      if (visited[target] === 0) enter(target);
      else if (component[target] === -1 && (visited[target] as number) < (low[node] as number)) {
        low[node] = visited[target] as number;
      }
      return;
    }
    if (low[node] === visited[node]) {
      let member: number;
      do {
        member = open[--opened] as number;
        component[member] = components;
      } while (member !== node);
      components++;
    }
    if (--depth < 0) return;
    const parent = path[depth] as number;
    if ((low[node] as number) < (low[parent] as number)) low[parent] = low[node] as number;
  });
  return component;
}
