import { MILLISECOND } from '../../../lib/duration.ts';
import { findMissingLeaderCuts, hasCutOffTwoLeaders, type HuntScenario } from './scenario.ts';
import { isPartition } from '../../../plan/faults/drawable-faults.ts';

const CUTS_PER_CHAIN = 6;
/** The delay of all links in each chain. With a delay, a new leader lacks the last commits for longer. */
const DELAY_SHARES = [0, 0.05, 0.05];
/** An election and the first commits take about four round trips. */
const DELAYS_PER_TAKEOVER = 8;
/** A cut starts this long before the previous one heals, so that the two leaders never meet. */
const OVERLAP_NS = 30 * MILLISECOND;

/**
 * A deposed leader returns at the moment at which its successor is cut off. Its log is longer than
 * that of the other nodes but lacks their latest commits, so it must lose the election (Raft §5.4.1).
 */
export const returningLeader: HuntScenario = {
  name: 'returning-leader',
  load: 'open',
  findMissingMeans: findMissingLeaderCuts,
  draw(schedule) {
    const cut = schedule.find([isPartition], 'leader-minority', 'leader');
    for (const share of DELAY_SHARES) {
      if (!schedule.hasTime()) break;
      const startNs = schedule.atNs;
      for (let i = 0; i < CUTS_PER_CHAIN; i++) {
        // In a longer cut, the successor's log would outgrow that of the deposed leader.
        const extra = DELAYS_PER_TAKEOVER * share;
        const durationNs = schedule.drawFailovers(1.2 + extra, 2 + extra);
        schedule.addAlongside(cut, durationNs + OVERLAP_NS);
        schedule.atNs += durationNs;
      }
      schedule.delayAllLinks(schedule.vary(share, ...DELAY_SHARES), startNs);
      schedule.atNs += schedule.drawFailovers(3, 4);
    }
    return schedule.faults;
  },
  hasReachedGoal: hasCutOffTwoLeaders,
};
