import { posix } from 'node:path';
import { Readable } from 'node:stream';
import { crc32 } from 'node:zlib';
import { detectFormat, openHistory, PlainText, type FormatName } from '../../../checker/index.ts';
import { UserError } from '../../lib/user-error.ts';
import { iterateArchive, type ArchivedFile } from './archive.ts';
import { byteSourceFromStream, FORMAT_SNIFF_BYTES } from './byte-source.ts';
import {
  singleEtcdClientFileError,
  severalHistoriesError,
  type PathInsideArchive,
  type HistoryLocation,
} from './location.ts';
import { archiveError } from './compression.ts';
import {
  findHistoriesByName,
  selectHistoryFile,
  mayBeHistory,
  findEtcdReportDirectory,
  splitPath,
} from './run-names.ts';

interface ArchiveListing {
  readonly names: ReadonlySet<string>;
  /** The checksums of candidate history files, used to detect copies. */
  readonly checksums: ReadonlyMap<string, number>;
  /** The files whose first bytes parse as operations. */
  readonly readable: ReadonlySet<string>;
  readonly links: ReadonlyMap<string, string>;
}

/**
 * Finds the single history in an archive, or in a directory of the archive.
 *
 * @throws UserError GONG-E272 (several histories), GONG-E273 (none), GONG-E274 (unreadable archive)
 *   or GONG-E110 (the file of one client of an etcd report)
 */
export async function findHistoryInArchive({
  archive,
  inner,
}: PathInsideArchive): Promise<HistoryLocation> {
  const listing = await listArchive(archive);
  const named = (name: string): string => `${archive}:${name}`;
  const found = (name: string): HistoryLocation => {
    const manifest = posix.join(posix.dirname(name), 'manifest.json');
    const isRun = /(?:^|\/)history\.jsonl/i.test(name) && listing.names.has(manifest);
    return { path: named(name), ...(isRun ? { manifest: named(manifest) } : {}) };
  };
  const wanted = resolveLinks(inner, listing.links);
  if (listing.names.has(wanted)) {
    const report = findEtcdReportDirectory(wanted);
    const clients = [...listing.names].filter((name) => findEtcdReportDirectory(name) === report);
    if (report !== undefined && clients.length > 1)
      throw singleEtcdClientFileError(named(wanted), named(report));
    return found(wanted);
  }
  const names = [...listing.names].filter(
    (name) => wanted === '.' || name.startsWith(`${wanted}/`),
  );
  if (wanted !== '.') {
    // As on disk, a history directly in the directory takes precedence over subdirectories.
    const own = selectHistoryFile(
      names.filter((name) => splitPath(name)[0] === wanted).map((name) => splitPath(name)[1]),
    );
    if (own !== undefined) return found(`${wanted}/${own}`);
  }
  const { runs, standalone } = findHistoriesByName(names);
  const read = standalone.filter((name) => listing.readable.has(name));
  const histories = dropDuplicateFiles([...runs, ...read], listing.checksums);
  // A lone file is returned even if it does not look like a history, so that its reader reports
  // why.
  const [first, ...others] =
    histories.length === 0 && standalone.length === 1 ? standalone : histories;
  if (first === undefined) throw noHistoryError(archive, wanted, [...listing.names]);
  if (others.length === 0) return found(first);
  throw severalHistoriesError(wanted === '.' ? archive : named(wanted), histories.map(named));
}

async function listArchive(archive: string): Promise<ArchiveListing> {
  const names = new Set<string>();
  const checksums = new Map<string, number>();
  const readable = new Set<string>();
  const links = new Map<string, string>();
  for await (const file of iterateArchive(archive)) {
    if (file.link !== undefined) {
      links.set(file.name, file.link);
      continue;
    }
    if (names.has(file.name)) {
      throw archiveError(`${archive} contains ${file.name} twice`, {
        why: 'the archive has two entries with the same path',
        fix: 'extract the archive and pass the history file',
      });
    }
    names.add(file.name);
    if (!mayBeHistory(file.name)) continue;
    const { head, isComplete, sum } = await readHeadAndChecksum(file);
    checksums.set(file.name, sum);
    if (await beginsWithOperations(head, isComplete)) readable.add(file.name);
  }
  return { names, checksums, readable, links };
}

/** Reads the first bytes of an archived file and determines the checksum of the entire file. */
async function readHeadAndChecksum(
  file: ArchivedFile,
): Promise<{ readonly head: Uint8Array; readonly isComplete: boolean; readonly sum: number }> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  let sum = 0;
  let isComplete = true;
  for await (const chunk of file.read()) {
    if (length < FORMAT_SNIFF_BYTES) chunks.push(chunk);
    else isComplete = false;
    if (!isComplete && file.crc !== undefined) break;
    length += chunk.length;
    if (file.crc === undefined) sum = crc32(chunk, sum);
  }
  return { head: Buffer.concat(chunks), isComplete, sum: file.crc ?? sum };
}

/** @param isComplete - true if `packed` is the entire file rather than its first bytes */
async function beginsWithOperations(packed: Uint8Array, isComplete: boolean): Promise<boolean> {
  const text = new PlainText();
  const bytes = Buffer.concat([text.push(await decompressHead(packed)), text.end()]);
  const format = detectFormat(new TextDecoder().decode(bytes));
  if (format === undefined) return false;
  // Even a complete file may end in a torn line.
  return (
    (isComplete && isParsableHistory(format, bytes, true)) ||
    isParsableHistory(format, bytes, false)
  );
}

function isParsableHistory(format: FormatName, bytes: Uint8Array, isComplete: boolean): boolean {
  let count = 0;
  const add = (): undefined => void count++;
  const reader = openHistory(format, {}, { add });
  return reader.push(bytes) === undefined && reader.end(isComplete) === undefined && count > 0;
}

/** Decompresses as much as possible of the first bytes of a file. */
async function decompressHead(head: Uint8Array): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  try {
    await using source = await byteSourceFromStream(Readable.from([head]));
    for (let chunk = await source.next(); chunk.length > 0; chunk = await source.next()) {
      chunks.push(chunk);
    }
  } catch {
    // The input is truncated on purpose. Real damage is reported when the entire file is read.
  }
  return Buffer.concat(chunks);
}

/** Follows links in a path, such as Jepsen's `store/latest`. */
function resolveLinks(name: string, links: ReadonlyMap<string, string>): string {
  let path = name;
  // The number of hops is limited because links may form a cycle.
  for (let left = 8; left > 0; left--) {
    const link = [...links.keys()].find((its) => path === its || path.startsWith(`${its}/`));
    if (link === undefined) break;
    path = posix.join(links.get(link) ?? '', path.slice(link.length));
  }
  return path;
}

/** Drops duplicate files, keeping the original. Many archivers store links as copies. */
function dropDuplicateFiles(
  names: readonly string[],
  checksums: ReadonlyMap<string, number>,
): string[] {
  const isLinked = (name: string): boolean => /(?:^|\/)(?:latest|current)\//.test(name);
  const seen = new Set<number>();
  return names
    .toSorted((a, b) => Number(isLinked(a)) - Number(isLinked(b)) || (a < b ? -1 : 1))
    .filter((name) => {
      const sum = checksums.get(name);
      if (sum === undefined) return true;
      const isNew = !seen.has(sum);
      seen.add(sum);
      return isNew;
    });
}

const LISTED_FILES_MAX = 5;
const ARCHIVE_NAME_PATTERN = /\.(?:zip|7z|rar|tar|tgz|tar\.\w+)$/i;
const SPREADSHEET_ENTRY_PATTERN = /^(?:xl\/workbook\.\w+|content\.xml)$/;

function noHistoryError(archive: string, inner: string, names: readonly string[]): UserError {
  const exists = inner === '.' || names.some((name) => name.startsWith(`${inner}/`));
  const nested = names.find((name) => ARCHIVE_NAME_PATTERN.test(name));
  const error = (what: string, why: string, fix: string): UserError =>
    new UserError({ kind: 'usage', code: 'GONG-E273', what, why, fix });
  if (names.length === 0) {
    const fix = 'create the archive again';
    return error(`${archive} is an empty archive`, 'the archive contains no files', fix);
  }
  if (!exists) {
    const why = `the archive contains ${formatFileNames(names)}`;
    const fix = `pass ${archive} alone to list the histories in it`;
    return error(`${archive} does not contain ${inner}`, why, fix);
  }
  if (names.some((name) => SPREADSHEET_ENTRY_PATTERN.test(name))) {
    const why = 'the file is a spreadsheet, which Gong cannot read';
    const fix = 'save the sheet as CSV (UTF-8) and pass the CSV file';
    return error(`${archive} is not a history`, why, fix);
  }
  if (nested !== undefined) {
    const why = `${archive} contains the archive ${nested}, and Gong does not read nested archives`;
    const fix = 'extract the outer archive and pass the inner one';
    return error(`no history in ${archive}`, why, fix);
  }
  return error(
    `no history in ${archive}`,
    'expected history.edn, history.jsonl or another file that starts with operations; found ' +
      formatFileNames(names),
    `name the history file, as in '${archive}:${names[0] ?? ''}'; gong explain-format lists ` +
      'the supported formats',
  );
}

function formatFileNames(names: readonly string[]): string {
  const more = names.length - LISTED_FILES_MAX;
  return names.slice(0, LISTED_FILES_MAX).join(', ') + (more > 0 ? ` and ${more} more` : '');
}
