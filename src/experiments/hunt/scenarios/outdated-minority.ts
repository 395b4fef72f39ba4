import { SECOND } from '../../../lib/duration.ts';
import type { SeededRandomGenerator } from '../../../lib/prng.ts';
import {
  drawFault,
  drawLogUniform,
  type FaultPredicate,
  FIRST_TRIAL_FAULT_NS,
  fitToLimits,
  isKill,
  type ScheduleLimits,
  type TrialFault,
} from '../schedules.ts';
import { findFault, type HuntScenario } from './scenario.ts';
import { type DrawableFault, isPartition } from '../../../plan/faults/drawable-faults.ts';

/** These partitions leave a connected majority, which can make progress without the victims. */
const MINORITY_SHAPES = ['one', 'halves', 'leader-minority'];
/** The time for an election and a few writes, in units. */
const PROGRESS_UNITS = { min: 2.5, max: 4 };
const DOWN_UNITS = { min: 0.3, max: 1 };
/** Restarted processes need about this long before they can hold an election. */
const STARTUP_NS = 2.5 * SECOND;
const FULL_RESTART_PROBABILITY = 0.5;

/** A minority with an outdated log returns as the leader dies, and must not take over. */
export const outdatedMinority: HuntScenario = {
  name: 'outdated-minority',
  load: 'any',
  findMissingMeans(means) {
    if (!means.hasLeader) return 'a target that reports its leader';
    const needed = [
      findFault(means, [isPartition], ...MINORITY_SHAPES),
      findFault(means, [isKill], 'leader'),
      findFault(means, [isKill], 'all'),
    ];
    if (needed.includes(undefined)) return 'partitions, and kills of the leader and of all nodes';
    return means.mayOverlap ? undefined : 'overlapping faults';
  },
  draw: ({ context, random }) => drawTakeoverSchedule(context.limits, random),
  hasReachedGoal: ({ faults }) =>
    faults.some(
      (cut) =>
        cut.effects.includes('cuts-links') &&
        (cut.otherWrites ?? 0) > 0 &&
        faults.some(({ leader, healedNs }) => leader !== null && healedNs > cut.healedNs),
    ),
};

/**
 * Draws a schedule in which an outdated minority gets the chance to take over. Independent faults
 * rarely occur in this order. Returns no faults if the limits do not allow it.
 *
 * 1. Elections move the cluster away from its initial state.
 * 2. A minority is cut off, while other nodes restart and make progress.
 * 3. The leader is killed as the minority returns.
 * 4. All nodes restart, so that they serve what they stored instead of what they had in memory.
 */
export function drawTakeoverSchedule(
  limits: ScheduleLimits,
  random: SeededRandomGenerator,
): readonly TrialFault[] {
  const { unitNs, endNsMax: endNs = limits.endNs } = limits;
  const select = (isWanted: FaultPredicate, shapes: readonly string[]): readonly DrawableFault[] =>
    limits.faults.filter((one) => isWanted(one) && shapes.includes(one.shape));
  const cuts = select(isPartition, MINORITY_SHAPES);
  const [onLeader, onAll] = [select(isKill, ['leader']), select(isKill, ['all'])];
  const canOverlap = limits.faultsAtOnce > 1 && limits.faultDuration === undefined;
  if (!canOverlap || [cuts, onLeader, onAll].some(({ length }) => length === 0)) return [];
  const faults: TrialFault[] = [];
  let atNs = FIRST_TRIAL_FAULT_NS;
  const drawNs = (units: typeof DOWN_UNITS): number => drawLogUniform(units, random) * unitNs;
  const drawOneOf = (some: readonly DrawableFault[], durationNs: number): TrialFault => {
    const { kind, shape, seed } = drawFault({ ...limits, faults: some }, atNs, random);
    return { kind, shape, seed, atNs, durationNs };
  };
  const restart = (some: readonly DrawableFault[]): void => {
    faults.push({ ...drawOneOf(some, drawNs(DOWN_UNITS)), on: 'write' });
    atNs += drawNs(PROGRESS_UNITS);
  };
  restart(onLeader);
  restart(onLeader);
  const cut = drawOneOf(cuts, 0);
  atNs += drawNs(PROGRESS_UNITS) / 2;
  restart(
    random.float() < FULL_RESTART_PROBABILITY
      ? onAll
      : select(isKill, ['leader', 'majority', 'all']),
  );
  atNs += STARTUP_NS;
  faults.push({ ...cut, durationNs: atNs - cut.atNs }, drawOneOf(onLeader, drawNs(PROGRESS_UNITS)));
  atNs += 2 * drawNs(PROGRESS_UNITS);
  restart(onAll);
  return atNs > endNs ? [] : fitToLimits(faults, { ...limits, endNs });
}
