import { defined } from '../../assert.ts';
import type { Step } from '../anomaly.ts';
import type { CheckContext } from '../context.ts';
import { type CycleEdge, findShortestCycle, mergeSessionEdges } from '../cycles.ts';
import type { InferredDependencies } from '../dependencies.ts';
import { describeCycle } from '../describe-cycle.ts';
import { DependencyEdges, WRITE_WRITE } from '../edges.ts';
import { buildGraph, findStrongComponents } from '../graph.ts';
import { ISOLATION_LEVEL_RULES, type Level } from '../levels.ts';
import type { SearchStepBudget } from '../search/order-writes.ts';
import type { Task } from '../task.ts';
import type { WriteIndex } from '../writes.ts';
import { visitCausalWrites } from './causal.ts';
import { visitObservedWrites, visitSessionWrites } from './direct.ts';
import { buildMissedWriteCycle, buildWriteOrderEdge, type VisibleWriter } from './evidence.ts';
import { findKnownCommitOrder, type VisibilityScan } from './order.ts';
import { INITIAL_STATE, type ReadSources } from './sources.ts';

/**
 * Decides the levels with a `Visibility`, in polynomial time (Biswas and Enea 2019, algorithm 1).
 *
 * The visible transactions of a read do not depend on the commit order. Each visible write must
 * therefore precede the write that the read returned. The level holds iff these constraints and the
 * known edges have no cycle. Lists reveal their order, so each constraint is checked on its own.
 */
export class VisibilityChecker {
  readonly #context: CheckContext;
  readonly #writes: WriteIndex;
  readonly #inference: InferredDependencies;
  #reads: ReadSources | undefined;

  constructor(context: CheckContext, writes: WriteIndex, inference: InferredDependencies) {
    this.#context = context;
    this.#writes = writes;
    this.#inference = inference;
  }

  /**
   * Records whether a commit order exists for the level. Records nothing if the known edges have a
   * cycle, which `CycleFinder` reports.
   *
   * @returns true if such an order exists
   */
  *decide(level: Level, { meter, stepsMax }: SearchStepBudget): Task<boolean> {
    const context = { ...this.#context, meter };
    const { findings, history } = context;
    const { edges: kinds, visibility } = ISOLATION_LEVEL_RULES[level];
    const order = yield* findKnownCommitOrder(context, this.#inference.edges, kinds);
    if (order === undefined) return false;
    const reads = (this.#reads ??= yield* this.#inference.findReadSources());
    const scan = { ...context, ...order, writes: this.#writes, reads };
    const constraints = new WriteOrderConstraints(scan);
    const visit = constraints.add.bind(constraints);
    let isComplete = true;
    if (visibility === 'transitive') {
      const shouldStop = (): boolean => constraints.missed !== undefined || meter.steps > stepsMax;
      isComplete = yield* visitCausalWrites(scan, visit, shouldStop);
    } else {
      yield* visitObservedWrites(scan, visibility === 'earlier-reads', visit);
      if (visibility === 'direct') yield* visitSessionWrites(scan, visit);
    }
    const proof =
      constraints.missed === undefined
        ? yield* constraints.findContradiction(this.#inference, kinds)
        : yield* buildMissedWriteCycle(scan, constraints.missed);
    if (proof !== undefined) findings.add(yield* describeCycle(history, proof, meter));
    else if (isComplete) findings.markSatisfied(level);
    else findings.leaveUndecided(level, 'steps');
    return proof === undefined && isComplete;
  }
}

/** The orders of writes that the visibility rule of a level requires. */
class WriteOrderConstraints {
  /** The first visible write that is certainly newer than the result of its read. */
  missed: VisibleWriter | undefined;
  readonly #scan: VisibilityScan;
  readonly #edges: DependencyEdges;
  /** The read that requires each of the edges. */
  readonly #reads: number[] = [];

  constructor(scan: VisibilityScan) {
    this.#scan = scan;
    this.#edges = new DependencyEdges(scan.history.size);
  }

  add(write: number, read: number): void {
    const { orders, source } = this.#scan.reads;
    const { owner } = this.#scan.writes;
    const [writer, seen] = [owner[write] as number, source[read] as number];
    if (this.missed !== undefined || (seen >= 0 && owner[seen] === writer)) return;
    if (orders !== undefined) {
      const position = orders.position[write] as number;
      if (position < 0 || position >= (orders.position[read] as number))
        this.missed = { writer, read };
    } else if (seen === INITIAL_STATE) this.missed = { writer, read };
    else {
      this.#edges.add(writer, owner[seen] as number, WRITE_WRITE);
      this.#reads.push(read);
    }
  }

  /** Returns a proof that no order satisfies the constraints and the known edges of these kinds. */
  *findContradiction(
    { edges: known, stepOf }: InferredDependencies,
    kinds: number,
  ): Task<readonly Step[] | undefined> {
    const scan = this.#scan;
    const cycle = yield* this.#findCycle(known, kinds);
    if (cycle === undefined) return undefined;
    const causes = yield* this.#findCauses(cycle);
    const steps: Step[] = [];
    let main: VisibleWriter | undefined;
    for (const link of cycle) {
      const cause = link.kind === WRITE_WRITE ? causes.get(link.from) : undefined;
      if (cause === undefined) {
        steps.push(yield* stepOf(link));
        continue;
      }
      // The report shows the read of the first constraint, and justifies it with this cycle.
      const otherwise = main && (yield* buildMissedWriteCycle(scan, cause));
      steps.push({ ...buildWriteOrderEdge(scan, cause), otherwise });
      main ??= cause;
    }
    return yield* buildMissedWriteCycle(scan, defined(main, 'a cycle has no constraint'), steps);
  }

  /** Adds the known edges to the constraints, and returns a shortest cycle. */
  *#findCycle(known: DependencyEdges, kinds: number): Task<readonly CycleEdge[] | undefined> {
    const { history, meter, rank } = this.#scan;
    const edges = this.#edges;
    const { from, to } = edges.columns();
    // Every cycle has a constraint that contradicts the order of the known edges.
    const starts: number[] = [];
    yield* meter.forEach(from.length, 1, (i) => {
      const writer = from[i] as number;
      if ((rank[writer] as number) > (rank[to[i] as number] as number)) starts.push(i);
    });
    if (starts.length === 0) return undefined;
    const columns = known.columns();
    yield* meter.forEach(known.count, 1, (i) => {
      // On registers, each known write-write edge repeats a write-read edge.
      const kind = (columns.kind[i] as number) & kinds & ~WRITE_WRITE;
      if (kind !== 0) edges.add(columns.from[i] as number, columns.to[i] as number, kind);
    });
    const graph = yield* buildGraph(edges, kinds, meter);
    const component = yield* findStrongComponents(graph, meter);
    const cyclic = starts
      .filter((i) => component[from[i] as number] === component[to[i] as number])
      .map((i) => from[i] as number);
    const cycle = yield* findShortestCycle(graph, component, history.size, cyclic, meter);
    return cycle && (yield* mergeSessionEdges(cycle, meter));
  }

  /** Returns the constraints on a cycle, by their writers. */
  *#findCauses(cycle: readonly CycleEdge[]): Task<ReadonlyMap<number, VisibleWriter>> {
    const { from, to } = this.#edges.columns();
    const successors = new Map(cycle.map((link) => [link.from, link.to]));
    const causes = new Map<number, VisibleWriter>();
    yield* this.#scan.meter.forEach(this.#reads.length, 2, (i) => {
      const writer = from[i] as number;
      if (successors.get(writer) === to[i] && !causes.has(writer))
        causes.set(writer, { writer, read: this.#reads[i] as number });
    });
    return causes;
  }
}
