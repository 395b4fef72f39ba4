import type { FileControl, NodeFiles } from '../../contracts/cluster.ts';
import type { NodeId } from '../../contracts/names.ts';
import type { DiskKeeper } from './disk-keeper.ts';

/** Gives access to the files of stopped nodes, on disks that a `DiskManager` created. */
export function filesOn(keeper: DiskKeeper): FileControl {
  return {
    async open(node) {
      // The mount of a node that has just exited may still exist.
      await keeper.run(`released ${node}\nmounted ${node}`);
      return filesOf(keeper, node);
    },
  };
}

function filesOf(keeper: DiskKeeper, node: NodeId): NodeFiles {
  const place = (path: string): string => quoted(`/mnt/${node}/${path}`);
  const away = (path: string): string => quoted(`/away/${node}/${path.replaceAll('/', '%')}`);
  return {
    async list() {
      const found = await keeper.run(`cd /mnt/${node}\nfind . -type f -exec stat -c '%s %n' {} +`);
      return [...found.matchAll(/^(\d+) \.\/(.+)$/gm)].map(([, bytes, path = '']) => {
        return { path, bytes: Number(bytes) };
      });
    },
    async read(path, at, length) {
      const part = `iflag=skip_bytes,count_bytes skip=${at} count=${length}`;
      const text = await keeper.run(`dd if=${place(path)} bs=65536 ${part} 2>/dev/null | base64`);
      return Buffer.from(text, 'base64');
    },
    async write(path, at, bytes) {
      const octal = [...bytes].map((byte) => `\\${byte.toString(8).padStart(3, '0')}`).join('');
      const part = `conv=notrunc,fsync oflag=seek_bytes seek=${at}`;
      await keeper.run(`printf '${octal}' | dd of=${place(path)} ${part} 2>/dev/null`);
    },
    takeAway: async (path) => void (await keeper.run(`mv ${place(path)} ${away(path)}`)),
    putBack: async (path) => void (await keeper.run(`mv ${away(path)} ${place(path)}`)),
    [Symbol.asyncDispose]: async () => void (await keeper.run(`released ${node}`)),
  };
}

function quoted(text: string): string {
  return `'${text.replaceAll("'", `'\\''`)}'`;
}
