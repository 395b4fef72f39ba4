import { type Anomaly, violatesLevel } from '../anomaly.ts';
import type { CheckContext } from '../context.ts';
import { type CyclicSubgraph, extractCyclicSubgraph } from '../cyclic-subgraph.ts';
import type { InferredDependencies } from '../dependencies.ts';
import { CycleFinder } from '../find-cycles.ts';
import { impliesLevel, type Level } from '../levels.ts';
import { type Task, WorkMeter } from '../task.ts';
import type { VisibilityChecker } from '../visibility/check.ts';
import type { WriteIndex } from '../writes.ts';
import { findToleratedAlternative } from './alternatives.ts';
import { findCycleOfKind } from './cycle-search.ts';
import { ANOMALY_KINDS, type AnomalyKind, type CycleKind } from './kinds.ts';
import { listLikelyOrderSearches } from './likely-orders.ts';
import { type VersionOrder, VersionOrders } from './version-orders.ts';

/** All version orders are tried if their graphs have at most this many transactions in total. */
const ENUMERATED_TRANSACTIONS_MAX = 10_000;

/**
 * Decides a level except for some tolerated anomalies.
 *
 * SAFETY: a check reports only some examples, and one anomaly can hide another. Each other kind that
 * the level forbids must therefore be proved absent, and all of them under the same order of writes.
 * Conversely, a cycle refutes the level only if no order leaves tolerated anomalies alone.
 */
export class ToleranceProof {
  readonly #context: CheckContext;
  readonly #level: Level;
  readonly #tolerated: readonly string[];
  readonly #writes: WriteIndex;
  /** The kinds that the level forbids and that are not tolerated. */
  #forbidden: readonly AnomalyKind[];
  /** For each order of writes that `prove` has found: the kinds that are absent under it. */
  readonly #absent: ((kind: AnomalyKind) => boolean)[] = [];
  #orders: VersionOrders | undefined;
  /** True once every version order is known to have a cycle that is not tolerated. */
  #isEveryOrderRefuted = false;

  constructor(
    context: CheckContext,
    writes: WriteIndex,
    level: Level,
    tolerated: readonly string[],
  ) {
    this.#context = context;
    this.#writes = writes;
    this.#level = level;
    this.#tolerated = tolerated;
    this.#forbidden = ANOMALY_KINDS.filter(
      (kind) =>
        violatesLevel(kind, level) &&
        !tolerated.includes(kind.name) &&
        (kind.name !== 'phantom' || context.history.inRange !== undefined) &&
        (kind.type !== 'missed-write' || context.findings.levels.includes(kind.level)),
    );
  }

  /** The examples to report. Those that may be a tolerated anomaly have `toleratedAs`. */
  get anomalies(): readonly Anomaly[] {
    const { anomalies, bestAnomalyExamples } = this.#context.findings;
    return bestAnomalyExamples.map((anomaly) => {
      const toleratedAs = this.#isForbidden(anomaly) ? this.#findAlternative(anomaly) : undefined;
      if (toleratedAs === undefined) return anomaly;
      const refuting = anomalies.find((one) => one.name === anomaly.name && this.#refutes(one));
      if (refuting !== undefined) return refuting;
      const reason = `the history may have the tolerated ${toleratedAs} instead`;
      return { ...anomaly, toleratedAs, reasons: [...(anomaly.reasons ?? []), reason] };
    });
  }

  /** True if a forbidden anomaly was found that is not tolerated. */
  get isRefuted(): boolean {
    return this.#context.findings.anomalies.some((anomaly) => this.#refutes(anomaly));
  }

  /** The names that remain open under the best order. Each satisfied level has such an order. */
  get unproven(): readonly string[] {
    const { findings } = this.#context;
    const satisfied = findings.levels.filter((one) => findings.verdict(one) === true);
    return [...satisfied.map(isForbiddenBy), ...this.#absent]
      .map((isAbsent) => this.#forbidden.filter((kind) => !isAbsent(kind)))
      .reduce((fewest, kinds) => (kinds.length < fewest.length ? kinds : fewest), this.#forbidden)
      .map(({ name }) => name);
  }

  /** Runs after the inference, which finds the anomalies that are not cycles. */
  *prove(inference: InferredDependencies, visibility: VisibilityChecker): Task {
    const { findings, history, meter } = this.#context;
    if (this.isRefuted || this.unproven.length === 0) return;
    const found = new Set(findings.anomalies.map(({ name }) => name));
    const hasUnorderedList =
      history.hasRegisters !== true &&
      ANOMALY_KINDS.some(({ type, name }) => type === 'unordered-list' && found.has(name));
    const cycles = this.#forbidden.filter((kind) => kind.type === 'cycle');
    const versions = yield* inference.collectVersions();
    const orders = (this.#orders = yield* VersionOrders.build(versions, inference.edges, meter));
    const certain = yield* extractCyclicSubgraph(history, orders.certainEdges, meter);
    yield* this.#reportRefutingCycle(certain, inference, cycles);
    if (hasUnorderedList || this.isRefuted) return;
    // A second, different read of a key can hide a lost update, which is also a G-single.
    const mayHideLostUpdate =
      (found.has('internal') || found.has('phantom')) && this.#tolerated.includes('G-single');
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

    const unknown = yield* this.#searchVersionOrders(orders, inference, cycles);
    if (unknown.length > 0) yield* this.#reportRefutingCycle(inference.core, inference, cycles);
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
    return violatesLevel(anomaly, this.#level) && !this.#tolerated.includes(anomaly.name);
  }

  #refutes(anomaly: Anomaly): boolean {
    return this.#isForbidden(anomaly) && this.#findAlternative(anomaly) === undefined;
  }

  #findAlternative(anomaly: Anomaly): string | undefined {
    if (this.#isEveryOrderRefuted) return undefined;
    return findToleratedAlternative(anomaly, {
      history: this.#context.history,
      writes: this.#writes,
      tolerated: this.#tolerated,
      orders: this.#orders,
    });
  }

  /** Reports a cycle of one of the kinds, if it finds one that refutes the level. */
  *#reportRefutingCycle(
    core: CyclicSubgraph | undefined,
    { stepOf }: InferredDependencies,
    kinds: readonly CycleKind[],
  ): Task {
    if (core === undefined || this.isRefuted) return;
    for (const kind of kinds) {
      const cycle = yield* findCycleOfKind(core.edges, kind, this.#context.meter);
      if (typeof cycle === 'string') continue;
      const { anomaly } = yield* new CycleFinder(this.#context, core, stepOf).reportCycle(cycle);
      if (this.isRefuted) return;
      this.#context.findings.remove(anomaly);
    }
  }

  /** Tries likely orders, then all if they are few. Returns the kinds open under the best one. */
  *#searchVersionOrders(
    orders: VersionOrders,
    inference: InferredDependencies,
    kinds: readonly CycleKind[],
  ): Task<readonly CycleKind[]> {
    const { history, meter } = this.#context;
    let fewest = kinds;
    for (const search of listLikelyOrderSearches(this.#context, inference, this.#level)) {
      const compare = yield* search;
      if (compare === undefined) continue;
      const core = yield* this.#extractCycles(orders, yield* orders.sortByWriter(compare, meter));
      const open: CycleKind[] = [];
      for (const kind of kinds) {
        if (core && (yield* findCycleOfKind(core.edges, kind, meter)) !== 'absent') open.push(kind);
      }
      if (open.length < fewest.length) fewest = open;
      if (fewest.length === 0) return fewest;
    }
    const all = orders.listOrders(ENUMERATED_TRANSACTIONS_MAX / history.size);
    if (all === undefined) return fewest;
    const likeliestFirst = new Set([...fewest, ...kinds]);
    for (const order of all) {
      const core = yield* this.#extractCycles(orders, order);
      const found = core !== undefined && (yield* hasCycleOfKinds(core, likeliestFirst, meter));
      if (found !== true) return found === false ? [] : fewest;
    }
    // The graphs attribute each value to its retry, although a read may have seen the aborted attempt.
    this.#isEveryOrderRefuted =
      this.#writes.attempts.size === 0 || !this.#tolerated.includes('G1a');
    return fewest;
  }

  *#extractCycles(orders: VersionOrders, order: VersionOrder): Task<CyclicSubgraph | undefined> {
    const { history, meter } = this.#context;
    return yield* extractCyclicSubgraph(history, yield* orders.edgesOf(order, meter), meter);
  }
}

function isForbiddenBy(level: Level): (kind: AnomalyKind) => boolean {
  return (kind) => violatesLevel(kind, level);
}

function* hasCycleOfKinds(
  { edges }: CyclicSubgraph,
  kinds: Iterable<CycleKind>,
  meter: WorkMeter,
): Task<boolean | 'unknown'> {
  for (const kind of kinds) {
    const cycle = yield* findCycleOfKind(edges, kind, meter);
    if (cycle !== 'absent') return cycle === 'unknown' ? cycle : true;
  }
  return false;
}
