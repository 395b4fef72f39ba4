import { isVoter } from './configuration.ts';
import { becomeLeader } from './leader.ts';
import { mayStartElection } from './membership.ts';
import {
  becomeFollower,
  currentConfiguration,
  type CoreState,
  limitTermJump,
  otherVoters,
  refuseReads,
  resetElectionTimer,
  queueMessageBeforeSync,
  sendAfterSync,
  setHardState,
} from './state.ts';
import { type NodeId, type RequestVote, toTerm, type VoteResponse } from './types.ts';

/** Starts an election, unless the node is a learner or knows that it has been removed (§6). */
export function onElectionTimeout(state: CoreState): void {
  if (!mayStartElection(state)) {
    becomeFollower(state, state.hard.term, undefined);
    return resetElectionTimer(state);
  }
  if (state.config.preVote) startPreVote(state);
  else startElection(state, { isTransfer: false });
}

/** Starts an election at once, without PreVote, for a leadership transfer (thesis §3.10). */
export function onTimeoutNow(state: CoreState, from: NodeId): void {
  // The message is stale if this node no longer follows the sender.
  if (state.role !== 'follower' || state.leader !== from) return;
  if (!isVoter(currentConfiguration(state), state.config.id)) return;
  startElection(state, { isTransfer: true });
}

/** Polls the voters on whether this node could win an election (thesis §9.6). */
function startPreVote(state: CoreState): void {
  refuseReads(state);
  state.role = 'pre-candidate';
  state.leader = undefined;
  state.votes = new Set([state.config.id]);
  state.owesAcknowledgement = false;
  resetElectionTimer(state);
  if (isElected(state)) return startElection(state, { isTransfer: false });
  requestVotes(state);
}

/** Increments the term, votes for this node and sends RequestVote to all voters (§5.2). */
function startElection(state: CoreState, { isTransfer }: { readonly isTransfer: boolean }): void {
  refuseReads(state);
  setHardState(state, { term: toTerm(state.hard.term + 1), votedFor: state.config.id });
  state.role = 'candidate';
  state.leader = undefined;
  state.owesAcknowledgement = false;
  state.isTransferElection = isTransfer;
  state.votes = new Set([state.config.id]);
  resetElectionTimer(state);
  if (isElected(state)) return becomeLeader(state);
  requestVotes(state);
}

/** Sends RequestVote to every voter that has not yet granted its vote (§5.2). */
export function requestVotes(state: CoreState): void {
  state.votesRequestedNs = state.nowNs;
  const preVote = state.role === 'pre-candidate';
  const at = preVote ? toTerm(state.hard.term + 1) : state.hard.term;
  for (const peer of otherVoters(state)) {
    if (state.votes.has(peer)) continue;
    const message: RequestVote = {
      type: 'request-vote',
      preVote,
      term: at,
      lastLog: state.log.last,
      ...(!preVote && state.isTransferElection ? { transfer: true } : {}),
    };
    if (preVote) queueMessageBeforeSync(state, peer, message);
    // SAFETY (Raft §5.2): the candidate's own vote must be durable before any peer can respond.
    else sendAfterSync(state, peer, message);
  }
}

/** Returns the time at which a candidate retries unanswered vote requests (§5.1). */
export function voteRetryDeadlineNs(state: CoreState): number {
  const isAsking = state.role === 'pre-candidate' || state.role === 'candidate';
  return isAsking ? state.votesRequestedNs + state.config.heartbeatIntervalNs : Infinity;
}

/** The caller has already handled requests from older terms. */
export function onRequestVote(state: CoreState, from: NodeId, message: RequestVote): void {
  if (isDisruptiveRequest(state, message)) return refuseVote(state, from, message);
  if (message.preVote) {
    // Granting a pre-vote does not change the term, the vote or the election timer.
    const granted = state.rules.mayGrantPreVote({
      ownTerm: state.hard.term,
      ownLog: state.log.last,
      candidateTerm: message.term,
      candidateLog: message.lastLog,
    });
    if (!granted) return refuseVote(state, from, message);
    return queueMessageBeforeSync(state, from, {
      type: 'vote-response',
      preVote: true,
      term: message.term,
      granted: true,
    });
  }
  if (limitTermJump(state, message.term)) return;
  if (message.term > state.hard.term) becomeFollower(state, message.term, undefined);
  const granted = state.rules.mayGrantVote({
    own: state.hard,
    ownLog: state.log.last,
    candidate: from,
    candidateTerm: message.term,
    candidateLog: message.lastLog,
  });
  if (!granted) return refuseVote(state, from, message);
  setHardState(state, { term: state.hard.term, votedFor: from });
  resetElectionTimer(state);
  // SAFETY (Raft §5.2, Figure 2): the term and the vote must be durable before the response is
  // sent.
  sendAfterSync(state, from, {
    type: 'vote-response',
    preVote: false,
    term: state.hard.term,
    granted: true,
  });
}

/** Rejects a vote request. The response also informs a stale candidate of the current term. */
export function refuseVote(state: CoreState, from: NodeId, message: RequestVote): void {
  sendAfterSync(state, from, {
    type: 'vote-response',
    preVote: message.preVote,
    term: state.hard.term,
    granted: false,
  });
}

/** The caller has already handled responses from older terms and rejections from newer terms. */
export function onVoteResponse(state: CoreState, from: NodeId, message: VoteResponse): void {
  if (!message.granted) return;
  if (message.preVote) {
    if (state.role !== 'pre-candidate' || message.term !== state.hard.term + 1) return;
    state.votes.add(from);
    if (isElected(state)) startElection(state, { isTransfer: false });
    return;
  }
  if (state.role !== 'candidate' || message.term !== state.hard.term) return;
  state.votes.add(from);
  if (isElected(state)) becomeLeader(state);
}

function isElected(state: CoreState): boolean {
  return state.rules.isElected({
    configuration: currentConfiguration(state),
    hasVote: (voter) => state.votes.has(voter),
  });
}

function isDisruptiveRequest(state: CoreState, message: RequestVote): boolean {
  if (!state.config.checkQuorum) return false;
  return state.rules.rejectsDisruptiveVote({
    isTransfer: message.transfer === true && !message.preVote,
    nowNs: state.nowNs,
    // A leader always counts as in contact with itself; CheckQuorum deposes it if it loses its
    // quorum.
    leaderHeardNs: state.role === 'leader' ? state.nowNs : state.leaderHeardNs,
    electionTimeoutNsMin: state.config.electionTimeout.minNs,
  });
}
