import {
  exitCodeName,
  readRunRecord,
  buildReportJson,
  addAnomaliesToOutcome,
} from '../report/index.ts';
import { existsSync } from 'node:fs';
import { rememberPage } from '../report/open-page.ts';
import { addStalenessSummary } from '../report/run-staleness.ts';
import { formatForTerminal } from '../report/text/terminal.ts';
import { EXIT, type ExitCode } from '../lib/exit-codes.ts';
import { readDefaultSettings } from '../experiments/run/recorded-settings.ts';
import { describeRunInFull, formatRunSummary, printRunEnding } from '../experiments/run/summary.ts';
import { regenerateReports } from '../report/write.ts';
import {
  exportSite,
  holdsOtherResult,
  reportOtherResult,
  rewritePagesOfRun,
} from './report-pages.ts';

export interface ReportFlags {
  readonly site?: string;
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
export async function runReportCommand(directory: string, flags: ReportFlags): Promise<ExitCode> {
  if (flags.site !== undefined) return exportSite(directory, flags.site, flags);
  if (holdsOtherResult(directory)) return reportOtherResult(directory, flags);
  const record = await addAnomaliesToOutcome(await readRunRecord(directory));
  const { outcome, manifest, paths } = record;
  const { problems, keepsReports, ...written } = await regenerateReports(record, {
    html: flags.html !== false,
    defaultSettings: await readDefaultSettings(manifest),
  });
  const files = [...written.files, ...(await rewritePagesOfRun(directory, flags))];
  const exit =
    outcome === undefined
      ? 'the run did not finish'
      : `the run exited with ${outcome.exit} (${exitCodeName(outcome.exit)})`;
  const saved = keepsReports
    ? 'the existing reports were left unchanged'
    : `wrote ${files.join(', ')}`;
  const page = [paths.benchPage, paths.report].find((file) => existsSync(file));
  if (page !== undefined) rememberPage(page);
  const ending = { page, exit: outcome?.exit, status: `${exit}; ${saved} in ${directory}` };
  for (const line of [...record.missing, ...problems]) process.stderr.write(`missing  ${line}\n`);
  const { stdout } = process;
  if (flags.json === true) {
    stdout.write(`${JSON.stringify(buildReportJson(record, files))}\n`);
    process.stderr.write(`\n${ending.status}\n`);
    return EXIT.pass;
  }
  const thresholds = manifest?.config['thresholds'];
  const run = {
    results: await addStalenessSummary(record),
    identity: manifest,
    thresholds: Array.isArray(thresholds) ? thresholds : [],
  };
  const isVerbose = flags.verbose === true;
  stdout.write(
    isVerbose
      ? formatForTerminal(describeRunInFull(run), stdout)
      : formatRunSummary(run, ending, stdout),
  );
  printRunEnding(run, ending);
  return EXIT.pass;
}
