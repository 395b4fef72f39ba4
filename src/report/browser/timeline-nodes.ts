import { formatTimeSinceStart } from '../../lib/duration.ts';
import type { RoleInterval, TimelineNodes } from './data.ts';
import { createSvgElement } from './dom.ts';
import { type TimelineLayout, xOfTime } from './timeline-layout.ts';

const NODE_LANE_HEIGHT_PX = 24;
const AXIS_HEIGHT_PX = 22;
const TICK_SPACING_PX_MIN = 70;
const CHARACTER_WIDTH_PX = 6.7;
const LOG_MARK_SPACING_PX_MIN = 4;

/** The part of a timeline below the clients. */
export interface NodeLanes {
  readonly lanes: TimelineLayout['lanes'];
  readonly shapes: readonly SVGElement[];
  /** The height of the whole timeline. */
  readonly height: number;
}

/** Draws the role, the term and the log lines of each node, and the time axis of the timeline. */
export function drawNodeLanes(
  layout: TimelineLayout,
  { lanes: all, logLines = [] }: TimelineNodes,
  width: number,
): NodeLanes {
  const { instants } = layout;
  const [firstNs = 0, lastNs = 0] = [instants[0]?.timeNs, instants.at(-1)?.timeNs];
  const isInRange = (fromNs: number, toNs: number): boolean => fromNs <= lastNs && toNs >= firstNs;
  const hasEvents =
    logLines.some(({ timeNs }) => isInRange(timeNs, timeNs)) ||
    all.some(({ intervals }) =>
      intervals.some(({ role, startNs, endNs }) =>
        role === 'silent' ? isInRange(startNs, endNs) : role !== 'running',
      ),
    );
  const nodes = hasEvents ? all : [];
  const xOf = (timeNs: number): number => xOfTime(instants, timeNs, width);
  const lanes = nodes.map(({ node }, i) => ({
    name: node,
    y: layout.height + i * NODE_LANE_HEIGHT_PX,
    height: NODE_LANE_HEIGHT_PX,
  }));
  const shapes = nodes.flatMap(({ node, intervals }, i) => {
    const y = lanes[i]?.y ?? 0;
    const lines = logLines.filter(
      (line) => line.node === node && isInRange(line.timeNs, line.timeNs),
    );
    const marks = Map.groupBy(lines, ({ timeNs }) =>
      Math.round(xOf(timeNs) / LOG_MARK_SPACING_PX_MIN),
    );
    return [
      ...intervals
        // The last probe describes the node until the end of the run.
        .map((one, index) => (index === intervals.length - 1 ? { ...one, endNs: Infinity } : one))
        .filter(({ startNs, endNs }) => isInRange(startNs, endNs))
        .map((interval) =>
          drawRole(node, interval, [xOf(interval.startNs), xOf(interval.endNs), y]),
        ),
      ...[...marks].map(([slot, own]) =>
        createSvgElement(
          'path',
          { d: `M${slot * LOG_MARK_SPACING_PX_MIN - 4} ${y}h8l-4 7z`, class: 'log-mark' },
          createSvgElement('title', {}, own.map(({ text }) => text).join('\n')),
        ),
      ),
    ];
  });
  const bottom = layout.height + lanes.length * NODE_LANE_HEIGHT_PX;
  return {
    lanes,
    shapes: [...shapes, ...drawTimeAxis(layout, bottom)],
    height: bottom + (instants.length === 0 ? 0 : AXIS_HEIGHT_PX),
  };
}

function drawRole(
  node: string,
  { role, term, startNs }: RoleInterval,
  [from, to, y]: readonly [number, number, number],
): SVGElement {
  const name = role === 'silent' ? 'no response' : role;
  const text = term === null ? name : `${name}, term ${term}`;
  const label = [text, name, String(term ?? '')].find(
    ({ length }) => length * CHARACTER_WIDTH_PX + 8 <= to - from,
  );
  const style =
    role === 'leader' || role === 'silent'
      ? role
      : role.includes('candidate')
        ? 'candidate'
        : 'follower';
  return createSvgElement(
    'svg',
    { x: from, y: y + 4, width: Math.max(1, to - from - 1), height: 18, class: `role ${style}` },
    createSvgElement(
      'title',
      {},
      `${node}: ${text}, from the probe at ${formatTimeSinceStart(startNs)}`,
    ),
    createSvgElement('rect', { width: '100%', height: '100%', rx: 2 }),
    createSvgElement('text', { x: 5, y: 13 }, label),
  );
}

/** The axis is not linear, so its ticks stand at events. */
function drawTimeAxis({ instants }: TimelineLayout, y: number): readonly SVGElement[] {
  const shapes: SVGElement[] = [];
  let freeX = 0;
  for (const { x, timeNs } of instants) {
    if (x < freeX) continue;
    freeX = x + TICK_SPACING_PX_MIN;
    shapes.push(
      createSvgElement('line', { x1: x, x2: x, y1: y, y2: y + 16, class: 'rule' }),
      createSvgElement(
        'text',
        { x: x + 3, y: y + 15, class: 'faint' },
        formatTimeSinceStart(timeNs),
      ),
    );
  }
  return shapes;
}
