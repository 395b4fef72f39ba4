import { defined } from '../../lib/assert.ts';
import { confirmReads, processWaitingReads } from './reads.ts';
import { hasQuorum, isMember, members, highestReachedByQuorum } from './configuration.ts';
import { advanceMembershipChange, leaderMustStepDown } from './membership.ts';
import { transferOnOwnRemoval } from './transfer.ts';
import {
  appendAsLeader,
  becomeFollower,
  currentConfiguration,
  type CoreState,
  type FollowerProgress,
  queueMessageBeforeSync,
} from './state.ts';
import { type AppendResponse, type LogIndex, logIndex, type NodeId } from './types.ts';

/** Initializes the leader state (§5.2, §5.3) and appends the term's no-op entry (§8). */
export function becomeLeader(state: CoreState): void {
  state.role = 'leader';
  state.leader = state.config.id;
  state.owesAcknowledgement = false;
  state.progress = new Map();
  state.wantedRound = 0;
  state.roundTimes = [];
  trackMemberProgress(state);
  const { index } = appendAsLeader(state, { kind: 'noop', data: new Uint8Array(0) });
  // SAFETY (Raft §5.2): a sole voter becomes leader before its term is durable. After a crash it
  // could lead the same term again, so it must send nothing to learners until the term is durable.
  const isAlone = hasQuorum(currentConfiguration(state), (voter) => voter === state.config.id);
  state.silentUntil = isAlone ? index : logIndex(0);
}

function newFollowerProgress(state: CoreState, peer: NodeId): FollowerProgress {
  return {
    peer,
    nextIndex: logIndex(state.log.lastIndex + 1),
    matchIndex: logIndex(0),
    mode: 'probe',
    probeSent: false,
    probeRound: 0,
    inflight: [],
    acknowledgedRound: 0,
    patienceNs: 0,
    sentRound: 0,
    heardNs: state.nowNs,
    sentNs: -Infinity,
    removedNs: undefined,
  };
}

/**
 * Starts tracking each new member. A removed member keeps receiving the log for a while,
 * because it stops campaigning once it has the entry that removed it (§6).
 */
function trackMemberProgress(state: CoreState): void {
  const { progress, config } = state;
  const configuration = currentConfiguration(state);
  if (state.trackedConfiguration !== configuration) {
    state.trackedConfiguration = configuration;
    for (const member of members(configuration)) {
      if (member === config.id || progress.has(member)) continue;
      progress.set(member, newFollowerProgress(state, member));
    }
    state.hasRemovedMembers = true;
  }
  if (state.hasRemovedMembers) dropRemovedMemberProgress(state);
}

function dropRemovedMemberProgress(state: CoreState): void {
  const { progress, config, nowNs } = state;
  const { current, currentIndex } = state.configurations;
  state.hasRemovedMembers = false;
  for (const peerProgress of progress.values()) {
    const isGone = !isMember(current, peerProgress.peer);
    if (!isGone || currentIndex > state.commitIndex) peerProgress.removedNs = undefined;
    else peerProgress.removedNs ??= nowNs;
    if (nowNs - (peerProgress.removedNs ?? nowNs) >= config.electionTimeout.minNs)
      progress.delete(peerProgress.peer);
    else if (isGone) state.hasRemovedMembers = true;
  }
}

/** Handles an AppendEntries response of the current term (§5.3). */
export function onAppendResponse(state: CoreState, from: NodeId, message: AppendResponse): void {
  const progress = state.progress.get(from);
  if (state.role !== 'leader' || progress === undefined) return;
  progress.heardNs = state.nowNs;
  // SAFETY: a response sent before a restart may arrive late, and the follower's vote refusal
  // period may have become shorter since then.
  if (message.round >= progress.acknowledgedRound) {
    progress.acknowledgedRound = message.round;
    progress.patienceNs = message.patienceNs ?? 0;
  }
  const { result } = message;
  // Several pipelined appends may be rejected for the same gap. Only the first rejection counts.
  const isLate = message.round < progress.probeRound;
  if (result.success) {
    // A match index beyond the leader's log is possible only with two leaders in one term (§5.2),
    // which takes a planted defect. Clamping it keeps this node running.
    const match = logIndex(Math.min(result.matchIndex, state.log.lastIndex));
    if (match > progress.matchIndex) progress.matchIndex = match;
    dropAcknowledgedInflight(progress);
    if (progress.nextIndex <= progress.matchIndex) {
      progress.nextIndex = logIndex(progress.matchIndex + 1);
    }
    if (progress.mode === 'snapshot') {
      if (progress.matchIndex >= state.log.base.index) probeFollowerLog(state, progress);
      return;
    }
    if (isLate) return;
    progress.mode = 'replicate';
    progress.probeSent = false;
    return;
  }
  // The follower rejects heartbeats until the snapshot is installed.
  if (progress.mode === 'snapshot') return;
  const needsSnapshot = state.rules.needsSnapshot({
    isLate,
    matchIndex: progress.matchIndex,
    baseIndex: state.log.base.index,
    prevIndex: result.prevIndex,
    hintIndex: result.hint.index,
  });
  if (needsSnapshot) return markNeedsSnapshot(state, progress, result.hint.index);
  if (isLate) return;
  if (progress.mode === 'replicate' && result.prevIndex <= progress.matchIndex) {
    // The rejection is stale, or the follower lost acknowledged entries (no fsync). A probe
    // decides.
    progress.nextIndex = logIndex(progress.matchIndex + 1);
    return probeFollowerLog(state, progress);
  }
  if (progress.mode === 'probe' && result.prevIndex !== progress.nextIndex - 1) return;
  const match = state.log.lastPossibleMatch(result.hint);
  // The match index decreases only after such a loss. A lower value is always safe.
  progress.matchIndex = logIndex(Math.min(progress.matchIndex, match.index));
  progress.nextIndex = logIndex(match.index + 1);
  probeFollowerLog(state, progress);
}

function markNeedsSnapshot(state: CoreState, progress: FollowerProgress, hint: LogIndex): void {
  progress.matchIndex = logIndex(Math.min(progress.matchIndex, hint));
  progress.mode = 'snapshot';
  // Heartbeats now probe the log base, so one succeeds as soon as the snapshot is installed.
  progress.nextIndex = state.log.firstIndex;
}

function dropAcknowledgedInflight({ inflight, matchIndex }: FollowerProgress): void {
  for (let oldest = inflight[0]; oldest !== undefined; oldest = inflight[0]) {
    if (oldest > matchIndex) return;
    inflight.shift();
  }
}

/** Messages to this follower may have been lost, so the leader probes its log again. */
export function onDisconnected(state: CoreState, peer: NodeId): void {
  const progress = state.progress.get(peer);
  // The snapshot sender retransmits lost chunks itself.
  if (progress === undefined || progress.mode === 'snapshot') return;
  progress.nextIndex = logIndex(progress.matchIndex + 1);
  probeFollowerLog(state, progress);
}

function probeFollowerLog(state: CoreState, progress: FollowerProgress): void {
  state.round += 1;
  progress.probeRound = state.round;
  progress.mode = 'probe';
  progress.probeSent = false;
  progress.inflight.length = 0;
}

/** Runs at the end of each leader step: advances the commit index, handles reads and replicates. */
export function finishLeaderStep(state: CoreState): void {
  const { rules, config } = state;
  state.quorumHeardNs = lastQuorumContactNs(state);
  const isStale =
    config.checkQuorum &&
    rules.mustStepDown({
      nowNs: state.nowNs,
      quorumHeardNs: state.quorumHeardNs,
      electionTimeoutNsMin: config.electionTimeout.minNs,
    });
  if (isStale) return becomeFollower(state, state.hard.term, undefined);
  state.commitIndex = rules.leaderCommitIndex({
    configuration: currentConfiguration(state),
    matchIndex: (voter) =>
      voter === config.id ? ownMatchIndex(state) : followerMatchIndex(state, voter),
    commitIndex: state.commitIndex,
    currentTerm: state.hard.term,
    termAt: (index) => state.log.termAt(index),
  });
  advanceMembershipChange(state);
  trackMemberProgress(state);
  const isLeaving = leaderMustStepDown(state);
  // A removed leader sends one last heartbeat, so that the followers learn the commit index.
  if (isLeaving)
    for (const peerProgress of state.progress.values()) peerProgress.sentNs = -Infinity;
  processWaitingReads(state);
  if (state.durable >= state.silentUntil) {
    for (const progress of state.progress.values()) replicateToFollower(state, progress);
  }
  if (isLeaving) transferOnOwnRemoval(state);
  confirmReads(state);
}

function ownMatchIndex({ rules, log, durable }: CoreState): LogIndex {
  return rules.leaderMatchIndex({ lastIndex: log.lastIndex, durable });
}

function followerMatchIndex(state: CoreState, voter: NodeId): LogIndex {
  return state.progress.get(voter)?.matchIndex ?? logIndex(0);
}

function lastQuorumContactNs(state: CoreState): number {
  return highestReachedByQuorum(currentConfiguration(state), (voter) =>
    voter === state.config.id ? state.nowNs : (state.progress.get(voter)?.heardNs ?? -Infinity),
  );
}

/** Sends the entries that the follower lacks, or a heartbeat if one is due or a round needs one. */
function replicateToFollower(state: CoreState, progress: FollowerProgress): void {
  const { log, config } = state;
  if (progress.nextIndex <= log.base.index) {
    // The next entry was compacted. A probe at the base decides whether a snapshot is needed.
    progress.nextIndex = log.firstIndex;
    if (progress.mode !== 'snapshot') probeFollowerLog(state, progress);
  }
  const isDue = state.nowNs - progress.sentNs >= config.heartbeatIntervalNs;
  if (progress.mode === 'probe' && (!progress.probeSent || isDue)) {
    // The first probe carries entries, since the logs usually match. Retries carry none.
    const countMax = progress.probeSent ? 0 : config.maxEntriesPerAppend;
    progress.probeSent = true;
    return sendAppend(state, progress, countMax);
  }
  if (progress.mode === 'replicate') {
    while (
      progress.nextIndex <= log.lastIndex &&
      progress.inflight.length < config.maxInflightAppends &&
      shouldSendBatch(state, progress)
    ) {
      sendAppend(state, progress, config.maxEntriesPerAppend);
    }
  }
  if (
    progress.sentRound < state.wantedRound ||
    state.nowNs - progress.sentNs >= config.heartbeatIntervalNs
  ) {
    sendAppend(state, progress, 0);
  }
}

/** Nagle's algorithm (RFC 896): while an append is in flight, only a full batch is sent. */
function shouldSendBatch(
  { log, config }: CoreState,
  { inflight, nextIndex }: FollowerProgress,
): boolean {
  return inflight.length === 0 || log.lastIndex - nextIndex + 1 >= config.maxEntriesPerAppend;
}

function sendAppend(state: CoreState, progress: FollowerProgress, countMax: number): void {
  const { log, config } = state;
  const prevIndex = logIndex(progress.nextIndex - 1);
  const entries = log.slice(progress.nextIndex, countMax, config.maxBytesPerAppend);
  queueMessageBeforeSync(state, progress.peer, {
    type: 'append-entries',
    term: state.hard.term,
    prev: {
      index: prevIndex,
      term: defined(log.termAt(prevIndex), () => `entry ${prevIndex} has been compacted`),
    },
    entries,
    leaderCommit: state.commitIndex,
    round: state.round,
  });
  progress.sentNs = state.nowNs;
  progress.sentRound = state.round;
  const last = entries.at(-1);
  if (last !== undefined && progress.mode === 'replicate') {
    progress.inflight.push(last.index);
    progress.nextIndex = logIndex(last.index + 1);
  }
}
