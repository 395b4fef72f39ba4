import type { InstantForm } from '../../../checker/index.ts';
import { formatTimeSinceStart } from '../../lib/duration.ts';
import { formatProcess, labelOperation } from '../../results/operation-text.ts';
import type { ReportedOperation, CounterexampleOperation } from '../../results/verdict.ts';

export interface OperationBar {
  readonly operation: CounterexampleOperation;
  /** The operation's number in the table, from 1. */
  readonly number: number;
  /** The position of the invocation among the drawn events, from 0. */
  readonly begin: number;
  /** The position of the completion; undefined if the operation never completed. */
  readonly end: number | undefined;
  readonly isCulprit: boolean;
}

export interface ProcessLane {
  readonly title: string;
  /** The bars from left to right. They do not overlap. */
  readonly bars: readonly OperationBar[];
}

/** The layout that the text and SVG timelines share. */
export interface CounterexampleLayout {
  readonly lanes: readonly ProcessLane[];
  /** The timestamp of each drawn event; undefined for synthetic events. */
  readonly timestamps: readonly (TimestampOrLineLabel | undefined)[];
}

/** Nanoseconds since the start of the run, or a label such as `line 7` if the file has no times. */
export type TimestampOrLineLabel = number | string;

/**
 * Lays out a counterexample with one lane per process and the synthetic operation first. A process
 * with overlapping operations gets several lanes. Events are evenly spaced, because real gaps range
 * from microseconds to minutes.
 *
 * @param culprit - the id of the operation that cannot be linearized
 */
export function buildTimeline(
  operations: readonly CounterexampleOperation[],
  culprit: number,
): CounterexampleLayout {
  const events = operations
    .flatMap((operation, i) => {
      const begin = { i, time: invokeTimestampOf(operation), position: operation.id, isEnd: false };
      const position = operation.returnIndex ?? operation.recordedReturnIndex ?? null;
      if (position === null) return [begin];
      return [begin, { i, time: returnTimestampOf(operation), position, isEnd: true }];
    })
    .toSorted((a, b) => a.position - b.position);
  const begins = new Map<number, number>();
  const completes = new Map<number, number>();
  for (const [slot, { i, isEnd }] of events.entries()) (isEnd ? completes : begins).set(i, slot);
  const lanes: { readonly title: string; readonly bars: OperationBar[] }[] = [];
  for (const [i, operation] of operations.entries()) {
    const title = operation.isOwn ? 'before' : formatProcess(operation);
    const bar: OperationBar = {
      operation,
      number: i + 1,
      begin: begins.get(i) ?? 0,
      end: completes.get(i),
      isCulprit: operation.id === culprit && !operation.isWeak,
    };
    const free = lanes.find(
      (lane) => lane.title === title && (lane.bars.at(-1)?.end ?? Infinity) < bar.begin,
    );
    if (free === undefined) lanes.push({ title, bars: [bar] });
    else free.bars.push(bar);
  }
  return {
    lanes,
    timestamps: events.map(({ time, i }) => (operations[i]?.isOwn === true ? undefined : time)),
  };
}

/** Returns the x coordinate of each event, so that every bar is at least `widthOf(bar)` wide. */
export function computeEventXPositions(
  { lanes, timestamps }: CounterexampleLayout,
  { left, gap }: { readonly left: number; readonly gap: number },
  widthOf: (bar: OperationBar) => number,
): readonly number[] {
  const endingAt = new Map(lanes.flatMap(({ bars }) => bars).map((bar) => [bar.end, bar]));
  const xs: number[] = [];
  for (const position of timestamps.keys()) {
    const previous = xs.at(-1);
    const bar = endingAt.get(position);
    const barEnd = bar === undefined ? 0 : (xs[bar.begin] ?? left) + widthOf(bar);
    xs.push(Math.max(previous === undefined ? left : previous + gap, barEnd));
  }
  return xs;
}

export function invokeTimestampOf(operation: ReportedOperation): TimestampOrLineLabel {
  return operation.invokeTime ?? `line ${operation.line}`;
}

/** Returns undefined if the operation never completed. */
export function returnTimestampOf(operation: ReportedOperation): TimestampOrLineLabel | undefined {
  const { returnTime, returnLine } = operation;
  return returnTime ?? (returnLine === undefined ? undefined : `line ${returnLine}`);
}

/** Returns the label of a bar: the call and its result, without the key that all bars share. */
export function formatBarLabel({ operation }: OperationBar): string {
  return labelOperation(operation, operation.key);
}

/** Formats timestamps as `0.010 s`, with more digits if needed to distinguish them. */
export function formatTimestamps(
  timestamps: readonly (TimestampOrLineLabel | undefined)[],
): readonly string[] {
  const isEarly = timestamps.every((timestamp) => typeof timestamp !== 'number' || timestamp < 1e6);
  const forms: readonly InstantForm[] = isEarly ? [3, 'µs', 'ns'] : [3, 6, 9];
  const different = new Set(timestamps).size;
  let texts: readonly string[] = [];
  for (const form of forms) {
    texts = timestamps.map((timestamp) =>
      typeof timestamp === 'number' ? formatTimeSinceStart(timestamp, form) : (timestamp ?? ''),
    );
    if (new Set(texts).size === different) break;
  }
  return texts;
}
