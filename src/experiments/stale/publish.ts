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
import type { RunFlags } from '../../lib/options/values.ts';
import { writeStaleCsv } from '../../report/stale-csv.ts';
import {
  describeReadGuarantees,
  describeReadMode,
  formatStalenessReport,
  listCaveats,
} from '../../report/text/stale-reads.ts';
import { formatTable } from '../../report/text/table.ts';
import { describeResolution, describeVisibility } from '../../report/text/visibility.ts';
import { describeThreshold } from '../../report/thresholds.ts';
import type { Manifest } from '../../results/manifest.ts';
import { formatProgram } from '../../results/program.ts';
import { type ExperimentControl, sendNote } from '../control.ts';
import { type StoredStaleReport, toMeasuredHistory } from './stored.ts';
import { listSubjectLines } from '../../report/subject-facts.ts';
import type { OverallOutcome } from '../outcome/outcome.ts';
import type { PublishedStaleReport } from './save.ts';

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
  readonly outcome: OverallOutcome;
  /** Both are undefined unless the history belongs to a run. */
  readonly manifest: Manifest | undefined;
  readonly directory: string | undefined;
}

export function hasMeasuredReads({ rows, corrupt }: StalenessReport): boolean {
  return (rows[0]?.reads ?? 0) > 0 || corrupt.length > 0;
}

export function formatStaleness(report: StalenessReport): readonly string[] {
  const { headline, header, rows, properties, worst } = formatStalenessReport(report);
  const hasLag = report.behind.length + report.unserved.length + report.stale.length > 0;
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

/** Writes the CSV file and the reports. The result is printed first, so a full disk cannot suppress it. */
export async function publishStaleness(
  { files, staleness, thresholds, notes, outcome, manifest, directory }: StalenessOutcome,
  flags: OutputFlags,
  control: ExperimentControl,
): Promise<PublishedStaleReport> {
  const csv = flags.csv ?? (directory === undefined ? undefined : join(directory, 'stale.csv'));
  const writeCsv = async (): Promise<void> => {
    if (csv === undefined) return;
    await writeStaleCsv(csv, staleness, manifest?.plantedBug);
    sendNote(control, `all stale reads: ${csv}\n`);
  };
  // The link `results/latest` will point at another run later.
  const run = directory === undefined ? undefined : realpathSync(directory);
  const history = toMeasuredHistory(staleness, run ?? null);
  const name = run === undefined ? files.map((one) => basename(one)).join('+') : basename(run);
  const [summary = history.headline, ...answers] = describeVisibility(staleness);
  const isKept = flags.html !== false && hasMeasuredReads(staleness);
  const { publishStaleReport } = await import('./save.ts');
  return publishStaleReport(control, {
    outcome,
    before: [writeCsv],
    location: isKept ? (run ?? { resultsDir: flags.resultsDir, seed: name }) : undefined,
    report: {
      schema: 1,
      startedAt: new Date().toISOString(),
      subject: name,
      summary,
      answers:
        summary === history.headline
          ? []
          : [
              ...listCaveats(staleness),
              ...answers,
              ...describeReadMode(staleness),
              ...describeReadGuarantees(staleness),
            ],
      ...(manifest && { store: describeStore(manifest) }),
      notes: [
        ...(manifest === undefined ? [] : listSubjectLines(manifest)),
        ...notes,
        ...thresholds.map((result) => `Threshold ${describeThreshold(result)}`),
      ],
      thresholds,
      histories: [history],
    },
  });
}

function describeStore(manifest: Manifest): NonNullable<StoredStaleReport['store']> {
  const endpoints = manifest.config['nodeAddresses'] ?? manifest.config['endpoints'];
  return {
    program: formatProgram({
      ...manifest,
      program: manifest.program && { ...manifest.program, path: null },
    }),
    endpoints: Array.isArray(endpoints) ? endpoints.map(String) : [],
  };
}
