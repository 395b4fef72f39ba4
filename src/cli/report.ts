import {
  explainVerdict,
  exitCodeName,
  readRunRecord,
  buildReportJson,
  addAnomaliesToOutcome,
} from '../report/index.ts';
import { describeAnomalies } from '../report/text/anomalies.ts';
import { describePlantedBug } from '../results/planted-bug.ts';
import { formatForTerminal } from '../report/text/terminal.ts';
import { EXIT, type ExitCode } from '../lib/exit-codes.ts';
import { describeRunProblems, describeMeasurements } from '../report/text/result.ts';
import { readDefaultSettings } from '../experiments/run/recorded-settings.ts';
import { describeThresholds } from '../experiments/run/threshold-text.ts';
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
  const { outcome, verdict } = record;
  const {
    files: reports,
    problems,
    keepsReports,
  } = await regenerateReports(record, {
    html: flags.html !== false,
    defaultSettings: await readDefaultSettings(record.manifest),
  });
  const files = [...reports, ...(await rewritePagesOfRun(directory, flags))];
  if (flags.json === true) {
    process.stdout.write(`${JSON.stringify(buildReportJson(record, files))}\n`);
  } else {
    const configured = record.manifest?.config['thresholds'];
    const { interrupted = false, endedEarly = null } = outcome ?? {};
    const ended = { statistics: record.statistics, interrupted, endedEarly };
    const thresholds = describeThresholds(Array.isArray(configured) ? configured : [], ended);
    const { plantedBug } = record.manifest ?? {};
    const text = [
      plantedBug === undefined ? '' : `${describePlantedBug(plantedBug)}\n`,
      describeMeasurements(record),
      thresholds,
      verdict === undefined ? '' : explainVerdict(verdict) + describeAnomalies(outcome?.anomalies),
      describeRunProblems(record),
    ].join('');
    process.stdout.write(formatForTerminal(text, process.stdout));
  }
  for (const line of [...record.missing, ...problems]) process.stderr.write(`missing  ${line}\n`);
  const exit =
    outcome === undefined
      ? 'the run did not finish'
      : `the run exited with ${outcome.exit} (${exitCodeName(outcome.exit)})`;
  const saved = keepsReports
    ? 'the existing reports were left unchanged'
    : `wrote ${files.join(', ')}`;
  process.stderr.write(`\n${exit}; ${saved} in ${directory}\n`);
  return EXIT.pass;
}
