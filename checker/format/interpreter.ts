import type { HistoryEvent } from '../history/history.ts';
import type { ParsedFileRecord, Position } from './entries.ts';
import type { TimeOriginAndUnit } from './timestamps.ts';
import type { HistoryValueShape } from './shape.ts';
import type { FieldLedger } from './fields/ledger.ts';
import type { FieldReport } from './fields/usage.ts';
import type { ColumnHistory } from '../history/column-pairing.ts';

/** An event as parsed from a file. Its time is undefined if the file has no timestamps. */
export type ParsedEvent = Omit<HistoryEvent, 'index' | 'time'> & {
  readonly time: number | undefined;
};

/** Receives an event and its position in the file. */
export type ParsedEventCallback = (event: ParsedEvent, location: Position) => void;

/** Converts the entries of one file into events. */
export interface EntryInterpreter {
  /** Interprets one entry. Returns an error message if the entry is invalid. */
  take(entry: ParsedFileRecord, emit: ParsedEventCallback): string | undefined;
  /** Called once, first, with a sample of entries from which to infer fields and time units. */
  learn?(entries: readonly ParsedFileRecord[]): void;
  /** Inspects an entry before `take` to infer the shape. Returns true once that is decided. */
  probe?(entry: ParsedFileRecord): boolean;
  readonly shape?: HistoryValueShape;
  /** The `index` of the last event. Not finite unless every event has an index above the previous one. */
  readonly lastIndex?: number;
  /** Whether the events of one client have more than one process number. Final after `end`. */
  readonly hasSplitClients?: boolean;
  /** Validates the input as a whole after the last entry. Returns an error message, if any. */
  check?(): string | undefined;
  /** Emits the events that could only be produced after the last entry. */
  end(emit: ParsedEventCallback): void;
  /** A cheaper `end` that returns columns; undefined if impossible, as after an emitted event. */
  columns?(): ColumnHistoryWithLines | undefined;
  /** Whether any event has a timestamp. Defaults to true. */
  readonly hasTimes?: boolean;
  /** The origin and unit of the timestamps; undefined if they are not comparable across files. */
  readonly clock?: TimeOriginAndUnit | undefined;
  /** The original names of processes that had to be renumbered. */
  readonly processNames?: ReadonlyMap<number, string>;
  readonly ledger: FieldLedger;
  /** The report of the ledger, with the interpreter's own findings if it has any. */
  readonly fields?: FieldReport;
  /** Human-readable notes on input that was skipped or ambiguous. */
  readonly remarks: readonly string[];
}

/** A history read from entries with start and end times. */
export interface ColumnHistoryWithLines extends ColumnHistory {
  /** The 1-based line of each event, indexed by position. */
  readonly lines: Int32Array;
}
