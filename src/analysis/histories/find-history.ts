import { existsSync, readdirSync, statSync, type Dirent } from 'node:fs';
import path from 'node:path';
import { UserError } from '../../lib/user-error.ts';
import { headOf, openFile, unreadable } from './byte-source.ts';
import { archiveKind, MAGIC_BYTES } from './packed.ts';
import { historyAmong } from './run-names.ts';

/** The path that stands for standard input. */
export const STANDARD_INPUT = '-';

/** The one history that a path names. */
export interface Found {
  /**
   * A file, or the directory of a report of etcd's robustness tests. Inside an archive it is
   * written as `runs.zip:store/history.edn`.
   */
  readonly path: string;
  /** Path of the manifest, when the history belongs to a run of Gong. */
  readonly manifest?: string | undefined;
}

/** A file in an archive. */
export interface Archived {
  readonly archive: string;
  /** Path inside the archive, with `/`; `.` is the whole archive. */
  readonly inner: string;
}

/** An error names at most so many histories. */
const NAMED_MAX = 10;
/**
 * How deep to search: names of tests may contain folders. The limits keep the search short when
 * somebody names a large directory.
 */
const DEPTH_MAX = 5;
const DIRECTORIES_MAX = 10_000;
/** Jepsen and Gong link the last run by this name. */
const LATEST = 'latest';
const MANIFEST = 'manifest.json';
const OWN = 'history.jsonl';

/**
 * Finds the history that a path means. The path may name a file, a run directory of Gong or Jepsen,
 * a report of etcd's robustness tests, or a directory or archive that contains one of these.
 * `runs.zip:store/latest` names a part of an archive, unless a file has exactly that name.
 *
 * @returns the path unchanged when nothing exists there: opening it will report that
 * @throws UserError (`usage`): GONG-E272 several histories, GONG-E273 none, GONG-E274 an archive
 *   that cannot be read, GONG-E101 a path that cannot be looked at
 */
export async function findHistory(name: string): Promise<Found> {
  try {
    return await found(name);
  } catch (cause) {
    throw unreadable(name, cause) ?? cause;
  }
}

async function found(name: string): Promise<Found> {
  if (name === STANDARD_INPUT) return { path: name };
  const stats = statSync(name, { throwIfNoEntry: false });
  if (stats?.isDirectory() === true) return inDirectory(name);
  if (stats?.isFile() === true && !(await isArchive(name))) return { path: name };
  if (stats?.isFile() === false) return { path: name };
  const archived = stats === undefined ? await archivedPath(name) : { archive: name, inner: '.' };
  if (archived === undefined) return { path: name };
  const { findArchived } = await import('./find-archived.ts');
  return findArchived(archived);
}

/** @returns undefined when a file has exactly this path, or when no part of the path is an archive */
export async function archivedPath(name: string): Promise<Archived | undefined> {
  if (!name.includes(':') || existsSync(name)) return undefined;
  for (let at = name.indexOf(':'); at >= 0; at = name.indexOf(':', at + 1)) {
    const archive = name.slice(0, at);
    const isFile = statSync(archive, { throwIfNoEntry: false })?.isFile() === true;
    if (!isFile || !(await isArchive(archive))) continue;
    return { archive, inner: path.posix.normalize(name.slice(at + 1)).replace(/\/$/, '') };
  }
  return undefined;
}

/** False for files that cannot be read: reading them later will report the reason. */
async function isArchive(file: string): Promise<boolean> {
  try {
    await using source = await openFile(file);
    return archiveKind((await headOf(source)).subarray(0, MAGIC_BYTES)) !== undefined;
  } catch {
    return false;
  }
}

/**
 * Files with the operations of each client in a report of etcd's robustness tests.
 *
 * @returns an empty list when the directory is not such a report
 */
export function clientFiles(directory: string): readonly string[] {
  if (statSync(directory, { throwIfNoEntry: false })?.isDirectory() !== true) return [];
  return readdirSync(directory)
    .filter((name) => /^client-\d+$/.test(name))
    .map((name) => path.join(directory, name, 'operations.json'))
    .filter((file) => existsSync(file));
}

function inDirectory(directory: string): Found {
  const own = runIn(directory);
  if (own !== undefined) return own;
  const runs = runsBelow(directory);
  const [first, ...others] = runs;
  const its = first === undefined ? undefined : runIn(first);
  if (its === undefined) throw noHistory(directory);
  if (others.length === 0) return its;
  const latest = path.join(directory, LATEST);
  throw severalHistories(directory, runs, existsSync(latest) ? latest : runs.at(-1));
}

/** The history of the run in this directory. Undefined when it is not the directory of a run. */
function runIn(directory: string): Found | undefined {
  if (clientFiles(directory).length > 0) return { path: directory };
  const names = readdirSync(directory);
  // These two cannot be judged alone, but reading them gives an error that says what to do.
  const known =
    historyAmong(names) ?? names.find((name) => /^(?:operations\.json|test\.jepsen)$/.test(name));
  const isOurs = names.includes(MANIFEST);
  const history = known ?? (isOurs ? OWN : undefined);
  if (history === undefined) return undefined;
  const manifest =
    isOurs && history.toLowerCase().startsWith(OWN) ? path.join(directory, MANIFEST) : undefined;
  return { path: path.join(directory, history), manifest };
}

/** Sorted by name, which contains the time. Links are not followed: their targets are found anyway. */
function runsBelow(directory: string): readonly string[] {
  const runs: string[] = [];
  let level = [directory];
  let left = DIRECTORIES_MAX;
  for (let depth = 0; depth < DEPTH_MAX && level.length > 0 && left > 0; depth++) {
    const below = level.flatMap((each) =>
      entriesOf(each)
        .filter((entry) => entry.isDirectory() && !/^(?:\.|node_modules$)/.test(entry.name))
        .map(({ name }) => path.join(each, name)),
    );
    level = [];
    for (const each of below.slice(0, left)) {
      if (isRun(each)) runs.push(each);
      else level.push(each);
    }
    left -= below.length;
  }
  return runs.toSorted();
}

function isRun(directory: string): boolean {
  return (
    historyAmong(entriesOf(directory).map(({ name }) => name)) !== undefined ||
    clientFiles(directory).length > 0
  );
}

/** Empty when the directory cannot be read. */
function entriesOf(directory: string): readonly Dirent[] {
  try {
    return readdirSync(directory, { withFileTypes: true });
  } catch {
    return [];
  }
}

/** @param example - the history that the user most likely means */
export function severalHistories(
  name: string,
  histories: readonly string[],
  example: string = histories[0] ?? name,
): UserError {
  const more = histories.length - NAMED_MAX;
  const listed = [...histories.slice(0, NAMED_MAX), ...(more > 0 ? [`and ${more} more`] : [])];
  return new UserError({
    kind: 'usage',
    code: 'GONG-E272',
    what: `${name} holds ${histories.length} histories`,
    why: `each has a verdict of its own:${listed.map((each) => `\n          ${each}`).join('')}`,
    fix: `name those that are meant, such as '${example}'`,
  });
}

function noHistory(directory: string): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E273',
    what: `${directory} is no directory of a run`,
    why:
      'expected history.jsonl (of gong run), history.edn, history.txt or jepsen.log (of Jepsen), or ' +
      "client-1/operations.json and so on (of etcd's robustness tests), there or in directories below",
    fix: 'pass such a directory, or the file of a history',
  });
}

/**
 * The error for the file of a single client: its reads cannot be judged without the writes of the
 * others.
 */
export function oneClientAlone(file: string, report: string): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E110',
    what: `${file} has the operations of one client alone`,
    why: 'what it read was written by others, whose operations stand in files beside it',
    fix: `pass the directory of all: ${report}`,
  });
}
