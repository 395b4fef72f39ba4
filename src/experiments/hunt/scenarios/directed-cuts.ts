import { MILLISECOND, SECOND } from '../../../lib/duration.ts';
import { isPartition } from '../../../plan/faults/drawable-faults.ts';
import {
  drawLogUniform,
  type FaultPredicate,
  FIRST_TRIAL_FAULT_NS,
  isReset,
} from '../schedules.ts';
import type { HuntScenario, ScenarioMeans, ScenarioSchedule } from './scenario.ts';

const CUT_NS = { min: 50 * MILLISECOND, max: 6 * SECOND };
const GAP_NS = { min: 100 * MILLISECOND, max: 600 * MILLISECOND };
/** Each of these shapes chooses among the links that carry traffic. */
const SHAPES = ['link', 'link', 'sender', 'receiver'];
const SEQUENCES = 2;
const RESET = { probability: 0.35, leadNs: 20 * MILLISECOND, lengthNs: 20 * MILLISECOND };
const CUTS_MIN = 3;

/** A directed shape is within `survives` only if all shapes of its kind are. */
function findKind({ faults }: ScenarioMeans, isKind: FaultPredicate): string | undefined {
  return faults.find((one) => isKind(one) && !one.isRestricted)?.kind;
}

/**
 * Many cuts of single links, senders and receivers. Each catches the requests that are in flight, and
 * their peers go on without them. The requests arrive late, or never if the cut ends with a reset.
 */
export const directedCuts: HuntScenario = {
  name: 'directed-cuts',
  load: 'any',
  isPatient: true,
  isRepeated: true,
  findMissingMeans(means) {
    if (!means.startsNodes) return 'nodes that Gong starts';
    const hasOneWay = means.faults.some((one) => isPartition(one) && one.shape === 'one-way');
    return hasOneWay && findKind(means, isPartition) ? undefined : 'all shapes of partition';
  },
  draw(schedule) {
    const { mayOverlap, limits } = schedule.context;
    const endNs = Math.max(limits.endNs, FIRST_TRIAL_FAULT_NS + SECOND);
    // The delay of all links is the last of the faults at once.
    const sequences = mayOverlap ? Math.max(1, Math.min(SEQUENCES, limits.faultsAtOnce - 1)) : 1;
    for (let lane = 0; lane < sequences; lane++) addCuts(schedule, lane, endNs);
    schedule.atNs = endNs;
    schedule.widenRoundTrips();
    return schedule.faults;
  },
  hasReachedGoal: ({ faults }) =>
    faults.filter(({ links }) => (links?.heldBytes ?? 0) > 0).length >= CUTS_MIN,
};

function addCuts(schedule: ScenarioSchedule, lane: number, endNs: number): void {
  const { context, random } = schedule;
  const kind = findKind(context, isPartition) ?? '';
  const resetKind = context.mayOverlap ? findKind(context, isReset) : undefined;
  let atNs = FIRST_TRIAL_FAULT_NS + lane * drawLogUniform(GAP_NS, random);
  while (atNs + CUT_NS.min <= endNs) {
    const durationNs = Math.min(drawLogUniform(CUT_NS, random), endNs - atNs);
    // With the same shape and seed, the reset chooses the links of the cut. It waits for the heal.
    const [shape, seed] = [random.pick(SHAPES), String(random.integer(0, 999_999))];
    schedule.addAlongside({ kind, shape }, durationNs, { atNs, lane, seed });
    if (resetKind !== undefined && random.float() < RESET.probability) {
      const details = { atNs: atNs + RESET.leadNs, lane: SEQUENCES + lane, seed, isOptional: true };
      schedule.addAlongside({ kind: resetKind, shape }, RESET.lengthNs, details);
    }
    atNs += durationNs + drawLogUniform(GAP_NS, random);
  }
}
