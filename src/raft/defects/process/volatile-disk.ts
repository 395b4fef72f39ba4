import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { openDirectoryAsDisk } from '../../node/files.ts';
import type { Disk } from '../../driver/ports.ts';

/**
 * Opens a directory that buffers unsynced data in process memory, so that killing the process acts
 * like a power failure. A plain SIGKILL does not test fsync, because the page cache survives it.
 * Files created since the last `syncDirectory` are lost too.
 */
export function openDiskLosingUnsyncedData(directory: string): Disk {
  const disk = openDirectoryAsDisk(directory);
  const names = trackDurableFileNames(directory);
  /** Unsynced appends, by file name. */
  const unsynced = new Map<string, Uint8Array[]>();
  const flush = (name: string): void => {
    for (const bytes of unsynced.get(name) ?? []) disk.append(name, bytes);
    unsynced.delete(name);
  };
  return {
    ...disk,
    append(name, bytes) {
      const waiting = unsynced.get(name) ?? [];
      waiting.push(bytes.slice());
      unsynced.set(name, waiting);
    },
    sync(name) {
      flush(name);
      return disk.sync(name);
    },
    async read(name) {
      flush(name);
      return disk.read(name);
    },
    async readAt(name, offset, length) {
      flush(name);
      return disk.readAt(name, offset, length);
    },
    async rename(from, to) {
      flush(from);
      unsynced.delete(to);
      await disk.rename(from, to);
    },
    async remove(name) {
      flush(name);
      await disk.remove(name);
    },
    async syncDirectory() {
      names.sync();
      await disk.syncDirectory();
    },
  };
}

/** Records the durable file names in `DIRECTORY.names`. Reopening deletes all other files. */
function trackDurableFileNames(directory: string): { readonly sync: () => void } {
  const record = `${directory}.names`;
  const sync = (): void => {
    // The record is replaced atomically because the process may be killed at any time.
    writeFileSync(`${record}.new`, JSON.stringify(readdirSync(directory)));
    renameSync(`${record}.new`, record);
  };
  if (!existsSync(record)) sync();
  const durable: unknown = JSON.parse(readFileSync(record, 'utf8'));
  for (const name of readdirSync(directory)) {
    if (Array.isArray(durable) && !durable.includes(name)) rmSync(path.join(directory, name));
  }
  return { sync };
}
