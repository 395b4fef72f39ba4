import { readRunRecord, buildReportJson } from '../report/index.ts';
import { describeExitCode } from '../report/text/exit.ts';
import { hasStall } from '../report/text/run-details.ts';
import { existsSync } from 'node:fs';
import { rememberPage } from './open-page.ts';
import { addStalenessSummary } from '../report/run-staleness.ts';
import { analyzeHistory } from '../analysis/judge/analyze.ts';
import type { LoadedRunDirectory } from '../report/record.ts';
import { writeJson } from '../results/atomic-file.ts';
import { toStoredVerdict } from '../results/nothing-proved.ts';
import { EXIT, type ExitCode } from '../lib/exit-codes.ts';
import { readDefaultSettings } from '../experiments/run/recorded-settings.ts';
import { RUN_OPTIONS } from '../lib/options/table.ts';
import { regenerateReports } from '../report/write.ts';
import {
  exportSite,
  holdsOtherResult,
  reportOtherResult,
  rewritePagesOfRun,
} from './report-pages.ts';
import { sendRunSummary, sendRunEnding } from '../experiments/run/summary.ts';
import { executeExperiment } from './execute.ts';
import { printJson, waitOnStderr } from './output.ts';

export interface ReportFlags {
  readonly site?: string;
  readonly workload?: string;
  readonly html?: boolean;
  readonly json?: boolean;
  readonly verbose?: boolean;
}

/**
 * `gong report`: regenerates the reports of a result from its recorded files, or writes a site.
 *
 * @returns 0 if the files were written, regardless of the run's outcome
 * @throws UserError (`usage`, GONG-E181; `infrastructure`, GONG-E041)
 */
export async function runReportCommand(
  given: string | undefined,
  flags: ReportFlags,
): Promise<ExitCode> {
  const { default: results } = RUN_OPTIONS.resultsDir;
  const directory = given ?? (flags.site === undefined ? `${results}/latest` : results);
  if (flags.site !== undefined) return exportSite(directory, flags.site, flags);
  if (holdsOtherResult(directory)) return reportOtherResult(directory, flags);
  const wait = <T>(work: Promise<T>) => waitOnStderr('regenerating the reports', flags, work);
  const record = await wait(readWithVerdict(directory, flags.workload));
  const { outcome, manifest, paths } = record;
  const { problems, keepsReports, ...written } = await wait(
    regenerateReports(record, {
      html: flags.html !== false,
      defaultSettings: await readDefaultSettings(manifest),
    }),
  );
  const files = [...written.files, ...(await rewritePagesOfRun(directory, flags))];
  const exit =
    outcome === undefined
      ? 'the run did not finish'
      : `the run exited with ${outcome.exit} (${describeExitCode(outcome.exit, hasStall(record))})`;
  const saved = keepsReports
    ? 'the existing reports were left unchanged'
    : `wrote ${files.join(', ')}`;
  const page = [paths.benchPage, paths.report].find((file) => existsSync(file));
  if (page !== undefined) rememberPage(page);
  const ending = { page, exit: outcome?.exit, status: `${exit}; ${saved} in ${directory}` };
  for (const line of [...record.missing, ...problems]) process.stderr.write(`missing  ${line}\n`);
  if (flags.json === true) {
    printJson(buildReportJson(record, files));
    process.stderr.write(`\n${ending.status}\n`);
    return EXIT.pass;
  }
  const thresholds = manifest?.config['thresholds'];
  const run = {
    results: await addStalenessSummary(record),
    identity: manifest,
    thresholds: Array.isArray(thresholds) ? thresholds : [],
  };
  return executeExperiment(flags, async (control) => {
    sendRunSummary(control, run, ending, flags.verbose === true);
    sendRunEnding(control, run, ending);
    return { exit: EXIT.pass };
  });
}

/** A run has no verdict if its custom model has failed. An existing verdict is never replaced. */
async function readWithVerdict(directory: string, model?: string): Promise<LoadedRunDirectory> {
  const record = await readRunRecord(directory);
  const { history, verdict } = record.paths;
  if (model === undefined || existsSync(verdict)) return record;
  const analysis = await analyzeHistory({ name: history, paths: [history], model });
  if (analysis.type === 'model') await writeJson(verdict, toStoredVerdict(analysis.verdict));
  return readRunRecord(directory);
}
