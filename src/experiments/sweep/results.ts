import { join } from 'node:path';
import { type MeasuredRun, programsOf } from '../compare/comparison-report.ts';
import { combinationsOf, countCells, type Dimension } from './matrix.ts';
import { usualMetrics, type ComparedMetric } from '../compare/metrics.ts';
import { combinationOf, reportSweep } from './sweep-report.ts';
import { quoted } from '../../report/index.ts';
import { writeJson, writeWhole } from '../../results/whole-file.ts';
import { coloured } from '../../report/text/coloured.ts';
import type { ExitCode } from '../../lib/exit-codes.ts';
import { outcomeJunit, publish } from '../outcome/publish.ts';
import { decideOutcome, type Reason } from '../outcome/outcome.ts';
import { appendToJobSummary } from '../run/save.ts';
import type { SweepDefinition } from './folder.ts';
import { sweepPage } from './page.ts';
import { sweepMarkdown, type SweepResult, sweepText } from './text.ts';
import { stringify } from 'csv-stringify/sync';
import { textCell } from '../../report/csv-cells.ts';
import { runCells, runColumns } from '../compare/runs-csv.ts';

type Cells = ReadonlyMap<number, MeasuredRun>;

/** @param cells - the number of planned runs in this sweep or shard */
export function resultOf(definition: SweepDefinition, done: Cells, cells: number): SweepResult {
  const { dimensions, repeat, hasFaults } = definition;
  const runs = [...done.values()];
  const metrics = usualMetrics(hasFaults).filter(({ name }) =>
    // Omit metrics without values, such as leaderless time when no fault hits the leader.
    runs.some(({ values }) => typeof values[name] === 'number'),
  );
  const planned = combinationsOf(dimensions).map(combinationOf);
  const combinations = reportSweep(planned, runs, metrics);
  return { metrics, combinations, cells, done: done.size, repeat, programs: programsOf(runs) };
}

export function allCells({ dimensions, repeat }: SweepDefinition): number {
  return countCells({ dimensions, repeat });
}

/**
 * Writes `sweep.md`, `sweep.html`, `junit.xml`, `runs.csv` and `result.json`, and prints the result.
 *
 * @returns the exit code of the command
 */
export async function publishSweep(
  root: string,
  definition: SweepDefinition,
  options: {
    readonly done: Cells;
    /** The runs that an earlier command performed. */
    readonly reused: readonly MeasuredRun[];
    readonly warning?: string | undefined;
    readonly cells: number;
    /** The command line without `gong`. */
    readonly argv: readonly string[];
    readonly isJson: boolean;
    readonly problems: readonly Reason[];
  },
): Promise<ExitCode> {
  const { cells, argv, isJson, problems } = options;
  const notes = [describeAge(options.reused), options.warning].flatMap((note) => note ?? []);
  const done = new Map([...options.done].toSorted(([a], [b]) => a - b));
  const result = { ...resultOf(definition, done, cells), notes };
  const { metrics, combinations, programs } = result;
  const runs = [...done].map(([cell, { variant, pair, ...run }]) => ({
    cell,
    combination: combinations[variant]?.name ?? '',
    repetition: pair,
    ...run,
  }));
  const outcome = decideOutcome(
    runs.map((run) => ({ ...run, subject: run.combination })),
    problems,
  );
  const named = metrics.map(({ name, title, unit }) => ({ metric: name, title, unit }));
  const document = {
    schema: 1,
    directory: root,
    ...outcome,
    cells,
    programs,
    notes,
    metrics: named,
    combinations,
    runs,
  };
  const command = ['npx', 'gong', ...argv].map(quoted).join(' ');
  const junit = outcomeJunit(outcome, {
    command: 'sweep',
    startedAt: runs[0]?.startedAt ?? undefined,
  });
  const text = isJson
    ? `${JSON.stringify(document)}\n`
    : coloured(sweepText(result, outcome), process.stdout);
  return publish(outcome, [
    async () => {
      await writeJson(join(root, 'result.json'), document);
      await writeWhole(join(root, 'runs.csv'), cellsCsv(definition.dimensions, metrics, done));
      await writeWhole(join(root, 'sweep.md'), sweepMarkdown(result, outcome, command));
      await writeWhole(join(root, 'sweep.html'), sweepPage(result, outcome, [...done.values()]));
      await writeWhole(join(root, 'junit.xml'), junit);
      await appendToJobSummary(join(root, 'sweep.md'));
    },
    () => {
      process.stdout.write(text);
      process.stderr.write(
        `runs and reports (sweep.html, sweep.md, junit.xml, runs.csv): ${root}\n`,
      );
    },
  ]);
}

/** Returns `2 runs are stored results, the oldest from 2026-12-24 03:10 UTC (27 hours ago)`. */
function describeAge(reused: readonly MeasuredRun[]): string | undefined {
  const [oldest] = reused.flatMap(({ startedAt }) => startedAt ?? []).toSorted();
  if (oldest === undefined) return undefined;
  const minutes = Math.max(0, Math.round((Date.now() - Date.parse(oldest)) / 60_000));
  const [amount, unit] =
    minutes < 120
      ? [minutes, 'min']
      : minutes < 2880
        ? [minutes / 60, 'hours']
        : [minutes / 1440, 'days'];
  const runs =
    reused.length === 1
      ? '1 run is a stored result,'
      : `${reused.length} runs are stored results, the oldest`;
  return `${runs} from ${oldest.slice(0, 16).replace('T', ' ')} UTC (${Math.round(amount)} ${unit} ago)`;
}

/** Formats the `runs.csv` of a sweep: a row per run, and a column per dimension and metric. */
function cellsCsv(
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
