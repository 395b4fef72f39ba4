import { DependencyEdges, READ_WRITE, REAL_TIME_EDGE, SESSION_EDGE } from './edges.ts';
import { findStrongComponents, buildGraph } from './graph.ts';
import { NEVER_COMPLETED_POSITION, NO_PROCESS, type TransactionHistory } from './history.ts';
import { DATA_DEPENDENCY_EDGES } from './levels.ts';
import { type WorkMeter, type Task } from './task.ts';

/** The subgraph of the transactions that lie on cycles. The rest of the graph violates no level. */
export interface CyclicSubgraph {
  readonly edges: DependencyEdges;
  /** The history row of each transaction in the subgraph. */
  readonly rows: readonly number[];
  /** The node number of each history row in the subgraph, or -1. */
  readonly numbers: Int32Array;
}

/** Extracts the cyclic subgraph. Returns undefined if no cycle has two or more transactions. */
export function* extractCyclicSubgraph(
  history: TransactionHistory,
  edges: DependencyEdges,
  meter: WorkMeter,
): Task<CyclicSubgraph | undefined> {
  const all =
    DATA_DEPENDENCY_EDGES | REAL_TIME_EDGE | (needsSessionEdges(history) ? SESSION_EDGE : 0);
  const component = yield* findStrongComponents(yield* buildGraph(edges, all, meter), meter);
  const members = new Int32Array(component.length);
  for (let i = 0; i < edges.transactions; i++) {
    const group = component[i] as number;
    members[group] = (members[group] as number) + 1;
  }
  const isInside = (node: number): boolean => (members[component[node] as number] as number) > 1;
  const rows: number[] = [];
  const numbers = new Int32Array(edges.size).fill(-1);
  yield* meter.forEach(edges.transactions, 1, (i) => {
    if (isInside(i)) numbers[i] = rows.push(i) - 1;
  });
  if (rows.length === 0) return undefined;
  const core = new DependencyEdges(rows.length);
  for (let i = edges.transactions; i < edges.size; i++) {
    if (isInside(i)) numbers[i] = core.addAuxiliaryNode();
  }
  const { from, to, kind } = edges.columns();
  yield* meter.forEach(from.length, 2, (i) => {
    const a = from[i] as number;
    const b = to[i] as number;
    if (component[a] !== component[b] || !isInside(a)) return;
    core.add(numbers[a] as number, numbers[b] as number, kind[i] as number);
  });
  return { edges: core, rows, numbers };
}

/**
 * Returns true if real-time order does not imply session order: if the history lacks real time, or
 * a transaction starts exactly when the previous one of its process ends.
 */
function needsSessionEdges(history: TransactionHistory): boolean {
  const { size, invoke, complete, process, lacksRealTime } = history;
  if (lacksRealTime === true) return true;
  const ends: number[] = [];
  for (let i = 0; i < size; i++) {
    const group = process[i] as number;
    if (group === NO_PROCESS) continue;
    if ((ends[group] ?? -1) > (invoke[i] as number)) return true;
    if (complete[i] !== NEVER_COMPLETED_POSITION) ends[group] = complete[i] as number;
  }
  return false;
}

/**
 * Returns start nodes for the cycle search, such that every cycle passes through the start of one.
 * Every cycle has an edge that runs against completion order, and such edges are rare. The nodes
 * whose edges go furthest back come first.
 */
export function* findCycleStarts(
  { edges, rows }: CyclicSubgraph,
  { invoke, complete }: TransactionHistory,
  meter: WorkMeter,
): Task<readonly number[]> {
  const { from, to, kind } = edges.columns();
  /**
   * For a junction, `ends` holds the earliest completion among its successors. `addAntiDependencies`
   * adds the outgoing edges of its junctions first.
   */
  const ends = new Int32Array(edges.size).fill(NEVER_COMPLETED_POSITION);
  for (let i = 0; i < rows.length; i++) ends[i] = complete[rows[i] as number] as number;
  const lags = new Float64Array(rows.length).fill(-Infinity);
  const suspects: number[] = [];
  yield* meter.forEach(from.length, 2, (i) => {
    const source = from[i] as number;
    const end = ends[to[i] as number] as number;
    if (kind[i] === REAL_TIME_EDGE || (ends[source] as number) < end) return;
    if (source >= rows.length) {
      ends[source] = end;
      return;
    }
    const suspect = kind[i] === READ_WRITE ? source : (to[i] as number);
    const lag = (invoke[rows[source] as number] as number) - end;
    if (lags[suspect] === -Infinity) suspects.push(suspect);
    lags[suspect] = Math.max(lag, lags[suspect] as number);
  });
  return yield* meter.sort(suspects, (a, b) => (lags[b] as number) - (lags[a] as number));
}
