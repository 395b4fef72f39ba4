import { createGunzip, createZstdDecompress } from 'node:zlib';
import { UserError } from '../../lib/user-error.ts';

/** The number of leading bytes needed to detect an archive format: one tar header. */
export const ARCHIVE_SNIFF_BYTES = 512;

const ZSTD_MAGIC_NUMBER = 0xfd2fb528;
/** The magic number of a Zstandard skippable frame, as `pzstd` writes. The low 4 bits may vary. */
const ZSTD_SKIPPABLE_MAGIC = 0x184d2a50;

/**
 * Selects a decompressor by magic number (RFC 1952, RFC 8878); undefined for uncompressed data.
 * Both formats allow concatenated frames. Other trailing data is an error, which gzip always
 * reports and Zstandard reports only with an option.
 */
export function createDecompressor(head: Uint8Array): ReturnType<typeof createGunzip> | undefined {
  const options = { chunkSize: 1 << 18 };
  if (head[0] === 0x1f && head[1] === 0x8b) return createGunzip(options);
  if (head.length < 4) return undefined;
  const magic = new DataView(head.buffer, head.byteOffset).getUint32(0, true);
  const isZstandard = magic === ZSTD_MAGIC_NUMBER || (magic & ~0xf) >>> 0 === ZSTD_SKIPPABLE_MAGIC;
  return isZstandard
    ? createZstdDecompress({ ...options, rejectGarbageAfterEnd: true })
    : undefined;
}

/** The magic string `ustar` in hexadecimal, found in every tar header (POSIX, pax). */
const TAR_MAGIC_HEX = '7573746172';

/** Detects a supported archive format from the first decompressed bytes. */
export function detectArchiveKind(head: Uint8Array): 'zip' | 'tar' | undefined {
  // The zip signatures of a file entry, an empty archive and a split archive (APPNOTE 4.3).
  if (/^504b(?:0304|0506|0708)/.test(bytesToHex(head, 0, 4))) return 'zip';
  // A tar archive without files consists of zeros.
  const isEmpty = head.length >= ARCHIVE_SNIFF_BYTES && head.every((byte) => byte === 0);
  return isEmpty || bytesToHex(head, 257, 262) === TAR_MAGIC_HEX ? 'tar' : undefined;
}

/** Unsupported compression formats, each with the command that decompresses it. */
const UNSUPPORTED_COMPRESSIONS: readonly (readonly [
  magic: RegExp,
  name: string,
  command: string,
])[] = [
  [/^fd377a585a00/, 'xz', 'xz -dc'],
  [/^425a683.(?:314159265359|177245385090)/, 'bzip2', 'bzip2 -dc'],
  [/^04224d18/, 'lz4', 'lz4 -dc'],
  [/^4c5a495001/, 'lzip', 'lzip -dc'],
  [/^377abcaf271c/, '7-Zip', '7z x -so'],
  [/^526172211a07/, 'RAR', 'unrar p -inul'],
];

/** Throws GONG-E274 for an unsupported compression format, a nested archive or a piped archive. */
export function rejectUnsupportedFormat(path: string, head: Uint8Array, isArchived: boolean): void {
  const start = bytesToHex(head, 0, 10);
  const other = UNSUPPORTED_COMPRESSIONS.find(([magic]) => magic.test(start));
  if (other !== undefined) {
    const [, name, command] = other;
    throw archiveError(`${path} is compressed with ${name}`, {
      why: 'Gong supports only gzip, Zstandard, zip and tar',
      fix: `decompress the file first: ${command} FILE | gong check -`,
    });
  }
  if (detectArchiveKind(head.subarray(0, ARCHIVE_SNIFF_BYTES)) === undefined) return;
  if (isArchived) {
    throw archiveError(`${path} is a nested archive`, {
      why: 'Gong does not read archives inside other archives',
      fix: 'extract the outer archive and pass the inner one',
    });
  }
  throw archiveError(
    `cannot read an archive from a pipe: ${path === '-' ? 'standard input' : path}`,
    {
      why: 'an archive must be read twice, first to locate the history in it',
      fix: 'save the archive to a file and pass its path',
    },
  );
}

export function archiveError(
  what: string,
  more: { readonly why: string; readonly fix: string; readonly cause?: unknown },
): UserError {
  return new UserError({ kind: 'usage', code: 'GONG-E274', what, ...more });
}

function bytesToHex(bytes: Uint8Array, start: number, end: number): string {
  return Buffer.from(bytes.subarray(start, end)).toString('hex');
}
