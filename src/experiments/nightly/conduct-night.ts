import path from 'node:path';
import { errorMessage, plural } from '../../lib/text.ts';
import { type Cell, ofShard } from './cells.ts';
import { NightLog, type NightMark } from './night-log.ts';
import { exitCodeOf, failureMessage } from '../../lib/failure-message.ts';
import { lockFolder } from '../run/lock.ts';
import { interruption, type Reason } from '../outcome/outcome.ts';
import { appendToJobSummary } from '../run/save.ts';
import { onSignals, type Signals } from '../../lib/processes/signals.ts';
import { Night, type NightParts } from './night.ts';
import { infrastructureReason, withReasons } from './night-outcome.ts';
import { type NightResult, type Shard, summarizeNight } from './result.ts';
import { removeOld } from './remove-old.ts';
import { childRunner, type RunJob } from './run-job.ts';
import { printProgress, type SavedNight, saveNight } from './save.ts';
import type { ReadSuite } from './suite.ts';
import { ARGV_FROM } from '../run/manifest.ts';
import { gongRevision } from '../run/revision.ts';
import { takeWebhook } from './digest.ts';
import { readVersions } from './versions.ts';
import { makeDirectory } from '../../report/failure/files.ts';

/** The same command resumes an unfinished nightly run within this time. */
const RESUMED_MS = 24 * 3600 * 1000;

export interface SuiteRunOptions {
  /** The suite, with the combinations of all shards. */
  readonly suite: ReadSuite;
  readonly shard: Shard;
  readonly resultsDir: string;
  readonly seed: string | undefined;
  /** The retention time from `--keep`; Infinity deletes nothing. */
  readonly keptMs: number;
}

export interface NightOptions extends SuiteRunOptions {
  readonly versionOf: (cell: Cell) => string;
  readonly buildOf?: NightParts['buildOf'];
  readonly runJob: RunJob;
  readonly signals: Pick<Signals, 'signal' | 'exit'>;
  readonly say: (text: string) => void;
}

/** Runs a suite in child processes, and posts its digest unless a signal interrupts it. */
export async function runNightlySuite(options: SuiteRunOptions): Promise<SavedNight> {
  const { suite, resultsDir } = options;
  const revision = (await gongRevision()) ?? 'unknown';
  process.env[ARGV_FROM] = `${suite.file ?? 'gong nightly'}, suite ${suite.name}`;
  const versions = await readVersions(suite.cells, revision);
  using signals = onSignals('healing faults and saving the current run, then stopping the suite');
  const sendDigest = takeWebhook(printProgress);
  const runJob = childRunner({ resultsDir, suite: suite.name });
  const saved = await conductNight({
    ...options,
    ...versions,
    runJob,
    signals,
    say: printProgress,
  });
  if (signals.exit === undefined) await sendDigest(saved.result);
  return saved;
}

/**
 * Starts or resumes a nightly run, continues until its budget is spent, and saves its reports.
 *
 * @throws UserError (`usage`, GONG-E364; `infrastructure`, GONG-E041) before the first run
 */
export async function conductNight(options: NightOptions): Promise<SavedNight> {
  const { suite, shard, resultsDir, versionOf, buildOf, runJob, signals, say } = options;
  const nights = path.join(resultsDir, 'nights');
  const lock = path.join(nights, `.${suite.name}-${shard.index}-of-${shard.count}`);
  await makeDirectory(lock);
  await using _lock = await lockFolder(lock, `the suite ${suite.name}`);
  const log = new NightLog(path.join(nights, 'log.jsonl'));
  const which = { suite: suite.name, shard: `${shard.index}/${shard.count}` };
  const resumed = findUnfinished(log, which);
  const mark = resumed ?? begin(log, which);
  const folder = path.join(nights, mark.night);
  await makeDirectory(folder);
  const cells = ofShard(suite.cells, shard);
  const date = mark.at.slice(0, 10).replaceAll('-', '');
  const night = new Night({
    name: mark.night,
    folder,
    cells,
    versionOf,
    buildOf,
    seeds: `${date}-${shard.index}`,
    simulatedSeeds: `${suite.name} ${options.seed ?? date}`,
    budgetS: suite.budgetNs / 1e9,
    log,
    runJob,
    signal: signals.signal,
    say,
  });
  if (resumed !== undefined)
    say(`resuming ${mark.night} after ${plural(night.runs.length, 'run')}\n`);
  if (night.superseded.size > 0) {
    say('a target or its settings changed, so its earlier passed runs no longer count\n');
  }
  await night.run();
  const repeats = await night.listRepeats();
  const { ended } = night;
  const { exit: signalExit } = signals;
  const result = summarizeNight(log, {
    mark,
    shard,
    cells: cells.map(({ id }) => id),
    combinations: suite.cells.map(({ id }) => id),
    leftOut: suite.leftOut,
    problems: [
      ...(ended === undefined
        ? []
        : [infrastructureReason(`the nightly run stopped early: ${ended}`)]),
      ...interruption(signalExit),
    ],
    repeats,
    superseded: night.superseded,
  });
  // An interrupted nightly run gets no end mark, so that it can be resumed.
  const end = signalExit === undefined ? mark : undefined;
  return { folder, result: await finish(result, { ...options, folder, log, end }) };
}

/** Deletes old results and saves the reports. An error becomes a reason in the result. */
async function finish(
  result: NightResult,
  options: NightOptions & {
    readonly folder: string;
    readonly log: NightLog;
    readonly end: NightMark | undefined;
  },
): Promise<NightResult> {
  const { folder, log, end, resultsDir, keptMs, say } = options;
  const { suite, exit } = result;
  try {
    if (keptMs < Infinity) {
      await removeOld(log, { resultsDir, suite, before: new Date(Date.now() - keptMs) });
    }
    await saveNight(folder, result, log);
    await appendToJobSummary(path.join(folder, 'summary.md'));
    if (end !== undefined) log.add({ ...end, type: 'end', at: new Date().toISOString(), exit });
    return result;
  } catch (error) {
    say(failureMessage(error));
    const cause = errorMessage(error);
    const text = `the results could not be saved: ${cause}`;
    const reason: Reason = { exit: exitCodeOf(error), subject: null, text };
    const failed = withReasons(result, [reason]);
    // Files that were already written must not report a pass. On a full disk, the output is all that remains.
    await saveNight(folder, failed, log).catch(() => undefined);
    return failed;
  }
}

type NightKey = Pick<NightMark, 'suite' | 'shard'>;

function begin(log: NightLog, { suite, shard }: NightKey): NightMark {
  const suffix = shard === '1/1' ? suite : `${suite}-${shard.replace('/', '-of-')}`;
  const nameAt = (ms: number): string =>
    `${new Date(ms).toISOString().replaceAll(/[-:]|\.\d+/g, '')}-${suffix}`;
  const taken = new Set(log.marks.map(({ night, shardNight }) => shardNight ?? night));
  const now = new Date();
  // Two nightly runs that start within one second must not share a directory.
  let ms = now.getTime();
  while (taken.has(nameAt(ms))) ms += 1000;
  const mark: NightMark = { type: 'begin', night: nameAt(ms), suite, shard, at: now.toISOString() };
  log.add(mark);
  return mark;
}

/** Returns the begin mark of a recent nightly run that was killed or interrupted. */
function findUnfinished({ marks }: NightLog, which: NightKey): NightMark | undefined {
  const last = marks.findLast(({ suite, shard }) => suite === which.suite && shard === which.shard);
  const isRecent = Date.now() - Date.parse(last?.at ?? '') < RESUMED_MS;
  return last?.type === 'begin' && isRecent ? last : undefined;
}
