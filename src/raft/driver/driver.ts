import { assert } from '../../lib/assert.ts';
import { makeRaftCore, type RaftCore } from '../core/core.ts';
import { voteRefusalPeriodNs } from '../core/lease.ts';
import type {
  Entry,
  Envelope,
  RaftCoreInput,
  LogIndex,
  LogCompactionOrReset,
  LogPosition,
  Message,
  NodeId,
  Ready,
  CommitConflictRejection,
  Role,
  Term,
  Configuration,
} from '../core/types.ts';
import type { DriverOptions } from './driver-options.ts';
import {
  type MembershipChangeResponse,
  type RequestedVoterSet,
  type MembersStatus,
  membersStatus,
} from './membership.ts';
import { EmptyDiskVotingGuard } from './newcomer.ts';
import { checkPeerMessage } from './peer-check.ts';
import { decodePeerMessage, encodePeerMessage } from './peer-message.ts';
import { type DriverState, RequestRouter } from './request-router.ts';
import type { StoreResponse, ReadConsistencyLevel, Request } from './requests.ts';
import { validateRestoredState } from './restored-check.ts';
import { recoverState, type RecoveredState, rewriteSnapshot } from './snapshot-files.ts';
import { type SnapshotSettings, SnapshotManager, type SnapshotStatus } from './snapshots.ts';
import { drawWalSalt, readWal, Wal, type AtomicWalUpdate } from './wal.ts';
import type { TornWriteTail } from './wal-segments.ts';

export type { DriverOptions } from './driver-options.ts';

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
  readonly reads: Readonly<Record<ReadConsistencyLevel, number>>;
  /** The number of requests that await a response. */
  readonly pending: number;
  /** The inputs for the next turn, the delayed proposals, and the messages that wait for fsync. */
  readonly queues: { readonly inputs: number; readonly delayed: number; readonly held: number };
  readonly walBatches: number;
  readonly walSegments: number;
  readonly snapshot: SnapshotStatus;
}

const SNAPSHOTS_DISABLED: SnapshotSettings = { threshold: Infinity, trailing: 0 };
const TICK_INPUT: RaftCoreInput = { type: 'tick' };
const CLEAR_NEWCOMER_FLAG_RECORD: Pick<AtomicWalUpdate, 'isNewcomer'> = { isNewcomer: false };

function logChangeToWalRecords({
  type,
  base,
  configuration,
}: LogCompactionOrReset): AtomicWalUpdate {
  return { base, configuration, ...(type === 'replaced' ? { isReplaced: true } : {}) };
}

/** Whether two vote messages are interchangeable, so that one of them can be dropped. */
function isDuplicateVoteMessage({ to, message: a }: Envelope, other: Envelope): boolean {
  const b = other.message;
  if (to !== other.to || a.term !== b.term) return false;
  if (a.type === 'request-vote') return b.type === 'request-vote' && a.preVote === b.preVote;
  if (a.type !== 'vote-response' || b.type !== 'vote-response') return false;
  return a.preVote === b.preVote && a.granted === b.granted;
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
  readonly #state: DriverState;
  readonly #snapshots: SnapshotManager;
  readonly #router: RequestRouter;
  /** The inputs for the next turn. */
  #inputs: RaftCoreInput[] = [];
  /** The number of client requests in `#inputs`. Only these may delay a turn for batching. */
  #requests = 0;
  // These callbacks are passed to the scheduler in every turn, so they are allocated once.
  readonly #runTurn = (): void => this.#stepCoreWithInputs();
  readonly #requestsWaiting = (): number => this.#requests;
  readonly #runTick = (): void => this.#enqueueCoreInput(TICK_INPUT);
  #isTurnDue = false;
  #isStopped = false;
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
    const found = await recoverState(disk, options, stored);
    validateRestoredState(found.restored);
    // Everything above only reads the directory; the steps below modify it.
    const wal = await Wal.openFromReplay(
      disk,
      {
        identity,
        configuration,
        patienceNs: voteRefusalPeriodNs(config),
        fsync: options.fsync,
        salt: drawWalSalt(options.random.fork('wal')),
        onFailure: (error) => driver.#stopWithFatalError(error),
        onWritten: (file, end, records) => observer?.onBatchWritten?.(file, end, records),
        onRemoved: (name) => observer?.onSnapshotEvent?.({ type: 'segment-removed', name }),
        segmentBytesMax,
      },
      stored,
    );
    for (const name of found.leftovers) await disk.remove(name);
    if (found.isLogReplaced && found.snapshot !== undefined) {
      await rewriteSnapshot(disk, found.snapshot);
    }
    const { tornBytes } = stored;
    const { restored, damages, machine, isLogReplaced } = found;
    observer?.onRestored?.(restored, tornBytes);
    const last = found.snapshot?.last;
    observer?.onSnapshotEvent?.({ type: 'restored', last, machine, damages, isLogReplaced });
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
    this.#snapshots = new SnapshotManager(
      {
        settings: options.snapshots ?? SNAPSHOTS_DISABLED,
        rules: options.rules,
        disk: options.disk,
        scheduler: options.scheduler,
        owner: options,
        cpuNs: options.cpuNs ?? (() => options.scheduler.now()),
        retryNs: options.config.electionTimeout.minNs,
        send: (to, message) =>
          options.network.send(to, encodePeerMessage({ type: 'raft', message })),
        enqueue: (input) => this.#enqueueCoreInput(input),
        configurationAt: (index) =>
          options.rules.sortMembersForSnapshot(core.configurationAt(index)),
        onFailure: (error) => this.#stopWithFatalError(error),
        observer: (event) => {
          if (!this.#isStopped) options.observer?.onSnapshotEvent?.(event);
        },
      },
      found,
    );
    const { hardState, base, configuration, patienceNs = 0 } = found.restored;
    if (found.isLogReplaced) this.#writeToWal({ hardState, base, isReplaced: true, configuration });
    if (patienceNs > voteRefusalPeriodNs(options.config)) {
      this.#oldPromiseExpiryNs = options.scheduler.now() + patienceNs;
    }
    this.#state = {
      ready: core.step([], options.scheduler.now()),
      machine: found.machine,
      lastApplied: found.restored.snapshot ?? found.restored.base,
    };
    this.#router = new RequestRouter(options, this.#state, {
      enqueue: (input) => this.#enqueueCoreInput(input),
      setTimer: () => this.#setTimer(),
      isReceivingSnapshot: () => this.#snapshots.isReceiving,
    });
    options.onConfiguration?.(this.#state.ready.configuration);
    if (options.fsync === 'interval') {
      this.#fsyncDueNs = options.scheduler.now() + options.fsyncIntervalNs;
    }
  }

  /** Submits a client request. `done` is called exactly once, unless the node stops. */
  submitClientRequest(request: Request, done: (answer: StoreResponse) => void): void {
    this.#router.submit(request, done);
  }

  /** Requests a new set of voters. `done` is called exactly once, unless the node stops. */
  changeMembers(change: RequestedVoterSet, done: (answer: MembershipChangeResponse) => void): void {
    this.#router.changeMembers(change, done);
  }

  /**
   * Handles a message from a peer.
   *
   * @throws DecodeError if the message is invalid; the transport then closes the connection
   */
  handlePeerMessage(from: NodeId, bytes: Uint8Array): void {
    const peerMessage = decodePeerMessage(bytes);
    if (peerMessage.type !== 'raft') return this.#router.onPeerMessage(from, peerMessage);
    const { message } = peerMessage;
    checkPeerMessage(message);
    if (this.#newcomer?.mustDropIncoming(message) === true) return;
    this.#enqueueCoreInput({ type: 'message', from, message });
  }

  /** Reports that recent messages to this peer may have been lost. */
  handlePeerDisconnect(peer: NodeId): void {
    this.#snapshots.onPeerDisconnected(peer);
    this.#enqueueCoreInput({ type: 'disconnected', peer });
  }

  /** Stops all further steps and responses. */
  stop(): void {
    this.#isStopped = true;
  }

  /** The latest configuration, committed or not. */
  get configuration(): Configuration {
    return this.#state.ready.configuration;
  }

  status(): DriverStatus {
    const { role, term, leader, commitIndex, firstIndex, lastIndex } = this.#state.ready;
    return {
      id: this.#options.config.id,
      role,
      term,
      leader,
      commitIndex,
      lastApplied: this.#state.lastApplied.index,
      log: { firstIndex, lastIndex },
      members: membersStatus(this.#state.ready),
      requests: { ...this.#router.responseCounts },
      reads: { ...this.#router.readCounts },
      pending: this.#router.pending.size,
      queues: {
        inputs: this.#isTurnDue ? this.#inputs.length : 0,
        delayed: this.#router.batcher.length,
        held: this.#heldMessages.length,
      },
      walBatches: this.#wal.batches,
      walSegments: this.#wal.segmentCount,
      snapshot: this.#snapshots.status(),
    };
  }

  #enqueueCoreInput(input: RaftCoreInput): void {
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
    const { batcher } = this.#router;
    if (batcher.isEnabled) for (const input of batcher.takeDue(now)) inputs.push(input);
    try {
      const ready = this.#core.step(inputs, now);
      this.#options.observer?.onStep?.(inputs, ready);
      this.#processCoreOutputs(ready);
      this.#snapshots.afterStep(inputs, ready, this.#state);
      if (now >= this.#snapshots.deadlineNs) this.#snapshots.tick();
      this.#router.pending.expireOverdue(now);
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
    const isNew = ready.configuration !== this.#state.ready.configuration;
    this.#state.ready = ready;
    for (const rejected of ready.rejected) this.#onMessageRejected(rejected);
    if (isNew) this.#options.onConfiguration?.(ready.configuration);
    if (ready.messages.length > 0) {
      // Messages are sent before the local write (thesis §10.2.1) and before client responses.
      // Forty responses take half a millisecond, during which the followers can already work.
      for (const envelope of ready.messages) this.#sendRaftMessage(envelope);
      this.#options.network.flush?.();
    }
    this.#persistToWal(ready);
    this.#router.trackAcceptedProposals(ready);
    if (ready.installed !== undefined) this.#installSnapshot(ready.installed);
    for (const entry of ready.committed) this.#applyEntry(entry);
    this.#router.respondAfterApply(ready);
  }

  #persistToWal(ready: Ready): void {
    const { hardState, entries, write, logChange } = ready;
    const isSettled = this.#liftsVotingRestriction(ready);
    if (hardState !== undefined || entries.length > 0 || logChange !== undefined || isSettled) {
      const records = logChange === undefined ? undefined : logChangeToWalRecords(logChange);
      const settled = isSettled ? CLEAR_NEWCOMER_FLAG_RECORD : undefined;
      this.#writeToWal({ hardState, ...records, entries, ...settled }, write);
    }
    if (ready.messagesAfterSync.length === 0) return;
    if (this.#durable === this.#persisted) {
      for (const envelope of ready.messagesAfterSync) this.#sendRaftMessage(envelope);
    } else {
      this.#holdUntilDurable(ready.messagesAfterSync);
    }
  }

  /** @param write - the number by which the core knows this write, if it does */
  #writeToWal(records: AtomicWalUpdate, write?: number): void {
    const { base } = records;
    this.#persisted += 1;
    this.#wal.persist(records, () => {
      this.#onWriteDurable(write);
      if (base !== undefined) this.#onLogChangeDurable(base.index);
    });
  }

  #liftsVotingRestriction(ready: Ready): boolean {
    if (this.#newcomer === undefined) return false;
    const lastApplied = ready.committed.at(-1) ?? ready.installed ?? this.#state.lastApplied;
    if (!this.#newcomer.shouldLiftVoteRestriction(ready, lastApplied)) return false;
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

  #persistVoteRefusalPeriod(): void {
    this.#oldPromiseExpiryNs = Infinity;
    this.#writeToWal({ patienceNs: voteRefusalPeriodNs(this.#options.config) });
  }

  /**
   * SAFETY (Raft §7): old segments are removed only after the snapshot and the new log base are
   * durable.
   */
  #onLogChangeDurable(base: LogIndex): void {
    if (this.#isStopped) return;
    this.#wal.removeUpTo(base);
    this.#snapshots.onLogBaseDurable(base);
  }

  #installSnapshot(last: LogPosition): void {
    this.#state.machine = this.#snapshots.takeInstalledStateMachine(last);
    this.#state.lastApplied = last;
    this.#router.onSnapshotInstalled(last);
  }

  #sendRaftMessage({ to, message }: Envelope): void {
    if (this.#newcomer?.isForbiddenVoteRequest(message) === true) return;
    const bytes = encodePeerMessage({ type: 'raft', message: this.#downgradeForPeer(to, message) });
    this.#options.network.send(to, bytes);
  }

  /** Removes the fields that a peer of an older version cannot decode. */
  #downgradeForPeer(to: NodeId, message: Message): Message {
    const isOld = this.#options.network.supportsVoteRefusalField?.(to) === false;
    if (message.type !== 'append-response' || !isOld) return message;
    return { ...message, patienceNs: undefined };
  }

  #applyEntry(entry: Entry): void {
    const applied = entry.kind === 'command' ? this.#state.machine.apply(entry) : undefined;
    this.#state.lastApplied = { index: entry.index, term: entry.term };
    this.#options.observer?.onEntryApplied?.(entry, applied);
    this.#router.pending.onEntryApplied(entry, applied);
  }

  #onMessageRejected(rejected: CommitConflictRejection): void {
    const { onRejected } = this.#options;
    assert(
      onRejected !== undefined,
      () => `invalid message from ${rejected.from}: ${rejected.reason}`,
    );
    onRejected(rejected);
  }

  #setTimer(): void {
    const deadlineNs = Math.min(
      this.#state.ready.deadlineNs,
      this.#router.deadlineNs,
      this.#fsyncDueNs,
      this.#snapshots.deadlineNs,
    );
    this.#options.scheduler.wakeAt(deadlineNs, this.#runTick);
  }

  #stopWithFatalError(error: unknown): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.#options.onFatal(error);
  }
}
