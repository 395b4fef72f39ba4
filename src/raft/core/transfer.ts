import { isVoter } from './configuration.ts';
import {
  currentConfiguration,
  type CoreState,
  otherVoters,
  queueMessageBeforeSync,
  type LeadershipTransfer,
} from './state.ts';
import type { RaftCoreInput, NodeId, TransferOutcome } from './types.ts';

/** Starts a leadership transfer (thesis §3.10). */
export function startLeadershipTransfer(
  state: CoreState,
  { id, to: requestedTarget }: Extract<RaftCoreInput, { type: 'transfer' }>,
): void {
  const refuse = (why: string): void => {
    state.out.transfers.push({ id, type: 'refused', why });
  };
  if (state.role !== 'leader') return refuse('this node is not the leader');
  const to = requestedTarget ?? mostUpToDateVoter(state);
  if (to === undefined) return refuse('no other voter is responding to the leader');
  if (to === state.config.id) {
    return void state.out.transfers.push({ id, type: 'done', leader: to });
  }
  if (!isVoter(currentConfiguration(state), to)) return refuse(`${to} is not a voter`);
  if (state.transfer !== undefined) return refuse('another leadership transfer is in progress');
  state.transfer = {
    id,
    to,
    term: state.hard.term,
    deadlineNs: state.nowNs + state.config.electionTimeout.minNs,
    timeoutNowSent: false,
  };
}

/** Returns the recently seen voter with the highest match index; ties go to the latest contact. */
function mostUpToDateVoter(state: CoreState): NodeId | undefined {
  const sinceNs = state.nowNs - state.config.electionTimeout.minNs;
  return otherVoters(state)
    .flatMap((voter) => state.progress.get(voter) ?? [])
    .filter(({ heardNs }) => heardNs > sinceNs)
    .toSorted((a, b) => b.matchIndex - a.matchIndex || b.heardNs - a.heardNs)[0]?.peer;
}

/** Transfers leadership on removal, which saves an election timeout (thesis §3.10, §4.2.2). */
export function transferOnOwnRemoval(state: CoreState): void {
  const to = mostUpToDateVoter(state);
  const match = to === undefined ? undefined : state.progress.get(to)?.matchIndex;
  if (to === undefined || match !== state.log.lastIndex) return;
  sendTimeoutNow(state, to);
}

/** Advances the transfer at the end of each step, in any role, until it has an outcome. */
export function advanceTransfer(state: CoreState): void {
  const { transfer } = state;
  if (transfer === undefined) return;
  const end = transferOutcome(state, transfer);
  if (end !== undefined) {
    state.transfer = undefined;
    state.out.transfers.push(end);
    return;
  }
  if (state.role !== 'leader' || transfer.timeoutNowSent) return;
  const match = state.progress.get(transfer.to)?.matchIndex;
  if (match !== state.log.lastIndex) return;
  transfer.timeoutNowSent = true;
  sendTimeoutNow(state, transfer.to);
}

/**
 * SAFETY (thesis §3.10, §6.4.1): the lease is void for the rest of this term. The target may
 * receive TimeoutNow late, and its election bypasses the vote refusal period.
 */
function sendTimeoutNow(state: CoreState, to: NodeId): void {
  state.handedOverTerm = state.hard.term;
  queueMessageBeforeSync(state, to, { type: 'timeout-now', term: state.hard.term });
}

/** Returns the outcome of the transfer, or undefined while it is in progress. */
function transferOutcome(
  state: CoreState,
  { id, to, term, deadlineNs, timeoutNowSent }: LeadershipTransfer,
): TransferOutcome | undefined {
  const { leader } = state;
  const leads = state.role === 'leader' && state.hard.term === term;
  if (!leads && leader === to) return { id, type: 'done', leader };
  if (!leads && leader !== undefined) return { id, type: 'refused', why: `${leader} was elected` };
  if (leads && !isVoter(currentConfiguration(state), to)) {
    return { id, type: 'refused', why: `${to} is no longer a voter` };
  }
  if (state.nowNs < deadlineNs) return undefined;
  if (timeoutNowSent)
    return {
      id,
      type: 'unknown',
      why: `${to} received a request to start an election, but has not become leader`,
    };
  const why = leads
    ? `${to} did not catch up with the log before the transfer timed out`
    : 'this node is no longer the leader';
  return { id, type: 'refused', why };
}

/** Whether a transfer is running or TimeoutNow was sent in this term. Either voids the lease. */
export function isTransferringLeadership(state: CoreState): boolean {
  return state.transfer !== undefined || state.handedOverTerm === state.hard.term;
}
