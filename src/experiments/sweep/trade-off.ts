import type { Chart, ChartPoint } from '../../report/browser/chart-data.ts';
import { formatMetricValue } from '../compare/answer.ts';
import type { MetricDefinition } from '../compare/metrics.ts';
import { metricAxis } from '../compare/run-views.ts';
import {
  canDominate,
  type CombinationReport,
  findParetoFront,
  selectParetoMetrics,
} from './sweep-report.ts';
import { listShownMetrics, type SweepResult } from './text.ts';

/** The metrics that are weighed against the deciding one, in order of preference. */
const COUNTERWEIGHTS = ['visibility(p99)', 'staleness(p99)', 'cpu', 'p99', 'p50'] as const;
/** In a plot with more points, only those of the front have labels. */
const LABELLED_POINT_COUNT_MAX = 16;

export interface TradeOff {
  /** The metrics that define the front. The first one is on the horizontal axis. */
  readonly metrics: readonly MetricDefinition[];
  /** The union of the Pareto fronts of all loads. */
  readonly front: ReadonlySet<CombinationReport>;
}

/**
 * With leader faults, returns the front that the text reports list. Otherwise the deciding metric
 * is weighed against the first counterweight that the sweep has measured.
 */
export function findTradeOff(result: SweepResult): TradeOff {
  const shown = listShownMetrics(result).map(({ metric }) => metric);
  const ofFaults = selectParetoMetrics(shown);
  if (ofFaults.some(({ name }) => name === 'leaderless')) {
    return {
      metrics: ofFaults,
      front: new Set(result.combinations.filter(({ isBest }) => isBest)),
    };
  }
  const [deciding, ...rest] = shown;
  const [other] = COUNTERWEIGHTS.flatMap((name) => rest.filter((metric) => metric.name === name));
  if (deciding === undefined || other === undefined) return { metrics: [], front: new Set() };
  const metrics = [deciding, other];
  const costsOf = (one: CombinationReport): readonly (number | null)[] =>
    metrics.map((metric) => {
      const value = estimateOf(result, one, metric);
      return value === null || metric.isLowerBetter ? value : -value;
    });
  const fronts = listContests(result).flatMap(([, rivals]) =>
    findParetoFront(
      rivals.filter(({ disqualified }) => disqualified === null),
      costsOf,
      canDominate,
    ),
  );
  return { metrics, front: new Set(fronts) };
}

/** Returns, for each load, one chart of the first metric against each other metric. */
export function buildTradeOffCharts(
  result: SweepResult,
  { metrics, front }: TradeOff,
): readonly Chart[] {
  const [x, ...others] = metrics;
  if (x === undefined) return [];
  const contests = listContests(result);
  return contests.flatMap(([load, rivals]) =>
    others.map((y): Chart => {
      const plot = (isIncluded: (one: CombinationReport) => boolean): ChartPoint[] =>
        rivals
          .filter(isIncluded)
          .flatMap((one) =>
            plotCombination(
              result,
              one,
              [x, y],
              front.has(one) || rivals.length <= LABELLED_POINT_COUNT_MAX,
            ),
          )
          .toSorted((a, b) => a.x - b.x);
      return {
        title: `${y.title} against ${x.title}${load === '' ? '' : ` with ${load}`}`,
        isWide: contests.length * others.length === 1,
        x: metricAxis(x),
        y: metricAxis(y),
        series: [
          // A line through the projection of a front of three metrics would mean nothing.
          {
            name: 'Pareto front',
            marks: others.length === 1 ? 'line-and-dots' : 'dots',
            points: plot((one) => front.has(one)),
          },
          {
            name: 'dominated',
            marks: 'dots',
            points: plot((one) => !front.has(one) && one.disqualified === null),
          },
          {
            name: 'disqualified',
            marks: 'dots',
            points: plot(({ disqualified }) => disqualified !== null),
          },
        ],
      };
    }),
  );
}

/** Returns `#3`, which identifies a combination in the charts, where its name would not fit. */
export function numberCombination({ combinations }: SweepResult, one: CombinationReport): string {
  return `#${combinations.indexOf(one) + 1}`;
}

function plotCombination(
  result: SweepResult,
  one: CombinationReport,
  axes: readonly MetricDefinition[],
  isLabelled: boolean,
): ChartPoint[] {
  const values = axes.map((metric) => estimateOf(result, one, metric));
  const [x, y] = values;
  if (typeof x !== 'number' || typeof y !== 'number') return [];
  const number = numberCombination(result, one);
  const figures = axes.map(
    (metric, i) => `${metric.title} ${formatMetricValue(metric, values[i])}`,
  );
  return [
    {
      x,
      y,
      description: `${number} ${one.name}: ${figures.join(', ')}`,
      ...(isLabelled && { label: one.disqualified === null ? number : `${number} disqualified` }),
    },
  ];
}

/** Groups the measured combinations by load. A combination without a rival is not called optimal. */
function listContests({
  combinations,
}: SweepResult): readonly (readonly [string, readonly CombinationReport[]])[] {
  const measured = combinations.filter(({ correctness, failed }) => correctness.runs > failed);
  return [...Map.groupBy(measured, ({ load }) => load)].filter(([, rivals]) => rivals.length > 1);
}

function estimateOf(
  { metrics }: SweepResult,
  { estimates }: CombinationReport,
  metric: MetricDefinition,
): number | null {
  return estimates[metrics.indexOf(metric)]?.value ?? null;
}
