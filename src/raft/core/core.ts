import type { CoreConfig } from './core-config.ts';
import type { SeededRandomGenerator } from '../../lib/prng.ts';
import { assert, assertNever } from '../../lib/assert.ts';
import { ConfigurationHistory } from './configurations.ts';
import {
  voteRetryDeadlineNs,
  requestVotes,
  onElectionTimeout,
  onRequestVote,
  onTimeoutNow,
  onVoteResponse,
  refuseVote,
} from './election.ts';
import { sendDeferredAppendAck, onAppendEntries } from './follower.ts';
import { finishLeaderStep, onAppendResponse, onDisconnected } from './leader.ts';
import { RaftLog } from './log.ts';
import {
  requestReadIndex,
  readIndexRetryDeadlineNs,
  onRead,
  onReadIndex,
  onReadIndexResponse,
} from './reads.ts';
import { mayAppendCommands, leaderMustStepDown, onChangeConfiguration } from './membership.ts';
import type { RaftSafetyRules } from './rules.ts';
import {
  compactLog,
  onInstallSnapshot,
  onSnapshotReceived,
  onSnapshotResponse,
  followersNeedingSnapshot,
} from './snapshots.ts';
import {
  appendAsLeader,
  becomeFollower,
  type CoreState,
  emptyOutbox,
  listOrSharedEmpty,
  limitTermJump,
  EMPTY_LIST,
  refuseRead,
  resetOutbox,
  resetElectionTimer,
  queueMessageBeforeSync,
} from './state.ts';
import { startLeadershipTransfer, advanceTransfer } from './transfer.ts';
import {
  type Entry,
  type HardState,
  type RaftCoreInput,
  type LogCompactionOrReset,
  type LogIndex,
  type LogPosition,
  logIndex,
  type Message,
  type NodeId,
  type Ready,
  type Configuration,
} from './types.ts';

/** The durable state that a node recovers from disk at startup. */
export interface RestoredState {
  readonly hardState: HardState;
  /** The position before the first entry; `LOG_START` if the log was never compacted. */
  readonly base: LogPosition;
  /** The configuration at the base. If undefined, the initial configuration applies. */
  readonly configuration?: Configuration | undefined;
  readonly entries: readonly Entry[];
  /** The last entry of the restored snapshot (§7), which must be in the log. Default: `base`. */
  readonly snapshot?: LogPosition | undefined;
  /** The vote refusal period that the node may have promised before the restart, if known. */
  readonly patienceNs?: number | undefined;
}

/** The Raft state machine, without I/O. See the extended Raft paper, and thesis §6.4 and §9.6. */
export interface RaftCore {
  /**
   * Processes a batch of inputs and returns the resulting work. Appends and heartbeat rounds are
   * batched across the inputs. The same config, seed and inputs always give the same Ready.
   *
   * @param nowNs - a monotonic time with any origin
   */
  step(inputs: readonly RaftCoreInput[], nowNs: number): Ready;

  /** Returns the configuration in effect at `index`, which must be in the log (§6). */
  configurationAt(index: LogIndex): Configuration;
}

/** @param random - the source of election timeouts and of ReadIndex request ids */
export function makeRaftCore(options: {
  readonly config: CoreConfig;
  readonly rules: RaftSafetyRules;
  readonly random: SeededRandomGenerator;
  readonly restored: RestoredState;
  readonly nowNs: number;
}): RaftCore {
  const { config, restored } = options;
  const log = new RaftLog(restored.base, restored.entries);
  const first = restored.configuration ?? config.configuration;
  const configurations = new ConfigurationHistory(restored.base, first);
  configurations.onAppended(restored.entries);
  const stateIndex = (restored.snapshot ?? restored.base).index;
  const isHeld =
    restored.snapshot === undefined || log.termAt(stateIndex) === restored.snapshot.term;
  assert(isHeld, 'the log must contain the last entry of the restored snapshot');
  const { minNs } = config.electionTimeout;
  const { patienceNs = minNs } = restored;
  const state: CoreState = {
    config,
    rules: options.rules,
    random: options.random,
    log,
    configurations,
    nowNs: options.nowNs,
    hard: options.rules.hardStateAfterRestart(restored.hardState),
    role: 'follower',
    leader: undefined,
    commitIndex: stateIndex,
    lastDeliveredIndex: stateIndex,
    durable: log.lastIndex,
    writes: [],
    lastWrite: 0,
    verified: stateIndex,
    owesAcknowledgement: false,
    answeredRound: 0,
    electionDeadlineNs: 0,
    // SAFETY (thesis §6.4.1): just before the restart this node may have promised a leader to
    // reject votes, possibly for longer than its current settings imply. The leader's lease relies
    // on that promise.
    leaderHeardNs: options.nowNs + Math.max(0, patienceNs - minNs),
    votes: new Set(),
    votesRequestedNs: -Infinity,
    progress: new Map(),
    trackedConfiguration: undefined,
    hasRemovedMembers: false,
    plannedChange: undefined,
    silentUntil: logIndex(0),
    quorumHeardNs: -Infinity,
    round: 0,
    wantedRound: 0,
    roundTimes: [],
    leaseWantedNs: -Infinity,
    waitingReads: [],
    rounds: [],
    readIndexRequests: [],
    // Each incarnation uses different ReadIndex request ids. Otherwise a late response to an
    // earlier incarnation could be mistaken for the response to a new request.
    lastReadRequestId: drawFirstReadRequestId(options.random.fork('read-index')),
    transfer: undefined,
    handedOverTerm: undefined,
    isTransferElection: false,
    out: emptyOutbox(),
  };
  resetElectionTimer(state);
  return {
    step(inputs, nowNs) {
      assert(nowNs >= state.nowNs, 'the clock must not go backwards');
      state.nowNs = nowNs;
      resetOutbox(state.out);
      // A removed leader steps down first, because any entry that it appended now would be lost.
      if (state.role === 'leader' && leaderMustStepDown(state)) {
        becomeFollower(state, state.hard.term, undefined);
      }
      for (const input of inputs) handleInput(state, input);
      if (state.role === 'leader') finishLeaderStep(state);
      else requestReadIndex(state);
      if (state.transfer !== undefined) advanceTransfer(state);
      return takeReadyOutputs(state);
    },
    configurationAt: (index) => configurations.at(index),
  };
}

function drawFirstReadRequestId(random: SeededRandomGenerator): number {
  return random.integer(0, 2 ** 20) * 2 ** 32 + random.integer(0, 2 ** 32 - 1);
}

function handleInput(state: CoreState, input: RaftCoreInput): void {
  switch (input.type) {
    case 'tick':
      if (state.role === 'leader') return;
      if (state.nowNs >= state.electionDeadlineNs) return onElectionTimeout(state);
      if (state.nowNs >= voteRetryDeadlineNs(state)) requestVotes(state);
      return;
    case 'message':
      return onMessage(state, input.from, input.message);
    case 'propose': {
      // A leader rejects proposals during a leadership transfer, so that the target can catch up
      // (thesis §3.10).
      if (state.role !== 'leader' || state.transfer !== undefined || !mayAppendCommands(state)) {
        state.out.refused.push(input.id);
        return;
      }
      const entry = appendAsLeader(state, { kind: 'command', ...input });
      state.out.accepted.push({ id: input.id, index: entry.index, term: entry.term });
      return;
    }
    case 'read':
      return onRead(state, input);
    case 'transfer':
      return startLeadershipTransfer(state, input);
    case 'change-configuration':
      return onChangeConfiguration(state, input);
    case 'compact':
      assert(input.upTo <= state.lastDeliveredIndex, 'only applied entries may be compacted');
      return compactLog(state, input.upTo);
    case 'snapshot-received':
      return onSnapshotReceived(state, input);
    case 'synced':
      onWritesSynced(state, input.write);
      sendDeferredAppendAck(state);
      return;
    case 'disconnected':
      onDisconnected(state, input.peer);
      return;
    default:
      assertNever(input);
  }
}

function onWritesSynced(state: CoreState, upTo: number): void {
  const { writes } = state;
  for (let oldest = writes[0]; oldest !== undefined; oldest = writes[0]) {
    if (oldest.number > upTo) return;
    if (oldest.lastIndex > state.durable) state.durable = oldest.lastIndex;
    writes.shift();
  }
}

function onMessage(state: CoreState, from: NodeId, message: Message): void {
  // Messages from non-members are accepted: this node's configuration may be out of date (§6).
  if (from === state.config.id) return;
  if (message.term < state.hard.term) return respondToStaleTerm(state, from, message);
  // RequestVote is exempt here: a node in contact with a leader must reject it, whatever its term.
  if (message.type !== 'request-vote' && limitTermJump(state, message.term)) return;
  switch (message.type) {
    case 'request-vote':
      return onRequestVote(state, from, message);
    case 'vote-response':
      // A granted pre-vote carries the proposed term, which no node has entered yet.
      if (message.term > state.hard.term && !(message.preVote && message.granted)) {
        return becomeFollower(state, message.term, undefined);
      }
      return onVoteResponse(state, from, message);
    case 'append-entries':
      return onAppendEntries(state, from, message);
    case 'append-response':
      if (message.term > state.hard.term) return becomeFollower(state, message.term, undefined);
      return onAppendResponse(state, from, message);
    case 'timeout-now':
      if (message.term > state.hard.term) return becomeFollower(state, message.term, undefined);
      return onTimeoutNow(state, from);
    case 'read-index':
      if (message.term > state.hard.term) becomeFollower(state, message.term, undefined);
      return onReadIndex(state, from, message);
    case 'read-index-response':
      if (message.term > state.hard.term) return becomeFollower(state, message.term, undefined);
      return onReadIndexResponse(state, from, message);
    case 'install-snapshot':
      return onInstallSnapshot(state, from, message);
    case 'snapshot-response':
      if (message.term > state.hard.term) return becomeFollower(state, message.term, undefined);
      return onSnapshotResponse(state, from);
    default:
      return assertNever(message);
  }
}

/**
 * Responds to a request from an older term with the current term. If such requests were dropped,
 * PreVote and CheckQuorum would lock out a node with a higher term forever.
 */
function respondToStaleTerm(state: CoreState, from: NodeId, message: Message): void {
  switch (message.type) {
    case 'request-vote':
      return refuseVote(state, from, message);
    case 'append-entries':
      return queueMessageBeforeSync(state, from, {
        type: 'append-response',
        term: state.hard.term,
        round: 0,
        result: { success: false, prevIndex: message.prev.index, hint: state.log.base },
      });
    case 'install-snapshot':
      return queueMessageBeforeSync(state, from, {
        type: 'snapshot-response',
        term: state.hard.term,
        last: message.last,
        nextOffset: 0,
        isDamaged: false,
      });
    case 'read-index':
      return refuseRead(state, { id: message.ask, from, isLease: message.lease });
    case 'vote-response':
    case 'append-response':
    case 'timeout-now':
    case 'snapshot-response':
    case 'read-index-response':
      return;
    default:
      return assertNever(message);
  }
}

function takeReadyOutputs(state: CoreState): Ready {
  const { out, log } = state;
  const committed =
    state.commitIndex > state.lastDeliveredIndex
      ? log.slice(
          logIndex(state.lastDeliveredIndex + 1),
          state.commitIndex - state.lastDeliveredIndex,
        )
      : EMPTY_LIST;
  state.lastDeliveredIndex = logIndex(state.lastDeliveredIndex + committed.length);
  // The entries after an installed snapshot are rewritten, so the old disk contents do not matter.
  if (out.logChange === 'replaced') out.entries = log.slice(log.firstIndex, Infinity).slice();
  const hasWrite = out.entries.length > 0 || out.logChange === 'replaced';
  if (hasWrite) {
    state.lastWrite += 1;
    state.writes.push({
      number: state.lastWrite,
      lastIndex: out.entries.at(-1)?.index ?? log.base.index,
    });
  }
  return {
    hardState: out.hardStateChanged ? state.hard : undefined,
    entries: listOrSharedEmpty(out.entries),
    logChange: pendingLogChange(state),
    write: hasWrite ? state.lastWrite : undefined,
    messages: listOrSharedEmpty(out.messages),
    messagesAfterSync: listOrSharedEmpty(out.messagesAfterSync),
    committed,
    installed: out.installed,
    chunks: listOrSharedEmpty(out.chunks),
    needSnapshot: followersNeedingSnapshot(state.progress.values()) ?? EMPTY_LIST,
    accepted: listOrSharedEmpty(out.accepted),
    refused: listOrSharedEmpty(out.refused),
    reads: listOrSharedEmpty(out.reads),
    refusedReads: listOrSharedEmpty(out.refusedReads),
    transfers: listOrSharedEmpty(out.transfers),
    transferee: state.transfer?.to,
    changes: listOrSharedEmpty(out.changes),
    configuration: state.configurations.current,
    configurationIndex: state.configurations.currentIndex,
    rejected: listOrSharedEmpty(out.rejected),
    role: state.role,
    term: state.hard.term,
    leader: state.leader,
    commitIndex: state.commitIndex,
    firstIndex: log.firstIndex,
    lastIndex: log.lastIndex,
    deadlineNs: nextTimerDeadlineNs(state),
  };
}

function pendingLogChange({
  out,
  log,
  configurations,
}: CoreState): LogCompactionOrReset | undefined {
  if (out.logChange === undefined) return undefined;
  const { base } = log;
  return { type: out.logChange, base, configuration: configurations.at(base.index) };
}

function nextTimerDeadlineNs(state: CoreState): number {
  const transferNs = state.transfer?.deadlineNs ?? Infinity;
  if (state.role !== 'leader') {
    const againNs = Math.min(voteRetryDeadlineNs(state), readIndexRetryDeadlineNs(state));
    return Math.min(state.electionDeadlineNs, againNs, transferNs);
  }
  if (leaderMustStepDown(state)) return state.nowNs;
  const { checkQuorum, electionTimeout, heartbeatIntervalNs } = state.config;
  const stepDownNs = checkQuorum ? state.quorumHeardNs + electionTimeout.minNs : Infinity;
  // Only a planted defect keeps a leader past its step-down time, which must then not be a
  // deadline.
  let deadline = Math.min(stepDownNs > state.nowNs ? stepDownNs : Infinity, transferNs);
  for (const { sentNs } of state.progress.values()) {
    deadline = Math.min(deadline, sentNs + heartbeatIntervalNs);
  }
  return deadline;
}
