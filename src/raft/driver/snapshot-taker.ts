import type { FrozenStateEncoder } from '../kv/state-machine.ts';
import type { Disk } from './ports.ts';
import type { StoredSnapshot } from './snapshot-files.ts';
import {
  partialSnapshotName,
  type SnapshotHeader,
  snapshotName,
  SnapshotEncoder,
} from './snapshot-format.ts';
import { DiskFullError, TemporarySnapshotFile } from './partial-snapshot.ts';

/** The bytes encoded and written per event loop turn, which take less than 1 ms of CPU time. */
const WRITE_SLICE_BYTES = 32 * 1024;
/**
 * The pause after a slice, as a multiple of its duration. This limits snapshots to a quarter of a
 * CPU; the kernel deprioritizes a process that never sleeps, which would delay heartbeats.
 */
const PAUSE_TO_WORK_RATIO = 3;
const SLICE_PAUSE_NS_MIN = 1_000_000;

export interface SnapshotTakerOptions {
  readonly disk: Disk;
  readonly now: () => number;
  /** Returns this thread's CPU time, or an approximation. */
  readonly cpuNs: () => number;
  /** Requests a `tick` because `dueNs` has moved earlier. */
  readonly wake: () => void;
  readonly sliceBytes: number | undefined;
  readonly onTaken: (snapshot: StoredSnapshot) => void;
  /** Called when the disk is full or the snapshot is no longer needed. */
  readonly onAbandoned: (head: SnapshotHeader, why: string) => void;
  /** Called after a disk failure; the node must stop. */
  readonly onFailure: (error: unknown) => void;
}

interface SnapshotWriteJob {
  readonly head: SnapshotHeader;
  readonly frozen: FrozenStateEncoder;
  readonly writer: SnapshotEncoder;
  readonly part: TemporarySnapshotFile;
  /** Whether the final sync and rename have started, after which the job cannot be abandoned. */
  isFinishing: boolean;
}

/**
 * Writes one frozen state at a time to a snapshot file, in slices, so that other work never waits
 * long for the CPU or the disk.
 */
export class SnapshotTaker {
  readonly #options: SnapshotTakerOptions;
  #job: SnapshotWriteJob | undefined;
  #files = 0;
  /** The time at which `tick` is due; Infinity when idle. */
  dueNs: number = Infinity;
  /**
   * The longest slice so far, as the lesser of CPU time and wall time. Some kernels count CPU time
   * in ticks of several milliseconds, and wall time includes preemption.
   */
  sliceCpuNsMax = 0;
  slices = 0;

  constructor(options: SnapshotTakerOptions) {
    this.#options = options;
  }

  get isBusy(): boolean {
    return this.#job !== undefined;
  }

  /** @param frozen - is disposed once it has been written or abandoned */
  begin(head: SnapshotHeader, frozen: FrozenStateEncoder): void {
    this.#files += 1;
    const part = new TemporarySnapshotFile(
      this.#options.disk,
      partialSnapshotName('taken', this.#files),
    );
    this.#job = { head, frozen, writer: new SnapshotEncoder(), part, isFinishing: false };
    this.dueNs = this.#options.now();
    this.#options.wake();
  }

  /** Writes the next slice if it is due. */
  writeNextSlice(): void {
    const job = this.#job;
    if (job === undefined || this.#options.now() < this.dueNs) return;
    this.dueNs = Infinity;
    this.#writeSlice(job);
  }

  abandon(why: string): void {
    const job = this.#job;
    if (job === undefined || job.isFinishing) return;
    this.#releaseJob(job);
    void job.part.discard();
    this.#options.onAbandoned(job.head, why);
  }

  #writeSlice(job: SnapshotWriteJob): void {
    const { cpuNs, now, sliceBytes = WRITE_SLICE_BYTES } = this.#options;
    const { writer, part, frozen, head } = job;
    const [beganNs, beganCpuNs] = [now(), cpuNs()];
    const rows = frozen.next(sliceBytes);
    try {
      if (writer.bytes === 0) part.append(writer.encodeHeader(head));
      if (rows === undefined) part.append(writer.encodeEnd());
      else {
        part.append(writer.encodeStateRecordHeader(rows));
        part.append(rows);
      }
    } catch (error) {
      return this.abandon(String(error));
    }
    this.slices += 1;
    const tookNs = now() - beganNs;
    this.sliceCpuNsMax = Math.max(this.sliceCpuNsMax, Math.min(tookNs, cpuNs() - beganCpuNs));
    if (rows === undefined) return this.#finalizeSnapshot(job);
    const dueNs = now() + Math.max(SLICE_PAUSE_NS_MIN, PAUSE_TO_WORK_RATIO * tookNs);
    if (!part.isUnsyncedLimitReached) {
      this.dueNs = dueNs;
      return;
    }
    part
      .sync()
      .then(() => {
        if (this.#job !== job) return;
        this.dueNs = dueNs;
        this.#options.wake();
      })
      .catch((error: unknown) => this.#onSyncFailed(job, error));
  }

  #finalizeSnapshot(job: SnapshotWriteJob): void {
    const { head, writer, part, frozen } = job;
    frozen[Symbol.dispose]();
    const { last, configuration } = head;
    const name = snapshotName(last);
    job.isFinishing = true;
    part
      .syncAndRename(name)
      .then(() => {
        this.#releaseJob(job);
        this.#options.onTaken({ name, last, configuration, bytes: writer.bytes });
      })
      .catch((error: unknown) => this.#onSyncFailed(job, error));
  }

  #onSyncFailed(job: SnapshotWriteJob, error: unknown): void {
    if (!(error instanceof DiskFullError)) return this.#options.onFailure(error);
    // The job was already abandoned for another reason.
    if (this.#job !== job) return;
    job.isFinishing = false;
    this.abandon(String(error));
  }

  #releaseJob(job: SnapshotWriteJob): void {
    job.frozen[Symbol.dispose]();
    this.#job = undefined;
    this.dueNs = Infinity;
  }
}
