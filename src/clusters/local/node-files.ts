import {
  chown,
  copyFile,
  rename,
  mkdir,
  open,
  readdir,
  realpath,
  rm,
  stat,
  truncate,
} from 'node:fs/promises';
import path from 'node:path';
import type { FileControl } from '../../contracts/cluster.ts';
import type { NodeId } from '../../contracts/names.ts';
import { sharedDataError } from '../data-layout.ts';
import { updatesAccessTimes } from './data-locator.ts';

/**
 * Gives access to local nodes' files. Removed files are stashed in `<node>.away`.
 *
 * @param dataDir - contains one directory per node, named after the node
 * @param sharers - see `DataLayout`. No copy of their data could repair a change
 */
export function createLocalFileControl(
  dataDir: string,
  sharers: readonly NodeId[] = [],
): FileControl {
  return {
    watchReads: (node, file) => watchReads(path.join(dataDir, node), file),
    async open(node) {
      if (sharers.includes(node)) throw sharedDataError(`change the files of ${node}`, sharers);
      const root = path.join(dataDir, node);
      const stash = path.join(dataDir, `${node}.away`);
      const move = async (file: string, from: string, to: string): Promise<void> => {
        await mkdir(path.dirname(path.join(to, file)), { recursive: true });
        // The data directory may be a file system of its own, so a rename is not always possible.
        await copyFile(path.join(from, file), path.join(to, file));
        await rm(path.join(from, file));
      };
      return {
        async list() {
          const found = await readdir(root, { recursive: true, withFileTypes: true });
          const realRoot = await realpath(root);
          const files = [];
          for (const { parentPath, name } of found.filter((entry) => entry.isFile())) {
            const file = path.relative(root, path.join(parentPath, name));
            // SAFETY: `readdir` follows links to directories, which may hold other data of the user.
            if ((await realpath(path.join(root, file))) !== path.join(realRoot, file)) continue;
            files.push({ path: file, bytes: (await stat(path.join(root, file))).size });
          }
          return files;
        },
        async read(file, at, length) {
          await using handle = await open(path.join(root, file), 'r');
          const { bytesRead, buffer } = await handle.read(new Uint8Array(length), 0, length, at);
          return buffer.subarray(0, bytesRead);
        },
        async write(file, at, bytes) {
          await unshareFile(path.join(root, file));
          await using handle = await open(path.join(root, file), 'r+');
          await handle.write(bytes, 0, bytes.length, at);
        },
        async resize(file, bytes) {
          await unshareFile(path.join(root, file));
          await truncate(path.join(root, file), bytes);
        },
        moveAside: (file) => move(file, root, stash),
        restore: (file) => move(file, stash, root),
        async removeAll() {
          for (const name of await readdir(root))
            await rm(path.join(root, name), { recursive: true });
        },
        [Symbol.asyncDispose]: async () => {},
      };
    },
  };
}

/** SAFETY: another hard link may belong to the user or to another node, so only a copy may change. */
async function unshareFile(file: string): Promise<void> {
  const { nlink, uid, gid } = await stat(file);
  if (nlink === 1) return;
  const copy = path.join(path.dirname(file), `.gong-${crypto.randomUUID()}`);
  await copyFile(file, copy);
  // Only under root can the node run as another user than Gong.
  if (process.getuid?.() === 0) await chown(copy, uid, gid);
  await rename(copy, file);
}

/** The file has just been written, so the next read updates its access time also under `relatime`. */
async function watchReads(root: string, name: string): Promise<() => Promise<boolean>> {
  const file = path.join(root, name);
  const [before, showsReads] = [await stat(file), updatesAccessTimes(root)];
  return async () => {
    const now = await stat(file).catch(() => undefined);
    return showsReads && now?.ino === before.ino && now.atimeMs === before.atimeMs;
  };
}
