import type uPlot from 'uplot';
import { readCssColourVariable } from './theme.ts';
import { formatDurationTick, logarithmicTicks } from './scale.ts';

const AXIS_FONT = '12px system-ui, sans-serif';
/** All charts use the same left margin, so that their time axes line up. */
const LEFT_MARGIN_PX = 62;
const LABEL_SIZE_PX = 16;

const TIME_TICK_STEPS_SECONDS = [
  ...[-5, -4, -3, -2, -1].flatMap((power) => [1, 2, 5].map((step) => step * 10 ** power)),
  ...[1, 60].flatMap((unit) => [1, 2, 5, 10, 15, 30].map((step) => step * unit)),
  ...[1, 2, 4, 6, 12, 24, 48, 120, 240].map((hours) => hours * 3600),
];

/** One of the stacked charts. Its x axis is the time of the run in seconds. */
export interface TimeChart {
  readonly title: string;
  /** Whether the chart stays hidden until the reader expands it. */
  readonly isFolded?: boolean;
  readonly legend: readonly Node[];
  readonly height: number;
  readonly options: Omit<uPlot.Options, 'width' | 'height'>;
  readonly data: uPlot.AlignedData;
  /** Returns the text to show for the cursor's position. */
  readonly onCursor: (chart: uPlot) => string;
}

/** Formats a tick as `8 s`, or as `1:30 h` for steps of a minute or more. */
function formatTimeTick(seconds: number, step: number): string {
  if (step < 60) return `${Number(seconds.toFixed(5))} s`;
  const minutes = Math.round(seconds / 60);
  return `${Math.floor(minutes / 60)}:${String(minutes % 60).padStart(2, '0')} h`;
}

export function createChartAxes(vertical: uPlot.Axis & { readonly label: string }): uPlot.Axis[] {
  const style = {
    font: AXIS_FONT,
    labelFont: `600 ${AXIS_FONT}`,
    labelSize: LABEL_SIZE_PX,
    stroke: () => readCssColourVariable('faint'),
    grid: { stroke: () => readCssColourVariable('rule'), width: 1 },
    ticks: { stroke: () => readCssColourVariable('rule'), width: 1 },
  };
  const time: uPlot.Axis = {
    ...style,
    label: 'time',
    size: 30,
    space: 60,
    incrs: TIME_TICK_STEPS_SECONDS,
    values: (_, splits, __, ___, step) => splits.map((split) => formatTimeTick(split, step)),
  };
  return [time, { ...style, size: LEFT_MARGIN_PX, ...vertical }];
}

/** Returns the axes of a chart with a logarithmic duration scale. */
export function logarithmicAxes(label: string): uPlot.Axis[] {
  return createChartAxes({
    label,
    splits: (_, __, min, max) => logarithmicTicks(min, max),
    filter: (_, splits) => splits,
    grid: { stroke: () => readCssColourVariable('rule'), width: 1, filter: (_, splits) => splits },
    values: (_, splits) => splits.map((ns) => (ns === null ? '' : formatDurationTick(ns))),
  });
}
