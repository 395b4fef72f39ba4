import { findMissingLeaderCuts, type HuntScenario } from './scenario.ts';
import { isPartition } from '../../../plan/faults/drawable-faults.ts';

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
      const durationNs = schedule.drawFailovers(3.5, 4);
      // Writes in flight would leave the logs unequal, and many candidates without a vote.
      const details = schedule.vary(true, false) ? { onlyReads: true } : {};
      // The cut outlasts a split vote.
      schedule.addAlongside(onLeader, schedule.drawFailovers(2.2, 2.5), details);
      const atNs = schedule.atNs + schedule.context.failoverNs / 4;
      schedule.addAlongside(onCandidate, durationNs, { on: 'vote', atNs });
      // The returning candidate causes another election, which must end before the next cut.
      schedule.atNs += durationNs + schedule.drawFailovers(4, 4.5);
    }
    schedule.delayAllLinks(DELAY_SHARE);
    return schedule.faults;
  },
  hasReachedGoal: ({ faults }) =>
    faults.some(({ hitCandidate, election }) => hitCandidate === true && election !== null),
};
