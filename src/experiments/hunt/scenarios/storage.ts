import { MILLISECOND, SECOND } from '../../../lib/duration.ts';
import { findSiteHit } from '../../../results/storage-coverage.ts';
import { type FaultPredicate, isKill, isPause } from '../schedules.ts';
import { isAtSite } from '../site-memory.ts';
import {
  ASSUMED_WRITES_PER_SECOND,
  type FaultChoice,
  type FinishedScenario,
  type HuntScenario,
  type ScenarioMeans,
  type ScenarioSchedule,
} from './scenario.ts';
import { type DrawableFault, isPartition } from '../../../plan/faults/drawable-faults.ts';

/** A node that has ignored an error gets this long to write more. */
const FAULT_NS = 200 * MILLISECOND;
/** A shorter crash could end before any request of an open loop has reached its victims. */
const CRASH_NS = 150 * MILLISECOND;
/** The clients write for this long before a fault without a site, so that the nodes take snapshots. */
const WRITING_NS = SECOND;
/**
 * A node appends to a torn log for one failover time or this long, and must then recover from that
 * log again. In a longer time, a compaction would replace the log.
 */
const APPENDING_NS_MIN = 300 * MILLISECOND;
/** A fault waits this long for the store to serve again after the previous one, so that a stall can show. */
export const STARTUP_NS_MAX: number = 40 * SECOND;
/** The expected time for which a fault waits for its site, and for the sites of the recovery. */
const SITE_WAIT_NS = 1_500 * MILLISECOND;
const CRASHES_PER_TURN = 3;
const ROLE_FAILURES_PER_TURN = 20;
const ROLE_FAILURE_GAP_NS = 500 * MILLISECOND;
/** An isolation that provokes sites lasts for this many writes, within these limits. */
const PROVOCATION = { writes: 700, leastNs: 600 * MILLISECOND, mostNs: 4 * SECOND, lane: 1 };
/** The recovered nodes of a store without a leader serve without one of their peers for this long. */
const EXPOSURE_NS = 400 * MILLISECOND;

export const isCrashPoint: FaultPredicate = ({ requires }) => requires === 'storage';
export const isPower: FaultPredicate = ({ requires, effects }) =>
  requires === 'disks' && effects.includes('may-lose-unsynced-data');
const isSiteError: FaultPredicate = (fault) =>
  isAtSite(fault) && fault.requires === 'disks' && !isPower(fault);

export const hasHitSite = ({ faults }: FinishedScenario): boolean =>
  faults.some((one) => findSiteHit(one));

function requireFault(isKind: FaultPredicate, name: string): HuntScenario['findMissingMeans'] {
  return ({ faults }: ScenarioMeans) => (faults.some(isKind) ? undefined : name);
}

/** Returns the permitted shapes among these, in their order, or else all shapes of the kind. */
export function listShapes(
  { faults }: ScenarioMeans,
  isKind: FaultPredicate,
  ...shapes: readonly string[]
): readonly DrawableFault[] {
  const own = faults.filter(isKind);
  const preferred = shapes.flatMap((name) => own.filter(({ shape }) => shape === name));
  return preferred.length > 0 ? preferred : own;
}

/** The restart after a fault at a site is interrupted at its new sites, if the store survives that. */
export function toChoice({ faults }: ScenarioMeans, fault: DrawableFault): FaultChoice {
  const { kind, shape, isBeforeLoad } = fault;
  const mayCrashAgain = isAtSite(fault) && isBeforeLoad !== true && faults.some(isCrashPoint);
  return { kind, shape, ...(mayCrashAgain && { recovery: {} }) };
}

/** Adds a storage fault that starts when the store serves again. */
export function addStorageFault(
  schedule: ScenarioSchedule,
  fault: DrawableFault | undefined,
): void {
  if (fault === undefined) return;
  const { failoverNs, startupNs } = schedule.context;
  if (!isAtSite(fault)) schedule.atNs += WRITING_NS * schedule.vary(1, 0, 1.5);
  const durationNs = isCrashPoint(fault) || isPower(fault) ? CRASH_NS : FAULT_NS;
  schedule.addAfterWrite(toChoice(schedule.context, fault), durationNs, STARTUP_NS_MAX);
  schedule.expectExtension(startupNs + (isAtSite(fault) ? SITE_WAIT_NS : 0));
  if (fault.shape.startsWith('short-write')) {
    schedule.atNs += Math.max(APPENDING_NS_MIN, failoverNs);
    schedule.add(schedule.find([isKill], 'all'), CRASH_NS, { on: 'write', waitNs: STARTUP_NS_MAX });
  }
  schedule.atNs += failoverNs / 2;
}

/**
 * Replication hides what one node has lost. Without one of their peers, the recovered nodes must lead
 * or answer the reads of old keys, before a snapshot repairs them.
 */
function addExposure(schedule: ScenarioSchedule): void {
  const { hasLeader, hasFixedPrimary, nodes, mayOverlap } = schedule.context;
  if (nodes < 3 || hasFixedPrimary || !mayOverlap) return;
  const fault = schedule.find([isPartition, isPause], hasLeader ? 'leader' : 'one');
  const details = { on: 'write', waitNs: STARTUP_NS_MAX, isOptional: true } as const;
  if (hasLeader) schedule.addUntilGoal(fault, { ...details, untilFailover: true });
  else schedule.add(fault, EXPOSURE_NS, details);
}

/** Arms a crash, and then isolates a node. Its peers elect a leader, or it must catch up when it returns. */
function addProvokedCrash(
  schedule: ScenarioSchedule,
  crash: DrawableFault,
  shape: string,
): boolean {
  const {
    nodes,
    mayOverlap,
    failoverNs,
    writesPerSecond = ASSUMED_WRITES_PER_SECOND,
  } = schedule.context;
  const cut = schedule.find([isPartition], shape, 'one');
  if (nodes < 3 || !mayOverlap || cut === undefined) return false;
  const { writes, leastNs, mostNs, lane } = PROVOCATION;
  const laggingNs = Math.min(mostNs, (SECOND * writes) / writesPerSecond);
  const cutNs = Math.max(leastNs, cut.shape === 'leader' ? 2 * failoverNs : laggingNs);
  schedule.addAlongside(cut, cutNs, { atNs: schedule.atNs + CRASH_NS, lane, isOptional: true });
  const provocationNs = cutNs + Math.max(leastNs, failoverNs);
  schedule.add(toChoice(schedule.context, crash), CRASH_NS, { provocationNs });
  schedule.expectExtension(provocationNs);
  return true;
}

/**
 * Nodes are killed at file operations, and must recover from the state between them. All nodes crash
 * if they may, because a node that is down alone falls behind, and then gets a snapshot.
 */
export const crashPoints: HuntScenario = {
  name: 'crash-points',
  load: 'writes',
  isRepeated: true,
  findMissingMeans: requireFault(isCrashPoint, 'crash points'),
  draw(schedule) {
    const { context, random } = schedule;
    const [crash] = listShapes(context, isCrashPoint, 'all', 'one', 'leader');
    if (crash === undefined) return [];
    const provoked = [undefined, 'leader', undefined, 'follower'][context.turn % 4];
    const isProvoked = provoked !== undefined && addProvokedCrash(schedule, crash, provoked);
    for (let i = Number(isProvoked); i < CRASHES_PER_TURN && schedule.hasTime(); i++) {
      const isLastOfLateTurn = context.turn >= 8 && i === CRASHES_PER_TURN - 1;
      const others = listShapes(context, isCrashPoint, 'one', 'recovery', 'leader');
      addStorageFault(schedule, isLastOfLateTurn ? random.pick(others) : crash);
      if (crash.isBeforeLoad === true) break;
    }
    addExposure(schedule);
    return schedule.faults;
  },
  hasReachedGoal: hasHitSite,
};

/** Adds two faults. The turns take the shapes in order. */
function addPair(schedule: ScenarioSchedule, shapes: readonly DrawableFault[]): void {
  for (let i = 0; i < 2 && schedule.hasTime(); i++)
    addStorageFault(schedule, shapes[(2 * schedule.context.turn + i) % shapes.length]);
}

/** No replica hides the loss of one node in a store with tiers, and its peers complete the transactions that it had accepted. */
function addPowerFailuresOfRoles(schedule: ScenarioSchedule): void {
  const { roles, turn, startupNs } = schedule.context;
  const shapes = roles
    .filter(({ isFrontend }) => !isFrontend)
    .flatMap(({ name, nodes = CRASHES_PER_TURN }) =>
      Array.from({ length: nodes }, () => `role=${name}`),
    );
  for (let i = 0; i < ROLE_FAILURES_PER_TURN && schedule.hasTime(); i++) {
    const shape = shapes[(ROLE_FAILURES_PER_TURN * turn + i) % shapes.length] ?? 'one';
    schedule.addAfterWrite(schedule.find([isPower], shape), CRASH_NS, STARTUP_NS_MAX);
    schedule.expectExtension(startupNs);
    schedule.atNs += ROLE_FAILURE_GAP_NS;
  }
  schedule.prolongCommits();
}

/** All nodes lose power just after a write, or at a file operation. */
export const powerFailures: HuntScenario = {
  name: 'power-failures',
  load: 'writes',
  isRepeated: true,
  findMissingMeans: requireFault(isPower, 'power failures'),
  draw(schedule) {
    if (schedule.context.isTiered) addPowerFailuresOfRoles(schedule);
    const shapes = ['site-all', 'all', 'site-all', 'site-all', 'all', 'site', 'site-all', 'one'];
    addPair(schedule, listShapes(schedule.context, isPower, ...shapes));
    return schedule.faults;
  },
  hasReachedGoal: ({ faults }) =>
    faults.some(({ effects }) => effects.includes('may-lose-unsynced-data')),
};

/** Single calls fail. The load is low, because a compaction would soon repair a damaged log. */
export const diskErrors: HuntScenario = {
  name: 'disk-errors',
  load: 'open',
  isRepeated: true,
  findMissingMeans: requireFault(isSiteError, 'disk errors'),
  draw(schedule) {
    const shapes = [
      ['short-write-all', 'io-error-all'],
      ['short-write', 'no-space-all'],
      ['io-error', 'short-write'],
      ['io-error-all', 'no-space'],
    ];
    addPair(schedule, listShapes(schedule.context, isSiteError, ...shapes.flat()));
    // A short hunt has only this turn. If all nodes get an error, a leader that stops at its own
    // error spares the followers, so one node also gets an error alone.
    if (schedule.context.turn === 0 && schedule.faults.length > 1)
      addStorageFault(schedule, listShapes(schedule.context, isSiteError, 'no-space')[0]);
    addExposure(schedule);
    return schedule.faults;
  },
  hasReachedGoal: hasHitSite,
};
