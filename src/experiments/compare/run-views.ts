import { toKnownExitCode } from '../../lib/exit-codes.ts';
import type { Chart, ChartAxis, ChartPoint } from '../../report/browser/chart-data.ts';
import { renderFolded, renderLink, renderTable } from '../../report/html/result-page.ts';
import { exitCodeName } from '../../report/index.ts';
import type { Markup, TableCell } from '../../report/result-page.ts';
import { toneOfExit } from '../../report/text/exit.ts';
import { formatMetricValue } from './answer.ts';
import type { MeasuredRun } from './comparison-report.ts';
import type { MetricDefinition } from './metrics.ts';
import type { RunLinker } from './run-links.ts';

export type ShownMetric = Omit<MetricDefinition, 'of'>;

/** The runs of a comparison or a sweep. */
export interface RunSet {
  /** The name of each variant or combination. */
  readonly names: readonly string[];
  readonly runs: readonly MeasuredRun[];
  /** What `MeasuredRun.pair` counts. */
  readonly noun: 'pair' | 'repetition';
  readonly linkTo: RunLinker;
}

/** A table of more runs is folded. */
const OPEN_RUN_COUNT_MAX = 12;

export function metricAxis({ title, ofLoad, unit, isLowerBetter }: ShownMetric): ChartAxis {
  // The load of a benchmark would not fit below the axis.
  const label = `${ofLoad?.title ?? title}${unit === 'perSecond' ? ' per second' : ''} (${isLowerBetter ? 'lower' : 'higher'} is better)`;
  if (unit === 'ns') return { label, unit: 'nanoseconds' };
  return unit === 'ratio' ? { label, unit: 'fraction' } : { label };
}

export function metricCell(
  metric: Pick<ShownMetric, 'unit'>,
  value: number | null | undefined,
): TableCell {
  return { content: formatMetricValue(metric, value), sortValue: value ?? undefined };
}

/** Plots a metric with one row for each variant: a dot for each run, and the estimate below them. */
export function buildDistributionChart(
  metric: ShownMetric,
  { names, runs, noun, linkTo }: RunSet,
  rowLabel: string,
  estimates: readonly (number | null | undefined)[],
): Chart {
  const dots = runs.flatMap((run): ChartPoint[] => {
    const value = run.values[metric.name];
    if (typeof value !== 'number') return [];
    const href = linkTo(run.directory);
    const isViolated = run.kept === false;
    return [
      {
        x: value,
        // The offset keeps runs with equal values apart.
        y: run.variant - 0.08 * (run.pair % 4),
        description: `${names[run.variant]}, ${noun} ${run.pair}: ${formatMetricValue(metric, value)}${isViolated ? ', violated' : ''}`,
        ...(href !== undefined && { href }),
        ...(isViolated && { tone: 'bad' }),
      },
    ];
  });
  const centers = names.flatMap((name, variant): ChartPoint[] => {
    const x = estimates[variant] ?? null;
    return x === null
      ? []
      : [
          {
            x,
            y: variant + 0.26,
            description: `${name}, estimate: ${formatMetricValue(metric, x)}`,
          },
        ];
  });
  return {
    title: metric.title,
    x: metricAxis(metric),
    y: { label: rowLabel, categories: names },
    series: [
      { name: 'run', marks: 'dots', points: dots },
      { name: 'estimate', marks: 'dots', points: centers },
    ],
  };
}

export function renderRunTable(
  metrics: readonly ShownMetric[],
  { names, runs, noun, linkTo }: RunSet,
): Markup {
  const table = renderTable({
    label: 'All runs',
    isSortable: true,
    columns: [
      { title: 'run' },
      { title: 'result' },
      ...metrics.map(({ title }) => ({ title, isNumeric: true })),
    ],
    rows: runs.map(({ variant, pair, directory, values, exit }) => [
      renderLink(`${names[variant]}, ${noun} ${pair}`, linkTo(directory)),
      { content: exitCodeName(toKnownExitCode(exit)), tone: toneOfExit(toKnownExitCode(exit)) },
      ...metrics.map((metric) => metricCell(metric, values[metric.name])),
    ]),
  });
  return runs.length > OPEN_RUN_COUNT_MAX ? renderFolded(`${runs.length} runs`, [table]) : table;
}
