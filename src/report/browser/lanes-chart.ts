import type uPlot from 'uplot';
import { formatTimeSinceStart } from '../../lib/duration.ts';
import { createChartAxes, type TimeChart } from './axes.ts';
import type { ChartData, NodeLogLine, NodeRoleTimeline, RoleInterval } from './data.ts';
import { createHtmlElement } from './dom.ts';
import { readCssColourVariable } from './theme.ts';
import { drawClipped, timeRangeToCanvasX } from './points.ts';

const LANE_HEIGHT = 26;
const AXIS_HEIGHT = 64;
const FONT_SIZE_PX = 11;

/** Draws one lane per node with its role, term and restarts; undefined if the nodes only ran. */
export function createNodeRoleChart({
  lanes,
  logLines = [],
  startNs,
  endNs,
}: ChartData): TimeChart | undefined {
  const hasRoles = lanes.some(({ intervals }) =>
    intervals.some(({ role }) => role !== 'running' && role !== 'silent'),
  );
  // A node is also silent while it starts and stops, which is outside the load.
  const hasGap = ({ intervals, restartsNs }: NodeRoleTimeline): boolean =>
    restartsNs.length > 0 ||
    intervals.some((one) => one.role === 'silent' && one.endNs > startNs && one.startNs < endNs);
  if (!hasRoles && !lanes.some(hasGap)) return undefined;
  const roles = hasRoles
    ? { leader: 'leader (labelled with its term)', follower: 'follower', candidate: 'candidate' }
    : { follower: 'running' };
  const names = lanes.map(({ node }) => node);
  return {
    title: hasRoles ? 'Nodes and elections' : 'Nodes',
    legend: [
      ...Object.entries(roles).map(([role, text]) =>
        createHtmlElement('span', { class: `key ${role}` }, text),
      ),
      createHtmlElement('span', {}, 'empty: no response'),
      createHtmlElement('span', {}, '↻ restarted'),
      ...(logLines.length === 0 ? [] : [createHtmlElement('span', {}, '╹ log line')]),
    ],
    ...layOutLanes({ startNs, endNs }, 'node', names, (plot) => {
      drawNodeRoleLanes(plot, lanes);
      drawLogMarks(plot, lanes, logLines);
    }),
    onCursor: (plot) => describeRolesAtCursor(plot, lanes),
  };
}

/** Returns the size and the axes of a chart with one lane for each name, from the top. */
export function layOutLanes(
  { startNs, endNs }: Pick<ChartData, 'startNs' | 'endNs'>,
  label: string,
  names: readonly string[],
  draw: (plot: uPlot) => void,
): Pick<TimeChart, 'height' | 'data' | 'options'> {
  const centres = names.map((_, i) => names.length - i - 0.5);
  return {
    height: names.length * LANE_HEIGHT + AXIS_HEIGHT,
    data: [
      [startNs / 1e9, endNs / 1e9],
      [null, null],
    ],
    options: {
      scales: { y: { range: [0, names.length] } },
      axes: createChartAxes({
        label,
        splits: () => centres,
        values: () => names.map((name) => name.slice(0, 8)),
        grid: { show: false },
        ticks: { show: false },
      }),
      series: [{}, { points: { show: false } }],
      hooks: { draw: [(plot) => drawClipped(plot, () => draw(plot))] },
    },
  };
}

function drawNodeRoleLanes(plot: uPlot, lanes: readonly NodeRoleTimeline[]): void {
  const { ctx, bbox } = plot;
  ctx.font = `${FONT_SIZE_PX * devicePixelRatio}px system-ui, sans-serif`;
  ctx.textBaseline = 'middle';
  ctx.textAlign = 'left';
  const height = bbox.height / lanes.length;
  for (const [i, { intervals, restartsNs }] of lanes.entries()) {
    const middle = bbox.top + (i + 0.5) * height;
    for (const interval of intervals) drawRoleInterval(plot, interval, middle, height);
    ctx.fillStyle = readCssColourVariable('text');
    for (const ns of restartsNs) ctx.fillText('↻', plot.valToPos(ns / 1e9, 'x', true), middle);
  }
}

function drawLogMarks(
  plot: uPlot,
  lanes: readonly NodeRoleTimeline[],
  lines: readonly NodeLogLine[],
): void {
  const { ctx, bbox } = plot;
  const laneHeight = bbox.height / lanes.length;
  ctx.fillStyle = readCssColourVariable('text');
  for (const { node, timeNs } of lines) {
    const top = bbox.top + lanes.findIndex((lane) => lane.node === node) * laneHeight;
    ctx.fillRect(
      plot.valToPos(timeNs / 1e9, 'x', true),
      top,
      1.5 * devicePixelRatio,
      0.25 * laneHeight,
    );
  }
}

function drawRoleInterval(plot: uPlot, interval: RoleInterval, middle: number, lane: number): void {
  const { ctx } = plot;
  const { role, term, startNs, endNs } = interval;
  const [from, to] = timeRangeToCanvasX(plot, startNs, endNs);
  if (role === 'silent' || to < from) return;
  const width = Math.max(devicePixelRatio, to - from);
  const isLeader = role === 'leader';
  const isFollower = role === 'follower' || role === 'running' || role === 'learner';
  const height = isLeader ? lane * 0.72 : isFollower ? lane * 0.16 : lane * 0.5;
  ctx.fillStyle = readCssColourVariable(
    isLeader ? 'leader' : isFollower ? 'follower' : 'candidate',
  );
  ctx.fillRect(from, middle - height / 2, width, height);
  const text = term === null ? role : `term ${term}`;
  const brief = String(term ?? '');
  const availableWidth = width - 8 * devicePixelRatio;
  if (!isLeader) return;
  ctx.fillStyle = readCssColourVariable('on-leader');
  const shown = [text, brief].find((each) => ctx.measureText(each).width <= availableWidth);
  if (shown !== undefined) ctx.fillText(shown, from + 4 * devicePixelRatio, middle);
}

function describeRolesAtCursor(plot: uPlot, lanes: readonly NodeRoleTimeline[]): string {
  const { left = -1 } = plot.cursor;
  if (left < 0) return '';
  const ns = plot.posToVal(left, 'x') * 1e9;
  const roles = lanes.map(({ node, intervals }) => {
    const now = intervals.findLast(({ startNs, endNs }) => startNs <= ns && ns <= endNs);
    const term = now?.term === undefined || now.term === null ? '' : ` (${now.term})`;
    return `${node} ${now?.role ?? 'silent'}${term}`;
  });
  return `${formatTimeSinceStart(ns)}: ${roles.join(', ')}`;
}
