import { allocateSameSizeBuffer, permuteRows, firstRowOfEachKey } from './by-key.ts';
import type { HistoryEvent } from './history.ts';
import { NO_KEY_OR_NODE, NEVER, type Columns } from './table.ts';
import { eventsByTime } from './time-order.ts';

/** The parts of a history that depend on the event order. */
export interface OrderedHistory {
  readonly columns: Columns;
  /** The 1-based line of each event; undefined if every event's line equals its position. */
  readonly lines: Int32Array | undefined;
  readonly nemesis?: readonly HistoryEvent[];
}

export interface TimeOptions {
  /** The maximum clock skew. Each operation is widened by this much at both ends. */
  readonly slackNs: number;
}

/**
 * Reorders a history by timestamp and renumbers all positions. At equal timestamps, invocations
 * come before completions. An operation whose end precedes its start spans the interval between the
 * two. The recorded times are not changed.
 *
 * Only nemesis events and the invocations and `ok` completions of the columns keep a position.
 */
export function orderByTime<History extends OrderedHistory>(
  history: History,
  { slackNs }: TimeOptions,
): History {
  const { columns, lines, nemesis = [] } = history;
  const { refused, linesForTimes } = columns;
  const all = refused === undefined ? [columns] : [columns, refused];
  const { ordered, positions, nemesisPositions } = computeTimeOrder(all, slackNs, nemesis);
  const [its = columns, others] = ordered;
  return {
    ...history,
    columns: {
      ...its,
      ...(linesForTimes === undefined
        ? {}
        : { linesForTimes: pickLineNumbers(linesForTimes, positions) }),
      ...(others === undefined ? {} : { refused: others }),
    },
    lines: pickLineNumbers(lines, positions),
    ...(history.nemesis === undefined
      ? {}
      : {
          nemesis: nemesis
            .map((event, i) => ({ ...event, index: nemesisPositions[i] as number }))
            .toSorted((a, b) => a.index - b.index),
        }),
  };
}

/** A set of columns that is being reordered. Its rows are numbered from `firstRow`. */
interface ColumnReordering {
  readonly columns: Columns;
  readonly firstRow: number;
  readonly targets: Int32Array;
  readonly invoke: Int32Array;
  readonly return: Int32Array;
  /** The next free row of each group. */
  readonly next: Int32Array;
  /** Returns the group of a row. Failed operations are grouped by key. */
  readonly groupOf: (row: number) => number;
}

/** Returns the reordered columns, each event's old position, and the new nemesis positions. */
function computeTimeOrder(
  all: readonly Columns[],
  slackNs: number,
  nemesis: readonly HistoryEvent[],
): {
  readonly ordered: readonly Columns[];
  readonly positions: Int32Array;
  readonly nemesisPositions: Int32Array;
} {
  let rows = 0;
  const moved = all.map((columns, i): ColumnReordering => {
    const firstRow = rows;
    rows += columns.size;
    const isByKey = i > 0;
    return {
      columns,
      firstRow,
      targets: new Int32Array(columns.size),
      invoke: new Int32Array(allocateSameSizeBuffer(columns.invoke)),
      return: new Int32Array(allocateSameSizeBuffer(columns.return)).fill(NEVER),
      next: isByKey ? firstRowOfEachKey(columns) : new Int32Array(1),
      groupOf: isByKey ? (row) => (columns.key[row] as number) - NO_KEY_OR_NODE : () => 0,
    };
  });
  const times = new Float64Array(2 * rows);
  for (const reordering of moved) fillEventTimes(times, reordering, slackNs);
  const events = eventsByTime(times);
  const positions = new Int32Array(events.length + nemesis.length);
  const nemesisPositions = new Int32Array(nemesis.length);
  const faults = [...nemesis.entries()].toSorted(([, a], [, b]) => a.time - b.time);
  let position = 0;
  let at = 0;
  /** On a tie, a fault goes between invocations and completions, so that it overlaps both. */
  const addNemesis = (until: number, isEnd: boolean): void => {
    for (let next = faults[at]; next !== undefined; next = faults[++at]) {
      const [i, { time, index }] = next;
      if (isEnd ? time > until : time >= until) return;
      nemesisPositions[i] = position;
      positions[position++] = index;
    }
  };
  const [first, second] = moved;
  const secondRow = second?.firstRow ?? Infinity;
  for (let i = 0; i < events.length; i++) {
    const event = events[i] as number;
    if (at < faults.length) addNemesis(times[event] as number, (event & 1) === 1);
    const its = ((event >>> 1 < secondRow ? first : second) ?? first) as ColumnReordering;
    const row = (event >>> 1) - its.firstRow;
    if ((event & 1) === 0) {
      const group = its.groupOf(row);
      const target = its.next[group] as number;
      its.next[group] = target + 1;
      its.targets[row] = target;
      its.invoke[target] = position;
      positions[position++] = its.columns.invoke[row] as number;
    } else {
      its.return[its.targets[row] as number] = position;
      positions[position++] = its.columns.return[row] as number;
    }
  }
  addNemesis(Infinity, true);
  const ordered = moved.map((its) => ({
    ...(its.targets.every((target, row) => target === row)
      ? its.columns
      : permuteRows(its.columns, its.targets)),
    invoke: its.invoke,
    return: its.return,
  }));
  return { ordered, positions, nemesisPositions };
}

function fillEventTimes(times: Float64Array, reordering: ColumnReordering, slackNs: number): void {
  const { firstRow } = reordering;
  const { size, invokeTime, returnTime, return: returns } = reordering.columns;
  for (let row = 0; row < size; row++) {
    const began = invokeTime[row] as number;
    const ended = returnTime[row] as number;
    const at = 2 * (firstRow + row);
    const isOpen = returns[row] === NEVER;
    times[at] = (isOpen || began < ended ? began : ended) - slackNs;
    times[at + 1] = isOpen ? Infinity : (began < ended ? ended : began) + slackNs;
  }
}

function pickLineNumbers(lines: Int32Array | undefined, positions: Int32Array): Int32Array {
  const its = new Int32Array(positions.length);
  for (let i = 0; i < its.length; i++) {
    const position = positions[i] as number;
    its[i] = lines?.[position] ?? position + 1;
  }
  return its;
}

/** The way in which timestamps contradict the line order. */
export type TimesRunBack =
  /** The file concatenates several ordered logs that share no process. */
  | { readonly type: 'joined'; readonly logs: number; readonly position: number }
  /** Timestamps go backwards for any other reason. */
  | { readonly type: 'mixed'; readonly times: number; readonly position: number };

/** What a reader knows about a log beyond its columns. */
export interface LogOrderHints {
  /** Every event has an `index` above that of the previous event, so one recorder wrote them all. */
  readonly isNumbered?: boolean;
  /** The position of each `info`, by the position of its invocation. */
  readonly infoPositions?: ReadonlyMap<number, number>;
}

/**
 * Detects whether timestamps go backwards, and whether concatenated logs explain that: each segment
 * must be ordered, and no process may appear in two segments.
 *
 * @returns the number of logs or backward jumps, and the first jump; undefined if there is none
 */
export function joinedLogs(
  columns: Columns,
  { isNumbered = false, infoPositions }: LogOrderHints = {},
): TimesRunBack | undefined {
  if (areTimesProvablySorted(columns)) return undefined;
  const times = timesByPosition(columns);
  const position = findNextTimeDecrease(times, 0);
  if (position === times.length) return undefined;
  let count = 0;
  for (let at = position; at < times.length; at = findNextTimeDecrease(times, at)) count++;
  return !isNumbered && isConcatenatedLog(columns, times, position, infoPositions)
    ? { type: 'joined', logs: count + 1, position }
    : { type: 'mixed', times: count, position };
}

/** The longest operation, in events, that the quick check supports. A power of two. */
const ORDER_CHECK_WINDOW_SIZE = 1 << 15;

/** A low-memory check that times never decrease. An operation longer than the window fails it. */
function areTimesProvablySorted(columns: Columns): boolean {
  const { size, invoke, return: returns, invokeTime, returnTime } = columns;
  /** A ring buffer of the times of upcoming completions, indexed by position. */
  const ends = new Float64Array(ORDER_CHECK_WINDOW_SIZE).fill(Number.NaN);
  let last = -Infinity;
  let position = 0;
  let lastReturn = 0;
  for (let row = 0; row <= size; row++) {
    const begin = row < size ? (invoke[row] as number) : lastReturn + 1;
    for (; position < begin; position++) {
      const time = ends[position & (ORDER_CHECK_WINDOW_SIZE - 1)] as number;
      if (time < last) return false;
      if (time >= last) last = time;
      ends[position & (ORDER_CHECK_WINDOW_SIZE - 1)] = Number.NaN;
    }
    if (row === size) break;
    const time = invokeTime[row] as number;
    const end = returns[row] as number;
    if (time < last || (end !== NEVER && end - begin >= ORDER_CHECK_WINDOW_SIZE)) return false;
    last = time;
    if (end === NEVER) continue;
    ends[end & (ORDER_CHECK_WINDOW_SIZE - 1)] = returnTime[row] as number;
    if (end > lastReturn) lastReturn = end;
  }
  return true;
}

/** Returns each event's time, or NaN at positions without an invocation or an `ok`. */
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

/** Returns the next position at which time goes backwards, or the length if there is none. */
function findNextTimeDecrease(times: Float64Array, from: number): number {
  let last = -Infinity;
  for (let position = from; position < times.length; position++) {
    const time = times[position] as number;
    if (time >= last) last = time;
    else if (time < last) return position;
  }
  return times.length;
}

/** @param first - the first position at which time goes backwards */
function isConcatenatedLog(
  columns: Columns,
  times: Float64Array,
  first: number,
  infoPositions: LogOrderHints['infoPositions'],
): boolean {
  const { size, invoke, return: returns, process: processes } = columns;
  const logOf = new Map<number, number>();
  let log = 0;
  let end = first;
  for (let row = 0; row < size; row++) {
    for (; (invoke[row] as number) >= end; log++) end = findNextTimeDecrease(times, end);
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
