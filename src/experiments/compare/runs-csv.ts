import { stringify } from 'csv-stringify/sync';
import type { MeasuredRun } from './comparison-report.ts';
import { isLagMetric, isMedianOfOneType, type MetricDefinition } from './metrics.ts';
import { escapeSpreadsheetFormula } from '../../report/csv-cells.ts';
import { OPERATION_COUNT_COLUMNS } from '../../analysis/statistics/operation-counts.ts';

/** Formats `runs.csv`, with one row per run. Times are in nanoseconds, shares from 0 to 1. */
export function formatRunsCsv(
  names: readonly string[],
  metrics: readonly MetricDefinition[],
  runs: readonly MeasuredRun[],
): string {
  const rows = runs.map((run) => [
    escapeSpreadsheetFormula(names[run.variant]),
    run.pair,
    ...runCsvFields(run, metrics),
  ]);
  return stringify([['variant', 'pair', ...runCsvHeader(metrics)], ...rows]);
}

/** Returns the columns that the `runs.csv` of a comparison and of a sweep have in common. */
export function runCsvHeader(metrics: readonly MetricDefinition[]): readonly string[] {
  const titles = metrics.map(({ name, unit }) =>
    escapeSpreadsheetFormula(`${name}${unit === 'ns' ? '_ns' : ''}`),
  );
  const at = countLeadingMetrics(metrics);
  return [
    'seed',
    'started_at',
    'exit',
    'violated',
    'directory',
    ...titles.toSpliced(at, 0, ...OPERATION_COUNT_COLUMNS),
  ];
}

export function runCsvFields(
  run: MeasuredRun,
  metrics: readonly MetricDefinition[],
): readonly unknown[] {
  const counts = OPERATION_COUNT_COLUMNS.map((name) => run.operations?.[name] ?? '');
  return [
    escapeSpreadsheetFormula(run.seed),
    run.startedAt ?? '',
    run.exit,
    run.kept === null ? '' : String(!run.kept),
    escapeSpreadsheetFormula(run.directory),
    ...metrics
      .map(({ name }) => run.values[name] ?? '')
      .toSpliced(countLeadingMetrics(metrics), 0, ...counts),
  ];
}

/** The medians of the operation types and the lags follow the counts, because programs may read columns by position. */
function countLeadingMetrics(metrics: readonly MetricDefinition[]): number {
  const first = metrics.findIndex(
    ({ name }, i) => i > 0 && (isMedianOfOneType(name) || isLagMetric(name)),
  );
  return first === -1 ? metrics.length : first;
}
