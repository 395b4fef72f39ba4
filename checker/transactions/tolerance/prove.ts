import { violatesLevel } from '../anomaly.ts';
import type { CheckContext } from '../context.ts';
import type { InferredDependencies } from '../decide-levels.ts';
import { type DependencyEdges, READ_WRITE, WRITE_WRITE } from '../edges.ts';
import { CycleFinder } from '../find-cycles.ts';
import type { IsolationFindings } from '../findings.ts';
import { impliesLevel, type Level } from '../levels.ts';
import { searchWriteOrder, shortSearchStepsMax } from '../search/order-writes.ts';
import type { FinalWriteWithReaders, WriteOrderProblem } from '../search/problem.ts';
import { TopologicalSchedule } from '../search/schedule.ts';
import { type Task, WorkMeter } from '../task.ts';
import type { VisibilityChecker } from '../visibility/check.ts';
import { findCycleOfKind } from './cycle-search.ts';
import { ANOMALY_KINDS, type AnomalyKind, type CycleKind } from './kinds.ts';

/**
 * Decides a level except for some tolerated anomalies.
 *
 * SAFETY: a check reports only some examples, and one anomaly can hide another. Each other kind that
 * the level forbids must therefore be proved absent.
 */
export class ToleranceProof {
  readonly #findings: IsolationFindings;
  readonly #level: Level;
  readonly #tolerated: readonly string[];
  /** The forbidden kinds that are neither tolerated nor proved absent by `prove`. */
  #open: readonly AnomalyKind[];

  constructor(findings: IsolationFindings, level: Level, tolerated: readonly string[]) {
    this.#findings = findings;
    this.#level = level;
    this.#tolerated = tolerated;
    this.#open = ANOMALY_KINDS.filter(
      (kind) =>
        violatesLevel(kind, level) &&
        !tolerated.includes(kind.name) &&
        (kind.type !== 'missed-write' || findings.levels.includes(kind.level)),
    );
  }

  /** True if a forbidden anomaly was found that is not tolerated. */
  get isRefuted(): boolean {
    return this.#findings.anomalies.some(
      (anomaly) => violatesLevel(anomaly, this.#level) && !this.#tolerated.includes(anomaly.name),
    );
  }

  /** The names that remain open. Only one level counts, because each has its own write order. */
  get unproven(): readonly string[] {
    const satisfied = this.#findings.levels.filter((one) => this.#findings.verdict(one) === true);
    return satisfied
      .map((level) => this.#open.filter((kind) => !violatesLevel(kind, level)))
      .reduce((fewest, kinds) => (kinds.length < fewest.length ? kinds : fewest), this.#open)
      .map(({ name }) => name);
  }

  /** Runs after the inference, which finds every anomaly that is not a cycle. */
  *prove(
    context: CheckContext,
    inference: InferredDependencies,
    visibility: VisibilityChecker,
  ): Task {
    const { findings, history } = context;
    if (this.isRefuted || this.unproven.length === 0) return;
    const found = new Set(findings.anomalies.map(({ name }) => name));
    const hasUnorderedList =
      history.hasRegisters !== true &&
      ANOMALY_KINDS.some(({ type, name }) => type === 'unordered-list' && found.has(name));
    const cycles = this.#open.filter((kind) => kind.type === 'cycle');
    const unknownCycles = yield* this.#searchKnownEdges(context, inference, cycles);
    if (hasUnorderedList || this.isRefuted) return;
    this.#open = this.#open.filter(({ type }) => type === 'cycle' || type === 'missed-write');

    const strongest = this.#open.findLast((kind) => kind.type === 'missed-write');
    const limit = { meter: new WorkMeter(), stepsMax: Infinity };
    if (strongest !== undefined && (yield* visibility.decide(strongest.level, limit)))
      this.#open = this.#open.filter((kind) => !violatesLevel(kind, strongest.level));

    const { problem } = inference;
    const unknown =
      problem === undefined || this.#open.length === 0
        ? unknownCycles
        : yield* this.#searchWriteOrders(context, problem, cycles);
    this.#open = this.#open.filter(
      (kind) =>
        kind.type !== 'cycle' ||
        unknown.includes(kind) ||
        (kind.suffix === '-realtime' && history.lacksRealTime === true),
    );
  }

  /** Reports a cycle of one of the kinds, if it finds one. Returns the kinds that it left open. */
  *#searchKnownEdges(
    context: CheckContext,
    { core, stepOf }: InferredDependencies,
    kinds: readonly CycleKind[],
  ): Task<readonly CycleKind[]> {
    if (core === undefined) return [];
    const unknown: CycleKind[] = [];
    for (const kind of kinds) {
      const cycle = yield* findCycleOfKind(core.edges, kind, context.meter);
      if (cycle !== 'absent') unknown.push(kind);
      if (typeof cycle === 'string') continue;
      yield* new CycleFinder(context, core, stepOf).reportCycle(cycle);
      if (this.isRefuted) break;
    }
    return unknown;
  }

  /** Tries a few write orders. Returns the kinds that remain open under the best of them. */
  *#searchWriteOrders(
    context: CheckContext,
    problem: WriteOrderProblem,
    kinds: readonly CycleKind[],
  ): Task<readonly CycleKind[]> {
    const { budget, findings, meter } = context;
    const hasCycle = (level: Level): boolean =>
      findings.anomalies.some((one) => one.cycle !== undefined && violatesLevel(one, level));
    // The last level needs no search: its order only respects the known dependencies.
    const levels = findings.levels
      .filter((level) => impliesLevel(level, 'snapshot-isolation') && !hasCycle(level))
      .filter((level) => impliesLevel(this.#level, level) || level === 'snapshot-isolation');
    let fewest = kinds;
    for (const level of [...levels.toReversed(), undefined]) {
      const limit = { meter: new WorkMeter(), stepsMax: shortSearchStepsMax(problem) };
      const ordered = level && (yield* searchWriteOrder(problem, level, limit, budget));
      if (ordered !== undefined && ordered.type !== 'found') continue;
      const schedule =
        ordered?.schedule ??
        (yield* TopologicalSchedule.build(problem, 'strong-session-read-committed', meter));
      const edges = yield* addWriteOrderEdges(problem, schedule, meter);
      const unknown: CycleKind[] = [];
      for (const kind of kinds) {
        if ((yield* findCycleOfKind(edges, kind, meter)) !== 'absent') unknown.push(kind);
      }
      if (unknown.length < fewest.length) fewest = unknown;
      if (fewest.length === 0) break;
    }
    return fewest;
  }
}

/** Returns the whole dependency graph for the write order of a schedule. */
function* addWriteOrderEdges(
  { edges: known, groups }: WriteOrderProblem,
  schedule: TopologicalSchedule,
  meter: WorkMeter,
): Task<DependencyEdges> {
  const edges = known.copy();
  const commitOf = ({ writer }: FinalWriteWithReaders): number => schedule.commitPositionOf(writer);
  for (const group of groups) {
    const sorted = yield* meter.sort(group, (a, b) => commitOf(a) - commitOf(b));
    yield* meter.forEach(sorted.length - 1, 2, (i) => {
      const { writer, readers } = sorted[i] as FinalWriteWithReaders;
      const next = (sorted[i + 1] as FinalWriteWithReaders).writer;
      edges.add(writer, next, WRITE_WRITE);
      for (const reader of readers) if (reader !== next) edges.add(reader, next, READ_WRITE);
    });
  }
  return edges;
}
