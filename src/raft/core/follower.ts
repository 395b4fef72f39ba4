import { assert } from '../../lib/assert.ts';
import { voteRefusalPeriodNs } from './lease.ts';
import {
  appendToLocalLog,
  becomeFollower,
  type CoreState,
  resetElectionTimer,
  queueMessageBeforeSync,
  truncateLog,
} from './state.ts';
import {
  type AppendEntries,
  type LogIndex,
  type LogPosition,
  logIndex,
  type NodeId,
  type Term,
} from './types.ts';

/** Handles AppendEntries of the current term or a newer one (§5.3). */
export function onAppendEntries(state: CoreState, from: NodeId, message: AppendEntries): void {
  // Two leaders in one term are impossible (§5.2) unless a defect is planted. In that case this
  // node keeps running, so that clients can observe the damage.
  if (state.role === 'leader' && message.term === state.hard.term) return;
  recordLeaderContact(state, message.term, from);
  const { log, rules } = state;
  const conflict = findCommittedConflict(state, message);
  if (conflict !== undefined) {
    const reason = `entry ${conflict} conflicts with the committed entry on this node`;
    state.out.rejected.push({ from, reason });
    return;
  }
  if (message.prev.index < log.base.index) {
    // Entries before the base are committed and therefore match, so the message adds nothing.
    return sendAppendAck(state, from, message.round);
  }
  if (!rules.logMatches(message.prev, log.termAt(message.prev.index))) {
    return queueMessageBeforeSync(state, from, {
      type: 'append-response',
      term: state.hard.term,
      round: message.round,
      result: {
        success: false,
        prevIndex: message.prev.index,
        hint: log.lastPossibleMatch(message.prev),
      },
      patienceNs: voteRefusalPeriodNs(state.config),
    });
  }
  storeEntries(state, message);
  const last = logIndex(message.prev.index + message.entries.length);
  if (last > state.verified) state.verified = last;
  state.commitIndex = rules.followerCommitIndex({
    commitIndex: state.commitIndex,
    leaderCommit: message.leaderCommit,
    verified: last,
  });
  const isAcknowledged = acknowledgeableIndex(state) >= last;
  if (!isAcknowledged) state.owesAcknowledgement = true;
  // A heartbeat or a new round is acknowledged at once, so that a slow disk cannot depose the
  // leader. Entries are acknowledged only after fsync.
  const isHeartbeat = message.entries.length === 0;
  if (isAcknowledged || isHeartbeat || message.round > state.answeredRound) {
    sendAppendAck(state, from, message.round);
  }
}

/**
 * Returns the first index at which the message contradicts a committed entry. SAFETY (Raft §5.4.3):
 * every later leader has all committed entries, so one of the two nodes is faulty. The message is
 * neither stored nor answered, since a response would cause an endless retry loop.
 */
function findCommittedConflict(
  { log, commitIndex }: CoreState,
  message: AppendEntries,
): LogIndex | undefined {
  const differs = ({ index, term: at }: LogPosition): boolean => {
    const own = index > commitIndex ? undefined : log.termAt(index);
    return own !== undefined && own !== at;
  };
  if (message.prev.index > commitIndex) return undefined;
  if (differs(message.prev)) return message.prev.index;
  return message.entries.find(differs)?.index;
}

/** Records contact with the leader of a term and resets the election timer (§5.2). */
export function recordLeaderContact(state: CoreState, at: Term, leader: NodeId): void {
  becomeFollower(state, at, leader);
  // A vote refusal period promised before a restart may still extend into the future.
  state.leaderHeardNs = Math.max(state.leaderHeardNs, state.nowNs);
  resetElectionTimer(state);
}

function storeEntries(state: CoreState, message: AppendEntries): void {
  const { log } = state;
  for (const [offset, entry] of message.entries.entries()) {
    assert(
      entry.index === message.prev.index + 1 + offset,
      'appended entries must have consecutive indexes',
    );
    const own = log.termAt(entry.index);
    if (own !== undefined && !state.rules.mustTruncate(own, entry.term)) continue;
    if (own !== undefined) {
      truncateLog(state, entry.index);
      state.durable = logIndex(Math.min(state.durable, entry.index - 1));
      state.verified = logIndex(Math.min(state.verified, entry.index - 1));
      for (const write of state.writes) {
        write.lastIndex = logIndex(Math.min(write.lastIndex, entry.index - 1));
      }
      // Conflicting entries that this step has already queued for the disk are dropped too.
      state.out.entries = state.out.entries.filter((kept) => kept.index < entry.index);
    }
    appendToLocalLog(state, message.entries.slice(offset));
    return;
  }
}

/** Sends the acknowledgement that was waiting for entries to become durable. */
export function sendDeferredAppendAck(state: CoreState): void {
  if (!state.owesAcknowledgement || state.leader === undefined) return;
  if (state.durable >= state.verified) state.owesAcknowledgement = false;
  sendAppendAck(state, state.leader, state.answeredRound);
}

/**
 * The acknowledgement may be sent before the term is durable. SAFETY: after a crash this node may
 * return to an older term, but the response stays true. The acknowledged entries are on disk, and
 * an entry of this term is written only after the term itself. A quorum of durable votes elected
 * this leader (§5.2), so a leader of an older term cannot reach a quorum, with or without this
 * node.
 */
export function sendAppendAck(state: CoreState, leader: NodeId, round: number): void {
  if (round > state.answeredRound) state.answeredRound = round;
  queueMessageBeforeSync(state, leader, {
    type: 'append-response',
    term: state.hard.term,
    round: state.answeredRound,
    result: { success: true, matchIndex: acknowledgeableIndex(state) },
    patienceNs: voteRefusalPeriodNs(state.config),
  });
}

function acknowledgeableIndex(state: CoreState): LogIndex {
  return state.rules.acknowledgedIndex({ verified: state.verified, durable: state.durable });
}
