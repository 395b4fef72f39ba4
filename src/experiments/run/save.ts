import { appendFile, readFile } from 'node:fs/promises';
import type { RunResult } from '../../harness/run-options.ts';

import { UserError } from '../../lib/user-error.ts';
import {
  githubAnnotations,
  OPS_CSV_HISTORY_BYTES_MAX,
  opsCsvNote,
  readRunRecord,
  type RunFacts,
  writeReports,
} from '../../report/index.ts';
import type { FoundAnomaly } from '../../results/anomalies.ts';
import { ClusterLog, type NodeExit } from '../../results/cluster-log.ts';
import type { AppliedExpectations } from '../../results/expectations.ts';
import type { RunPaths } from '../../results/paths.ts';
import { cannotWrite } from '../../results/write-error.ts';
import type { ExitCode } from '../../lib/exit-codes.ts';
import { runError } from '../../report/text/print-failure.ts';
import { usualSettings } from './recorded-settings.ts';
import { writeFailure } from '../../report/failure/files.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';

const UNDER_MAX_DISK =
  'ops.csv and report.html are not written by a run with --max-disk: gong report DIR writes them';

/** What the run came to, from memory: what its directory says once it is saved. */
export function factsOf(ended: {
  readonly exit: ExitCode;
  readonly isInterrupted: boolean;
  readonly result: RunResult | undefined;
  readonly verdict: JudgeVerdict | undefined;
  readonly exits: readonly NodeExit[];
  readonly errors: readonly unknown[];
  readonly expectations: AppliedExpectations | undefined;
  readonly anomalies?: readonly FoundAnomaly[] | undefined;
}): RunFacts {
  const { exit, isInterrupted, result, verdict, exits, errors, expectations, anomalies } = ended;
  return {
    verdict,
    statistics: result?.statistics,
    load: result?.load,
    faults: result?.faults ?? [],
    gateFailures: result?.gateFailures ?? [],
    exits,
    outcome: {
      exit,
      interrupted: isInterrupted,
      endedEarly: result?.endedEarly ?? null,
      errors: errors.map(runError),
      gatesKept: result?.gatesKept ?? [],
      // An interrupted run does not wait for answers.
      silentNodes: isInterrupted ? [] : (result?.silentNodes ?? []),
      expectations: expectations ?? null,
      ...(anomalies && { anomalies }),
    },
  };
}

/**
 * Writes the outcome, then everything that is derived from the directory, read back from there; and
 * tells GitHub, where the run is one of its jobs.
 *
 * @param parts.time - nanoseconds since the run began
 * @returns what was thrown on the way, in order; a disk that was full before is not told again
 */
export async function saveReports(parts: {
  readonly paths: RunPaths;
  readonly facts: RunFacts;
  readonly verdict: JudgeVerdict | undefined;
  readonly time: number;
  readonly isJson: boolean;
  /** With `--max-disk`, which is not to be passed after all. */
  readonly isDiskBounded: boolean;
  /** Whether `report.html` is wanted. */
  readonly html: boolean;
  /** One of several, of which somebody else tells GitHub. */
  readonly isOneOfSeveral?: boolean;
}): Promise<readonly unknown[]> {
  const { paths, facts, verdict, time, isJson, isDiskBounded, html, isOneOfSeveral } = parts;
  const errors: unknown[] = [];
  const attempt = async (step: () => void | Promise<void>): Promise<void> => {
    try {
      await step();
    } catch (error) {
      errors.push(error);
    }
  };
  await attempt(() => appendOutcome(paths, facts, time));
  await attempt(async () => {
    const record = await readRunRecord(paths.root);
    const opsCsvHistoryBytesMax = isDiskBounded ? 0 : OPS_CSV_HISTORY_BYTES_MAX;
    const { problems } = await writeReports(record, {
      opsCsvHistoryBytesMax,
      html: html && !isDiskBounded,
      usualSettings: await usualSettings(record.manifest),
    });
    const note = isDiskBounded ? UNDER_MAX_DISK : opsCsvNote(record.historyBytes);
    const said = note === undefined ? problems : [...problems, note];
    for (const line of said) process.stderr.write(`${line}\n`);
  });
  if (verdict?.valid === false) await attempt(() => writeFailure(paths, verdict));
  if (isOneOfSeveral !== true) {
    // GitHub's runner reads both streams; a document on standard output stays one.
    const stream = isJson ? process.stderr : process.stdout;
    if (process.env['GITHUB_ACTIONS'] === 'true') stream.write(githubAnnotations(facts).join(''));
    await attempt(() => appendToJobSummary(paths.summaryMarkdown));
  }
  const isTold = (facts.outcome?.errors ?? []).some(({ code }) => code === 'GONG-E041');
  return errors.filter((error) => !(isTold && error instanceof UserError && isOfDisk(error)));
}

function isOfDisk({ code }: UserError): boolean {
  return code === 'GONG-E041';
}

function appendOutcome(paths: RunPaths, { outcome }: RunFacts, time: number): void {
  if (outcome === undefined) return;
  using log = new ClusterLog(paths.cluster);
  log.append({ time, type: 'outcome', ...outcome });
}

/** Nothing where this is no job of GitHub's. @param markdown - path of the file that is added */
export async function appendToJobSummary(markdown: string): Promise<void> {
  const summary = process.env['GITHUB_STEP_SUMMARY'] ?? '';
  if (summary === '') return;
  try {
    await appendFile(summary, await readFile(markdown, 'utf8'));
  } catch (cause) {
    throw cannotWrite(summary, cause);
  }
}
