import { cp, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { appendKeyLocation } from '../../results/key-locations.ts';
import { readManifest } from '../../results/manifest.ts';
import { runPaths } from '../../results/paths.ts';
import { makeFileWriteError } from '../../results/write-error.ts';
import type { SearchJson } from '../../sim/search/text.ts';
import { type ChildRunResult, runInChildProcess } from '../run/child-run.ts';
import { listRunDirectories, readRunRecord } from '../../report/index.ts';
import { regenerateReports } from '../../report/write.ts';
import { logFieldsFromExit, readRunLogFields, type RunLogFields } from './run-facts.ts';
import { readDefaultSettings } from '../run/recorded-settings.ts';
import { simulationLogFields } from './simulated-runs.ts';
import type { RunJson } from '../../report/json.ts';
import { EXIT, toKnownExitCode } from '../../lib/exit-codes.ts';
import { type Overdue, toOverdueExit } from '../run/deadline.ts';
import { judgeReplay } from '../hunt/replay.ts';
import { runScheduleFile } from '../hunt/trial.ts';
import { runHuntJob } from './hunt-job.ts';
import type { JobResult, NightlyRunJob } from './job.ts';

/** The error code of a failed write, such as on a full disk. Every further run would fail too. */
export const WRITE_FAILED_ERROR_CODE = 'GONG-E041';

/**
 * Executes a job. The signal interrupts the run, which still reports its result.
 *
 * @param onViolation - called while the run of a search continues; see `RunHooks`
 */
export type JobRunner = (
  job: NightlyRunJob,
  signal: AbortSignal,
  onViolation?: (text: string) => void,
) => Promise<JobResult>;

/** Runs each job in a child process. Only searches and unexpected failures keep their directories. */
export function createChildJobRunner(where: {
  readonly resultsDir: string;
  readonly suite: string;
}): JobRunner {
  return async (job, signal, onViolation) => {
    if (job.slice !== undefined) return runHuntJob(job, job.slice, where, signal);
    if (job.purpose === 'search') return runJobInDirectory(job, where, signal, onViolation);
    const resultsDir = await mkdtemp(path.join(tmpdir(), 'gong-night-'));
    try {
      const result = await runJobInDirectory(job, { ...where, resultsDir }, signal);
      const folder = path.join(where.resultsDir, where.suite);
      // The keys of the run stay in a running cluster.
      for (const directory of await listRunDirectories(resultsDir)) {
        const manifest = await readManifest(runPaths(directory).manifest).catch(() => undefined);
        if (manifest !== undefined) await appendKeyLocation(folder, manifest);
      }
      return await preserveRunDirectory(result, folder);
    } finally {
      await rm(resultsDir, { recursive: true, force: true });
    }
  };
}

/** Copies a result's run directory from its temporary location into `folder`. */
async function preserveRunDirectory(result: JobResult, folder: string): Promise<JobResult> {
  const { directory: from, ...facts } = result.facts;
  if (from === undefined) return result;
  const suffix =
    facts.replayed === undefined
      ? facts.otherFinding === undefined
        ? 'self-test'
        : 'repeat'
      : 'replay';
  const directory = path.join(folder, `${path.basename(from)}-${suffix}`);
  try {
    await cp(from, directory, { recursive: true, verbatimSymlinks: true });
    const record = await readRunRecord(directory);
    const defaultSettings = await readDefaultSettings(record.manifest);
    await regenerateReports(record, { html: true, defaultSettings });
    return { ...result, facts: { ...facts, directory } };
  } catch (cause) {
    return { ...result, facts, writeError: makeFileWriteError(directory, cause).message };
  }
}

async function runJobInDirectory(
  job: NightlyRunJob,
  { resultsDir, suite }: { readonly resultsDir: string; readonly suite: string },
  signal: AbortSignal,
  onViolation?: (text: string) => void,
): Promise<JobResult> {
  const { cell, seed, purpose } = job;
  if (job.replay !== undefined) return runReplay(job, job.replay, resultsDir, signal);
  const options = { ...job.options, resultsDir };
  if (cell.simulated !== undefined) {
    const run = await runInChildProcess<SearchJson>('sim', options, signal);
    return toJobResult(run, { ...logFieldsFromExit(run), ...simulationLogFields(job, run) });
  }
  const output = purpose === 'search' ? { suite } : { html: false };
  // With known failures, the first violation need not be the planted one. A repeat needs its final
  // reads, which tell a lost write from a stale read.
  if (purpose === 'control' && options.expect === undefined) options.stopOnViolation = true;
  const run = await runInChildProcess('run', { seed, ...options, ...output }, signal, onViolation);
  return toJobResult(run, await readRunLogFields(job, run));
}

async function runReplay(
  { cell, options }: NightlyRunJob,
  replay: NonNullable<NightlyRunJob['replay']>,
  resultsDir: string,
  signal: AbortSignal,
): Promise<JobResult> {
  const flags = { schedule: replay.file, resultsDir, html: false };
  const result = await runScheduleFile({ options, flags, kind: replay.finding.kind }, signal);
  const { outcome: replayed, failure } = judgeReplay(
    { finding: replay.finding, terms: replay.content.terms },
    result,
  );
  const { exit, why, record, seconds, overdue } = result;
  const tested = record?.manifest?.program;
  const program = tested && { program: { target: cell.target, ...tested } };
  if (failure === undefined || record === undefined)
    return {
      facts: { exit, replayed, overdue, ...program, ...(exit !== EXIT.pass && { sentence: why }) },
      seconds,
    };
  // A suite may give a target another name.
  const named = {
    ...failure,
    finding: cell.target + failure.finding.slice(record.manifest?.target.length),
  };
  const found = replayed === 'recurred' ? named : { exit, otherFinding: named };
  return {
    facts: { ...found, replayed, overdue, ...program, directory: record.paths.root },
    seconds,
  };
}

function toJobResult(
  { seconds, errors, result, overdue }: ChildRunResult<RunJson | SearchJson>,
  facts: RunLogFields,
): JobResult {
  const failedWrite = errors.find(({ code }) => code === WRITE_FAILED_ERROR_CODE);
  const notes = result !== undefined && 'notes' in result ? result.notes : undefined;
  return { facts: markOverdue(facts, overdue), seconds, notes, writeError: failedWrite?.what };
}

function markOverdue(facts: RunLogFields, overdue: Overdue | undefined): RunLogFields {
  if (overdue === undefined) return facts;
  const exit = toOverdueExit(toKnownExitCode(facts.exit));
  const { hasOutage: _outage, ...rest } = facts;
  const why = exit === EXIT.infrastructure && { sentence: overdue.sentence };
  return { ...rest, exit, overdue, ...why };
}
