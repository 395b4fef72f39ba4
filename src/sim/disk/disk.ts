import { defined } from '../../lib/assert.ts';
import type { SeededRandomGenerator } from '../../lib/prng.ts';
import type { Disk } from '../../raft/driver/ports.ts';
import { SimDirectory } from './directory.ts';
import type { DiskObserver, DiskOperation, PowerLossReport } from './events.ts';
import { SimFile } from './file.ts';
import type { RangeNs, DiskLatencyProfile } from '../profile.ts';
import type { Simulation } from '../simulation.ts';

/** The operations that have the latency of a sync. */
const OPERATIONS_WITH_SYNC_LATENCY: readonly DiskOperation[] = [
  'sync',
  'sync-directory',
  'allocate',
];

/** A pending disk call. It takes effect at its end or not at all. */
interface PendingDiskCall {
  readonly effect: () => unknown;
}

/**
 * The simulated disk of one node, across all incarnations.
 *
 * Writes go to the page cache and become durable on sync. A kill keeps the cache. A power failure
 * keeps all synced data, even in a sector shared with unsynced data. Of each unsynced append it
 * keeps nothing, a prefix, everything, or all but some sectors, and it keeps or undoes each
 * unsynced directory change. A failed sync loses data in the same way, but the cache still shows
 * the data and the next sync succeeds, as on Linux ("fsyncgate", Rebello et al., ATC 2020).
 */
export class SimDisk {
  readonly #sim: Simulation;
  readonly #random: SeededRandomGenerator;
  readonly #emit: DiskObserver;
  readonly #profile: DiskLatencyProfile;
  readonly #latency: SeededRandomGenerator;
  readonly #slowness: SeededRandomGenerator;
  readonly #readErrorRandom: SeededRandomGenerator;
  #directory = new SimDirectory();
  /** Whether the directory is currently a copy of another node's. */
  isCopy = false;
  readonly #calls = new Set<PendingDiskCall>();
  /** The latency that unsynced appends add to the next sync, by file. */
  readonly #writeDebtNs = new Map<string, number>();
  /** The number of the attached incarnation. Older handles have no effect. */
  #incarnation = 0;
  #isAttached = false;
  readonly #slow = new Set<{ readonly addNs: RangeNs }>();
  readonly #readErrors = new Set<{ readonly probability: number }>();
  #failingSyncs: object[] = [];
  readonly #spaceLimits = new Set<object>();
  #freeBytes = Infinity;

  constructor(
    sim: Simulation,
    random: SeededRandomGenerator,
    profile: DiskLatencyProfile,
    observer: DiskObserver,
  ) {
    this.#sim = sim;
    this.#random = random;
    this.#emit = observer;
    this.#profile = profile;
    this.#latency = random.fork('latency');
    this.#slowness = random.fork('slow');
    this.#readErrorRandom = random.fork('read-errors');
  }

  /**
   * Returns the disk handle for a new process. The previous handle is dead from now on: its calls
   * are ignored and never settle. `detach`, a kill and a power failure also invalidate the handle.
   */
  attachNewProcess(): Disk & { detach(): void } {
    this.onProcessKilled();
    this.#incarnation += 1;
    this.#isAttached = true;
    for (const file of this.#directory.visibleFiles.values()) file.seekToEnd();
    const incarnation = this.#incarnation;
    const isAlive = (): boolean => this.#isAttached && this.#incarnation === incarnation;
    const isCalled = (operation: DiskOperation, name: string): boolean => {
      if (!isAlive()) return false;
      this.#emit({ type: 'call', operation, name });
      return isAlive();
    };
    const begin = <T>(operation: DiskOperation, name: string, effect: () => T): Promise<T> =>
      isCalled(operation, name)
        ? this.#startDiskCall(operation, name, effect, isAlive)
        : new Promise(() => {});
    return {
      list: () => begin('list', '', () => [...this.#directory.visibleFiles.keys()]),
      read: (name) => begin('read', name, () => this.#read(name)),
      readAt: (name, offset, length) =>
        begin('read', name, () => this.#read(name, offset, offset + length)),
      append: (name, bytes) => {
        if (isCalled('append', name)) this.#append(name, bytes);
      },
      allocate: (name, bytes) => {
        if (!isCalled('allocate', name)) return new Promise(() => {});
        return this.#startDiskCall('allocate', name, this.#startAllocation(name, bytes), isAlive);
      },
      sync: (name) => {
        if (!isCalled('sync', name)) return new Promise(() => {});
        return this.#startDiskCall('sync', name, this.#startFileSync(name), isAlive);
      },
      rename: (from, to) => begin('rename', from, () => this.#rename(from, to)),
      remove: (name) => begin('remove', name, () => this.#remove(name)),
      syncDirectory: () => {
        if (!isCalled('sync-directory', '')) return new Promise(() => {});
        return this.#startDiskCall('sync-directory', '', this.#startDirectorySync(), isAlive);
      },
      detach: () => {
        if (isAlive()) this.#isAttached = false;
      },
    };
  }

  /** Simulates a kill. The page cache survives, and each pending call may take effect. */
  onProcessKilled(): void {
    if (!this.#isAttached && this.#calls.size === 0) return;
    this.#isAttached = false;
    const random = this.#forkRandomForEvent('kill');
    this.#applyOrDropPendingCalls(random);
    for (const [name, file] of this.#directory.visibleFiles) {
      const bytes = file.dirtyBytes;
      if (bytes > 0) this.#emit({ type: 'cache-kept', name, bytes });
      // After a failed sync the cached pages count as clean, so the kernel may evict them.
      const isEvicted =
        file.lostDataInFailedSync && random.integer(0, 1) === 1 && file.evictCleanCache();
      if (isEvicted) this.#emit({ type: 'evicted', name });
    }
  }

  /** Simulates a power failure, whether or not a process is running. */
  losePower(): PowerLossReport {
    this.#isAttached = false;
    const random = this.#forkRandomForEvent('power failure');
    this.#applyOrDropPendingCalls(random);
    const writes = [...this.#directory.listVisibleOrRevivableFiles()].flatMap(([file, name]) =>
      file.losePower(name, random),
    );
    const names = this.#directory.losePower(random);
    for (const fate of writes) this.#emit({ type: 'write-fate', fate });
    for (const fate of names) this.#emit({ type: 'name-fate', fate });
    return { writes, names };
  }

  /** Returns how many bytes of a file survive any crash intact, or 0 if its name is not durable. */
  countSyncedBytes(name: string): number {
    const file = this.#directory.durableFiles.get(name);
    return file === undefined || file !== this.#directory.findFile(name)
      ? 0
      : file.syncedPrefixBytes;
  }

  /**
   * Returns copies of the durable files, or undefined while unsynced directory changes make the set
   * uncertain.
   *
   * @param isSelected - selects the files; the names of other files may be unsynced
   */
  copyDurableFiles(
    isSelected: (name: string) => boolean = () => true,
  ): readonly { readonly name: string; readonly bytes: Uint8Array }[] | undefined {
    const { visibleFiles, durableFiles } = this.#directory;
    for (const name of new Set([...visibleFiles.keys(), ...durableFiles.keys()])) {
      if (isSelected(name) && durableFiles.get(name) !== visibleFiles.get(name)) return undefined;
    }
    return [...durableFiles]
      .filter(([name]) => isSelected(name))
      .map(([name, file]) => ({ name, bytes: file.durableContent() }));
  }

  /** Adds latency to every call. Returns a function that ends the fault. */
  addLatency(addNs: RangeNs): () => void {
    const fault = { addNs };
    this.#slow.add(fault);
    return () => void this.#slow.delete(fault);
  }

  /** Limits the free space. An append that does not fit writes a prefix and throws ENOSPC. */
  limitFreeSpace(freeBytes: number): () => void {
    const fault = {};
    this.#spaceLimits.add(fault);
    this.#freeBytes = Math.min(this.#freeBytes, freeBytes);
    return () => {
      this.#spaceLimits.delete(fault);
      if (this.#spaceLimits.size === 0) this.#freeBytes = Infinity;
    };
  }

  /** Makes the next file or directory sync fail. Returns a function that cancels the fault. */
  failNextSync(): () => void {
    const fault = {};
    this.#failingSyncs.push(fault);
    return () => {
      this.#failingSyncs = this.#failingSyncs.filter((one) => one !== fault);
    };
  }

  /** Makes each read fail with the given probability. Returns a function that ends the fault. */
  injectReadErrors(probability: number): () => void {
    const fault = { probability };
    this.#readErrors.add(fault);
    return () => void this.#readErrors.delete(fault);
  }

  /** Replaces the directory, including all synced data, with an empty one. */
  eraseAllFiles(): void {
    this.onProcessKilled();
    for (const { size } of this.#directory.visibleFiles.values()) this.#freeBytes += size;
    this.#directory = new SimDirectory();
    this.#writeDebtNs.clear();
    this.#emit({ type: 'erased' });
  }

  /**
   * Replaces the directory with a copy of another disk's durable files.
   *
   * @returns a function that restores the original; undefined if there is nothing to copy or the
   *   directory is already a copy
   */
  replaceWithCopyOf(from: SimDisk): (() => void) | undefined {
    const files = from.copyDurableFiles() ?? [];
    if (files.length === 0 || this.isCopy) return undefined;
    const own = this.#directory;
    this.#directory = SimDirectory.fromDurableFiles(files);
    this.isCopy = true;
    this.#emit({ type: 'borrowed' });
    return () => {
      this.onProcessKilled();
      this.#directory = own;
      this.isCopy = false;
      this.#emit({ type: 'given-back' });
    };
  }

  /** Flips the bits in `mask` of one byte, both in the cache and in the durable data. */
  flipBits(name: string, at: number, mask: number): void {
    defined(this.#directory.durableFiles.get(name), `there is no file ${name}`).flipBits(at, mask);
    this.#emit({ type: 'flipped', name, at });
  }

  #startDiskCall<T>(
    operation: DiskOperation,
    name: string,
    effect: () => T,
    isAlive: () => boolean,
  ): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const call: PendingDiskCall = { effect };
    this.#calls.add(call);
    this.#sim.scheduleAfter(this.#drawLatencyNs(operation, name), () => {
      // A crash has already decided the outcome of this call.
      if (!this.#calls.delete(call)) return;
      try {
        const value = effect();
        // The observer may have killed the process during the effect.
        if (!isAlive()) return;
        resolve(value);
      } catch (error) {
        if (!(error instanceof DiskError)) throw error;
        if (error.code !== 'ENOENT') {
          this.#emit({ type: 'failed', operation, name, code: error.code });
        }
        if (!isAlive()) return;
        reject(error);
      }
      this.#sim.requestMicrotaskDrain();
    });
    return promise;
  }

  #drawLatencyNs(operation: DiskOperation, name: string): number {
    const { read, sync } = this.#profile;
    const isSync = OPERATIONS_WITH_SYNC_LATENCY.includes(operation);
    const range = isSync ? sync : read;
    let ns = this.#latency.integer(range.minNs, range.maxNs);
    for (const { addNs } of this.#slow) ns += this.#slowness.integer(addNs.minNs, addNs.maxNs);
    if (operation !== 'sync') return ns;
    const debt = this.#writeDebtNs.get(name) ?? 0;
    this.#writeDebtNs.delete(name);
    return ns + debt;
  }

  /** Returns a PRNG stream for one event, which removing other events does not affect. */
  #forkRandomForEvent(event: string): SeededRandomGenerator {
    return this.#random.fork(`${event} at ${this.#sim.now()}`);
  }

  #applyOrDropPendingCalls(random: SeededRandomGenerator): void {
    const calls = [...this.#calls];
    this.#calls.clear();
    for (const { effect } of calls) {
      if (random.integer(0, 1) === 0) continue;
      try {
        effect();
      } catch (error) {
        if (!(error instanceof DiskError)) throw error;
      }
    }
  }

  #read(name: string, from?: number, to?: number): Uint8Array {
    const file = this.#requireFile('read', name);
    for (const { probability } of this.#readErrors) {
      if (this.#readErrorRandom.float() < probability) throw new DiskError('EIO', 'read', name);
    }
    if (file.lostDataInFailedSync) this.#emit({ type: 'ghost-read', name });
    return file.read(from, to);
  }

  #append(name: string, bytes: Uint8Array): void {
    const file = this.#openOrCreateFile(name);
    // Overwriting preallocated zeros needs no free space.
    const overwritten = file.size - file.appendOffset;
    const fits = Math.min(bytes.length, this.#freeBytes + overwritten);
    this.#freeBytes -= Math.max(0, fits - overwritten);
    file.append(fits === bytes.length ? bytes : bytes.subarray(0, fits));
    const { write } = this.#profile;
    if (write !== undefined) {
      const ns = this.#latency.integer(write.minNs, write.maxNs);
      this.#writeDebtNs.set(name, (this.#writeDebtNs.get(name) ?? 0) + ns);
    }
    if (fits === bytes.length) return;
    this.#emit({ type: 'failed', operation: 'append', name, code: 'ENOSPC' });
    throw new DiskError('ENOSPC', 'append', name);
  }

  #openOrCreateFile(name: string): SimFile {
    let file = this.#directory.findFile(name);
    if (file === undefined) {
      file = new SimFile();
      this.#directory.create(name, file);
    }
    return file;
  }

  /** Writes zeros, and returns the effect that syncs everything written so far. */
  #startAllocation(name: string, bytes: number): () => void {
    const file = this.#openOrCreateFile(name);
    const fits = Math.min(bytes, this.#freeBytes);
    this.#freeBytes -= fits;
    file.preallocateZeros(fits);
    const sync = this.#startFileSync(name);
    return () => {
      sync();
      if (fits < bytes) throw new DiskError('ENOSPC', 'allocate', name);
    };
  }

  /** Returns the effect of a sync, which covers only the data written before this call. */
  #startFileSync(name: string): () => void {
    const file = this.#directory.findFile(name);
    const sequence = file?.lastWriteNumber ?? 0;
    const fails = file !== undefined && this.#failingSyncs.shift() !== undefined;
    return () => {
      if (file === undefined) throw new DiskError('ENOENT', 'sync', name);
      if (!fails) {
        file.completeSync(sequence);
        return this.#emitSyncedEvent(name);
      }
      const random = this.#forkRandomForEvent('failed sync');
      for (const fate of file.failSync(sequence, name, random))
        this.#emit({ type: 'write-fate', fate });
      throw new DiskError('EIO', 'sync', name);
    };
  }

  #startDirectorySync(): () => void {
    const sequence = this.#directory.lastChangeNumber;
    const fails = this.#failingSyncs.shift() !== undefined;
    return () => {
      if (fails) {
        const fates = this.#directory.simulateFailedSync(
          sequence,
          this.#forkRandomForEvent('failed sync'),
        );
        for (const fate of fates) this.#emit({ type: 'name-fate', fate });
        throw new DiskError('EIO', 'sync-directory', '');
      }
      const changed = this.#directory.completeSync(sequence);
      this.#emit({ type: 'directory-synced' });
      for (const name of changed) this.#emitSyncedEvent(name);
    };
  }

  #emitSyncedEvent(name: string): void {
    this.#emit({ type: 'synced', name, bytes: this.countSyncedBytes(name) });
  }

  #rename(from: string, to: string): void {
    this.#requireFile('rename', from);
    this.#freeBytes += this.#directory.findFile(to)?.size ?? 0;
    this.#directory.rename(from, to);
    this.#emitSyncedEvent(from);
    this.#emitSyncedEvent(to);
  }

  #remove(name: string): void {
    this.#freeBytes += this.#requireFile('remove', name).size;
    this.#directory.remove(name);
    this.#emitSyncedEvent(name);
  }

  #requireFile(operation: DiskOperation, name: string): SimFile {
    const file = this.#directory.findFile(name);
    if (file === undefined) throw new DiskError('ENOENT', operation, name);
    return file;
  }
}

export class DiskError extends Error {
  override readonly name = 'DiskError';
  readonly code: 'EIO' | 'ENOSPC' | 'ENOENT';

  constructor(code: 'EIO' | 'ENOSPC' | 'ENOENT', operation: DiskOperation, file: string) {
    super(`${code}: ${operation}${file === '' ? '' : ` of ${file}`}`);
    this.code = code;
  }
}
