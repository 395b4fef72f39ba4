import { SECOND } from '../../../lib/duration.ts';
import { type HuntScenario } from './scenario.ts';
import { isPartition } from '../../../plan/faults/drawable-faults.ts';

const LENGTH_FAILOVERS = 20;
const LENGTH_NS_MIN = 6 * SECOND;
const LEADER_CUT_PROBABILITY = 0.5;
/** The first turn takes these shapes in order. */
const LEADER_SHAPES = ['leader', 'leader', 'leader', 'follower', 'leader', 'all'];

/**
 * The delay of some links suddenly exceeds the election timeout. Votes and acknowledgements then
 * arrive in a later term, or after a new leader has accepted writes.
 */
export const lateMessages: HuntScenario = {
  name: 'late-messages',
  load: 'open',
  findMissingMeans: ({ delayKind, hasFixedPrimary }) =>
    hasFixedPrimary
      ? 'a store that fails over'
      : delayKind === undefined
        ? 'slow links'
        : undefined,
  draw(schedule) {
    const { context, random } = schedule;
    const { delayKind: kind = '', hasLeader, failoverNs, mayOverlap } = context;
    const shapes = hasLeader ? LEADER_SHAPES : ['one', 'all'];
    const ordered = hasLeader && !schedule.isVariation ? [...shapes] : [];
    const cut = mayOverlap ? schedule.find([isPartition], 'leader') : undefined;
    while (schedule.hasTime(Math.max(LENGTH_NS_MIN, LENGTH_FAILOVERS * failoverNs))) {
      const shape = ordered.shift() ?? random.pick(shapes);
      // The messages to a leader must stay in flight until its successor has acknowledged a write.
      const isDeposing = shape === 'leader' && schedule.vary(true, false);
      const delayNs =
        shape === 'all'
          ? schedule.drawFailovers(0.5, 1)
          : schedule.drawFailovers(isDeposing ? 1.4 : 0.8, 2);
      const durationNs = isDeposing
        ? delayNs + schedule.drawFailovers(0.5, 1)
        : 2 * delayNs + schedule.drawFailovers(1, 2);
      // A slow follower can win votes only while the others make no progress.
      if (shape === 'follower' || (shape === 'all' && random.float() < LEADER_CUT_PROBABILITY))
        schedule.addAlongside(cut, schedule.drawFailovers(1, 3));
      schedule.add({ kind, shape }, durationNs, { delayNs });
      schedule.atNs += schedule.drawFailovers(1.5, 2.5);
    }
    schedule.delayAllLinks(schedule.vary(0.1, 0.2));
    return schedule.faults;
  },
  hasReachedGoal: ({ faults }) =>
    faults.some(({ leaderBefore = null }) => leaderBefore !== null)
      ? faults.some(({ election }) => election !== null)
      : faults.some(({ links }) => (links?.delayedBytes ?? 0) > 0),
};
