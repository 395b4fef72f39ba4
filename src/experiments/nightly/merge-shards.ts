import { existsSync } from 'node:fs';
import { copyFile } from 'node:fs/promises';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { shellQuote } from '../../lib/text.ts';
import { type Commit, formatCommit, isOtherCode } from './commit.ts';
import { NightlyLog, readLogLines } from './log.ts';
import type { ShardMergeEntry } from './log-line.ts';
import { makeFileWriteError } from '../../results/write-error.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import { usageError } from '../../lib/failure-message.ts';
import {
  findNightlyRuns,
  LOG_FILE,
  NIGHTLY_RUNS_DIRECTORY,
  RESULT_FILE,
  type NightlyRunLocation,
  parseSuiteName,
} from './find-nightly-runs.ts';
import { listBisectCommands } from './bisection.ts';
import { joinShards, formatShard } from './join-shards.ts';
import { addFailureReasons, makeInfraFailureReason } from '../outcome/outcome.ts';
import type { NightlyFinding, MergeableNightlyResult } from './result.ts';
import { noNightlyRunError, readShard, type LoadedShardResult } from './read-shard.ts';
import { type SavedNightlyRun, publishNightlyRun } from './save.ts';
import type { ExperimentControl } from '../control.ts';
import { makeDirectory } from '../../results/make-directories.ts';

/** The shards of one nightly run start within this time, which is half of a daily period. */
const SHARD_START_WINDOW_MS = 12 * 3600 * 1000;

interface MergeOptions {
  readonly resultsDir: string;
  readonly force?: boolean;
  /** The suite to merge; defaults to the suite that ran last. */
  readonly suite?: string;
}

/** Returns the directory of the first nightly run in or below a directory, if any. */
export function findFirstNightlyRun(directory: string): string | undefined {
  const [source] = findNightlyRuns(directory);
  return source && path.join(source.nights, source.night ?? '');
}

/**
 * Merges the results of `gong nightly --shard` from several machines and saves them as one nightly
 * run.
 *
 * @throws UserError (`usage`) GONG-E411 if a directory has no nightly run, GONG-E412 for shards of
 *   different suites, GONG-E413 for a duplicate shard, GONG-E561 if another suite failed
 */
export async function mergeShards(
  directories: readonly string[],
  { resultsDir, force = false, suite }: MergeOptions,
  control: ExperimentControl,
): Promise<SavedNightlyRun> {
  const nights = path.join(resultsDir, NIGHTLY_RUNS_DIRECTORY);
  const sources = findShardLocations(directories);
  const merges = [nights, ...sources.map((source) => source.nights)]
    .flatMap((each) => readLogLines(path.join(each, LOG_FILE)))
    .filter((line) => line.type === 'merged');
  const shards = readShards(directories, sources, suite).toSorted(
    (a, b) => a.result.shard.index - b.result.shard.index,
  );
  assertCompatibleShards(shards);
  if (suite === undefined) rejectUnmergedFailedSuites(sources, merges);
  const outdated = new Map(
    force ? [] : shards.map((shard) => [shard, explainWhyShardIsOutdated(shard, shards, merges)]),
  );
  const current = shards
    .filter((shard) => outdated.get(shard) === undefined)
    .map(({ result }) => result);
  const names = current.map(({ night }) => night);
  const dated = current.length > 0 ? current : shards.map(({ result }) => result);
  const [first = ''] = dated.map((result) => result.night).toSorted();
  const night = first.replace(/-\d+-of-\d+$/, '');
  const startedAt = dated.map((result) => result.startedAt).toSorted()[0] ?? '';
  const folder = path.join(nights, night);
  const schedules: ScheduleCopies = new Map();
  const moved = shards.map((shard) => {
    const result = relocateShardPaths(folder, shard, schedules);
    const why = outdated.get(shard);
    return why === undefined ? result : markShardOutdated(result, why);
  });
  const result = { ...joinShards(moved, night), startedAt };
  const log = new NightlyLog(path.join(nights, LOG_FILE));
  const importShards = async (): Promise<void> => {
    await makeDirectory(folder);
    await copySchedules(schedules);
    log.importLogs(shards.map((shard) => path.join(shard.folder, '..', LOG_FILE)));
    log.add({ type: 'merged', night, shards: names });
  };
  return publishNightlyRun(control, { folder, result }, log, { before: [importShards] });
}

function findShardLocations(directories: readonly string[]): readonly NightlyRunLocation[] {
  const found = directories.map((directory) => ({
    directory,
    sources: findNightlyRuns(directory),
  }));
  const sources = found.flatMap((each) => each.sources);
  // With a single unpacked results directory, `parts/*` also names the siblings of `nights`.
  const roots = new Set(sources.map(({ nights }) => path.resolve(nights, '..')));
  const empty = found.find(
    (each) => each.sources.length === 0 && !roots.has(path.resolve(each.directory, '..')),
  );
  if (empty !== undefined) {
    throw noNightlyRunError(
      empty.directory,
      `the directory contains neither ${RESULT_FILE} nor ${NIGHTLY_RUNS_DIRECTORY}/${LOG_FILE}`,
    );
  }
  return sources;
}

/** A machine that started no nightly run yields no shard, which then counts as missing. */
function readShards(
  directories: readonly string[],
  sources: readonly NightlyRunLocation[],
  suite: string | undefined,
): readonly LoadedShardResult[] {
  const shards = sources.flatMap((source) => {
    const night = [source.night, ...source.otherNights].find(
      (name) => suite === undefined || parseSuiteName(name ?? '') === suite,
    );
    return night === undefined ? [] : [readShard({ ...source, night })];
  });
  if (shards.length > 0) return shards;
  const why =
    suite === undefined
      ? 'the log lists only nightly runs that were already merged'
      : `no machine has a nightly run of the suite ${suite}`;
  throw noNightlyRunError(directories.join(', '), why);
}

/** The failures of an outdated shard still count. Its passes do not. */
function markShardOutdated(result: MergeableNightlyResult, why: string): MergeableNightlyResult {
  const { night, problems, cells, reasons, commit } = result;
  const on = commit === undefined ? '' : ` on commit ${formatCommit(commit)}`;
  const text = `the shard is outdated: its latest nightly run is ${night}${on}, and ${why}; pass --force to accept it`;
  const none = { planted: 0, found: 0 };
  return {
    ...addFailureReasons(result, [makeInfraFailureReason(text)]),
    seconds: 0,
    controls: none,
    clientControls: none,
    cells: cells.filter(({ cell }) => reasons.some(({ subject }) => subject === cell)),
    problems: [`shard ${formatShard(result.shard)} is outdated`, ...problems],
    commit: undefined,
    simulated: [],
    hunts: [],
    absentFindings: [],
  };
}

function assertCompatibleShards(shards: readonly LoadedShardResult[]): void {
  const first = shards.find(({ result }) => result.combinations.length > 0) ?? shards[0];
  if (first === undefined) throw new Error('there is no shard to merge');
  const { suite, shard: part, combinations } = first.result;
  const other = shards.find(
    ({ result }) =>
      result.suite !== suite ||
      result.shard.count !== part.count ||
      (result.combinations.length > 0 && !isDeepStrictEqual(result.combinations, combinations)),
  );
  if (other !== undefined) {
    throw usageError({
      code: 'GONG-E412',
      what: `${first.folder} and ${other.folder} are not shards of the same nightly run`,
      why: 'the two results have different suites or shard counts',
      fix: 'merge only results of commands that differ in nothing but the index in --shard',
    });
  }
  for (const [i, { folder, result }] of shards.entries()) {
    const before = shards[i - 1];
    if (before?.result.shard.index !== result.shard.index) continue;
    throw usageError({
      code: 'GONG-E413',
      what: `shard ${formatShard(result.shard)} appears twice`,
      why: `both ${before.folder} and ${folder} contain this shard`,
      fix: 'pass only one of the two directories',
    });
  }
}

/** The source of each schedule file, by the path of its copy. */
type ScheduleCopies = Map<string, string>;

/** Rewrites a shard's paths, which refer to another machine, and adds its schedule files to `copies`. */
function relocateShardPaths(
  folder: string,
  { folder: from, result }: LoadedShardResult,
  copies: ScheduleCopies,
): MergeableNightlyResult {
  const relocateSchedule = (file: string): string => {
    const name = path.basename(file);
    const to = path.join(folder, `shard-${result.shard.index}-${name}`);
    copies.set(to, path.join(from, name));
    return to;
  };
  const relocate = <Located extends { readonly directory?: string }>(located: Located): Located => {
    const { directory = '', ...rest } = located;
    const localPath = path.join(from, '../..', ...directory.split(/[/\\]/).slice(-2));
    return directory !== '' && existsSync(localPath)
      ? { ...located, directory: localPath }
      : (rest as Located);
  };
  const findings: NightlyFinding[] = [];
  for (const finding of result.findings) {
    const again = finding.again && {
      ...finding.again,
      command: finding.again.command.replace(SCHEDULE_PATH_PATTERN, (written) =>
        shellQuote(relocateSchedule(written.replaceAll("'", ''))),
      ),
    };
    const moved = finding.bisection && {
      ...finding.bisection,
      replayFile: relocateSchedule(finding.bisection.replayFile),
    };
    const bisection = moved && { bisection: { ...moved, commands: listBisectCommands(moved) } };
    findings.push({ ...finding, ...bisection, runs: finding.runs.map(relocate), again });
  }
  const { reasons, excused, controlCrashes = [] } = result;
  return {
    ...result,
    findings,
    controlCrashes: controlCrashes.map(relocate),
    reasons: reasons.map(relocate),
    excused: excused.map(relocate),
  };
}

const SCHEDULE_PATH_PATTERN = /(?<=--schedule )(?:'[^']*'|\S+)/;

async function copySchedules(copies: ScheduleCopies): Promise<void> {
  for (const [to, from] of copies) {
    try {
      if (existsSync(from)) await copyFile(from, to);
    } catch (cause) {
      throw makeFileWriteError(to, cause);
    }
  }
}

/** Rejects a merge that would hide another suite's failure. @throws UserError GONG-E561 */
function rejectUnmergedFailedSuites(
  sources: readonly NightlyRunLocation[],
  merges: readonly ShardMergeEntry[],
): void {
  const merged = new Set(merges.flatMap(({ night, shards }) => [night, ...shards]));
  const chosen = new Set(
    sources.flatMap(({ night }) => (night === undefined ? [] : [parseSuiteName(night)])),
  );
  const others = sources.flatMap((source) =>
    source.otherNights.map((night) => ({ ...source, night })),
  );
  for (const [suite, own] of Map.groupBy(others, ({ night }) => parseSuiteName(night))) {
    if (chosen.has(suite) || own.every(({ night }) => merged.has(night))) continue;
    const results = own.map((source) => readShard(source).result);
    const { exit } = joinShards(results, suite);
    if (exit === EXIT.pass) continue;
    throw usageError({
      code: 'GONG-E561',
      what: `the directories also contain the suite ${suite}, which has exit code ${exit} and was not merged`,
      why: `a merge covers one suite, and the result of ${[...chosen].join(', ')} would hide that failure`,
      fix: `merge each suite separately, with ${[suite, ...chosen].map((name) => `--suite ${shellQuote(name)}`).join(' and then ')}`,
    });
  }
}

/**
 * Explains why a shard is older than the other shards, or returns undefined if it is current. For a
 * nightly run whose own directory the user passed, only the tested code matters.
 *
 * @param merges - the merge marks in the logs of all machines and of the destination
 */
function explainWhyShardIsOutdated(
  shard: LoadedShardResult,
  all: readonly LoadedShardResult[],
  merges: readonly ShardMergeEntry[],
): string | undefined {
  const order = ({ result }: LoadedShardResult): string => `${result.startedAt} ${result.night}`;
  const later = all.filter((other) => order(other) > order(shard));
  const own = merges.filter(({ shards }) => shards.includes(shard.result.night));
  const companions = new Set(own.flatMap(({ shards }) => shards));
  const isUsed = own.length > 0 && later.some(({ result }) => !companions.has(result.night));
  if (!shard.isNamed && (isUsed || isShardFromEarlierRound(shard, all)))
    return 'another shard belongs to a later nightly run';
  const { commit } = shard.result;
  const isOther = (one: Commit): boolean => commit !== undefined && isOtherCode(commit, one);
  // Release 0.6.0 resumed a nightly run on any commit.
  if (shard.commits.some(isOther)) return 'its earlier runs tested other code';
  const newer = later.flatMap(({ result }) => result.commit ?? []).find(isOther);
  if (newer !== undefined)
    return `a later shard tested ${newer.id === commit?.id ? 'other local changes' : `the commit ${formatCommit(newer)}`}`;
  const [target] = later.flatMap((other) => listTargetVersionChanges(shard, other));
  return target === undefined ? undefined : `a later shard tested another version of ${target}`;
}

type VersionByTarget = ReadonlyMap<string, string | null>;

function listTargetVersionChanges(a: LoadedShardResult, b: LoadedShardResult): readonly string[] {
  const differ = (x: string | null | undefined, y: string | null | undefined): boolean =>
    typeof x === 'string' && typeof y === 'string' && x !== y;
  const versionsOf = ({ result }: LoadedShardResult): VersionByTarget =>
    new Map(result.programs?.map(({ target, version }) => [target, version]));
  const changed = (own: VersionByTarget, other: VersionByTarget): readonly string[] =>
    [...own.keys()].filter((target) => differ(own.get(target), other.get(target)));
  return [...changed(a.builds, b.builds), ...changed(versionsOf(a), versionsOf(b))];
}

/**
 * Returns true if a shard did not start this time, so that its latest result is from an earlier
 * round. Such a shard ended before another began, and that other shard either began much later or
 * has recently run more often.
 */
function isShardFromEarlierRound(
  shard: LoadedShardResult,
  all: readonly LoadedShardResult[],
): boolean {
  return all.some((other) => {
    const { startedAt } = other.result;
    if (startedAt <= shard.endedAt) return false;
    const isRecent = (at: string): boolean =>
      Date.parse(startedAt) - Date.parse(at) < SHARD_START_WINDOW_MS;
    const countRecent = ({ earlierStarts }: LoadedShardResult): number =>
      earlierStarts.filter(isRecent).length;
    return !isRecent(shard.result.startedAt) || countRecent(other) > countRecent(shard);
  });
}
