import { hasQuorum, isJoint, hasMajorityAgreement, quorumMatchIndex } from './configuration.ts';
import type { ConfigurationHistory } from './configurations.ts';
import type { HardState, LogIndex, LogPosition, NodeId, Term, Configuration } from './types.ts';

/**
 * The safety rules of Raft: the functions that this file exports. The core receives them as an
 * object, so that a planted defect can replace one to show that the tests detect the violation.
 */
export type RaftSafetyRules = Readonly<
  Omit<typeof import('./rules.ts'), 'PAPER_RULES' | 'isUpToDate'>
>;

/** A restarted node keeps its term and vote, or it could vote twice in a term (§5.2, Figure 2). */
export function hardStateAfterRestart(stored: HardState): HardState {
  return stored;
}

/** Whether log `a` is at least as up to date as log `b` (§5.4.1). */
export function isUpToDate(a: LogPosition, b: LogPosition): boolean {
  return a.term === b.term ? a.index >= b.index : a.term > b.term;
}

/**
 * A node grants one vote per term, first come first served (§5.2), and only to a candidate whose
 * log is at least as up to date as its own (§5.4.1).
 *
 * @param own - the hard state after it has advanced to the candidate's term
 */
export function mayGrantVote(request: {
  readonly own: HardState;
  readonly ownLog: LogPosition;
  readonly candidate: NodeId;
  readonly candidateTerm: Term;
  readonly candidateLog: LogPosition;
}): boolean {
  const { own, candidate } = request;
  if (request.candidateTerm !== own.term) return false;
  if (own.votedFor !== undefined && own.votedFor !== candidate) return false;
  return isUpToDate(request.candidateLog, request.ownLog);
}

/** Whether this node would vote for the candidate in the proposed term (thesis §9.6). */
export function mayGrantPreVote(request: {
  readonly ownTerm: Term;
  readonly ownLog: LogPosition;
  readonly candidateTerm: Term;
  readonly candidateLog: LogPosition;
}): boolean {
  return (
    request.candidateTerm > request.ownTerm && isUpToDate(request.candidateLog, request.ownLog)
  );
}

/** A candidate needs a majority of votes, in both halves during joint consensus (§5.2, §6). */
export function isElected(election: {
  readonly configuration: Configuration;
  readonly hasVote: (voter: NodeId) => boolean;
}): boolean {
  return hasQuorum(election.configuration, election.hasVote);
}

/**
 * A node rejects votes and pre-votes, and keeps its term, within the minimum election timeout of
 * its last leader contact. A partitioned node therefore cannot depose a working leader (§6).
 * Leadership transfers are exempt (thesis §3.10).
 */
export function rejectsDisruptiveVote(state: {
  readonly isTransfer: boolean;
  readonly nowNs: number;
  readonly leaderHeardNs: number;
  readonly electionTimeoutNsMin: number;
}): boolean {
  if (state.isTransfer) return false;
  return state.nowNs - state.leaderHeardNs < state.electionTimeoutNsMin;
}

/** The consistency check of AppendEntries. Raft §5.3. */
export function logMatches(prev: LogPosition, ownTermAtPrev: Term | undefined): boolean {
  return ownTermAtPrev === prev.term;
}

/**
 * Only an entry with the same index and a different term truncates the log (§5.3). A delayed,
 * shorter AppendEntries is a prefix of the log and must not shorten it.
 */
export function mustTruncate(ownTerm: Term, newTerm: Term): boolean {
  return ownTerm !== newTerm;
}

/** A follower acknowledges only durable entries that match the leader's log (§5.3, Figure 2). */
export function acknowledgedIndex(state: {
  readonly verified: LogIndex;
  readonly durable: LogIndex;
}): LogIndex {
  return state.verified < state.durable ? state.verified : state.durable;
}

/** A leader counts itself only for entries that it has synced (§5.3, thesis §10.2.1). */
export function leaderMatchIndex(state: {
  readonly lastIndex: LogIndex;
  readonly durable: LogIndex;
}): LogIndex {
  return state.durable;
}

/** A follower commits only entries that are known to match the leader's log (§5.3, Figure 2). */
export function followerCommitIndex(state: {
  readonly commitIndex: LogIndex;
  readonly leaderCommit: LogIndex;
  readonly verified: LogIndex;
}): LogIndex {
  const proved = state.leaderCommit < state.verified ? state.leaderCommit : state.verified;
  return proved > state.commitIndex ? proved : state.commitIndex;
}

/**
 * Counting replicas commits only an entry of the leader's own term. Older entries commit with it
 * (§5.4.2, Figure 8).
 */
export function leaderCommitIndex(state: {
  readonly configuration: Configuration;
  readonly matchIndex: (voter: NodeId) => LogIndex;
  readonly commitIndex: LogIndex;
  readonly currentTerm: Term;
  readonly termAt: (index: LogIndex) => Term | undefined;
}): LogIndex {
  const counted = quorumMatchIndex(state.configuration, state.matchIndex);
  if (counted <= state.commitIndex) return state.commitIndex;
  return state.termAt(counted) === state.currentTerm ? counted : state.commitIndex;
}

/** A new leader knows the commit index only once an entry of its term commits (§8, thesis §6.4). */
export function mayStartReadRound(state: {
  readonly currentTerm: Term;
  readonly committedTerm: Term | undefined;
}): boolean {
  return state.committedTerm === state.currentTerm;
}

/** A quorum must acknowledge a message sent after the read index was recorded (thesis §6.4). */
export function isReadConfirmed(state: {
  readonly configuration: Configuration;
  readonly round: number;
  readonly acknowledgedRound: (voter: NodeId) => number;
}): boolean {
  return hasQuorum(state.configuration, (voter) => state.acknowledgedRound(voter) >= state.round);
}

/** A confirmed read is served once the state machine has applied its read index (thesis §6.4). */
export function mayServeRead(state: {
  readonly readIndex: LogIndex;
  readonly appliedIndex: LogIndex;
}): boolean {
  return state.appliedIndex >= state.readIndex;
}

/**
 * Returns the time until which one voter is certain to reject other candidates (thesis §6.4.1). The
 * period counts from when the acknowledged message was *sent*, and is shortened for the worst case
 * of a slow leader clock and a fast voter clock.
 *
 * @param state.sentNs - the earliest send time of that message, on the leader's clock
 * @param state.patienceNs - the vote refusal period that the voter reported
 * @param state.electionTimeoutNsMin - the time after which the leader would step down anyway
 * @param state.clockDriftPpm - the maximum drift of any clock, in parts per million
 */
export function leaseEndNs(state: {
  readonly sentNs: number;
  readonly patienceNs: number;
  readonly electionTimeoutNsMin: number;
  readonly clockDriftPpm: number;
}): number {
  const { clockDriftPpm } = state;
  const share = (1e6 - clockDriftPpm) / (1e6 + clockDriftPpm);
  return state.sentNs + Math.floor(Math.min(state.patienceNs, state.electionTimeoutNsMin) * share);
}

/**
 * Whether a read may skip the heartbeat round (thesis §6.4.1). Checked on arrival and again just
 * before the response. A leadership transfer voids the lease, because its vote requests bypass the
 * refusal period (thesis §3.10) and may be sent late.
 */
export function holdsLease(state: {
  readonly nowNs: number;
  readonly leaseEndNs: number;
  readonly isHandingOver: boolean;
}): boolean {
  return !state.isHandingOver && state.nowNs < state.leaseEndNs;
}

/** A leader that has not heard from a quorum for an election timeout steps down. Thesis §6.2. */
export function mustStepDown(state: {
  readonly nowNs: number;
  readonly quorumHeardNs: number;
  readonly electionTimeoutNsMin: number;
}): boolean {
  return state.nowNs - state.quorumHeardNs >= state.electionTimeoutNsMin;
}

/** A node uses the latest configuration in its log, committed or not (§6). */
export function configurationInForce(
  configurations: Pick<ConfigurationHistory, 'current' | 'at'>,
  _commitIndex: LogIndex,
): Configuration {
  return configurations.current;
}

/**
 * Each membership change must start from a committed configuration, so that every possible leader
 * has it and the quorums of consecutive configurations intersect (§6). The leader must also have
 * committed an entry of its term; until then a configuration unknown to it could still commit
 * (etcd#12359; Ongaro, raft-dev 2015, on single-server changes).
 */
export function mayChangeMembership(state: {
  readonly configuration: Configuration;
  readonly configurationIndex: LogIndex;
  readonly commitIndex: LogIndex;
  readonly currentTerm: Term;
  readonly committedTerm: Term | undefined;
}): boolean {
  if (isJoint(state.configuration) || state.configurationIndex > state.commitIndex) return false;
  return state.committedTerm === state.currentTerm;
}

/**
 * A membership change starts only if a majority of the new voters responds. Once C_old,new is in
 * the log, nothing can commit without them, not even a rollback (etcd: strict-reconfig-check).
 */
export function newVotersRespond(state: {
  readonly voters: readonly NodeId[];
  readonly answers: (voter: NodeId) => boolean;
}): boolean {
  return hasMajorityAgreement(state.voters, state.answers);
}

/**
 * C_new may take over once C_old,new is committed, because no candidate can then win without a
 * majority of C_new (§6, Figure 11).
 */
export function mayEndJointConsensus(state: {
  /** The index of the C_old,new entry. */
  readonly configurationIndex: LogIndex;
  readonly commitIndex: LogIndex;
}): boolean {
  return state.configurationIndex <= state.commitIndex;
}

/** A leader that is not part of C_new steps down once C_new is committed (§6). */
export function mustStepDownOnRemoval(state: {
  readonly isVoter: boolean;
  readonly configurationIndex: LogIndex;
  readonly commitIndex: LogIndex;
}): boolean {
  return !state.isVoter && state.configurationIndex <= state.commitIndex;
}

/**
 * A leader that is being removed appends nothing after C_new. Any node with C_new then has the
 * whole log and can take over at once, even under load (thesis §3.10, §4.2.2).
 */
export function mayAppendCommands(state: {
  /** Whether the leader votes in its latest configuration, committed or not. */
  readonly isVoter: boolean;
}): boolean {
  return state.isVoter;
}

/** Only a snapshot beyond the commit index is installed, so the state never regresses (§7). */
export function mustInstallSnapshot(state: {
  readonly last: LogPosition;
  readonly commitIndex: LogIndex;
}): boolean {
  return state.last.index > state.commitIndex;
}

/**
 * If the log contains the snapshot's last entry, later entries are retained, since they may have
 * been acknowledged. Otherwise the whole log is discarded (§7).
 */
export function keepsLogSuffix(state: {
  readonly last: LogPosition;
  readonly ownTermAtLast: Term | undefined;
}): boolean {
  return state.ownTermAtLast === state.last.term;
}

/** A snapshot that replaces the log also replaces the configuration (§7). */
export function installedConfiguration(state: {
  /** The node's configuration before the snapshot. */
  readonly own: Configuration;
  readonly ofSnapshot: Configuration;
}): Configuration {
  return state.ofSnapshot;
}

/**
 * A snapshot is triggered by entry count or by bytes, because the log is held in memory and a few
 * thousand entries can amount to gigabytes (§7).
 */
export function isSnapshotDue(state: {
  readonly appliedIndex: LogIndex;
  readonly nextIndex: number;
  readonly appliedBytes: number;
  readonly nextBytes: number;
}): boolean {
  return state.appliedIndex >= state.nextIndex || state.appliedBytes >= state.nextBytes;
}

/**
 * Voters may campaign, and so may a removed voter until it knows that its removal is committed. It
 * may have the only up-to-date log, in which case no other node could be elected. It does not count
 * its own vote (thesis §4.2.2).
 */
export function mayCampaign(state: {
  readonly isVoter: boolean;
  /** Whether the node was a voter in the previous configuration. */
  readonly wasVoter: boolean;
  readonly configurationIndex: LogIndex;
  readonly commitIndex: LogIndex;
}): boolean {
  if (state.isVoter) return true;
  return state.wasVoter && state.configurationIndex > state.commitIndex;
}

/**
 * The outcome of a pending entry is unknown once an installed snapshot covers its index: the
 * snapshot may contain that entry or a different one (§5.3, §7).
 */
export function snapshotHidesOutcome(state: {
  readonly awaited: LogIndex;
  /** The last index of the snapshot. */
  readonly last: LogIndex;
}): boolean {
  return state.awaited <= state.last;
}

/**
 * A snapshot lists members in sorted order. All nodes then write identical bytes, so a new leader
 * can resume the snapshot transfer of an old one (§7).
 */
export function sortMembersForSnapshot(configuration: Configuration): Configuration {
  const { voters, outgoing, learners, addresses } = configuration;
  return {
    voters: voters.toSorted(),
    outgoing: outgoing.toSorted(),
    learners: learners.toSorted(),
    addresses: new Map([...addresses].toSorted(([a], [b]) => (a < b ? -1 : 1))),
  };
}

/**
 * A follower needs a snapshot if its rejection points before the log base (§7). Stale rejections
 * count too, since the base may advance in every round trip. A follower that has already
 * acknowledged the base is probed again first.
 */
export function needsSnapshot(state: {
  /** Whether the rejected message was sent before the latest probe. */
  readonly isLate: boolean;
  readonly matchIndex: LogIndex;
  readonly baseIndex: LogIndex;
  /** The rejected index; `hintIndex` is the last index at which the follower's log may match. */
  readonly prevIndex: LogIndex;
  readonly hintIndex: LogIndex;
}): boolean {
  const { matchIndex, baseIndex, prevIndex, hintIndex } = state;
  return matchIndex < baseIndex && (prevIndex <= baseIndex || hintIndex < baseIndex);
}

/**
 * A confirmed read normally waits for its read index to be applied. During a snapshot transfer that
 * can take long, so the read is rejected for another node to serve (RATIS-2511).
 */
export function mayReadWaitForApply(state: { readonly isReceivingSnapshot: boolean }): boolean {
  return !state.isReceivingSnapshot;
}

/**
 * A node must not start from another node's data directory: it could vote twice and acknowledge
 * entries that it never stored (Figure 2, persistent state).
 */
export function isOwnDirectory(state: {
  readonly found: DataDirectoryIdentity;
  readonly own: DataDirectoryIdentity;
}): boolean {
  const { found, own } = state;
  return found.clusterId === own.clusterId && found.node === own.node;
}

export interface DataDirectoryIdentity {
  readonly clusterId: string;
  readonly node: NodeId;
}

/**
 * A voter that lost its disk looks like a new node but has forgotten its acknowledgements. A node
 * that starts empty therefore votes only in a cluster's first election, or for a candidate that has
 * every entry it may have lost. Raft (§5.2, §5.4) assumes that disks are never lost.
 */
export function newNodeMayVoteFor(state: {
  readonly candidateLog: LogPosition;
  /** The last entry that the node may have lost; undefined until a leader has sent it entries. */
  readonly forgotten: LogPosition | undefined;
}): boolean {
  const { candidateLog, forgotten } = state;
  if (candidateLog.index === 0) return true;
  return forgotten !== undefined && isUpToDate(candidateLog, forgotten);
}

/** The largest term increase per message: enough for ten elections per second for a century. */
const TERM_INCREASE_MAX = 2 ** 35;

/**
 * Returns the highest term to which one message may advance this node. Without a limit, a single
 * corrupt message could exhaust the term range. Raft (§5.1) trusts all terms.
 */
export function maxAcceptedTerm(own: Term): number {
  return own + TERM_INCREASE_MAX;
}

/** The correct rules, without any planted defect. */
export const PAPER_RULES: RaftSafetyRules = {
  hardStateAfterRestart,
  mayGrantVote,
  mayGrantPreVote,
  isElected,
  rejectsDisruptiveVote,
  logMatches,
  mustTruncate,
  acknowledgedIndex,
  leaderMatchIndex,
  followerCommitIndex,
  leaderCommitIndex,
  mayStartReadRound,
  isReadConfirmed,
  mayServeRead,
  leaseEndNs,
  holdsLease,
  mustStepDown,
  configurationInForce,
  mayChangeMembership,
  newVotersRespond,
  mayEndJointConsensus,
  mustStepDownOnRemoval,
  mayAppendCommands,
  mustInstallSnapshot,
  keepsLogSuffix,
  installedConfiguration,
  mayCampaign,
  snapshotHidesOutcome,
  sortMembersForSnapshot,
  needsSnapshot,
  mayReadWaitForApply,
  isSnapshotDue,
  isOwnDirectory,
  newNodeMayVoteFor,
  maxAcceptedTerm,
};
