import { createHash } from 'node:crypto';
import { addAbortListener } from 'node:events';
import path from 'node:path';
import { plural } from '../../lib/text.ts';
import { type Commit, readCommit } from './commit.ts';
import { describeFindingStates } from './finding-states.ts';
import { selectSuiteLines } from './tracked-findings.ts';
import { type Combination, selectShard } from './combinations.ts';
import { NightlyLog } from './log.ts';
import type { NightlyStartOrEndEntry } from './log-line.ts';
import { lockFolder } from '../outcome/lock.ts';
import {
  type FailureReason,
  makeInfraFailureReason,
  listInterruptFailures,
} from '../outcome/outcome.ts';
import { NightlyScheduler, type SchedulerOptions } from './scheduler.ts';
import { decideNightlyOutcome, findStallExit } from './outcome.ts';
import { type NightlyResult, type NightlySummaryInputs, summarizeNightlyRun } from './result.ts';
import { formatShard } from './join-shards.ts';
import { describeChangedCheckout, describeEarlierNights, describeSkipped } from './notices.ts';
import { explainWhyNotResumed, listUnfinishedNights, type SuiteAndShard } from './resume.ts';
import { HUNTS_DIRECTORY } from '../hunt/stored.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';
import { SIM_SUITE_NAME } from '../../results/run-dir.ts';
import { removeOldResults } from './remove-old.ts';
import { createChildJobRunner, type JobRunner } from './run-job.ts';
import {
  refreshNightlyPages,
  type SavedNightlyRun,
  publishNightlyRun,
  saveNightlyReports,
} from './save.ts';
import { type ResolvedSuite, toRunFlags } from './suite.ts';
import { ARGV_SOURCE_ENV_VAR } from '../run/manifest.ts';
import { gongRevision } from '../run/revision.ts';
import { type DigestSender, takeWebhookFromEnv } from './digest.ts';
import { UserError } from '../../lib/user-error.ts';
import { digestInputs } from '../sweep/inputs.ts';
import { markUnfinished } from '../outcome/unfinished.ts';
import { type ExperimentControl, sendStart, sendNote, waitFor, wrapped } from '../control.ts';
import { interruptExit } from '../../lib/exit-codes.ts';
import type { Shard } from '../../lib/shard.ts';
import { planSoleWorkload } from '../../plan/run-plan.ts';
import { makeDirectory } from '../../results/make-directories.ts';

/** After a signal, the current run may take this long before the summary is written without it. */
const EARLY_SUMMARY_DELAY_MS = 3000;

export interface SuiteRunOptions {
  /** The suite, with the combinations of all shards. */
  readonly suite: ResolvedSuite;
  readonly shard: Shard;
  readonly resultsDir: string;
  readonly seed: string | undefined;
  /** The retention time from `--keep`; Infinity deletes nothing. */
  readonly retentionMs: number;
}

export interface NightlyOptions extends SuiteRunOptions {
  readonly versionOf: (cell: Combination) => string;
  /** Returns `versionOf` as release 0.6.0 computed it. */
  readonly computeShallowVersions?: () => Promise<NightlyOptions['versionOf']>;
  readonly buildOf?: SchedulerOptions['buildOf'];
  readonly commit?: Commit | undefined;
  /** Reads the commit again, at the end. */
  readonly readCommit?: () => Promise<Commit | undefined>;
  readonly runJob: JobRunner;
  readonly sendDigest?: DigestSender;
}

/** Runs a suite in child processes, and posts its digest. */
export async function runNightlySuite(
  options: SuiteRunOptions,
  control: ExperimentControl,
): Promise<SavedNightlyRun> {
  const { suite, resultsDir } = options;
  const revision = (await gongRevision()) ?? 'unknown';
  process.env[ARGV_SOURCE_ENV_VAR] = `${suite.file ?? 'gong nightly'}, suite ${suite.name}`;
  const versions = await waitFor(
    control,
    'reading the programs of the targets',
    computeVersionHashes(suite.combinations, revision),
  );
  sendStart(control, 'healing faults and saving the current run, then stopping the suite');
  const sendDigest = takeWebhookFromEnv((text) => sendNote(control, text));
  const runJob = createChildJobRunner({ resultsDir, suite: suite.name });
  const read = (): Promise<Commit | undefined> =>
    readCommit('.', process.env, listOutputDirectories(resultsDir, suite.name));
  const computeShallowVersions = async (): Promise<NightlyOptions['versionOf']> =>
    (await computeVersionHashes(suite.combinations, revision, true)).versionOf;
  const code = { ...versions, computeShallowVersions, commit: await read(), readCommit: read };
  return startOrResumeNightly({ ...options, ...code, runJob, sendDigest }, control);
}

/** A results directory that contains the project, such as `.`, has code beside Gong's files. */
function listOutputDirectories(resultsDir: string, suite: string): readonly string[] {
  const hasProject = !path.relative(resultsDir, '.').startsWith('..');
  const names = hasProject ? ['nights', suite, HUNTS_DIRECTORY, SIM_SUITE_NAME, 'latest'] : [''];
  return names.map((name) => path.join(resultsDir, name));
}

/**
 * Starts or resumes a nightly run, continues until its budget is spent, and saves its reports.
 *
 * @throws UserError (`usage`, GONG-E364; `infrastructure`, GONG-E041) before the first run
 */
export async function startOrResumeNightly(
  options: NightlyOptions,
  control: ExperimentControl,
): Promise<SavedNightlyRun> {
  const { suite, shard, resultsDir, retentionMs, versionOf, buildOf, runJob, commit } = options;
  const { signal } = control;
  const report = (text: string): void => sendNote(control, wrapped(text));
  const nights = path.join(resultsDir, 'nights');
  const lock = path.join(nights, `.${suite.name}-${shard.index}-of-${shard.count}`);
  await makeDirectory(lock);
  await using _lock = await lockFolder(lock, `the suite ${suite.name}`);
  const log = new NightlyLog(path.join(nights, 'log.jsonl'));
  const mark = await resumeOrBegin(log, options, report);
  const folder = path.join(nights, mark.night);
  await makeDirectory(folder);
  const combinations = selectShard(suite.combinations, shard);
  const date = mark.at.slice(0, 10).replaceAll('-', '');
  const saveFindings = (): Promise<void> =>
    markUnfinished(folder, 'nightly', decideNightlyOutcome(night.runs, []));
  const night = new NightlyScheduler({
    name: mark.night,
    suite: suite.name,
    shard,
    commit,
    folder,
    combinations,
    versionOf,
    buildOf,
    seeds: `${date}-${shard.index}`,
    simulatedSeeds: `${suite.name} ${options.seed ?? date}`,
    budgetS: suite.budgetNs / 1e9,
    log,
    async runJob(job, stop) {
      using _wait = control.showWait?.(`running ${job.cell.id}`);
      await saveFindings();
      return await runJob(job, stop, (text) => report(`  ${text}\n`));
    },
    signal,
    report,
  });
  const notices = [...describeSkipped(suite.skipped), ...describeEarlierNights(log, mark)];
  for (const notice of notices) report(`${escapeToOneLine(notice)}\n`);
  const summarize = (details: Partial<NightlySummaryInputs>): NightlyResult =>
    summarizeNightlyRun(log, {
      mark,
      shard,
      cells: combinations.map(({ id }) => id),
      combinations: suite.combinations.map(({ id }) => id),
      leftOut: suite.skipped,
      problems: listEarlyEndReasons(night, signal),
      repeats: new Map(),
      commit,
      notices,
      ...details,
    });
  let early: NightlyResult | undefined;
  // CI kills a cancelled job within seconds, and a run may need longer to heal its faults.
  await callIfSlowToStop(night.run(), signal, async () => {
    early = summarize({});
    // The final reports fail on the same disk, and name the cause.
    await Promise.allSettled([saveNightlyReports(folder, early, log), options.sendDigest?.(early)]);
  });
  using summarizing = new DisposableStack();
  summarizing.use(control.showWait?.('summarizing the findings'));
  if (early === undefined) await saveFindings();
  const repeats = await night.listReproductionCommands();
  await night.logReplays();
  const past = selectSuiteLines(log, suite.name).runs;
  const context = { night: mark.night, folder, past, combinations, shard, build: suite.build };
  const states = await describeFindingStates(night.tracked, context).catch((error: unknown) => {
    // The reports fail on the same disk, and name the cause.
    if (error instanceof UserError) return undefined;
    throw error;
  });
  notices.push(...describeChangedCheckout(commit, await options.readCommit?.()));
  const signalExit = interruptExit(signal);
  const result = summarize({ repeats, states });
  const prune = async (): Promise<void> => {
    if (retentionMs === Infinity) return;
    const before = new Date(Date.now() - retentionMs);
    await removeOldResults(log, { resultsDir, suite: suite.name, before });
    await refreshNightlyPages(nights, suite.name, log);
  };
  // A nightly run that is interrupted or not saved gets no end mark, so that it can be resumed.
  const markEnd = (): void => {
    if (signalExit === undefined)
      log.add({
        ...mark,
        type: 'end',
        commit: undefined,
        at: new Date().toISOString(),
        exit: result.exit,
      });
  };
  const steps = { before: [prune], commit: markEnd };
  summarizing.dispose();
  const saved = await publishNightlyRun(control, { folder, result }, log, steps);
  if (options.sendDigest !== undefined && (early === undefined || hasNews(saved.result, early)))
    await waitFor(control, 'sending the digest', options.sendDigest(saved.result));
  return saved;
}

/** Whether the last run has added a failure to the result that was reported before it stopped. */
function hasNews({ reasons, findings }: NightlyResult, early: NightlyResult): boolean {
  const known = new Set(early.reasons.map(({ text }) => text));
  return findings.length > early.findings.length || reasons.some(({ text }) => !known.has(text));
}

function listEarlyEndReasons(
  night: NightlyScheduler,
  signal: AbortSignal,
): readonly FailureReason[] {
  const { fatalWriteError: abortReason, interruptedDirectory: directory } = night;
  const signalExit = interruptExit(signal);
  return [
    ...(abortReason === undefined
      ? []
      : [makeInfraFailureReason(`the nightly run stopped early: ${abortReason}`)]),
    ...listInterruptFailures(signalExit && (findStallExit(night.runs) ?? signalExit)).map(
      (reason) => ({ ...reason, ...(directory !== undefined && { directory }) }),
    ),
  ];
}

/** Waits for the work, and for `onSlow` if the work has outlasted the signal by the delay. */
async function callIfSlowToStop(
  work: Promise<void>,
  signal: AbortSignal,
  onSlow: () => Promise<void>,
): Promise<void> {
  let called: Promise<void> | undefined;
  using cleanup = new DisposableStack();
  cleanup.use(
    addAbortListener(signal, () => {
      if (!cleanup.disposed)
        cleanup.use(setTimeout(() => void (called = onSlow()), EARLY_SUMMARY_DELAY_MS));
    }),
  );
  await work.finally(() => cleanup.dispose());
  await called;
}

/** Returns the begin mark of the last unfinished nightly run if it tested this code, or else logs a new one. */
async function resumeOrBegin(
  log: NightlyLog,
  { suite, shard, commit, versionOf, computeShallowVersions }: NightlyOptions,
  report: (text: string) => void,
): Promise<NightlyStartOrEndEntry> {
  const which = { suite: suite.name, shard: formatShard(shard) };
  const last = listUnfinishedNights(log.marks, which).at(-1);
  if (last === undefined) return logNightlyRunStart(log, which, commit);
  const tabulate = (hashOf: typeof versionOf): ReadonlyMap<string, string> =>
    new Map(suite.combinations.map((cell) => [cell.id, hashOf(cell)]));
  const shallowVersions = await computeShallowVersions?.().then(tabulate);
  const why = explainWhyNotResumed(log, last, {
    commit,
    versions: tabulate(versionOf),
    shallowVersions,
  });
  if (why !== undefined) {
    report(`not resuming ${last.night}: ${why}\n`);
    return logNightlyRunStart(log, which, commit);
  }
  const runs = log.runs.filter(({ night }) => night === last.night);
  report(`resuming ${last.night} after ${plural(runs.length, 'run')}\n`);
  return last;
}

function logNightlyRunStart(
  log: NightlyLog,
  { suite, shard }: SuiteAndShard,
  commit: Commit | undefined,
): NightlyStartOrEndEntry {
  const suffix = shard === '1/1' ? suite : `${suite}-${shard.replace('/', '-of-')}`;
  const nameAt = (ms: number): string =>
    `${new Date(ms).toISOString().replaceAll(/[-:]|\.\d+/g, '')}-${suffix}`;
  const taken = new Set(log.marks.map(({ night, shardNight }) => shardNight ?? night));
  const now = new Date();
  // Two nightly runs that start within one second must not share a directory.
  let ms = now.getTime();
  while (taken.has(nameAt(ms))) ms += 1000;
  const at = now.toISOString();
  const mark = { type: 'begin', night: nameAt(ms), suite, shard, at, commit } as const;
  log.add(mark);
  return mark;
}

/**
 * Computes a version hash for each combination. A target's files are read once for all its
 * combinations.
 *
 * @param cells - those of all shards, so that every shard gets the same digest for a target
 * @param revision - the revision of Gong
 * @param isShallow - see `digestInputs`
 */
export async function computeVersionHashes(
  cells: readonly Combination[],
  revision: string,
  isShallow = false,
): Promise<Required<Pick<SchedulerOptions, 'versionOf' | 'buildOf'>>> {
  const builds = new Map<string, string>();
  const real = cells.filter(({ simulated }) => simulated === undefined);
  for (const [target, own] of Map.groupBy(real, (cell) => cell.target)) {
    builds.set(target, await hashTargetVersion(own, revision, isShallow));
  }
  const buildOf = ({ simulated, target }: Combination): string | undefined =>
    simulated === undefined ? builds.get(target) : undefined;
  // The default duration depends on the budget, which may differ when a nightly run is resumed.
  const versionOf = (cell: Combination): string =>
    shortHash([buildOf(cell) ?? revision, { ...cell.options, duration: undefined }]);
  return { versionOf, buildOf };
}

async function hashTargetVersion(
  cells: readonly Combination[],
  revision: string,
  isShallow: boolean,
): Promise<string> {
  const runs = [];
  for (const { options } of cells) {
    runs.push({ config: await planSoleWorkload(toRunFlags(options)), options });
  }
  const isBuiltIn = runs.some(({ config }) => !config.system.isUserTarget);
  try {
    // The names of the inputs are paths, which differ between machines.
    return shortHash([
      isBuiltIn && revision,
      Object.values(await digestInputs(runs, isShallow)).toSorted(),
    ]);
  } catch (error) {
    // The program is not installed. The first run reports that, and the other targets are still tested.
    if (error instanceof UserError) return shortHash([revision]);
    throw error;
  }
}

function shortHash(value: unknown): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 12);
}
