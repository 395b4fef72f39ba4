import type { Clock } from './instants.ts';
import type { Completions } from './completions.ts';
import { inOrder, type EventOrder } from './event-order.ts';
import type { ColumnPairing } from '../history/column-pairing.ts';
import type { HistoryReader, ReadError } from './history-reader.ts';
import type { ScanError, ScannedHistory } from './json/scan.ts';
import type { Shape } from './shape.ts';

/** Where and why an input is no history; the column where its format has more than one entry a line. */
export interface ColumnError {
  readonly type: ScanError['type'];
  readonly line: number;
  readonly column?: number;
  readonly message: string;
  readonly code?: ReadError['code'];
}

/** A history of any format. */
export interface ReadColumns extends ScannedHistory {
  /** The line of each event, from 1; undefined where it is its position. */
  readonly lines: Int32Array | undefined;
  /** What was left out, or taken in one of several ways: a sentence each, for people. */
  readonly remarks: readonly string[];
  /** What its times count from; undefined where it has none, or none that others can be compared with. */
  readonly clock?: Clock | undefined;
  /** Present: events were put in another order than that of the file. */
  readonly isRearranged?: true;
  /** Absent if the format fixes what its values are. */
  readonly shape?: Shape | undefined;
}

export type ColumnResult =
  | { readonly ok: true; readonly history: ReadColumns }
  | { readonly ok: false; readonly error: ColumnError };

/** Reads a history from chunks of bytes that may end anywhere into columns. */
export interface ColumnReader {
  /** The chunk may be reused by its owner after the call. @returns the first error, which ends it */
  push(chunk: Uint8Array): ColumnError | undefined;
  /** @param isWhole - false where nobody read on to the end. Default true */
  finish(isWhole?: boolean): ColumnResult;
}

/** The error as columns tell it. */
export function told(error: ReadError | undefined): ColumnError | undefined {
  if (error === undefined) return undefined;
  return { ...error, type: error.code === undefined ? 'line' : 'history' };
}

export interface FinishOptions {
  /** False where nobody read on to the end. Default true. */
  readonly isWhole?: boolean | undefined;
  /** What completions have changed. */
  readonly completions?: Completions | undefined;
  /** Present: operations stand in this order, whatever the other one says. */
  readonly order?: EventOrder | undefined;
}

/** Ends the input of a reader whose sink is the pairing. */
export function finished(
  reader: HistoryReader,
  pairing: ColumnPairing,
  { isWhole, completions, order }: FinishOptions,
): ColumnResult {
  const { error: cause, history } = reader.endInColumns(isWhole);
  const error = told(cause);
  if (error !== undefined) return { ok: false, error };
  const { processNames } = reader;
  // What was recorded as a whole is in the order of its times by now.
  const isOrdered = history !== undefined;
  const hasTimes = isOrdered || reader.hasTimes;
  const read = { lines: reader.lines, ...(history ?? pairing.finish()) };
  const remarks = [...reader.remarks, ...(completions?.remarks(read.lines) ?? [])];
  const columns = {
    ...read.columns,
    ...(processNames.size > 0 ? { processNames } : {}),
    ...(hasTimes ? {} : { linesForTimes: reader.allLines }),
  };
  const { isTorn: torn, clock, shape, isNumbered } = reader;
  const whole = { ...read, columns, torn, remarks, clock, shape };
  const evidence = { order, isNumbered, infoPositions: pairing.infoPositions };
  return {
    ok: true,
    history: hasTimes && !isOrdered ? inOrder(fromEarliest(whole), evidence) : whole,
  };
}

/**
 * Times count from the first line, and a later line may have an earlier time, as in joined logs.
 * This moves the origin to the earliest event. It changes the columns in place.
 */
function fromEarliest(history: ReadColumns): ReadColumns {
  const { columns, clock, nemesis } = history;
  const all = columns.refused === undefined ? [columns] : [columns, columns.refused];
  const times = all.flatMap(({ invokeTime, returnTime }) => [invokeTime, returnTime]);
  let least = nemesis.reduce((min, { time }) => Math.min(min, time), 0);
  for (const column of times) {
    for (let row = 0; row < column.length; row++) {
      if ((column[row] as number) < least) least = column[row] as number;
    }
  }
  if (least === 0 || !Number.isFinite(least)) return history;
  const shift = Math.floor(least);
  for (const column of times) {
    for (let row = 0; row < column.length; row++) column[row] = (column[row] as number) - shift;
  }
  return {
    ...history,
    nemesis: nemesis.map((event) => ({ ...event, time: event.time - shift })),
    clock: clock && { ...clock, zeroNs: clock.zeroNs + BigInt(shift) },
  };
}
