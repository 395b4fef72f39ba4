import { existsSync } from 'node:fs';
import { readFile, rm, stat, truncate } from 'node:fs/promises';
import {
  OPS_CSV_HISTORY_BYTES_MAX,
  opsCsvSkippedNote,
  readRunRecord,
  type RunResults,
  writeReports,
} from '../../report/index.ts';
import { ClusterEventLogWriter } from '../../results/cluster-log.ts';
import type { RunPaths } from '../../results/paths.ts';
import { toKnownExitCode, worstExit } from '../../lib/exit-codes.ts';
import { exitCodeOf } from '../../lib/failure-message.ts';
import { toRunError } from '../../report/text/print-failure.ts';
import { readDefaultSettings } from './recorded-settings.ts';
import { writeFailureDirectory } from '../../report/failure/files.ts';
import { type ExperimentControl, sendNote } from '../control.ts';
import type { ReadMeasurements } from '../../analysis/checks/reads.ts';
import { appendJobSummary, sendAnnotations } from '../outcome/ci.ts';
import { outcomeMarkdown } from '../outcome/render.ts';
import {
  decideOutcome,
  errorReason,
  type OverallOutcome,
  type FailureReason,
} from '../outcome/outcome.ts';

const SKIPPED_REPORTS_NOTE =
  '--max-disk skips ops.csv and report.html; run gong report DIR to write them';

/**
 * Writes the outcome, then the reports derived from the run directory, and reports the run to CI
 * unless it is part of another command.
 *
 * @param options.time - nanoseconds since the run began
 * @returns the errors that occurred, in order. A disk write error is reported only once
 */
export async function saveReports(options: {
  readonly paths: RunPaths;
  readonly facts: RunResults;
  /** The measurements that the analysis may already have made. */
  readonly reads?: ReadMeasurements | undefined;
  readonly time: number;
  readonly control: ExperimentControl;
  /** True with `--max-disk`. Large reports are then skipped, so that the limit holds. */
  readonly isDiskBounded: boolean;
  readonly html: boolean;
  /** Explain the exit code in CI if no check of the run does. */
  readonly reasons?: readonly FailureReason[] | undefined;
  /** Write further files of the command: those that the reports read, and those that link to them. */
  readonly before?: () => Promise<void>;
  readonly after?: () => Promise<void>;
}): Promise<unknown[]> {
  const { paths, facts, time, control, isDiskBounded, html } = options;
  const { verdict } = facts;
  using _wait = control.showWait?.('writing the reports');
  const errors: unknown[] = [];
  const attempt = async (step: () => void | Promise<void>): Promise<void> => {
    try {
      await step();
    } catch (error) {
      errors.push(error);
    }
  };
  await attempt(() => options.before?.());
  const logBytes = (await stat(paths.cluster).catch(() => undefined))?.size;
  await attempt(() => appendOutcomeToEventLog(paths, facts, time));
  await attempt(async () => {
    const stored = await readRunRecord(paths.root);
    const record = { ...stored, reads: options.reads ?? stored.reads };
    const opsCsvHistoryBytesMax = isDiskBounded ? 0 : OPS_CSV_HISTORY_BYTES_MAX;
    const { problems } = await writeReports(record, {
      opsCsvHistoryBytesMax,
      html: html && !isDiskBounded,
      defaultSettings: await readDefaultSettings(record.manifest),
    });
    const note = isDiskBounded ? SKIPPED_REPORTS_NOTE : opsCsvSkippedNote(record.historyBytes);
    const messages = note === undefined ? problems : [...problems, note];
    for (const line of messages) sendNote(control, `${line}\n`);
  });
  if (verdict?.valid === false && facts.workloads === undefined)
    await attempt(() => writeFailureDirectory(paths, verdict));
  await attempt(() => options.after?.());
  // `errors` already says why this may fail.
  const amend = () => amendOutcome({ ...options, logBytes }, errors).catch(() => undefined);
  await amend();
  const exit = toKnownExitCode(facts.outcome?.exit ?? null);
  const { reasons = [{ exit, subject: null, text: '' }] } = options;
  const decide = (): OverallOutcome => decideOutcome([], [...reasons, ...errors.map(errorReason)]);
  const readSummary = (): Promise<string> =>
    readFile(paths.summaryMarkdown, 'utf8').catch(() => outcomeMarkdown(paths.root, decide()));
  await appendJobSummary(control, readSummary).catch((error: unknown) => {
    errors.push(error);
    return amend();
  });
  sendAnnotations(control, decide(), facts);
  if (!facts.outcome?.errors.some(isDiskError)) return errors;
  return errors.filter((error) => !isDiskError(toRunError(error)));
}

/**
 * Replaces the stored outcome if errors in saving the reports change the exit code. The old outcome
 * is removed first, so that a full disk leaves an unfinished run instead of a pass.
 *
 * @param run.logBytes - the size of the cluster log without the outcome
 */
async function amendOutcome(
  run: { paths: RunPaths; facts: RunResults; time: number; logBytes: number | undefined },
  late: readonly unknown[],
): Promise<void> {
  const { paths, facts, time, logBytes } = run;
  const { outcome } = facts;
  if (outcome === undefined) return;
  const exit = worstExit([toKnownExitCode(outcome.exit), ...late.map(exitCodeOf)]);
  if (exit === outcome.exit) return;
  const html = existsSync(paths.report);
  const outdated = [paths.junit, paths.summaryMarkdown, paths.report];
  await Promise.allSettled(outdated.map((file) => rm(file)));
  if (logBytes !== undefined) await truncate(paths.cluster, logBytes);
  const errors = [...outcome.errors, ...late.map(toRunError)];
  appendOutcomeToEventLog(paths, { ...facts, outcome: { ...outcome, exit, errors } }, time);
  const record = await readRunRecord(paths.root);
  const defaultSettings = await readDefaultSettings(record.manifest);
  await writeReports(record, { opsCsvHistoryBytesMax: 0, html, defaultSettings });
}

function isDiskError({ code }: { readonly code: string }): boolean {
  return code === 'GONG-E041';
}

function appendOutcomeToEventLog(paths: RunPaths, { outcome }: RunResults, time: number): void {
  if (outcome === undefined) return;
  using log = new ClusterEventLogWriter(paths.cluster);
  log.append({ time, type: 'outcome', ...outcome });
}
