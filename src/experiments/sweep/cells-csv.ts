import { stringify } from 'csv-stringify/sync';
import type { MeasuredRun } from '../compare/comparison-report.ts';
import { combinationsOf, type Dimension } from './matrix.ts';
import type { ComparedMetric } from '../compare/metrics.ts';
import { textCell } from '../../report/csv-cells.ts';
import { runCells, runColumns } from '../compare/runs-csv.ts';

/** Formats the `runs.csv` of a sweep: a row per run, and a column per dimension and metric. */
export function cellsCsv(
  dimensions: readonly Dimension[],
  metrics: readonly ComparedMetric[],
  cells: ReadonlyMap<number, MeasuredRun>,
): string {
  const combinations = combinationsOf(dimensions);
  const names = dimensions.map(({ name }) => textCell(name));
  const header = ['cell', ...names, 'repetition', ...runColumns(metrics)];
  const rows = [...cells].map(([number, run]) => [
    number,
    ...dimensions.map(({ name: dimension }, i) => {
      const name = combinations[run.variant]?.[i]?.name ?? '';
      // The column header already names the setting, so only its value is written.
      return textCell(name.startsWith(`${dimension}=`) ? name.slice(dimension.length + 1) : name);
    }),
    run.pair,
    ...runCells(run, metrics),
  ]);
  return stringify([header, ...rows]);
}
