import { isKill, isPause } from '../schedules.ts';
import { findMissingIsolation, type HuntScenario, type ScenarioSchedule } from './scenario.ts';
import { isPartition } from '../../../plan/faults/drawable-faults.ts';

/** A node misses this many writes, which outlasts the snapshot interval of a store under test. */
const MISSED_WRITES_MIN = 700;
/** A variation lets a fast store work for up to this many seconds, in case it keeps a longer log. */
const MISSED_SECONDS_MAX = 4;

export function drawMissedWrites({ context, random, isVariation }: ScenarioSchedule): number {
  const { writesPerSecond = 0 } = context;
  const most = Math.max(MISSED_WRITES_MIN, Math.round(MISSED_SECONDS_MAX * writesPerSecond));
  return isVariation ? random.integer(MISSED_WRITES_MIN, most) : MISSED_WRITES_MIN;
}

/**
 * A follower misses many writes, and must catch up before the next round. Any election would restart
 * its replication, and so hide that it never does.
 */
export const laggingFollower: HuntScenario = {
  name: 'lagging-follower',
  load: 'writes',
  runsAlone: true,
  findMissingMeans: (means) => findMissingIsolation(means, 'follower'),
  draw(schedule) {
    const kinds = [schedule.vary(isKill, isPartition, isPause), isPartition, isKill, isPause];
    const fault = schedule.find(kinds, 'follower', 'one');
    schedule.addUntilGoal(fault, { untilWrites: drawMissedWrites(schedule) });
    return schedule.faults;
  },
  hasReachedGoal: ({ faults }) => faults.some(({ goal }) => goal?.isReached === true),
};
