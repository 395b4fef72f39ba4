import type {
  AppendEntries,
  Entry,
  RaftCoreInput,
  NodeId,
  Ready,
  RequestVote,
} from '../../raft/core/types.ts';
import { hasQuorum } from '../../raft/core/configuration.ts';
import { countMembershipEvents, isRemovedFromVoters } from './membership.ts';
import type { CoverageCounts } from './names.ts';
import { countReadIndexEvents, countLeaderTransfers } from './reads.ts';
import type { NodeCoverageState } from './node-state.ts';

/** The cluster-wide state that coverage tracks. */
export interface ClusterCoverageState {
  readonly nodes: NodeCoverageState[];
  /** The highest index that any node has committed. */
  committed: number;
  /** The elections by term. */
  readonly candidacies: Map<number, TermElectionTally>;
}

interface TermElectionTally {
  /** The number of candidates that timed out. */
  failed: number;
  isWon: boolean;
}

/** Counts the events of a step and updates the tracked state. */
export function countStepEvents(
  counts: CoverageCounts,
  cluster: ClusterCoverageState,
  seen: NodeCoverageState,
  inputs: readonly RaftCoreInput[],
  ready: Ready,
): void {
  let rejectable = 0;
  for (const input of inputs) {
    if (input.type === 'message') {
      const { message } = input;
      if (message.type === 'append-entries')
        rejectable += countReceivedAppend(counts, seen, message, ready);
      else if (message.type === 'append-response' && seen.role === 'leader') {
        if (seen.unanswered.size > 0) seen.unanswered.delete(input.from);
        if (!message.result.success && message.term === seen.term) {
          counts['probe-after-rejection'] += 1;
        }
      }
    } else if (input.type === 'disconnected' && seen.role === 'leader') {
      counts['probe-after-disconnection'] += 1;
    }
  }
  countMembershipEvents(counts, seen, inputs, ready);
  if (ready.role !== seen.role || ready.term !== seen.term) {
    countRoleChanges(counts, cluster, seen, ready);
  } else if (ready.role === 'pre-candidate' && sendsPreVoteRequests(ready)) {
    counts['pre-vote-started'] += 1;
    counts['pre-vote-failed'] += 1;
  }
  const round = ready.messages.length > 0 ? countSentMessages(counts, seen, ready, rejectable) : -1;
  const reads = countReadIndexEvents(counts, inputs, ready);
  if (ready.role === 'leader') countReadRounds(counts, seen, reads, round);
  else seen.waitingReads = 0;
  countLeaderTransfers(counts, seen, inputs, ready);
  if (ready.messagesAfterSync.length > 0) countVoteResponses(counts, seen, inputs, ready);
  counts['proposal-refused'] += ready.refused.length;
  if (ready.refusedReads.length > 0) {
    const lost = seen.role === 'leader';
    counts[lost ? 'read-refused-leadership-lost' : 'read-refused-leader-lost'] += 1;
  }
  if (ready.accepted.length > 1) counts['proposals-together'] += 1;
  for (const { index, term } of ready.accepted) seen.proposals.set(index, term);
  if (ready.logChange?.type === 'replaced') {
    seen.terms = [];
    seen.terms[ready.logChange.base.index] = ready.logChange.base.term;
  }
  if (ready.entries.length > 0) countAppendedEntries(counts, cluster, seen, ready);
  if (ready.committed.length > 0) countCommittedEntries(counts, cluster, ready);
  if (ready.hardState !== undefined) seen.votedFor = ready.hardState.votedFor;
  seen.role = ready.role;
  seen.term = ready.term;
  seen.leader = ready.leader;
  seen.transferee = ready.transferee;
}

/** Returns 1 if the append may be rejected for a log mismatch, otherwise 0. */
function countReceivedAppend(
  counts: CoverageCounts,
  seen: NodeCoverageState,
  message: AppendEntries,
  ready: Ready,
): number {
  if (message.term < ready.term) {
    counts['append-of-older-term'] += 1;
    return 0;
  }
  const { prev, entries } = message;
  const newest = entries.at(-1);
  if (newest === undefined || seen.terms[newest.index] !== newest.term) return 1;
  if (seen.terms[prev.index] === prev.term || prev.index === 0) {
    counts[newest.index < seen.terms.length - 1 ? 'append-older' : 'append-repeated'] += 1;
  }
  return 1;
}

function countRoleChanges(
  counts: CoverageCounts,
  cluster: ClusterCoverageState,
  seen: NodeCoverageState,
  ready: Ready,
): void {
  const { node, role, term } = seen;
  const isNewTerm = ready.term > term;
  const candidacyOf = (at: number): TermElectionTally => {
    const candidacy = cluster.candidacies.get(at) ?? { failed: 0, isWon: false };
    cluster.candidacies.set(at, candidacy);
    return candidacy;
  };
  if (isNewTerm && ready.hardState?.votedFor === node) counts['election-started'] += 1;
  if (ready.role === 'leader') {
    counts['election-won'] += 1;
    candidacyOf(ready.term).isWon = true;
    if (ready.term === seen.transferTerm) counts['transfer-election-won'] += 1;
    seen.unanswered.clear();
    seen.round = -1;
  }
  if (role === 'leader' && ready.role !== 'leader' && !isRemovedFromVoters(seen, ready)) {
    counts[isNewTerm ? 'stepped-down-for-higher-term' : 'stepped-down-without-quorum'] += 1;
  }
  if (role === 'candidate' && ready.role !== 'leader') {
    const candidacy = candidacyOf(term);
    if (!isNewTerm && ready.role === 'follower') counts['candidate-gave-way'] += 1;
    if (ready.role === 'pre-candidate') {
      counts['election-failed'] += 1;
      candidacy.failed += 1;
      if (candidacy.failed === 2 && !candidacy.isWon) counts['split-vote'] += 1;
    }
  }
  if (ready.role === 'pre-candidate' && sendsPreVoteRequests(ready))
    counts['pre-vote-started'] += 1;
}

function sendsPreVoteRequests({ messages }: Ready): boolean {
  const message = messages.at(-1)?.message;
  return message?.type === 'request-vote' && message.preVote;
}

/** Returns the latest read round among the appends, or -1 if there are none. */
function countSentMessages(
  counts: CoverageCounts,
  seen: NodeCoverageState,
  ready: Ready,
  rejectable: number,
): number {
  let rejected = 0;
  let round = -1;
  for (const { to, message } of ready.messages) {
    if (message.type === 'append-entries') {
      if (message.round > round) round = message.round;
      const { length } = message.entries;
      if (length === 0) continue;
      if (length > 1) counts['append-batched'] += 1;
      const before = seen.unanswered.get(to) ?? 0;
      if (before > 0) counts['append-pipelined'] += 1;
      seen.unanswered.set(to, before + 1);
    } else if (message.type === 'append-response' && !message.result.success) rejected += 1;
  }
  if (rejected > 0) counts['append-rejected'] += Math.min(rejected, rejectable);
  return round;
}

/** All waiting reads join the next round. A leader starts no round before its first commit. */
function countReadRounds(
  counts: CoverageCounts,
  seen: NodeCoverageState,
  reads: number,
  round: number,
): void {
  const waiting = seen.waitingReads + reads;
  const isOpened = round > seen.round && seen.round >= 0;
  if (round > seen.round) seen.round = round;
  if (waiting === 0) return;
  if (isOpened) {
    counts['read-round-opened'] += 1;
    if (waiting > 1) counts['read-round-joined'] += 1;
    seen.waitingReads = 0;
  } else {
    counts['read-waited-for-own-commit'] += reads;
    seen.waitingReads = waiting;
  }
}

/** Counts granted and rejected votes. The reason for a rejection is derived from the request. */
function countVoteResponses(
  counts: CoverageCounts,
  seen: NodeCoverageState,
  inputs: readonly RaftCoreInput[],
  ready: Ready,
): void {
  for (const { to, message } of ready.messagesAfterSync) {
    if (message.type !== 'vote-response') continue;
    const request = findVoteRequest(inputs, to, message.preVote);
    if (message.granted) {
      counts['vote-granted'] += 1;
      if (request?.transfer === true && seen.leader !== undefined) {
        counts['transfer-vote-overrode'] += 1;
      }
      continue;
    }
    if (message.preVote) {
      counts['pre-vote-refused'] += 1;
      if (request === undefined || request.term <= ready.term) continue;
      counts[
        isCandidateLogBehind(request, seen)
          ? 'pre-vote-refused-older-log'
          : 'pre-vote-refused-disturbance'
      ] += 1;
      continue;
    }
    if (request === undefined) continue;
    const { votedFor } = ready.hardState ?? seen;
    if (request.term < ready.term) counts['vote-refused-older-term'] += 1;
    // The voter did not even adopt the candidate's term.
    else if (request.term > ready.term) counts['vote-refused-disturbance'] += 1;
    else if (votedFor !== undefined && votedFor !== to) counts['vote-refused-given-already'] += 1;
    else counts['vote-refused-older-log'] += 1;
  }
}

function findVoteRequest(
  inputs: readonly RaftCoreInput[],
  from: NodeId,
  preVote: boolean,
): RequestVote | undefined {
  for (const input of inputs) {
    if (input.type !== 'message' || input.from !== from) continue;
    const { message } = input;
    if (message.type === 'request-vote' && message.preVote === preVote) return message;
  }
  return undefined;
}

function isCandidateLogBehind({ lastLog }: RequestVote, { terms }: NodeCoverageState): boolean {
  const lastTerm = terms.at(-1) ?? 0;
  return lastLog.term === lastTerm ? lastLog.index < terms.length - 1 : lastLog.term < lastTerm;
}

function countAppendedEntries(
  counts: CoverageCounts,
  cluster: ClusterCoverageState,
  seen: NodeCoverageState,
  { entries, term }: Ready,
): void {
  const { terms } = seen;
  const first = entries[0] as Entry;
  if (first.index < terms.length) {
    counts['conflict-truncated'] += 1;
    counts['entry-truncated'] += terms.length - first.index;
    terms.length = first.index;
  }
  for (const entry of entries) {
    terms[entry.index] = entry.term;
    if (entry.term < term && isRaftFigure8Case(cluster, seen, entry)) counts['figure-8'] += 1;
  }
}

/**
 * Returns whether this copy completes a majority for an entry that counting replicas must not
 * commit (Raft §5.4.2, Figure 8c).
 */
function isRaftFigure8Case(
  { nodes, committed }: ClusterCoverageState,
  { node, configuration }: NodeCoverageState,
  { index, term }: Entry,
): boolean {
  if (index <= committed) return false;
  const holders = nodes.filter(({ terms }) => terms[index] === term).map((one) => one.node);
  const isHeld = (except?: NodeId): boolean =>
    hasQuorum(configuration, (voter) => voter !== except && holders.includes(voter));
  return isHeld() && !isHeld(node);
}

function countCommittedEntries(
  counts: CoverageCounts,
  cluster: ClusterCoverageState,
  { committed, commitIndex, role, term }: Ready,
): void {
  if (commitIndex <= cluster.committed) return;
  const first = committed[0] as Entry;
  const fresh = committed[Math.max(0, cluster.committed + 1 - first.index)];
  if (role === 'leader' && fresh !== undefined && fresh.term < term) {
    counts['older-term-committed-with-newer'] += 1;
  }
  cluster.committed = commitIndex;
}
