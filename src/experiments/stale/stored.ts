import path from 'node:path';
import { z } from 'zod';
import type { StalenessReport } from '../../analysis/staleness/report.ts';
import type { ThresholdResult } from '../../analysis/statistics/snapshot.ts';
import { formatStalenessReport, type StaleReadsText } from '../../report/text/stale-reads.ts';
import { RESULT_PAGES, RESULT_FILES } from '../../results/paths.ts';
import { readStoredResult } from '../../results/stored-result.ts';
import type { VisibilityData } from '../../report/html/visibility-charts.ts';

/** The reports that belong to no single run have their directories in `results/stale-reads`. */
export const STALE_REPORTS_DIRECTORY = 'stale-reads';
export const STALE_FILE: string = RESULT_FILES['stale-reads'].json;
export const STALE_PAGE_FILE: string = RESULT_PAGES['stale-reads'];

/** The contents of `stale.json`. Its size does not depend on the number of reads. */
export interface StoredStaleReport {
  readonly schema: 1;
  readonly startedAt: string;
  readonly exit: number;
  /** The name of the history, or of the compared read modes. */
  readonly subject: string;
  readonly summary: string;
  /** The lines that complete the summary. Absent in older results, and with `--read-modes`. */
  readonly answers?: readonly string[];
  /** Absent unless one run recorded the history. `endpoints` is empty if Gong started the nodes. */
  readonly store?: { readonly program: string; readonly endpoints: readonly string[] };
  /** The planted bug, the tested programs, the thresholds and the reasons for the exit code. */
  readonly notes: readonly string[];
  /** Absent in older results, and with `--read-modes`. */
  readonly thresholds?: readonly ThresholdResult[];
  /** With `--read-modes`: the header and the rows of the comparison. */
  readonly comparison?: readonly (readonly string[])[];
  readonly histories: readonly MeasuredHistory[];
}

export interface MeasuredHistory
  extends
    StaleReadsText,
    Pick<StalenessReport, 'readMode' | 'timeSinceWrite'>,
    Partial<VisibilityData> {
  /** The run directory; null for a plain history file. */
  readonly directory: string | null;
}

export function toMeasuredHistory(
  report: StalenessReport,
  directory: string | null,
): MeasuredHistory {
  const { readMode, timeSinceWrite, visibility, charts } = report;
  return {
    readMode,
    directory,
    ...formatStalenessReport(report),
    timeSinceWrite,
    visibility,
    charts,
  };
}

const STORED_REPORT_SCHEMA = z.looseObject({
  schema: z.literal(1),
  startedAt: z.string(),
  exit: z.int(),
  subject: z.string(),
  summary: z.string(),
  notes: z.array(z.string()),
  thresholds: z.array(z.looseObject({ text: z.string(), limit: z.number() })).optional(),
  histories: z.array(z.looseObject({ timeSinceWrite: z.array(z.unknown()) })),
});

/** @throws UserError (`usage`, GONG-E294) */
export function readStaleReport(directory: string): StoredStaleReport {
  const report: unknown = readStoredResult(path.join(directory, STALE_FILE), STORED_REPORT_SCHEMA);
  return report as StoredStaleReport;
}
