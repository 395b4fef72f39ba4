import type { TimeOriginAndUnit } from './timestamps.ts';
import type { Completions } from './completions.ts';
import type { EventOrder } from './formats.ts';
import type { ColumnPairing } from '../history/column-pairing.ts';
import type { HistoryReader, ReadError } from './history-reader.ts';
import type { ScanError, ScannedHistory } from './json/scan.ts';
import type { HistoryValueShape } from './shape.ts';
import type { FieldReport } from './fields/usage.ts';
import { joinedLogs, orderByTime, type LogOrderHints } from '../history/order-by-time.ts';

/** An error in the input. `column` is set if the format allows several entries per line. */
export interface ColumnError {
  readonly type: ScanError['type'];
  readonly line: number;
  readonly column?: number;
  readonly message: string;
  readonly code?: ReadError['code'];
}

/** A history in columns, read from any format. */
export interface ReadColumns extends ScannedHistory {
  /** The 1-based line of each event; undefined if every event's line equals its position. */
  readonly lines: Int32Array | undefined;
  /** Human-readable notes on input that was skipped or ambiguous. */
  readonly remarks: readonly string[];
  /** How the fields of the file were used. */
  readonly fields?: FieldReport;
  /** The origin and unit of the timestamps; undefined if they are missing or not comparable. */
  readonly clock?: TimeOriginAndUnit | undefined;
  /** Set if the events were reordered relative to the file. */
  readonly isRearranged?: true;
  /** Absent if the format fixes what its values are. */
  readonly shape?: HistoryValueShape | undefined;
}

/** The parsed history, or the first error in the input. */
export type ColumnResult =
  | { readonly ok: true; readonly history: ReadColumns }
  | { readonly ok: false; readonly error: ColumnError };

/** A streaming parser from bytes to columns. Chunks may end anywhere. */
export interface ColumnReader {
  /** Parses a chunk, which the caller may then reuse. Returns the first error, which is final. */
  push(chunk: Uint8Array): ColumnError | undefined;
  /** @param isWhole - false if the input was not read to its end; defaults to true */
  finish(isWhole?: boolean): ColumnResult;
}

export function toColumnError(error: ReadError | undefined): ColumnError | undefined {
  if (error === undefined) return undefined;
  return { ...error, type: error.code === undefined ? 'line' : 'history' };
}

export interface ColumnFinalizeOptions {
  /** Supplies notes on the operations whose value was changed by their completion. */
  readonly completions: Completions | undefined;
  /** Forces this event order, even if the other order contradicts it. */
  readonly order: EventOrder | undefined;
}

/** Finishes a reader that feeds `pairing`, and returns the history in columns. */
export function finishColumnReading(
  reader: HistoryReader,
  pairing: ColumnPairing,
  { completions, order }: ColumnFinalizeOptions,
  isWhole?: boolean,
): ColumnResult {
  const { error: cause, history } = reader.endInColumns(isWhole);
  const error = toColumnError(cause);
  if (error !== undefined) return { ok: false, error };
  const { processNames } = reader;
  // A history with one record per operation is already sorted by time.
  const isOrdered = history !== undefined;
  const hasTimes = isOrdered || reader.hasTimes;
  const read = { lines: reader.lines, ...(history ?? pairing.finish()) };
  const remarks = [...reader.remarks, ...(completions?.remarks(read.lines) ?? [])];
  const columns = {
    ...read.columns,
    ...(processNames.size > 0 ? { processNames } : {}),
    ...(hasTimes ? {} : { linesForTimes: reader.allLines }),
  };
  const { isTorn: torn, clock, shape, isNumbered, fields } = reader;
  const whole = { ...read, columns, torn, remarks, fields, clock, shape };
  const evidence = { order, isNumbered, infoPositions: pairing.infoPositions };
  return {
    ok: true,
    history: hasTimes && !isOrdered ? orderEvents(rebaseTimesToEarliest(whole), evidence) : whole,
  };
}

/** Moves the time origin, in place, to the earliest event: in joined logs it may come late. */
function rebaseTimesToEarliest(history: ReadColumns): ReadColumns {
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

/**
 * Puts a history into real-time order. That is the line order, except for concatenated logs of
 * several clients, which are sorted by timestamp. Adds a note if timestamps contradict the lines.
 *
 * @param order - overrides the detection
 */
export function orderEvents(
  history: ReadColumns,
  { order, ...evidence }: LogOrderHints & { readonly order?: EventOrder | undefined },
): ReadColumns {
  if (order === 'time') return { ...orderByTime(history, { slackNs: 0 }), isRearranged: true };
  const found = order === undefined ? joinedLogs(history.columns, evidence) : undefined;
  if (found === undefined) return history;
  const { position } = found;
  const line = history.lines?.[position] ?? position + 1;
  if (found.type === 'joined') {
    const note =
      `the file concatenates ${found.logs} logs (the second begins in line ${line}): ` +
      'operations are ordered by timestamp, assuming synchronized clocks; pass --order lines ' +
      'to keep the file order';
    const ordered = orderByTime(history, { slackNs: 0 });
    return { ...ordered, isRearranged: true, remarks: [...history.remarks, note] };
  }
  const note =
    `timestamps go backwards (${found.times === 1 ? '' : `${found.times} times, first `}in ` +
    `line ${line}): the line order is used; pass --order time to order by timestamp`;
  return { ...history, remarks: [...history.remarks, note] };
}
