import type { Step } from '../anomaly.ts';
import type { CycleEdge } from '../cycles.ts';
import {
  type DependencyEdges,
  READ_WRITE,
  REAL_TIME_EDGE,
  SESSION_EDGE,
  WRITE_READ,
  WRITE_WRITE,
} from '../edges.ts';
import {
  buildGraph,
  buildSnapshotGraph,
  findStrongComponents,
  type Graph,
  START_TO_COMMIT_EDGE,
} from '../graph.ts';
import { classifyCycle, cycleSuffixOf } from '../names.ts';
import type { Task, WorkMeter } from '../task.ts';
import type { CycleKind } from './kinds.ts';

/** The edges that a search may follow, in addition to a fixed number for each node. */
const [SEARCHED_EDGES_MAX, SEARCHED_EDGES_PER_NODE] = [2_000_000, 20];

const EDGE_TYPES: ReadonlyMap<number, Pick<Step, 'type'>> = new Map([
  [WRITE_WRITE, { type: 'write-write' }],
  [WRITE_READ, { type: 'write-read' }],
  [READ_WRITE, { type: 'read-write' }],
  [SESSION_EDGE, { type: 'session' }],
  [REAL_TIME_EDGE, { type: 'real-time' }],
]);

const ORDER_EDGES_BY_SUFFIX = {
  '': 0,
  '-process': SESSION_EDGE,
  '-realtime': SESSION_EDGE | REAL_TIME_EDGE,
};

/**
 * Searches for a simple cycle of exactly one kind, by enumeration. The problem is NP-hard, so large
 * components can exceed the limit of the search. The components are those of the smallest graph that
 * has all cycles of the kind, so a history without a cycle in that graph needs no enumeration.
 */
export function* findCycleOfKind(
  edges: DependencyEdges,
  kind: CycleKind,
  meter: WorkMeter,
): Task<readonly CycleEdge[] | 'absent' | 'unknown'> {
  const { cycleClass, suffix } = kind;
  const hasAntiDependencies = cycleClass !== 'G0' && cycleClass !== 'G1c';
  const kinds =
    WRITE_WRITE |
    (cycleClass === 'G0' ? 0 : WRITE_READ) |
    (hasAntiDependencies ? READ_WRITE : 0) |
    ORDER_EDGES_BY_SUFFIX[suffix];
  const build = hasAntiDependencies && cycleClass !== 'G2-item' ? buildSnapshotGraph : buildGraph;
  const graph = yield* build(edges, kinds, meter);
  const component = yield* findStrongComponents(graph, meter);
  const search = new CycleEnumeration(graph, component, edges.transactions, kind, meter);
  // Short cycles come first, because they are the clearest examples.
  for (let lengthMax = 2; ; lengthMax *= 2) {
    search.isTruncated = false;
    for (let root = 0; root < edges.transactions << graph.shift; root++) {
      const found = yield* search.searchFrom(root, lengthMax);
      if (found !== undefined) return found;
    }
    if (!search.isTruncated) return 'absent';
  }
}

interface PathEntry {
  readonly node: number;
  /** The next outgoing edge to follow. */
  edge: number;
  /** Whether the node entered a further transaction. */
  readonly hasLink: boolean;
}

class CycleEnumeration {
  /** True if a path reached the length limit. */
  isTruncated = false;
  readonly #graph: Graph;
  readonly #component: Int32Array;
  readonly #transactions: number;
  readonly #kind: CycleKind;
  readonly #meter: WorkMeter;
  readonly #isOnPath: Uint8Array;
  #edgesLeft: number;

  constructor(
    graph: Graph,
    component: Int32Array,
    transactions: number,
    kind: CycleKind,
    meter: WorkMeter,
  ) {
    this.#graph = graph;
    this.#component = component;
    this.#transactions = transactions;
    this.#kind = kind;
    this.#meter = meter;
    this.#isOnPath = new Uint8Array(transactions);
    this.#edgesLeft = SEARCHED_EDGES_MAX + SEARCHED_EDGES_PER_NODE * graph.size;
  }

  /** Enumerates the cycles through a node whose transaction has the lowest number of the cycle. */
  *searchFrom(root: number, lengthMax: number): Task<readonly CycleEdge[] | 'unknown' | undefined> {
    const { begin, to: targets, kind: kinds, shift } = this.#graph;
    const first = root >> shift;
    const links: CycleEdge[] = [];
    const path: PathEntry[] = [{ node: root, edge: begin[root] as number, hasLink: false }];
    for (let top = path.at(-1); top !== undefined; top = path.at(-1)) {
      if (this.#meter.chargeSteps(2)) yield;
      const edge = top.edge++;
      if (edge === begin[top.node + 1]) {
        if (path.pop()?.hasLink === true) this.#isOnPath[(links.pop() as CycleEdge).to] = 0;
        continue;
      }
      const node = targets[edge] as number;
      if (this.#component[node] !== this.#component[root]) continue;
      if (--this.#edgesLeft < 0) return 'unknown';
      const link = {
        from: links.at(-1)?.to ?? first,
        to: node >> shift,
        kind: kinds[edge] as number,
      };
      const hasLink = link.kind !== START_TO_COMMIT_EDGE && link.to < this.#transactions;
      if (hasLink) {
        if (link.to < first || this.#isOnPath[link.to] === 1 || this.#isRedundant(link)) continue;
        if (link.to === first) {
          if (links.length > 0 && this.#matchesKind([...links, link])) return [...links, link];
          continue;
        }
        if (links.length + 1 >= lengthMax) {
          this.isTruncated = true;
          continue;
        }
        links.push(link);
        this.#isOnPath[link.to] = 1;
      }
      path.push({ node, edge: begin[node] as number, hasLink });
    }
    return undefined;
  }

  /** A cycle does not need a session or real-time edge that runs beside a more specific one. */
  #isRedundant({ from, to, kind }: CycleEdge): boolean {
    if (kind !== SESSION_EDGE && kind !== REAL_TIME_EDGE) return false;
    const { begin, to: targets, kind: kinds, shift } = this.#graph;
    const specific = WRITE_WRITE | WRITE_READ | (kind === REAL_TIME_EDGE ? SESSION_EDGE : 0);
    const commit = (from << shift) + shift;
    const [low, high] = [begin[commit] as number, begin[commit + 1] as number];
    this.#edgesLeft -= (high - low) >> 3;
    for (let edge = low; edge < high; edge++) {
      const isSpecific = ((kinds[edge] as number) & specific) !== 0;
      if (isSpecific && (targets[edge] as number) >> shift === to) return true;
    }
    return false;
  }

  #matchesKind(cycle: readonly CycleEdge[]): boolean {
    this.#edgesLeft -= cycle.length;
    const steps = cycle.map(({ kind }) => EDGE_TYPES.get(kind) as Pick<Step, 'type'>);
    const suffix = cycleSuffixOf(new Set(steps.map(({ type }) => type)));
    return suffix === this.#kind.suffix && classifyCycle(steps) === this.#kind.cycleClass;
  }
}
