import type uPlot from 'uplot';
import { colour } from './theme.ts';

const FONT = '12px system-ui, sans-serif';
/** All charts use the same left margin, so that their time axes line up. */
const LEFT = 62;

const STEPS_S = [
  ...[-5, -4, -3, -2, -1].flatMap((power) => [1, 2, 5].map((step) => step * 10 ** power)),
  1,
  2,
  5,
  10,
  15,
  30,
  60,
  120,
  300,
  600,
  900,
  1800,
  ...[1, 2, 4, 6, 12, 24, 48, 120, 240].map((hours) => hours * 3600),
];

/** Formats a tick as `8 s`, or as `1:30 h` for steps of a minute or more. */
function instant(seconds: number, step: number): string {
  if (step < 60) return `${Number(seconds.toFixed(5))} s`;
  const minutes = Math.round(seconds / 60);
  return `${Math.floor(minutes / 60)}:${String(minutes % 60).padStart(2, '0')} h`;
}

/** Returns the shared time axis and the given vertical axis. */
export function axes(beside: uPlot.Axis): uPlot.Axis[] {
  const looks = {
    font: FONT,
    stroke: () => colour('faint'),
    grid: { stroke: () => colour('rule'), width: 1 },
    ticks: { stroke: () => colour('rule'), width: 1 },
  };
  const time: uPlot.Axis = {
    ...looks,
    size: 30,
    space: 60,
    incrs: STEPS_S,
    values: (_, splits, __, ___, step) => splits.map((split) => instant(split, step)),
  };
  return [time, { ...looks, size: LEFT, ...beside }];
}
