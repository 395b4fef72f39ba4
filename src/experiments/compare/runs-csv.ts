import { stringify } from 'csv-stringify/sync';
import type { MeasuredRun } from './comparison-report.ts';
import type { ComparedMetric } from './metrics.ts';
import { textCell } from '../../report/csv-cells.ts';

/** Formats `runs.csv`, with one row per run. Times are in nanoseconds, shares from 0 to 1. */
export function runsCsv(
  names: readonly string[],
  metrics: readonly ComparedMetric[],
  runs: readonly MeasuredRun[],
): string {
  const rows = runs.map((run) => [
    textCell(names[run.variant]),
    run.pair,
    ...runCsvFields(run, metrics),
  ]);
  return stringify([['variant', 'pair', ...runCsvHeader(metrics)], ...rows]);
}

export const OPERATION_COUNT_COLUMNS = ['started', 'succeeded', 'failed', 'unanswered'] as const;

/** Returns the columns that the `runs.csv` of a comparison and of a sweep have in common. */
export function runCsvHeader(metrics: readonly ComparedMetric[]): readonly string[] {
  const titles = metrics.map(({ name, unit }) => textCell(`${name}${unit === 'ns' ? '_ns' : ''}`));
  return [
    'seed',
    'started_at',
    'exit',
    'violated',
    'directory',
    ...titles,
    ...OPERATION_COUNT_COLUMNS,
  ];
}

export function runCsvFields(
  run: MeasuredRun,
  metrics: readonly ComparedMetric[],
): readonly unknown[] {
  return [
    textCell(run.seed),
    run.startedAt ?? '',
    run.exit,
    run.kept === null ? '' : String(!run.kept),
    textCell(run.directory),
    ...metrics.map(({ name }) => run.values[name] ?? ''),
    ...OPERATION_COUNT_COLUMNS.map((name) => run.operations?.[name] ?? ''),
  ];
}
