import type { Disk } from './ports.ts';

/** The file name of the next segment while it is being preallocated. */
export const SPARE_SEGMENT_NAME = 'wal-segment.spare';

/** Zeros are synced in chunks of this size, because one large sync would stall the WAL. */
const ZERO_FILL_CHUNK_BYTES = 256 * 1024;
/** Zeros written per WAL byte. The next segment is ready when this one is a third full. */
const PREALLOCATION_TO_WRITE_RATIO = 3;

/**
 * Preallocates the next WAL segment with zeros in the background, in proportion to the write rate.
 *
 * Overwriting durable zeros spares fsync the file size and block allocation updates: 0.19 instead
 * of 0.30 ms, and 70 instead of 96 µs of CPU, with three nodes on one ext4 disk. Filling a segment
 * on demand would stall all waiting writes for 200 ms.
 *
 * SAFETY: the file becomes a segment only when all its zeros are durable. It never held other data,
 * so no old batch can reappear. The first invalid batch ends the log, zeros or not.
 */
export class SegmentPreallocator {
  readonly #disk: Disk;
  readonly #bytes: number;
  #owed = 0;
  #filled = 0;
  #isFilling = false;
  #hasFailed = false;

  /** @param bytes - the segment size */
  constructor(disk: Disk, bytes: number) {
    this.#disk = disk;
    this.#bytes = bytes;
  }

  get isReady(): boolean {
    return this.#filled >= this.#bytes && !this.#isFilling;
  }

  /** Reports bytes written to the WAL, which drive the preallocation. */
  onWritten(bytes: number): void {
    this.#owed = Math.min(this.#owed + bytes * PREALLOCATION_TO_WRITE_RATIO, this.#bytes);
    if (!this.#isFilling && !this.#hasFailed) void this.#fillWithZeros();
  }

  /** Renames the spare file to the given segment name and starts on the next spare. */
  async renameToSegment(name: string): Promise<void> {
    this.#filled = 0;
    this.#owed = 0;
    // Block preallocation under the old name until the rename is done.
    this.#isFilling = true;
    await this.#disk.rename(SPARE_SEGMENT_NAME, name);
    this.#isFilling = false;
  }

  /** Never rejects. */
  async #fillWithZeros(): Promise<void> {
    this.#isFilling = true;
    try {
      for (;;) {
        const chunkBytes = Math.min(ZERO_FILL_CHUNK_BYTES, this.#bytes - this.#filled);
        if (chunkBytes === 0 || this.#filled + chunkBytes > this.#owed) break;
        await this.#disk.allocate(SPARE_SEGMENT_NAME, chunkBytes);
        this.#filled += chunkBytes;
      }
    } catch {
      // Preallocation is optional, and a real disk problem will also fail the WAL's own writes.
      this.#hasFailed = true;
    }
    this.#isFilling = false;
  }
}
