import { posix } from 'node:path';
import { Readable } from 'node:stream';
import { crc32 } from 'node:zlib';
import { detectFormat, openHistory, PlainText, type FormatName } from '../../../checker/index.ts';
import { UserError } from '../../lib/user-error.ts';
import { archivedFiles, type ArchivedFile } from './archive.ts';
import { streamSource } from './byte-source.ts';
import { oneClientAlone, severalHistories, type Archived, type Found } from './find-history.ts';
import { notRead } from './packed.ts';
import { historiesAmong, historyAmong, mayBeHistory, reportOf, splitPath } from './run-names.ts';

/** The first bytes of a file are enough to tell whether it is a history. */
const HEAD_BYTES = 1 << 16;

/** What an archive holds. */
interface Listing {
  readonly names: ReadonlySet<string>;
  /** Checksums of files that may be histories. Copies have the same one. */
  readonly sums: ReadonlyMap<string, number>;
  /** Files that begin with operations. */
  readonly readable: ReadonlySet<string>;
  readonly links: ReadonlyMap<string, string>;
}

/**
 * Finds the only history in an archive, or in a directory of the archive.
 *
 * @throws UserError (`usage`): GONG-E272 there are several, GONG-E273 there is none, GONG-E274 it
 *   cannot be read, GONG-E110 the file of one client whose writes others have read
 */
export async function findArchived({ archive, inner }: Archived): Promise<Found> {
  const listing = await listed(archive);
  const named = (name: string): string => `${archive}:${name}`;
  const found = (name: string): Found => {
    const manifest = posix.join(posix.dirname(name), 'manifest.json');
    const isRun = /(?:^|\/)history\.jsonl/i.test(name) && listing.names.has(manifest);
    return { path: named(name), ...(isRun ? { manifest: named(manifest) } : {}) };
  };
  const wanted = linkedTo(inner, listing.links);
  if (listing.names.has(wanted)) {
    const report = reportOf(wanted);
    const clients = [...listing.names].filter((name) => reportOf(name) === report);
    if (report !== undefined && clients.length > 1)
      throw oneClientAlone(named(wanted), named(report));
    return found(wanted);
  }
  const names = [...listing.names].filter(
    (name) => wanted === '.' || name.startsWith(`${wanted}/`),
  );
  if (wanted !== '.') {
    // As for a directory on disk: a history right in it wins over those in folders below.
    const own = historyAmong(
      names.filter((name) => splitPath(name)[0] === wanted).map((name) => splitPath(name)[1]),
    );
    if (own !== undefined) return found(`${wanted}/${own}`);
  }
  const { runs, loose } = historiesAmong(names);
  const read = loose.filter((name) => listing.readable.has(name));
  const histories = withoutCopies([...runs, ...read], listing.sums);
  // A single file that does not look like a history is returned all the same: its reader says what
  // is wrong.
  const [first, ...others] = histories.length === 0 && loose.length === 1 ? loose : histories;
  if (first === undefined) throw noHistory(archive, wanted, [...listing.names]);
  if (others.length === 0) return found(first);
  throw severalHistories(wanted === '.' ? archive : named(wanted), histories.map(named));
}

async function listed(archive: string): Promise<Listing> {
  const names = new Set<string>();
  const sums = new Map<string, number>();
  const readable = new Set<string>();
  const links = new Map<string, string>();
  for await (const file of archivedFiles(archive)) {
    if (file.link !== undefined) {
      links.set(file.name, file.link);
      continue;
    }
    if (names.has(file.name)) {
      throw notRead(`${archive} holds ${file.name} twice`, {
        why: 'nothing says which of them is meant',
        fix: 'unpack it, and pass the history that was in it',
      });
    }
    names.add(file.name);
    if (!mayBeHistory(file.name)) continue;
    const { head, isWhole, sum } = await looked(file);
    sums.set(file.name, sum);
    if (await beginsWithOperations(head, isWhole)) readable.add(file.name);
  }
  return { names, sums, readable, links };
}

/** Reads the beginning of a file and the checksum of the whole. */
async function looked(
  file: ArchivedFile,
): Promise<{ readonly head: Uint8Array; readonly isWhole: boolean; readonly sum: number }> {
  const pieces: Uint8Array[] = [];
  let length = 0;
  let sum = 0;
  let isWhole = true;
  for await (const piece of file.read()) {
    if (length < HEAD_BYTES) pieces.push(piece);
    else isWhole = false;
    if (!isWhole && file.crc !== undefined) break;
    length += piece.length;
    if (file.crc === undefined) sum = crc32(piece, sum);
  }
  return { head: Buffer.concat(pieces), isWhole, sum: file.crc ?? sum };
}

/** @param isWhole - true when `packed` is the whole file */
async function beginsWithOperations(packed: Uint8Array, isWhole: boolean): Promise<boolean> {
  const text = new PlainText();
  const bytes = Buffer.concat([text.push(await unpacked(packed)), text.end()]);
  const format = detectFormat(new TextDecoder().decode(bytes));
  if (format === undefined) return false;
  // The last line of a whole file may be torn, too.
  return (isWhole && hasOperations(format, bytes, true)) || hasOperations(format, bytes, false);
}

function hasOperations(format: FormatName, bytes: Uint8Array, isWhole: boolean): boolean {
  let count = 0;
  const add = (): undefined => void count++;
  const reader = openHistory(format, {}, { add });
  return reader.push(bytes) === undefined && reader.end(isWhole) === undefined && count > 0;
}

/** Decompresses the beginning of a file as far as possible. */
async function unpacked(head: Uint8Array): Promise<Uint8Array> {
  const pieces: Uint8Array[] = [];
  try {
    await using source = await streamSource(Readable.from([head]), undefined);
    for (let piece = await source.next(); piece.length > 0; piece = await source.next()) {
      pieces.push(piece);
    }
  } catch {
    // Expected: the rest of the file is missing. If the file is damaged, reading all of it will
    // report that.
  }
  return Buffer.concat(pieces);
}

/** Follows links in a path, such as Jepsen's `store/latest`. */
function linkedTo(name: string, links: ReadonlyMap<string, string>): string {
  let path = name;
  // Limited, because links may form a circle.
  for (let left = 8; left > 0; left--) {
    const link = [...links.keys()].find((its) => path === its || path.startsWith(`${its}/`));
    if (link === undefined) break;
    path = posix.join(links.get(link) ?? '', path.slice(link.length));
  }
  return path;
}

/** Many archives store links as copies of the files. Keeps the original and drops such copies. */
function withoutCopies(names: readonly string[], sums: ReadonlyMap<string, number>): string[] {
  const isLinked = (name: string): boolean => /(?:^|\/)(?:latest|current)\//.test(name);
  const seen = new Set<number>();
  return names
    .toSorted((a, b) => Number(isLinked(a)) - Number(isLinked(b)) || (a < b ? -1 : 1))
    .filter((name) => {
      const sum = sums.get(name);
      if (sum === undefined) return true;
      const isNew = !seen.has(sum);
      seen.add(sum);
      return isNew;
    });
}

/** An error names at most so many files. */
const NAMED_MAX = 5;
const ARCHIVES = /\.(?:zip|7z|rar|tar|tgz|tar\.\w+)$/i;
const SPREADSHEETS = /^(?:xl\/workbook\.\w+|content\.xml)$/;

function noHistory(archive: string, inner: string, names: readonly string[]): UserError {
  const isThere = inner === '.' || names.some((name) => name.startsWith(`${inner}/`));
  const nested = names.find((name) => ARCHIVES.test(name));
  const error = (what: string, why: string, fix: string): UserError =>
    new UserError({ kind: 'usage', code: 'GONG-E273', what, why, fix });
  if (names.length === 0) {
    return error(
      `${archive} is an empty archive`,
      'there is no file in it',
      'pack the files again',
    );
  }
  if (!isThere) {
    const why = `its files are ${listOf(names)}`;
    return error(
      `${archive} holds no ${inner}`,
      why,
      `pass ${archive} alone: it names its histories`,
    );
  }
  if (names.some((name) => SPREADSHEETS.test(name))) {
    const why = 'it is the file of a spreadsheet, which Gong does not read';
    return error(`${archive} is no history`, why, 'save the sheet as CSV (UTF-8), and pass that');
  }
  if (nested !== undefined) {
    const why = `it holds an archive, ${nested}, and Gong looks into no archive in another one`;
    return error(`no history in ${archive}`, why, 'unpack it, and pass the archive that was in it');
  }
  return error(
    `no history in ${archive}`,
    `expected history.edn, history.jsonl or another file that begins with operations; found ${listOf(names)}`,
    `name the file that is meant: '${archive}:${names[0] ?? ''}'; gong explain-format shows what is read`,
  );
}

function listOf(names: readonly string[]): string {
  const more = names.length - NAMED_MAX;
  return names.slice(0, NAMED_MAX).join(', ') + (more > 0 ? ` and ${more} more` : '');
}
