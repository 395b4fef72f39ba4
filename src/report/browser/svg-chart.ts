import type { Chart, ChartGuide, ChartPoint, ChartSeries } from './chart-data.ts';
import { createHtmlElement, createSvgElement } from './dom.ts';
import { markerSymbol } from './marks.ts';
import { createScale, formatAxisValue } from './scale.ts';

const PLOT_HEIGHT_PX = 230;
const CATEGORY_HEIGHT_PX = 34;
const MARGINS_PX = { top: 26, right: 28, bottom: 44 } as const;
const LINE_HEIGHT_PX = 13;
const LABEL_LINES_MAX = 6;
/** As in the style sheet. */
const LABEL_FONT = '12px system-ui, sans-serif';
const CHARACTER_WIDTH_PX = 6.8;
const BOLD_CHARACTER_WIDTH_PX = 7.2;
/** The style sheet defines this many series colours. */
const SERIES_COLOUR_COUNT = 8;

/** The plot area, and the conversion of values to pixels. */
interface Frame {
  readonly chart: Chart;
  readonly left: number;
  readonly right: number;
  readonly top: number;
  readonly bottom: number;
  x(value: number): number;
  y(value: number): number;
}

/** Draws the chart that a figure embeds, and redraws it when the width of the figure changes. */
export function drawEmbeddedChart(figure: HTMLElement): void {
  const chart = JSON.parse(figure.dataset['chart'] ?? '') as Chart;
  const keys = chart.series.map(({ name }, i) =>
    createHtmlElement('span', { class: seriesClass(i) }, renderSeriesSymbol(i), name),
  );
  const box = createHtmlElement('div');
  if (keys.length > 1) figure.append(createHtmlElement('p', { class: 'legend' }, ...keys));
  figure.append(box);
  let width = 0;
  const redraw = (): void => {
    if (box.clientWidth === width || box.clientWidth === 0) return;
    width = box.clientWidth;
    box.replaceChildren(drawChart(chart, width, createTextMeter()));
  };
  redraw();
  new ResizeObserver(() => requestAnimationFrame(redraw)).observe(box);
}

function renderSeriesSymbol(index: number): HTMLElement {
  return createHtmlElement('span', { class: 'symbol', 'aria-hidden': 'true' }, markerSymbol(index));
}

function seriesClass(index: number): string {
  return `series-${index % SERIES_COLOUR_COUNT}`;
}

function listAxisValues({ series, guides = [] }: Chart, axis: 'x' | 'y'): number[] {
  const points = series.flatMap((each) => each.points);
  return [
    ...points.flatMap((point) => [point[axis], ...(point[`${axis}Interval`] ?? [])]),
    ...guides.flatMap((guide) => (guide.axis === axis ? [guide.from, guide.to ?? guide.from] : [])),
  ];
}

function drawChart(chart: Chart, width: number, widthOf: TextMeter): SVGElement {
  const rows = chart.y.categories?.length;
  const { top } = MARGINS_PX;
  const yScale = createScale(chart.y, listAxisValues(chart, 'y'), rows ?? 6);
  const fits = (text: string): boolean => widthOf(text) <= 0.4 * width;
  const yTexts = yScale.ticks.map((tick) => wrap(formatAxisValue(chart.y, tick), fits));
  const rowHeight = Math.max(
    CATEGORY_HEIGHT_PX,
    ...yTexts.map(({ length }) => length * LINE_HEIGHT_PX + 8),
  );
  const bottom = top + (rows === undefined ? PLOT_HEIGHT_PX : rows * rowHeight);
  const left = Math.max(4 * CHARACTER_WIDTH_PX, ...yTexts.flat().map(widthOf)) + 10;
  const right = width - MARGINS_PX.right;
  const tickCountMax = Math.max(2, Math.floor((right - left) / 80));
  const xScale = createScale(chart.x, listAxisValues(chart, 'x'), tickCountMax);
  const fromTop = (share: number): number => (rows === undefined ? 1 - share : share);
  const frame: Frame = {
    chart,
    left,
    right,
    top,
    bottom,
    x: (value) => left + xScale.position(value) * (right - left),
    y: (value) => top + fromTop(yScale.position(value)) * (bottom - top),
  };
  // Long categories leave a narrow plot, so its label may extend to the left of it.
  const xLabels = wrap(chart.x.label, (text) => text.length * BOLD_CHARACTER_WIDTH_PX <= width);
  const xLabelCenter = Math.min(
    (left + right) / 2,
    width - (Math.max(...xLabels.map(({ length }) => length)) * BOLD_CHARACTER_WIDTH_PX) / 2,
  );
  const label = `${chart.title}: ${chart.y.label} against ${chart.x.label}`;
  return createSvgElement(
    'svg',
    {
      width,
      height: bottom + MARGINS_PX.bottom + (xLabels.length - 1) * LINE_HEIGHT_PX,
      role: 'group',
      'aria-label': label,
    },
    ...yScale.ticks.flatMap((tick, i) => [
      drawLine([left, frame.y(tick)], [right, frame.y(tick)], 'rule'),
      ...(yTexts[i] ?? []).map((text, line, { length }) =>
        drawText(
          [left - 6, frame.y(tick) + 4 + LINE_HEIGHT_PX * (line - (length - 1) / 2)],
          'tick y end',
          text,
        ),
      ),
    ]),
    ...xScale.ticks.flatMap((tick) => [
      drawLine([frame.x(tick), top], [frame.x(tick), bottom + 4], 'rule'),
      drawText([frame.x(tick), bottom + 18], 'tick x', shorten(formatAxisValue(chart.x, tick), 11)),
    ]),
    drawText([0, 13], 'axis-label y', chart.y.label),
    ...xLabels.map((text, i) =>
      drawText([xLabelCenter, bottom + 38 + i * LINE_HEIGHT_PX], 'axis-label x', text),
    ),
    ...(chart.guides ?? []).flatMap((guide) => drawGuide(guide, frame)),
    ...chart.series.map((series, i) => drawSeries(series, i, frame)),
  );
}

function shorten(text: string, lengthMax: number): string {
  return text.length > lengthMax ? `${text.slice(0, lengthMax - 1)}…` : text;
}

/** Breaks a long label into lines, because the names of categories often differ only at the end. */
function wrap(
  text: string,
  fits: (line: string) => boolean,
  linesLeft = LABEL_LINES_MAX,
): string[] {
  if (fits(text)) return [text];
  let length = 1;
  while (fits(text.slice(0, length + 1))) length++;
  if (linesLeft === 1) return [shorten(text, length - 1)];
  const separator = /^.*[ =._]/.exec(text.slice(0, length))?.[0].length ?? 0;
  const end = separator > length / 3 ? separator : length;
  return [text.slice(0, end).trim(), ...wrap(text.slice(end).trim(), fits, linesLeft - 1)];
}

type TextMeter = (text: string) => number;

/** Digits and capitals are much wider than the average character in some fonts. */
function createTextMeter(): TextMeter {
  const context = document.createElement('canvas').getContext('2d');
  if (context === null) return (text) => text.length * CHARACTER_WIDTH_PX;
  context.font = LABEL_FONT;
  return (text) => context.measureText(text).width;
}

type Pixel = readonly [number, number];

function drawLine([x1, y1]: Pixel, [x2, y2]: Pixel, style: string): SVGElement {
  return createSvgElement('line', { x1, y1, x2, y2, class: style });
}

function drawText([x, y]: Pixel, style: string, text: string): SVGElement {
  return createSvgElement('text', { x, y, class: style }, text);
}

function drawGuide({ axis, from, to, label }: ChartGuide, frame: Frame): SVGElement[] {
  const [a = 0, b = 0] = [from, to ?? from].map(frame[axis]).toSorted((p, q) => p - q);
  if (!Number.isFinite(a + b)) return [];
  const { left, right, top, bottom } = frame;
  const [x, y, x2, y2] = axis === 'x' ? [a, top, b, bottom] : [left, a, right, b];
  const shape =
    to === undefined
      ? drawLine([x, y], [x2, y2], 'guide')
      : createSvgElement('rect', { x, y, width: x2 - x, height: y2 - y, class: 'band' });
  return label === undefined ? [shape] : [shape, drawLabel([x, y + 12], label, frame)];
}

/** Draws a label on the side of the pixel that has more room. */
function drawLabel([x, y]: Pixel, label: string, { left, right }: Frame): SVGElement {
  const isLeftward = x > (left + right) / 2;
  const text = shorten(label, Math.floor((isLeftward ? x : right - x) / CHARACTER_WIDTH_PX));
  return drawText([x + (isLeftward ? -7 : 7), y], isLeftward ? 'note end' : 'note', text);
}

function drawSeries(series: ChartSeries, index: number, frame: Frame): SVGElement {
  const points = series.points.filter(({ x, y }) => Number.isFinite(frame.x(x) + frame.y(y)));
  const path = points.map(({ x, y }) => `${frame.x(x).toFixed(1)},${frame.y(y).toFixed(1)}`);
  const hasDots = series.marks !== 'line' || points.length === 1;
  return createSvgElement(
    'g',
    { class: seriesClass(index) },
    series.marks === 'dots'
      ? undefined
      : createSvgElement(
          'polyline',
          { points: path.join(' ') },
          createSvgElement('title', {}, series.name),
        ),
    ...(hasDots ? points.map((point) => drawPoint(point, series.name, index, frame)) : []),
  );
}

function drawPoint(point: ChartPoint, name: string, index: number, frame: Frame): SVGElement {
  const { xInterval, yInterval, href, label, tone } = point;
  const [x, y] = [frame.x(point.x), frame.y(point.y)];
  const { chart } = frame;
  const description =
    point.description ??
    `${name}: ${formatAxisValue(chart.x, point.x)}, ${formatAxisValue(chart.y, point.y)}`;
  // On a logarithmic axis, an interval that reaches zero ends at the edge of the plot.
  const xOf = (value: number): number => Math.max(frame.left, frame.x(value) || 0);
  const yOf = (value: number): number => Math.min(frame.bottom, frame.y(value) || Infinity);
  return createSvgElement(
    href === undefined ? 'g' : 'a',
    { class: tone, href, 'aria-label': href === undefined ? undefined : description },
    createSvgElement('title', {}, description),
    xInterval && drawLine([xOf(xInterval[0]), y], [xOf(xInterval[1]), y], 'interval'),
    yInterval && drawLine([x, yOf(yInterval[0])], [x, yOf(yInterval[1])], 'interval'),
    createSvgElement('path', {
      d: MARKER_PATHS[index % MARKER_PATHS.length],
      class: 'dot',
      transform: `translate(${x} ${y})`,
    }),
    label === undefined ? undefined : drawLabel([x, y - 7], label, frame),
  );
}

/** The shapes of `markerSymbol`, which distinguish the series without relying on colour. */
const MARKER_PATHS = [
  'M-4 0a4 4 0 1 0 8 0a4 4 0 1 0-8 0',
  'M-3.5-3.5h7v7h-7z',
  'M0-5L5 4H-5z',
  'M0-5.5L5.5 0 0 5.5-5.5 0z',
  'M0 5L5-4H-5z',
  'M-5-1.5h3.5V-5h3v3.5H5v3H1.5V5h-3V1.5H-5z',
] as const;
