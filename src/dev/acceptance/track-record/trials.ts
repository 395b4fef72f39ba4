import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { RunJson } from '../../../report/json.ts';
import { formatGateFailures, gong, hasJsonResult } from '../gong.ts';
import { requireExit, unexpectedExit } from '../inconclusive.ts';
import { assertNoProcessLeft, listProcessesInFolder, waitUntil } from '../processes.ts';
import type { ScenarioContext } from '../scenario.ts';
import { runConcurrently } from '../concurrency.ts';
import { buildRunArgs, type TrackRecordCase } from './cases.ts';

/** One run of a track-record case. */
export interface TrackRecordRun {
  readonly of: TrackRecordCase;
  readonly seed: number;
  /** The duration of the whole command, including the start of the nodes. */
  readonly seconds: number;
  readonly operations: number;
  /** How the result differs from the expected one, if it does. */
  readonly mismatch: Error | undefined;
}

export interface TrialOptions {
  /** The tag of every process. */
  readonly id: string;
  /** Whether to run one seed for each case. */
  readonly isShort: boolean;
  /** Receives the time until each finding. Without it, a late finding is a mismatch of the long form. */
  readonly limit?: ScenarioContext['limit'];
  /** The directory that retains runs with an unexpected result. */
  readonly resultsDir: string;
  readonly log: (line: string) => void;
  /** No further run starts after the signal aborts. */
  readonly signal?: AbortSignal;
}

const SEED_COUNTS_PER_CASE = { finding: 5, clean: 10 };
const DETECTION_SECONDS_MAX = 60;
/** The load is rate-limited, so two runs can share the machine. */
const CONCURRENT_RUNS_MAX = 2;

/** Fetches the programs, and runs every case with its seeds. */
export async function runTrials(
  cases: readonly TrackRecordCase[],
  options: TrialOptions,
): Promise<readonly TrackRecordRun[]> {
  const { id, isShort, log, signal } = options;
  const programs = [...new Set(cases.map(({ target }) => target))];
  log(`fetching the missing programs of ${programs.join(', ')}`);
  const fetched = await gong(['target', 'fetch', ...programs], { id });
  if (signal?.aborted !== true) requireExit(fetched.code, 0, fetched.stderr);
  const runs = cases.flatMap((of) => {
    const seeds = of.seeds ?? SEED_COUNTS_PER_CASE[of.finding === undefined ? 'clean' : 'finding'];
    return Array.from({ length: isShort ? 1 : seeds }, (_, i) => ({ of, seed: i + 1 }));
  });
  const trials: TrackRecordRun[] = [];
  const isStopped = (): boolean => signal?.aborted === true;
  await runConcurrently(runs, CONCURRENT_RUNS_MAX, async ({ of, seed }) => {
    if (isStopped()) return;
    const trial = await runTrial(of, seed, options);
    // An interruption also stops the nodes, so the run says nothing about the system.
    if (isStopped()) return;
    trials.push(trial);
    const result = trial.mismatch?.message ?? of.finding?.name ?? 'clean';
    log(`${of.name}, seed ${seed}, ${trial.seconds.toFixed(0)} s: ${result}`);
  });
  await assertNoProcessLeft(id);
  return trials;
}

async function runTrial(
  of: TrackRecordCase,
  seed: number,
  options: TrialOptions,
): Promise<TrackRecordRun> {
  const { id, isShort, resultsDir, limit } = options;
  const scratch = await mkdtemp(path.join(tmpdir(), 'gong-trial-'));
  const where = ['--results-dir', resultsDir, '--suite', 'track-record'];
  const args = [...buildRunArgs(of), '--seed', String(seed), ...where, '--json', '--no-html'];
  const { code, stdout, stderr, seconds } = await gong(args, { id, env: { TMPDIR: scratch } });
  const left = await listLeftoverResources(scratch);
  await rm(scratch, { recursive: true, force: true });
  const run: RunJson | undefined = hasJsonResult(stdout) ? JSON.parse(stdout) : undefined;
  const { finding } = of;
  const problems = [...left];
  if (code !== (finding === undefined || finding.isAllowed === true ? 0 : 1) || !run?.verdict) {
    const error = /^GONG-E.*/m.exec(stderr)?.[0] ?? formatGateFailures(stdout);
    problems.push(`exit ${code} ${error}`.trim());
  } else if (finding !== undefined) {
    if (!finding.isIn(run.verdict)) problems.push(`exit ${code}, but no ${finding.name}`);
    const max = of.seconds ?? DETECTION_SECONDS_MAX;
    if (limit) limit(`${of.name}: seconds`, seconds, { max });
    else if (!isShort && seconds > max) problems.push('found too late');
  }
  if (run !== undefined && problems.length === 0) await rm(run.directory, { recursive: true });
  const directoryNote = run === undefined ? '' : ` (${run.directory})`;
  const message = `UNEXPECTED ${problems.join('; ')}${directoryNote}`;
  const error = left.length > 0 ? new Error(message) : unexpectedExit(code, message);
  const mismatch = problems.length === 0 ? undefined : error;
  return { of, seed, seconds, operations: run?.verdict?.completed ?? 0, mismatch };
}

/** Lists the files and processes that a run has left in its temporary folder. */
async function listLeftoverResources(scratch: string): Promise<readonly string[]> {
  await waitUntil('nodes to end', 10_000, () => listProcessesInFolder(scratch).length === 0).catch(
    () => {},
  );
  // Node stores its compile cache there.
  const files = (await readdir(scratch)).filter((name) => name !== 'node-compile-cache');
  return [
    ...listProcessesInFolder(scratch).map(({ command }) => `left running: ${command}`),
    ...files.map((name) => `left a file: ${name}`),
  ];
}
