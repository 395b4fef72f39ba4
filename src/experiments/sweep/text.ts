import { formatErrorSummary } from '../../analysis/statistics/operation-counts.ts';
import { formatMetricValue } from '../compare/answer.ts';
import { formatErrorRate } from '../compare/error-rate.ts';
import type { MetricDefinition } from '../compare/metrics.ts';
import {
  type CombinationReport,
  type MedianAndRange,
  selectParetoMetrics,
} from './sweep-report.ts';
import { codeBlock, escapeMarkdown, markdownTable } from '../../report/markdown.ts';
import { formatTable } from '../../report/text/table.ts';
import type { OverallOutcome } from '../outcome/outcome.ts';
import { outcomeMarkdown, outcomeText } from '../outcome/render.ts';

export interface SweepResult {
  readonly metrics: readonly MetricDefinition[];
  readonly combinations: readonly CombinationReport[];
  readonly cells: number;
  readonly done: number;
  readonly repeat: number;
  readonly programs: readonly string[];
  /** Notes on the age and reliability of results that were reused from an earlier command. */
  readonly notes?: readonly string[];
}

export function formatSweepText(result: SweepResult, outcome: OverallOutcome): string {
  const lines = [...formatSweepTable(result), ...describeSweepDetails(result)];
  return `${lines.join('\n')}\n${outcomeText(outcome)}`;
}

export function formatSweepTable(result: SweepResult): readonly string[] {
  return formatTable(buildTable(result));
}

export function formatSweepMarkdown(
  result: SweepResult,
  outcome: OverallOutcome,
  command: string,
): string {
  const [header = [], ...rows] = buildTable(result);
  return [
    ...outcomeMarkdown(outcome),
    ...markdownTable(header, rows),
    '',
    ...describeSweepDetails(result).map((line) => `- ${escapeMarkdown(line)}`),
    '',
    ...codeBlock([command], 'sh'),
    '',
  ].join('\n');
}

/** Returns the header and one row per combination. */
function buildTable({ metrics, combinations }: SweepResult): readonly (readonly string[])[] {
  const rows = combinations.map(({ name, correctness, failed, spreads, operations, isBest }) => {
    const { runs, violated } = correctness;
    const marks = [
      ...(violated === 0 ? [] : [`${violated} VIOLATED`]),
      ...(failed === 0 ? [] : [`${failed} FAILED`]),
    ];
    const cells = metrics.map((metric, i) => formatMedianAndRange(metric, spreads[i] ?? null));
    return [
      `${isBest ? '* ' : '  '}${name}`,
      [String(runs), ...marks].join(', '),
      formatErrorRate(operations),
      ...cells,
    ];
  });
  return [['', 'runs', 'errors', ...metrics.map(({ title }) => title)], ...rows];
}

/** Returns `1.42 s (1.10 s to 1.90 s)`. */
function formatMedianAndRange(metric: MetricDefinition, spread: MedianAndRange | null): string {
  if (spread === null) return '-';
  const { middle, min, max } = spread;
  const shown = formatMetricValue(metric, middle);
  return min === max
    ? shown
    : `${shown} (${formatMetricValue(metric, min)} to ${formatMetricValue(metric, max)})`;
}

/** Returns the lines below the table: the Pareto front, disqualifications, errors and notes. */
export function describeSweepDetails(result: SweepResult): readonly string[] {
  const { metrics, combinations, cells, done, repeat, programs, notes = [] } = result;
  const loads = [...new Set(combinations.map(({ load }) => load))];
  const weighed = selectParetoMetrics(metrics).map(({ title }) => title);
  return [
    ...loads.flatMap((load) => {
      const best = combinations.filter((one) => one.isBest && one.load === load);
      if (best.length === 0) return [];
      const settings = best.map((one) => one.settings || one.name).join('; ');
      return [`* Pareto-optimal${load === '' ? '' : ` with ${load}`}: ${settings}`];
    }),
    ...(combinations.some(({ isBest }) => isBest) ? [`  compared by: ${weighed.join(', ')}`] : []),
    ...combinations.flatMap(({ name, disqualified }) =>
      disqualified === null ? [] : [`disqualified: ${name}, because ${disqualified}`],
    ),
    ...combinations.flatMap(({ name, operations }) => {
      const errors = formatErrorSummary(operations);
      return errors === undefined ? [] : [`errors of ${name}: ${errors}`];
    }),
    ...programs.map((program) => `tested ${program}`),
    ...notes,
    ...(done === cells
      ? []
      : [`${done} of ${cells} runs are done; repeat gong sweep with the same options to resume`]),
    ...(repeat === 1
      ? [
          'one run per combination cannot separate differences from noise; use --repeat 5, or ' +
            'gong compare for two variants',
        ]
      : []),
  ];
}
