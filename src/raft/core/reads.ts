import { defined } from '../../lib/assert.ts';
import { renewLease, startHeartbeatRound, leaderLeaseEndNs } from './lease.ts';
import {
  currentConfiguration,
  type CoreState,
  type PendingReadIndexRequest,
  refuseReadsById,
  refuseRead,
  queueMessageBeforeSync,
  type WaitingRead,
} from './state.ts';
import { isTransferringLeadership } from './transfer.ts';
import type {
  RaftCoreInput,
  LogIndex,
  NodeId,
  ReadIndexRequest,
  ReadIndexResponse,
  RequestId,
} from './types.ts';

/** Queues a read from a local client. A follower gets the read index from the leader. */
export function onRead(
  state: CoreState,
  { id, lease }: Extract<RaftCoreInput, { type: 'read' }>,
): void {
  const read: WaitingRead = { id, from: undefined, isLease: lease === true };
  if (state.leader === undefined) refuseRead(state, read);
  else state.waitingReads.push(read);
}

/** Handles a follower's ReadIndex request, which may reach a node that is not the leader. */
export function onReadIndex(
  state: CoreState,
  from: NodeId,
  { ask, lease }: ReadIndexRequest,
): void {
  const read: WaitingRead = { id: ask, from, isLease: lease };
  if (state.role === 'leader') state.waitingReads.push(read);
  else refuseRead(state, read);
}

/** Serves waiting reads by lease or starts a round for them, once the commit index is updated. */
export function processWaitingReads(state: CoreState): void {
  if (state.waitingReads.length > 0) {
    const mayConfirm = state.rules.mayStartReadRound({
      currentTerm: state.hard.term,
      committedTerm: state.log.termAt(state.commitIndex),
    });
    if (mayConfirm) {
      serveByLease(state);
      startReadIndexRound(state);
    }
  }
  renewLease(state);
}

/**
 * SAFETY (thesis §6.4.1): the reads arrived before this step read the clock. No other node was
 * leader at that time, so every write acknowledged before then is committed on this node.
 */
function serveByLease(state: CoreState): void {
  if (!state.waitingReads.some(({ isLease }) => isLease)) return;
  state.leaseWantedNs = state.nowNs;
  const leaseEndNs = leaderLeaseEndNs(state);
  const isHeld = state.rules.holdsLease({
    nowNs: state.nowNs,
    leaseEndNs,
    isHandingOver: isTransferringLeadership(state),
  });
  if (!isHeld) return;
  const { waitingReads, commitIndex } = state;
  state.waitingReads = waitingReads.filter(({ isLease }) => !isLease);
  for (const read of waitingReads) {
    if (read.isLease) confirmRead(state, read, commitIndex, leaseEndNs);
  }
}

/**
 * SAFETY (thesis §6.4): the read index is recorded *before* its confirming round is sent. A read
 * that arrives later waits for a later round.
 */
function startReadIndexRound(state: CoreState): void {
  if (state.waitingReads.length === 0) return;
  startHeartbeatRound(state);
  state.rounds.push({
    round: state.round,
    readIndex: state.commitIndex,
    reads: state.waitingReads,
  });
  state.waitingReads = [];
}

export function confirmReads(state: CoreState): void {
  while (state.rounds.length > 0) {
    const oldest = defined(state.rounds[0], 'a read round must be pending');
    const isConfirmed = state.rules.isReadConfirmed({
      configuration: currentConfiguration(state),
      round: oldest.round,
      acknowledgedRound: (voter) =>
        voter === state.config.id
          ? state.round
          : (state.progress.get(voter)?.acknowledgedRound ?? 0),
    });
    if (!isConfirmed) return;
    state.rounds.shift();
    for (const read of oldest.reads) confirmRead(state, read, oldest.readIndex);
  }
}

function confirmRead(
  state: CoreState,
  { id, from }: WaitingRead,
  readIndex: LogIndex,
  leaseEndNs?: number,
): void {
  const lease = leaseEndNs !== undefined;
  if (from !== undefined) {
    const { term } = state.hard;
    return queueMessageBeforeSync(state, from, {
      type: 'read-index-response',
      term,
      ask: id,
      readIndex,
      lease,
    });
  }
  state.out.reads.push({ id, readIndex, ...(lease ? { leaseEndNs } : {}) });
}

/**
 * Sends one ReadIndex request for all waiting reads at the end of a follower step. Reads that
 * arrive while a request is in flight share the next one.
 */
export function requestReadIndex(state: CoreState): void {
  if (state.waitingReads.length === 0 && state.readIndexRequests.length === 0) return;
  expireReadIndexRequests(state);
  const { leader, waitingReads } = state;
  if (leader === undefined) return;
  for (const isLease of [false, true]) {
    const last = state.readIndexRequests.findLast((ask) => ask.isLease === isLease);
    const isInFlight = last !== undefined && state.nowNs < requestRetryDeadlineNs(state, last);
    const waiting = waitingReads.filter((read) => read.isLease === isLease);
    if (isInFlight || (waiting.length === 0 && last === undefined)) continue;
    state.waitingReads = state.waitingReads.filter((read) => read.isLease !== isLease);
    sendReadIndexRequest(state, leader, { isLease, ids: waiting.map(({ id }) => id) });
  }
}

/** A request id is never resent. The response to a later request also resolves the earlier ones. */
function sendReadIndexRequest(
  state: CoreState,
  leader: NodeId,
  { isLease, ids }: { readonly isLease: boolean; readonly ids: readonly RequestId[] },
): void {
  const { term } = state.hard;
  state.lastReadRequestId += 1;
  const ask = state.lastReadRequestId;
  state.readIndexRequests.push({ ask, isLease, sentNs: state.nowNs, ids });
  queueMessageBeforeSync(state, leader, { type: 'read-index', term, ask, lease: isLease });
}

/** Rejects the reads whose ReadIndex request has been unanswered for an election timeout. */
function expireReadIndexRequests(state: CoreState): void {
  const { readIndexRequests, nowNs, config } = state;
  const isExpired = ({ sentNs }: PendingReadIndexRequest): boolean =>
    nowNs - sentNs >= config.electionTimeout.minNs;
  if (!readIndexRequests.some(isExpired)) return;
  state.readIndexRequests = readIndexRequests.filter((ask) => !isExpired(ask));
  for (const { ids } of readIndexRequests.filter(isExpired)) refuseReadsById(state, ids);
}

/** Returns the time at which to retry a ReadIndex request, or Infinity if none is pending. */
export function readIndexRetryDeadlineNs(state: CoreState): number {
  let earliest = Infinity;
  for (const isLease of [false, true]) {
    const last = state.readIndexRequests.findLast((ask) => ask.isLease === isLease);
    if (last !== undefined) earliest = Math.min(earliest, requestRetryDeadlineNs(state, last));
  }
  return earliest;
}

function requestRetryDeadlineNs(state: CoreState, { sentNs }: PendingReadIndexRequest): number {
  return sentNs + state.config.heartbeatIntervalNs;
}

/**
 * Handles a ReadIndex response of the current term. SAFETY (thesis §6.4): the read index covers
 * every write acknowledged before the leader received the request. It is therefore valid for the
 * reads of this request and of all earlier unanswered ones.
 */
export function onReadIndexResponse(
  state: CoreState,
  from: NodeId,
  { ask, readIndex }: ReadIndexResponse,
): void {
  const request = state.readIndexRequests.find((one) => one.ask === ask);
  if (request === undefined || state.leader !== from) return;
  const isAnswered = (one: PendingReadIndexRequest): boolean =>
    one.isLease === request.isLease && one.ask <= ask;
  const ids = state.readIndexRequests.filter(isAnswered).flatMap((one) => one.ids);
  state.readIndexRequests = state.readIndexRequests.filter((one) => !isAnswered(one));
  if (readIndex === undefined) return refuseReadsById(state, ids);
  // The read index is a commit index of the leader, so reads need not wait for the next append.
  state.commitIndex = state.rules.followerCommitIndex({
    commitIndex: state.commitIndex,
    leaderCommit: readIndex,
    verified: state.verified,
  });
  for (const id of ids) state.out.reads.push({ id, readIndex });
}
