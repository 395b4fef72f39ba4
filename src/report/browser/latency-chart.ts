import type uPlot from 'uplot';
import { formatDuration, formatTimeSinceStart } from '../../lib/duration.ts';
import {
  type ChartData,
  type LatencyDensityGrid,
  OPERATION_OUTCOMES,
  type LatencyPoints,
} from './data.ts';
import { createHtmlElement } from './dom.ts';
import { logarithmicAxes, type TimeChart } from './axes.ts';
import { addMarkerToPath, markerSymbol } from './marks.ts';
import { drawClipped, nearestPoint } from './points.ts';
import { readCssColourVariable } from './theme.ts';
import { drawThresholdLines, selectThresholds } from './threshold-lines.ts';

const CHART_HEIGHT_PX = 300;
const OUTCOME_LABELS = { ok: 'ok', fail: 'failed', info: 'outcome unknown' } as const;

/** Draws latency over time on a logarithmic axis, as points or a density, with quantiles. */
export function latencyChart(charts: ChartData, all: readonly ChartData[]): TimeChart | undefined {
  const { functions, points, density, quantiles } = charts;
  if (functions.length === 0) return undefined;
  const shapes =
    points === null
      ? []
      : functions.map((f, i) => createHtmlElement('span', {}, `${markerSymbol(i)} ${f}`));
  return {
    title: 'Latency',
    height: CHART_HEIGHT_PX,
    legend: [
      ...OPERATION_OUTCOMES.map((outcome) =>
        createHtmlElement('span', { class: `key ${outcome}` }, OUTCOME_LABELS[outcome]),
      ),
      ...shapes,
      ...(density === null
        ? []
        : [createHtmlElement('span', {}, 'darker cells contain more operations')]),
      ...(quantiles === null
        ? []
        : [
            createHtmlElement('span', { class: 'line' }, '— p50'),
            createHtmlElement('span', {}, '- - p99 of ok'),
          ]),
    ],
    data: [
      (quantiles?.timeNs ?? [charts.startNs, charts.endNs]).map((ns) => ns / 1e9),
      [...(quantiles?.p50Ns ?? [null, null])],
      [...(quantiles?.p99Ns ?? [null, null])],
    ],
    options: {
      scales: { y: { distr: 3, range: latencyAxisRange(all) } },
      axes: logarithmicAxes('latency'),
      series: [
        {},
        { stroke: () => readCssColourVariable('text'), width: 2, points: { show: false } },
        {
          stroke: () => readCssColourVariable('text'),
          width: 1.5,
          dash: [6, 4],
          points: { show: false },
        },
      ],
      hooks: {
        drawAxes: [
          (plot) => {
            if (points !== null) drawLatencyPoints(plot, points);
            if (density !== null) drawLatencyHeatmap(plot, density);
          },
        ],
        draw: [(plot) => drawThresholdLines(plot, selectThresholds(charts, 'latency'))],
      },
    },
    onCursor: (plot) =>
      points === null
        ? describeCursorQuantiles(plot, quantiles)
        : describeNearestPoint(plot, points, functions),
  };
}

/** Returns a latency range that covers all runs, with a margin. */
function latencyAxisRange(all: readonly ChartData[]): [number, number] {
  let low = Infinity;
  let high = 0;
  const take = (ns: number): void => {
    low = Math.min(low, ns);
    high = Math.max(high, ns);
  };
  for (const { points, density } of all) {
    for (const us of points?.latencyUs ?? []) take(Math.max(1, us) * 1e3);
    for (const row of density?.row ?? []) take(1e3 * 10 ** (row / (density?.rowsPerDecade ?? 1)));
  }
  if (high === 0) return [1e5, 1e9];
  for (const { limit } of all.flatMap((one) => selectThresholds(one, 'latency'))) take(limit);
  return [low / 1.3, high * 1.5];
}

function drawLatencyPoints(plot: uPlot, { timeUs, latencyUs, kind }: LatencyPoints): void {
  const r = (timeUs.length > 5_000 ? 1.6 : 2.4) * devicePixelRatio;
  const paths = new Map<number, Path2D>();
  for (const [i, us] of timeUs.entries()) {
    const x = plot.valToPos(us / 1e6, 'x', true);
    const y = plot.valToPos(Math.max(1, latencyUs[i] ?? 1) * 1e3, 'y', true);
    const of = kind[i] ?? 0;
    const path = paths.get(of) ?? new Path2D();
    paths.set(of, path);
    const outcome = of % OPERATION_OUTCOMES.length;
    addMarkerToPath(path, Math.floor(of / OPERATION_OUTCOMES.length), [
      x,
      y,
      outcome === 0 ? r : r * 1.4,
    ]);
  }
  drawClipped(plot, () => {
    const { ctx } = plot;
    // Failed operations are drawn on top of successful ones.
    for (const [of, path] of [...paths].toSorted(([a], [b]) => (a % 3) - (b % 3))) {
      ctx.globalAlpha = of % OPERATION_OUTCOMES.length === 0 ? 0.5 : 0.9;
      ctx.fillStyle = readCssColourVariable(
        OPERATION_OUTCOMES[of % OPERATION_OUTCOMES.length] ?? 'ok',
      );
      ctx.fill(path);
    }
  });
}

function drawLatencyHeatmap(plot: uPlot, density: LatencyDensityGrid): void {
  const { widthNs, rowsPerDecade, time, row, kind, count } = density;
  const most = Math.log1p(count.reduce((a, b) => Math.max(a, b), 1));
  const latencyNs = (of: number): number => 1e3 * 10 ** (of / rowsPerDecade);
  drawClipped(plot, () => {
    const { ctx } = plot;
    for (const [outcome, name] of OPERATION_OUTCOMES.entries()) {
      ctx.fillStyle = readCssColourVariable(name);
      for (const [i, at] of time.entries()) {
        if ((kind[i] ?? 0) % OPERATION_OUTCOMES.length !== outcome) continue;
        const x = plot.valToPos((at * widthNs) / 1e9, 'x', true);
        const end = plot.valToPos(((at + 1) * widthNs) / 1e9, 'x', true);
        const low = plot.valToPos(latencyNs(row[i] ?? 0), 'y', true);
        const high = plot.valToPos(latencyNs((row[i] ?? 0) + 1), 'y', true);
        ctx.globalAlpha = 0.12 + 0.75 * (Math.log1p(count[i] ?? 0) / most);
        // Failed operations are drawn as a thin line, so that the successful ones stay visible.
        const height = outcome === 0 ? low - high : (low - high) / 2.5;
        ctx.fillRect(x, high, Math.max(1, end - x), height);
      }
    }
  });
}

function describeCursorQuantiles(plot: uPlot, all: ChartData['quantiles']): string {
  const i = plot.cursor.idx ?? -1;
  const [p50, p99] = [all?.p50Ns[i], all?.p99Ns[i]];
  if (typeof p50 !== 'number' || typeof p99 !== 'number') return '';
  return `${formatTimeSinceStart(all?.timeNs[i] ?? 0, 0)}: p50 ${formatDuration(p50)}, p99 ${formatDuration(p99)}`;
}

function describeNearestPoint(
  plot: uPlot,
  points: LatencyPoints,
  functions: readonly string[],
): string {
  const found = nearestPoint(plot, points.timeUs, points.latencyUs);
  if (found === undefined) return '';
  const kind = points.kind[found] ?? 0;
  const f = functions[Math.floor(kind / OPERATION_OUTCOMES.length)] ?? '?';
  const outcome = OUTCOME_LABELS[OPERATION_OUTCOMES[kind % OPERATION_OUTCOMES.length] ?? 'ok'];
  const took = formatDuration((points.latencyUs[found] ?? 0) * 1e3);
  const at = formatTimeSinceStart((points.timeUs[found] ?? 0) * 1e3);
  return `${f}, ${outcome}, ${took}, completed at ${at}: line ${points.line[found]} of history.jsonl`;
}
