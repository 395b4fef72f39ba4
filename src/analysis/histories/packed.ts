import { createGunzip, createZstdDecompress } from 'node:zlib';
import { UserError } from '../../lib/user-error.ts';

/**
 * The first bytes that are needed to recognize a format. That of tar stands in the header of its
 * first file.
 */
export const MAGIC_BYTES = 512;

const ZSTANDARD = 0xfd2fb528;
/**
 * Begins a Zstandard frame without data, such as `pzstd` writes. The last four bits may have any
 * value.
 */
const SKIPPABLE = 0x184d2a50;

/**
 * Chooses how to decompress a file, by its first bytes (RFC 1952, RFC 8878). Both formats may have
 * several parts. Other data behind them is an error: the decompressor of gzip always reports it,
 * that of Zstandard only with an option.
 *
 * @returns undefined when the file is not compressed
 */
export function unpackerOf(head: Uint8Array): ReturnType<typeof createGunzip> | undefined {
  const options = { chunkSize: 1 << 18 };
  if (head[0] === 0x1f && head[1] === 0x8b) return createGunzip(options);
  if (head.length < 4) return undefined;
  const magic = new DataView(head.buffer, head.byteOffset).getUint32(0, true);
  const isZstandard = magic === ZSTANDARD || (magic & ~0xf) >>> 0 === SKIPPABLE;
  return isZstandard
    ? createZstdDecompress({ ...options, rejectGarbageAfterEnd: true })
    : undefined;
}

/** `ustar` in hexadecimal, which stands in the header of each file in a tar archive (POSIX, pax). */
const USTAR = '7573746172';

/**
 * Recognizes archives that Gong can read.
 *
 * @param head - first bytes of the archive, decompressed
 */
export function archiveKind(head: Uint8Array): 'zip' | 'tar' | undefined {
  // Signatures of a file, of an archive without files, and of an archive in several parts (APPNOTE
  // 4.3).
  if (/^504b(?:0304|0506|0708)/.test(hex(head, 0, 4))) return 'zip';
  // A tar archive without files consists of zeros.
  const isEmpty = head.length >= MAGIC_BYTES && head.every((byte) => byte === 0);
  return isEmpty || hex(head, 257, 262) === USTAR ? 'tar' : undefined;
}

/** Formats that Gong does not read, and the command that unpacks each. */
const OTHERS: readonly (readonly [magic: RegExp, name: string, command: string])[] = [
  [/^fd377a585a00/, 'xz', 'xz -dc'],
  [/^425a683.(?:314159265359|177245385090)/, 'bzip2', 'bzip2 -dc'],
  [/^04224d18/, 'lz4', 'lz4 -dc'],
  [/^4c5a495001/, 'lzip', 'lzip -dc'],
  [/^377abcaf271c/, '7-Zip', '7z x -so'],
  [/^526172211a07/, 'RAR', 'unrar p -inul'],
];

/**
 * Refuses files in formats that Gong cannot unpack, and names a program that can.
 *
 * @param isArchived - true for a file inside an archive
 * @throws UserError GONG-E274
 */
export function refusePacked(path: string, head: Uint8Array, isArchived: boolean): void {
  const start = hex(head, 0, 10);
  const other = OTHERS.find(([magic]) => magic.test(start));
  if (other !== undefined) {
    const [, name, command] = other;
    throw notRead(`${path} is packed by ${name}`, {
      why: 'Gong unpacks gzip, Zstandard, zip and tar',
      fix: `unpack it and pass what was in it: ${command} FILE | gong check -`,
    });
  }
  if (archiveKind(head.subarray(0, MAGIC_BYTES)) === undefined) return;
  if (isArchived) {
    throw notRead(`${path} is an archive in another one`, {
      why: 'Gong looks into one archive, not into those that it holds',
      fix: 'unpack the outer one, and pass the inner one',
    });
  }
  throw notRead(
    `${path === '-' ? 'standard input' : path} is an archive that comes through a pipe`,
    {
      why: 'an archive is read twice, first to find the history in it',
      fix: 'save it as a file, and pass that',
    },
  );
}

/** The error for files and archives that Gong cannot unpack. */
export function notRead(
  what: string,
  more: { readonly why: string; readonly fix: string; readonly cause?: unknown },
): UserError {
  return new UserError({ kind: 'usage', code: 'GONG-E274', what, ...more });
}

function hex(bytes: Uint8Array, start: number, end: number): string {
  return Buffer.from(bytes.subarray(start, end)).toString('hex');
}
