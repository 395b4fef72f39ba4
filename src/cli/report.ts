import { existsSync } from 'node:fs';
import {
  explain,
  meaningOfExit,
  readRunRecord,
  reportJson,
  withAnomalies,
  writeReports,
} from '../report/index.ts';
import { wasHistoryRemoved } from '../report/record.ts';
import { describeAnomalies } from '../report/text/anomalies.ts';
import { describePlantedBug } from '../results/planted-bug.ts';
import { coloured } from '../report/text/coloured.ts';
import { EXIT, type ExitCode } from '../lib/exit-codes.ts';
import { writeFailure } from '../report/failure/files.ts';
import { describeDoubts, describeResult } from '../report/text/result.ts';
import { usualSettings } from '../experiments/run/recorded-settings.ts';
import { describeThresholds } from '../experiments/run/threshold-text.ts';

export interface ReportFlags {
  readonly html?: boolean;
  readonly json?: boolean;
  readonly verbose?: boolean;
}

/**
 * `gong report`: regenerates the reports of a run directory from its recorded files.
 *
 * @returns 0 if the files were written, regardless of the run's outcome
 * @throws UserError (`usage`, GONG-E181; `infrastructure`, GONG-E041)
 */
export async function reportVerb(directory: string, flags: ReportFlags): Promise<ExitCode> {
  const record = await withAnomalies(await readRunRecord(directory));
  const { paths, outcome, verdict } = record;
  // Reports generated from the history are better than any that could be generated after its
  // removal.
  const keepsReports = wasHistoryRemoved(paths) && existsSync(paths.summaryMarkdown);
  const { files, problems } = keepsReports
    ? { files: [], problems: [] }
    : await writeReports(record, {
        opsCsvHistoryBytesMax: Infinity,
        html: flags.html !== false,
        usualSettings: await usualSettings(record.manifest),
      });
  const written = [...files];
  let explained = '';
  if (verdict !== undefined) {
    explained = explain(verdict) + describeAnomalies(outcome?.anomalies);
    if (verdict.valid === false && record.historyBytes !== undefined) {
      await writeFailure(paths, verdict);
      written.push('failure/');
    }
  }
  if (flags.json === true) {
    process.stdout.write(`${JSON.stringify(reportJson(record, written))}\n`);
  } else {
    const asked = record.manifest?.config['thresholds'];
    const { interrupted = false, endedEarly = null } = outcome ?? {};
    const ended = { statistics: record.statistics, interrupted, endedEarly };
    const thresholds = describeThresholds(Array.isArray(asked) ? asked : [], ended);
    const { plantedBug } = record.manifest ?? {};
    const text = [
      plantedBug === undefined ? '' : `${describePlantedBug(plantedBug)}\n`,
      describeResult(record),
      thresholds,
      explained,
      describeDoubts(record),
    ].join('');
    process.stdout.write(coloured(text, process.stdout));
  }
  for (const line of [...record.missing, ...problems]) process.stderr.write(`missing  ${line}\n`);
  const exit =
    outcome === undefined
      ? 'the run did not finish'
      : `the run exited with ${outcome.exit} (${meaningOfExit(outcome.exit)})`;
  const saved = keepsReports ? 'the reports are unchanged' : `wrote ${written.join(', ')}`;
  process.stderr.write(`\n${exit}; ${saved} in ${directory}\n`);
  return EXIT.pass;
}
