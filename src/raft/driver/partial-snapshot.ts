import type { Disk } from './ports.ts';

/** The limit on unsynced snapshot data, kept small because a WAL fsync may have to flush it. */
const UNSYNCED_BYTES_MAX = 1024 * 1024;

/** The disk has no space for a snapshot. The snapshot is aborted, and the node keeps running. */
export class DiskFullError extends Error {
  override readonly name = 'DiskFullError';
}

const DISK_FULL_ERROR_CODES: readonly unknown[] = ['ENOSPC', 'EDQUOT'];

/**
 * Some file systems allocate space only at fsync, which can therefore fail with ENOSPC.
 *
 * SAFETY: the kernel reports such errors per file. Nothing relies on this file, which is removed,
 * and lost WAL pages would fail the WAL's own fsync.
 */
function wrapDiskFull(error: unknown): unknown {
  const isFull =
    error instanceof Error && 'code' in error && DISK_FULL_ERROR_CODES.includes(error.code);
  return isFull ? new DiskFullError(error.message, { cause: error }) : error;
}

/** A snapshot in a temporary file, which is renamed once it is complete and durable. */
export class TemporarySnapshotFile {
  readonly #disk: Disk;
  readonly #name: string;
  #unsynced = 0;
  #syncing: Promise<void> = Promise.resolve();
  bytes = 0;

  constructor(disk: Disk, name: string) {
    this.#disk = disk;
    this.#name = name;
  }

  /** Throws the disk's error if it is full. */
  append(bytes: Uint8Array): void {
    this.#disk.append(this.#name, bytes);
    this.#unsynced += bytes.length;
    this.bytes += bytes.length;
  }

  /** Whether the writer must wait for `sync` before appending more. */
  get isUnsyncedLimitReached(): boolean {
    return this.#unsynced >= UNSYNCED_BYTES_MAX;
  }

  /** Any error other than `DiskFullError` is fatal. */
  sync(): Promise<void> {
    this.#unsynced = 0;
    this.#syncing = this.#disk.sync(this.#name).catch((error: unknown) => {
      throw wrapDiskFull(error);
    });
    return this.#syncing;
  }

  /**
   * SAFETY (Raft §7): only a complete, durable snapshot gets its final name. Any error other than
   * `DiskFullError` is fatal.
   */
  async syncAndRename(to: string): Promise<void> {
    await this.sync();
    await this.#disk.rename(this.#name, to);
    await this.#disk.syncDirectory();
  }

  /** Removes the temporary file. Never rejects, since the next startup removes leftovers. */
  async discard(): Promise<void> {
    try {
      // A sync may still be running.
      await this.#syncing.catch((error: unknown) => {
        if (!(error instanceof DiskFullError)) throw error;
      });
      await this.#disk.remove(this.#name);
    } catch {
      // The file may not exist yet. A disk failure has already been reported by the failed call.
    }
  }
}
