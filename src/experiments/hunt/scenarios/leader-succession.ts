import { findMissingLeaderCuts, hasCutOffTwoLeaders, type HuntScenario } from './scenario.ts';
import { isPartition } from '../../../plan/faults/drawable-faults.ts';

const CUTS_PER_CHAIN = 4;
const CHAINS = 3;
/** The delay of all links in each chain. With a long one, a leader is cut off before it commits. */
const DELAY_SHARES = [0, 0.1, 0.03];

/**
 * Each leader is cut off as soon as it is elected, before its predecessor returns. The logs then end
 * in uncommitted entries of different terms, as in Figure 8 of the Raft paper.
 */
export const leaderSuccession: HuntScenario = {
  name: 'leader-succession',
  load: 'open',
  findMissingMeans: findMissingLeaderCuts,
  draw(schedule) {
    const { failoverNs } = schedule.context;
    const cut = schedule.find([isPartition], 'leader-minority', 'leader');
    for (let chain = 0; chain < CHAINS && schedule.hasTime(); chain++) {
      const startNs = schedule.atNs;
      // Two lanes take turns. Each waits for the election that the heal of its last cut allows.
      const endsNs = [startNs, startNs + failoverNs / 4];
      for (let i = 0; i < CUTS_PER_CHAIN; i++) {
        const lane = i % 2;
        const durationNs = schedule.drawFailovers(2, 3) + (i === 1 ? failoverNs : 0);
        const atNs = endsNs[lane] ?? startNs;
        schedule.addAlongside(cut, durationNs, { atNs, lane, ...(i > 0 && { on: 'election' }) });
        endsNs[lane] = atNs + durationNs;
      }
      // The cluster then commits, so that the next chain starts from a common log.
      schedule.atNs = Math.max(...endsNs) + schedule.drawFailovers(4, 5);
      const share = DELAY_SHARES[chain] ?? 0;
      schedule.delayAllLinks(schedule.vary(share, ...DELAY_SHARES), startNs);
    }
    return schedule.faults;
  },
  hasReachedGoal: hasCutOffTwoLeaders,
};
