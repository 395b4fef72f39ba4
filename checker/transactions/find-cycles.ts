import { type Anomaly, violatesLevel, type Step } from './anomaly.ts';
import type { CheckContext } from './context.ts';
import { type CyclicSubgraph, findCycleStarts } from './cyclic-subgraph.ts';
import { type CycleEdge, findShortestCycle, mergeSessionEdges } from './cycles.ts';
import { describeCycle } from './describe-cycle.ts';
import { READ_WRITE, REAL_TIME_EDGE, SESSION_EDGE } from './edges.ts';
import { findStrongComponents, type Graph, buildGraph, buildSnapshotGraph } from './graph.ts';
import { type Level, ISOLATION_LEVEL_RULES } from './levels.ts';
import { textbookAnomalyName } from './names.ts';
import { CYCLE_PATTERNS, CyclePatternSearch } from './patterns.ts';
import { HEAVY_STEP_COST, type Task } from './task.ts';

/** Finds the operations that cause an edge between two transactions. */
export type EdgeCauseResolver = (link: CycleEdge) => Task<Step>;

interface GraphWithComponents {
  readonly graph: Graph;
  readonly component: Int32Array;
}

interface FoundCycle {
  readonly links: readonly CycleEdge[];
  readonly anomaly: Anomaly;
}

/** Finds cycles among the dependencies that are known without a search, and reports them. */
export class CycleFinder {
  readonly #context: CheckContext;
  readonly #core: CyclicSubgraph;
  readonly #stepOf: EdgeCauseResolver;
  #suspects: readonly number[] | undefined;
  /** The cached result of `findForbiddenCycle` for each level. */
  readonly #checked = new Map<Level, FoundCycle | undefined>();
  /** The cycles that are retained as examples. */
  readonly #examples: Anomaly[] = [];
  /** The anti-dependencies of the retained cycles, from reader to writer. */
  readonly #antiDependencies = new Map<number, number>();
  /** The cached graphs, keyed by their bit mask of edge kinds. */
  readonly #graphs = new Map<number, GraphWithComponents>();

  constructor(context: CheckContext, core: CyclicSubgraph, stepOf: EdgeCauseResolver) {
    this.#context = context;
    this.#core = core;
    this.#stepOf = stepOf;
  }

  /** Finds a shortest cycle that a level forbids. The search is complete. */
  *findForbiddenCycle(level: Level): Task<FoundCycle | undefined> {
    if (this.#checked.has(level)) return this.#checked.get(level);
    const { meter } = this.#context;
    const { edges } = this.#core;
    const { edges: kinds, usesSnapshots = false } = ISOLATION_LEVEL_RULES[level];
    const { graph, component } = usesSnapshots
      ? yield* this.#computeComponents(yield* buildSnapshotGraph(edges, kinds, meter))
      : yield* this.#graphForEdgeKinds(kinds);
    const suspects = yield* this.#findCycleStartNodes();
    const links = yield* findShortestCycle(graph, component, edges.transactions, suspects, meter);
    const found = links && (yield* this.reportCycle(links));
    this.#checked.set(level, found);
    return found;
  }

  /**
   * Like `findForbiddenCycle`, but reuses a cycle that violates a weaker level as the example. Call
   * it for the weakest level first. Returns true if the level forbids a cycle.
   */
  *reportExampleCycle(level: Level): Task<boolean> {
    if (this.#examples.some((cycle) => violatesLevel(cycle, level))) {
      const replaced = this.#checked.get(level);
      if (replaced !== undefined) this.#context.findings.remove(replaced.anomaly);
      return true;
    }
    const found = yield* this.findForbiddenCycle(level);
    if (found !== undefined) yield* this.#keepCycleExample(found);
    return found !== undefined;
  }

  /** Reports a cycle between nodes of the cyclic subgraph. */
  *reportCycle(links: readonly CycleEdge[]): Task<FoundCycle> {
    const { findings, history, meter } = this.#context;
    const anomaly = yield* describeCycle(history, yield* this.#resolveCycleSteps(links), meter);
    findings.add(anomaly);
    return { links, anomaly };
  }

  /** Adds an example of each remaining class of cycle. No verdict depends on these examples. */
  *reportRemainingCycleClasses(): Task {
    const { edges } = ISOLATION_LEVEL_RULES.serializable;
    yield* this.#searchWithEdgeKinds('', edges);
    yield* this.#searchWithEdgeKinds('-process', edges | SESSION_EDGE, edges);
    if (this.#context.history.lacksRealTime === true) return;
    yield* this.#searchWithEdgeKinds(
      '-realtime',
      edges | SESSION_EDGE | REAL_TIME_EDGE,
      edges | SESSION_EDGE,
    );
  }

  /** @param fewer - the edge kinds of the previous call. A new cycle needs another kind. */
  *#searchWithEdgeKinds(suffix: string, kinds: number, fewer?: number): Task {
    const flowKinds = ISOLATION_LEVEL_RULES['strict-serializable'].edges & ~READ_WRITE;
    const flow = (yield* this.#graphForEdgeKinds(flowKinds)).component;
    // In an acyclic graph, each node is its own component.
    const hasFlowCycle = !flow.includes(flow.length - 1);
    const suspects = yield* this.#findCycleStartNodes();
    for (const pattern of CYCLE_PATTERNS) {
      const { name, knownAs, moves } = pattern;
      if (suffix !== '' && knownAs !== undefined) continue;
      if (this.#hasAnomalyExample(name + suffix, knownAs)) continue;
      // Nearly every stale read also lies on cycles with more anti-dependencies.
      const isMilder = name === 'G-nonadjacent' || name === 'G2-item';
      if (suffix !== '' && isMilder && this.#hasAnomalyExample(`G-single${suffix}`)) continue;
      const avoided =
        isMilder && knownAs === undefined ? this.#antiDependencies : new Map<number, number>();
      const used = moves.flat().reduce((all, [each]) => all | each, 0);
      const isOfFlow = (used & READ_WRITE) === 0;
      if (isOfFlow && !hasFlowCycle) continue;
      const { graph, component } = yield* this.#graphForEdgeKinds(isOfFlow ? kinds & used : kinds);
      const { transactions } = this.#core.edges;
      const search = new CyclePatternSearch(graph, component, transactions, this.#context.meter);
      const isWanted = (cycle: readonly CycleEdge[]): Task<boolean> =>
        fewer === undefined
          ? this.#matchesTextbookName(knownAs, cycle)
          : this.#isNovelCycle(name, cycle, fewer);
      const links = yield* search.findMatchingCycle({ pattern, suspects, avoided, isWanted });
      if (links !== undefined) yield* this.#keepCycleExample(yield* this.reportCycle(links));
    }
  }

  *#matchesTextbookName(knownAs: string | undefined, cycle: readonly CycleEdge[]): Task<boolean> {
    if (knownAs === undefined) return true;
    return textbookAnomalyName(yield* this.#resolveCycleSteps(cycle)) === knownAs;
  }

  /**
   * Returns false for a cycle of a known class whose transactions are already strongly connected
   * without the additional edge kinds.
   */
  *#isNovelCycle(name: string, cycle: readonly CycleEdge[], fewer: number): Task<boolean> {
    if (cycle.every(({ kind }) => (kind & fewer) !== 0)) return false;
    if (!this.#hasAnomalyExample(name)) return true;
    const { component } = yield* this.#graphForEdgeKinds(fewer);
    return cycle.some(({ from, to }) => component[from] !== component[to]);
  }

  #hasAnomalyExample(name: string, knownAs?: string): boolean {
    return this.#examples.some(
      (each) => each.name === name && (knownAs === undefined || each.knownAs === knownAs),
    );
  }

  *#findCycleStartNodes(): Task<readonly number[]> {
    const { history, meter } = this.#context;
    return (this.#suspects ??= yield* findCycleStarts(this.#core, history, meter));
  }

  *#graphForEdgeKinds(kinds: number): Task<GraphWithComponents> {
    const cached = this.#graphs.get(kinds);
    if (cached !== undefined) return cached;
    const graph = yield* buildGraph(this.#core.edges, kinds, this.#context.meter);
    const partitioned = yield* this.#computeComponents(graph);
    this.#graphs.set(kinds, partitioned);
    return partitioned;
  }

  *#computeComponents(graph: Graph): Task<GraphWithComponents> {
    return { graph, component: yield* findStrongComponents(graph, this.#context.meter) };
  }

  *#resolveCycleSteps(cycle: readonly CycleEdge[]): Task<readonly Step[]> {
    const { meter } = this.#context;
    const { rows } = this.#core;
    const links = yield* mergeSessionEdges(cycle, meter);
    // The earliest transaction comes first, wherever the search started.
    const first = links.reduce(
      (best, { from }, i) => (from < (links[best] as CycleEdge).from ? i : best),
      0,
    );
    const steps: Step[] = [];
    for (let i = 0; i < links.length; i++) {
      if (meter.chargeSteps(4 * HEAVY_STEP_COST)) yield;
      const { from, to, kind } = links[(first + i) % links.length] as CycleEdge;
      steps.push(yield* this.#stepOf({ from: rows[from] as number, to: rows[to] as number, kind }));
    }
    return steps;
  }

  *#keepCycleExample({ links, anomaly }: FoundCycle): Task {
    this.#examples.push(anomaly);
    yield* this.#context.meter.forEach(links.length, HEAVY_STEP_COST, (i) => {
      const { from, to, kind } = links[i] as CycleEdge;
      if (kind === READ_WRITE) this.#antiDependencies.set(from, to);
    });
  }
}
