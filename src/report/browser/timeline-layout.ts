import type { TimelineOperation, ViolationTimelineData } from './data.ts';

const CHARACTER_WIDTH_PX = 6.7;
const LABEL_LENGTH_MAX = 34;
const TALL_LANE_HEIGHT_PX = 46;
const SHORT_LANE_HEIGHT_PX = 20;
const TOP_MARGIN_PX = 26;
const LEFT_MARGIN_PX = 10;
const RIGHT_MARGIN_PX = 60;
/** This width is divided among the gaps between events by their duration, to make room for the nodes. */
const TIME_SHARE_PX = 320;
const EVENT_SPACING_PX_MIN = 1.5;
const EVENT_SPACING_PX_MAX = 24;

export interface TimelineBar {
  readonly operation: TimelineOperation;
  readonly x: number;
  readonly width: number;
  readonly y: number;
  readonly height: number;
  /** Empty if the bar is too short for a label. */
  readonly label: string;
  /** The position in the longest valid linearization, from 1. */
  readonly place: number | undefined;
  /** The caption with the node and the active faults. */
  readonly caption: string;
  readonly isCulprit: boolean;
  /** True for the key operations of the violation, which are drawn larger. */
  readonly isKeyOperation: boolean;
}

export interface TimelineLayout {
  readonly width: number;
  readonly height: number;
  readonly bars: readonly TimelineBar[];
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

function isInCounterexample(
  { isProof, isWeak, line }: TimelineOperation,
  { culprit }: ViolationTimelineData,
): boolean {
  return isProof || isWeak || line === culprit;
}

function formatBarLabel(
  { text, line }: TimelineOperation,
  { culprit }: ViolationTimelineData,
): string {
  const short = text.length <= LABEL_LENGTH_MAX ? text : `${text.slice(0, LABEL_LENGTH_MAX - 1)}…`;
  return line === culprit ? `✕ ${short}` : short;
}

/** Returns the node and the faults that were active during the operation. */
function formatNodeAndFaultsCaption(
  { node, begin, end }: TimelineOperation,
  { faults }: ViolationTimelineData,
): string {
  const active = faults
    .filter((fault) => fault.begin < (end ?? Infinity) && (fault.end ?? Infinity) > begin)
    .map(({ shortName, victims }) => `${shortName}${victims.includes(node) ? ' (affected)' : ''}`);
  return [node, ...active.slice(0, 2)].join(' · ');
}

/** Returns the width that a bar needs for its texts, or for its position in the linearization. */
function widthForBarText(operation: TimelineOperation, violation: ViolationTimelineData): number {
  if (!isInCounterexample(operation, violation))
    return violation.order.includes(operation.line) ? 18 : 0;
  const texts = [
    formatBarLabel(operation, violation),
    formatNodeAndFaultsCaption(operation, violation),
  ];
  return Math.max(...texts.map(({ length }) => length)) * CHARACTER_WIDTH_PX + 28;
}

/** Returns the event spacing at which the timeline fits `width` pixels, if possible. */
export function fitEventSpacing(violation: ViolationTimelineData, width: number): number {
  const events = 2 * violation.operations.length;
  const availableWidth = width - layoutTimeline(violation, 0).width;
  const spacing = availableWidth / Math.max(1, events);
  return Math.min(EVENT_SPACING_PX_MAX, Math.max(EVENT_SPACING_PX_MIN, spacing));
}

/**
 * Lays out the operations around a violation. Events are mainly spaced by their order, because real
 * gaps range from microseconds to seconds. Operations of the proof get extra space for their
 * labels.
 *
 * @param step - the pixels between two events
 */
export function layoutTimeline(violation: ViolationTimelineData, step: number): TimelineLayout {
  const { operations, order, faults } = violation;
  const closings = findBarEndPositions(operations);
  const places = computeEventXPositions(violation, step, closings);
  const last = Math.max(LEFT_MARGIN_PX, ...places.values());
  const width = last + RIGHT_MARGIN_PX;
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
    const isKeyOperation = isInCounterexample(operation, violation);
    const place = order.indexOf(operation.line);
    const label = formatBarLabel(operation, violation);
    const hasSpace = isKeyOperation || end - x > label.length * CHARACTER_WIDTH_PX + 24;
    return {
      operation,
      x,
      width: Math.max(3, end - x),
      y: (lane?.y ?? 0) + (isKeyOperation ? 3 : lane?.height === TALL_LANE_HEIGHT_PX ? 6 : 2),
      height: isKeyOperation ? 22 : 15,
      label: hasSpace ? label : '',
      caption: formatNodeAndFaultsCaption(operation, violation),
      place: place < 0 ? undefined : place + 1,
      isCulprit: operation.line === violation.culprit,
      isKeyOperation,
    };
  });
  const instants = [...listEventTimes(violation)]
    .map(([position, timeNs]) => ({ timeNs, x: xOf(position) }))
    .toSorted((a, b) => a.x - b.x);
  return {
    width,
    height: bottom + 6,
    bars,
    instants,
    lanes: [...lanes].map(([name, lane]) => ({ name, ...lane })),
    faults: faults.map(({ name, victims, beginNs, endNs }) => {
      const x = xOfTime(instants, beginNs, width);
      return { name, victims, x, width: xOfTime(instants, endNs ?? Infinity, width) - x };
    }),
  };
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

/** Assigns one lane per client. Lanes with highlighted operations come first and are taller. */
function layoutLanes(
  violation: ViolationTimelineData,
): ReadonlyMap<string, { y: number; height: number }> {
  const byClient = Map.groupBy(violation.operations, ({ client }) => client);
  const clients = [...byClient].map(([name, own]) => ({
    name,
    isHigh: own.some((operation) => isInCounterexample(operation, violation)),
  }));
  let y = TOP_MARGIN_PX;
  const lanes = new Map<string, { y: number; height: number }>();
  for (const { name, isHigh } of clients.toSorted(
    (a, b) =>
      Number(b.isHigh) - Number(a.isHigh) || a.name.localeCompare(b.name, 'en', { numeric: true }),
  )) {
    const height = isHigh ? TALL_LANE_HEIGHT_PX : SHORT_LANE_HEIGHT_PX;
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
  return [Math.min(...times), Math.max(...times)];
}

/** Returns the x coordinate of each event, by its position in the history. */
function computeEventXPositions(
  violation: ViolationTimelineData,
  step: number,
  closings: ReadonlyMap<TimelineOperation, number>,
): ReadonlyMap<number, number> {
  const { operations } = violation;
  const ends = new Map([...closings].map(([operation, closing]) => [closing, operation]));
  const positions = [...new Set(operations.flatMap(({ begin, end }) => [begin, end ?? begin]))];
  const places = new Map<number, number>();
  const times = listEventTimes(violation);
  const [firstNs, lastNs] = timeRangeOf(violation);
  let [x, previousNs] = [LEFT_MARGIN_PX, firstNs];
  for (const [i, position] of positions.toSorted((a, b) => a - b).entries()) {
    const timeNs = Math.max(previousNs, times.get(position) ?? previousNs);
    if (i > 0) x += step + (TIME_SHARE_PX * (timeNs - previousNs)) / Math.max(1, lastNs - firstNs);
    previousNs = timeNs;
    const ended = ends.get(position);
    if (ended !== undefined) {
      x = Math.max(x, (places.get(ended.begin) ?? x) + widthForBarText(ended, violation));
    }
    places.set(position, x);
  }
  return places;
}
