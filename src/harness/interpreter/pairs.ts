/**
 * The pairs of operations that a checked open loop starts together on one key. At an even pace, a
 * store that responds before the next operation is due would never meet two operations at once.
 */
import type { PairRole } from '../../contracts/workload.ts';

const ALONE = [undefined, undefined] as const;

const pair = (isRace: boolean): readonly PairRole[] => [
  { isRace, isSecond: false },
  { isRace, isSecond: true },
];

/** The length is prime, so that the roles move through the clients, which take turns. */
const CYCLE = [
  ...ALONE,
  ...pair(true),
  ...ALONE,
  ...pair(false),
  ...ALONE,
  ...pair(true),
  undefined,
];

/** More overlaps than these are no accident. */
const REQUIRED_OVERLAPS_MAX = 5;

/**
 * Returns the role of an operation, or undefined if it starts alone. The role depends only on the
 * index, so the pacer and the generator agree on it, and timing does not change a seed's operations.
 */
export function findPairRole(index: number): PairRole | undefined {
  return CYCLE[index % CYCLE.length];
}

/** Returns how many overlaps show that the pairs have met: one of the three in each early cycle. */
export function countRequiredOverlaps(operations: number): number {
  return Math.min(REQUIRED_OVERLAPS_MAX, Math.max(1, Math.ceil(operations / CYCLE.length)));
}
