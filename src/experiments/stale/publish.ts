import { realpathSync } from 'node:fs';
import { basename, join } from 'node:path';
import type {
  ReportedCorruptRead,
  ReportedStaleRead,
  StalenessReport,
} from '../../analysis/staleness/report.ts';
import {
  findUnrefutedConsistency,
  type UnrefutedConsistency,
} from '../../analysis/staleness/unrefuted-consistency.ts';
import type { ThresholdResult } from '../../analysis/statistics/snapshot.ts';
import type { ExitCode } from '../../lib/exit-codes.ts';
import type { RunFlags } from '../../lib/options/values.ts';
import { writeStaleCsv } from '../../report/stale-csv.ts';
import { describeReadGuarantees, formatStalenessReport } from '../../report/text/stale-reads.ts';
import { formatTable } from '../../report/text/table.ts';
import { describeResolution, describeVisibility } from '../../report/text/visibility.ts';
import { describeThreshold } from '../../report/thresholds.ts';
import type { Manifest } from '../../results/manifest.ts';
import { describePlantedBug } from '../../results/planted-bug.ts';
import { formatProgram } from '../../results/program.ts';
import { type ExperimentControl, sendNote } from '../control.ts';
import { type StoredStaleReport, toMeasuredHistory } from './stored.ts';

/** The JSON output lists at most this many reads. `stale.csv` lists all of them. */
const JSON_LISTED_READS_MAX = 100;

export interface OutputFlags extends Pick<RunFlags, 'html' | 'resultsDir' | 'verbose'> {
  readonly csv?: string;
}

/** The measurement of a recorded history or of a probe. */
export interface StalenessOutcome {
  readonly files: readonly string[];
  readonly staleness: StalenessReport;
  readonly thresholds: readonly ThresholdResult[];
  readonly notes: readonly string[];
  readonly exit: ExitCode;
  /** Both are undefined unless the history belongs to a run. */
  readonly manifest: Manifest | undefined;
  readonly directory: string | undefined;
}

export function hasMeasuredReads({ rows, corrupt }: StalenessReport): boolean {
  return (rows[0]?.reads ?? 0) > 0 || corrupt.length > 0;
}

export function formatStaleness(report: StalenessReport): readonly string[] {
  const { headline, header, rows, properties, worst } = formatStalenessReport(report);
  const hasLag = report.behind.length > 0 || report.stale.length > 0;
  return [
    ...(hasLag ? [...describeVisibility(report), ...describeResolution(report)] : []),
    headline,
    ...(rows.length === 0 ? [] : formatTable([header, ...rows])).map((line) => `  ${line}`),
    ...properties,
    ...(worst.length === 0 ? [] : ['Stalest reads:', ...worst.map((line) => `  ${line}`)]),
  ];
}

export function joinResultLines(
  lines: readonly string[],
  thresholds: readonly ThresholdResult[],
): string {
  return `${[...lines, ...thresholds.map((result) => `threshold  ${describeThreshold(result)}`)].join('\n')}\n`;
}

export interface StalenessJson extends Omit<
  StalenessReport,
  'stale' | 'corrupt' | 'possiblyStale' | 'conflictAgesNs' | 'charts'
> {
  readonly stillPossible: UnrefutedConsistency;
  readonly stale: { readonly total: number; readonly worst: readonly ReportedStaleRead[] };
  readonly corrupt: { readonly total: number; readonly first: readonly ReportedCorruptRead[] };
}

/** Builds the JSON output. Its size is bounded, however many reads were stale or corrupt. */
export function buildStalenessJson(report: StalenessReport): StalenessJson {
  const {
    stale,
    corrupt,
    possiblyStale: _bounds,
    conflictAgesNs: _ages,
    charts: _charts,
    ...rest
  } = report;
  return {
    ...rest,
    stillPossible: findUnrefutedConsistency(report),
    stale: { total: stale.length, worst: stale.listWorst(JSON_LISTED_READS_MAX) },
    corrupt: { total: corrupt.length, first: corrupt.slice(0, JSON_LISTED_READS_MAX) },
  };
}

/** Writes the CSV file and the page. The result is printed first, so a full disk cannot suppress it. */
export async function saveStaleness(
  { files, staleness, thresholds, notes, exit, manifest, directory }: StalenessOutcome,
  flags: OutputFlags,
  control: ExperimentControl,
): Promise<void> {
  const plantedBug = manifest?.plantedBug;
  const csv = flags.csv ?? (directory === undefined ? undefined : join(directory, 'stale.csv'));
  if (csv !== undefined) {
    await writeStaleCsv(csv, staleness, plantedBug);
    sendNote(control, `all stale reads: ${csv}\n`);
  }
  if (flags.html === false || !hasMeasuredReads(staleness)) return;
  // The link `results/latest` will point at another run later.
  const run = directory === undefined ? undefined : realpathSync(directory);
  const history = toMeasuredHistory(staleness, run ?? null);
  const name = run === undefined ? files.map((one) => basename(one)).join('+') : basename(run);
  const [summary = history.headline, ...answers] = describeVisibility(staleness);
  const { saveStaleReport } = await import('./save.ts');
  await saveStaleReport(
    control,
    {
      schema: 1,
      startedAt: new Date().toISOString(),
      exit,
      subject: name,
      summary,
      answers:
        summary === history.headline ? [] : [...answers, ...describeReadGuarantees(staleness)],
      ...(manifest && { store: describeStore(manifest) }),
      notes: [
        ...(plantedBug === undefined ? [] : [describePlantedBug(plantedBug)]),
        ...(manifest?.rtt === undefined ? [] : [`Round-trip times: ${manifest.rtt}`]),
        ...notes,
        ...thresholds.map((result) => `Threshold ${describeThreshold(result)}`),
      ],
      thresholds,
      histories: [history],
    },
    run ?? { resultsDir: flags.resultsDir, seed: name },
  );
}

function describeStore(manifest: Manifest): NonNullable<StoredStaleReport['store']> {
  const { endpoints } = manifest.config;
  return {
    program: formatProgram({
      ...manifest,
      program: manifest.program && { ...manifest.program, path: null },
    }),
    endpoints: Array.isArray(endpoints) ? endpoints.map(String) : [],
  };
}
