import { hasChangedLeader, listAuditedLeaders } from '../../../results/audit.ts';
import { isKill, isPause } from '../schedules.ts';
import { drawMissedWrites } from './lagging-follower.ts';
import { findMissingFailover, type HuntScenario } from './scenario.ts';
import { isPartition } from '../../../plan/faults/drawable-faults.ts';

/** A store compacts its log some time after the write that allows it. */
const WRITES_MARGIN = 200;

/**
 * Nodes miss so many writes that they need a snapshot, and then lead: first a follower, and then a
 * leader whose log ends in uncommitted entries. The audit makes each of them leader.
 */
export const followerBehindSnapshot: HuntScenario = {
  name: 'follower-behind-snapshot',
  load: 'writes',
  needsAudit: true,
  needsSnapshot: true,
  findMissingMeans: findMissingFailover,
  draw(schedule) {
    const onFollower = schedule.find([isKill, isPartition, isPause], 'follower', 'one');
    const kinds = [schedule.vary(isPartition, isKill), isPartition, isKill, isPause];
    const onLeader = schedule.find(kinds, 'leader', 'one');
    const drawWrites = (): number =>
      Math.max(drawMissedWrites(schedule), (schedule.context.retainedWrites ?? 0) + WRITES_MARGIN);
    schedule.addUntilGoal(onFollower, { untilWrites: drawWrites() });
    if (schedule.hasTime())
      schedule.addUntilGoal(onLeader, {
        untilFailover: true,
        untilWrites: drawWrites(),
      });
    return schedule.faults;
  },
  hasReachedGoal({ faults, audit, snapshots }) {
    const audited = audit === undefined ? [] : listAuditedLeaders(audit);
    // Without a status, the isolation of each other node is the only way to make a node leader.
    const hasRotated = audit !== undefined && audited.length === 0 && hasChangedLeader(audit);
    return faults.some(({ victims, startedNs: sinceNs, healedNs }) => {
      const later = faults.filter(({ startedNs }) => startedNs > healedNs);
      const leaders = [...audited, ...later.map(({ election }) => election?.node)];
      return snapshots.some(
        ({ node, atNs }) =>
          atNs > sinceNs && victims.includes(node) && (hasRotated || leaders.includes(node)),
      );
    });
  },
};
