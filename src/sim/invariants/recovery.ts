import type { RestoredState } from '../../raft/core/core.ts';
import { formatPosition } from './log-view.ts';
import type { NodeView } from './node-view.ts';
import type { ReportViolation } from './report.ts';

/**
 * Checks that a restarted node recovers everything that was synced, followed only by data that it
 * wrote (Raft §5.1, §5.2, Figure 2: persistent state).
 */
export function checkRecovery(
  report: ReportViolation,
  view: NodeView,
  restored: RestoredState,
): void {
  const { node, disk } = view;
  if (disk.explains(restored)) return;
  const { hardState, base, entries } = restored;
  const { hard, log } = disk;
  if (hardState.term < hard.term) {
    const explanation = `${node} synced term ${hard.term} but recovered term ${hardState.term}`;
    return report('disk-term-never-back', [node], explanation);
  }
  const { votedFor } = hard;
  if (hardState.term === hard.term && votedFor !== undefined && hardState.votedFor !== votedFor) {
    const explanation =
      `${node} synced its vote for ${votedFor} in term ${hard.term} but recovered a vote for ` +
      `${hardState.votedFor ?? 'nobody'}`;
    return report('vote-kept', [node], explanation);
  }
  for (let index = Math.max(log.base.index, base.index) + 1; index <= log.lastIndex; index++) {
    const synced = log.at(index);
    const found = entries[index - base.index - 1];
    if (synced === undefined || found?.term === synced.term) continue;
    const instead = found === undefined ? 'nothing' : formatPosition(found);
    const explanation = `${node} synced ${formatPosition(synced)} but recovered ${instead} at that index`;
    return report('synced-found-again', [node], explanation);
  }
  const explanation =
    `${node} recovered term ${hardState.term} and a log up to index ` +
    `${base.index + entries.length}, which it never wrote (synced: term ${hard.term}, index ` +
    `${log.lastIndex})`;
  report('synced-found-again', [node], explanation);
}
