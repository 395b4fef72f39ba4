import { defined } from '../../lib/assert.ts';
import type { RaftSafetyRules } from '../core/rules.ts';
import {
  type RaftCoreInput,
  type LogIndex,
  logIndex,
  type LogPosition,
  type Message,
  type NodeId,
  type Ready,
  type Term,
  type Configuration,
} from '../core/types.ts';
import type { StateMachine } from '../kv/state-machine.ts';
import type { Disk, Scheduler, SnapshotEvent } from './ports.ts';
import type {
  RecoveredState,
  SnapshotNameAndPosition,
  SnapshotRestoreOptions,
  StoredSnapshot,
} from './snapshot-files.ts';
import { AppliedBytesTracker } from './applied-bytes.ts';
import { SnapshotReceiver } from './snapshot-receiver.ts';
import { SnapshotSender } from './snapshot-sender.ts';
import { SnapshotTaker } from './snapshot-taker.ts';

export interface SnapshotSettings {
  /** The number of applied entries between snapshots; Infinity disables the limit. */
  readonly threshold: number;
  /** The number of entries retained before a snapshot, so that slow followers need none. */
  readonly trailing: number;
  /** Optional byte limits; whichever of the entry and byte limits is reached first applies. */
  readonly thresholdBytes?: number;
  readonly trailingBytes?: number;
  /** The bytes encoded per turn, sent per message, and in flight per follower. */
  readonly sliceBytes?: number;
  readonly chunkBytes?: number;
  readonly windowBytes?: number;
}

export interface SnapshotManagerOptions {
  readonly settings: SnapshotSettings;
  readonly rules: Pick<RaftSafetyRules, 'isSnapshotDue'>;
  readonly disk: Disk;
  readonly scheduler: Scheduler;
  readonly owner: SnapshotRestoreOptions;
  readonly cpuNs: () => number;
  readonly retryNs: number;
  readonly send: (to: NodeId, message: Message) => boolean;
  readonly enqueue: (input: RaftCoreInput) => void;
  /** Returns the configuration in effect at an applied index. */
  readonly configurationAt: (index: LogIndex) => Configuration;
  readonly onFailure: (error: unknown) => void;
  readonly observer: (event: SnapshotEvent) => void;
}

/** The snapshot section of `/status`. */
export interface SnapshotStatus {
  /** The last index of the newest snapshot; 0 if there is none. */
  readonly lastIndex: number;
  readonly bytes: number;
  readonly isTaking: boolean;
  /** Whether a snapshot from the leader is partly received. */
  readonly isReceiving: boolean;
  readonly taken: number;
  readonly installed: number;
  /** The total number of slices written. */
  readonly slices: number;
  readonly sliceCpuNsMax: number;
}

/**
 * The log after a snapshot that is being sent is retained for its follower, up to this multiple of
 * the normal retention.
 */
const LOG_RETENTION_FACTOR_WHILE_SENDING = 4;
/** An abandoned snapshot is retried after this share of the threshold. */
const SNAPSHOT_RETRY_THRESHOLD_SHARE = 0.25;

export interface AppliedState {
  readonly lastApplied: LogPosition;
  readonly machine: StateMachine;
}

/** Coordinates taking, sending, receiving and removing snapshots, and log compaction (§7). */
export class SnapshotManager {
  readonly #options: SnapshotManagerOptions;
  readonly #taker: SnapshotTaker;
  readonly #sender: SnapshotSender;
  readonly #receiver: SnapshotReceiver;
  /** The newest complete and durable snapshot. */
  #newest: StoredSnapshot | undefined;
  /** Older or corrupt snapshots, which are removed once they are useless. */
  #others: SnapshotNameAndPosition[];
  /** A snapshot that is unreadable or was reported as corrupt, so a new one must be taken. */
  #unusable: StoredSnapshot | undefined;
  /** The durable base of the stored log. */
  #base: LogIndex;
  /** The applied index that triggers the next snapshot; `#nextBytes` is the byte equivalent. */
  #nextIndex: number;
  #nextBytes: number;
  readonly #thresholdBytes: number;
  readonly #applied = new AppliedBytesTracker();
  #term: Term;
  #removing: Promise<void> = Promise.resolve();
  #taken = 0;
  #installed = 0;

  constructor(options: SnapshotManagerOptions, found: RecoveredState) {
    this.#options = options;
    const { settings, disk, scheduler, owner, cpuNs, retryNs, onFailure, observer } = options;
    const { sliceBytes, chunkBytes, windowBytes } = settings;
    this.#newest = found.snapshot;
    this.#others = [...found.others];
    this.#base = found.restored.base.index;
    this.#nextIndex = (found.snapshot?.last.index ?? 0) + settings.threshold;
    const { base, entries, snapshot = base } = found.restored;
    // Entries after the snapshot are counted when they are applied again.
    this.#applied.countAppliedEntries(entries.slice(0, snapshot.index - base.index));
    this.#thresholdBytes = settings.thresholdBytes ?? Infinity;
    this.#nextBytes = this.#applied.total + this.#thresholdBytes;
    this.#term = found.restored.hardState.term;
    this.#taker = new SnapshotTaker({
      disk,
      now: () => scheduler.now(),
      cpuNs,
      wake: () => options.enqueue({ type: 'tick' }),
      sliceBytes,
      onTaken: (snapshot) => this.#onSnapshotTaken(snapshot),
      onAbandoned: ({ last }, why) => this.#onSnapshotAbandoned(last, why),
      onFailure,
    });
    this.#sender = new SnapshotSender({
      disk,
      chunkBytes,
      windowBytes,
      retryNs,
      now: () => scheduler.now(),
      send: options.send,
      onStarted: (to, last, offset) => observer({ type: 'sent', to, last, offset }),
      onUnusable: (snapshot) => {
        this.#unusable = snapshot;
      },
    });
    this.#receiver = new SnapshotReceiver({
      disk,
      owner,
      respond: (to, answer) =>
        void options.send(to, { type: 'snapshot-response', term: this.#term, ...answer }),
      onReceived: (snapshot) => this.#onSnapshotReceived(snapshot),
      onDamaged: (last, why) => observer({ type: 'damaged', last, why }),
      onAbandoned: (last, why) => observer({ type: 'abandoned', was: 'received', last, why }),
      onFailure,
    });
  }

  /** Returns the state machine of a received snapshot that the core has installed. */
  takeInstalledStateMachine(last: LogPosition): StateMachine {
    const machine = defined(
      this.#receiver.takeRestoredMachine(last),
      'the core may install only a snapshot that the receiver has completed',
    );
    this.#taker.abandon('a newer snapshot was installed');
    this.#nextIndex = last.index + this.#options.settings.threshold;
    this.#nextBytes = this.#applied.total + this.#thresholdBytes;
    this.#installed += 1;
    this.#options.observer({ type: 'installed', last, machine });
    return machine;
  }

  /** Runs after each step, once its committed entries are applied. */
  afterStep(inputs: readonly RaftCoreInput[], ready: Ready, state: AppliedState): void {
    this.#term = ready.term;
    this.#applied.countAppliedEntries(ready.committed);
    for (const { from, chunk } of ready.chunks) this.#receiver.receiveChunk(from, chunk);
    this.#receiver.dropIfCommitted(ready.commitIndex);
    if (this.#sender.isBusy) this.#passResponsesToSender(inputs, ready.term);
    const { needSnapshot, term } = ready;
    const isUsable = this.#newest !== this.#unusable;
    this.#sender.reconcileTransfers(needSnapshot, term, isUsable ? this.#newest : undefined);
    if (this.#taker.isBusy) return;
    const isDue = this.#options.rules.isSnapshotDue({
      appliedIndex: state.lastApplied.index,
      nextIndex: this.#nextIndex,
      appliedBytes: this.#applied.total,
      nextBytes: this.#nextBytes,
    });
    if (isDue || (!isUsable && this.#newest !== undefined)) this.#takeSnapshot(state);
  }

  get isReceiving(): boolean {
    return this.#receiver.isReceiving;
  }

  onLogBaseDurable(base: LogIndex): void {
    this.#base = base;
    this.#applied.dropMarksBefore(base);
    this.#removeOldSnapshots();
  }

  onPeerDisconnected(peer: NodeId): void {
    this.#sender.onDisconnected(peer);
  }

  get deadlineNs(): number {
    return Math.min(this.#sender.deadlineNs, this.#taker.dueNs);
  }

  tick(): void {
    this.#sender.retryOverdueTransfers();
    this.#taker.writeNextSlice();
  }

  status(): SnapshotStatus {
    return {
      lastIndex: this.#newest?.last.index ?? 0,
      bytes: this.#newest?.bytes ?? 0,
      isTaking: this.#taker.isBusy,
      isReceiving: this.isReceiving,
      taken: this.#taken,
      installed: this.#installed,
      slices: this.#taker.slices,
      sliceCpuNsMax: this.#taker.sliceCpuNsMax,
    };
  }

  #passResponsesToSender(inputs: readonly RaftCoreInput[], term: Term): void {
    for (const input of inputs) {
      if (input.type !== 'message' || input.message.type !== 'snapshot-response') continue;
      if (input.message.term === term) this.#sender.onResponse(input.from, input.message);
    }
  }

  #takeSnapshot({ lastApplied, machine }: AppliedState): void {
    const { owner, configurationAt, observer } = this.#options;
    const { clusterId } = owner;
    const configuration = configurationAt(lastApplied.index);
    observer({ type: 'begun', last: lastApplied, machine });
    this.#nextBytes = this.#applied.total + this.#thresholdBytes;
    this.#taker.begin({ clusterId, last: lastApplied, configuration }, machine.freeze());
  }

  /** SAFETY (Raft §7): entries may be compacted only now that the snapshot is durable. */
  #onSnapshotTaken(snapshot: StoredSnapshot): void {
    const { settings, enqueue, observer } = this.#options;
    const { last, bytes } = snapshot;
    this.#taken += 1;
    this.#nextIndex = Math.max(this.#nextIndex, last.index + settings.threshold);
    this.#registerSnapshot(snapshot);
    observer({ type: 'taken', last, bytes });
    const upTo = this.#compactionEndIndex(last.index);
    if (upTo > this.#base) enqueue({ type: 'compact', upTo: logIndex(upTo) });
    this.#removeOldSnapshots();
  }

  #compactionEndIndex(last: LogIndex): number {
    const { threshold, trailing, trailingBytes = Infinity } = this.#options.settings;
    const upTo = Math.max(last - trailing, this.#applied.indexAtBytesBefore(last, trailingBytes));
    const retainedEntries = LOG_RETENTION_FACTOR_WHILE_SENDING * (trailing + threshold);
    const retainedBytes =
      LOG_RETENTION_FACTOR_WHILE_SENDING * (trailingBytes + this.#thresholdBytes);
    const retentionFloor = Math.max(
      upTo - retainedEntries,
      this.#applied.indexAtBytesBefore(last, retainedBytes),
    );
    return Math.min(upTo, Math.max(this.#sender.oldestSendingSnapshotIndex, retentionFloor));
  }

  #onSnapshotAbandoned(last: LogPosition, why: string): void {
    this.#nextIndex =
      last.index + Math.ceil(this.#options.settings.threshold * SNAPSHOT_RETRY_THRESHOLD_SHARE);
    this.#nextBytes = this.#applied.total + this.#thresholdBytes * SNAPSHOT_RETRY_THRESHOLD_SHARE;
    this.#unusable = undefined;
    this.#options.observer({ type: 'abandoned', was: 'taken', last, why });
  }

  #onSnapshotReceived(snapshot: StoredSnapshot): void {
    const { last, configuration } = snapshot;
    this.#registerSnapshot(snapshot);
    this.#options.observer({ type: 'received', last });
    this.#options.enqueue({ type: 'snapshot-received', last, configuration });
  }

  #registerSnapshot(snapshot: StoredSnapshot): void {
    const before = this.#newest;
    this.#others = this.#others.filter(({ name }) => name !== snapshot.name);
    if (before !== undefined && before.last.index > snapshot.last.index) {
      this.#others.push(snapshot);
      return;
    }
    if (before !== undefined && before.name !== snapshot.name) this.#others.push(before);
    this.#newest = snapshot;
  }

  /**
   * Removes older snapshots, except one fallback that the log reaches back to. A file with a later
   * position is kept, because a new snapshot may be about to take its name.
   */
  #removeOldSnapshots(): void {
    const newest = this.#newest?.last.index ?? 0;
    const older = this.#others
      .filter(({ name, last }) => last.index < newest && !this.#sender.isSendingSnapshotFile(name))
      .toSorted((a, b) => b.last.index - a.last.index);
    const spare = older.find((file) => file.isDamaged !== true && file.last.index >= this.#base);
    const gone = older.filter((file) => file !== spare);
    if (gone.length === 0) return;
    this.#others = this.#others.filter((file) => !gone.includes(file));
    const remove = async (): Promise<void> => {
      for (const { name } of gone) await this.#options.disk.remove(name);
    };
    this.#removing = this.#removing.then(remove).catch(this.#options.onFailure);
  }
}
