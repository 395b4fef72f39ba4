import type { RestoredState } from '../../raft/core/core.ts';
import {
  type HardState,
  type LogPosition,
  type Ready,
  toTerm,
  type Configuration,
} from '../../raft/core/types.ts';
import type { AtomicWalUpdate } from '../../raft/driver/wal.ts';
import { NO_CONFIGURATION } from '../../raft/core/configuration.ts';
import { LogMirror } from './log-view.ts';

/** A WAL batch that has been written but not synced. */
interface UnsyncedWalBatch {
  readonly file: string;
  readonly end: number;
  readonly records: readonly AtomicWalUpdate[];
}

export const INITIAL_HARD_STATE: HardState = { term: toTerm(0), votedFor: undefined };

/**
 * The durable state of a node's disk, derived from its writes and the disk's sync events rather
 * than from what the node believes. Torn or dropped writes become known when the node restarts and
 * reports what it recovered.
 */
export class DurableDiskState {
  hard: HardState = INITIAL_HARD_STATE;
  readonly log: LogMirror;
  /** Whether the disk records that its node is no longer a newcomer and may vote. */
  isSettled = false;
  /** The last position of each durable snapshot, intact or damaged, by file name. */
  readonly #snapshots = new Map<string, LogPosition>();
  #partGoneNs = -Infinity;
  /** Whether the page cache was lost, so that recovery reads only durable data. */
  isCacheLost = false;
  /** The unsynced batches in write order, which is also recovery order. */
  #unsynced: UnsyncedWalBatch[] = [];
  /** The records passed to the WAL but not written yet. The next batch takes all of them. */
  #handed: AtomicWalUpdate[] = [];
  /** The last reported batch. `#isMoreSynced` is set if its file was synced beyond its end. */
  #last: { readonly file: string; readonly end: number } | undefined;
  #isMoreSynced = false;
  /** The files that batches were written to. */
  readonly #written = new Set<string>();
  /** The files that recovery wrote and synced without reporting a batch. */
  readonly #renewed = new Set<string>();

  /** @param first - the node's initial configuration */
  constructor(first?: Configuration) {
    this.log = new LogMirror(first);
  }

  /** Tracks the records that a step passes to the WAL, if any. */
  trackUnwrittenWalRecords(
    step: Pick<Ready, 'write' | 'hardState' | 'logChange' | 'entries'>,
  ): void {
    const { write, hardState, logChange, entries } = step;
    if (logChange !== undefined) {
      const { type, base, configuration } = logChange;
      this.#handed.push({
        hardState,
        base,
        configuration,
        entries,
        isReplaced: type === 'replaced',
      });
    } else if (write !== undefined || hardState !== undefined) {
      this.#handed.push({ hardState, entries });
    }
  }

  onWalWritten(file: string, end: number, records: readonly AtomicWalUpdate[]): void {
    if (this.#handed.length > 0) this.#handed.splice(0, records.filter(isRaftStepRecord).length);
    this.#written.add(file);
    this.#last = { file, end };
    this.#isMoreSynced = false;
    if (records.length > 0) this.#unsynced.push({ file, end, records });
  }

  /** Records a sync. Returns the first replaced index, or Infinity if the log only grew. */
  onFileSynced(file: string, bytes: number): number {
    let replaced = Infinity;
    if (!this.#written.has(file)) {
      if (bytes > 0) this.#renewed.add(file);
      else this.#renewed.delete(file);
      return replaced;
    }
    if (file === this.#last?.file && bytes > this.#last.end) this.#isMoreSynced = true;
    for (;;) {
      const batch = this.#unsynced[0];
      // A batch counts only after all earlier ones, since recovery stops at the first missing
      // batch.
      if (batch === undefined || batch.file !== file || batch.end > bytes) return replaced;
      this.#unsynced.shift();
      replaced = Math.min(replaced, replayWalBatch(this, batch));
    }
  }

  /** The last position of the newest durable snapshot. */
  get newestSnapshotPosition(): LogPosition | undefined {
    let newest: LogPosition | undefined;
    for (const last of this.#snapshots.values()) {
      if (newest === undefined || last.index > newest.index) newest = last;
    }
    return newest;
  }

  /** Records the time at which a partial snapshot file was removed or renamed. */
  onPartialSnapshotRemoved(atNs: number): void {
    this.#partGoneNs = atNs;
  }

  /** Records that a snapshot file is durable (gone if `bytes` is 0). Returns true if new. */
  onSnapshotSynced(
    file: string,
    last: LogPosition,
    bytes: number,
    atNs: number = Infinity,
  ): boolean {
    // A snapshot of the same position is replacing this one, which counts until the rename is
    // durable.
    if (bytes === 0 && atNs === this.#partGoneNs) return false;
    const isNew = bytes > 0 && !this.#snapshots.has(file);
    if (bytes > 0) this.#snapshots.set(file, last);
    else this.#snapshots.delete(file);
    return isNew;
  }

  /** The last position that survives any crash, in the log or else in the newest snapshot. */
  get lastDurablePosition(): LogPosition {
    const { newestSnapshotPosition: snapshot, log } = this;
    if (snapshot === undefined || log.containsPosition(snapshot)) return log.lastPosition;
    return snapshot;
  }

  /** The configuration at `lastDurablePosition`, or undefined if the log does not reach it. */
  get configuration(): Configuration | undefined {
    const { newestSnapshotPosition: snapshot, log } = this;
    return snapshot === undefined || log.containsPosition(snapshot) ? log.configuration : undefined;
  }

  /**
   * Returns whether a recovered state is explained by the writes: all synced batches plus a prefix
   * of the unsynced ones. The prefix may include an unreported batch, written by the call in which
   * the node died. On success, all other writes are discarded.
   */
  tryMatchRecoveredState(restored: RestoredState): boolean {
    // The node may have died while writing a batch with only some of the pending records.
    const unreported = this.#handed.map((records) => ({ file: '', end: 0, records: [records] }));
    const candidates = [...this.#unsynced, ...unreported];
    for (let kept = candidates.length; kept >= 0; kept--) {
      const expected = { hard: this.hard, log: kept === 0 ? this.log : this.log.copy() };
      for (const batch of candidates.slice(0, kept)) replayWalBatch(expected, batch);
      const isJoined = !matchesRestoredState(expected, restored);
      if (isJoined && !matchesRestoredState(resetLogToSnapshot(expected, restored), restored))
        continue;
      const isUnreportedSynced = this.#isMoreSynced && kept > this.#unsynced.length;
      this.#unsynced = candidates.slice(0, kept);
      this.#handed = [];
      if (isUnreportedSynced || this.#renewed.size > 0) this.#markRecoveredBatchesDurable();
      // The node is about to record that its log starts after the snapshot.
      const { base, configuration } = restored;
      if (isJoined) this.#handed = [{ base, isReplaced: true, configuration }];
      return true;
    }
    return false;
  }

  /** Marks the recovered batches as durable, since recovery synced or copied them. */
  #markRecoveredBatchesDurable(): void {
    for (const batch of this.#unsynced) replayWalBatch(this, batch);
    this.#unsynced = [];
    for (const file of this.#renewed) this.#written.add(file);
    this.#renewed.clear();
  }

  /**
   * Returns whether the entry, or a snapshot that covers it, survives any crash.
   *
   * @param position - must be committed, since snapshots cover only committed entries
   */
  hasDurableEntry(position: LogPosition): boolean {
    if (this.log.containsPosition(position)) return true;
    return position.index <= (this.newestSnapshotPosition?.index ?? 0);
  }
}

/** Returns whether the records come from a step, unlike settings and the newcomer flag. */
function isRaftStepRecord({ hardState, base, entries = [] }: AtomicWalUpdate): boolean {
  return hardState !== undefined || base !== undefined || entries.length > 0;
}

function replayWalBatch(
  contents: { hard: HardState; readonly log: LogMirror; isSettled?: boolean },
  batch: UnsyncedWalBatch,
): number {
  let replaced = Infinity;
  for (const records of batch.records) {
    const { hardState, base, isReplaced, configuration, entries, isNewcomer } = records;
    if (isNewcomer === false) contents.isSettled = true;
    if (hardState !== undefined) contents.hard = hardState;
    if (base !== undefined && isReplaced === true) {
      replaced = Math.min(replaced, base.index + 1);
      contents.log.reset(base, [], configuration ?? NO_CONFIGURATION);
    } else if (base !== undefined) contents.log.compactUpTo(base);
    const first = entries?.[0];
    if (entries === undefined || first === undefined) continue;
    if (first.index <= contents.log.lastIndex) replaced = Math.min(replaced, first.index);
    for (const entry of entries) contents.log.truncateAndAppendEntry(entry);
  }
  return replaced;
}

/** Restarts the log after the snapshot if it lacks the snapshot's last entry (Raft §7). */
function resetLogToSnapshot(
  { hard, log }: { readonly hard: HardState; readonly log: LogMirror },
  { snapshot, configuration }: RestoredState,
): { readonly hard: HardState; readonly log: LogMirror } {
  if (snapshot === undefined || log.containsPosition(snapshot)) return { hard, log };
  const behind = new LogMirror();
  behind.reset(snapshot, [], configuration ?? NO_CONFIGURATION);
  const isLater = snapshot.term > hard.term;
  return { hard: isLater ? { term: snapshot.term, votedFor: undefined } : hard, log: behind };
}

function matchesRestoredState(
  { hard, log }: { readonly hard: HardState; readonly log: LogMirror },
  { hardState, base, entries }: RestoredState,
): boolean {
  return (
    hard.term === hardState.term &&
    hard.votedFor === hardState.votedFor &&
    log.base.index === base.index &&
    log.lastIndex === base.index + entries.length &&
    entries.every((entry) => log.termAt(entry.index) === entry.term)
  );
}
