import type { TimelineNodes, TimelineOperation, ViolationTimelineData } from './data.ts';
import { createHtmlElement, createSvgElement } from './dom.ts';
import { drawNodeLanes } from './timeline-nodes.ts';
import { isChange, type TimelineBar, type TimelineLayout } from './timeline-layout.ts';

export function laneLabelsWidth({ operations }: ViolationTimelineData): number {
  return Math.min(130, Math.max(...operations.map(({ client }) => client.length)) * 6.6 + 14);
}

export interface TimelineOptions {
  readonly violation: ViolationTimelineData;
  readonly layout: TimelineLayout;
  readonly nodes: TimelineNodes;
  /** The minimum width, in pixels. */
  readonly availableWidth: number;
  readonly selected: TimelineOperation | undefined;
  readonly onSelect: (operation: TimelineOperation) => void;
}

/** Draws the operations around a violation, with one lane per client and node, and fixed lane labels. */
export function drawTimeline(parts: TimelineOptions): HTMLElement {
  const { violation, layout, availableWidth, selected, onSelect } = parts;
  const { bars } = layout;
  const width = Math.max(layout.width, availableWidth);
  const nodes = drawNodeLanes(layout, parts.nodes, width);
  const { height } = nodes;
  const lanes = [...layout.lanes, ...nodes.lanes];
  const inTime = bars.toSorted((a, b) => a.operation.begin - b.operation.begin);
  const chosen = inTime.find(({ operation }) => operation === selected) ?? inTime[0];
  const groups = new Map(inTime.map((bar) => [bar, drawOperationBar(bar, bar === chosen)]));
  const sizeOf = (px: number) => ({ width: px, height, viewBox: `0 0 ${px} ${height}` });
  const hint = 'Operations; left and right arrows move in time, up and down arrows along the order';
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
    ...drawOrderLine(layout),
    ...groups.values(),
    ...layout.order.map(({ bar, x }) =>
      createSvgElement('circle', { cx: x, cy: bar.y - 1, r: 2.5, class: 'order-point' }),
    ),
  );
  // The order continues with the operations that the check has tried after it.
  const inOrder = [
    ...layout.order.map(({ bar }) => bar),
    ...inTime.filter(({ operation }) => operation.place === undefined && operation.step),
  ];
  for (const [i, bar] of inTime.entries()) {
    const group = groups.get(bar);
    group?.addEventListener('click', () => onSelect(bar.operation));
    group?.addEventListener('keydown', (event) => {
      const place = inOrder.indexOf(bar);
      const next = {
        ArrowRight: inTime[i + 1],
        ArrowLeft: inTime[i - 1],
        ArrowDown: inOrder[place + 1],
        ArrowUp: place < 0 ? inOrder.at(-1) : inOrder[place - 1],
        Home: inTime[0],
        End: inTime.at(-1),
      }[event.key];
      const isChosen = event.key === 'Enter' || event.key === ' ';
      if (next === undefined && !isChosen) return;
      event.preventDefault();
      onSelect((next ?? bar).operation);
    });
  }
  const names = lanes.map(({ name, y, height: high }) => {
    const style = high > 40 ? 'lane' : 'lane faint';
    return createSvgElement('text', { x: 0, y: y + Math.min(18, high - 4), class: style }, name);
  });
  const sideWidth = laneLabelsWidth(violation);
  const side = createSvgElement(
    'svg',
    { ...sizeOf(sideWidth), 'aria-hidden': 'true', class: 'lanes' },
    ...names,
  );
  const scroll = createHtmlElement('div', { class: 'scroll' }, drawing);
  scroll.addEventListener('scroll', () => keepLabelsInView(drawing, scroll.scrollLeft));
  // The print style sheet scales both parts to the page by these shares.
  side.style.setProperty('--share', String(sideWidth));
  scroll.style.setProperty('--share', String(width));
  return createHtmlElement('div', { class: 'timeline' }, side, scroll);
}

/** Moves the label of a role or a fault along its band, whose start may be out of view. */
function keepLabelsInView(drawing: SVGSVGElement, scrollLeft: number): void {
  for (const band of drawing.querySelectorAll('svg')) {
    const hiddenPx = Math.max(0, scrollLeft - band.x.baseVal.value);
    band.querySelector('text')?.setAttribute('dx', String(hiddenPx));
  }
}

/** Connects the points of the longest legal order, and leads on to the result that cannot follow it. */
function drawOrderLine({ order, bars }: TimelineLayout): readonly SVGElement[] {
  const last = order.at(-1);
  if (last === undefined) return [];
  const points = order.map(({ bar, x }) => `${x},${bar.y}`);
  const line = createSvgElement('polyline', { points: points.join(' '), class: 'order' });
  const rejected = bars.find(({ operation }) => operation.step?.endsOrder);
  if (rejected === undefined || rejected.operation.place !== undefined) return [line];
  const x = Math.min(Math.max(last.x, rejected.x) + 12, rejected.x + rejected.width);
  const end = { points: `${points.at(-1)} ${x},${rejected.y}`, class: 'order rejected' };
  return [line, createSvgElement('polyline', end)];
}

/** Returns the CSS classes of an operation, which are also those of the legend. */
export function classifyOperation(operation: TimelineOperation): readonly string[] {
  const { isCulprit, isProof, isWeak, isExplained, place, outcome } = operation;
  if (isCulprit === true) return ['culprit'];
  const isUnneeded = isWeak && !isChange(operation);
  const role = isProof ? 'proof' : isUnneeded ? 'unneeded' : isExplained ? 'explained' : 'other';
  return [
    role,
    outcome,
    ...(place === undefined ? [] : ['placed']),
    ...(isChange(operation) ? ['change'] : []),
    ...(operation.step?.endsOrder ? ['blocked'] : []),
  ];
}

function drawOperationBar(bar: TimelineBar, isChosen: boolean): SVGGElement {
  const { operation, x, y, width, height, label, state, caption, isKeyOperation } = bar;
  const { outcome, text, client, node, line, isCulprit } = operation;
  const result = isCulprit === true ? 'observes the violation' : outcome;
  const about = `${text}, ${client}${node === '' ? '' : ` on ${node}`}, ${result}`;
  const number =
    bar.number === '' ? undefined : createSvgElement('tspan', { class: 'place' }, bar.number);
  const [left, bottom] = isKeyOperation ? [6, 7] : [4, 4];
  const below = createSvgElement(
    'text',
    { x: x + left, y: y + height + 12, class: 'below' },
    state === '' ? undefined : createSvgElement('tspan', { class: 'state' }, `${state} `),
    caption,
  );
  return createSvgElement(
    'g',
    {
      class: [...classifyOperation(operation), ...(isChosen ? ['chosen'] : [])].join(' '),
      tabindex: isChosen ? 0 : -1,
      role: 'button',
      'data-line': line,
    },
    createSvgElement('title', {}, about),
    createSvgElement('rect', { x, y, width, height, rx: 3 }),
    createSvgElement('text', { x: x + left, y: y + height - bottom }, number, label),
    state + caption === '' ? undefined : below,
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
