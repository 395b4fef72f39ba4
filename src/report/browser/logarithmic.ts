import type uPlot from 'uplot';
import { axes } from './axes.ts';
import { colour } from './theme.ts';
import { tick } from './time-text.ts';

/** Returns the axes of a chart with a logarithmic duration scale. */
export function logarithmicAxes(): uPlot.Axis[] {
  return axes({
    splits: (_, __, min, max) => splitsOf(min, max),
    filter: (_, splits) => splits,
    grid: { stroke: () => colour('rule'), width: 1, filter: (_, splits) => splits },
    values: (_, splits) => splits.map((ns) => (ns === null ? '' : tick(ns))),
  });
}

/** Returns ticks at powers of ten, plus intermediate ticks if the range is small. */
function splitsOf(min: number, max: number): number[] {
  const first = Math.floor(Math.log10(min));
  const length = Math.floor(Math.log10(max)) - first + 1;
  const steps = max / min > 100 ? [1] : [1, 2, 5];
  return Array.from({ length }, (_, i) => steps.map((step) => step * 10 ** (first + i)))
    .flat()
    .filter((ns) => ns >= min && ns <= max);
}
