import { join } from 'node:path';
import { withAnomalies } from './anomalies.ts';
import type { ReportFormat, ReportOptions } from './format.ts';
import { junit } from './junit.ts';
import { opsCsv } from './ops-csv.ts';
import { reportPage } from './html/index.ts';
import type { RunRecord } from './record.ts';
import { staleCsv } from './stale-csv.ts';
import { summaryCsv } from './summary-csv.ts';
import { summary } from './summary.ts';

/** What every run directory gets, in the order of writing. */
const FORMATS: readonly ReportFormat[] = [junit, summary, summaryCsv, staleCsv, opsCsv, reportPage];

export interface WrittenReports {
  /** By their names in the directory, in the order of writing. */
  readonly files: readonly string[];
  /** What could not be told in full, one sentence each. */
  readonly problems: readonly string[];
}

/** @throws UserError (`infrastructure`, GONG-E041) */
export async function writeReports(
  stored: RunRecord,
  options: ReportOptions,
): Promise<WrittenReports> {
  const record = await withAnomalies(stored);
  const files: string[] = [];
  const problems: string[] = [];
  for (const format of FORMATS) {
    if (format.isDue?.(record, options) === false) continue;
    const { name } = format;
    const problem = await format.write(join(record.paths.root, name), record, options);
    files.push(name);
    if (problem !== undefined) problems.push(`${name} ends early: ${problem}`);
  }
  return { files, problems };
}
