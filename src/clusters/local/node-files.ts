import { mkdir, open, readdir, rename, stat } from 'node:fs/promises';
import path from 'node:path';
import type { FileControl } from '../../contracts/cluster.ts';

/**
 * Gives access to local nodes' files. Removed files are stashed in `<node>.away`.
 *
 * @param dataDir - contains one directory per node, named after the node
 */
export function createLocalFileControl(dataDir: string): FileControl {
  return {
    async open(node) {
      const root = path.join(dataDir, node);
      const stash = path.join(dataDir, `${node}.away`);
      const move = async (file: string, from: string, to: string): Promise<void> => {
        await mkdir(path.dirname(path.join(to, file)), { recursive: true });
        await rename(path.join(from, file), path.join(to, file));
      };
      return {
        async list() {
          const found = await readdir(root, { recursive: true, withFileTypes: true });
          const files = found.filter((entry) => entry.isFile());
          return Promise.all(
            files.map(async ({ parentPath, name }) => {
              const file = path.join(parentPath, name);
              return { path: path.relative(root, file), bytes: (await stat(file)).size };
            }),
          );
        },
        async read(file, at, length) {
          await using handle = await open(path.join(root, file), 'r');
          const { bytesRead, buffer } = await handle.read(new Uint8Array(length), 0, length, at);
          return buffer.subarray(0, bytesRead);
        },
        async write(file, at, bytes) {
          await using handle = await open(path.join(root, file), 'r+');
          await handle.write(bytes, 0, bytes.length, at);
        },
        moveAside: (file) => move(file, root, stash),
        restore: (file) => move(file, stash, root),
        [Symbol.asyncDispose]: async () => {},
      };
    },
  };
}
