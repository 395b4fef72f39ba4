import { type Edges, READ_WRITE } from './edges.ts';

/** A graph in which the edges of each node stand together. */
export interface Graph {
  readonly size: number;
  /** Where the edges of each node begin; one more at the end. */
  readonly begin: Int32Array;
  readonly to: Int32Array;
  readonly kind: Uint8Array;
  /** The node of `Edges` behind each node. */
  readonly origin: Int32Array | undefined;
}

/** From the beginning of a transaction, when it takes its snapshot, to its commit. */
export const INNER = 0;

/** @param kinds - the edges to take over */
export function graphOf(edges: Edges, kinds: number): Graph {
  const { from, to, kind } = edges.columns();
  return build(edges.size, { from, to, kind, isTaken: (i) => ((kind[i] as number) & kinds) !== 0 });
}

/**
 * The graph of what snapshots ask for. Each transaction is two nodes, its beginning (`2 n`) and its
 * commit (`2 n + 1`). What it depends on was committed before it began; what it did not see was
 * committed after that. This graph has a cycle exactly when there is one without two neighbouring
 * anti-dependencies.
 */
export function snapshotGraphOf(edges: Edges, kinds: number): Graph {
  const { transactions, size } = edges;
  const columns = edges.columns();
  const { count } = edges;
  const total = count + transactions;
  const [from, to, kind] = [new Int32Array(total), new Int32Array(total), new Uint8Array(total)];
  let length = 0;
  const add = (a: number, b: number, its: number): void => {
    from[length] = a;
    to[length] = b;
    kind[length++] = its;
  };
  const committed = (node: number): number => 2 * node + Number(node < transactions);
  for (let i = 0; i < count; i++) {
    const its = columns.kind[i] as number;
    if ((its & kinds) === 0) continue;
    const a = columns.from[i] as number;
    const b = columns.to[i] as number;
    if (its === READ_WRITE) add(2 * a, committed(b), its);
    else add(committed(a), 2 * b, its);
  }
  for (let i = 0; i < transactions; i++) add(2 * i, 2 * i + 1, INNER);
  const graph = build(2 * size, {
    from: from.subarray(0, length),
    to: to.subarray(0, length),
    kind,
    isTaken: () => true,
  });
  return { ...graph, origin: new Int32Array(2 * size).map((_, node) => node >> 1) };
}

/** The same graph with each edge turned around. */
export function reversed({ size, begin, to, kind }: Graph): Graph {
  const from = new Int32Array(to.length);
  for (let node = 0; node < size; node++) from.fill(node, begin[node], begin[node + 1]);
  return build(size, { from: to, to: from, kind, isTaken: () => true });
}

function build(
  size: number,
  edges: {
    readonly from: Int32Array;
    readonly to: Int32Array;
    readonly kind: Uint8Array;
    readonly isTaken: (i: number) => boolean;
  },
): Graph {
  const { from, isTaken } = edges;
  const begin = new Int32Array(size + 2);
  for (let i = 0; i < from.length; i++) {
    if (!isTaken(i)) continue;
    const at = (from[i] as number) + 2;
    begin[at] = (begin[at] as number) + 1;
  }
  for (let i = 2; i < begin.length; i++) {
    begin[i] = (begin[i] as number) + (begin[i - 1] as number);
  }
  const to = new Int32Array(begin[size + 1] as number);
  const kind = new Uint8Array(to.length);
  for (let i = 0; i < from.length; i++) {
    if (!isTaken(i)) continue;
    const at = (from[i] as number) + 1;
    const place = begin[at] as number;
    begin[at] = place + 1;
    to[place] = edges.to[i] as number;
    kind[place] = edges.kind[i] as number;
  }
  return { size, begin: begin.subarray(0, size + 1), to, kind, origin: undefined };
}

/**
 * Numbers the strongly connected components: nodes that reach each other have the same number.
 * Tarjan 1972, without recursion. An edge leads to the same or a lower number.
 */
export function componentsOf({ size, begin, to }: Graph): Int32Array {
  const component = new Int32Array(size).fill(-1);
  /** When each node was first visited, from 1; then the earliest node that it reaches. */
  const low = new Int32Array(size);
  const next = begin.slice(0, size);
  const path = new Int32Array(size);
  const open = new Int32Array(size);
  const visited = new Int32Array(size);
  let [opened, visits, components] = [0, 0, 0];
  for (let root = 0; root < size; root++) {
    if (visited[root] !== 0) continue;
    let depth = 0;
    path[0] = root;
    open[opened++] = root;
    visited[root] = low[root] = ++visits;
    while (depth >= 0) {
      const node = path[depth] as number;
      const edge = next[node] as number;
      if (edge < (begin[node + 1] as number)) {
        next[node] = edge + 1;
        const target = to[edge] as number;
        if (visited[target] === 0) {
          visited[target] = low[target] = ++visits;
          open[opened++] = target;
          path[++depth] = target;
        } else if (
          component[target] === -1 &&
          (visited[target] as number) < (low[node] as number)
        ) {
          low[node] = visited[target] as number;
        }
        continue;
      }
      if (low[node] === visited[node]) {
        let member: number;
        do {
          member = open[--opened] as number;
          component[member] = components;
        } while (member !== node);
        components++;
      }
      depth--;
      const parent = path[depth] as number;
      if (depth >= 0 && (low[node] as number) < (low[parent] as number)) {
        low[parent] = low[node] as number;
      }
    }
  }
  return component;
}
