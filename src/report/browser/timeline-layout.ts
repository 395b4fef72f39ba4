import type { TimelineOperation, ViolationTimelineData } from './data.ts';

const CHARACTER_WIDTH_PX = 6.7;
const LABEL_LENGTH_MAX = 34;
const TALL_LANE_HEIGHT_PX = 46;
const STATE_LANE_HEIGHT_PX = 35;
const SHORT_LANE_HEIGHT_PX = 22;
const TOP_MARGIN_PX = 26;
const LEFT_MARGIN_PX = 10;
const RIGHT_MARGIN_PX = 24;
const NUMBER_WIDTH_PX = 22;
const STATE_LENGTH_MAX = 42;
/** The distance between two points of the order, if their operations leave room for it. */
const POINT_SPACING_PX = 9;
/** This width is divided among the gaps between events by their duration, to make room for the nodes. */
const TIME_SHARE_PX = 320;
const EVENT_SPACING_PX_MIN = 1.5;
const EVENT_SPACING_PX_MAX = 24;

/** How much room the operations get. */
export interface TimelineScale {
  /** The pixels between two events. */
  readonly step: number;
  /**
   * The operations that are widened for their texts: the whole order, its changes, or the key
   * operations. `compact` omits their faults and the passage of time, and `tight` also the numbers
   * of the order.
   */
  readonly detail: (typeof DETAILS)[number];
}

const DETAILS = ['order', 'changes', 'key', 'compact', 'tight'] as const;

function isCompact({ detail }: TimelineScale): boolean {
  return detail === 'compact' || detail === 'tight';
}

export interface TimelineBar {
  readonly operation: TimelineOperation;
  readonly x: number;
  readonly width: number;
  readonly y: number;
  readonly height: number;
  /** The position in the order and the label. Each is empty if the bar is too short for it. */
  readonly number: string;
  readonly label: string;
  /** The state after a change; empty if the bar is too short for it. */
  readonly state: string;
  /** For a key operation, the node and the active faults. */
  readonly caption: string;
  /** True for the key operations of the violation, which are drawn larger. */
  readonly isKeyOperation: boolean;
}

export interface TimelineLayout {
  readonly width: number;
  readonly height: number;
  readonly bars: readonly TimelineBar[];
  /** For each operation of the longest legal order, a point at which it can have taken effect. */
  readonly order: readonly { readonly bar: TimelineBar; readonly x: number }[];
  /** The x coordinate of each event that has a time, from left to right. */
  readonly instants: readonly { readonly timeNs: number; readonly x: number }[];
  readonly lanes: readonly { readonly name: string; readonly y: number; readonly height: number }[];
  readonly faults: readonly {
    readonly name: string;
    readonly victims: readonly string[];
    readonly x: number;
    readonly width: number;
  }[];
}

function isKeyOperation({ isProof, isWeak, isExplained, step }: TimelineOperation): boolean {
  return isProof || isExplained === true || (isWeak && step === undefined);
}

/** An unknown outcome counts only if the order or the explanation needs it. */
export function isChange({ step, isExplained, place, outcome }: TimelineOperation): boolean {
  const hasHappened = outcome === 'ok' || place !== undefined;
  return (hasHappened && step?.after !== undefined) || isExplained === true;
}

function shorten(text: string, lengthMax: number): string {
  return text.length <= lengthMax ? text : `${text.slice(0, lengthMax - 1)}…`;
}

function formatBarLabel({ text, isCulprit }: TimelineOperation): string {
  return `${isCulprit === true ? '✕ ' : ''}${shorten(text, LABEL_LENGTH_MAX)}`;
}

/** Returns the state that an operation of the order leaves, or else nothing. */
function formatNewState(
  { step, place }: TimelineOperation,
  { states }: ViolationTimelineData,
  scale: TimelineScale,
): string {
  const state = place === undefined ? undefined : states[step?.after ?? -1];
  if (state === undefined) return '';
  // A bare value needs a word, but a description in words does not.
  const text = state.change ?? (state.text.includes(' ') ? state.text : `state ${state.text}`);
  return shorten(text, isCompact(scale) ? STATE_LENGTH_MAX / 3 : STATE_LENGTH_MAX);
}

/** Returns the node of a key operation, unless all have the same, and the faults that were active. */
function formatCaption(
  operation: TimelineOperation,
  { faults, operations }: ViolationTimelineData,
  scale: TimelineScale,
): string {
  if (!isKeyOperation(operation)) return '';
  const { node, begin, end } = operation;
  const active = faults
    .filter((fault) => fault.begin < (end ?? Infinity) && (fault.end ?? Infinity) > begin)
    .map(({ shortName, victims }) => `${shortName}${victims.includes(node) ? ' (affected)' : ''}`);
  const nodes = operations.every((one) => one.node === node) || node === '' ? [] : [node];
  return [...nodes, ...active.slice(0, isCompact(scale) ? 0 : 2)].join(' · ');
}

function widthOfLabel(operation: TimelineOperation): number {
  const number = operation.place === undefined ? '' : `${operation.place} `;
  return (number + formatBarLabel(operation)).length * CHARACTER_WIDTH_PX + 12;
}

/** Returns the width that a bar needs for its texts, or for its position in the order. */
function widthForBarText(
  operation: TimelineOperation,
  violation: ViolationTimelineData,
  scale: TimelineScale,
): number {
  const isTraced = operation.place !== undefined || operation.step !== undefined;
  const isLabelled =
    isKeyOperation(operation) ||
    (scale.detail === 'order' && isTraced) ||
    (scale.detail === 'changes' && (isChange(operation) || operation.step?.endsOrder === true));
  if (!isLabelled)
    return operation.place === undefined || scale.detail === 'tight' ? 0 : NUMBER_WIDTH_PX;
  const below = `${formatNewState(operation, violation, scale)} ${formatCaption(operation, violation, scale)}`;
  return Math.max(widthOfLabel(operation), below.length * CHARACTER_WIDTH_PX + 8);
}

/** Returns the horizontal range of the explained operations, or else of the proof. */
export function findKeyRange({ bars }: TimelineLayout): readonly [number, number] {
  const hasExplanation = bars.some(({ operation }) => operation.isExplained);
  const key = bars.filter(({ operation: { isExplained, isCulprit, isProof } }) =>
    hasExplanation ? (isExplained ?? isCulprit) : isProof,
  );
  // Only a violation has key operations.
  if (key.length === 0) return [0, 0];
  // An operation with unknown outcome may last until the end of the timeline.
  const endOf = ({ operation, x, width }: TimelineBar): number =>
    x + (operation.outcome === 'info' ? Math.min(width, widthOfLabel(operation)) : width);
  return [Math.min(...key.map(({ x }) => x)), Math.max(...key.map(endOf))];
}

/** Returns the most detailed scale at which the key operations fit `width` pixels, if any. */
export function fitTimeline(violation: ViolationTimelineData, width: number): TimelineScale {
  const spacingMin = (detail: TimelineScale['detail']): number =>
    detail === 'tight' ? EVENT_SPACING_PX_MIN / 3 : EVENT_SPACING_PX_MIN;
  const findFitting = (widthMax: number): TimelineScale['detail'] | undefined =>
    DETAILS.find((detail) => {
      const layout = layoutTimeline(violation, { step: spacingMin(detail), detail });
      const [from, to] = findKeyRange(layout);
      return to - from + LEFT_MARGIN_PX <= widthMax;
    });
  // A long proof needs scrolling at any scale, and so keeps the numbers of the order.
  const detail = findFitting(width) ?? (findFitting(1.5 * width) ? 'tight' : 'compact');
  const availableWidth = width - layoutTimeline(violation, { step: 0, detail }).width;
  const spacing = availableWidth / Math.max(1, 2 * violation.operations.length);
  return { detail, step: Math.min(EVENT_SPACING_PX_MAX, Math.max(spacingMin(detail), spacing)) };
}

/**
 * Lays out the operations around a violation. Events are mainly spaced by their order, because real
 * gaps range from microseconds to seconds. Operations get extra space for their labels.
 */
export function layoutTimeline(
  violation: ViolationTimelineData,
  scale: TimelineScale,
): TimelineLayout {
  const { operations, faults } = violation;
  const closings = findBarEndPositions(operations);
  const places = computeEventXPositions(violation, scale, closings);
  const unclosed = operations
    .filter((one) => !closings.has(one))
    .map((one) => (places.get(one.begin) ?? 0) + widthForBarText(one, violation, scale));
  const width = Math.max(LEFT_MARGIN_PX, ...places.values(), ...unclosed) + RIGHT_MARGIN_PX;
  const xs = [...places].toSorted(([a], [b]) => a - b);
  const xOf = (position: number): number =>
    places.get(position) ?? xs.find(([at]) => at >= position)?.[1] ?? width;
  const lanes = layoutLanes(violation);
  const bottom = Math.max(TOP_MARGIN_PX, ...[...lanes.values()].map(({ y, height }) => y + height));
  const bars = operations.map((operation): TimelineBar => {
    const lane = lanes.get(operation.client);
    const x = xOf(operation.begin);
    const closing = closings.get(operation);
    const end =
      closing === undefined ? width : xOf(closing) - (operation.outcome === 'info' ? 2 : 0);
    const isKey = isKeyOperation(operation);
    const state = formatNewState(operation, violation, scale);
    return {
      operation,
      x,
      width: Math.max(3, end - x),
      y: (lane?.y ?? 0) + (!isKey && lane?.height === TALL_LANE_HEIGHT_PX ? 8 : 4),
      height: isKey ? 22 : 15,
      number:
        operation.place !== undefined && end - x + 3 >= NUMBER_WIDTH_PX
          ? `${operation.place} `
          : '',
      label: isKey || end - x + 3 >= widthOfLabel(operation) ? formatBarLabel(operation) : '',
      state: isKey || end - x >= state.length * CHARACTER_WIDTH_PX ? state : '',
      caption: formatCaption(operation, violation, scale),
      isKeyOperation: isKey,
    };
  });
  const instants = [...listEventTimes(violation)]
    .map(([position, timeNs]) => ({ timeNs, x: xOf(position) }))
    .toSorted((a, b) => a.x - b.x);
  return {
    width,
    height: bottom + 6,
    bars,
    order: placeOrder(bars),
    instants,
    lanes: [...lanes].map(([name, lane]) => ({ name, ...lane })),
    faults: faults.map(({ name, victims, begin, end, beginNs, endNs }) => {
      const [from, to] =
        instants.length === 0
          ? [xOf(begin), xOf(end ?? Infinity)]
          : [xOfTime(instants, beginNs, width), xOfTime(instants, endNs ?? Infinity, width)];
      return { name, victims, x: from, width: to - from };
    }),
  };
}

/** The points ascend, and each lies within its bar. Only an unknown outcome may take effect later. */
function placeOrder(bars: readonly TimelineBar[]): TimelineLayout['order'] {
  const points = bars
    .filter(({ operation }) => operation.place !== undefined)
    .toSorted((a, b) => (a.operation.place ?? 0) - (b.operation.place ?? 0))
    .map((bar) => ({ bar, x: 0 }));
  let x = 0;
  for (const point of points) point.x = x = Math.max(x, point.bar.x) + POINT_SPACING_PX;
  for (const point of points.toReversed()) {
    const { bar } = point;
    const end = bar.operation.outcome === 'ok' ? bar.x + bar.width : Infinity;
    point.x = x = Math.min(x, point.x, end);
  }
  return points;
}

/** Interpolates between the drawn events. An earlier or later time lies at the edge of the timeline. */
export function xOfTime(
  instants: TimelineLayout['instants'],
  timeNs: number,
  width: number,
): number {
  const next = instants.findIndex((instant) => instant.timeNs >= timeNs);
  const [a, b] = [instants[next - 1], instants[next]];
  if (a === undefined || b === undefined) return next < 0 ? width : 0;
  return a.x + ((b.x - a.x) * (timeNs - a.timeNs)) / (b.timeNs - a.timeNs);
}

/** Assigns one lane per client. Lanes with key operations come first. A text below a bar needs height. */
function layoutLanes(
  violation: ViolationTimelineData,
): ReadonlyMap<string, { y: number; height: number }> {
  const byClient = Map.groupBy(violation.operations, ({ client }) => client);
  const clients = [...byClient].map(([name, own]) => ({
    name,
    isHigh: own.some(isKeyOperation),
    hasStates: own.some((one) => one.place !== undefined && isChange(one)),
  }));
  let y = TOP_MARGIN_PX;
  const lanes = new Map<string, { y: number; height: number }>();
  for (const { name, isHigh, hasStates } of clients.toSorted(
    (a, b) =>
      Number(b.isHigh) - Number(a.isHigh) || a.name.localeCompare(b.name, 'en', { numeric: true }),
  )) {
    const low = hasStates ? STATE_LANE_HEIGHT_PX : SHORT_LANE_HEIGHT_PX;
    const height = isHigh ? TALL_LANE_HEIGHT_PX : low;
    lanes.set(name, { y, height });
    y += height;
  }
  return lanes;
}

/** Returns where each bar ends. An unknown outcome lasts until the client's next invocation. */
function findBarEndPositions(
  operations: readonly TimelineOperation[],
): ReadonlyMap<TimelineOperation, number> {
  const closings = new Map<TimelineOperation, number>();
  for (const own of Map.groupBy(operations, ({ client }) => client).values()) {
    for (const [i, operation] of own.entries()) {
      const closing = (operation.outcome === 'info' ? null : operation.end) ?? own[i + 1]?.begin;
      if (closing !== undefined) closings.set(operation, closing);
    }
  }
  return closings;
}

/** Returns the time of each event, by its position in the history. */
function listEventTimes({ operations }: ViolationTimelineData): ReadonlyMap<number, number> {
  const times = new Map<number, number>();
  for (const { begin, end, beginNs, endNs } of operations) {
    if (beginNs !== null) times.set(begin, beginNs);
    if (end !== null && endNs !== null) times.set(end, endNs);
  }
  return times;
}

export function timeRangeOf(violation: ViolationTimelineData): readonly [number, number] {
  const times = [...listEventTimes(violation).values()];
  return times.length === 0 ? [0, 0] : [Math.min(...times), Math.max(...times)];
}

/** Returns the x coordinate of each event, by its position in the history. */
function computeEventXPositions(
  violation: ViolationTimelineData,
  scale: TimelineScale,
  closings: ReadonlyMap<TimelineOperation, number>,
): ReadonlyMap<number, number> {
  const { operations } = violation;
  const ends = new Map([...closings].map(([operation, closing]) => [closing, operation]));
  const positions = [...new Set(operations.flatMap(({ begin, end }) => [begin, end ?? begin]))];
  const places = new Map<number, number>();
  const times = listEventTimes(violation);
  const [firstNs, lastNs] = timeRangeOf(violation);
  const timePx = isCompact(scale) ? 0 : TIME_SHARE_PX;
  let [x, previousNs] = [LEFT_MARGIN_PX, firstNs];
  for (const [i, position] of positions.toSorted((a, b) => a - b).entries()) {
    const timeNs = Math.max(previousNs, times.get(position) ?? previousNs);
    if (i > 0) x += scale.step + (timePx * (timeNs - previousNs)) / Math.max(1, lastNs - firstNs);
    previousNs = timeNs;
    const ended = ends.get(position);
    if (ended !== undefined) {
      x = Math.max(x, (places.get(ended.begin) ?? x) + widthForBarText(ended, violation, scale));
    }
    places.set(position, x);
  }
  return places;
}
