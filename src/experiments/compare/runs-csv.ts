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
  const header = ['variant', 'pair', 'seed', 'started_at', 'exit', 'violated', 'directory'];
  const rows = runs.map((run) => [
    textCell(names[run.variant]),
    run.pair,
    textCell(run.seed),
    run.startedAt ?? '',
    run.exit,
    run.kept === null ? '' : String(!run.kept),
    textCell(run.directory),
    ...metrics.map(({ name }) => run.values[name] ?? ''),
    ...operationCells(run),
  ]);
  const titles = metrics.map(({ name, unit }) => textCell(`${name}${unit === 'ns' ? '_ns' : ''}`));
  return stringify([[...header, ...titles, ...OPERATION_COLUMNS], ...rows]);
}

export const OPERATION_COLUMNS: readonly string[] = [
  'started',
  'succeeded',
  'failed',
  'unanswered',
];

export function operationCells({ operations }: MeasuredRun): readonly (number | '')[] {
  const { started, succeeded, failed, unanswered } = operations ?? {};
  return [started, succeeded, failed, unanswered].map((count) => count ?? '');
}
