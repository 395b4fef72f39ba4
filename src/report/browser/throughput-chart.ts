import type uPlot from 'uplot';
import { createChartAxes, type TimeChart } from './axes.ts';
import type { ChartData } from './data.ts';
import { createHtmlElement } from './dom.ts';
import { readCssColourVariable } from './theme.ts';
import { drawThresholdLines, selectThresholds } from './threshold-lines.ts';
import { timeRangeToCanvasX } from './points.ts';

const CHART_HEIGHT_PX = 180;
const OUTAGE_STRIP_HEIGHT_PX = 8;

/** Draws operations per second by outcome, and marks the periods of unavailability. */
export function throughputChart(
  charts: ChartData,
  all: readonly ChartData[],
): TimeChart | undefined {
  const { throughput, unavailable } = charts;
  const { widthNs, first, counts } = throughput;
  if (counts.ok.length < 2) return undefined;
  const perSecond = (some: readonly number[]): number[] =>
    some.map((count) => count / (widthNs / 1e9));
  const limits = all.flatMap((one) => selectThresholds(one, 'throughput'));
  const most = Math.max(...all.map(peakThroughput), ...limits.map(({ limit }) => limit));
  const data = [perSecond(counts.ok), perSecond(counts.fail), perSecond(counts.info)] as const;
  return {
    title: 'Throughput',
    height: CHART_HEIGHT_PX,
    legend: [
      createHtmlElement('span', { class: 'key ok' }, '— ok'),
      createHtmlElement('span', { class: 'key fail' }, '- - failed'),
      createHtmlElement('span', { class: 'key info' }, '··· outcome unknown'),
      ...(unavailable.length === 0
        ? []
        : [createHtmlElement('span', { class: 'key none' }, 'unavailable')]),
    ],
    data: [counts.ok.map((_, i) => ((first + i + 0.5) * widthNs) / 1e9), ...data],
    options: {
      scales: { y: { range: [0, Math.max(1, most * 1.1)] } },
      axes: createChartAxes({
        label: 'operations',
        values: (_, splits) => splits.map((each) => `${each}/s`),
      }),
      series: [
        {},
        { stroke: () => readCssColourVariable('ok'), width: 2, points: { show: false } },
        {
          stroke: () => readCssColourVariable('fail'),
          width: 2,
          dash: [6, 4],
          points: { show: false },
        },
        {
          stroke: () => readCssColourVariable('info'),
          width: 2,
          dash: [2, 3],
          points: { show: false },
        },
      ],
      hooks: {
        draw: [
          (plot) => drawOutageStrips(plot, unavailable),
          (plot) => drawThresholdLines(plot, selectThresholds(charts, 'throughput')),
        ],
      },
    },
    onCursor: (plot) => {
      const i = plot.cursor.idx ?? -1;
      const [ok, fail, info] = data.map((each) => each[i]);
      if (ok === undefined) return '';
      return `${Math.round(ok)} ok/s, ${Math.round(fail ?? 0)} failed/s, ${Math.round(info ?? 0)} unknown/s`;
    },
  };
}

/** Returns the highest rate of any interval, in operations per second. */
function peakThroughput({ throughput: { widthNs, counts } }: ChartData): number {
  const count = Object.values(counts)
    .flat()
    .reduce((a, b) => Math.max(a, b), 0);
  return count / (widthNs / 1e9);
}

function drawOutageStrips(plot: uPlot, unavailable: ChartData['unavailable']): void {
  const { ctx, bbox } = plot;
  const height = OUTAGE_STRIP_HEIGHT_PX * devicePixelRatio;
  ctx.save();
  ctx.fillStyle = readCssColourVariable('none');
  for (const { startNs, endNs } of unavailable) {
    const [from, to] = timeRangeToCanvasX(plot, startNs, endNs);
    if (to > from) ctx.fillRect(from, bbox.top + bbox.height - height, to - from, height);
  }
  ctx.restore();
}
