import type uPlot from 'uplot';
import { formatDuration, formatTimeSinceStart } from '../../lib/duration.ts';
import type { ChartData, StaleReadPoints } from './data.ts';
import { createHtmlElement } from './dom.ts';
import { logarithmicAxes, type TimeChart } from './axes.ts';
import { addMarkerToPath, markerSymbol } from './marks.ts';
import { drawClipped, nearestPoint } from './points.ts';
import { readCssColourVariable } from './theme.ts';
import { drawThresholdLines, selectThresholds } from './threshold-lines.ts';

const CHART_HEIGHT_PX = 160;

/** Draws the staleness of each stale read over time, with one marker shape per node. */
export function createStaleReadsChart(charts: ChartData): TimeChart | undefined {
  const { staleReads, startNs, endNs } = charts;
  if (staleReads === null) return undefined;
  const { nodes, lateUs, leftOut } = staleReads;
  const thresholds = selectThresholds(charts, 'staleness');
  const [low, high] = [...lateUs, ...thresholds.map(({ limit }) => limit / 1e3)].reduce(
    ([min, max], us) => [Math.min(min, us), Math.max(max, us)],
    [Infinity, 1],
  );
  return {
    title: 'Staleness of reads',
    height: CHART_HEIGHT_PX,
    legend: [
      ...nodes.map((node, i) =>
        createHtmlElement('span', { class: 'stale' }, `${markerSymbol(i)} ${node}`),
      ),
      ...(leftOut === 0
        ? []
        : [createHtmlElement('span', {}, `${leftOut} reads with lower staleness are not drawn`)]),
    ],
    data: [
      [startNs / 1e9, endNs / 1e9],
      [null, null],
    ],
    options: {
      scales: { y: { distr: 3, range: [(Math.max(1, low) * 1e3) / 1.5, high * 1.5e3] } },
      axes: logarithmicAxes('staleness'),
      series: [{}, { points: { show: false } }],
      hooks: {
        drawAxes: [(plot) => drawStaleReads(plot, staleReads)],
        draw: [(plot) => drawThresholdLines(plot, thresholds)],
      },
    },
    onCursor: (plot) => {
      const found = nearestPoint(plot, staleReads.timeUs, lateUs);
      return found === undefined ? '' : describeStalePoint(staleReads, found);
    },
  };
}

function drawStaleReads(plot: uPlot, reads: StaleReadPoints): void {
  const marks = buildStaleMarkerPath(plot, reads);
  drawClipped(plot, () => {
    const { ctx } = plot;
    ctx.globalAlpha = 0.6;
    ctx.fillStyle = readCssColourVariable('fail');
    ctx.fill(marks);
  });
}

function buildStaleMarkerPath(plot: uPlot, { timeUs, lateUs, node }: StaleReadPoints): Path2D {
  const path = new Path2D();
  const r = 3 * devicePixelRatio;
  for (const [i, us] of timeUs.entries()) {
    const x = plot.valToPos(us / 1e6, 'x', true);
    const y = plot.valToPos(Math.max(1, lateUs[i] ?? 1) * 1e3, 'y', true);
    addMarkerToPath(path, node[i] ?? 0, [x, y, r]);
  }
  return path;
}

function describeStalePoint(
  { timeUs, lateUs, node, nodes, line }: StaleReadPoints,
  i: number,
): string {
  const late = formatDuration((lateUs[i] ?? 0) * 1e3);
  const at = formatTimeSinceStart((timeUs[i] ?? 0) * 1e3);
  const who = nodes[node[i] ?? 0] ?? '?';
  return `${late} stale, served by ${who}, invoked at ${at}: line ${line[i]} of history.jsonl`;
}
