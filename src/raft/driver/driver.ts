import type { CoreConfig } from '../core/core-config.ts';
import { assert, assertNever } from '../../lib/assert.ts';
import type { Random } from '../../lib/prng.ts';
import type { Configuration } from '../core/configuration.ts';
import { makeRaftCore, type RaftCore, type RestoredState } from '../core/core.ts';
import { voteRefusalPeriodNs } from '../core/lease.ts';
import type { Rules } from '../core/rules.ts';
import {
  type MembershipChangeProgress,
  type ConfirmedRead,
  type Entry,
  type Envelope,
  type Input,
  type LogIndex,
  type LogChange,
  type LogPosition,
  type Message,
  type NodeId,
  type Ready,
  type RejectedMessage,
  type RequestId,
  type Role,
  type Term,
  type TransferOutcome,
} from '../core/types.ts';
import type { Datum } from '../kv/datum.ts';
import { encodeStamped } from '../kv/stamped-command.ts';
import { StateMachine } from '../kv/state-machine.ts';
import type { StateRules } from '../kv/state-rules.ts';
import {
  type ChangeResponse,
  type MembershipChange,
  type MembersStatus,
  membersStatus,
  CHANGE_REJECTION_MESSAGES,
} from './membership.ts';
import { ProposalBatcher } from './batch-delay.ts';
import { EntryTimestampClock } from './log-clock.ts';
import { EmptyDiskVotingGuard } from './newcomer.ts';
import { checkPeerMessage } from './peer-check.ts';
import { decodePeerMessage, encodePeerMessage } from './peer-message.ts';
import { PendingRequests } from './pending.ts';
import type { Disk, DriverObserver, Network, Scheduler } from './ports.ts';
import { validateRestoredState } from './restored-check.ts';
import {
  type StoreResponse,
  READ_CONSISTENCY_LEVELS,
  type Consistency,
  type Request,
} from './requests.ts';
import {
  recoverState,
  type RecoveredState,
  rewriteSnapshot,
  type SnapshotOwner,
} from './snapshot-files.ts';
import { type SnapshotSettings, SnapshotManager, type SnapshotStatus } from './snapshots.ts';
import { drawSalt, type FsyncMode, readWal, Wal, type WalRecords } from './wal.ts';
import type { TornWriteTail } from './wal-segments.ts';

export interface DriverOptions {
  readonly config: CoreConfig;
  readonly clusterId: string;
  readonly fsync: FsyncMode;
  /** The time between syncs with `fsync: 'interval'`. */
  readonly fsyncIntervalNs: number;
  readonly requestTimeoutNs: number;
  /** The timeout of a membership change request. It must exceed the catch-up timeout. */
  readonly changeTimeoutNs: number;
  readonly rules: Rules;
  /** Defaults to `STATE_RULES`. */
  readonly stateRules?: StateRules | undefined;
  readonly random: Random;
  readonly disk: Disk;
  readonly network: Network;
  readonly scheduler: Scheduler;
  /** Called after a disk failure or a bug. The node must stop and leave its data intact. */
  readonly onFatal: (error: unknown) => void;
  /** Called with the initial configuration and with each new one, committed or not. */
  readonly onConfiguration?: (configuration: Configuration) => void;
  readonly observer?: DriverObserver;
  /** Defaults to `SEGMENT_BYTES_MAX`. */
  readonly segmentBytesMax?: number;
  /** How long a proposal waits to be batched with others. Defaults to 0. */
  readonly batchDelayNs?: number;
  /** How a follower handles requests that need the leader. Defaults to `forward`. */
  readonly followers?: 'forward' | 'redirect';
  /**
   * Called when a peer message is ignored because it contradicts a committed entry. Without this
   * hook that is fatal, since only a bug can cause it.
   */
  readonly onRejected?: (rejected: RejectedMessage) => void;
  /** By default the node takes no snapshots, but it still installs those of a leader. */
  readonly snapshots?: SnapshotSettings;
  /** Returns this thread's CPU time. Defaults to the scheduler's clock, which is an upper bound. */
  readonly cpuNs?: () => number;
}

export interface DriverStatus {
  readonly id: NodeId;
  readonly role: Role;
  readonly term: Term;
  readonly leader: NodeId | undefined;
  readonly commitIndex: LogIndex;
  readonly lastApplied: LogIndex;
  readonly log: { readonly firstIndex: LogIndex; readonly lastIndex: LogIndex };
  readonly members: MembersStatus;
  /** The number of responses to this node's clients, by outcome. */
  readonly requests: Readonly<Record<StoreResponse['type'], number>>;
  /** The number of reads from clients and peers, by consistency level. */
  readonly reads: Readonly<Record<Consistency, number>>;
  /** The number of requests that await a response. */
  readonly pending: number;
  /** The inputs for the next turn, the delayed proposals, and the messages that wait for fsync. */
  readonly queues: {
    readonly inputs: number;
    readonly delayed: number;
    readonly held: number;
  };
  readonly walBatches: number;
  readonly walSegments: number;
  readonly snapshot: SnapshotStatus;
}

function snapshotOwner({ clusterId, stateRules }: DriverOptions): SnapshotOwner {
  return { clusterId, stateRules };
}

const SNAPSHOTS_DISABLED: SnapshotSettings = { threshold: Infinity, trailing: 0 };
const NO_LOG_CHANGE: Pick<WalRecords, 'base'> = {};
const CLEAR_NEWCOMER_FLAG_RECORD: Pick<WalRecords, 'isNewcomer'> = { isNewcomer: false };

function logChangeToWalRecords({ type, base, configuration }: LogChange): WalRecords {
  return { base, configuration, ...(type === 'replaced' ? { isReplaced: true } : {}) };
}

const TICK_INPUT: Input = { type: 'tick' };
const NOT_LEADER_RESPONSE: StoreResponse = { type: 'refused', error: 'this node does not lead' };
const NO_LEADER_RESPONSE: StoreResponse = { type: 'refused', error: 'no leader is known here' };
const NOT_CAUGHT_UP: StoreResponse = {
  type: 'refused',
  error: 'this node is being sent a snapshot, and has not caught up',
};
const NO_READ_INDEX: StoreResponse = { type: 'refused', error: 'no leader confirmed the read' };

function noConnectionResponse(
  leader: NodeId,
): Extract<ChangeResponse, { readonly type: 'refused' }> {
  return { type: 'refused', error: `no connection to ${leader}` };
}

function toProposalInput(
  id: RequestId,
  { command, session }: Extract<Request, { readonly type: 'command' }>,
  timeMs: number,
): Input {
  if (session === undefined) {
    return { type: 'propose', id, data: encodeStamped({ timeMs, acknowledged: 0, command }) };
  }
  const { acknowledged, ...client } = session;
  return { type: 'propose', id, data: encodeStamped({ timeMs, acknowledged, command }), client };
}

/** Whether two vote messages are interchangeable, so that one of them can be dropped. */
function isDuplicateVoteMessage(a: Envelope, b: Envelope): boolean {
  if (a.to !== b.to || a.message.term !== b.message.term) return false;
  switch (a.message.type) {
    case 'request-vote':
      return b.message.type === 'request-vote' && a.message.preVote === b.message.preVote;
    case 'vote-response':
      return (
        b.message.type === 'vote-response' &&
        a.message.preVote === b.message.preVote &&
        a.message.granted === b.message.granted
      );
    case 'append-entries':
    case 'append-response':
    case 'timeout-now':
    case 'install-snapshot':
    case 'snapshot-response':
    case 'read-index':
    case 'read-index-response':
      return false;
    default:
      return assertNever(a.message);
  }
}

/**
 * Connects the Raft core and the state machine to the disk, network and scheduler. Each turn steps
 * the core with all queued inputs, sends messages, persists to the WAL, applies committed entries
 * and responds to requests.
 */
export class Driver {
  readonly #options: DriverOptions;
  readonly #core: RaftCore;
  readonly #wal: Wal;
  #newcomer: EmptyDiskVotingGuard | undefined;
  #machine: StateMachine;
  readonly #snapshots: SnapshotManager;
  readonly #logClock: EntryTimestampClock;
  readonly #pending: PendingRequests;
  readonly #responseCounts: Record<StoreResponse['type'], number> = {
    ok: 0,
    refused: 0,
    unknown: 0,
  };
  readonly #reads = Object.fromEntries(READ_CONSISTENCY_LEVELS.map((name) => [name, 0])) as Record<
    Consistency,
    number
  >;
  readonly #delayed: ProposalBatcher;
  /** The inputs for the next turn. */
  #inputs: Input[] = [];
  /** The number of client requests in `#inputs`. Only these may delay a turn for batching. */
  #requests = 0;
  // These callbacks are passed to the scheduler in every turn, so they are allocated once.
  readonly #runTurn = (): void => this.#stepCoreWithInputs();
  readonly #requestsWaiting = (): number => this.#requests;
  readonly #runTick = (): void => this.#enqueueCoreInput(TICK_INPUT);
  #isTurnDue = false;
  #isStopped = false;
  #state: Pick<
    Ready,
    | 'role'
    | 'term'
    | 'leader'
    | 'transferee'
    | 'commitIndex'
    | 'firstIndex'
    | 'lastIndex'
    | 'configuration'
    | 'configurationIndex'
    | 'deadlineNs'
  >;
  #lastApplied: LogPosition;
  #readsToServe: ConfirmedRead[] = [];
  /** The number of WAL writes issued; `#durable` counts the completed ones. */
  #persisted = 0;
  #durable = 0;
  #heldMessages: { readonly until: number; readonly envelopes: readonly Envelope[] }[] = [];
  #fsyncDueNs = Infinity;
  /** The time at which a longer vote refusal period, promised before the restart, has expired. */
  #oldPromiseExpiryNs = Infinity;

  /** @throws WalDamage if the data directory is corrupt or belongs to another node */
  static async start(options: DriverOptions): Promise<{
    readonly driver: Driver;
    /** Torn writes that recovery discarded. */
    readonly torn: readonly TornWriteTail[];
    /** Descriptions of corrupt snapshots that were skipped in favor of an older one. */
    readonly damages: readonly string[];
    /** Whether the node started empty and is restricted in voting (see `EmptyDiskVotingGuard`). */
    readonly isNewcomer: boolean;
  }> {
    const { disk, clusterId, config, observer, segmentBytesMax } = options;
    const { configuration } = config;
    const identity = { clusterId, node: config.id };
    const isOwn = options.rules.isOwnDirectory;
    const stored = await readWal(disk, { identity, configuration, isOwn });
    const found = await recoverState(disk, snapshotOwner(options), stored);
    validateRestoredState(found.restored);
    // Everything above only reads the directory; the steps below modify it.
    const wal = await Wal.resume(
      disk,
      {
        identity,
        configuration,
        patienceNs: voteRefusalPeriodNs(config),
        fsync: options.fsync,
        salt: drawSalt(options.random.fork('wal')),
        onFailure: (error) => driver.#stopWithFatalError(error),
        onWritten: (file, end, records) => observer?.written(file, end, records),
        onRemoved: (name) => observer?.snapshot({ type: 'segment-removed', name }),
        ...(segmentBytesMax === undefined ? {} : { segmentBytesMax }),
      },
      stored,
    );
    for (const name of found.leftovers) await disk.remove(name);
    if (found.isLogReplaced && found.snapshot !== undefined) {
      await rewriteSnapshot(disk, found.snapshot);
    }
    const { tornBytes } = stored;
    const { restored, damages, machine, isLogReplaced } = found;
    observer?.restored(restored, tornBytes);
    const last = found.snapshot?.last;
    observer?.snapshot({ type: 'restored', last, machine, damages, isLogReplaced });
    const core = makeRaftCore({ ...options, restored, nowNs: options.scheduler.now() });
    const driver = new Driver(options, core, wal, found);
    driver.#enqueueCoreInput(TICK_INPUT);
    return { driver, torn: stored.log.torn, damages, isNewcomer: wal.isNewcomer };
  }

  private constructor(options: DriverOptions, core: RaftCore, wal: Wal, found: RecoveredState) {
    this.#options = options;
    this.#core = core;
    this.#wal = wal;
    this.#newcomer = wal.isNewcomer
      ? new EmptyDiskVotingGuard(options.config, options.rules)
      : undefined;
    this.#machine = found.machine;
    this.#lastApplied = found.restored.snapshot ?? found.restored.base;
    this.#snapshots = new SnapshotManager(
      {
        settings: options.snapshots ?? SNAPSHOTS_DISABLED,
        rules: options.rules,
        disk: options.disk,
        scheduler: options.scheduler,
        owner: snapshotOwner(options),
        cpuNs: options.cpuNs ?? (() => options.scheduler.now()),
        retryNs: options.config.electionTimeout.minNs,
        send: (to, message) => this.#sendToPeer(to, encodePeerMessage({ type: 'raft', message })),
        enqueue: (input) => this.#enqueueCoreInput(input),
        configurationAt: (index) => options.rules.membersInSnapshot(core.configurationAt(index)),
        onFailure: (error) => this.#stopWithFatalError(error),
        observer: (event) => {
          if (!this.#isStopped) options.observer?.snapshot(event);
        },
      },
      found,
    );
    if (found.isLogReplaced) this.#replaceStoredLog(found.restored);
    const { patienceNs = 0 } = found.restored;
    if (patienceNs > voteRefusalPeriodNs(options.config)) {
      this.#oldPromiseExpiryNs = options.scheduler.now() + patienceNs;
    }
    this.#pending = new PendingRequests({
      rules: options.rules,
      requestTimeoutNs: options.requestTimeoutNs,
      changeTimeoutNs: options.changeTimeoutNs,
      random: options.random.fork('requests'),
      ok: (value, applied) => this.#successResponse(value, applied),
    });
    this.#delayed = new ProposalBatcher(options.batchDelayNs ?? 0);
    this.#logClock = new EntryTimestampClock(options.scheduler.now());
    this.#logClock.onApplied(this.#machine.timeMs, options.scheduler.now());
    this.#state = core.step([], options.scheduler.now());
    options.onConfiguration?.(this.#state.configuration);
    if (options.fsync === 'interval') {
      this.#fsyncDueNs = options.scheduler.now() + options.fsyncIntervalNs;
    }
  }

  /** Submits a client request. `done` is called exactly once, unless the node stops. */
  submit(request: Request, done: (answer: StoreResponse) => void): void {
    const count = (answer: StoreResponse): void => {
      this.#responseCounts[answer.type] += 1;
      done(answer);
    };
    const { leader, transferee } = this.#state;
    const isRead = request.type === 'read';
    if (isRead && request.consistency === 'stale') return this.#handleLocally(request, count);
    if (leader === undefined) {
      // During a leadership transfer the request waits for the new leader.
      if (transferee === undefined) return count(NO_LEADER_RESPONSE);
      const id = this.#pending.add(request, this.#options.scheduler.now(), count);
      this.#pending.hold(id);
      return this.#setTimer();
    }
    // Reads are served locally, once the node has applied the leader's read index.
    if (isRead || leader === this.#options.config.id) return this.#handleLocally(request, count);
    if (this.#options.followers === 'redirect') {
      return count({ type: 'refused', error: `${leader} leads`, leader });
    }
    this.#forwardToLeader(leader, request, count);
  }

  /** Requests a new set of voters. `done` is called exactly once, unless the node stops. */
  changeMembers(change: MembershipChange, done: (answer: ChangeResponse) => void): void {
    const { leader } = this.#state;
    if (leader === undefined) return done({ type: 'refused', error: 'no leader is known here' });
    if (leader === this.#options.config.id) return this.#handleChangeLocally(change, done);
    const id = this.#pending.addChange(this.#options.scheduler.now(), done, leader);
    const isSent = this.#sendToPeer(
      leader,
      encodePeerMessage({ type: 'forward-change', id, change }),
    );
    if (!isSent) this.#pending.respondToChange(id, noConnectionResponse(leader));
    this.#setTimer();
  }

  /**
   * Handles a message from a peer.
   *
   * @throws DecodeError if the message is invalid; the transport then closes the connection
   */
  receive(from: NodeId, bytes: Uint8Array): void {
    const peerMessage = decodePeerMessage(bytes);
    switch (peerMessage.type) {
      case 'raft':
        checkPeerMessage(peerMessage.message);
        if (this.#newcomer?.ignores(peerMessage.message) === true) return;
        return this.#enqueueCoreInput({ type: 'message', from, message: peerMessage.message });
      case 'forward':
        return this.#onForwardedRequest(from, peerMessage.id, peerMessage.request);
      case 'answer':
        return this.#pending.respondFromPeer(from, peerMessage.id, peerMessage.answer);
      case 'forward-change':
        return this.#handleChangeLocally(peerMessage.change, (answer) => {
          this.#sendToPeer(
            from,
            encodePeerMessage({ type: 'change-answer', id: peerMessage.id, answer }),
          );
        });
      case 'change-answer':
        return this.#pending.respondToChangeFromPeer(from, peerMessage.id, peerMessage.answer);
      default:
        return assertNever(peerMessage);
    }
  }

  /** Reports that recent messages to this peer may have been lost. */
  disconnected(peer: NodeId): void {
    this.#snapshots.disconnected(peer);
    this.#enqueueCoreInput({ type: 'disconnected', peer });
  }

  /** Stops all further steps and responses. */
  stop(): void {
    this.#isStopped = true;
  }

  /** The latest configuration, committed or not. */
  get configuration(): Configuration {
    return this.#state.configuration;
  }

  status(): DriverStatus {
    const { role, term, leader, commitIndex, firstIndex, lastIndex } = this.#state;
    return {
      id: this.#options.config.id,
      role,
      term,
      leader,
      commitIndex,
      lastApplied: this.#lastApplied.index,
      log: { firstIndex, lastIndex },
      members: membersStatus(this.#state),
      requests: { ...this.#responseCounts },
      reads: { ...this.#reads },
      pending: this.#pending.size,
      queues: {
        inputs: this.#isTurnDue ? this.#inputs.length : 0,
        delayed: this.#delayed.length,
        held: this.#heldMessages.length,
      },
      walBatches: this.#wal.batches,
      walSegments: this.#wal.segments,
      snapshot: this.#snapshots.status(),
    };
  }

  /** Handles a request on this node. The core rejects writes if the node is not the leader. */
  #handleLocally(request: Request, done: (answer: StoreResponse) => void): void {
    if (request.type === 'read') this.#reads[request.consistency] += 1;
    if (request.type === 'read' && request.consistency === 'stale') {
      return done(this.#successResponse(this.#machine.read(request.key, request.of), true));
    }
    const id = this.#pending.add(request, this.#options.scheduler.now(), done);
    this.#submitToCore(id, request);
  }

  #submitToCore(id: RequestId, request: Request): void {
    switch (request.type) {
      case 'command': {
        const now = this.#options.scheduler.now();
        return this.#propose(toProposalInput(id, request, this.#logClock.readMs(now)), now);
      }
      case 'read': {
        const isLease = request.consistency === 'lease';
        return this.#enqueueCoreInput({ type: 'read', id, ...(isLease ? { lease: true } : {}) });
      }
      case 'transfer':
        return this.#enqueueCoreInput({ type: 'transfer', id, to: request.to });
      default:
        return assertNever(request);
    }
  }

  #propose(input: Input, now: number): void {
    if (!this.#delayed.isOn) return this.#enqueueCoreInput(input);
    this.#delayed.add(input, now);
    this.#setTimer();
  }

  /** Rejects a new voter without a known address at once, since it could never catch up. */
  #handleChangeLocally(change: MembershipChange, done: (answer: ChangeResponse) => void): void {
    const { network, scheduler, config } = this.#options;
    const { addresses } = this.#state.configuration;
    const unreachableVoter = change.voters.find(
      (voter) =>
        voter !== config.id &&
        network.knows?.(voter) === false &&
        !change.addresses.has(voter) &&
        !addresses.has(voter),
    );
    if (unreachableVoter !== undefined) {
      return done({ type: 'refused', error: `no address of ${unreachableVoter} is known` });
    }
    const id = this.#pending.addChange(scheduler.now(), done);
    this.#enqueueCoreInput({ type: 'change-configuration', id, ...change });
  }

  #forwardToLeader(leader: NodeId, request: Request, done: (answer: StoreResponse) => void): void {
    const id = this.#pending.add(request, this.#options.scheduler.now(), done, leader);
    this.#sendForwardedRequest(leader, id, request);
  }

  #sendForwardedRequest(leader: NodeId, id: RequestId, request: Request): void {
    const isSent = this.#sendToPeer(leader, encodePeerMessage({ type: 'forward', id, request }));
    if (!isSent) this.#pending.respond(id, noConnectionResponse(leader));
    this.#setTimer();
  }

  /** A forwarded request is not forwarded again, because two followers could form a loop. */
  #onForwardedRequest(from: NodeId, id: number, request: Request): void {
    this.#handleLocally(request, (answer) => {
      this.#sendToPeer(from, encodePeerMessage({ type: 'answer', id, answer }));
    });
  }

  #sendToPeer(to: NodeId, bytes: Uint8Array): boolean {
    return this.#options.network.send(to, bytes);
  }

  #enqueueCoreInput(input: Input): void {
    if (input.type === 'propose' || input.type === 'read') this.#requests += 1;
    if (this.#isTurnDue) return void this.#inputs.push(input);
    this.#inputs = [input];
    this.#isTurnDue = true;
    this.#options.scheduler.soon(this.#runTurn, this.#requestsWaiting);
  }

  #stepCoreWithInputs(): void {
    this.#isTurnDue = false;
    this.#requests = 0;
    if (this.#isStopped) return;
    const now = this.#options.scheduler.now();
    const inputs = this.#inputs;
    if (this.#delayed.isOn) for (const input of this.#delayed.take(now)) inputs.push(input);
    try {
      const ready = this.#core.step(inputs, now);
      this.#options.observer?.stepped(inputs, ready);
      this.#processCoreOutputs(ready);
      this.#snapshots.afterStep(inputs, ready, {
        lastApplied: this.#lastApplied,
        machine: this.#machine,
      });
      if (now >= this.#snapshots.deadlineNs) this.#snapshots.tick();
      this.#pending.expire(now);
      if (now >= this.#oldPromiseExpiryNs) this.#persistVoteRefusalPeriod();
      if (now >= this.#fsyncDueNs) {
        this.#fsyncDueNs = now + this.#options.fsyncIntervalNs;
        void this.#wal.syncNow();
      }
      this.#setTimer();
    } catch (error) {
      this.#stopWithFatalError(error);
    }
  }

  #processCoreOutputs(ready: Ready): void {
    const isNew = ready.configuration !== this.#state.configuration;
    this.#state = ready;
    for (const rejected of ready.rejected) this.#onMessageRejected(rejected);
    if (isNew) this.#options.onConfiguration?.(ready.configuration);
    if (ready.messages.length > 0) {
      // Messages are sent before the local write (thesis §10.2.1) and before client responses.
      // Forty responses take half a millisecond, during which the followers can already work.
      for (const envelope of ready.messages) this.#sendRaftMessage(envelope);
      this.#options.network.flush?.();
    }
    this.#persistToWal(ready);
    for (const accepted of ready.accepted) this.#pending.appended(accepted);
    for (const change of ready.changes) this.#onMembershipProgress(change);
    if (ready.installed !== undefined) this.#installSnapshot(ready.installed);
    for (const entry of ready.committed) this.#applyEntry(entry);
    for (const id of ready.refused) this.#onProposalRefused(id, ready);
    if (ready.transferee === undefined && this.#pending.isHolding) this.#releaseHeldRequests(ready);
    for (const id of ready.refusedReads) this.#pending.respond(id, NO_READ_INDEX);
    for (const end of ready.transfers)
      this.#pending.respond(end.id, this.#leaderTransferResponse(end));
    if (ready.committed.length > 0) {
      this.#logClock.onApplied(this.#machine.timeMs, this.#options.scheduler.now());
    }
    for (const read of ready.reads) this.#readsToServe.push(read);
    this.#serveReads();
  }

  #onMembershipProgress(change: MembershipChangeProgress): void {
    if (change.type === 'appended') return this.#pending.changeAppended(change);
    this.#pending.respondToChange(change.id, {
      type: 'refused',
      error: CHANGE_REJECTION_MESSAGES[change.why],
    });
  }

  /** During a leadership transfer, a rejected proposal waits for the new leader. */
  #onProposalRefused(id: RequestId, { transferee }: Ready): void {
    if (transferee === undefined) this.#pending.respond(id, NOT_LEADER_RESPONSE);
    else this.#pending.hold(id);
  }

  /**
   * Submits the requests held during a transfer. SAFETY: a held request was neither appended nor
   * sent, so this is its first submission. Forwarding cannot loop, since each further hop needs
   * another transfer.
   */
  #releaseHeldRequests({ leader }: Ready): void {
    const isOwn = leader === this.#options.config.id;
    for (const { id, request } of this.#pending.release(isOwn ? undefined : leader)) {
      if (leader === undefined) this.#pending.respond(id, NO_LEADER_RESPONSE);
      else if (isOwn || request.type === 'read') this.#submitToCore(id, request);
      else this.#sendForwardedRequest(leader, id, request);
    }
  }

  #leaderTransferResponse(end: TransferOutcome): StoreResponse {
    return end.type === 'done'
      ? this.#successResponse(end.leader, true)
      : { type: end.type, error: end.why };
  }

  #persistToWal(ready: Ready): void {
    const { hardState, entries, write, logChange } = ready;
    const isSettled = this.#endsNewcomerState(ready);
    if (hardState !== undefined || entries.length > 0 || logChange !== undefined || isSettled) {
      this.#persisted += 1;
      const records = logChange === undefined ? NO_LOG_CHANGE : logChangeToWalRecords(logChange);
      const settled = isSettled ? CLEAR_NEWCOMER_FLAG_RECORD : undefined;
      this.#wal.persist({ hardState, ...records, entries, ...settled }, () => {
        this.#onWriteDurable(write);
        if (logChange !== undefined) this.#onLogChangeDurable(logChange.base.index);
      });
    }
    if (ready.messagesAfterSync.length === 0) return;
    if (this.#durable === this.#persisted) {
      for (const envelope of ready.messagesAfterSync) this.#sendRaftMessage(envelope);
    } else {
      this.#holdUntilDurable(ready.messagesAfterSync);
    }
  }

  #endsNewcomerState(ready: Ready): boolean {
    if (this.#newcomer === undefined) return false;
    const lastApplied = ready.committed.at(-1) ?? ready.installed ?? this.#lastApplied;
    if (!this.#newcomer.isCaughtUpAfter(ready, lastApplied)) return false;
    this.#newcomer = undefined;
    return true;
  }

  /** Holds messages until fsync. Retried vote messages are deduplicated while the disk is slow. */
  #holdUntilDurable(envelopes: readonly Envelope[]): void {
    const isNew = (envelope: Envelope): boolean =>
      !this.#heldMessages.some((held) =>
        held.envelopes.some((other) => isDuplicateVoteMessage(envelope, other)),
      );
    const added = envelopes.filter(isNew);
    if (added.length > 0) this.#heldMessages.push({ until: this.#persisted, envelopes: added });
  }

  #onWriteDurable(write: number | undefined): void {
    if (this.#isStopped) return;
    this.#durable += 1;
    for (;;) {
      const held = this.#heldMessages[0];
      if (held === undefined || held.until > this.#durable) break;
      this.#heldMessages.shift();
      for (const envelope of held.envelopes) this.#sendRaftMessage(envelope);
    }
    if (write !== undefined) this.#enqueueCoreInput({ type: 'synced', write });
  }

  /** Records in the WAL that a snapshot replaced the log during startup. */
  #replaceStoredLog({ hardState, base, configuration }: RestoredState): void {
    this.#persisted += 1;
    this.#wal.persist({ hardState, base, isReplaced: true, configuration }, () => {
      this.#onWriteDurable(undefined);
      this.#onLogChangeDurable(base.index);
    });
  }

  #persistVoteRefusalPeriod(): void {
    this.#oldPromiseExpiryNs = Infinity;
    this.#persisted += 1;
    const patienceNs = voteRefusalPeriodNs(this.#options.config);
    this.#wal.persist({ patienceNs }, () => this.#onWriteDurable(undefined));
  }

  /**
   * SAFETY (Raft §7): old segments are removed only after the snapshot and the new log base are
   * durable.
   */
  #onLogChangeDurable(base: LogIndex): void {
    if (this.#isStopped) return;
    this.#wal.removeUpTo(base);
    this.#snapshots.logChanged(base);
  }

  #installSnapshot(last: LogPosition): void {
    this.#machine = this.#snapshots.install(last);
    this.#lastApplied = last;
    this.#logClock.onApplied(this.#machine.timeMs, this.#options.scheduler.now());
    this.#pending.installed(last);
  }

  #sendRaftMessage({ to, message }: Envelope): void {
    if (this.#newcomer?.suppresses(message) === true) return;
    this.#sendToPeer(
      to,
      encodePeerMessage({ type: 'raft', message: this.#downgradeForPeer(to, message) }),
    );
  }

  /** Removes the fields that a peer of an older version cannot decode. */
  #downgradeForPeer(to: NodeId, message: Message): Message {
    const isOld = this.#options.network.readsPatience?.(to) === false;
    if (message.type !== 'append-response' || !isOld) return message;
    return { ...message, patienceNs: undefined };
  }

  #applyEntry(entry: Entry): void {
    const applied = entry.kind === 'command' ? this.#machine.apply(entry) : undefined;
    this.#lastApplied = { index: entry.index, term: entry.term };
    this.#options.observer?.applied(entry, applied);
    this.#pending.applied(entry, applied);
  }

  #serveReads(): void {
    if (this.#readsToServe.length === 0) return;
    this.#readsToServe = this.#readsToServe.filter(({ id, readIndex, leaseEndNs }) => {
      const isReady = this.#options.rules.mayServeRead({
        readIndex,
        appliedIndex: this.#lastApplied.index,
      });
      if (!isReady) {
        const isReceivingSnapshot = this.#snapshots.isReceiving;
        const mayWait = this.#options.rules.mayAwaitState({ isReceivingSnapshot });
        if (!mayWait) this.#pending.respond(id, NOT_CAUGHT_UP);
        return mayWait;
      }
      if (leaseEndNs !== undefined && !this.#holdsLease(leaseEndNs)) {
        this.#enqueueCoreInput({ type: 'read', id });
        return false;
      }
      const request = this.#pending.get(id);
      if (request?.type === 'read') {
        this.#pending.respond(
          id,
          this.#successResponse(this.#machine.read(request.key, request.of), true),
        );
      }
      return false;
    });
  }

  /** Reads the clock again, because the process may have been paused since the step. */
  #holdsLease(leaseEndNs: number): boolean {
    const nowNs = this.#options.scheduler.now();
    return this.#options.rules.holdsLease({ nowNs, leaseEndNs, isHandingOver: false });
  }

  #onMessageRejected(rejected: RejectedMessage): void {
    const { onRejected } = this.#options;
    assert(
      onRejected !== undefined,
      () => `invalid message from ${rejected.from}: ${rejected.reason}`,
    );
    onRejected(rejected);
  }

  #successResponse(value: Datum, applied: boolean): StoreResponse {
    return {
      type: 'ok',
      value,
      applied,
      servedBy: this.#options.config.id,
      term: this.#state.term,
      appliedIndex: this.#lastApplied.index,
    };
  }

  #setTimer(): void {
    const { scheduler } = this.#options;
    scheduler.wakeAt(
      Math.min(
        this.#state.deadlineNs,
        this.#pending.deadlineNs,
        this.#fsyncDueNs,
        this.#delayed.dueNs,
        this.#snapshots.deadlineNs,
      ),
      this.#runTick,
    );
  }

  #stopWithFatalError(error: unknown): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.#options.onFatal(error);
  }
}
