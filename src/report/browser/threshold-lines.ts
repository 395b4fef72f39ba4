import type uPlot from 'uplot';
import type { ChartData, ThresholdLine } from './data.ts';
import { drawClipped } from './points.ts';
import { readCssColourVariable } from './theme.ts';

export function selectThresholds(
  { thresholds }: ChartData,
  chart: ThresholdLine['chart'],
): readonly ThresholdLine[] {
  return thresholds.filter((line) => line.chart === chart);
}

/** Draws each threshold as a labelled line across the chart. */
export function drawThresholdLines(plot: uPlot, lines: readonly ThresholdLine[]): void {
  const { ctx, bbox } = plot;
  const px = devicePixelRatio;
  drawClipped(plot, () => {
    ctx.font = `600 ${12 * px}px system-ui, sans-serif`;
    ctx.textAlign = 'right';
    ctx.textBaseline = 'middle';
    // The labels stand side by side, because two limits may be close together.
    let right = bbox.left + bbox.width - 6 * px;
    for (const { limit, text, kept } of lines) {
      const y = plot.valToPos(limit, 'y', true);
      const label = kept ? text : `${text} (broken)`;
      const labelY = y + (y - bbox.top < 18 * px ? 10 : -9) * px;
      ctx.fillStyle = readCssColourVariable(kept ? 'text' : 'bad');
      ctx.fillRect(bbox.left, y - px / 2, bbox.width, px);
      ctx.strokeStyle = readCssColourVariable('page');
      ctx.lineWidth = 3 * px;
      ctx.setLineDash([]);
      ctx.strokeText(label, right, labelY);
      ctx.fillText(label, right, labelY);
      right -= ctx.measureText(label).width + 16 * px;
    }
  });
}
