import { isKill, isPause } from '../schedules.ts';
import { findMissingFailover, type HuntScenario } from './scenario.ts';
import { isPartition } from '../../../plan/faults/drawable-faults.ts';

/**
 * The leader is isolated until its successor has acknowledged a write, which clients then request
 * from the old leader. This exposes local reads, long leases and writes without a quorum.
 *
 * Until a store without `hasLeader` has failed over, a turn omits the pauses.
 */
export const deposedLeader: HuntScenario = {
  name: 'deposed-leader',
  load: 'any',
  findMissingMeans: findMissingFailover,
  draw(schedule) {
    const { context, random } = schedule;
    const shape = schedule.vary('leader', 'leader-minority');
    const cut = schedule.find([isPartition, isPause, isKill], shape, 'leader', 'one');
    const steps = [
      { fault: cut, onlyReads: false },
      { fault: cut, onlyReads: true },
      { fault: schedule.find([isPause, isPartition, isKill], 'leader', 'one'), onlyReads: false },
    ];
    const varied = context.hasLeader ? [...steps, ...steps] : steps;
    const isProbe = !context.hasLeader && context.failsOver === undefined;
    const ordered = isProbe
      ? steps.slice(0, 2)
      : schedule.isVariation
        ? random.shuffle(varied)
        : steps;
    // Without a leader, consecutive faults hit the nodes in turn, so that each step hits each node.
    const repeats = context.hasLeader ? 1 : Math.max(1, context.replaceableNodes.length);
    const all = ordered.flatMap((step) => Array.from({ length: repeats }, () => step));
    for (const { fault, onlyReads } of all) {
      if (schedule.hasTime())
        schedule.addUntilGoal(fault, { untilFailover: true, ...(onlyReads && { onlyReads }) });
    }
    schedule.delayAllLinks(schedule.vary(0, 0.1));
    return schedule.faults;
  },
  hasReachedGoal({ faults }) {
    const reached = faults.filter(({ goal }) => goal?.isReached === true && goal.mayDeposeLeader);
    // Without an election, one slow request on a busy machine can pass for a failover.
    return reached.length > 1 || reached.some(({ election }) => election !== null);
  },
};
