import { defined } from '../../../lib/assert.ts';
import type { Disk } from '../ports.ts';

interface MemoryFile {
  bytes: Uint8Array;
  /** The offset of the next append. Preallocated zeros may follow. */
  end: number;
  /** The number of bytes that survive a crash. */
  synced: number;
  /** The durably preallocated length, to which a crash pads the file with zeros. */
  zeroed: number;
  /** Whether the file name survives a crash. */
  isLinked: boolean;
}

/** An in-memory disk that tracks which data a power failure would lose. */
export class MemoryDisk implements Disk {
  readonly files: Map<string, MemoryFile> = new Map();
  syncs = 0;
  failsNextSync = false;
  /** Syncs complete only after this promise resolves. */
  gate: Promise<void> = Promise.resolve();

  async list(): Promise<readonly string[]> {
    return [...this.files.keys()];
  }

  async read(name: string): Promise<Uint8Array> {
    return this.#requireFile(name).bytes.slice();
  }

  async readAt(name: string, offset: number, length: number): Promise<Uint8Array> {
    return this.#requireFile(name).bytes.slice(offset, offset + length);
  }

  append(name: string, bytes: Uint8Array): void {
    const file = this.#getOrCreateFile(name);
    const end = file.end + bytes.length;
    const written = new Uint8Array(Math.max(file.bytes.length, end));
    written.set(file.bytes);
    written.set(bytes, file.end);
    file.synced = Math.min(file.synced, file.end);
    file.bytes = written;
    file.end = end;
  }

  async allocate(name: string, size: number): Promise<void> {
    const file = this.#getOrCreateFile(name);
    const longer = new Uint8Array(file.bytes.length + size);
    longer.set(file.bytes);
    file.bytes = longer;
    await this.sync(name);
    file.zeroed = longer.length;
  }

  async sync(name: string): Promise<void> {
    this.syncs += 1;
    const file = this.#requireFile(name);
    const size = file.bytes.length;
    await this.gate;
    if (this.failsNextSync) throw new Error('EIO: the disk is broken');
    file.synced = Math.max(file.synced, size);
  }

  async rename(from: string, to: string): Promise<void> {
    this.files.set(to, this.#requireFile(from));
    this.files.delete(from);
  }

  async remove(name: string): Promise<void> {
    this.files.delete(name);
  }

  async syncDirectory(): Promise<void> {
    await this.gate;
    for (const file of this.files.values()) file.isLinked = true;
  }

  /**
   * Returns the disk as it would be after a power failure.
   *
   * @param survives - selects the unsynced bytes of a file that reached the disk anyway
   */
  afterCrash(survives: (unsynced: Uint8Array) => Uint8Array = () => new Uint8Array(0)): MemoryDisk {
    const disk = new MemoryDisk();
    for (const [name, { bytes, synced, zeroed, isLinked }] of this.files) {
      if (!isLinked) continue;
      disk.append(name, bytes.slice(0, synced));
      disk.append(name, survives(bytes.slice(synced)));
      const file = disk.#requireFile(name);
      disk.append(name, new Uint8Array(Math.max(0, zeroed - file.bytes.length)));
      file.synced = file.bytes.length;
      file.isLinked = true;
    }
    return disk;
  }

  flipBit(name: string, at: number): void {
    const { bytes } = this.#requireFile(name);
    bytes[at] = defined(bytes[at], `${name} must have a byte at offset ${at}`) ^ 1;
  }

  #getOrCreateFile(name: string): MemoryFile {
    const file = this.files.get(name) ?? {
      bytes: new Uint8Array(0),
      end: 0,
      synced: 0,
      zeroed: 0,
      isLinked: false,
    };
    this.files.set(name, file);
    return file;
  }

  #requireFile(name: string): MemoryFile {
    return defined(this.files.get(name), `no such file: ${name}`);
  }
}
