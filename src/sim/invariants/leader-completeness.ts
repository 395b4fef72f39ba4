import { hasQuorum, isVoter } from '../../raft/core/configuration.ts';
import type { LogPosition, NodeId } from '../../raft/core/types.ts';
import { isCandidateLogUpToDate } from './votes.ts';
import type { AllAppendedEntriesIndex } from './entry-tree.ts';
import { formatPosition } from './log-view.ts';
import type { NodeStateMirror } from './node-view.ts';
import type { ViolationCallback } from './report.ts';

interface LeaderElectionRecord {
  readonly node: NodeId;
  readonly term: number;
  /** The end of the leader's log at its election, including its first own entry. */
  readonly last: LogPosition;
}

/**
 * Checks that an entry committed in one term is in the log of every later leader (Raft §5.4, Figure
 * 3). The check runs at each election, when an older leader commits late, and for all electable
 * nodes when a leader commits an older-term entry (§5.4.2, Figure 8).
 */
export function makeLeaderCompletenessCheck(
  report: ViolationCallback,
  tree: AllAppendedEntriesIndex,
  views: readonly NodeStateMirror[],
): {
  onLeaderElected(view: NodeStateMirror): void;
  /** Called when a leader has advanced its commit index. */
  onLeaderCommit(view: NodeStateMirror): void;
} {
  /** The leaders by term, in the order observed. */
  const leaderships = new Map<number, LeaderElectionRecord>();
  /** The last position that each term's leader committed. */
  const commits = new Map<number, LogPosition & { readonly node: NodeId }>();
  let newestTerm = 0;
  const lacks = (
    leader: LeaderElectionRecord,
    term: number,
    lost: LogPosition,
    by: NodeId,
  ): void => {
    const explanation =
      `${leader.node} was elected in term ${leader.term} without ${formatPosition(lost)}, ` +
      `which ${by} committed in term ${term}`;
    report('leader-completeness', by === leader.node ? [by] : [by, leader.node], explanation);
  };
  return {
    onLeaderElected({ node, term, log }) {
      const leader: LeaderElectionRecord = { node, term, last: log.lastPosition };
      leaderships.set(term, leader);
      newestTerm = Math.max(newestTerm, term);
      for (const [earlier, commit] of commits) {
        if (earlier < term && !log.containsPosition(commit))
          lacks(leader, earlier, commit, commit.node);
      }
    },
    onLeaderCommit({ node, term, log, commitIndex }) {
      const entry = log.entryAt(commitIndex);
      if (entry === undefined) return;
      commits.set(term, { index: entry.index, term: entry.term, node });
      if (entry.term < term) checkElectableNodesHaveEntry(report, views, { node, term }, entry);
      if (newestTerm === term) return;
      for (const leader of leaderships.values()) {
        if (leader.term <= term || tree.logContainsPosition(leader.last, entry)) continue;
        lacks(leader, term, entry, node);
      }
    },
  };
}

/**
 * Checks that no node which lacks a committed entry could still win an election. For an entry of
 * the leader's own term, this follows from the majority that holds it. An older-term entry can be
 * on a majority and still be overwritten (Raft §5.4.2, Figure 8).
 */
function checkElectableNodesHaveEntry(
  report: ViolationCallback,
  views: readonly NodeStateMirror[],
  leader: { readonly node: NodeId; readonly term: number },
  committed: LogPosition,
): void {
  for (const { node, disk, hasLostDirectory } of views) {
    if (hasLostDirectory || disk.hasDurableEntry(committed)) continue;
    // The node would campaign with the log and the configuration on its disk (§6).
    const { lastDurablePosition: last, configuration } = disk;
    const voters = views
      .filter(
        (voter) =>
          !voter.hasLostDirectory && isCandidateLogUpToDate(last, voter.disk.lastDurablePosition),
      )
      .map((voter) => voter.node);
    if (configuration === undefined || !isVoter(configuration, node)) continue;
    if (!hasQuorum(configuration, (voter) => voters.includes(voter))) continue;
    const names = voters.filter((voter) => isVoter(configuration, voter)).join(', ');
    const explanation =
      `${leader.node}, leader of term ${leader.term}, committed ${formatPosition(committed)}, but ${node}, ` +
      `which lacks it and whose log ends with ${formatPosition(last)}, could be elected by ${names}`;
    report('leader-completeness', [leader.node, node], explanation);
    return;
  }
}
