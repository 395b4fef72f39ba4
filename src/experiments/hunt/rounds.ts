import { SECOND } from '../../lib/duration.ts';
import type { SeededRandomGenerator } from '../../lib/prng.ts';
import {
  type HuntScenario,
  type ScenarioContext,
  type ScenarioMeans,
  ScenarioSchedule,
} from './scenarios/scenario.ts';
import {
  drawStoreOperations,
  fitToLimits,
  isKill,
  isPartition,
  needsFilter,
  separateOutages,
  type TrialFault,
} from './schedules.ts';
import type { ScheduleSearch } from './search.ts';
import type { Trial } from './trial.ts';

/** Each length is a number of `ScheduleLimits.unitNs`, with a lower limit for fast stores. */
const DENSE_LENGTH = { units: 8, leastNs: 6 * SECOND };
const SCENARIO_LENGTH = { units: 20, leastNs: 10 * SECOND };
/** No further round is added to a trial with less than this share of a dense round left. */
const LAST_ROUND_SHARE_MIN = 0.4;
/** The first fault of a round follows the previous round by this time and its own lead. */
const ROUND_GAP_NS = SECOND / 2;
/** A trial may take this multiple of its planned length before it skips its last rounds. */
const OVERRUN_MAX = 1.5;
/**
 * The share of the time for dense rounds. Most scenarios aim at a leader, and each must have had its
 * turn before a short hunt ends.
 */
const DENSE_SHARE = { firstCycle: 0.25, later: 0.6, withoutLeader: 0.65 };

const SERVICE_GAP_UNITS = { min: 0.1, max: 1 };

/** The faults of one scenario or of one dense round, timed as if they began a trial. */
interface Round extends Pick<Trial, 'faults' | 'isExact'> {
  readonly scenario: HuntScenario | undefined;
  readonly isClassic: boolean;
  /** Whether the nodes must run under the system call filter. */
  readonly isFiltered: boolean;
  /** Includes the expected waits for goals. */
  readonly lengthNs: number;
}

export interface RoundRequest {
  /** `limits.endNs` is the time for all rounds. */
  readonly context: Omit<ScenarioContext, 'isVariation'>;
  /** No round starts after this time. */
  readonly leftNs: number;
  /** The expected time of an audit. */
  readonly auditNs: number;
  /** The scenario that the workloads of the trial need. It goes first, even if it has had its turn. */
  readonly needed: HuntScenario | undefined;
  /** A calibration has a single round. */
  readonly isCalibration: boolean;
  /** Whether a dense round may put a trial under the system call filter by beginning it. */
  readonly mayUseFilter: boolean;
  /** Whether the user has named the faults, each of which must then show its evidence. */
  readonly areFaultsNamed: boolean;
  /** The kinds of fault that have shown their evidence in a passed trial. */
  readonly provenKinds: ReadonlySet<string>;
}

export interface DrawnRounds extends Pick<Trial, 'faults' | 'isExact' | 'rounds'> {
  readonly load: HuntScenario['load'];
  /** Whether most operations should be writes, also in an open loop. */
  readonly isWriting: boolean;
  readonly lengthNs: number;
  readonly needsAudit: boolean;
  /** Whether a scenario has its first turn. */
  readonly hasClassic: boolean;
}

/**
 * Chains scenarios and dense rounds of random faults. A cycle gives each scenario one turn, and the
 * next cycle begins only when none is left.
 */
export class RoundPlanner {
  readonly #scenarios: readonly HuntScenario[];
  readonly #search: ScheduleSearch;
  /** The scenarios that have had no turn in this cycle. */
  #agenda: HuntScenario[];
  #cycle = 0;
  readonly #plannedNs = { dense: 0, all: 0 };

  constructor(scenarios: readonly HuntScenario[], search: ScheduleSearch) {
    this.#scenarios = scenarios;
    this.#search = search;
    this.#agenda = [...scenarios];
  }

  /** The number of completed cycles. */
  get cycle(): number {
    return this.#cycle;
  }

  /** Begins the next cycle if these means allow no scenario that is left, and returns whether it did. */
  renewAgenda(means: ScenarioMeans, random: SeededRandomGenerator): boolean {
    if (this.#agenda.some((one) => one.findMissingMeans(means) === undefined)) return false;
    this.#agenda = random.shuffle(this.#scenarios);
    this.#cycle++;
    return true;
  }

  /** Whether scenarios still wait for their first turn. Most aim at a leader, and then go before all else. */
  prefersScenarios({ hasLeader }: ScenarioMeans): boolean {
    return this.#cycle === 0 && hasLeader;
  }

  /** Whether the next trial probably gives a scenario that needs many writes its first turn. */
  isWritingNext(means: ScenarioMeans): boolean {
    const next = this.#agenda.find((one) => one.findMissingMeans(means) === undefined);
    return this.prefersScenarios(means) && next?.load === 'writes';
  }

  /** Gives a scenario its turn again, because its trial ended before its round. */
  postpone(name: string): void {
    const scenario = this.#scenarios.find((one) => one.name === name);
    if (scenario !== undefined && !this.#agenda.includes(scenario)) this.#agenda.unshift(scenario);
  }

  draw(request: RoundRequest, random: SeededRandomGenerator): DrawnRounds {
    const { context, isCalibration } = request;
    const needed = this.#scenarios.filter((one) => one === request.needed);
    this.#agenda = [...new Set([...needed, ...this.#agenda])];
    const denseNs = scale(DENSE_LENGTH, context);
    const usable = this.#agenda
      .filter((one) => one.findMissingMeans(context) === undefined)
      .filter(
        (one) =>
          isCalibration ||
          measureAuditExcessNs(one, request) + denseNs <= Math.max(denseNs, context.limits.endNs),
      );
    const isDenseTrial =
      !isCalibration && needed.length === 0 && this.#measureDenseDeficitNs(context) >= denseNs;
    const rounds: Round[] = [];
    for (let usedNs = 0; ;) {
      const [first] = rounds;
      // While other scenarios wait, a costly trial takes no dense round. It takes all scenarios of
      // its own kind that fit into half of the remaining budget.
      const hasOnlyScenarios = this.prefersScenarios(context) && isCostly(first);
      const leftNs =
        Math.max(context.limits.endNs, hasOnlyScenarios ? request.leftNs / 2 : 0) - usedNs;
      if (first !== undefined && (isCalibration || leftNs < LAST_ROUND_SHARE_MIN * denseNs)) break;
      const own = { ...request, context: limitRound(context, leftNs, first === undefined) };
      const candidates = usable.filter(
        (one) => first === undefined || measureAuditExcessNs(one, request) + denseNs <= leftNs,
      );
      const deficitNsMin = this.prefersScenarios(context) ? denseNs : denseNs / 2;
      const prefersDense =
        first === undefined ? isDenseTrial : this.#measureDenseDeficitNs(context) >= deficitNsMin;
      const drawDense = (): Round | undefined =>
        hasOnlyScenarios ? undefined : this.#drawDenseRound(own, rounds, random);
      const round =
        (prefersDense ? drawDense() : undefined) ??
        this.#drawScenarioRound(own, candidates, rounds, random) ??
        drawDense();
      if (round === undefined) break;
      rounds.push(round);
      if (!this.prefersScenarios(context) || !isCostly(round))
        this.#plannedNs.all += round.lengthNs;
      if (round.scenario === undefined) this.#plannedNs.dense += round.lengthNs;
      usedNs += round.lengthNs + ROUND_GAP_NS + measureAuditExcessNs(round.scenario, request);
    }
    return chainRounds(rounds, request, this.#cycle === 0 ? new Set() : request.provenKinds);
  }

  #measureDenseDeficitNs({ hasLeader }: ScenarioMeans): number {
    const { firstCycle, later, withoutLeader } = DENSE_SHARE;
    const share = hasLeader ? (this.#cycle === 0 ? firstCycle : later) : withoutLeader;
    return share * this.#plannedNs.all - this.#plannedNs.dense;
  }

  #drawScenarioRound(
    { context, isCalibration }: RoundRequest,
    candidates: readonly HuntScenario[],
    earlier: readonly Round[],
    random: SeededRandomGenerator,
  ): Round | undefined {
    const isClassic = this.#cycle === 0;
    const fullNs = scale(SCENARIO_LENGTH, context);
    // The rest of a trial goes to a dense round, because a shortened scenario would use up its turn.
    if (earlier.length > 0 && context.limits.endNs < fullNs / 2) return undefined;
    // A calibration must reach every node, however short the budget is.
    const endNs = isCalibration ? fullNs : Math.min(context.limits.endNs, fullNs);
    const limits = { ...context.limits, endNs };
    for (const scenario of candidates.filter((one) => this.#agenda.includes(one))) {
      const schedule = new ScenarioSchedule(
        { ...context, limits, isVariation: !isClassic },
        random,
      );
      const { faults, isExact } = toTimedSchedule(scenario.draw(schedule), context);
      const lengthNs = Math.max(findEndNs(faults), schedule.expectedEndNs);
      const isFiltered = usesFilter(faults, context);
      const round = { scenario, faults, isExact, isClassic, isFiltered, lengthNs };
      // A scenario that needs more time than is left draws no faults.
      if (faults.length === 0 || !canShareTrial(earlier[0] ?? round, round)) continue;
      this.#agenda = this.#agenda.filter((one) => one !== scenario);
      // An operation may keep a scenario from its goal, so every second cycle has none.
      const isPlain = isCalibration || this.#cycle % 2 === 1 || scenario.runsAlone === true;
      return isPlain ? round : addStoreOperations(round, context, random);
    }
    return undefined;
  }

  #drawDenseRound(
    { context, mayUseFilter }: RoundRequest,
    earlier: readonly Round[],
    random: SeededRandomGenerator,
  ): Round | undefined {
    // Faults with exact timing drift, so only a sequence guarantees that they never overlap.
    const { limits, mayOverlap: isExact } = context;
    if (earlier.some((one) => one.isExact !== isExact)) return undefined;
    const allowsFilter = earlier[0]?.isFiltered ?? mayUseFilter;
    const unfiltered = limits.faults.filter((one) => !needsFilter(one));
    const longestNs = SECOND + (limits.faultDuration?.maxNs ?? limits.unitNs);
    if (earlier.length > 0 && limits.endNs < longestNs) return undefined;
    const own = {
      ...limits,
      faults: allowsFilter || unfiltered.length === 0 ? limits.faults : unfiltered,
      endNs: Math.max(longestNs, Math.min(limits.endNs, scale(DENSE_LENGTH, context))),
      endNsMax: 0,
    };
    const drawn = this.#search.drawSchedule(own, random);
    const faults = isExact ? separateFaults(drawn, { ...context, limits: own }, random) : drawn;
    if (faults.length === 0) return undefined;
    const [isFiltered, lengthNs] = [usesFilter(faults, context), findEndNs(faults)];
    return { scenario: undefined, faults, isExact, isClassic: false, isFiltered, lengthNs };
  }
}

/**
 * Runs the store's own operations during a scenario, so that a crash point can hit a compaction, for
 * example. Without a leader, an operation that blocks a key could be mistaken for a failover.
 */
function addStoreOperations(
  round: Round,
  context: RoundRequest['context'],
  random: SeededRandomGenerator,
): Round {
  if (!context.hasLeader || !context.mayOverlap) return round;
  const limits = { ...context.limits, endNs: round.lengthNs };
  const operations = fitToLimits(drawStoreOperations(limits, random), limits);
  const faults = [...round.faults, ...operations.map((one) => ({ ...one, isOptional: true }))];
  return { ...round, faults: faults.toSorted((a, b) => a.atNs - b.atNs) };
}

function separateFaults(
  drawn: readonly TrialFault[],
  { nodes, isService, limits }: RoundRequest['context'],
  random: SeededRandomGenerator,
): readonly TrialFault[] {
  if (!isService) return nodes === 1 ? separateOutages(drawn, limits, random) : drawn;
  // An instance need not be able to start while it cannot reach a server.
  const restarts = limits.faults.filter(({ effects }) => effects.includes('may-restart-node'));
  const mayRestart = drawn.some(({ kind }) => restarts.some((one) => one.kind === kind));
  return mayRestart ? separateOutages(drawn, limits, random, SERVICE_GAP_UNITS) : drawn;
}

/** The filter slows a store down, and a closed loop of writes would change what other scenarios test. */
function canShareTrial(first: Round, other: Round): boolean {
  if (first.isExact !== other.isExact || first.isFiltered !== other.isFiltered) return false;
  return isCostly(first) === isCostly(other);
}

function isCostly(round: Round | undefined): boolean {
  return round?.isFiltered === true || round?.scenario?.load === 'writes';
}

function scale(
  { units, leastNs }: typeof DENSE_LENGTH,
  { limits }: RoundRequest['context'],
): number {
  return Math.max(leastNs, units * limits.unitNs);
}

/** Returns by how much the audit of a scenario would exceed the budget. */
function measureAuditExcessNs(
  scenario: HuntScenario | undefined,
  { auditNs, leftNs, context }: RoundRequest,
): number {
  return scenario?.needsAudit === true ? Math.max(0, context.limits.endNs + auditNs - leftNs) : 0;
}

function findEndNs(faults: readonly TrialFault[]): number {
  return Math.max(0, ...faults.map(({ atNs, durationNs }) => atNs + durationNs));
}

function usesFilter(faults: readonly TrialFault[], means: ScenarioMeans): boolean {
  return means.faults.some(
    (one) => needsFilter(one) && faults.some(({ kind }) => kind === one.kind),
  );
}

/** Only the first round can have a fault that precedes the load. */
function limitRound(
  context: RoundRequest['context'],
  endNs: number,
  isFirst: boolean,
): RoundRequest['context'] {
  const faults = context.faults.filter(({ isBeforeLoad }) => isFirst || isBeforeLoad !== true);
  return { ...context, faults, limits: { ...context.limits, faults, endNs, endNsMax: endNs } };
}

/**
 * A target that survives only some shapes must recover from each fault before the next. Its faults
 * therefore wait for a settled cluster, unless they only affect links.
 */
function toTimedSchedule(
  faults: readonly TrialFault[],
  { mayOverlap, faults: drawable, delayKind }: ScenarioMeans,
): Pick<Trial, 'faults' | 'isExact'> {
  const affectsNodes = ({ kind }: TrialFault): boolean =>
    drawable.some((one) => one.kind === kind && one.requires !== 'links');
  if (mayOverlap || !faults.some(affectsNodes)) return { faults, isExact: true };
  const sequence = faults
    .filter(({ kind }) => kind !== delayKind)
    .map(({ lane: _lane, on: _on, waitNs: _waitNs, ...fault }) => fault);
  return { faults: sequence, isExact: false };
}

function listPrimaryKinds({ faults }: ScenarioMeans): readonly string[] {
  return faults.filter((one) => isKill(one) || isPartition(one)).map(({ kind }) => kind);
}

function findCommonestKind(faults: readonly TrialFault[]): string | undefined {
  const groups = [...Map.groupBy(faults, ({ kind }) => kind)];
  return groups.toSorted(([, a], [, b]) => b.length - a.length)[0]?.[0];
}

/** Kills and partitions must show their evidence. A first round without them requires its most frequent kind. */
function listRequiredKinds(first: Round | undefined, means: ScenarioMeans): readonly string[] {
  const primary = listPrimaryKinds(means);
  if (first?.scenario !== undefined || first?.faults.some(({ kind }) => primary.includes(kind)))
    return primary;
  const commonest = findCommonestKind(first?.faults ?? []);
  return commonest === undefined ? primary : [...primary, commonest];
}

/**
 * Returns whether a trial can pass although no fault of this kind has an effect. Other faults may leave a
 * kill or partition without a leader to hit, so these need not prove again that they reach the store.
 * One required kind of the first round always remains: the most frequent in the trial.
 */
function decideOptional(
  rounds: readonly Round[],
  means: ScenarioMeans,
  provenKinds: ReadonlySet<string>,
): (round: Round, fault: TrialFault) => boolean {
  const [first] = rounds;
  const required = listRequiredKinds(first, means);
  const isRequired = (round: Round, { kind, isOptional }: TrialFault): boolean =>
    isOptional !== true && (round.scenario !== undefined || required.includes(kind));
  const firstKinds = first?.faults.filter((one) => isRequired(first, one)).map(({ kind }) => kind);
  const faults = rounds.flatMap((one) => one.faults);
  const kept = findCommonestKind(faults.filter(({ kind }) => firstKinds?.includes(kind)));
  const waived = listPrimaryKinds(means).filter((kind) => provenKinds.has(kind) && kind !== kept);
  return (round, fault) => !isRequired(round, fault) || waived.includes(fault.kind);
}

/** A scenario that needs the audit comes last, because a later restart could repair its damage. */
function chainRounds(
  drawn: readonly Round[],
  request: RoundRequest,
  provenKinds: ReadonlySet<string>,
): DrawnRounds {
  const isAudited = ({ scenario }: Round): boolean => scenario?.needsAudit === true;
  const rounds = drawn.toSorted((a, b) => Number(isAudited(a)) - Number(isAudited(b)));
  const { context, leftNs, areFaultsNamed } = request;
  const [first] = rounds;
  // A rare kind without an effect would void the whole trial. The hunt reports such kinds instead.
  const hasOptional = !areFaultsNamed && first?.isExact === true;
  const isOptional = decideOptional(rounds, context, provenKinds);
  const lengthNs = rounds.reduce((sum, one) => sum + one.lengthNs + ROUND_GAP_NS, 0);
  let offsetNs = 0;
  const faults = rounds.flatMap((one, round) => {
    const [startNs, endNs] = [offsetNs, offsetNs + findEndNs(one.faults)];
    offsetNs = endNs + ROUND_GAP_NS;
    const dueNs = Math.min(leftNs - one.lengthNs / 2, OVERRUN_MAX * lengthNs);
    const latestNs = Math.ceil(Math.max(endNs, dueNs) / SECOND) * SECOND;
    return one.faults.map((fault) => ({
      ...fault,
      atNs: startNs + fault.atNs,
      ...(round > 0 && { round, latestNs }),
      ...(hasOptional && isOptional(one, fault) && { isOptional: true }),
    }));
  });
  const loads = rounds.map(({ scenario }) => scenario?.load);
  const isWriting = loads.includes('writes');
  return {
    faults,
    load: loads.includes('open') ? 'open' : isWriting ? 'writes' : 'any',
    isWriting,
    isExact: first?.isExact ?? context.mayOverlap,
    rounds: rounds.map(({ scenario }) => scenario?.name),
    lengthNs,
    needsAudit: rounds.some(isAudited),
    hasClassic: rounds.some(({ isClassic }) => isClassic),
  };
}
