import type uPlot from 'uplot';
import { formatTimeSinceStart } from '../../lib/duration.ts';
import { formatSize } from '../../lib/size.ts';
import type { TimeChart } from './axes.ts';
import type { ChartData, LinkTrafficSeries } from './data.ts';
import { createHtmlElement } from './dom.ts';
import { layOutLanes } from './lanes-chart.ts';
import { timeRangeToCanvasX } from './points.ts';
import { readCssColourVariable } from './theme.ts';

/** Draws one lane per link with its bytes per second. */
export function createLinkTrafficChart(charts: ChartData): TimeChart | undefined {
  const { traffic } = charts;
  if (traffic === undefined) return undefined;
  const { links, linksLeftOut } = traffic;
  const rateMax = Math.max(...links.map(({ bytesPerSecond }) => Math.max(...bytesPerSecond)));
  const legend = [
    'a→b: both directions of the connections that a opened to b',
    `full height: ${formatSize(rateMax)}/s, on a square-root scale`,
    'bars are averages, and may overlap the edge of a fault',
    ...(linksLeftOut === 0 ? [] : [`links with less traffic that are not shown: ${linksLeftOut}`]),
  ];
  const names = links.map(({ name }) => name);
  return {
    title: 'Traffic between nodes',
    isFolded: true,
    legend: legend.map((text) => createHtmlElement('span', {}, text)),
    ...layOutLanes(charts, 'link', names, (plot) => drawTraffic(plot, traffic, rateMax)),
    onCursor: (plot) => describeTrafficAtCursor(plot, traffic),
  };
}

/** The square root keeps heartbeats visible beside a snapshot. */
function drawTraffic(plot: uPlot, { widthNs, links }: LinkTrafficSeries, rateMax: number): void {
  const { ctx, bbox } = plot;
  const laneHeight = bbox.height / links.length;
  ctx.fillStyle = readCssColourVariable('leader');
  ctx.beginPath();
  for (const [lane, { bytesPerSecond }] of links.entries()) {
    const bottom = bbox.top + (lane + 0.9) * laneHeight;
    for (const [i, rate] of bytesPerSecond.entries()) {
      const [from, to] = timeRangeToCanvasX(plot, i * widthNs, (i + 1) * widthNs);
      if (rate === 0 || to <= from) continue;
      const height = Math.max(devicePixelRatio, 0.85 * laneHeight * Math.sqrt(rate / rateMax));
      ctx.rect(from, bottom - height, to - from, height);
    }
  }
  ctx.fill();
}

function describeTrafficAtCursor(plot: uPlot, { widthNs, links }: LinkTrafficSeries): string {
  const { left = -1 } = plot.cursor;
  if (left < 0) return '';
  const ns = plot.posToVal(left, 'x') * 1e9;
  const rates = links.flatMap(({ name, bytesPerSecond }) => {
    const rate = bytesPerSecond[Math.floor(ns / widthNs)] ?? 0;
    return rate === 0 ? [] : `${name} ${formatSize(rate)}/s`;
  });
  return `${formatTimeSinceStart(ns)}: ${rates.join(', ') || 'no traffic'}`;
}
