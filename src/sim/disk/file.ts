import type { SeededRandomGenerator } from '../../lib/prng.ts';
import type { TornWriteShape, TornWriteOutcome } from './events.ts';

/** The unit that a disk writes atomically. */
const SECTOR_BYTES = 512;

const TORN_WRITE_SHAPES: readonly TornWriteShape[] = ['none', 'prefix', 'whole', 'holes'];

/** A write that is in the page cache but not known to be durable. */
interface UnsyncedWrite {
  readonly sequence: number;
  readonly at: number;
  readonly bytes: Uint8Array;
}

/**
 * A simulated file: its page cache, its durable content, and the unsynced writes in order. The cost
 * of a call is proportional to the bytes it moves.
 */
export class SimFile {
  readonly #cache = new GrowableByteBuffer();
  readonly #durable = new GrowableByteBuffer();
  #dirty: UnsyncedWrite[] = [];
  #sequence = 0;
  /** The offset of the next append. Preallocated zeros may follow. */
  #end = 0;
  /** The length of the durable prefix that matches the writes. A lost write ends it. */
  #intact = 0;
  /** Whether the cache holds data that a failed sync dropped and that no later sync will write. */
  #hasDroppedData = false;

  /** The length of the prefix that survives any crash intact, excluding preallocated zeros. */
  get syncedPrefixBytes(): number {
    return Math.min(this.#intact, this.#end);
  }

  get dirtyBytes(): number {
    let sum = 0;
    for (const { bytes } of this.#dirty) sum += bytes.length;
    return sum;
  }

  get lostDataInFailedSync(): boolean {
    return this.#hasDroppedData;
  }

  get size(): number {
    return this.#cache.size;
  }

  /** The offset of the next append. Only zeros follow it. */
  get appendOffset(): number {
    return this.#end;
  }

  /** The sequence number of the last write, which a sync that starts now would cover. */
  get lastWriteNumber(): number {
    return this.#sequence;
  }

  /** Appends after the previous append, overwriting preallocated zeros. */
  append(bytes: Uint8Array): void {
    const at = this.#end;
    this.#end += bytes.length;
    this.#intact = Math.min(this.#intact, at);
    this.#writeToCache(at, bytes);
  }

  /** Extends the file with zeros. */
  preallocateZeros(bytes: number): void {
    this.#writeToCache(this.#cache.size, new Uint8Array(bytes));
  }

  /** Moves the append offset to the end of the file, as when a new process opens it. */
  seekToEnd(): void {
    this.#end = this.#cache.size;
  }

  #writeToCache(at: number, bytes: Uint8Array): void {
    if (bytes.length === 0) return;
    this.#cache.writeAt(at, bytes);
    this.#sequence += 1;
    // Keep the caller's immutable bytes. A view of the cache would change when an append overwrites
    // zeros.
    this.#dirty.push({ sequence: this.#sequence, at, bytes });
  }

  /** Reads from the page cache. The result is shorter if the file ends before `to`. */
  read(from?: number, to?: number): Uint8Array {
    return this.#cache.view(from, to).slice();
  }

  /** Returns a copy of the durable content. */
  durableContent(): Uint8Array {
    return this.#durable.view().slice();
  }

  /** Completes a sync of all writes up to `sequence`. */
  completeSync(sequence: number): void {
    for (const { at, bytes } of this.#takeUnsyncedWrites(sequence)) this.#writeDurably(at, bytes);
  }

  /**
   * Fails a sync of all writes up to `sequence`. The kernel marks the pages clean whether or not
   * they were written, so no later sync writes them.
   */
  failSync(sequence: number, name: string, random: SeededRandomGenerator): TornWriteOutcome[] {
    const fates = this.#takeUnsyncedWrites(sequence).map(({ at, bytes }) => {
      return { name, bytes: bytes.length, shape: this.#tearWrite(at, bytes, random) };
    });
    this.#hasDroppedData ||= fates.some(({ shape }) => shape !== 'whole');
    return fates;
  }

  /** Discards the cache and tears each unsynced write at random. */
  losePower(name: string, random: SeededRandomGenerator): TornWriteOutcome[] {
    const fates = this.failSync(Infinity, name, random);
    this.#dropPageCache();
    return fates;
  }

  /** Drops the cached pages. Returns false if some are dirty. */
  evictCleanCache(): boolean {
    if (this.#dirty.length > 0) return false;
    this.#dropPageCache();
    return true;
  }

  flipBits(at: number, mask: number): void {
    this.#cache.flipBits(at, mask);
    this.#durable.flipBits(at, mask);
  }

  #dropPageCache(): void {
    this.#cache.clear();
    this.#cache.writeAt(0, this.#durable.view());
    this.#hasDroppedData = false;
  }

  #takeUnsyncedWrites(sequence: number): UnsyncedWrite[] {
    const end = this.#dirty.findIndex((append) => append.sequence > sequence);
    const taken = end < 0 ? this.#dirty : this.#dirty.slice(0, end);
    this.#dirty = end < 0 ? [] : this.#dirty.slice(end);
    return taken;
  }

  #writeDurably(at: number, bytes: Uint8Array): void {
    this.#durable.writeAt(at, bytes);
    if (this.#intact === at) this.#intact += bytes.length;
  }

  /** Picks how a write tears and stores the surviving part. */
  #tearWrite(at: number, bytes: Uint8Array, random: SeededRandomGenerator): TornWriteShape {
    const shape = random.pick(TORN_WRITE_SHAPES);
    if (shape === 'prefix') {
      const kept = random.integer(0, bytes.length - 1);
      if (kept === 0) return 'none';
      this.#writeDurably(at, bytes.subarray(0, kept));
    }
    if (shape === 'whole') this.#writeDurably(at, bytes);
    if (shape === 'holes') this.#writePartialSectors(at, bytes, random);
    return shape;
  }

  /** Stores a write with at least one sector missing. The file size is still updated. */
  #writePartialSectors(at: number, bytes: Uint8Array, random: SeededRandomGenerator): void {
    const first = Math.floor(at / SECTOR_BYTES);
    const last = Math.floor((at + bytes.length - 1) / SECTOR_BYTES);
    const missing = random.integer(first, last);
    this.#durable.extendWithZeros(at + bytes.length);
    for (let sector = first; sector <= last; sector++) {
      if (sector === missing || random.integer(0, 3) === 0) continue;
      const from = Math.max(at, sector * SECTOR_BYTES);
      const to = Math.min(at + bytes.length, (sector + 1) * SECTOR_BYTES);
      this.#durable.writeAt(from, bytes.subarray(from - at, to - at));
    }
  }
}

/** A byte buffer with amortized appends. */
class GrowableByteBuffer {
  #buffer = new Uint8Array(0);
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** Overwrites or appends bytes. A gap before `at` is filled with zeros. */
  writeAt(at: number, bytes: Uint8Array): void {
    const end = at + bytes.length;
    // Zero only the gap, since the rest is overwritten immediately.
    this.extendWithZeros(at);
    this.#ensureCapacity(end);
    this.#buffer.set(bytes, at);
    this.#size = Math.max(this.#size, end);
  }

  /** Grows the buffer to `size` with zeros. It never shrinks. */
  extendWithZeros(size: number): void {
    if (size <= this.#size) return;
    this.#ensureCapacity(size);
    this.#buffer.fill(0, this.#size, size);
    this.#size = size;
  }

  #ensureCapacity(size: number): void {
    if (size <= this.#buffer.length) return;
    // The old buffer is not modified, so existing views keep their content.
    const grown = new Uint8Array(Math.max(size, this.#buffer.length * 2, 1024));
    grown.set(this.#buffer.subarray(0, this.#size));
    this.#buffer = grown;
  }

  clear(): void {
    this.#size = 0;
  }

  /** Returns a view, which reflects later overwrites. */
  view(from: number = 0, to: number = this.#size): Uint8Array {
    return this.#buffer.subarray(from, Math.min(to, this.#size));
  }

  /** Flips the bits in `mask` of the byte at `at`. Has no effect beyond the end. */
  flipBits(at: number, mask: number): void {
    if (at < this.#size) this.#buffer[at] = (this.#buffer[at] ?? 0) ^ mask;
  }
}
