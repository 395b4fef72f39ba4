import type { AppendResponse } from '../../raft/core/types.ts';
import { formatPosition } from './log-view.ts';
import type { NodeView } from './node-view.ts';
import type { ReportViolation } from './report.ts';

/**
 * SAFETY (Raft §5.3, Figure 2): a follower's durable log equals the leader's up to the index that
 * it acknowledges. This still holds when the response arrives, because such entries are never
 * replaced within a term. A false acknowledgement would otherwise show only much later, after a
 * rare sequence of events.
 *
 * By log matching, it suffices to compare the last entry.
 *
 * @param leader - the receiver of the response
 */
export function checkAcknowledgementOnDisk(
  report: ReportViolation,
  leader: NodeView,
  follower: NodeView | undefined,
  { term, result }: AppendResponse,
): void {
  if (!result.success || leader.role !== 'leader' || leader.term !== term) return;
  // The follower has moved to a later term, whose leader may have replaced the entries.
  if (follower === undefined || follower.disk.hard.term > term) return;
  const { matchIndex } = result;
  // The leader has compacted the entry, so there is nothing to compare.
  if (matchIndex < leader.log.base.index) return;
  const onDisk = follower.disk.log.termAt(matchIndex);
  const atLeader = leader.log.termAt(matchIndex);
  if (atLeader !== undefined && follower.holds({ index: matchIndex, term: atLeader })) return;
  const describeEntry = (found: number | undefined): string =>
    found === undefined
      ? 'nothing'
      : formatPosition({ index: matchIndex, term: found as typeof term });
  const explanation =
    `${follower.node} acknowledged index ${matchIndex} to ${leader.node}, leader of term ` +
    `${term}, which holds ${describeEntry(atLeader)} there, but the disk of ${follower.node} holds ` +
    `${describeEntry(onDisk)}`;
  report('acknowledgement-on-disk', [leader.node, follower.node], explanation);
}
