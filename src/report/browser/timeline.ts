import type { ChartData, TimelineOperation, ViolationTimelineData } from './data.ts';
import { createHtmlElement, createSvgElement } from './dom.ts';
import { drawNodeLanes } from './timeline-nodes.ts';
import { layoutTimeline, type TimelineBar, type TimelineLayout } from './timeline-layout.ts';

export function laneLabelsWidth({ operations }: ViolationTimelineData): number {
  return Math.min(130, Math.max(...operations.map(({ client }) => client.length)) * 6.6 + 14);
}

export interface TimelineOptions {
  readonly violation: ViolationTimelineData;
  /** The roles and log lines of the nodes. */
  readonly charts: ChartData | null;
  /** The pixels between two events. */
  readonly step: number;
  /** The minimum width, in pixels. */
  readonly availableWidth: number;
  readonly selected: number | undefined;
  readonly onSelect: (operation: TimelineOperation) => void;
}

/** Draws the operations around a violation, with one lane per client and node, and fixed lane labels. */
export function drawTimeline(parts: TimelineOptions): HTMLElement {
  const { violation, step, availableWidth, selected, onSelect } = parts;
  const layout = layoutTimeline(violation, step);
  const { bars } = layout;
  const width = Math.max(layout.width, availableWidth);
  const nodes = drawNodeLanes(layout, parts.charts, width);
  const { height } = nodes;
  const lanes = [...layout.lanes, ...nodes.lanes];
  const inTime = bars.toSorted((a, b) => a.operation.begin - b.operation.begin);
  const chosen = inTime.find(({ operation }) => operation.line === selected) ?? inTime[0];
  const groups = new Map(inTime.map((bar) => [bar, drawOperationBar(bar, bar === chosen)]));
  const sizeOf = (px: number) => ({ width: px, height, viewBox: `0 0 ${px} ${height}` });
  const hint = 'Operations; use the arrow keys to move between them';
  const drawing = createSvgElement(
    'svg',
    { ...sizeOf(width), role: 'group', 'aria-label': hint },
    hatchPattern(),
    ...layout.faults.flatMap((fault, i) =>
      drawFaultBand(
        fault,
        layout.height,
        layout.faults.slice(i + 1).find(({ x }) => x > fault.x)?.x ?? width,
      ),
    ),
    ...lanes.map(({ y }) =>
      createSvgElement('line', { x1: 0, x2: width, y1: y, y2: y, class: 'rule' }),
    ),
    ...nodes.shapes,
    ...groups.values(),
  );
  for (const [i, bar] of inTime.entries()) {
    const group = groups.get(bar);
    group?.addEventListener('click', () => onSelect(bar.operation));
    group?.addEventListener('keydown', (event) => {
      const to = { ArrowRight: i + 1, ArrowLeft: i - 1, Home: 0, End: inTime.length - 1 }[
        event.key
      ];
      const next = to === undefined ? undefined : inTime[to];
      const isChosen = event.key === 'Enter' || event.key === ' ';
      if (next === undefined && !isChosen) return;
      event.preventDefault();
      onSelect((next ?? bar).operation);
    });
  }
  const names = lanes.map(({ name, y, height: high }) => {
    const style = high > 20 ? 'lane' : 'lane faint';
    return createSvgElement('text', { x: 0, y: y + Math.min(18, high - 4), class: style }, name);
  });
  const sideWidth = laneLabelsWidth(violation);
  const side = createSvgElement(
    'svg',
    { ...sizeOf(sideWidth), 'aria-hidden': 'true', class: 'lanes' },
    ...names,
  );
  const scroll = createHtmlElement('div', { class: 'scroll' }, drawing);
  // The print style sheet scales both parts to the page by these shares.
  side.style.setProperty('--share', String(sideWidth));
  scroll.style.setProperty('--share', String(width));
  return createHtmlElement('div', { class: 'timeline' }, side, scroll);
}

function drawOperationBar(bar: TimelineBar, isChosen: boolean): SVGGElement {
  const { operation, x, y, width, height, label, caption, place, isCulprit, isKeyOperation } = bar;
  const { outcome, text, client, line, isWeak } = operation;
  const kind = isCulprit ? 'culprit' : isWeak ? 'unneeded' : isKeyOperation ? 'proof' : 'other';
  const others = `${place === undefined ? '' : ' placed'}${isChosen ? ' chosen' : ''}`;
  const about = `${text}, ${client} on ${caption}, ${isCulprit ? 'observes the violation' : outcome}`;
  const number =
    place === undefined ? undefined : createSvgElement('tspan', { class: 'place' }, `${place} `);
  const [left, bottom] = isKeyOperation ? [6, 7] : [4, 4];
  return createSvgElement(
    'g',
    {
      class: `${kind} ${outcome}${others}`,
      tabindex: isChosen ? 0 : -1,
      role: 'button',
      'data-line': line,
    },
    createSvgElement('title', {}, about),
    createSvgElement('rect', { x, y, width, height, rx: 3 }),
    createSvgElement('text', { x: x + left, y: y + height - bottom }, number, label),
    isKeyOperation
      ? createSvgElement('text', { x: x + 6, y: y + 35, class: 'below' }, caption)
      : undefined,
  );
}

/** @param nextX - the start of the next band, at which the label is cut off */
function drawFaultBand(
  { name, victims, x, width }: TimelineLayout['faults'][number],
  height: number,
  nextX: number,
): readonly SVGElement[] {
  if (width <= 0) return [];
  const on = victims.length === 0 ? '' : ` on ${victims.join(', ')}`;
  return [
    createSvgElement('rect', { x, y: 0, width, height, class: 'fault' }),
    createSvgElement(
      'svg',
      { x, width: Math.max(0, nextX - x - 2), height: 20 },
      createSvgElement('title', {}, `${name}${on}`),
      createSvgElement('text', { x: 6, y: 14, class: 'fault-name' }, `${name}${on}`),
    ),
  ];
}

/** Returns the hatch pattern for operations with unknown outcome. */
function hatchPattern(): SVGElement {
  const line = createSvgElement('rect', { width: 2, height: 8, class: 'hatch' });
  const size = { width: 8, height: 8, patternUnits: 'userSpaceOnUse' };
  const pattern = createSvgElement(
    'pattern',
    { id: 'hatch', ...size, patternTransform: 'rotate(45)' },
    line,
  );
  return createSvgElement('defs', {}, pattern);
}
