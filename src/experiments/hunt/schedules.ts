import type { FaultEffect } from '../../contracts/fault-effects.ts';
import type { FaultTrigger } from '../../contracts/nemesis.ts';
import type { ScheduleEntry } from '../../harness/faults/schedule-file.ts';
import { type DurationRange, MILLISECOND, SECOND } from '../../lib/duration.ts';
import type { SeededRandomGenerator } from '../../lib/prng.ts';
import { type DrawableFault, isPartition } from '../../plan/faults/drawable-faults.ts';

/** A fault of a trial. Unless it names them, its shape and seed choose the victims when the fault starts. */
export type TrialFault = Omit<ScheduleEntry, 'word' | 'assigned' | 'value'>;

export interface ScheduleLimits {
  readonly faults: readonly DrawableFault[];
  /** The time that scales all durations: about one failover. */
  readonly unitNs: number;
  /** The time by which every fault has healed. */
  readonly endNs: number;
  /** Replaces `endNs` for a schedule that needs more time. */
  readonly endNsMax?: number;
  readonly faultsAtOnce: number;
  /** Replaces the durations that `unitNs` gives. */
  readonly faultDuration?: DurationRange | undefined;
}

/** The clients write for this long before the first fault. */
export const FIRST_TRIAL_FAULT_NS: number = SECOND / 2;

export const DEFAULT_FAULTS_AT_ONCE = 3;

export type FaultPredicate = (fault: DrawableFault) => boolean;
/** A crash that needs only process control is quick, and may overlap other crashes. */
export const isKill: FaultPredicate = ({ effects, requires }) =>
  effects.includes('crashes-node') && requires === 'processes';
export const isPause: FaultPredicate = ({ effects, requires }) =>
  effects.includes('may-pause-node') && requires === 'processes';

export const isClockStep: FaultPredicate = ({ effects }) => effects.includes('steps-clocks');

/** Noise has the effects of both a reset and a delay, but only on single connections. */
export const isNoise: FaultPredicate = ({ effects }) =>
  effects.includes('resets-connections') && effects.includes('adds-latency');
export const isDisconnect: FaultPredicate = ({ requires }) => requires === 'clients';
export const isReset: FaultPredicate = (fault) =>
  fault.effects.includes('resets-connections') && !isNoise(fault) && !isDisconnect(fault);
export const isDelay: FaultPredicate = (fault) =>
  fault.effects.includes('adds-latency') && !isNoise(fault);

/** The nodes of a run with such a fault run under the system call filter. */
export const needsFilter: FaultPredicate = ({ requires }) =>
  requires === 'storage' || requires === 'disks';
/** An operation of the store, or a user's own fault. */
export const isCustom: FaultPredicate = ({ requires }) => requires === 'hooks';
/** Such a fault may copy or rewrite data, and so repair the damage of a bug before a read shows it. */
export const mayRepairData: FaultPredicate = (fault) =>
  isCustom(fault) ||
  fault.effects.includes('changes-members') ||
  fault.effects.includes('deletes-data');

/** Kills and partitions expose most bugs. Consecutive schedules use them in these combinations. */
const PRIMARY_MIXES = [[isPartition, isKill], [isPartition], [isKill], []];
/** Consecutive schedules take this many of the other kinds in turn. */
const OTHER_KINDS = 2;
/** Storage faults wait for their sites, and so lower the density of a schedule. */
const STORAGE_KIND_PROBABILITY = 0.2;
/** Without a leader, a store often loses all service to a fault on several nodes. Lost responses leave it in service. */
const SINGLE_NODE = { probability: 0.7, shapes: ['one', 'one-way', 'mixed'] };
const WAIT_UNITS = 2;
/** These faults wait for the store, often far beyond their duration, so a schedule has few. */
const SLOW_FAULT_LIMITS: ReadonlyMap<FaultEffect, number> = new Map([
  ['deletes-data', 1],
  ['changes-members', 3],
  ['moves-leader', 3],
]);
/** Log-uniform ranges, in units: faults that end before an election, and faults that span several. */
const DURATION_UNITS = { min: 0.5, max: 4 };
const GAP_UNITS = { min: 0.3, max: 2.5 };
/** The time for which a single node serves between two faults, and the longest wait for its recovery. */
const SERVICE_UNITS: { readonly min: number; readonly max: number } = { min: 0.5, max: 4 };
const SERVICE_WAIT_NS = 10 * SECOND;
/** A schedule scales its times by one of these factors. Rapid faults interrupt each recovery. */
const RAPID_TEMPO = 0.3;
const TEMPOS = [1, 0.5, RAPID_TEMPO];
const LEADER_SHAPE_PROBABILITY = 0.4;
const FOLLOW_UP_PROBABILITY = 0.4;
const ON_WRITE_PROBABILITY = 0.3;
const MUTATIONS_MAX = 3;

/** Processes need about this long to restart and reconnect, however fast the election is. */
const UNIT_NS_MIN = SECOND / 2;
const DEFAULT_UNIT_NS = SECOND;

/** Returns `ScheduleLimits.unitNs` for a store with this failover time, if it is known. */
export function faultTimeUnitNs(failoverNs: number | undefined): number {
  return Math.max(UNIT_NS_MIN, failoverNs ?? DEFAULT_UNIT_NS);
}

/**
 * Draws a schedule from a subset of the fault kinds. Kinds that are left out cannot mask the
 * effects of the others (Groce et al. 2012, Swarm testing).
 *
 * @param round - the number of schedules drawn before
 */
export function drawSchedule(
  given: ScheduleLimits,
  round: number,
  random: SeededRandomGenerator,
): readonly TrialFault[] {
  if (given.faults.length === 0) return [];
  // Faults that must not overlap wait for a settled cluster anyway.
  const tempo = given.faultsAtOnce > 1 ? random.pick(TEMPOS) : 1;
  const limits = { ...given, unitNs: tempo * given.unitNs };
  const kinds = drawKinds(limits.faults, round, random);
  // With a leader, the first lane causes elections, and the other lanes interrupt them.
  const hasLeader = limits.faults.some((one) => one.hitsLeader);
  const lanes = Math.max(
    random.integer(1, limits.faultsAtOnce),
    random.integer(Math.min(2, limits.faultsAtOnce), limits.faultsAtOnce),
  );
  // More lanes have longer gaps, so that the cluster sometimes makes progress.
  const drawGap = (unitNs = limits.unitNs): number =>
    ((1 + lanes) / 2) * drawLogUniform(GAP_UNITS, random) * unitNs;
  const faults: TrialFault[] = [];
  for (let lane = 0; lane < lanes; lane++) {
    const unitNs = hasLeader && lane > 0 ? RAPID_TEMPO * given.unitNs : limits.unitNs;
    let atNs = FIRST_TRIAL_FAULT_NS + (lane * random.float() * drawGap(unitNs)) / lanes;
    while (atNs < limits.endNs) {
      const swarm = { ...limits, unitNs, faults: kinds.filter((one) => !isUsedUp(one, faults)) };
      if (swarm.faults.length === 0) break;
      const fault = drawFault(swarm, atNs, random);
      faults.push(fault);
      if (random.float() < FOLLOW_UP_PROBABILITY) faults.push(drawFollowUp(swarm, fault, random));
      atNs += fault.durationNs + drawGap(unitNs);
    }
  }
  return fitToLimits([...faults, ...drawStoreOperations(limits, random, drawGap)], limits);
}

/** The store's own operations run all the time, so that the other faults interrupt them. */
export function drawStoreOperations(
  limits: ScheduleLimits,
  random: SeededRandomGenerator,
  drawGap = (): number => drawLogUniform(GAP_UNITS, random) * limits.unitNs,
): readonly TrialFault[] {
  const custom = { ...limits, faults: limits.faults.filter(isCustom) };
  const faults: TrialFault[] = [];
  for (let atNs = FIRST_TRIAL_FAULT_NS; custom.faults.length > 0 && atNs < limits.endNs;) {
    const fault = drawFault(custom, atNs + random.float() * drawGap(), random);
    faults.push(fault);
    atNs = fault.atNs + fault.durationNs;
  }
  return faults;
}

/** Adds, removes, moves or replaces a few faults of a schedule. */
export function mutateSchedule(
  parent: readonly TrialFault[],
  limits: ScheduleLimits,
  random: SeededRandomGenerator,
): readonly TrialFault[] {
  const faults = [...parent];
  const own = limits.faults.filter(({ kind }) => parent.some((one) => one.kind === kind));
  const swarm = { ...limits, faults: own };
  for (let left = random.integer(1, MUTATIONS_MAX); left > 0 && own.length > 0; left--) {
    const fault = random.pick(faults);
    const shiftNs = (2 * random.float() - 1) * limits.unitNs;
    const replacements = random.pick([
      () => (faults.length > 1 ? [] : [fault]),
      () => [fault, drawFollowUp(swarm, fault, random)],
      () => [fault, drawFault(swarm, fault.atNs + random.float() * fault.durationNs, random)],
      () => [drawFault(swarm, fault.atNs, random)],
      () => [{ ...fault, atNs: fault.atNs + shiftNs, durationNs: drawDuration(limits, random) }],
    ]);
    faults.splice(faults.indexOf(fault), 1, ...replacements());
  }
  return fitToLimits(faults, limits);
}

/**
 * Lets each fault wait until the store has served for a while. For a single node, every fault is an
 * outage, and dense faults would leave the clients no operations to check.
 */
export function separateOutages(
  faults: readonly TrialFault[],
  limits: ScheduleLimits,
  random: SeededRandomGenerator,
  serviceUnits: typeof SERVICE_UNITS = SERVICE_UNITS,
): readonly TrialFault[] {
  const isOutage = (fault: TrialFault): boolean => {
    const drawable = findDrawable(limits, fault);
    return drawable === undefined || !isCustom(drawable);
  };
  const outages: TrialFault[] = [];
  let atNs = FIRST_TRIAL_FAULT_NS;
  for (const fault of random.shuffle(faults.filter(isOutage))) {
    const afterNs = roundToMs(drawLogUniform(serviceUnits, random) * limits.unitNs);
    const durationNs = limits.faultDuration
      ? fault.durationNs
      : Math.min(fault.durationNs, roundToMs(limits.unitNs / 2));
    if (outages.length > 0 && atNs + afterNs + durationNs > limits.endNs) break;
    const waitNs = SERVICE_WAIT_NS;
    outages.push({ ...fault, atNs, durationNs, lane: 0, on: 'write', waitNs, afterNs });
    // The last term is the expected recovery.
    atNs += afterNs + durationNs + roundToMs(limits.unitNs / 2);
  }
  return [...outages, ...faults.filter((one) => !isOutage(one))].toSorted(
    (a, b) => a.atNs - b.atNs,
  );
}

function drawKinds(
  faults: readonly DrawableFault[],
  round: number,
  random: SeededRandomGenerator,
): readonly DrawableFault[] {
  const kindsOf = (isWanted: FaultPredicate): string[] => [
    ...new Set(faults.filter(isWanted).map(({ kind }) => kind)),
  ];
  const needsHealth: FaultPredicate = ({ effects }) => effects.includes('needs-healthy-cluster');
  const wipes = kindsOf(needsHealth);
  const others = kindsOf(
    (one) =>
      ![isKill, isPartition, isCustom, needsFilter, needsHealth].some((isKind) => isKind(one)),
  );
  const primary = (PRIMARY_MIXES[round % PRIMARY_MIXES.length] ?? []).flatMap(kindsOf);
  // The offset keeps a kind from always meeting the same mix.
  const offset =
    OTHER_KINDS * round + Math.floor(round / Math.max(PRIMARY_MIXES.length, others.length));
  const kinds = [
    // A wipe that waits for a healthy cluster is slow, so it occurs only without kills and partitions.
    ...(primary.length > 0 ? primary : wipes),
    ...Array.from(
      { length: OTHER_KINDS },
      (_, i) => others[(offset + i) % others.length] ?? [],
    ).flat(),
    ...kindsOf(needsFilter).filter(() => random.float() < STORAGE_KIND_PROBABILITY),
  ];
  if (kinds.length === 0) kinds.push(...random.shuffle(kindsOf(() => true)).slice(0, OTHER_KINDS));
  return faults.filter(
    (one) => kinds.includes(one.kind) && !(primary.length > 0 && needsHealth(one)),
  );
}

export function drawFault(
  limits: ScheduleLimits,
  atNs: number,
  random: SeededRandomGenerator,
  leaderProbability: number = LEADER_SHAPE_PROBABILITY,
): TrialFault {
  const shapes = random.pick([...Map.groupBy(limits.faults, ({ kind }) => kind).values()]);
  const onLeader = shapes.filter(({ hitsLeader }) => hitsLeader);
  const isOnLeader = onLeader.length > 0 && random.float() < leaderProbability;
  // Only a fault on all nodes at once shows whether acknowledged data is durable.
  const onAll = shapes.filter(({ shape }) => shape === 'all');
  const onOne = shapes.filter(({ shape }) => SINGLE_NODE.shapes.includes(shape));
  const isOnOne =
    onLeader.length === 0 && onOne.length > 0 && random.float() < SINGLE_NODE.probability;
  const others = isOnOne ? onOne : [...shapes, ...onAll, ...onAll];
  const { kind, shape } = random.pick(isOnLeader ? onLeader : others);
  const seed = String(random.integer(0, 999_999));
  const fault = { kind, shape, atNs, durationNs: drawDuration(limits, random), seed };
  // A store that acknowledges a write too early loses it only in the next few milliseconds.
  const isOnWrite = shape === 'all' || random.float() < ON_WRITE_PROBABILITY;
  return isOnWrite && limits.faultsAtOnce > 1 ? { ...fault, on: 'write' } : fault;
}

/** Draws a fault that waits for an event which `cause` is likely to bring about. */
function drawFollowUp(
  limits: ScheduleLimits,
  cause: TrialFault,
  random: SeededRandomGenerator,
): TrialFault {
  const { atNs, durationNs } = cause;
  const { hitsLeader = false, effects = [] } = findDrawable(limits, cause) ?? {};
  const hasLeader = limits.faults.some((one) => one.hitsLeader);
  const [on, fromNs]: [FaultTrigger, number] = effects.includes('changes-members')
    ? ['membership-change', atNs]
    : hitsLeader || effects.includes('moves-leader')
      ? ['election', atNs + 50 * MILLISECOND]
      : [random.pick(['catch-up', hasLeader ? 'election' : 'write']), atNs + durationNs];
  return { ...drawFault(limits, fromNs, random, 2 * LEADER_SHAPE_PROBABILITY), on };
}

function isUsedUp({ kind, effects }: DrawableFault, drawn: readonly TrialFault[]): boolean {
  const count = drawn.filter((one) => one.kind === kind).length;
  return effects.some((one) => count >= (SLOW_FAULT_LIMITS.get(one) ?? Infinity));
}

function findDrawable({ faults }: ScheduleLimits, fault: TrialFault): DrawableFault | undefined {
  return faults.find(({ kind, shape }) => kind === fault.kind && shape === fault.shape);
}

function drawDuration(
  { unitNs, faultDuration: range }: ScheduleLimits,
  random: SeededRandomGenerator,
): number {
  return range === undefined
    ? drawLogUniform(DURATION_UNITS, random) * unitNs
    : range.minNs + random.float() * (range.maxNs - range.minNs);
}

export function drawLogUniform(
  { min, max }: { readonly min: number; readonly max: number },
  random: SeededRandomGenerator,
): number {
  return min * (max / min) ** random.float();
}

/** Sorts the faults, rounds their times, and drops those that exceed the limits. */
export function fitToLimits(
  faults: readonly TrialFault[],
  limits: ScheduleLimits,
): readonly TrialFault[] {
  const fitted: TrialFault[] = [];
  for (const fault of faults.toSorted((a, b) => a.atNs - b.atNs)) {
    const atNs = roundToMs(Math.max(FIRST_TRIAL_FAULT_NS, fault.atNs));
    const durationNs = roundToMs(Math.min(fault.durationNs, limits.endNs - atNs));
    const drawable = findDrawable(limits, fault);
    const active = fitted.filter((one) => one.atNs + one.durationNs > atNs);
    // A fault that waits for its trigger could overlap the next one.
    if (fault.on !== undefined && limits.faultsAtOnce === 1) continue;
    if (drawable !== undefined && isUsedUp(drawable, fitted)) continue;
    if (drawable?.isBeforeLoad === true && fitted.some(({ shape }) => shape === fault.shape))
      continue;
    const isTooShort = durationNs < (limits.faultDuration?.minNs ?? limits.unitNs / 8);
    if (drawable === undefined || isTooShort || active.length >= limits.faultsAtOnce) continue;
    fitted.push({ ...fault, atNs, durationNs, waitNs: roundToMs(WAIT_UNITS * limits.unitNs) });
  }
  return fitted;
}

function roundToMs(ns: number): number {
  return Math.max(1, Math.round(ns / MILLISECOND)) * MILLISECOND;
}
