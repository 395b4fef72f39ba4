import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { lstat, readdir } from 'node:fs/promises';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';
import type { NodeId } from '../../contracts/names.ts';
import { FILE_HEAD_BYTES, mayHoldData } from '../../lib/data-files.ts';
import { type DataLayout, locateData } from '../data-layout.ts';
import { DataTracker, type DiskOwners, type ListedFile, type ReadWatch } from '../data-tracker.ts';
import { openPath } from '../storage/open-path.ts';

/** Finds the data in the directories of nodes on this machine. */
export class DirectoryDataLocator extends DataTracker {
  readonly #layout: DataLayout;
  #showsReads = true;

  constructor(layout: DataLayout, owners: DiskOwners) {
    super(owners);
    this.#layout = layout;
  }

  async markLoadStart(): Promise<void> {
    this.#showsReads = updatesAccessTimes(this.#layout.dataDir);
    this.loadStartMs = Date.now();
  }

  protected async listFiles(node: NodeId): Promise<readonly ListedFile[]> {
    const root = locateData(this.#layout, node);
    const listed: ListedFile[] = [];
    for await (const [file, { atimeMs, mtimeMs }] of walkFiles(root)) {
      const name = path.relative(root, file);
      const readHead = () => buffer(fs.createReadStream(file, { end: FILE_HEAD_BYTES - 1 }));
      // With the mount option `noatime`, only the first bytes and the name of a file give a hint.
      const wasRead = this.#showsReads ? atimeMs > mtimeMs : await mayHoldData(name, readHead);
      listed.push({ path: name, writtenMs: mtimeMs, wasRead });
    }
    return listed;
  }

  protected async watchReads(node: NodeId, paths: readonly string[]): Promise<ReadWatch> {
    const files = paths.flatMap((name) => {
      try {
        const fd = openPath(path.resolve(locateData(this.#layout, node), name), { follows: false });
        return { name, fd, before: fs.fstatSync(fd) };
      } catch {
        // The node has removed the file, or a power failure has.
        return [];
      }
    });
    // A file that was read after its last change keeps its access time, so that read counts too.
    const wasRead = ({ fd, before }: (typeof files)[number]): boolean =>
      fs.fstatSync(fd).atimeMs > Math.min(before.atimeMs, before.mtimeMs);
    return {
      paths: files.map(({ name }) => name),
      listRead: async () => files.filter(wasRead).map(({ name }) => name),
      [Symbol.asyncDispose]: async () => files.forEach(({ fd }) => fs.closeSync(fd)),
    };
  }
}

/** Lists the files with contents. The node may delete any of them meanwhile. */
async function* walkFiles(directory: string): AsyncGenerator<readonly [string, fs.Stats]> {
  const names = await readdir(directory).catch(() => []);
  const entries = names.map(async (name) => {
    const file = path.join(directory, name);
    return [file, await lstat(file).catch(() => undefined)] as const;
  });
  for (const [file, stats] of await Promise.all(entries)) {
    if (stats?.isDirectory() === true) yield* walkFiles(file);
    else if (stats !== undefined && (stats.isFile() || stats.isSymbolicLink()) && stats.size > 0)
      yield [file, stats];
  }
}

export function updatesAccessTimes(directory: string): boolean {
  const file = path.join(directory, `gong-read-probe-${randomUUID()}`);
  fs.writeFileSync(file, '.');
  fs.utimesSync(file, 1, 1);
  fs.readFileSync(file);
  const { atimeMs, mtimeMs } = fs.statSync(file);
  fs.rmSync(file);
  return atimeMs > mtimeMs;
}
