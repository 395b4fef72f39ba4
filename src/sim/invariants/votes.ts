import type {
  HardState,
  RaftCoreInput,
  LogPosition,
  NodeId,
  Ready,
  RequestVote,
  VoteResponse,
} from '../../raft/core/types.ts';
import type { AtomicWalUpdate } from '../../raft/driver/wal.ts';
import { formatPosition } from './log-view.ts';
import type { NodeStateMirror } from './node-view.ts';
import type { ViolationCallback } from './report.ts';

const nobody = 'nobody';

/**
 * Checks that the written term never decreases (Raft §5.1) and that a vote never changes within its
 * term, even across restarts (§5.2).
 *
 * @param last - the hard state that was last written or recovered
 * @returns the new last hard state
 */
export function checkHardStateWrites(
  report: ViolationCallback,
  node: NodeId,
  last: HardState,
  records: readonly AtomicWalUpdate[],
): HardState {
  let before = last;
  for (const { hardState } of records) {
    if (hardState === undefined) continue;
    if (hardState.term < before.term) {
      const explanation = `${node} wrote term ${hardState.term} to its disk after term ${before.term}`;
      report('disk-term-never-back', [node], explanation);
    } else if (
      hardState.term === before.term &&
      before.votedFor !== undefined &&
      hardState.votedFor !== before.votedFor
    ) {
      const { votedFor = nobody } = hardState;
      const explanation =
        `${node} voted for ${before.votedFor} in term ${before.term}, ` +
        `and then for ${votedFor} in the same term`;
      report('vote-kept', [node], explanation);
    }
    before = hardState;
  }
  return before;
}

/**
 * SAFETY (Raft §5.2, Figure 2): a vote is durable before it is sent. It must therefore be on the
 * voter's disk when it arrives, unless the voter has moved to a later term.
 */
export function checkVoteOnDisk(
  report: ViolationCallback,
  candidate: NodeId,
  voter: NodeStateMirror | undefined,
  message: VoteResponse,
): void {
  if (message.preVote || !message.granted) return;
  if (voter === undefined || voter.mayHaveVotedFor(candidate, message.term)) return;
  const { term, votedFor } = voter.disk.hard;
  const explanation =
    `${candidate} received the vote of ${voter.node} in term ${message.term}, but the disk of ` +
    `${voter.node} holds term ${term} with a vote for ${votedFor ?? nobody}`;
  report('vote-kept', [voter.node, candidate], explanation);
}

/**
 * SAFETY (Raft §5.2, Figure 2): a candidate's own vote is durable before it requests votes.
 * Otherwise it could win the term, forget that, and vote for another candidate in the same term.
 */
export function checkOwnVoteOnDisk(
  report: ViolationCallback,
  candidate: NodeStateMirror | undefined,
  message: RequestVote,
): void {
  if (message.preVote || candidate === undefined) return;
  const { node, disk } = candidate;
  if (candidate.mayHaveVotedFor(node, message.term)) return;
  const { term, votedFor } = disk.hard;
  const explanation =
    `${node} requested votes in term ${message.term}, but its disk holds term ${term} with a ` +
    `vote for ${votedFor ?? nobody}`;
  report('vote-kept', [node], explanation);
}

/** Implements the up-to-date rule of §5.4.1 independently, as the node's rule may be buggy. */
export function isCandidateLogUpToDate(candidate: LogPosition, voter: LogPosition): boolean {
  if (candidate.term !== voter.term) return candidate.term > voter.term;
  return candidate.index >= voter.index;
}

/**
 * Checks that a vote goes only to a candidate whose log is at least as up to date (Raft §5.4.1).
 *
 * @param before - the end of the voter's log before the step
 * @param voter - the state after the step, which may include entries from the term's winner
 */
export function checkVoteForUpToDateLog(
  report: ViolationCallback,
  before: LogPosition,
  { node, log }: NodeStateMirror,
  inputs: readonly RaftCoreInput[],
  ready: Ready,
): void {
  for (const input of inputs) {
    if (input.type !== 'message' || input.message.type !== 'request-vote') continue;
    const { preVote, term, lastLog } = input.message;
    if (
      preVote ||
      isCandidateLogUpToDate(lastLog, before) ||
      isCandidateLogUpToDate(lastLog, log.lastPosition)
    )
      continue;
    const isGranted = [...ready.messagesAfterSync, ...ready.messages].some(
      ({ to, message }) =>
        to === input.from &&
        message.type === 'vote-response' &&
        !message.preVote &&
        message.granted &&
        message.term === term,
    );
    if (!isGranted) continue;
    const explanation =
      `${node} voted in term ${term} for ${input.from}, whose log ends with ${formatPosition(lastLog)}, ` +
      `though its own ends with ${formatPosition(before)}`;
    report('vote-for-complete-log', [input.from, node], explanation);
  }
}
