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
  needsFilter,
  separateOutages,
  type TrialFault,
} from './schedules.ts';
import type { ScheduleSearch } from './search.ts';
import type { Trial } from './trial.ts';
import type { TurnKey, Turns } from './turns.ts';

/** Each length is a number of `ScheduleLimits.unitNs`, with a lower limit for fast stores. */
const DENSE_LENGTH = { units: 8, leastNs: 6 * SECOND };
const SCENARIO_LENGTH = { units: 20, leastNs: 10 * SECOND };
/** No further round is added to a trial with less than this share of a dense round left. */
const LAST_ROUND_SHARE_MIN = 0.4;
/** The first fault of a round follows the previous round by this time and its own lead. */
export const ROUND_GAP_NS: number = SECOND / 2;
/** One of this many dense trials may run under the system call filter. */
const FILTERED_DENSE_PERIOD = 3;
const FILL_UNITS_MIN = 3;
const SERVICE_GAP_UNITS = { min: 0.1, max: 1 };

/** The faults of one scenario or of one dense round, timed as if they began a trial. */
export interface Round extends Pick<Trial, 'faults' | 'isExact'> {
  /** Undefined for a dense round. */
  readonly name: string | undefined;
  readonly load: HuntScenario['load'];
  /** Includes the expected waits for goals. */
  readonly lengthNs: number;
  readonly scenario?: HuntScenario;
  /** Whether the scenario has its first turn. */
  readonly isClassic?: boolean;
}

export interface RoundRequest {
  /** `limits.endNs` is the time for all rounds. */
  readonly context: Omit<ScenarioContext, 'turn'>;
  /** The rest of the budget. */
  readonly leftNs: number;
  /** The expected time of an audit. */
  readonly auditNs: number;
  /** The number of earlier trials of this kind. */
  readonly turn: number;
  /** The most that `fillTrial` may extend the trial to; 0 if another trial of the quick pass must wait for its end. */
  readonly fillNsMax: number;
  /** See `TrialKind.isSingleNode`. */
  readonly isSingleNode: boolean;
  readonly turns: Turns;
  readonly search: ScheduleSearch;
  readonly random: SeededRandomGenerator;
}

/** A single node has its own turns, because no replica hides a write that it loses. */
export function scenarioKey(
  name: string,
  { isSingleNode }: { readonly isSingleNode: boolean },
): TurnKey {
  return isSingleNode ? ['variants', `${name} on one node`] : ['scenarios', name];
}

/**
 * Gives as many scenarios a turn as fit the trial. While some have had no turn, the others wait.
 *
 * @param due - the scenarios in the order in which they are due
 */
export function drawScenarioRounds(
  due: readonly HuntScenario[],
  request: RoundRequest,
): readonly Round[] {
  const { context, turns, leftNs: budgetNs, auditNs } = request;
  const usable = due.filter((one) => one.findMissingMeans(context) === undefined);
  const countTurns = ({ name }: HuntScenario): number => turns.count(scenarioKey(name, request));
  const untried = usable.filter((one) => countTurns(one) === 0);
  const queue = untried.length > 0 && !usable.every((one) => one.isRepeated) ? untried : usable;
  const fullNs = scale(SCENARIO_LENGTH, context);
  const rounds: Round[] = [];
  let usedNs = 0;
  // The loop also visits the scenarios that it appends.
  for (const scenario of queue) {
    const isAudited =
      scenario.needsAudit === true || rounds.some((one) => one.scenario?.needsAudit);
    const endNs = Math.min(context.limits.endNs, budgetNs - (isAudited ? auditNs : 0)) - usedNs;
    // A shortened scenario would use up its turn.
    const leastNs = scenario.isRepeated ? context.limits.unitNs : fullNs / 2;
    if (endNs < leastNs && (rounds.length > 0 || isAudited)) continue;
    const turn = countTurns(scenario) + rounds.filter((one) => one.scenario === scenario).length;
    const own = { ...request, context: limitRound(context, endNs, rounds.length === 0) };
    const round = drawScenarioRound(scenario, own, { turn, isPlain: false });
    if (round === undefined || round.isExact !== (rounds[0] ?? round).isExact) continue;
    rounds.push(round);
    usedNs += round.lengthNs + ROUND_GAP_NS;
    if (scenario.isRepeated) queue.push(scenario);
  }
  return rounds;
}

/**
 * Returns undefined if the scenario needs more time than is left.
 *
 * @param isPlain - whether to omit the operations of the store
 */
export function drawScenarioRound(
  scenario: HuntScenario,
  { context, random }: RoundRequest,
  { turn, isPlain }: { readonly turn: number; readonly isPlain: boolean },
): Round | undefined {
  const mostNs = scenario.fillsTrial ? Infinity : scale(SCENARIO_LENGTH, context);
  const endNs = Math.min(context.limits.endNs, mostNs);
  const limits = { ...context.limits, endNs };
  const schedule = new ScenarioSchedule({ ...context, limits, turn }, random);
  const drawn = finishRound(schedule, scenario.draw(schedule));
  if (drawn.faults.length === 0) return undefined;
  const { name, load, runsAlone } = scenario;
  const round = { ...drawn, name, load, scenario, isClassic: turn === 0 };
  return isPlain || runsAlone ? round : addStoreOperations(round, context, random);
}

export function finishRound(
  { context, expectedEndNs }: ScenarioSchedule,
  drawn: readonly TrialFault[],
): Pick<Round, 'faults' | 'isExact' | 'lengthNs'> {
  const timed = toTimedSchedule(drawn, context);
  return { ...timed, lengthNs: Math.max(findEndNs(timed.faults), expectedEndNs) };
}

/** Appends further rounds to a trial that is much shorter than `lengthNs`. */
export function fillTrial(
  rounds: readonly Round[],
  request: RoundRequest,
  lengthNs: number,
  draw: (rest: RoundRequest) => readonly Round[],
): readonly Round[] {
  const { context } = request;
  const usedNs = rounds.reduce((sum, one) => sum + one.lengthNs + ROUND_GAP_NS, 0);
  const leftNs = Math.min(lengthNs, context.limits.endNs, request.fillNsMax) - usedNs;
  if (rounds.length === 0 || leftNs < FILL_UNITS_MIN * context.limits.unitNs) return rounds;
  const further = draw({ ...request, context: limitRound(context, leftNs, false) });
  return [...rounds, ...further.filter(({ isExact }) => isExact === rounds[0]?.isExact)];
}

/** Fills a trial with rounds of random faults. */
export function drawDenseRounds({ context, search, turn, random }: RoundRequest): readonly Round[] {
  const denseNs = scale(DENSE_LENGTH, context);
  const longestNs = SECOND + (context.limits.faultDuration?.maxNs ?? context.limits.unitNs);
  const unfiltered = context.faults.filter((one) => !needsFilter(one));
  const mayUseFilter =
    turn % FILTERED_DENSE_PERIOD === FILTERED_DENSE_PERIOD - 1 || unfiltered.length === 0;
  const allowed = { ...context, faults: mayUseFilter ? context.faults : unfiltered };
  // Faults with exact timing drift, so only a sequence guarantees that they never overlap.
  const isExact = context.mayOverlap;
  const rounds: Round[] = [];
  for (let leftNs = context.limits.endNs; ;) {
    if (rounds.length > 0 && leftNs < Math.max(longestNs, LAST_ROUND_SHARE_MIN * denseNs)) break;
    const endNs = Math.max(longestNs, Math.min(leftNs, denseNs));
    const own = limitRound(allowed, endNs, rounds.length === 0);
    const drawn = search.drawSchedule(own.limits, random);
    const faults = isExact ? separateFaults(drawn, own, random) : drawn;
    if (faults.length === 0) break;
    rounds.push({ name: undefined, load: 'any', faults, isExact, lengthNs: findEndNs(faults) });
    leftNs -= findEndNs(faults) + ROUND_GAP_NS;
  }
  return rounds;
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
  const isAmbiguous = !context.hasLeader && round.faults.some((one) => one.untilFailover);
  if (isAmbiguous || !context.mayOverlap) return round;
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

function scale(
  { units, leastNs }: typeof DENSE_LENGTH,
  { limits }: RoundRequest['context'],
): number {
  return Math.max(leastNs, units * limits.unitNs);
}

export function findEndNs(faults: readonly TrialFault[]): number {
  return Math.max(0, ...faults.map(({ atNs, durationNs }) => atNs + durationNs));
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
