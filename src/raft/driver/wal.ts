import { type ByteWriter, DecodeError } from '../../lib/bytes.ts';
import type { SeededRandomGenerator } from '../../lib/prng.ts';
import type { RestoredState } from '../core/core.ts';
import { isOwnDirectory } from '../core/rules.ts';
import type { LogIndex, Configuration } from '../core/types.ts';
import type { Disk } from './ports.ts';
import {
  startsWithSegmentHead,
  type BatchRetentionInfo,
  type SegmentStartState,
  WalContents,
  type WalIdentity,
  type AtomicWalUpdate,
  writeSegmentHeader,
  writeOwnerRecord,
  writeRecords,
} from './wal-records.ts';
import { type WalWritePosition, readWalDirectory, rewriteUnsyncedTail } from './wal-recovery.ts';
import {
  encodeBatch,
  segmentName,
  type BatchWithLocation,
  type ParsedWalSegments,
  WalDamage,
} from './wal-segments.ts';
import { type SegmentRetentionInfo, SegmentList } from './wal-compaction.ts';
import { SegmentPreallocator } from './wal-spare.ts';

export { WalDamage } from './wal-segments.ts';
export type { WalIdentity, AtomicWalUpdate } from './wal-records.ts';

export const SEGMENT_BYTES_MAX: number = 8 * 1024 * 1024;

/**
 * A compaction starts a new segment if the current one is at least this full. By then most of its
 * preallocated zeros are used and the next segment is ready.
 */
const EARLY_ROTATION_FILL_SHARE = 0.5;

/**
 * `always` syncs each batch before acknowledging it. `interval` relies on the owner calling
 * `syncNow`. `never` leaves it to the OS. The last two lose acknowledged writes in a power failure.
 */
export type FsyncMode = 'always' | 'interval' | 'never';

export function drawWalSalt(random: SeededRandomGenerator): number {
  return random.integer(1, 2 ** 21 - 1) * 2 ** 32 + random.integer(0, 2 ** 32 - 1);
}

export interface WalOptions {
  readonly identity: WalIdentity;
  /** The initial configuration. It is stored once and ignored on later starts. */
  readonly configuration?: Configuration;
  /** The vote refusal period that this node will promise to leaders; none by default. */
  readonly patienceNs?: number;
  readonly fsync: FsyncMode;
  /** An unguessable value that marks the batches of a new WAL. See `BatchSaltAndSyncMark`. */
  readonly salt: number;
  readonly segmentBytesMax?: number | undefined;
  /** Called once after a disk failure. Nothing is written afterwards. */
  readonly onFailure: (error: unknown) => void;
  /** Called when a batch has been written but not yet synced. */
  readonly onWritten?: (file: string, end: number, records: readonly AtomicWalUpdate[]) => void;
  /** Called when a segment that a snapshot covers has been removed. */
  readonly onRemoved?: (name: string) => void;
}

/** The records of one group commit, and the callbacks that wait for it. */
interface GroupCommitBatch {
  readonly records: AtomicWalUpdate[];
  readonly done: (() => void)[];
}

/** A write that needs no sync completes immediately. */
const RESOLVED_WRITE_PROMISE: Promise<void> = Promise.resolve();

/**
 * The write-ahead log, which stores the hard state and entries in numbered, checksummed batches.
 *
 * Group commit: all records that arrive during one write share the next batch and its fsync.
 * SAFETY: each batch records how far the log was synced before it. A valid batch after a corrupt
 * one can thus prove that synced data was lost, and recovery then fails. Any other invalid tail was
 * never promised to survive a power failure and is discarded.
 */
export class Wal {
  readonly #disk: Disk;
  readonly #options: WalOptions;
  #number: number;
  readonly #salt: number;
  /** The number of the last durable batch. Used only in modes other than `always`. */
  #synced: number;
  #segment: string;
  #segmentBytes: number;
  #segmentIsNew: boolean;
  /** The current persistent state, which is repeated in the head of each new segment. */
  readonly #head: { -readonly [K in keyof SegmentStartState]: SegmentStartState[K] };
  readonly #segments: SegmentList;
  #removing: Promise<void> = Promise.resolve();
  #segmentIsPreallocated = false;
  readonly #segmentBytesMax: number;
  readonly #spare: SegmentPreallocator;
  #waiting: GroupCommitBatch = { records: [], done: [] };
  #isWriting = false;
  #hasFailed = false;
  /** The number of batches written, which shows the effect of group commit. */
  batches = 0;

  private constructor(
    disk: Disk,
    options: WalOptions,
    end: WalWritePosition,
    stored: ReplayedWalDirectory,
  ) {
    this.#disk = disk;
    this.#options = options;
    this.#number = end.nextNumber;
    this.#synced = end.nextNumber - 1;
    this.#salt = end.salt;
    this.#segment = end.segment;
    this.#segmentBytes = end.segmentBytes;
    this.#segmentIsNew = end.segmentIsNew;
    const { identity } = options;
    const { hardState, last, isNewcomer, patienceNs } = stored.contents;
    const configuration = stored.contents.configuration ?? options.configuration;
    this.#head = { identity, hardState, configuration, last, isNewcomer, patienceNs };
    this.#segments = SegmentList.fromRecoveredSegments(
      stored.segments,
      end.segment,
      stored.log.batches.length > 0,
    );
    this.#segmentBytesMax = options.segmentBytesMax ?? SEGMENT_BYTES_MAX;
    this.#spare = new SegmentPreallocator(disk, this.#segmentBytesMax);
  }

  /**
   * Recovers the WAL: discards a torn tail and makes the rest durable, since it may be only in the
   * page cache.
   *
   * @throws WalDamage if synced data is corrupt or belongs to another node; also disk errors, after
   *   which the call can be retried
   */
  static async open(
    disk: Disk,
    options: WalOptions,
  ): Promise<ReplayedWalDirectory & { readonly wal: Wal }> {
    const stored = await readWal(disk, options);
    return { ...stored, wal: await Wal.openFromReplay(disk, options, stored) };
  }

  /** The second half of `open`. Only it writes, so a rejected directory stays intact. */
  static async openFromReplay(
    disk: Disk,
    options: WalOptions,
    stored: ReplayedWalDirectory,
  ): Promise<Wal> {
    const end = await rewriteUnsyncedTail(disk, stored.log, options.salt);
    const wal = new Wal(disk, options, end, stored);
    const { identity, configuration, patienceNs = 0 } = stored.contents;
    const isNew = identity === undefined;
    const first: AtomicWalUpdate = {
      ...(isNew ? { isNewcomer: true } : {}),
      ...(configuration === undefined ? { configuration: options.configuration } : {}),
      // SAFETY (thesis §6.4.1): a longer period must be durable before it is promised to a leader.
      ...((options.patienceNs ?? 0) > patienceNs ? { patienceNs: options.patienceNs } : {}),
    };
    const isComplete = Object.values(first).every((record) => record === undefined);
    if (!isComplete) await wal.#writeStartupRecords(isNew, first);
    return wal;
  }

  /** @param done - called when these records and all earlier ones are durable */
  persist(records: AtomicWalUpdate, done: () => void): void {
    if (this.#hasFailed) return;
    this.#waiting.records.push(records);
    this.#waiting.done.push(done);
    if (!this.#isWriting) this.#writeWaitingRecords();
  }

  /** Whether a write is in progress. */
  get isBusy(): boolean {
    return this.#isWriting;
  }

  /**
   * Removes, in the background, the segments whose entries are all at or before `base`.
   *
   * SAFETY (Raft §7): call this only after the snapshot and the record of the new base are durable.
   */
  removeUpTo(base: LogIndex): void {
    const run = async (): Promise<void> => {
      // In modes other than `always` the base record may not be synced yet.
      if (this.#options.fsync !== 'always') await this.syncNow();
      for (const name of this.#segments.takeRemovableSegments(base)) {
        if (this.#hasFailed) return;
        await this.#disk.remove(name);
        // SAFETY: each removal is synced, oldest first. A crash can undo an unsynced removal, and
        // the resulting gap would look like corruption.
        await this.#disk.syncDirectory();
        this.#options.onRemoved?.(name);
      }
    };
    this.#removing = this.#removing
      .then(run)
      .catch((error: unknown) => this.#failOnDiskError(error));
  }

  /** Whether the node started with an empty directory and is still restricted in voting. */
  get isNewcomer(): boolean {
    return this.#head.isNewcomer;
  }

  get segmentCount(): number {
    return this.#segments.all.length;
  }

  /** Syncs all writes so far; used by `fsync: 'interval'`. */
  async syncNow(): Promise<void> {
    if (this.#hasFailed) return;
    const last = this.#number - 1;
    try {
      await this.#syncSegment();
      this.#synced = Math.max(this.#synced, last);
    } catch (error) {
      this.#failOnDiskError(error);
    }
  }

  #syncSegment(): Promise<void> {
    const syncing = this.#disk.sync(this.#segment);
    return this.#segmentIsNew ? this.#syncDirectoryEntry(this.#segment, syncing) : syncing;
  }

  async #syncDirectoryEntry(segment: string, syncing: Promise<void>): Promise<void> {
    await syncing;
    await this.#disk.syncDirectory();
    // A new segment may have been started in the meantime.
    if (this.#segment === segment) this.#segmentIsNew = false;
  }

  /** Writes the startup records that a new or old WAL lacks, or that a setting has changed. */
  async #writeStartupRecords(isEmpty: boolean, first: AtomicWalUpdate): Promise<void> {
    this.#appendToSegment((writer) => {
      if (isEmpty) writeOwnerRecord(writer, this.#options.identity);
      writeRecords(writer, [first]);
    });
    const written = { ...this.#updateHeadState([first]), hasHead: isEmpty };
    this.#segments.recordBatch(this.#segment, written);
    this.#options.onWritten?.(this.#segment, this.#segmentBytes, []);
    await this.#syncSegment();
    this.#synced = this.#number - 1;
  }

  /**
   * Writes the waiting records as one batch. It uses callbacks instead of `await` because this is
   * the hot path of every write: one batch costs one promise reaction.
   */
  #writeWaitingRecords(): void {
    const batch = this.#waiting;
    this.#waiting = { records: [], done: [] };
    this.#isWriting = true;
    this.#startBatchWrite(batch).then(
      () => this.#onBatchWritten(batch),
      (error: unknown) => this.#failOnDiskError(error),
    );
  }

  #onBatchWritten(batch: GroupCommitBatch): void {
    // SAFETY: `syncNow` may have failed in the meantime, and the kernel reports an error only once.
    if (this.#hasFailed) return;
    try {
      for (const done of batch.done) done();
    } catch (error) {
      return this.#failOnDiskError(error);
    }
    // SAFETY: the next batch is written only after the previous one is synced.
    if (this.#waiting.done.length > 0) this.#writeWaitingRecords();
    else this.#isWriting = false;
  }

  /** Turns synchronous disk errors into rejections. */
  #startBatchWrite(batch: GroupCommitBatch): Promise<void> {
    try {
      return this.#needsNewSegment(batch)
        ? this.#writeToNewSegment(batch)
        : this.#writeBatch(batch);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /**
   * A base record goes to a short segment with a head, so that earlier segments can be removed soon
   * and recovery has little to read.
   */
  #needsNewSegment({ records }: GroupCommitBatch): boolean {
    if (this.#shouldRotateSegment()) return true;
    if (!records.some(({ base }) => base !== undefined)) return false;
    return (
      !this.#segments.currentSegmentHasHeader ||
      this.#segmentBytes >= this.#segmentBytesMax * EARLY_ROTATION_FILL_SHARE
    );
  }

  /** A segment that was not preallocated ends as soon as a preallocated one is ready. */
  #shouldRotateSegment(): boolean {
    if (this.#segmentBytes >= this.#segmentBytesMax) return true;
    return !this.#segmentIsPreallocated && this.#spare.isReady;
  }

  async #writeToNewSegment(batch: GroupCommitBatch): Promise<void> {
    // SAFETY: the old segment must be durable before a batch is written to the next one.
    await this.#syncSegment();
    this.#synced = this.#number - 1;
    const segment = segmentName(this.#number);
    this.#segmentIsPreallocated = this.#spare.isReady;
    if (this.#segmentIsPreallocated) await this.#spare.renameToSegment(segment);
    // SAFETY: `syncNow` may have failed in the meantime, after which nothing may be written.
    if (this.#hasFailed) return;
    this.#segment = segment;
    this.#segmentBytes = 0;
    this.#segmentIsNew = true;
    await this.#writeBatch(batch);
  }

  #writeBatch(batch: GroupCommitBatch): Promise<void> {
    const hasHead = this.#segmentBytes === 0;
    this.#appendToSegment((writer) => {
      if (hasHead) writeSegmentHeader(writer, this.#head);
      writeRecords(writer, batch.records);
    });
    this.#segments.recordBatch(this.#segment, { ...this.#updateHeadState(batch.records), hasHead });
    this.#options.onWritten?.(this.#segment, this.#segmentBytes, batch.records);
    if (this.#options.fsync === 'always') return this.#syncSegment();
    // SAFETY: this record is always synced. Otherwise a cluster-wide power failure could leave only
    // newcomers with non-empty logs, which cannot elect a leader.
    const isSettled = batch.records.some(({ isNewcomer }) => isNewcomer === false);
    return isSettled ? this.#syncSegment() : RESOLVED_WRITE_PROMISE;
  }

  #appendToSegment(payload: (writer: ByteWriter) => void): void {
    const synced = this.#options.fsync === 'always' ? this.#number : this.#synced;
    const bytes = encodeBatch(this.#number, payload, { salt: this.#salt, synced });
    this.#disk.append(this.#segment, bytes);
    this.#number += 1;
    this.#segmentBytes += bytes.length;
    this.batches += 1;
    // Preallocation pays off only when every batch is synced.
    if (this.#options.fsync === 'always') this.#spare.onWritten(bytes.length);
  }

  #updateHeadState(batch: readonly AtomicWalUpdate[]): Omit<BatchRetentionInfo, 'hasHead'> {
    const found = { maxIndex: 0, hasBase: false, isReplaced: false };
    for (const records of batch) {
      const { hardState, base, isReplaced, configuration, entries, isNewcomer } = records;
      if (isNewcomer !== undefined) this.#head.isNewcomer = isNewcomer;
      if (records.patienceNs !== undefined) this.#head.patienceNs = records.patienceNs;
      if (hardState !== undefined) this.#head.hardState = hardState;
      if (configuration !== undefined) this.#head.configuration = configuration;
      if (base !== undefined) {
        found.hasBase = true;
        if (isReplaced === true) {
          found.isReplaced = true;
          found.maxIndex = 0;
        }
        if (isReplaced === true || base.index > this.#head.last.index) this.#head.last = base;
      }
      const last = entries?.at(-1);
      if (last === undefined) continue;
      this.#head.last = { index: last.index, term: last.term };
      if (last.index > found.maxIndex) found.maxIndex = last.index;
    }
    return found;
  }

  /** A failed fsync is fatal: the kernel may drop the pages, so a retry could falsely succeed. */
  #failOnDiskError(error: unknown): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    this.#isWriting = false;
    this.#waiting = { records: [], done: [] };
    this.#options.onFailure(error);
  }
}

export interface ReplayedWalDirectory {
  readonly names: readonly string[];
  readonly restored: RestoredState;
  readonly tornBytes: number;
  readonly log: ParsedWalSegments;
  readonly contents: WalContents;
  readonly segments: readonly SegmentRetentionInfo[];
}

/**
 * Reads and replays the WAL of a directory without modifying it.
 *
 * @throws WalDamage if synced data is corrupt or belongs to another node; also disk errors
 */
export async function readWal(
  disk: Disk,
  {
    identity,
    configuration: first,
    isOwn = isOwnDirectory,
  }: Pick<WalOptions, 'identity' | 'configuration'> & { readonly isOwn?: typeof isOwnDirectory },
): Promise<ReplayedWalDirectory> {
  const { names, log } = await readWalDirectory(disk);
  const contents = new WalContents();
  const segments = new SegmentList();
  // A crash can interrupt the removal of old segments. Batches before the first head are obsolete.
  const head = log.batches.findIndex(({ payload }) => startsWithSegmentHead(payload));
  for (const [at, batch] of log.batches.entries()) {
    segments.recordBatch(
      batch.file.name,
      at < head ? EMPTY_BATCH_RETENTION_INFO : replayBatch(contents, batch),
    );
  }
  if (contents.identity !== undefined) checkWalOwner(contents.identity, identity, isOwn);
  else if (log.batches.length > 0) {
    throw new WalDamage('the first segment is missing: the log has no owner record');
  }
  const { hardState, base, configuration = first, entries, missingUpTo, patienceNs } = contents;
  if (missingUpTo > 0 && log.gap !== undefined) throw new WalDamage(log.gap);
  if (missingUpTo > 0) {
    throw new WalDamage(
      `the log starts after entry ${missingUpTo}, but no snapshot is recorded for the earlier ` +
        `entries: segments before ${log.batches[0]?.file.name} are missing`,
    );
  }
  return {
    names,
    restored: {
      hardState,
      base,
      ...(configuration === undefined ? {} : { configuration }),
      ...(patienceNs === undefined ? {} : { patienceNs }),
      entries,
    },
    tornBytes: log.torn.reduce((sum, { bytes }) => sum + bytes, 0),
    log,
    contents,
    segments: segments.all,
  };
}

const EMPTY_BATCH_RETENTION_INFO: BatchRetentionInfo = {
  maxIndex: 0,
  hasHead: false,
  hasBase: false,
  isReplaced: false,
};

function replayBatch(
  contents: WalContents,
  { payload, file, at }: BatchWithLocation,
): BatchRetentionInfo {
  try {
    return contents.replay(payload);
  } catch (cause) {
    // The checksum matches, so another version or a bug wrote these bytes.
    if (!(cause instanceof DecodeError)) throw cause;
    throw new WalDamage(`${file.name} at byte ${at}: ${cause.message}`, { cause });
  }
}

function checkWalOwner(found: WalIdentity, own: WalIdentity, isOwn: typeof isOwnDirectory): void {
  if (isOwn({ found, own })) return;
  throw new WalDamage(
    `the directory belongs to node ${found.node} of cluster ${found.clusterId}, ` +
      `not to ${own.node} of ${own.clusterId}`,
  );
}
