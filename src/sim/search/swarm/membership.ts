import type { SeededRandomGenerator } from '../../../lib/prng.ts';
import { MILLISECOND } from '../../../lib/duration.ts';
import type { RelativeMembershipChange } from '../../faults/membership.ts';
import { drawBernoulli, logUniform, pickWeighted } from '../draws.ts';
import type { SimFaultFamily } from './sim-faults.ts';

/** The fraction of seeds with membership changes. */
const MEMBERSHIP_SEED_FRACTION = 0.4;
const NODES_MAX = 7;

/** Draws the number of spare nodes, or undefined if the seed has no membership changes. */
export function drawSpareNodeCount(
  random: SeededRandomGenerator,
  nodes: number,
  isRequired: boolean = false,
): number | undefined {
  if (!drawBernoulli(random, MEMBERSHIP_SEED_FRACTION) && !isRequired) return undefined;
  const wished = pickWeighted(random, [
    [1, 0],
    [3, 1],
    [3, 2],
    [2, 3],
  ]);
  return Math.min(wished, NODES_MAX - nodes);
}

export const MEMBERSHIP_CHANGE_FAMILY: SimFaultFamily = {
  name: 'membership',
  nodesMin: 1,
  // Some faults end while their change is in progress.
  lasts: { min: 0.5, max: 15 },
  draw: (_, random) => ({
    type: 'membership',
    aim: drawMembershipGoal(random),
    isUndone: drawBernoulli(random, 0.4),
  }),
};

function drawMembershipGoal(random: SeededRandomGenerator): RelativeMembershipChange {
  const of = random.pick(['leader', 'follower', 'any'] as const);
  // Change one node, a few, or as many as possible.
  const count = pickWeighted(random, [
    [4, 1],
    [3, random.integer(2, 3)],
    [2, NODES_MAX],
  ]);
  return pickWeighted<RelativeMembershipChange>(random, [
    [3, { type: 'add', count }],
    [3, { type: 'remove', count, of }],
    [4, { type: 'replace', count, of }],
  ]);
}

/** Mutes a leader long enough for others to lead, change the membership and compact their logs. */
export const MUTED_LEADER_FAULT_FAMILY: SimFaultFamily = {
  name: 'silence',
  nodesMin: 1,
  // The fault spans several membership changes.
  lasts: { min: 8, max: 40 },
  draw: ({ electionNs }, random) => ({
    type: 'mute-leader',
    once: 'changing-members',
    afterNsMax: logUniform(random, MILLISECOND, 50 * MILLISECOND),
    lastsNsMax: logUniform(random, 3 * electionNs, 20 * electionNs),
  }),
};
