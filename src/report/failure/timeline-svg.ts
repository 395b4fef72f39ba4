import { instantsText, labelOf, type Bar, type Instant, type Timeline } from './timeline.ts';
import { printable, shortened } from '../markdown.ts';
import { writeXml, type XmlElement } from '../xml.ts';

const MARGIN = 16;
const LANE_HEIGHT = 44;
const BAR_HEIGHT = 22;
/** The width of one character at 12 px in the widest of the listed fonts. */
const CHARACTER = 7.25;
const GAP_MIN = 34;
const AXIS_HEIGHT = 84;
/** The space that the rotated timestamp of the last event needs. */
const LAST_INSTANT = 66;
const LABEL_MAX = 40;

const COLOURS = {
  text: '#1f2328',
  faint: '#6e7781',
  rule: '#d0d7de',
  strong: '#cfe3fb',
  strongEdge: '#2f6fbf',
  openEdge: '#8c959f',
  culprit: '#ffd8d3',
  culpritEdge: '#cf222e',
  own: '#eaeef2',
} as const;

/**
 * Renders a timeline as self-contained SVG, with one lane per process and one bar per operation. A
 * bar is white if the proof does not need the result, and hatched if the operation never completed.
 * Events are evenly spaced, with their timestamps below.
 */
export function timelineSvg(timeline: Timeline, title: string): string {
  const { lanes, instants } = timeline;
  const titles = Math.max(...lanes.map((lane) => lane.title.length)) * CHARACTER;
  const left = MARGIN + Math.ceil(titles) + 14;
  const places = placesOf(timeline, left);
  const last = places.at(-1) ?? left;
  const openRoom = Math.max(
    0,
    ...lanes.flatMap(({ bars }) =>
      bars
        .filter(({ end }) => end === undefined)
        .map((bar) => (places[bar.begin] ?? left) + widthOf(bar) - last),
    ),
  );
  const right = last + Math.max(24, openRoom);
  const legend = legendOf(lanes.flatMap(({ bars }) => bars));
  const texts = Math.max(title.length, legend.length) * CHARACTER;
  const width = Math.ceil(Math.max(right, last + LAST_INSTANT, MARGIN + texts) + MARGIN);
  const top = MARGIN + 24;
  const bottom = top + lanes.length * LANE_HEIGHT;
  const height = bottom + AXIS_HEIGHT;
  return writeXml({
    name: 'svg',
    attributes: {
      xmlns: 'http://www.w3.org/2000/svg',
      width,
      height,
      viewBox: `0 0 ${width} ${height}`,
      'font-family': 'ui-monospace, SFMono-Regular, Menlo, Consolas, monospace',
      'font-size': 12,
      role: 'img',
    },
    children: [
      { name: 'title', text: printable(title) },
      { name: 'defs', children: [hatch()] },
      rectangle({ x: 0, y: 0, width, height, fill: '#ffffff' }),
      text({ x: MARGIN, y: MARGIN + 10, fill: COLOURS.text, 'font-weight': 600 }, title),
      ...places.map((x) => rule(x, top, bottom)),
      ...lanes.flatMap((lane, i) => {
        const y = top + i * LANE_HEIGHT;
        return [
          text({ x: MARGIN, y: y + 26, fill: COLOURS.faint }, lane.title),
          ...lane.bars.flatMap((bar) => barOf(bar, places, y + 11, right)),
        ];
      }),
      ...axis(instants, places, bottom),
      text({ x: MARGIN, y: height - 10, fill: COLOURS.faint, 'font-size': 11 }, legend),
    ],
  });
}

function legendOf(bars: readonly Bar[]): string {
  const parts = ['events in order, not to scale'];
  if (bars.some(({ isCulprit }) => isCulprit)) parts.push('red: cannot be linearized');
  if (
    bars.some(({ end, operation }) => end !== undefined && operation.isWeak && !operation.isOwn)
  ) {
    parts.push('white: result not needed');
  }
  if (bars.some(({ end }) => end === undefined)) parts.push('dashed: outcome unknown');
  if (bars.some(({ operation }) => operation.isOwn)) parts.push('grey: earlier history');
  return parts.join(' · ');
}

/** Returns the x coordinate of each event, so that every bar fits its label. */
function placesOf({ lanes, instants }: Timeline, left: number): readonly number[] {
  const ending = new Map(lanes.flatMap(({ bars }) => bars).map((bar) => [bar.end, bar]));
  const places: number[] = [];
  for (let place = 0; place < instants.length; place++) {
    const before = places.at(-1);
    const bar = ending.get(place);
    const room = bar === undefined ? 0 : (places[bar.begin] ?? left) + widthOf(bar);
    places.push(Math.max(before === undefined ? left : before + GAP_MIN, room));
  }
  return places;
}

function widthOf(bar: Bar): number {
  return Math.ceil(shown(bar).length * CHARACTER) + 16;
}

function shown(bar: Bar): string {
  return shortened(printable(labelOf(bar)), LABEL_MAX);
}

function barOf(
  bar: Bar,
  places: readonly number[],
  y: number,
  right: number,
): readonly XmlElement[] {
  const x = places[bar.begin] ?? 0;
  const end = bar.end === undefined ? right : (places[bar.end] ?? right);
  const colours = bar.operation.isOwn
    ? { fill: COLOURS.own, stroke: COLOURS.faint }
    : bar.isCulprit
      ? { fill: COLOURS.culprit, stroke: COLOURS.culpritEdge }
      : { fill: bar.operation.isWeak ? '#ffffff' : COLOURS.strong, stroke: COLOURS.strongEdge };
  const open = { fill: 'url(#hatch)', stroke: COLOURS.openEdge, 'stroke-dasharray': '5 4' };
  return [
    rectangle({
      x,
      y,
      width: end - x,
      height: BAR_HEIGHT,
      rx: 4,
      'stroke-width': bar.isCulprit ? 2 : 1,
      ...(bar.end === undefined ? open : colours),
    }),
    text({ x: x + 8, y: y + 15, fill: COLOURS.text }, shown(bar)),
  ];
}

/** Renders the timestamps below their events, rotated so that they do not overlap. */
function axis(
  instants: readonly (Instant | undefined)[],
  places: readonly number[],
  y: number,
): readonly XmlElement[] {
  return instantsText(instants).map((instant, i) => {
    const x = places[i] ?? 0;
    const at = `${x + 4},${y + 12}`;
    return text(
      {
        x: x + 4,
        y: y + 12,
        transform: `rotate(35 ${at})`,
        fill: COLOURS.faint,
        'font-size': 10,
      },
      instant,
    );
  });
}

function hatch(): XmlElement {
  return {
    name: 'pattern',
    attributes: {
      id: 'hatch',
      width: 8,
      height: 8,
      patternUnits: 'userSpaceOnUse',
      patternTransform: 'rotate(45)',
    },
    children: [
      rectangle({ x: 0, y: 0, width: 8, height: 8, fill: '#ffffff' }),
      rectangle({ x: 0, y: 0, width: 2, height: 8, fill: '#e7ebef' }),
    ],
  };
}

function rule(x: number, top: number, bottom: number): XmlElement {
  return {
    name: 'line',
    attributes: { x1: x, y1: top, x2: x, y2: bottom + 4, stroke: COLOURS.rule },
  };
}

function rectangle(attributes: NonNullable<XmlElement['attributes']>): XmlElement {
  return { name: 'rect', attributes };
}

function text(attributes: NonNullable<XmlElement['attributes']>, content: string): XmlElement {
  return { name: 'text', attributes, text: printable(content) };
}
