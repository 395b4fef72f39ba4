import { createReadStream, createWriteStream } from 'node:fs';
import { lstat, readdir, readlink } from 'node:fs/promises';
import path from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { type Header, pack, type Pack } from 'tar-stream';

/** A tar entry, whose content is either a string or a local path. */
export type TarEntry =
  | { readonly name: string; readonly text: string }
  | { readonly name: string; readonly at: string };

/** Yields all entries under a directory, recursively and sorted by name. */
export async function* walkDirectory(
  directory: string,
  prefix = '',
): AsyncGenerator<Extract<TarEntry, { readonly at: string }>, void, void> {
  const found = await readdir(directory, { withFileTypes: true });
  for (const one of found.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
    const [name, at] = [prefix + one.name, path.join(directory, one.name)];
    yield { name, at };
    if (one.isDirectory()) yield* walkDirectory(at, `${name}/`);
  }
}

/**
 * Creates a reproducible tar stream without times, owners, umask or extended attributes. macOS's
 * `tar` would add `com.apple.provenance`, which Docker rejects (moby#47517).
 */
export function createTarStream(entries: Iterable<TarEntry> | AsyncIterable<TarEntry>): Readable {
  const archive = pack();
  addTarEntries(archive, entries).catch((error: Error) => archive.destroy(error));
  return Readable.from(archive);
}

export async function writeTar(entries: AsyncIterable<TarEntry>, file: string): Promise<void> {
  await pipeline(createTarStream(entries), createWriteStream(file));
}

async function addTarEntries(
  archive: Pack,
  entries: Iterable<TarEntry> | AsyncIterable<TarEntry>,
): Promise<void> {
  for await (const entry of entries) await addTarEntry(archive, entry);
  archive.finalize();
}

async function addTarEntry(archive: Pack, entry: TarEntry): Promise<void> {
  const { name } = entry;
  const mtime = new Date(0);
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const done = (error?: Error | null): void => (error instanceof Error ? reject(error) : resolve());
  if ('text' in entry) {
    archive.entry({ name, mtime, mode: 0o644 }, Buffer.from(entry.text), done);
    return promise;
  }
  const { at } = entry;
  const stats = await lstat(at);
  const header: Partial<Header> & { name: string } = { name, mtime, mode: 0o755 };
  if (stats.isSymbolicLink()) {
    archive.entry({ ...header, type: 'symlink', linkname: await readlink(at) }, done);
  } else if (stats.isDirectory()) {
    archive.entry({ ...header, name: `${name}/`, type: 'directory' }, done);
  } else {
    const mode = (stats.mode & 0o111) === 0 ? 0o644 : 0o755;
    const sink = archive.entry({ ...header, mode, type: 'file', size: stats.size }, done);
    pipeline(createReadStream(at), sink as unknown as NodeJS.WritableStream).catch(reject);
  }
  return promise;
}
