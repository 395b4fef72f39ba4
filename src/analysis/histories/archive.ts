import { createReadStream } from 'node:fs';
import { posix } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { crc32 } from 'node:zlib';
import { formatSize } from '../../lib/size.ts';
import { errorMessage } from '../../lib/text.ts';
import { UserError } from '../../lib/user-error.ts';
import {
  readLeadingBytes,
  openDecompressedFile,
  byteSourceFromStream,
  type ByteSource,
} from './byte-source.ts';
import type { PathInsideArchive } from './location.ts';
import { detectArchiveKind, archiveError } from './compression.ts';
import { findEtcdReportDirectory } from './run-names.ts';

/** A file in an archive. Its content is readable only until the next file is requested. */
export interface ArchivedFile {
  /** The normalized path, with `/` as the separator. */
  readonly name: string;
  /** The CRC-32 of the content, if the archive format stores one. */
  readonly crc: number | undefined;
  /** The target of a symbolic link, relative to the root of the archive. */
  readonly link?: string;
  read(): AsyncIterable<Uint8Array>;
}

/** The limit on unpacked size. It is large enough for a history with node logs and data. */
const UNPACKED_BYTES_MAX = 8 * 2 ** 30;
/**
 * A higher compression ratio indicates a zip bomb: text compresses at most 100:1. Files of zeros
 * compress better, so the first GiB is allowed at any ratio.
 */
const COMPRESSION_RATIO_MAX = 500;
const RATIO_LIMIT_EXEMPT_BYTES = 2 ** 30;
const ARCHIVE_FILES_MAX = 200_000;
const EXTRACT_ARCHIVE_HINT = 'extract the archive and pass the history file';

/**
 * Streams the files of an archive without writing to disk.
 *
 * @throws UserError GONG-E274 if the archive is damaged, encrypted, too large or has unsafe paths
 */
export async function* iterateArchive(archive: string): AsyncGenerator<ArchivedFile, void, void> {
  let count = 0;
  const files = (await isZip(archive)) ? iterateZipFiles(archive) : iterateTarFiles(archive);
  for await (const file of translateArchiveErrors(archive, files)) {
    if (++count > ARCHIVE_FILES_MAX) {
      throw archiveError(`${archive} contains more than ${ARCHIVE_FILES_MAX} files`, {
        why: 'Gong does not search archives with that many files',
        fix: EXTRACT_ARCHIVE_HINT,
      });
    }
    yield { ...file, read: () => translateArchiveErrors(archive, file.read()) };
  }
}

/** Forwards the items and converts errors of the archive libraries into user errors. */
async function* translateArchiveErrors<T>(
  archive: string,
  items: AsyncIterable<T>,
): AsyncGenerator<T, void, void> {
  try {
    yield* items;
  } catch (cause) {
    if (cause instanceof UserError || (cause instanceof Error && 'syscall' in cause)) throw cause;
    throw archiveError(`${archive} is damaged or truncated`, {
      why: errorMessage(cause),
      fix: 'download or copy the archive again',
      cause,
    });
  }
}

/** Streams one archived file or, for an etcd robustness report, the files of all its clients. */
export async function* readArchivedFile({
  archive,
  inner,
}: PathInsideArchive): AsyncGenerator<Uint8Array, void, void> {
  let isFound = false;
  for await (const file of iterateArchive(archive)) {
    if (file.name !== inner && findEtcdReportDirectory(file.name) !== inner) continue;
    yield* file.read();
    isFound = true;
    if (file.name === inner) return;
  }
  if (isFound) return;
  throw archiveError(`${archive} does not contain ${inner}`, {
    why: 'the archive has no file with that path',
    fix: `pass ${archive} alone to list the histories in it`,
  });
}

async function isZip(archive: string): Promise<boolean> {
  await using source = await openDecompressedFile(archive);
  return detectArchiveKind(await readLeadingBytes(source)) === 'zip';
}

/** Normalizes the path of an entry. Throws GONG-E274 if the path leaves the archive. */
function normalizeEntryPath(archive: string, name: string): string {
  if (name.split('/').includes('..')) {
    throw archiveError(`${archive} contains the unsafe path ${name}`, {
      why: 'the path leads out of the archive, so extracting it could overwrite other files',
      fix: 'recreate the archive without ".." in its paths',
    });
  }
  return posix.normalize(name).replace(/^\/+/, '');
}

/** Throws GONG-E274 if the unpacked size or the compression ratio exceeds its limit. */
function enforceUnpackLimits(archive: string, unpacked: number, packed: number): void {
  const bytesMax = RATIO_LIMIT_EXEMPT_BYTES + COMPRESSION_RATIO_MAX * packed;
  if (unpacked <= Math.min(UNPACKED_BYTES_MAX, bytesMax)) return;
  throw archiveError(`${archive} unpacks to more than ${formatSize(unpacked - 1)}`, {
    why: `the unpacked size exceeds the limit for ${formatSize(packed)} of compressed data`,
    fix: EXTRACT_ARCHIVE_HINT,
  });
}

async function* iterateZipFiles(archive: string): AsyncGenerator<ArchivedFile, void, void> {
  const { getFileNameLowLevel, openPromise } = await import('yauzl');
  // With its defaults, yauzl stops at the first invalid name and closes the file while entries are
  // still read.
  const zip = await openPromise(archive, { decodeStrings: false, autoClose: false });
  try {
    for await (const entry of zip.eachEntry()) {
      const { generalPurposeBitFlag, fileNameRaw, extraFields } = entry;
      const given = getFileNameLowLevel(generalPurposeBitFlag, fileNameRaw, extraFields, false);
      const name = normalizeEntryPath(archive, given);
      if (name.endsWith('/')) continue;
      yield {
        name,
        crc: entry.crc32,
        async *read() {
          if (entry.isEncrypted()) {
            throw archiveError(`${archive} is encrypted`, {
              why: 'Gong cannot read password-protected archives',
              fix: EXTRACT_ARCHIVE_HINT,
            });
          }
          if (!entry.canDecodeFileData()) {
            throw archiveError(`${name} in ${archive} uses an unsupported compression method`, {
              why: `the file's compression method is ${entry.compressionMethod}, expected 8 (deflate)`,
              fix: EXTRACT_ARCHIVE_HINT,
            });
          }
          enforceUnpackLimits(archive, entry.uncompressedSize, entry.compressedSize);
          let crc = 0;
          for await (const chunk of await zip.openReadStreamPromise(entry)) {
            crc = crc32(chunk as Buffer, crc);
            yield chunk as Buffer;
          }
          if (crc !== entry.crc32) throw new Error(`the checksum of ${name} does not match`);
        },
      };
    }
  } finally {
    zip.close();
  }
}

async function* iterateTarFiles(archive: string): AsyncGenerator<ArchivedFile, void, void> {
  const { extract } = await import('tar-stream');
  // Unlike `openDecompressedFile`, a stream gives every chunk its own buffer.
  await using source = await byteSourceFromStream(createReadStream(archive));
  const tar = extract();
  const piping = pipeline(
    Readable.from(readWithinUnpackLimits(archive, source)),
    tar as unknown as NodeJS.WritableStream,
  );
  // The loop over the entries throws the same error.
  piping.catch(() => undefined);
  try {
    for await (const entry of tar) {
      const { type, linkname, name: given } = entry.header;
      const chunks = entry[Symbol.asyncIterator]() as AsyncIterator<Uint8Array, void>;
      const name = normalizeEntryPath(archive, given);
      const read = async function* (): AsyncGenerator<Uint8Array, void, void> {
        // `for await` is avoided because leaving such a loop early would close the whole archive.
        for (;;) {
          const { done, value } = await chunks.next();
          if (done === true) return;
          yield value;
        }
      };
      if (type === 'symlink') {
        yield { name, crc: undefined, link: posix.join(posix.dirname(name), linkname), read };
      } else if (type === 'file' || type === 'contiguous-file') {
        yield { name, crc: undefined, read };
      }
      // The archive yields its next entry only after the current entry has been read completely.
      for await (const _ of read());
    }
    await piping;
  } finally {
    tar.destroy();
  }
}

async function* readWithinUnpackLimits(
  archive: string,
  source: ByteSource,
): AsyncGenerator<Uint8Array, void, void> {
  let unpacked = 0;
  for (let chunk = await source.next(); chunk.length > 0; chunk = await source.next()) {
    unpacked += chunk.length;
    enforceUnpackLimits(archive, unpacked, source.position);
    yield chunk;
  }
}
