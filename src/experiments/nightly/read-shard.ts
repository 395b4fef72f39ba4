import { readFileSync } from 'node:fs';
import path from 'node:path';
import { z } from 'zod';
import { unreadableResultError } from '../../results/stored-result.ts';
import { errorMessage } from '../../lib/text.ts';
import type { UserError } from '../../lib/user-error.ts';
import {
  didRunTestStore,
  isMark,
  isViolationOrCrashExit,
  NightlyLog,
  readLogLines,
} from './log.ts';
import type { Commit } from './commit.ts';
import { describeEarlierNights } from './notices.ts';
import type { LoggedRun, NightlyStartOrEndEntry } from './log-line.ts';
import { EXIT, toKnownExitCode } from '../../lib/exit-codes.ts';
import { usageError } from '../../lib/failure-message.ts';
import {
  addFailureReasons,
  type FailureReason,
  makeInfraFailureReason,
  provedNothingReason,
} from '../outcome/outcome.ts';
import { LOG_FILE, type NightlyRunLocation, RESULT_FILE } from './find-nightly-runs.ts';
import { decideNightlyOutcome, abandonedTargetReasons } from './outcome.ts';
import {
  type CombinationResult,
  type MergeableNightlyResult,
  summarizeNightlyRun,
  withWorstExitCode,
} from './result.ts';
import { listSearches } from './searches.ts';

export interface LoadedShardResult {
  readonly folder: string;
  /** An incomplete shard does not know the combinations of the suite, and lists none. */
  readonly result: MergeableNightlyResult;
  /** The time of the shard's last log line. */
  readonly endedAt: string;
  /** The start times of this shard's earlier runs, except those that this run retries. */
  readonly earlierStarts: readonly string[];
  /** The digest of each target, as of its last run. */
  readonly builds: ReadonlyMap<string, string>;
  /** The commits of its runs. */
  readonly commits: readonly Commit[];
  readonly isNamed: boolean;
}

/** The contents of `night.json`. Earlier versions wrote no reasons. */
type StoredNightlyResult = Omit<MergeableNightlyResult, 'reasons' | 'excused'> &
  Partial<Pick<MergeableNightlyResult, 'reasons' | 'excused'>>;

const list = z.array(z.unknown());

/** Checks only the fields that every released version wrote. */
const STORED_RESULT_SCHEMA = z.object({
  schema: z.literal(1),
  night: z.string().refine(isNightlyRunName),
  shard: z.object({ index: z.int(), count: z.int() }),
  controls: z.object({ planted: z.int() }),
  earlierControls: z.object({ planted: z.int() }),
  combinations: list,
  simulated: list,
  cells: list,
  findings: list,
  problems: list,
  reasons: list.optional(),
  excused: list.optional(),
});

/**
 * Reads a nightly run from its report, or from the log if it was killed before writing a report.
 *
 * @throws UserError (`usage`, GONG-E411) if neither is readable
 */
export function readShard(
  source: NightlyRunLocation & { readonly night: string },
): LoadedShardResult {
  const folder = path.join(source.nights, source.night);
  const stored = readStoredResult(path.join(folder, RESULT_FILE));
  const night = typeof stored === 'string' ? source.night : stored.night;
  const lines = readLogLines(path.join(source.nights, LOG_FILE));
  const marks = lines.filter(isMark);
  const runs = lines.filter((line) => line.type === 'run').filter((run) => run.night === night);
  const own = marks.filter((mark) => mark.night === night);
  const begin = own.find(({ type }) => type === 'begin');
  let result: MergeableNightlyResult;
  if (typeof stored !== 'string' && (begin === undefined || isReportUpToDate(stored, runs, own))) {
    result = upgradeStoredResult(stored, runs);
  } else if (begin !== undefined && isNightlyRunName(night)) {
    const log = new NightlyLog(path.join(source.nights, LOG_FILE));
    result = { ...rebuildFromLog(begin, runs), notices: describeEarlierNights(log, begin) };
  } else {
    throw noNightlyRunError(
      folder,
      typeof stored === 'string'
        ? stored
        : 'the directory name does not have the form TIMESTAMP-SUITE',
    );
  }
  const closed = new Set([
    ...lines.flatMap((line) => (line.type === 'merged' ? line.shards : [])),
    ...marks.flatMap((mark) => (mark.exit === EXIT.infrastructure ? [mark.night] : [])),
  ]);
  const earlierStarts = marks
    .filter(({ type, suite }) => type === 'begin' && suite === begin?.suite)
    .filter((mark) => mark.shard === begin?.shard && mark.night < night && !closed.has(mark.night))
    .map(({ at }) => at);
  const times = [result.startedAt, ...[...runs, ...own].map(({ at }) => at)].toSorted();
  const builds = new Map(
    runs.flatMap(({ build }) => (build ? [[build.target, build.digest] as const] : [])),
  );
  const endedAt = times.at(-1) ?? '';
  const commits = [result, ...runs].flatMap(({ commit }) => commit ?? []);
  return { folder, result, endedAt, earlierStarts, builds, commits, isNamed: source.isNamed };
}

/**
 * Reads the `night.json` of any released version.
 *
 * @param logged - the runs of the log, from which the outcome of an older result is derived
 * @throws UserError (`usage`, GONG-E294)
 */
export function readNightlyResult(
  folder: string,
  logged: readonly LoggedRun[],
): MergeableNightlyResult {
  const file = path.join(folder, RESULT_FILE);
  const stored = readStoredResult(file);
  if (typeof stored === 'string') throw unreadableResultError(file, stored);
  return upgradeStoredResult(
    stored,
    logged.filter(({ night }) => night === stored.night),
  );
}

export function noNightlyRunError(directory: string, why: string): UserError {
  return usageError({
    code: 'GONG-E411',
    what: `${directory} contains no nightly run that can be merged`,
    why,
    fix: 'pass the results directories of gong nightly --shard, or a directory that contains them',
  });
}

/** @returns the result, or the reason why it cannot be used */
function readStoredResult(file: string): StoredNightlyResult | string {
  try {
    const result: unknown = JSON.parse(readFileSync(file, 'utf8'));
    const { success } = STORED_RESULT_SCHEMA.safeParse(result);
    return success ? (result as StoredNightlyResult) : `${file} has an unsupported format`;
  } catch (error) {
    return `${file}: ${errorMessage(error)}`;
  }
}

function isNightlyRunName(night: string): boolean {
  return /^\d{8}T\d{6}Z-/.test(night) && path.basename(night) === night;
}

/** A run that was interrupted, resumed and killed has a report without its later results. */
function isReportUpToDate(
  { cells, findings, supersededRuns = 0 }: StoredNightlyResult,
  runs: readonly LoggedRun[],
  marks: readonly NightlyStartOrEndEntry[],
): boolean {
  const reported = cells.reduce((sum, cell) => sum + cell.runs, supersededRuns);
  // Earlier versions also counted the findings of a hunt as runs, so their count alone proves too little.
  const countFailures = (all: readonly LoggedRun[]): number =>
    all.filter(({ purpose, finding }) => purpose === 'search' && finding !== undefined).length;
  const hasAll =
    reported >= listSearches(runs).length &&
    countFailures(findings.flatMap((one) => one.runs)) >= countFailures(runs);
  return hasAll || marks.some(({ type }) => type === 'end');
}

function rebuildFromLog(
  mark: NightlyStartOrEndEntry,
  runs: readonly LoggedRun[],
): MergeableNightlyResult {
  const [index = 1, count = 1] = mark.shard.split('/').map(Number);
  const text = `the shard is incomplete: ${mark.night} has no final report; it was killed, or is still running`;
  const result = summarizeNightlyRun(
    { runs, marks: [] },
    {
      mark,
      shard: { index, count },
      cells: [],
      combinations: [...new Set(runs.map(({ cell }) => cell))],
      leftOut: [],
      problems: [makeInfraFailureReason(text)],
      repeats: new Map(),
      commit: mark.commit,
    },
  );
  const abandoned = abandonedTargetReasons(runs).map((reason) => reason.text);
  const problems = [`shard ${mark.shard} is incomplete`, ...abandoned];
  return { ...result, problems, combinations: [] };
}

/** Re-evaluates old results from the log. Old versions used only each combination's last run. */
function upgradeStoredResult(
  stored: StoredNightlyResult,
  runs: readonly LoggedRun[],
): MergeableNightlyResult {
  const { reasons, excused = [], blind, cells } = stored;
  const decided =
    reasons === undefined
      ? decideNightlyOutcome(
          runs.length > 0
            ? markAbandonedTargets(runs)
            : stored.findings.flatMap((each) => each.runs),
          [
            ...(runs.length > 0 ? [] : cells.flatMap(combinationFailureReasons)),
            ...(blind === null ? [] : [provedNothingReason(blind)]),
          ],
        )
      : { exit: stored.exit, reasons, excused };
  const exit = toKnownExitCode(stored.exit);
  const isExplained = decided.reasons.some((reason) => reason.exit === exit);
  const recorded = {
    exit,
    subject: null,
    text: 'the nightly run recorded this exit code without a reason',
  };
  const outcome = addFailureReasons(decided, isExplained ? [] : [recorded]);
  return { ...stored, ...outcome, cells: cells.map((cell) => withWorstExitCode(cell, outcome)) };
}

/** Findings are skipped here, because their own runs provide the reasons. */
function combinationFailureReasons({ cell, runs, exit, why }: CombinationResult): FailureReason[] {
  if (runs === 0 || isViolationOrCrashExit(exit)) return [];
  return [{ exit: toKnownExitCode(exit), subject: cell, text: why ?? '' }];
}

/** Earlier versions abandoned a target after two attempts at one job, and did not log that. */
function markAbandonedTargets(runs: readonly LoggedRun[]): readonly LoggedRun[] {
  return runs.map((run, i) => {
    const before = runs[i - 1];
    const isRetry = before?.cell === run.cell && before.purpose === run.purpose;
    if (!isRetry || didRunTestStore(before.exit) || didRunTestStore(run.exit)) return run;
    return { ...run, abandoned: `the target of ${run.cell}` };
  });
}
