import type { HistoryEvent } from '../history/history.ts';
import type { Entry, Position } from './entries.ts';
import type { Clock } from './instants.ts';
import type { IntervalHistory } from './intervals.ts';
import type { Shape } from './shape.ts';

/** An event as a file tells it; its time is undefined where the file has none. */
export type ToldEvent = Omit<HistoryEvent, 'index' | 'time'> & {
  readonly time: number | undefined;
};

/** Takes an event, and the place in its file that told it. */
export type Emit = (event: ToldEvent, place: Position) => void;

/** Knows what the entries of one source mean. */
export interface Interpreter {
  /** @returns what is wrong with the entry, and what was expected; undefined when nothing is */
  take(entry: Entry, emit: Emit): string | undefined;
  /** Given once, before all others: the first entries of the file, to learn what its fields and times mean. */
  learn?(entries: readonly Entry[]): void;
  /**
   * Receives the first entries after `learn` and before `take`, to decide the shape of the history.
   *
   * @returns true when no further entry is needed
   */
  probe?(entry: Entry): boolean;
  readonly shape?: Shape;
  /** The `index` of the last event. Not finite unless every event has an index above the previous one. */
  readonly lastIndex?: number;
  /** Whether the events of one client have more than one process number. Final after `end`. */
  readonly hasSplitClients?: boolean;
  /** There are no more. @returns what is wrong with all of them; undefined when nothing is */
  check?(): string | undefined;
  /** Emits events that depend on all entries, which were checked. */
  end(emit: Emit): void;
  /**
   * What `end` would emit, as columns, which take less time and memory. Absent, or undefined: only `end` knows, or
   * some events were emitted before.
   */
  columns?(): IntervalHistory | undefined;
  /** Whether any event tells its time. Absent: all do. */
  readonly hasTimes?: boolean;
  /** What its times count from; undefined where other files cannot be compared with it. */
  readonly clock?: Clock | undefined;
  /** What the source calls processes whose numbers are not their names. */
  readonly processNames?: ReadonlyMap<number, string>;
  /** What was left out, or taken in one of several ways: a sentence each, for people. */
  readonly remarks: readonly string[];
}
