import { existsSync } from 'node:fs';
import path from 'node:path';
import { isDirectory, listDirectoryEntries } from '../../lib/directories.ts';
import { findShards } from '../../results/find-shards.ts';
import { RESULT_PAGES, RESULT_FILES } from '../../results/paths.ts';
import { readLogLines } from './log.ts';

export const RESULT_FILE: string = RESULT_FILES.nightly.json;
export const PAGE_FILE: string = RESULT_PAGES.nightly;
export const LOG_FILE = 'log.jsonl';
export const NIGHTLY_RUNS_DIRECTORY = 'nights';

export interface NightlyRunLocation {
  /** The directory that contains the log and the directories of the nightly runs. */
  readonly nights: string;
  /** The name of the nightly run to merge; undefined if the machine started none. */
  readonly night: string | undefined;
  /** The latest nightly run of each other suite on this machine. */
  readonly otherNights: readonly string[];
  /** True if the user passed the directory of this nightly run itself. */
  readonly isNamed: boolean;
}

export function findNightlyRuns(directory: string): readonly NightlyRunLocation[] {
  if (existsSync(path.join(directory, RESULT_FILE)) || isUnfinishedRun(directory)) {
    return [{ ...toNightlyRunLocation(directory), isNamed: true }];
  }
  const found = findShards(directory, endsSearch).flatMap(locateNightlyRun);
  // The output of an earlier merge may lie beside the shards.
  const shards = found.filter((source) => !isMergeOutput(source));
  return shards.length > 0 ? shards : found;
}

/** A results directory that holds the output of a merge may also hold the shards of the next one. */
function endsSearch(directory: string): boolean {
  const ownNights = path.join(directory, NIGHTLY_RUNS_DIRECTORY);
  return locateNightlyRun(directory).some((one) => one.nights !== ownNights || !isMergeOutput(one));
}

function locateNightlyRun(directory: string): readonly NightlyRunLocation[] {
  if (existsSync(path.join(directory, RESULT_FILE))) return [toNightlyRunLocation(directory)];
  const nights = [directory, path.join(directory, NIGHTLY_RUNS_DIRECTORY)].find(
    containsNightlyRuns,
  );
  if (nights === undefined) return [];
  const [night, ...otherNights] = findLatestNightlyRuns(nights);
  return [{ nights, night, otherNights, isNamed: false }];
}

function toNightlyRunLocation(directory: string): NightlyRunLocation {
  const night = path.basename(path.resolve(directory));
  return { nights: path.join(directory, '..'), night, otherNights: [], isNamed: false };
}

function isUnfinishedRun(directory: string): boolean {
  const { nights, night } = toNightlyRunLocation(directory);
  const lines = isDirectory(directory) ? readLogLines(path.join(nights, LOG_FILE)) : [];
  return lines.some((line) => line.type === 'begin' && line.night === night);
}

function containsNightlyRuns(directory: string): boolean {
  if (readLogLines(path.join(directory, LOG_FILE)).length > 0) return true;
  return (
    path.basename(directory) === NIGHTLY_RUNS_DIRECTORY && listRunsWithReport(directory).length > 0
  );
}

/** Returns the latest nightly run of each suite, finished or not, newest first. */
function findLatestNightlyRuns(nights: string): readonly string[] {
  const lines = readLogLines(path.join(nights, LOG_FILE));
  const lastMerge = lines.findLastIndex(({ type }) => type === 'merged');
  // A merged log also lists other machines' runs, even outdated ones. CI artifacts omit empty directories.
  const started = lines.flatMap(({ type, night }, i) =>
    type === 'begin' && (i > lastMerge || existsSync(path.join(nights, night))) ? [night] : [],
  );
  // The names start with a timestamp, so they sort chronologically.
  const newestFirst = [...started, ...listRunsWithReport(nights)].toSorted().toReversed();
  return [...Map.groupBy(newestFirst, parseSuiteName).values()].flatMap((own) => own.slice(0, 1));
}

/** Extracts the suite from `<utc>-<suite>` or `<utc>-<suite>-<index>-of-<count>`. */
export function parseSuiteName(night: string): string {
  return night.replace(/^\d{8}T\d{6}Z-/, '').replace(/-\d+-of-\d+$/, '');
}

function isMergeOutput({ nights, night = '' }: NightlyRunLocation): boolean {
  return readLogLines(path.join(nights, LOG_FILE)).some(
    (line) => line.type === 'merged' && line.night === night && !line.shards.includes(night),
  );
}

function listRunsWithReport(nights: string): readonly string[] {
  return listDirectoryEntries(nights)
    .map(({ name }) => name)
    .filter((name) => existsSync(path.join(nights, name, RESULT_FILE)));
}
