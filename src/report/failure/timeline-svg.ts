import {
  formatTimestamps,
  formatBarLabel,
  computeEventXPositions,
  type OperationBar,
  type TimestampOrLineLabel,
  type CounterexampleLayout,
} from './timeline.ts';
import { CHARACTER_WIDTH, COLOURS, MARGIN, svgDocument, svgRectangle, svgText } from './svg.ts';
import { sanitizeLine, truncate } from '../markdown.ts';
import { serializeXmlDocument, type XmlElement } from '../xml.ts';

const LANE_HEIGHT = 44;
const BAR_HEIGHT = 22;
const EVENT_GAP_PX_MIN = 34;
const AXIS_HEIGHT = 84;
/** The space that the rotated timestamp of the last event needs. */
const LAST_TIMESTAMP_WIDTH = 66;
const LABEL_LENGTH_MAX = 40;

/**
 * Renders a timeline as self-contained SVG, with one lane per process and one bar per operation. A
 * bar is white if the proof does not need the result, and hatched if the operation never completed.
 * Events are evenly spaced, with their timestamps below.
 */
export function timelineSvg(timeline: CounterexampleLayout, title: string): string {
  const { lanes, timestamps } = timeline;
  const titles = Math.max(...lanes.map((lane) => lane.title.length)) * CHARACTER_WIDTH;
  const left = MARGIN + Math.ceil(titles) + 14;
  const xs = computeEventXPositions(timeline, { left, gap: EVENT_GAP_PX_MIN }, barLabelWidth);
  const last = xs.at(-1) ?? left;
  const bars = lanes.flatMap((lane) => lane.bars);
  const openOverhangs = bars
    .filter(({ end }) => end === undefined)
    .map((bar) => (xs[bar.begin] ?? left) + barLabelWidth(bar) - last);
  const right = last + Math.max(24, ...openOverhangs);
  const legend = formatLegend(bars);
  const texts = Math.max(title.length, legend.length) * CHARACTER_WIDTH;
  const width = Math.ceil(Math.max(right, last + LAST_TIMESTAMP_WIDTH, MARGIN + texts) + MARGIN);
  const top = MARGIN + 24;
  const bottom = top + lanes.length * LANE_HEIGHT;
  const height = bottom + AXIS_HEIGHT;
  return serializeXmlDocument(
    svgDocument({ width, height, title, definitions: [hatchPattern()] }, [
      ...xs.map((x) => ({
        name: 'line',
        attributes: { x1: x, y1: top, x2: x, y2: bottom + 4, stroke: COLOURS.rule },
      })),
      ...lanes.flatMap((lane, i) => {
        const y = top + i * LANE_HEIGHT;
        return [
          svgText({ x: MARGIN, y: y + 26, fill: COLOURS.faint }, lane.title),
          ...lane.bars.flatMap((bar) => renderBar(bar, xs, y + 11, right)),
        ];
      }),
      ...renderTimeAxis(timestamps, xs, bottom),
      svgText({ x: MARGIN, y: height - 10, fill: COLOURS.faint, 'font-size': 11 }, legend),
    ]),
  );
}

function formatLegend(bars: readonly OperationBar[]): string {
  const parts = ['events in order, not to scale'];
  if (bars.some(({ isCulprit }) => isCulprit)) parts.push('red: cannot be linearized');
  const recorded = bars.filter(({ end, operation }) => end !== undefined && !operation.isOwn);
  if (recorded.some(({ operation }) => operation.isWeak)) parts.push('white: result not needed');
  if (bars.some(({ end }) => end === undefined)) parts.push('dashed: outcome unknown');
  if (bars.some(({ operation }) => operation.isOwn)) parts.push('grey: earlier history');
  return parts.join(' · ');
}

function barLabelWidth(bar: OperationBar): number {
  return Math.ceil(barLabel(bar).length * CHARACTER_WIDTH) + 16;
}

function barLabel(bar: OperationBar): string {
  return truncate(sanitizeLine(formatBarLabel(bar)), LABEL_LENGTH_MAX);
}

function renderBar(
  bar: OperationBar,
  xs: readonly number[],
  y: number,
  right: number,
): readonly XmlElement[] {
  const x = xs[bar.begin] ?? 0;
  const end = bar.end === undefined ? right : (xs[bar.end] ?? right);
  const colours = bar.operation.isOwn
    ? { fill: COLOURS.own, stroke: COLOURS.faint }
    : bar.isCulprit
      ? { fill: COLOURS.culprit, stroke: COLOURS.culpritEdge }
      : { fill: bar.operation.isWeak ? '#ffffff' : COLOURS.strong, stroke: COLOURS.strongEdge };
  const open = { fill: 'url(#hatch)', stroke: COLOURS.openEdge, 'stroke-dasharray': '5 4' };
  const shape = { x, y, width: end - x, height: BAR_HEIGHT, rx: 4 };
  const style = {
    'stroke-width': bar.isCulprit ? 2 : 1,
    ...(bar.end === undefined ? open : colours),
  };
  return [
    svgRectangle({ ...shape, ...style }),
    svgText({ x: x + 8, y: y + 15, fill: COLOURS.text }, barLabel(bar)),
  ];
}

/** Renders the timestamps below their events, rotated so that they do not overlap. */
function renderTimeAxis(
  instants: readonly (TimestampOrLineLabel | undefined)[],
  xs: readonly number[],
  y: number,
): readonly XmlElement[] {
  return formatTimestamps(instants).map((instant, i) => {
    const x = xs[i] ?? 0;
    const at = { x: x + 4, y: y + 12 };
    const transform = `rotate(35 ${at.x},${at.y})`;
    return svgText({ ...at, transform, fill: COLOURS.faint, 'font-size': 10 }, instant);
  });
}

function hatchPattern(): XmlElement {
  const size = { width: 8, height: 8, patternUnits: 'userSpaceOnUse' };
  return {
    name: 'pattern',
    attributes: { id: 'hatch', ...size, patternTransform: 'rotate(45)' },
    children: [
      svgRectangle({ x: 0, y: 0, width: 8, height: 8, fill: '#ffffff' }),
      svgRectangle({ x: 0, y: 0, width: 2, height: 8, fill: '#e7ebef' }),
    ],
  };
}
