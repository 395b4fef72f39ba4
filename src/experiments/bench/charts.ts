import {
  type BenchMeasurements,
  type Estimate,
  estimateOverRepetitions,
  findKneeMeasurement,
  groupMeasurements,
  type MeasurementGroup,
} from '../../analysis/statistics/bench-summary.ts';
import { LatencyHistogram } from '../../analysis/statistics/latency.ts';
import type { LoadMeasurement } from '../../analysis/statistics/load-measurement.ts';
import type { LoadSeriesStep } from '../../analysis/statistics/load-series.ts';
import {
  ANY_OPERATION_WILDCARD,
  type Metric,
  parseThreshold,
} from '../../analysis/thresholds/threshold.ts';
import { formatDuration } from '../../lib/duration.ts';
import { plural } from '../../lib/text.ts';
import type { StoredBenchmark } from '../../report/bench.ts';
import type {
  Chart,
  ChartAxis,
  ChartGuide,
  ChartPoint,
  ChartSeries,
} from '../../report/browser/chart-data.ts';
import { LATENCY_QUANTILES, type Quantile } from './load/knee.ts';

/** More lines would repeat their colours. */
const SERIES_COUNT_MAX = 8;
const THROUGHPUT_AXIS: ChartAxis = { label: 'operations/s', includes: [0] };
const LATENCY_AXIS = { unit: 'nanoseconds', isLogarithmic: true } as const;

export function buildThroughputCharts(bench: StoredBenchmark): readonly Chart[] {
  const groups = groupMeasurements(bench);
  const series = groupByOperation(groups).map(([name, loads]): ChartSeries => ({
    name,
    marks: 'line-and-dots',
    points: plotAgainstConnections(loads, ({ perSecond }) => perSecond, formatRate),
  }));
  const points = series.flatMap((one) => one.points);
  const highest = Math.max(...points.map(({ y }) => y));
  // On a linear axis, one wide interval would flatten all lines.
  const isLogarithmic = points.some(({ yInterval }) => (yInterval?.[1] ?? 0) > 2 * highest);
  const meaning =
    bench.knees.length > 0
      ? 'The highest rate that met the latency bound'
      : 'Successful operations';
  const note = `${meaning}${isLogarithmic ? ', on a logarithmic scale' : ''}.`;
  const axes = { x: connectionsAxis(groups), y: { ...THROUGHPUT_AXIS, isLogarithmic } };
  const guides = drawThresholds(bench, isRate);
  return [{ title: 'Throughput against connections', note, isWide: true, ...axes, series, guides }];
}

/** Returns a chart for the median and one for the tail: p99, or the quantile of the knee's bound. */
export function buildLatencyCharts(bench: StoredBenchmark): readonly Chart[] {
  const { figures, knees } = bench;
  const isSearch = knees.length > 0;
  // Without the knees, each rate of a search is a load of its own.
  const loads = groupMeasurements({ figures, knees: [] }).toSorted(
    (a, b) => a.connections - b.connections || requestedRateOf(a) - requestedRateOf(b),
  );
  const lines = Map.groupBy(loads, (one) => (isSearch ? nameSearch(one) : one.operation));
  const bound = knees[0] && parseBound(knees[0].bound);
  const tail = bound === undefined || bound.quantile === 'p50' ? 'p99' : bound.quantile;
  const ofKnee = knees.some(({ repetition = 1 }) => repetition > 1)
    ? ' The marked knee is that of the median repetition.'
    : '';
  return [tail, 'p50' as const].map((quantile) => ({
    title: `${quantile} latency against throughput`,
    note: isSearch
      ? `One point for each requested rate.${ofKnee}`
      : 'One point for each number of connections.',
    x: THROUGHPUT_AXIS,
    y: { ...LATENCY_AXIS, label: `${quantile} latency` },
    guides: [
      ...(bound?.quantile === quantile
        ? [{ axis: 'y', from: bound.limitNs, label: bound.text } as const]
        : []),
      ...drawThresholds(bench, isLatency(quantile)),
    ],
    series: Array.from(lines, ([name, line]): ChartSeries => {
      const kept = knees.flatMap((knee) => {
        const found = findKneeMeasurement(figures, knee, knee.keptPerSecond);
        return nameSearch(found ?? knee) === name ? (knee.keptPerSecond ?? []) : [];
      });
      const knee = kept.toSorted((a, b) => a - b)[Math.floor((kept.length - 1) / 2)];
      return {
        name,
        marks: 'line-and-dots',
        points: line.flatMap((load) => plotLatency(load, quantile, knee)),
      };
    }),
  }));
}

function plotLatency(
  load: MeasurementGroup,
  quantile: Quantile,
  kneePerSecond: number | undefined,
): readonly ChartPoint[] {
  const x = estimateOverRepetitions(load, ({ perSecond }) => perSecond);
  const y = estimateOverRepetitions(load, ({ latency }) => latency[`${quantile}Ns`]);
  if (x === null || y === null) return [];
  const yInterval = intervalOf(y);
  return [
    {
      x: x.value,
      y: y.value,

      ...(yInterval && { yInterval }),
      ...(requestedRateOf(load) === kneePerSecond && {
        label: `knee: ${kneePerSecond}/s`,
        tone: 'good',
      }),
      description: `${load.name}: ${formatRate(x.value)}, ${quantile} ${formatDuration(y.value)}`,
    },
  ];
}

/** Returns a line for each threshold on the charted metric, of one operation or of any. */
function drawThresholds(
  { thresholds = [], figures }: StoredBenchmark,
  isCharted: (metric: Metric) => boolean,
  operation?: string,
): readonly ChartGuide[] {
  const operations = figures.map((one) => one.operation);
  return thresholds.flatMap(({ text, limit, kept }) => {
    const parsed = parseThreshold(text, operations);
    const metric = parsed.ok ? parsed.threshold.metric : undefined;
    if (metric === undefined || !('f' in metric) || !isCharted(metric)) return [];
    if (operation !== undefined && ![operation, ANY_OPERATION_WILDCARD].includes(metric.f))
      return [];
    return [{ axis: 'y', from: limit, label: kept ? text : `${text} (broken)` } as const];
  });
}

function isRate({ type }: Metric): boolean {
  return type === 'rate';
}

/** Without a quantile, the test accepts every statistic of the latency. */
function isLatency(quantile?: Quantile): (metric: Metric) => boolean {
  return (metric) =>
    metric.type === 'latency' && (quantile ?? metric.statistic) === metric.statistic;
}

function parseBound(
  text: string,
): { readonly text: string; readonly quantile: Quantile; readonly limitNs: number } | undefined {
  const parsed = parseThreshold(text, []);
  if (!parsed.ok) return undefined;
  const { metric, limit } = parsed.threshold;
  const quantile = LATENCY_QUANTILES.find(
    (one) => metric.type === 'latency' && metric.statistic === one,
  );
  return quantile && { text, quantile, limitNs: limit };
}

/** Returns one chart for each operation. A line has the latencies of all repetitions of a load. */
export function buildSpectrumCharts(bench: StoredBenchmark): readonly Chart[] {
  return groupByOperation(groupMeasurements(bench)).map(([operation, loads]) => ({
    title: `Percentile spectrum: ${operation}`,
    ...describeSelection(loads, bench, []),
    x: {
      label: 'percentile',
      unit: 'percentile',
      isLogarithmic: true,
      ticks: [1, 2, 10, 100, 1e3, 1e4, 1e5, 1e6],
    },
    y: { ...LATENCY_AXIS, label: 'latency' },
    guides: drawThresholds(bench, isLatency(), operation),
    series: drawLines(loads, (measurements) => {
      const merged = new LatencyHistogram();
      for (const { histogram } of measurements) merged.merge(LatencyHistogram.decode(histogram));
      // The axis has no place for 100 %. The maximum is the quantile of the last operation.
      return merged.spectrum().map(({ fraction, latencyNs }) => ({
        x: fraction === 1 ? merged.count : Number((1 / (1 - fraction)).toPrecision(4)),
        y: latencyNs,
      }));
    }),
  }));
}

/** Returns the throughput and the p99 latency of each operation over time. */
export function buildTimeSeriesCharts(bench: StoredBenchmark): readonly Chart[] {
  return groupByOperation(groupMeasurements(bench)).flatMap(([operation, loads]) => {
    const isRepeated = loads.some(({ repetitions }) => repetitions.length > 1);
    const shared = {
      ...describeSelection(loads, bench, isRepeated ? ['The last repetition.'] : []),
      x: { label: 'seconds since the start of the measurement', includes: [0] },
    };
    const plot = (valueOf: (step: LoadSeriesStep) => number): readonly ChartSeries[] =>
      drawLines(loads, (measurements) =>
        (measurements.at(-1)?.series?.steps ?? [])
          .filter(({ durationMs }) => durationMs > 0)
          .map((step) => ({
            x: Math.round(step.atMs + step.durationMs / 2) / 1000,
            y: valueOf(step),
          })),
      );
    return [
      {
        ...shared,
        title: `Throughput over time: ${operation}`,
        y: THROUGHPUT_AXIS,
        guides: drawThresholds(bench, isRate, operation),
        series: plot(({ succeeded, durationMs }) => Math.round((1000 * succeeded) / durationMs)),
      },
      {
        ...shared,
        title: `p99 latency over time: ${operation}`,
        y: { ...LATENCY_AXIS, label: 'p99 latency' },
        guides: drawThresholds(bench, isLatency('p99'), operation),
        series: plot(({ p99Ns }) => p99Ns),
      },
    ];
  });
}

/** The leader may be another node in each repetition, so the lines do not follow single nodes. */
export function buildCpuCharts(bench: BenchMeasurements): readonly Chart[] {
  const coresOf = ({ nodes }: LoadMeasurement): number[] =>
    Object.values(nodes).map(({ cores }) => cores);
  const consumers: Readonly<Record<string, (one: LoadMeasurement) => number>> = {
    'all nodes': (one) => coresOf(one).reduce((sum, cores) => sum + cores, 0),
    'busiest node': (one) => (coresOf(one).length > 1 ? Math.max(...coresOf(one)) : 0),
    'load generator': ({ generator }) => generator.cores,
    'other programs': ({ othersCores }) => othersCores ?? 0,
  };
  return groupByOperation(groupMeasurements(bench)).map(([operation, loads]) => {
    const series = Object.entries(consumers)
      .map(([name, valueOf]): ChartSeries => ({
        name,
        marks: 'line-and-dots',
        // The intervals of four lines would overlap, and may exceed the cores of the machine.
        points: plotAgainstConnections(
          loads,
          valueOf,
          (cores) => `${name} ${cores.toFixed(2)} cores`,
        ).map(omitInterval),
      }))
      .filter(({ points }) => points.length > 0);
    // A single series has no legend.
    const label = series.length === 1 ? `cores used by ${series[0]?.name}` : 'cores';
    return {
      title: `CPU: ${operation}`,
      x: connectionsAxis(loads),
      y: { label, includes: [0] },
      series,
    };
  });
}

function groupByOperation(
  groups: readonly MeasurementGroup[],
): readonly (readonly [string, readonly MeasurementGroup[]])[] {
  return Array.from(
    Map.groupBy(groups, ({ operation }) => operation),
    ([operation, loads]) => [operation, loads.toSorted((a, b) => a.connections - b.connections)],
  );
}

function connectionsAxis(loads: readonly MeasurementGroup[]): ChartAxis {
  const ticks = [...new Set(loads.map(({ connections }) => connections))].toSorted((a, b) => a - b);
  return { label: 'connections', isLogarithmic: true, ticks };
}

function plotAgainstConnections(
  loads: readonly MeasurementGroup[],
  valueOf: (one: LoadMeasurement) => number,
  format: (value: number) => string,
): readonly ChartPoint[] {
  return loads.flatMap((load) => {
    const estimate = estimateOverRepetitions(load, valueOf);
    if (estimate === null) return [];
    const yInterval = intervalOf(estimate);
    const description = `${load.name}: ${format(estimate.value)}`;
    return [
      { x: load.connections, y: estimate.value, ...(yInterval && { yInterval }), description },
    ];
  });
}

/** Draws a line for each load, or for an even selection that includes the first and the last. */
function drawLines(
  loads: readonly MeasurementGroup[],
  plot: (measurements: readonly LoadMeasurement[]) => readonly ChartPoint[],
): readonly ChartSeries[] {
  const stride = Math.max(1, (loads.length - 1) / (SERIES_COUNT_MAX - 1));
  const chosen = new Set(
    Array.from({ length: SERIES_COUNT_MAX }, (_, i) => Math.round(i * stride)),
  );
  return loads
    .filter((_, i) => chosen.has(i))
    .map(({ connections, repetitions }) => ({
      name: plural(connections, 'connection'),
      marks: 'line',
      points: plot(repetitions.filter((one) => one !== undefined)),
    }));
}

function describeSelection(
  loads: readonly MeasurementGroup[],
  { knees }: BenchMeasurements,
  more: readonly string[],
): Pick<Chart, 'note'> {
  const [only] = loads.length === 1 ? loads : [];
  const sentences = [
    ...(only === undefined ? [] : [`${plural(only.connections, 'connection')}.`]),
    ...(loads.length > SERIES_COUNT_MAX ? [`${SERIES_COUNT_MAX} of ${loads.length} loads.`] : []),
    ...(knees.length > 0 ? ['Measured at the knee.'] : []),
    ...more,
  ];
  return sentences.length === 0 ? {} : { note: sentences.join(' ') };
}

function nameSearch({
  operation,
  connections,
}: Pick<MeasurementGroup, 'operation' | 'connections'>): string {
  return `${operation}, connections ${connections}`;
}

function requestedRateOf({ repetitions }: MeasurementGroup): number {
  return repetitions[0]?.askedPerSecond ?? 0;
}

function intervalOf({ low, high }: Estimate): readonly [number, number] | undefined {
  return low === null || high === null ? undefined : [low, high];
}

function formatRate(perSecond: number): string {
  return `${perSecond.toFixed(0)}/s`;
}

function omitInterval(point: ChartPoint): ChartPoint {
  const { yInterval: _, ...rest } = point;
  return rest;
}
