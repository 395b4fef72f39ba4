import type { CoreConfig } from './core-config.ts';
import type { SeededRandomGenerator } from '../../lib/prng.ts';
import { allVoters } from './configuration.ts';
import type { ConfigurationHistory } from './configurations.ts';
import type { RaftLog } from './log.ts';
import type { RaftSafetyRules } from './rules.ts';
import {
  type MembershipRequestOutcome,
  type ConfirmedRead,
  type Entry,
  type EntryKind,
  type Envelope,
  type HardState,
  type InstallSnapshot,
  type LogCompactionOrReset,
  logIndex,
  type LogIndex,
  type LogPosition,
  type Message,
  type NodeId,
  type CommitConflictRejection,
  type RequestId,
  type Role,
  type Term,
  toTerm,
  type TransferOutcome,
  type Configuration,
} from './types.ts';

/** The leader's replication state for one follower (Figure 2). */
export interface FollowerProgress {
  readonly peer: NodeId;
  nextIndex: LogIndex;
  matchIndex: LogIndex;
  /**
   * `probe`: the match index is unknown, so one append is sent at a time. `replicate`: appends are
   * pipelined. `snapshot`: the needed entries were compacted, so a snapshot and heartbeats are sent
   * (§7).
   */
  mode: 'probe' | 'replicate' | 'snapshot';
  /** In `probe` mode, whether a probe is awaiting its response. */
  probeSent: boolean;
  /** The round of the latest probe. Responses to earlier rounds are stale. */
  probeRound: number;
  /** The last index of each non-empty append in flight, oldest first. */
  readonly inflight: LogIndex[];
  /** The newest heartbeat round that the follower has acknowledged. */
  acknowledgedRound: number;
  /** The vote refusal period that the follower reported in that round, or 0 if it reported none. */
  patienceNs: number;
  sentRound: number;
  heardNs: number;
  sentNs: number;
  /** The time at which the follower's removal was committed, if it was removed. */
  removedNs: number | undefined;
}

export interface HeartbeatRoundStart {
  readonly round: number;
  readonly openedNs: number;
}

/**
 * A membership change that has not yet changed the voters. New members catch up as learners (thesis
 * §4.2.1), and then the leader checks that the new voters are alive.
 */
export interface PlannedMembershipChange {
  readonly id: RequestId;
  /** The voters of C_new. */
  readonly voters: readonly NodeId[];
  readonly addresses: ReadonlyMap<NodeId, string>;
  /** The time by which the learners must have caught up. */
  readonly deadlineNs: number;
  /** The current catch-up round, counted from 1. */
  round: number;
  roundStartNs: number;
  /** The catch-up round ends when all new members have this index. */
  targetIndex: LogIndex;
  /** The heartbeat round, started after catch-up, that a majority of C_new must acknowledge. */
  livenessCheck: HeartbeatRoundStart | undefined;
}

/** A pending read from a local client or, if `from` is set, from a follower. */
export interface WaitingRead {
  readonly id: RequestId;
  readonly from: NodeId | undefined;
  readonly isLease: boolean;
}

/** Reads that wait for a quorum to acknowledge `round`. */
export interface ReadRound {
  readonly round: number;
  readonly readIndex: LogIndex;
  readonly reads: readonly WaitingRead[];
}

/** A follower's pending ReadIndex request and the reads that wait for it. */
export interface PendingReadIndexRequest {
  readonly ask: number;
  readonly isLease: boolean;
  readonly sentNs: number;
  readonly ids: readonly RequestId[];
}

/** A leadership transfer in progress. It ends when a leader is known or the deadline passes. */
export interface LeadershipTransfer {
  readonly id: RequestId;
  readonly to: NodeId;
  readonly term: Term;
  readonly deadlineNs: number;
  /** Whether the target has caught up and was sent TimeoutNow. */
  timeoutNowSent: boolean;
}

/** The outputs that a step collects for its Ready. */
export interface PendingStepOutputs {
  hardStateChanged: boolean;
  entries: Entry[];
  logChange: LogCompactionOrReset['type'] | undefined;
  installed: LogPosition | undefined;
  chunks: { readonly from: NodeId; readonly chunk: InstallSnapshot }[];
  messages: Envelope[];
  messagesAfterSync: Envelope[];
  accepted: (LogPosition & { readonly id: RequestId })[];
  refused: RequestId[];
  reads: ConfirmedRead[];
  refusedReads: RequestId[];
  transfers: TransferOutcome[];
  changes: MembershipRequestOutcome[];
  rejected: CommitConflictRejection[];
}

/** The state of the Raft core. It changes only within a step. */
export interface CoreState {
  readonly config: CoreConfig;
  readonly rules: RaftSafetyRules;
  readonly random: SeededRandomGenerator;
  readonly log: RaftLog;
  readonly configurations: ConfigurationHistory;
  nowNs: number;
  hard: HardState;
  role: Role;
  leader: NodeId | undefined;
  commitIndex: LogIndex;
  /** The last index that was passed to the driver to be applied. */
  lastDeliveredIndex: LogIndex;
  /** The last index that is durable on this node's disk. */
  durable: LogIndex;
  /** Writes in flight, oldest first. Truncating the log lowers their `lastIndex`. */
  readonly writes: { readonly number: number; lastIndex: LogIndex }[];
  lastWrite: number;
  /** Follower: the last index known to match the current leader's log. */
  verified: LogIndex;
  /** Follower: whether verified entries are waiting for fsync before they are acknowledged. */
  owesAcknowledgement: boolean;
  /** Follower: the newest heartbeat round of the current leader that was acknowledged. */
  answeredRound: number;
  electionDeadlineNs: number;
  /**
   * Votes are rejected until a minimum election timeout after this time, which may be in the future
   * after a restart.
   */
  leaderHeardNs: number;
  /** Candidate: the nodes that granted their vote. */
  votes: Set<NodeId>;
  /** Candidate: the time of the last vote requests. */
  votesRequestedNs: number;
  /** Leader: the progress of every other member, and of recently removed members. */
  progress: Map<NodeId, FollowerProgress>;
  /** Leader: the configuration that `progress` reflects. */
  trackedConfiguration: Configuration | undefined;
  /** Leader: whether `progress` includes removed members. */
  hasRemovedMembers: boolean;
  plannedChange: PlannedMembershipChange | undefined;
  /** Leader: no message is sent until this index is durable locally. */
  silentUntil: LogIndex;
  /** Leader: the latest time at which a quorum, including this node, was in contact. */
  quorumHeardNs: number;
  /** The heartbeat round number. It is never reused within one incarnation (etcd#20418). */
  round: number;
  /** The newest round that must be sent to every follower because reads or a lease wait for it. */
  wantedRound: number;
  /** The start times of this leader's recent rounds, oldest first. */
  roundTimes: HeartbeatRoundStart[];
  /** The time of the last lease read. The lease is renewed for an election timeout after it. */
  leaseWantedNs: number;
  /** Reads that are not yet part of a heartbeat round or a ReadIndex request. */
  waitingReads: WaitingRead[];
  rounds: ReadRound[];
  /** Follower: pending ReadIndex requests, oldest first. */
  readIndexRequests: PendingReadIndexRequest[];
  lastReadRequestId: number;
  transfer: LeadershipTransfer | undefined;
  /** The last term in which this node sent TimeoutNow. */
  handedOverTerm: Term | undefined;
  /** Candidate: whether a leadership transfer started this election (thesis §3.10). */
  isTransferElection: boolean;
  readonly out: PendingStepOutputs;
}

export function emptyOutbox(): PendingStepOutputs {
  return {
    hardStateChanged: false,
    entries: [],
    logChange: undefined,
    installed: undefined,
    chunks: [],
    messages: [],
    messagesAfterSync: [],
    accepted: [],
    refused: [],
    reads: [],
    refusedReads: [],
    transfers: [],
    changes: [],
    rejected: [],
  };
}

/** Resets the outbox for the next step. Empty lists were never handed out, so they are reused. */
export function resetOutbox(out: PendingStepOutputs): void {
  out.hardStateChanged = false;
  if (out.entries.length > 0) out.entries = [];
  out.logChange = undefined;
  out.installed = undefined;
  if (out.chunks.length > 0) out.chunks = [];
  if (out.messages.length > 0) out.messages = [];
  if (out.messagesAfterSync.length > 0) out.messagesAfterSync = [];
  if (out.accepted.length > 0) out.accepted = [];
  if (out.refused.length > 0) out.refused = [];
  if (out.reads.length > 0) out.reads = [];
  if (out.refusedReads.length > 0) out.refusedReads = [];
  if (out.transfers.length > 0) out.transfers = [];
  if (out.changes.length > 0) out.changes = [];
  if (out.rejected.length > 0) out.rejected = [];
}

/**
 * A shared empty list for Ready fields, so that the outbox can reuse its own. It is not frozen,
 * because V8 deoptimizes loops that occasionally see a frozen array.
 */
export const EMPTY_LIST: readonly never[] = [];

export function listOrSharedEmpty<T>(list: readonly T[]): readonly T[] {
  return list.length === 0 ? EMPTY_LIST : list;
}

export function currentConfiguration(state: CoreState): Configuration {
  return state.rules.configurationInForce(state.configurations, state.commitIndex);
}

export function otherVoters(state: CoreState): readonly NodeId[] {
  return allVoters(currentConfiguration(state)).filter((voter) => voter !== state.config.id);
}

/** All appends go through this function, so that configuration entries take effect immediately. */
export function appendToLocalLog(state: CoreState, entries: readonly Entry[]): void {
  state.log.append(entries);
  state.configurations.onAppended(entries);
  for (const entry of entries) state.out.entries.push(entry);
}

export function appendAsLeader(
  state: CoreState,
  what: { readonly kind: EntryKind; readonly data: Uint8Array; readonly client?: Entry['client'] },
): Entry {
  const entry: Entry = {
    index: logIndex(state.log.lastIndex + 1),
    term: state.hard.term,
    kind: what.kind,
    data: what.data,
    ...(what.client === undefined ? {} : { client: what.client }),
  };
  appendToLocalLog(state, [entry]);
  return entry;
}

/** All truncations go through this function, so that configuration entries are undone. */
export function truncateLog(state: CoreState, from: LogIndex): void {
  state.log.truncate(from);
  state.configurations.onTruncated(from);
}

/** Queues a message that need not wait for fsync. */
export function queueMessageBeforeSync(state: CoreState, to: NodeId, message: Message): void {
  state.out.messages.push({ to, message });
}

/** SAFETY (Raft §5.1, Figure 2): the message is sent only after all earlier writes are durable. */
export function sendAfterSync(state: CoreState, to: NodeId, message: Message): void {
  state.out.messagesAfterSync.push({ to, message });
}

export function setHardState(state: CoreState, hard: HardState): void {
  if (hard.term === state.hard.term && hard.votedFor === state.hard.votedFor) return;
  state.hard = hard;
  state.out.hardStateChanged = true;
}

/**
 * Draws a new random election timeout (§5.2).
 *
 * SAFETY (thesis §6.4.1): a node must not vote for itself during its vote refusal period either.
 */
export function resetElectionTimer(state: CoreState): void {
  const { minNs, maxNs } = state.config.electionTimeout;
  const fromNs = Math.max(state.nowNs, state.leaderHeardNs);
  state.electionDeadlineNs = fromNs + state.random.integer(minNs, maxNs);
}

/** Becomes a follower in term `at`. The vote is cleared only when the term increases. */
export function becomeFollower(state: CoreState, at: Term, leader: NodeId | undefined): void {
  // A new term resets `verified` even if the leader is the same, since its log may have changed.
  const isNewTerm = at > state.hard.term;
  if (isNewTerm) setHardState(state, { term: at, votedFor: undefined });
  const led = state.role === 'leader';
  const changed = isNewTerm || state.role !== 'follower' || state.leader !== leader;
  state.role = 'follower';
  state.leader = leader;
  if (!changed) return;
  state.votes = new Set();
  state.verified = state.commitIndex;
  state.owesAcknowledgement = false;
  state.answeredRound = 0;
  refuseReads(state);
  if (led) {
    state.progress = new Map();
    state.trackedConfiguration = undefined;
    // SAFETY (§6): no entry has changed the voters yet, so the change can never take effect.
    if (state.plannedChange !== undefined) {
      const { id } = state.plannedChange;
      state.out.changes.push({ type: 'refused', id, why: 'leadership-lost' });
      state.plannedChange = undefined;
    }
    // A deposed leader waits a full election timeout before it campaigns.
    resetElectionTimer(state);
  }
}

/**
 * Advances the term by the maximum step if `heard` is implausibly far ahead.
 *
 * SAFETY (Raft §5.1): a node may enter any newer term, since it has not voted in it.
 *
 * @returns true if `heard` is still ahead, in which case the message must be dropped
 */
export function limitTermJump(state: CoreState, heard: Term): boolean {
  const furthest = state.rules.maxAcceptedTerm(state.hard.term);
  if (heard <= furthest) return false;
  becomeFollower(state, toTerm(furthest), undefined);
  return true;
}

/** Rejects all pending reads, because the leader that would confirm them is gone. */
export function refuseReads(state: CoreState): void {
  const { readIndexRequests, rounds, waitingReads } = state;
  if (readIndexRequests.length > 0) {
    for (const { ids } of readIndexRequests) refuseReadsById(state, ids);
    state.readIndexRequests = [];
  }
  if (rounds.length === 0 && waitingReads.length === 0) return;
  for (const read of [...rounds.flatMap(({ reads }) => reads), ...waitingReads]) {
    refuseRead(state, read);
  }
  state.rounds = [];
  state.waitingReads = [];
}

/** Uses a loop because spreading a long list would exceed the argument limit. */
export function refuseReadsById({ out }: CoreState, ids: readonly RequestId[]): void {
  for (const id of ids) out.refusedReads.push(id);
}

export function refuseRead(state: CoreState, { id, from }: WaitingRead): void {
  if (from === undefined) return void state.out.refusedReads.push(id);
  const { term } = state.hard;
  const refusal = { type: 'read-index-response', term, ask: id, lease: false } as const;
  queueMessageBeforeSync(state, from, { ...refusal, readIndex: undefined });
}
