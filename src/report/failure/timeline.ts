import type { InstantForm } from '../../../checker/index.ts';
import { formatInstant } from '../../lib/duration.ts';
import { processOf } from '../../results/operation-text.ts';
import type { ReportedOperation, ReportedPart } from '../../results/verdict.ts';

/** One operation as a bar: from where to where, in the order of events. */
export interface Bar {
  readonly operation: ReportedPart;
  /** Its number in the table, from 1. */
  readonly number: number;
  /** Place of its invocation among the events that are drawn, from 0. */
  readonly begin: number;
  /** Place of its completion; undefined if it never completed. */
  readonly end: number | undefined;
  /** True for the one that no order can hold. */
  readonly isCulprit: boolean;
}

export interface Lane {
  readonly title: string;
  /** From left to right. They do not overlap. */
  readonly bars: readonly Bar[];
}

/** What both timelines draw. */
export interface Timeline {
  readonly lanes: readonly Lane[];
  /** Of each event that is drawn, in order; undefined for the checker's own. */
  readonly instants: readonly (Instant | undefined)[];
}

/** Nanoseconds since the run began; or what is told instead, where the file has no times: `line 7`. */
export type Instant = number | string;

/**
 * Orders the events of a counterexample: a lane for each process, the checker's own write first. A process
 * whose operations overlap gets several lanes. Events are
 * drawn one after the other; how long it took between two is told, not drawn, since it may be microseconds
 * here and minutes there.
 *
 * @param culprit - id of the operation that no order can hold
 */
export function timelineOf(operations: readonly ReportedPart[], culprit: number): Timeline {
  const events = operations
    .flatMap((operation, i) => {
      const begin = { i, time: beginOf(operation), position: operation.id, isEnd: false };
      const position = operation.returnIndex ?? operation.recordedReturnIndex ?? null;
      if (position === null) return [begin];
      return [begin, { i, time: endOf(operation), position, isEnd: true }];
    })
    .toSorted((a, b) => a.position - b.position);
  const begins = new Map<number, number>();
  const completes = new Map<number, number>();
  for (const [place, { i, isEnd }] of events.entries()) (isEnd ? completes : begins).set(i, place);
  const lanes: { readonly title: string; readonly bars: Bar[] }[] = [];
  for (const [i, operation] of operations.entries()) {
    const title = laneOf(operation);
    const bar: Bar = {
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
    instants: events.map(({ time, i }) => (operations[i]?.isOwn === true ? undefined : time)),
  };
}

export function beginOf(operation: ReportedOperation): Instant {
  return operation.invokeTime ?? `line ${operation.line}`;
}

/** Undefined where it never completed. */
export function endOf({ returnTime, returnLine }: ReportedOperation): Instant | undefined {
  return returnTime ?? (returnLine === undefined ? undefined : `line ${returnLine}`);
}

function laneOf(operation: ReportedPart): string {
  return operation.isOwn ? 'before' : processOf(operation);
}

/** What a bar says: the call and its answer, without the key that all share. */
export function labelOf({ operation }: Bar): string {
  const { description, key } = operation;
  return key === null ? description : description.replace(` of ${key}`, '');
}

/** `0.010 s`, more exact where milliseconds do not tell the events apart. */
export function instantsText(instants: readonly (Instant | undefined)[]): readonly string[] {
  const isEarly = instants.every((instant) => typeof instant !== 'number' || instant < 1e6);
  const forms: readonly InstantForm[] = isEarly ? [3, 'µs', 'ns'] : [3, 6, 9];
  const different = new Set(instants).size;
  let texts: readonly string[] = [];
  for (const form of forms) {
    texts = instants.map((instant) =>
      typeof instant === 'number' ? formatInstant(instant, form) : (instant ?? ''),
    );
    if (new Set(texts).size === different) break;
  }
  return texts;
}
