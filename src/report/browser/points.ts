import type uPlot from 'uplot';

/** The maximum distance between the cursor and a point, in pixels. */
const HOVER_RADIUS_PX = 12;

export function drawClipped(plot: uPlot, draw: () => void): void {
  const { ctx, bbox } = plot;
  ctx.save();
  ctx.beginPath();
  ctx.rect(bbox.left, bbox.top, bbox.width, bbox.height);
  ctx.clip();
  draw();
  ctx.restore();
}

/** Returns the canvas x coordinates of a time range, limited to the visible part of the plot. */
export function timeRangeToCanvasX(plot: uPlot, startNs: number, endNs: number): [number, number] {
  const { left, width } = plot.bbox;
  const xOf = (ns: number): number => plot.valToPos(ns / 1e9, 'x', true);
  return [Math.max(left, xOf(startNs)), Math.min(left + width, xOf(endNs))];
}

/** Returns the index of the point under the cursor. `heightUs` holds the y values. */
export function nearestPoint(
  plot: uPlot,
  timeUs: readonly number[],
  heightUs: readonly number[],
): number | undefined {
  const { left = -1, top = -1 } = plot.cursor;
  if (left < 0 || top < 0) return undefined;
  let best = HOVER_RADIUS_PX ** 2;
  let found: number | undefined;
  for (const [i, us] of timeUs.entries()) {
    const x = plot.valToPos(us / 1e6, 'x') - left;
    if (Math.abs(x) > HOVER_RADIUS_PX) continue;
    const y = plot.valToPos(Math.max(1, heightUs[i] ?? 1) * 1e3, 'y') - top;
    if (x * x + y * y < best) {
      best = x * x + y * y;
      found = i;
    }
  }
  return found;
}
