import { createWriteStream } from 'node:fs';
import { lstat, mkdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { formatSize } from '../lib/size.ts';
import { createTarStream, type TarEntry, walkDirectory } from './docker/images/tar.ts';

/** The limits for the data of one node. Preallocated files are large, but compress well. */
export const NODE_DATA_LIMITS: Readonly<Record<'bytesMax' | 'compressedBytesMax', number>> = {
  bytesMax: 2 ** 30,
  compressedBytesMax: 64 * 2 ** 20,
};

/** Writes a whole archive or none. @throws Error also if the archive exceeds the limit */
export async function writeArchive(
  archive: AsyncIterable<string | Buffer>,
  file: string,
  bytesMax: number,
): Promise<void> {
  async function* limit(): AsyncGenerator<string | Buffer> {
    let bytes = 0;
    for await (const chunk of archive) {
      bytes += chunk.length;
      if (bytes > bytesMax) throw new Error(`its archive exceeds ${formatSize(bytesMax)}`);
      yield chunk;
    }
  }
  const output = createWriteStream(file);
  const closed = new Promise<void>((resolve) => void output.once('close', resolve));
  try {
    await pipeline(limit, output);
  } catch (error) {
    // The stream may still be creating the file.
    await closed;
    await rm(file, { force: true });
    throw error;
  }
}

/**
 * Saves a directory as a compressed tar file, without sockets and pipes. Links are not followed.
 * An empty directory yields no file.
 *
 * @throws Error also if the data exceeds a limit
 */
export async function archiveDirectory(
  directory: string,
  file: string,
  { bytesMax, compressedBytesMax }: typeof NODE_DATA_LIMITS = NODE_DATA_LIMITS,
): Promise<void> {
  const entries: TarEntry[] = [];
  let bytes = 0;
  for await (const entry of walkDirectory(directory, `${path.basename(directory)}/`)) {
    const stats = await lstat(entry.at);
    if (stats.isFile() || stats.isDirectory() || stats.isSymbolicLink()) entries.push(entry);
    bytes += stats.size;
    if (bytes > bytesMax) throw new Error(`its files exceed ${formatSize(bytesMax)}`);
  }
  if (entries.length === 0) return;
  await mkdir(path.dirname(file), { recursive: true });
  const archive = createTarStream(entries).compose(createGzip({ level: 1 }));
  await writeArchive(archive, file, compressedBytesMax);
}
