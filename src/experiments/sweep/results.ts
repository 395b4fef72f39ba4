import { shellQuote, plural } from '../../lib/text.ts';
import type { MeasuredRun } from '../compare/comparison-report.ts';
import { listCombinations, type SweepDimension } from './matrix.ts';
import type { MetricDefinition } from '../compare/metrics.ts';
import { publishResult, saveResult } from '../outcome/publish.ts';
import { decideOutcome, type FailureReason, type OverallOutcome } from '../outcome/outcome.ts';
import type { SweepDefinition } from './plan.ts';
import { includeFailedReferences } from './sweep-run.ts';
import { stringify } from 'csv-stringify/sync';
import { escapeSpreadsheetFormula } from '../../report/csv-cells.ts';
import { runCsvFields, runCsvHeader } from '../compare/runs-csv.ts';
import { formatSweepMarkdown, formatSweepText, renderSweepPage } from './page.ts';
import { type RunsByNumber, summarizeSweep } from './summary.ts';
import { buildCombinationLabels } from './sweep-report.ts';
import {
  type ExperimentControl,
  type ExperimentResult,
  sendNote,
  sendResult,
  wrapped,
} from '../control.ts';
import { outcomeJunit, outcomeHeading } from '../outcome/render.ts';

/**
 * Writes `sweep.md`, `sweep.html`, `junit.xml`, `runs.csv` and `result.json`, and sends the result.
 */
export async function publishSweep(
  root: string,
  definition: SweepDefinition,
  options: {
    readonly done: RunsByNumber;
    /** The runs that an earlier command performed. */
    readonly reused: readonly MeasuredRun[];
    readonly warnings?: readonly string[];
    readonly cells: number;
    /** The command line without `gong`. */
    readonly argv: readonly string[];
    readonly control: ExperimentControl;
    readonly problems: readonly FailureReason[];
    /** Stores the runs of a merge. */
    readonly saveRuns?: () => Promise<void>;
  },
): Promise<ExperimentResult> {
  const { reused, warnings = [], cells, argv, control, problems } = options;
  const notes = [describeReusedRunAge(reused), ...warnings].filter((note) => note !== undefined);
  const done = new Map([...options.done].toSorted(([a], [b]) => a - b));
  const result = { ...summarizeSweep(definition, done, cells), notes };
  const { metrics, combinations, programs } = result;
  const runs = [...done].map(([cell, { variant, pair, ...run }]) => ({
    cell,
    combination: combinations[variant]?.name ?? '',
    repetition: pair,
    ...run,
  }));
  const named = metrics.map(({ name, title, unit }) => ({ metric: name, title, unit }));
  const toDocument = (outcome: OverallOutcome): object => ({
    schema: 1,
    directory: root,
    ...outcome,
    cells,
    method: result.method,
    decision: result.decision,
    setup: result.setup,
    warnings: result.warnings,
    programs,
    notes,
    metrics: named,
    combinations,
    runs,
  });
  const command = ['npx', 'gong', ...argv].map(shellQuote).join(' ');
  const startedAt = runs[0]?.startedAt ?? undefined;
  const { shard } = definition;
  const part = shard ? `, shard ${shard.index}/${shard.count}` : '';
  const headline = `sweep of ${plural(combinations.length, 'combination')}${part}`;
  const markdown = (outcome: OverallOutcome): string =>
    outcomeHeading(headline, outcome) + formatSweepMarkdown(result, outcome, command);
  const save = (outcome: OverallOutcome): Promise<string> =>
    saveResult(root, 'sweep', {
      json: toDocument(outcome),
      markdown: markdown(outcome),
      page: () =>
        renderSweepPage(
          { definition, result, outcome, runs: [...done.values()], writtenAt: root },
          root,
        ),
      others: {
        'runs.csv': formatSweepCsv(definition.dimensions, metrics, done),
        'junit.xml': outcomeJunit(outcome, { command: 'sweep', startedAt }),
      },
    });
  const decided = decideSweepOutcome(definition, done, problems);
  const { outcome } = await publishResult(control, {
    outcome: decided,
    markdown,
    save,
    before: options.saveRuns ? [options.saveRuns] : [],
  });
  const json = toDocument(outcome);
  sendResult(control, json, wrapped(formatSweepText(result, outcome)));
  sendNote(control, `runs and reports (sweep.html, sweep.md, junit.xml, runs.csv): ${root}\n`);
  return { exit: outcome.exit, json };
}

export function decideSweepOutcome(
  { dimensions }: SweepDefinition,
  done: RunsByNumber,
  problems: readonly FailureReason[] = [],
): OverallOutcome {
  const names = listCombinations(dimensions).map((choices) => buildCombinationLabels(choices).name);
  const runs = includeFailedReferences([...done.values()]);
  return decideOutcome(
    runs.map((run) => ({ ...run, subject: names[run.variant] ?? '' })),
    problems,
  );
}

/** Returns `2 runs are stored results, the oldest from 2026-12-24 03:10 UTC (27 hours ago)`. */
function describeReusedRunAge(reused: readonly MeasuredRun[]): string | undefined {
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
function formatSweepCsv(
  dimensions: readonly SweepDimension[],
  metrics: readonly MetricDefinition[],
  cells: ReadonlyMap<number, MeasuredRun>,
): string {
  const combinations = listCombinations(dimensions);
  const names = dimensions.map(({ name }) => escapeSpreadsheetFormula(name));
  const header = ['cell', ...names, 'repetition', ...runCsvHeader(metrics)];
  const rows = [...cells].map(([number, run]) => [
    number,
    ...dimensions.map(({ name: dimension }, i) => {
      const name = combinations[run.variant]?.[i]?.name ?? '';
      // The column header already names the setting, so only its value is written.
      return escapeSpreadsheetFormula(
        name.startsWith(`${dimension}=`) ? name.slice(dimension.length + 1) : name,
      );
    }),
    run.pair,
    ...runCsvFields(run, metrics),
  ]);
  return stringify([header, ...rows]);
}
