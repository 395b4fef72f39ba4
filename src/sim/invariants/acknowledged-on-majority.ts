import { allVoters, hasQuorum, isJoint } from '../../raft/core/configuration.ts';
import type { LogPosition, NodeId, AppendResponse, Configuration } from '../../raft/core/types.ts';
import type { CommittedEntries } from './state-machine-safety.ts';
import { formatPosition } from './log-view.ts';
import type { NodeStateMirror } from './node-view.ts';
import type { ViolationCallback } from './report.ts';

/**
 * Checks that an entry is on a majority of disks (of both halves of a joint configuration, §6) when
 * it is committed, and stays there (Raft §5.3, §8; Figure 2: persistent state). The check uses what
 * the disks have synced, not what nodes believe. A deliberately damaged disk still counts, since
 * its node never starts again and such nodes are a minority. A lost disk counts until its node may
 * vote again.
 */
export function makeMajorityDurabilityCheck(
  report: ViolationCallback,
  views: readonly NodeStateMirror[],
  committed: CommittedEntries,
  first: Configuration,
): {
  /**
   * Called when a leader has advanced its commit index.
   *
   * @param configuration - the configuration before the step; one appended in the step either
   *   applies later or is stricter
   */
  onLeaderCommit(view: NodeStateMirror, configuration: Configuration): void;
  /** Called when a response to a client reflects all entries up to `index`. */
  onClientAcknowledged(node: NodeId, index: number): void;
  /** Called when a disk's log was replaced or truncated from index `from`. */
  onDurableLogReplaced(view: NodeStateMirror, from: number): void;
  /** Called when a node that lost its directory may vote again. */
  onErasedNodeRejoined(view: NodeStateMirror): void;
} {
  let acknowledgedIndex = 0;
  /**
   * The configuration that committed the newest entry. A majority of it holds that entry and all
   * earlier ones, whatever configuration follows.
   */
  let basis: Configuration = first;
  let basisIndex = 0;
  const byNode = new Map(views.map((view) => [view.node, view]));
  const holdsAt = (node: NodeId, position: LogPosition): boolean =>
    byNode.get(node)?.hasDurableEntry(position) === true;
  const isOnMajority = (position: LogPosition, by: Configuration = basis): boolean =>
    hasQuorum(by, (voter) => holdsAt(voter, position));
  const describeHolders = (position: LogPosition, by: Configuration = basis): string => {
    const holders = allVoters(by).filter((voter) => holdsAt(voter, position));
    const names =
      holders.length === 0 ? 'on no disk' : `only on the disks of ${holders.join(', ')}`;
    const { voters, outgoing } = by;
    return `${names} (of ${isJoint(by) ? `${outgoing.length} and ${voters.length}` : voters.length} voters)`;
  };
  return {
    onLeaderCommit({ node, term, log, commitIndex }, configuration) {
      if (commitIndex >= basisIndex) {
        basis = configuration;
        basisIndex = commitIndex;
      }
      const entry = log.entryAt(commitIndex);
      if (entry === undefined || isOnMajority(entry, configuration)) return;
      const explanation =
        `${node} committed ${formatPosition(entry)} as leader of term ${term}, ` +
        `but the entry is ${describeHolders(entry, configuration)}`;
      report('acknowledged-on-majority-of-disks', [node], explanation);
    },
    onClientAcknowledged(node, index) {
      if (index <= acknowledgedIndex) return;
      acknowledgedIndex = index;
      const entry = committed.entryAt(index);
      if (entry !== undefined && isOnMajority(entry)) return;
      const explanation =
        entry === undefined
          ? `${node} acknowledged index ${index} to a client, but no node has committed it`
          : `${node} acknowledged ${formatPosition(entry)} to a client, but the entry is ${describeHolders(entry)}`;
      report('acknowledged-on-majority-of-disks', [node], explanation);
    },
    onDurableLogReplaced({ node }, from) {
      // A disk that holds the newest acknowledged entry also holds the earlier ones.
      const newest = committed.entryAt(acknowledgedIndex);
      if (from > acknowledgedIndex || newest === undefined || isOnMajority(newest)) return;
      const lost = findFirstLostEntry(committed, from, isOnMajority) ?? newest;
      const explanation =
        `${node} replaced its log from index ${from}, and the acknowledged ${formatPosition(lost)} is ` +
        `now ${describeHolders(lost)}`;
      report('acknowledged-on-majority-of-disks', [node], explanation);
    },
    onErasedNodeRejoined({ node }) {
      const newest = committed.entryAt(acknowledgedIndex);
      if (newest === undefined || isOnMajority(newest)) return;
      const explanation =
        `${node} lost its directory and votes again, but the acknowledged ${formatPosition(newest)} is ` +
        describeHolders(newest);
      report('acknowledged-on-majority-of-disks', [node], explanation);
    },
  };
}

function findFirstLostEntry(
  committed: CommittedEntries,
  from: number,
  isOnMajority: (position: LogPosition) => boolean,
): LogPosition | undefined {
  for (let index = from; index <= committed.lastIndex; index++) {
    const entry = committed.entryAt(index);
    if (entry !== undefined && !isOnMajority(entry)) return entry;
  }
  return undefined;
}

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
  report: ViolationCallback,
  leader: NodeStateMirror,
  follower: NodeStateMirror | undefined,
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
  if (atLeader !== undefined && follower.hasDurableEntry({ index: matchIndex, term: atLeader }))
    return;
  const describeEntry = (found: number | undefined): string =>
    found === undefined
      ? 'nothing'
      : formatPosition({ index: matchIndex, term: found as typeof term });
  const explanation =
    `${follower.node} acknowledged index ${matchIndex} to ${leader.node}, leader of term ` +
    `${term}, which holds ${describeEntry(atLeader)} there, but the disk of ${follower.node} holds ` +
    describeEntry(onDisk);
  report('acknowledgement-on-disk', [leader.node, follower.node], explanation);
}
