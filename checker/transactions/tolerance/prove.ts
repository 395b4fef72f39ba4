import { type Anomaly, violatesLevel } from '../anomaly.ts';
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
import type { WriteIndex } from '../writes.ts';
import { listAlternatives } from './alternatives.ts';
import { findCycleOfKind } from './cycle-search.ts';
import { ANOMALY_KINDS, type AnomalyKind, type CycleKind } from './kinds.ts';

/**
 * Decides a level except for some tolerated anomalies.
 *
 * SAFETY: a check reports only some examples, and one anomaly can hide another. Each other kind that
 * the level forbids must therefore be proved absent, and all of them under the same order of writes.
 */
export class ToleranceProof {
  readonly #findings: IsolationFindings;
  readonly #level: Level;
  readonly #tolerated: readonly string[];
  readonly #writes: WriteIndex;
  /** The kinds that the level forbids and that are not tolerated. */
  #forbidden: readonly AnomalyKind[];
  /** For each order of writes that `prove` has found: the kinds that are absent under it. */
  readonly #absent: ((kind: AnomalyKind) => boolean)[] = [];

  constructor(
    findings: IsolationFindings,
    writes: WriteIndex,
    level: Level,
    tolerated: readonly string[],
  ) {
    this.#findings = findings;
    this.#writes = writes;
    this.#level = level;
    this.#tolerated = tolerated;
    this.#forbidden = ANOMALY_KINDS.filter(
      (kind) =>
        violatesLevel(kind, level) &&
        !tolerated.includes(kind.name) &&
        (kind.type !== 'missed-write' || findings.levels.includes(kind.level)),
    );
  }

  /** The examples to report. Those that may be a tolerated anomaly have `toleratedAs`. */
  get anomalies(): readonly Anomaly[] {
    return this.#findings.bestAnomalyExamples.map((anomaly) => {
      if (!this.#isForbidden(anomaly)) return anomaly;
      const alternatives = listAlternatives(anomaly, this.#writes);
      const toleratedAs = this.#tolerated.find((name) => alternatives.has(name));
      if (toleratedAs === undefined) return anomaly;
      const reason = `the history may have the tolerated ${toleratedAs} instead`;
      return { ...anomaly, toleratedAs, reasons: [...(anomaly.reasons ?? []), reason] };
    });
  }

  /** True if a forbidden anomaly was found that is not tolerated. */
  get isRefuted(): boolean {
    return this.anomalies.some((anomaly) => this.#isForbidden(anomaly));
  }

  /** The names that remain open under the best order. Each satisfied level has such an order. */
  get unproven(): readonly string[] {
    const satisfied = this.#findings.levels.filter((one) => this.#findings.verdict(one) === true);
    return [...satisfied.map(isForbiddenBy), ...this.#absent]
      .map((isAbsent) => this.#forbidden.filter((kind) => !isAbsent(kind)))
      .reduce((fewest, kinds) => (kinds.length < fewest.length ? kinds : fewest), this.#forbidden)
      .map(({ name }) => name);
  }

  /** Runs after the inference, which finds the anomalies that are not cycles. */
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
    const cycles = this.#forbidden.filter((kind) => kind.type === 'cycle');
    const unknownCycles = yield* this.#searchKnownEdges(context, inference, cycles);
    if (hasUnorderedList || this.isRefuted) return;
    // A second, different read of a key can hide a lost update, which is also a G-single.
    const mayHideLostUpdate = found.has('internal') && this.#tolerated.includes('G-single');
    this.#forbidden = this.#forbidden.filter(
      ({ type, name }) =>
        type === 'cycle' ||
        type === 'missed-write' ||
        (name === 'lost-update' && mayHideLostUpdate),
    );

    const strongest = this.#forbidden.findLast((kind) => kind.type === 'missed-write');
    // The order must also exclude the cycles that the requested level forbids.
    const levels = findings.levels.filter(
      (level) =>
        strongest !== undefined &&
        impliesLevel(this.#level, level) &&
        impliesLevel(level, strongest.level),
    );
    for (const level of levels) {
      if (this.unproven.length === 0) return;
      if (yield* visibility.decide(level, { meter: new WorkMeter(), stepsMax: Infinity }))
        this.#absent.push(isForbiddenBy(level));
    }
    if (this.unproven.length === 0) return;

    const { problem } = inference;
    const unknown =
      problem === undefined
        ? unknownCycles
        : yield* this.#searchWriteOrders(context, problem, cycles);
    // An intermediate value of a register has no position, so its readers lack anti-dependencies.
    const lacksAntiDependencies = history.hasRegisters === true && found.has('G1b');
    this.#absent.push(
      (kind) =>
        kind.type === 'cycle' &&
        !unknown.includes(kind) &&
        !(lacksAntiDependencies && kind.cycleClass !== 'G0' && kind.cycleClass !== 'G1c') &&
        !(history.lacksRealTime === true && kind.suffix === '-realtime'),
    );
  }

  #isForbidden(anomaly: Anomaly): boolean {
    const name = anomaly.toleratedAs ?? anomaly.name;
    return violatesLevel(anomaly, this.#level) && !this.#tolerated.includes(name);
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

function isForbiddenBy(level: Level): (kind: AnomalyKind) => boolean {
  return (kind) => violatesLevel(kind, level);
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
