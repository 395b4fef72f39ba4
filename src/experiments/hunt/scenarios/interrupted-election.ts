import { isPartition } from '../schedules.ts';
import { findMissingLeaderCuts, type HuntScenario } from './scenario.ts';

const ELECTIONS = 6;
/** The delay of all links, in failover times. A longer round trip would prevent most elections. */
const DELAY_SHARE = 0.15;

/**
 * A candidate is cut off while the votes for it are in flight. They arrive many terms later, when the
 * other nodes have committed entries that the candidate lacks.
 */
export const interruptedElection: HuntScenario = {
  name: 'interrupted-election',
  load: 'open',
  findMissingMeans: (means) =>
    findMissingLeaderCuts(means) ?? (means.delayKind === undefined ? 'slow links' : undefined),
  draw(schedule) {
    const onLeader = schedule.find([isPartition], 'leader');
    const onCandidate = schedule.find([isPartition], 'one');
    for (let i = 0; i < ELECTIONS && schedule.hasTime(); i++) {
      // The votes travel in the second half of a round trip, and the probe reports the candidate late.
      const afterNs = schedule.drawFailovers(0.4 * DELAY_SHARE, 1.1 * DELAY_SHARE);
      const durationNs = schedule.drawFailovers(3.5, 4);
      schedule.addAlongside(onLeader, schedule.drawFailovers(1.2, 1.5));
      schedule.addAlongside(onCandidate, durationNs, { on: 'candidacy', afterNs });
      schedule.atNs += durationNs + schedule.drawFailovers(2, 2.5);
    }
    schedule.delayAllLinks(DELAY_SHARE);
    return schedule.faults;
  },
  hasReachedGoal: ({ faults }) =>
    faults.some(({ hitCandidate, election }) => hitCandidate === true && election !== null),
};
