import type { RaftCoreInput, Ready } from '../../raft/core/types.ts';
import type { CoverageCounts } from './names.ts';
import type { NodeCoverageState } from './node-state.ts';

/**
 * Counts read index requests, their responses and lease reads.
 *
 * @returns the number of new reads that a leader must confirm with a quorum round
 */
export function countReadIndexEvents(
  counts: CoverageCounts,
  inputs: readonly RaftCoreInput[],
  ready: Ready,
): number {
  const { role, reads, messages, commitIndex } = ready;
  let taken = 0;
  let wantLease = 0;
  let proved = 0;
  for (const input of inputs) {
    if (input.type === 'read') {
      taken += 1;
      if (input.lease === true) wantLease += 1;
    } else if (input.type === 'message') {
      const { message } = input;
      if (message.type === 'read-index') {
        taken += 1;
        if (message.lease) wantLease += 1;
      } else if (message.type === 'append-entries') proved = Math.max(proved, message.leaderCommit);
    }
  }
  if (role !== 'leader' && reads.length > 0) {
    counts['follower-read-served'] += reads.length;
    if (reads.length > 1) counts['read-index-batched'] += 1;
    if (ready.committed.length > 0 && proved < commitIndex) counts['follower-read-committed'] += 1;
  }
  let byLease = reads.filter(({ leaseEndNs }) => leaseEndNs !== undefined).length;
  counts['lease-read-served'] += byLease;
  for (const { message } of messages) {
    if (message.type === 'read-index') counts['read-index-asked'] += 1;
    if (message.type !== 'read-index-response') continue;
    if (message.readIndex === undefined) counts['read-index-refused'] += 1;
    if (!message.lease) continue;
    byLease += 1;
    counts['lease-read-at-follower'] += 1;
  }
  if (role === 'leader' && wantLease > byLease) {
    const isGivenUp = ready.transferee !== undefined;
    counts[isGivenUp ? 'lease-given-up' : 'lease-lapsed-fell-back'] += 1;
  }
  return taken - byLease;
}

/** Counts the outcomes and side effects of leadership transfers. */
export function countLeaderTransfers(
  counts: CoverageCounts,
  seen: NodeCoverageState,
  inputs: readonly RaftCoreInput[],
  ready: Ready,
): void {
  const { transfers, transferee, refused, messagesAfterSync } = ready;
  for (const end of transfers) {
    if (end.type === 'done') counts['transfer-completed'] += end.leader === seen.node ? 0 : 1;
    else counts[seen.transferee === undefined ? 'transfer-refused' : 'transfer-aborted'] += 1;
  }
  if (transferee !== undefined) counts['refused-while-transferring'] += refused.length;
  const hasTimeoutNow = inputs.some(
    (input) => input.type === 'message' && input.message.type === 'timeout-now',
  );
  const isCandidate = messagesAfterSync.some(
    ({ message }) => message.type === 'request-vote' && message.transfer === true,
  );
  if (isCandidate) seen.transferTerm = ready.term;
  else if (hasTimeoutNow) counts['timeout-now-late'] += 1;
}
