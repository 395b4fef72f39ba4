import { memoryLike, rearranged } from './by-key.ts';
import type { HistoryEvent } from './history.ts';
import { ABSENT, NEVER, type Columns } from './table.ts';
import { eventsByTime } from './time-order.ts';

/** What of a history has to do with the order of its events. */
export interface OrderedHistory {
  readonly columns: Columns;
  /** The line of each event, by its position; undefined where that is the position, from 1. */
  readonly lines: Int32Array | undefined;
  readonly nemesis?: readonly HistoryEvent[];
}

export interface TimeOptions {
  /** Each operation began so much earlier, and ended so much later: how far clocks may be apart. */
  readonly slackNs: number;
}

/**
 * The same operations in the order of their times, whatever the order of lines was: all positions are made anew.
 * At one instant all that begins comes before all that ends. Where the clock went back during an operation, it
 * took place between the earlier of its two times and the later. Times stay as they were recorded.
 *
 * Events that are no beginning or end of an operation here have no position any more, but for those of the
 * nemesis.
 */
export function orderByTime<History extends OrderedHistory>(
  history: History,
  { slackNs }: TimeOptions,
): History {
  const { columns, lines, nemesis = [] } = history;
  const { refused, linesForTimes } = columns;
  const all = refused === undefined ? [columns] : [columns, refused];
  const { ordered, positions, nemesisPositions } = ordering(all, slackNs, nemesis);
  const [its = columns, others] = ordered;
  return {
    ...history,
    columns: {
      ...its,
      ...(linesForTimes === undefined ? {} : { linesForTimes: picked(linesForTimes, positions) }),
      ...(others === undefined ? {} : { refused: others }),
    },
    lines: picked(lines, positions),
    ...(history.nemesis === undefined
      ? {}
      : {
          nemesis: nemesis
            .map((event, i) => ({ ...event, index: nemesisPositions[i] as number }))
            .toSorted((a, b) => a.index - b.index),
        }),
  };
}

/** Operations whose rows are numbered after those before them, and where they go. */
interface Moved {
  readonly columns: Columns;
  readonly firstRow: number;
  readonly places: Int32Array;
  readonly invoke: Int32Array;
  readonly return: Int32Array;
  /** Of each group, where the next operation goes that begins. */
  readonly next: Int32Array;
  /** The group of a row: refused operations are in order of their keys first. */
  readonly groupOf: (row: number) => number;
}

/** @returns the operations with new positions; the former position of each; those of the nemesis's events */
function ordering(
  all: readonly Columns[],
  slackNs: number,
  nemesis: readonly HistoryEvent[],
): {
  readonly ordered: readonly Columns[];
  readonly positions: Int32Array;
  readonly nemesisPositions: Int32Array;
} {
  let rows = 0;
  const moved = all.map((columns, i): Moved => {
    const firstRow = rows;
    rows += columns.size;
    const isByKey = i > 0;
    return {
      columns,
      firstRow,
      places: new Int32Array(columns.size),
      invoke: new Int32Array(memoryLike(columns.invoke)),
      return: new Int32Array(memoryLike(columns.return)).fill(NEVER),
      next: isByKey ? startsOfKeys(columns) : new Int32Array(1),
      groupOf: isByKey ? (row) => (columns.key[row] as number) - ABSENT : () => 0,
    };
  });
  const times = new Float64Array(2 * rows);
  for (const { columns, firstRow } of moved) setTimes(times, columns, firstRow, slackNs);
  const events = eventsByTime(times);
  const positions = new Int32Array(events.length + nemesis.length);
  const nemesisPositions = new Int32Array(nemesis.length);
  const nemesisOrder = [...nemesis.keys()].toSorted(
    (a, b) => timeOf(nemesis, a) - timeOf(nemesis, b),
  );
  let position = 0;
  let at = 0;
  /** Faults come between what begins and what ends at their instant: they were there for both. */
  const addNemesis = (until: number, isEnd: boolean): void => {
    for (; at < nemesisOrder.length; at++) {
      const event = nemesisOrder[at] as number;
      const time = timeOf(nemesis, event);
      if (isEnd ? time > until : time >= until) return;
      nemesisPositions[event] = position;
      positions[position++] = nemesis[event]?.index ?? 0;
    }
  };
  const [first, second] = moved;
  const secondRow = second?.firstRow ?? Infinity;
  for (let i = 0; i < events.length; i++) {
    const event = events[i] as number;
    if (at < nemesisOrder.length) addNemesis(times[event] as number, (event & 1) === 1);
    const its = ((event >>> 1 < secondRow ? first : second) ?? first) as Moved;
    const row = (event >>> 1) - its.firstRow;
    if ((event & 1) === 0) {
      const group = its.groupOf(row);
      const place = its.next[group] as number;
      its.next[group] = place + 1;
      its.places[row] = place;
      its.invoke[place] = position;
      positions[position++] = its.columns.invoke[row] as number;
    } else {
      its.return[its.places[row] as number] = position;
      positions[position++] = its.columns.return[row] as number;
    }
  }
  addNemesis(Infinity, true);
  const ordered = moved.map((its) => ({
    ...(its.places.every((place, row) => place === row)
      ? its.columns
      : rearranged(its.columns, its.places)),
    invoke: its.invoke,
    return: its.return,
  }));
  return { ordered, positions, nemesisPositions };
}

/** Where the operations of each key begin, by its number; first of all those without one. */
function startsOfKeys({ size, key, keys }: Columns): Int32Array {
  const starts = new Int32Array(keys.length + 2);
  for (let row = 0; row < size; row++) {
    const after = (key[row] as number) - ABSENT + 1;
    starts[after] = (starts[after] as number) + 1;
  }
  for (let i = 1; i < starts.length; i++) {
    starts[i] = (starts[i] as number) + (starts[i - 1] as number);
  }
  return starts;
}

function setTimes(times: Float64Array, columns: Columns, firstRow: number, slackNs: number): void {
  const { size, invokeTime, returnTime, return: returns } = columns;
  for (let row = 0; row < size; row++) {
    const began = invokeTime[row] as number;
    const ended = returnTime[row] as number;
    const at = 2 * (firstRow + row);
    const isOpen = returns[row] === NEVER;
    times[at] = (isOpen || began < ended ? began : ended) - slackNs;
    times[at + 1] = isOpen ? Infinity : (began < ended ? ended : began) + slackNs;
  }
}

function timeOf(events: readonly HistoryEvent[], at: number): number {
  return events[at]?.time ?? 0;
}

function picked(lines: Int32Array | undefined, positions: Int32Array): Int32Array {
  const its = new Int32Array(positions.length);
  for (let i = 0; i < its.length; i++) {
    const position = positions[i] as number;
    its[i] = lines?.[position] ?? position + 1;
  }
  return its;
}

/** How the order of lines contradicts the times. */
export type TimesRunBack =
  /** Several logs, one after the other: each is in order, and no process is in two of them. */
  | { readonly type: 'joined'; readonly logs: number; readonly position: number }
  /** Anything else. */
  | { readonly type: 'mixed'; readonly times: number; readonly position: number };

/** What a reader knows about a log beyond its columns. */
export interface LogEvidence {
  /** Every event has an `index` above that of the previous event, so one recorder wrote them all. */
  readonly isNumbered?: boolean;
  /** The position of each `info`, by the position of its invocation. */
  readonly infoPositions?: ReadonlyMap<number, number>;
}

/**
 * Whether a history of single events was joined out of several logs: in the order of its lines it has parts
 * within which time never runs back, and no process is in two of them.
 *
 * @returns how many logs, or how often time runs back otherwise, and the first position at which it does;
 *   undefined where it never does
 */
export function joinedLogs(
  columns: Columns,
  { isNumbered = false, infoPositions }: LogEvidence = {},
): TimesRunBack | undefined {
  if (isSurelyInOrder(columns)) return undefined;
  const times = timesByPosition(columns);
  const position = nextRunBack(times, 0);
  if (position === times.length) return undefined;
  let count = 0;
  for (let at = position; at < times.length; at = nextRunBack(times, at)) count++;
  return !isNumbered && isJoined(columns, times, position, infoPositions)
    ? { type: 'joined', logs: count + 1, position }
    : { type: 'mixed', times: count, position };
}

/** Events that an operation may last where a few pages of memory are enough; a power of two. */
const WINDOW = 1 << 15;

/**
 * Whether time never runs back, for nearly every history where it does not: an operation that lasts longer than
 * the window leaves it open.
 */
function isSurelyInOrder(columns: Columns): boolean {
  const { size, invoke, return: returns, invokeTime, returnTime } = columns;
  /** Times of the next completions, by their positions. */
  const ends = new Float64Array(WINDOW).fill(Number.NaN);
  let last = -Infinity;
  let position = 0;
  for (let row = 0; row <= size; row++) {
    const begin = row < size ? (invoke[row] as number) : position + WINDOW;
    for (; position < begin; position++) {
      const time = ends[position & (WINDOW - 1)] as number;
      if (time < last) return false;
      if (time >= last) last = time;
      ends[position & (WINDOW - 1)] = Number.NaN;
    }
    if (row === size) break;
    const time = invokeTime[row] as number;
    const end = returns[row] as number;
    if (time < last || (end !== NEVER && end - begin >= WINDOW)) return false;
    last = time;
    if (end !== NEVER) ends[end & (WINDOW - 1)] = returnTime[row] as number;
  }
  return true;
}

/** NaN where no operation begins or ends. */
function timesByPosition(columns: Columns): Float64Array {
  const { size, invoke, return: returns, invokeTime, returnTime } = columns;
  let events = size;
  let greatest = size === 0 ? -1 : (invoke[size - 1] as number);
  for (let row = 0; row < size; row++) {
    const position = returns[row] as number;
    if (position === NEVER) continue;
    events++;
    if (position > greatest) greatest = position;
  }
  const times = new Float64Array(greatest + 1);
  if (events < times.length) times.fill(Number.NaN);
  for (let row = 0; row < size; row++) {
    times[invoke[row] as number] = invokeTime[row] as number;
    const position = returns[row] as number;
    if (position !== NEVER) times[position] = returnTime[row] as number;
  }
  return times;
}

/** The first position after this one at which time runs back; the length when there is none. */
function nextRunBack(times: Float64Array, from: number): number {
  let last = -Infinity;
  for (let position = from; position < times.length; position++) {
    const time = times[position] as number;
    if (time >= last) last = time;
    else if (time < last) return position;
  }
  return times.length;
}

/** @param first - at which time runs back */
function isJoined(
  columns: Columns,
  times: Float64Array,
  first: number,
  infoPositions: LogEvidence['infoPositions'],
): boolean {
  const { size, invoke, return: returns, process: processes } = columns;
  const logOf = new Map<number, number>();
  let log = 0;
  let end = first;
  for (let row = 0; row < size; row++) {
    for (; (invoke[row] as number) >= end; log++) end = nextRunBack(times, end);
    const process = processes[row] as number;
    const begin = invoke[row] as number;
    const position =
      returns[row] === NEVER ? (infoPositions?.get(begin) ?? begin) : (returns[row] as number);
    // `times` ends with the last invocation or `ok`: an `info` after that belongs to the last log.
    const isWithin = position < end || end === times.length;
    if (!isWithin || (logOf.get(process) ?? log) !== log) return false;
    logOf.set(process, log);
  }
  return true;
}
