import { posix } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { crc32 } from 'node:zlib';
import { formatSize } from '../../lib/size.ts';
import { UserError } from '../../lib/user-error.ts';
import { headOf, openFile, openPieces, type Source } from './byte-source.ts';
import type { Archived } from './find-history.ts';
import { archiveKind, notRead } from './packed.ts';
import { reportOf } from './run-names.ts';

/** A file in an archive. Its bytes can be read until the next one is asked for. */
export interface ArchivedFile {
  /** Normal, with `/`. */
  readonly name: string;
  /** Checksum of its bytes. Undefined when the archive has none. */
  readonly crc: number | undefined;
  /** For a link: the path that it points to, from the root of the archive. */
  readonly link?: string;
  read(): AsyncIterable<Uint8Array>;
}

/** Histories are smaller than this, even with the logs and data of nodes beside them. */
const UNPACKED_BYTES_MAX = 8 * 2 ** 30;
/**
 * Larger ratios mean a zip bomb: text shrinks to a hundredth at best. Files full of zeros shrink
 * more, so the first GiB is allowed at any ratio.
 */
const RATIO_MAX = 500;
const ZEROS_MAX = 2 ** 30;
const FILES_MAX = 200_000;
const UNPACK = 'unpack it, and pass the history that was in it';

/**
 * All files of an archive, one after the other; nothing is written anywhere.
 *
 * @throws UserError GONG-E274: damaged, encrypted, too large, or with names that lead out of it
 */
export async function* archivedFiles(archive: string): AsyncGenerator<ArchivedFile, void, void> {
  let count = 0;
  const files = (await isZip(archive)) ? zipFiles(archive) : tarFiles(archive);
  for await (const file of told(archive, files)) {
    if (++count > FILES_MAX) {
      throw notRead(`${archive} holds more than ${FILES_MAX} files`, {
        why: 'so many are not looked through',
        fix: UNPACK,
      });
    }
    yield { ...file, read: () => told(archive, file.read()) };
  }
}

/**
 * Passes the parts on, and turns errors of the unpacking libraries into errors that a user can act
 * on.
 */
async function* told<T>(archive: string, parts: AsyncIterable<T>): AsyncGenerator<T, void, void> {
  try {
    yield* parts;
  } catch (cause) {
    if (cause instanceof UserError || (cause instanceof Error && 'syscall' in cause)) throw cause;
    throw notRead(`${archive} is damaged, or no whole archive`, {
      why: cause instanceof Error ? cause.message : String(cause),
      fix: 'copy it again from where it came',
      cause,
    });
  }
}

/** The bytes of a file. For a report of etcd's robustness tests: the files of all clients, joined. */
export async function* readArchived({
  archive,
  inner,
}: Archived): AsyncGenerator<Uint8Array, void, void> {
  let isThere = false;
  for await (const file of archivedFiles(archive)) {
    if (file.name !== inner && reportOf(file.name) !== inner) continue;
    yield* file.read();
    isThere = true;
    if (file.name === inner) return;
  }
  if (isThere) return;
  throw notRead(`${archive} holds no ${inner}`, {
    why: 'it is no file of the archive',
    fix: `pass ${archive} alone: it names its histories`,
  });
}

async function isZip(archive: string): Promise<boolean> {
  await using source = await openFile(archive);
  return archiveKind(await headOf(source)) === 'zip';
}

/** @throws UserError GONG-E274 */
function nameOf(archive: string, name: string): string {
  if (name.split('/').includes('..')) {
    throw notRead(`${archive} holds a file called ${name}`, {
      why: 'that leads out of the archive: whoever unpacks it may overwrite something else',
      fix: 'ask whoever made it for one without such names',
    });
  }
  return posix.normalize(name).replace(/^\/+/, '');
}

/** @throws UserError GONG-E274 where a small archive unpacks to far more than it may hold */
function requireSize(archive: string, unpacked: number, packed: number): void {
  if (unpacked <= Math.min(UNPACKED_BYTES_MAX, ZEROS_MAX + RATIO_MAX * packed)) return;
  throw notRead(`${archive} holds more than ${formatSize(unpacked - 1)}`, {
    why: `so much is not unpacked, here from ${formatSize(packed)}`,
    fix: UNPACK,
  });
}

async function* zipFiles(archive: string): AsyncGenerator<ArchivedFile, void, void> {
  const { getFileNameLowLevel, openPromise } = await import('yauzl');
  // With its defaults, yauzl stops at the first invalid name and closes the file while entries are
  // still read.
  const zip = await openPromise(archive, { decodeStrings: false, autoClose: false });
  try {
    for await (const entry of zip.eachEntry()) {
      const { generalPurposeBitFlag, fileNameRaw, extraFields } = entry;
      const given = getFileNameLowLevel(generalPurposeBitFlag, fileNameRaw, extraFields, false);
      const name = nameOf(archive, given);
      if (name.endsWith('/')) continue;
      yield {
        name,
        crc: entry.crc32,
        async *read() {
          if (entry.isEncrypted()) {
            throw notRead(`${archive} is encrypted`, {
              why: 'Gong asks for no password',
              fix: UNPACK,
            });
          }
          if (!entry.canDecodeFileData()) {
            throw notRead(`${archive} holds ${name} in a form that Gong does not unpack`, {
              why: `its compression is number ${entry.compressionMethod}, expected 8 (deflate)`,
              fix: UNPACK,
            });
          }
          requireSize(archive, entry.uncompressedSize, entry.compressedSize);
          let crc = 0;
          for await (const piece of await zip.openReadStreamPromise(entry)) {
            crc = crc32(piece as Buffer, crc);
            yield piece as Buffer;
          }
          if (crc !== entry.crc32) throw new Error(`${name} has changed since it was packed`);
        },
      };
    }
  } finally {
    zip.close();
  }
}

async function* tarFiles(archive: string): AsyncGenerator<ArchivedFile, void, void> {
  const { extract } = await import('tar-stream');
  await using source = await openPieces(archive);
  const tar = extract();
  const fed = pipeline(
    Readable.from(piecesOf(archive, source)),
    tar as unknown as NodeJS.WritableStream,
  );
  // The loop over the entries throws the same error.
  fed.catch(() => undefined);
  try {
    for await (const entry of tar) {
      const { type, linkname, name: given } = entry.header;
      const pieces = entry[Symbol.asyncIterator]() as AsyncIterator<Uint8Array, void>;
      const name = nameOf(archive, given);
      const read = async function* (): AsyncGenerator<Uint8Array, void, void> {
        // No `for await` here: leaving such a loop early would close the whole archive.
        for (;;) {
          const { done, value } = await pieces.next();
          if (done === true) return;
          yield value;
        }
      };
      if (type === 'symlink') {
        yield { name, crc: undefined, link: posix.join(posix.dirname(name), linkname), read };
      } else if (type === 'file' || type === 'contiguous-file') {
        yield { name, crc: undefined, read };
      }
      // The archive gives its next entry only after all bytes of this one were read.
      for await (const _ of read());
    }
    await fed;
  } finally {
    tar.destroy();
  }
}

async function* piecesOf(archive: string, source: Source): AsyncGenerator<Uint8Array, void, void> {
  let unpacked = 0;
  for (let piece = await source.next(); piece.length > 0; piece = await source.next()) {
    unpacked += piece.length;
    requireSize(archive, unpacked, source.position);
    yield piece;
  }
}
