import { DISTINCT_FUNCTIONS_MAX, NameIdTable } from '../history/column-pairing.ts';
import { DoubleColumn, IntegerColumn } from '../history/growable-columns.ts';
import type { HistoryEvent, Json } from '../history/history.ts';
import { asArrayOrEmpty } from '../history/json.ts';
import { FAILED_OPERATION_MARK, separateFailedOps } from '../history/failed.ts';
import {
  NO_KEY_OR_NODE,
  allocateColumns,
  NEVER,
  type Columns,
  type FurtherProcesses,
} from '../history/table.ts';
import { eventsByTime } from '../history/time-order.ts';
import { NULL_VALUE_ID, Values } from '../history/values.ts';
import type { Position } from './entries.ts';
import { NUMERIC_FIELDS, type EventMetadata } from './entry-fields.ts';
import type { Timestamp } from './timestamps.ts';
import type { ParsedEventCallback, ColumnHistoryWithLines } from './interpreter.ts';
import { formatProcessName, ProcessNumberAllocator } from './process-numbers.ts';

/** An operation recorded as one entry with a start and an end time. */
export interface OperationInterval<Time = Timestamp> {
  readonly start: Time;
  /** Undefined if the outcome and the end time are unknown. */
  readonly end: Time | undefined;
  readonly outcome: 'ok' | 'fail' | 'info';
  /** Null if the file names no process. */
  readonly process: Json;
  readonly input: Json;
  readonly output: Json;
  readonly common: Pick<HistoryEvent, 'f' | 'key' | 'node'>;
  /** The metadata of the completion. */
  readonly more: Omit<EventMetadata, 'node'>;
  readonly location: Position;
}

/** An interval for the fast path, with value ids from `TimedOperationStore.values` and split timestamps. */
export interface FastPathInterval {
  readonly start: number;
  readonly startRest: number;
  /** Infinity if the outcome and the end time are unknown. */
  readonly end: number;
  readonly endRest: number;
  /** An index into `OUTCOMES`. */
  readonly outcome: number;
  readonly process: number;
  readonly f: number;
  /** A string id, or NULL. */
  readonly key: number;
  readonly input: number;
  readonly output: number;
  /** String ids, or NULL. */
  readonly node: number;
  readonly servedBy: number;
  readonly line: number;
}

const OUTCOMES: readonly OperationInterval['outcome'][] = ['ok', 'fail', 'info'];
const [OK, FAIL, INFO] = [0, 1, 2];
/** The three states of a completion's `applied` field. */
const [APPLIED_UNSET, APPLIED, NOT_APPLIED] = [0, 1, 2];

/**
 * Stores operations with start and end times, in any order. It uses columns because objects may not
 * fit in memory. At equal timestamps, invocations come before completions.
 *
 * An operation that overlaps another of its process, or follows an indeterminate one, gets a new
 * process number. This cannot change the verdict, which depends only on start and end times.
 */
export class TimedOperationStore {
  readonly values: Values;
  readonly #isShared: boolean;
  #size = 0;
  #failed = 0;
  #rowsWithoutStart: number[] = [];
  /** Operation i starts at index 2·i and ends at 2·i+1. An unknown end is infinite. */
  readonly #whole = new DoubleColumn();
  readonly #rest = new DoubleColumn();
  readonly #outcome = new IntegerColumn(OK);
  /** Whether `emitEvents` gave a client more than one process number. */
  hasSplitClients = false;
  readonly #applied = new IntegerColumn(APPLIED_UNSET);
  // The following columns hold ids from `values`.
  readonly #source = new IntegerColumn(NULL_VALUE_ID);
  readonly #f = new IntegerColumn();
  readonly #key = new IntegerColumn(NULL_VALUE_ID);
  readonly #input = new IntegerColumn(NULL_VALUE_ID);
  readonly #output = new IntegerColumn(NULL_VALUE_ID);
  readonly #node = new IntegerColumn(NULL_VALUE_ID);
  readonly #servedBy = new IntegerColumn(NULL_VALUE_ID);
  readonly #isRedirected = new IntegerColumn(0);
  readonly #error = new IntegerColumn(NULL_VALUE_ID);
  /** The ids of arrays with the fields in `NUMERIC_FIELDS`. */
  readonly #numbers = new IntegerColumn(NULL_VALUE_ID);
  readonly #line = new IntegerColumn(1);
  readonly #column = new IntegerColumn(1);

  /** @param isShared - allocates the columns in shared memory, for use by other threads */
  constructor(isShared: boolean = false) {
    this.#isShared = isShared;
    this.values = new Values(isShared);
  }

  get size(): number {
    return this.#size;
  }

  /** The start is undefined if only the end of an indeterminate operation was recorded. */
  add(interval: OperationInterval<Timestamp | undefined>): void {
    const { start, end, outcome, process, input, output, common, more, location } = interval;
    const { values } = this;
    const row = this.#size;
    if (start === undefined) this.#rowsWithoutStart.push(row);
    this.addFastPath({
      start: start?.whole ?? Infinity,
      startRest: start?.rest ?? 0,
      end: end?.whole ?? Infinity,
      endRest: end?.rest ?? 0,
      outcome: OUTCOMES.indexOf(outcome),
      process: values.id(process),
      f: values.id(common.f),
      key: values.id(common.key ?? null),
      input: values.id(input),
      output: values.id(output),
      node: values.id(common.node ?? null),
      servedBy: values.id(more.servedBy ?? null),
      line: location.line,
    });
    const { applied, error } = more;
    this.#applied.set(row, applied === undefined ? APPLIED_UNSET : applied ? APPLIED : NOT_APPLIED);
    this.#error.set(row, values.id(error ?? null));
    this.#isRedirected.set(row, Number(more.isRedirected === true));
    if (NUMERIC_FIELDS.some((name) => more[name] !== undefined)) {
      this.#numbers.set(row, values.id(NUMERIC_FIELDS.map((name) => more[name] ?? null)));
    }
    this.#column.set(row, location.column);
  }

  addFastPath(interval: FastPathInterval): void {
    const row = this.#size++;
    const { outcome } = interval;
    if (outcome === FAIL) this.#failed++;
    this.#whole.set(2 * row, interval.start);
    this.#whole.set(2 * row + 1, interval.end);
    this.#rest.set(2 * row, interval.startRest);
    this.#rest.set(2 * row + 1, interval.endRest);
    this.#outcome.set(row, outcome);
    this.#source.set(row, interval.process);
    this.#f.set(row, interval.f);
    this.#key.set(row, interval.key);
    this.#input.set(row, interval.input);
    this.#output.set(row, interval.output);
    this.#node.set(row, interval.node);
    this.#servedBy.set(row, interval.servedBy);
    this.#line.set(row, interval.line);
  }

  /** Emits the events of all operations in time order. */
  emitEvents(nsPerUnit: number, emit: ParsedEventCallback): void {
    const { values } = this;
    const events = this.#sortEventsByTime();
    const { processes, furtherProcesses } = this.#assignProcessNumbers(events);
    this.hasSplitClients = furtherProcesses.of.some((its, i) => its !== furtherProcesses.from + i);
    const timeOf = this.#createEventTimeLookup(events, nsPerUnit);
    const text = (id: number): string | undefined =>
      id === NULL_VALUE_ID ? undefined : (values.value(id) as string);
    for (const event of events) {
      const row = event >>> 1;
      const [key, node] = [text(this.#key.get(row)), text(this.#node.get(row))];
      const its = {
        f: values.value(this.#f.get(row)) as string,
        ...(key === undefined ? {} : { key }),
        ...(node === undefined ? {} : { node }),
        time: timeOf(event),
        process: processes[row] as number,
      };
      const location = { line: this.#line.get(row), column: this.#column.get(row) };
      const input = values.value(this.#input.get(row));
      if ((event & 1) === 0) {
        emit({ ...its, type: 'invoke', value: input }, location);
        continue;
      }
      const type = OUTCOMES[this.#outcome.get(row)] ?? 'info';
      const value = type === 'ok' ? values.value(this.#output.get(row)) : input;
      emit({ ...its, ...this.#metadataOfRow(row), type, value }, location);
    }
  }

  /** Returns the history that `emitEvents` would produce, as columns. Nothing may be added afterwards. */
  toColumns(nsPerUnit: number): ColumnHistoryWithLines {
    const events = this.#sortEventsByTime();
    const { processes, ...names } = this.#assignProcessNumbers(events);
    const timeOf = this.#createEventTimeLookup(events, nsPerUnit);
    const [functions, keys, nodes] = [new NameIdTable(), new NameIdTable(), new NameIdTable()];
    const numberOf = (names: NameIdTable, text: number): number =>
      text === NULL_VALUE_ID ? NO_KEY_OR_NODE : names.internNameById(text, this.values);
    const columns: Columns = {
      ...allocateColumns(this.#size, this.#isShared),
      functions: functions.texts,
      keys: keys.texts,
      nodes: nodes.texts,
      values: this.values,
      ...names,
    };
    columns.output.fill(NULL_VALUE_ID);
    columns.applied.fill(1);
    columns.return.fill(NEVER);
    columns.returnTime.fill(Infinity);
    columns.servedBy.fill(NO_KEY_OR_NODE);
    const lines = new Int32Array(events.length);
    /** Maps each stored row to its row in the result. */
    const resultRows = new Int32Array(this.#size);
    let next = 0;
    for (let position = 0; position < events.length; position++) {
      const event = events[position] as number;
      const row = event >>> 1;
      lines[position] = this.#line.get(row);
      const outcome = this.#outcome.get(row);
      if ((event & 1) === 0) {
        const at = next++;
        resultRows[row] = at;
        // No model has this many functions, so an earlier one is already reported as unknown.
        const f = numberOf(functions, this.#f.get(row));
        columns.f[at] = Math.min(f, DISTINCT_FUNCTIONS_MAX - 1);
        columns.input[at] = this.#input.get(row);
        columns.invoke[at] = position;
        columns.process[at] = processes[row] as number;
        columns.invokeTime[at] = timeOf(event);
        columns.key[at] = numberOf(keys, this.#key.get(row));
        columns.node[at] = numberOf(nodes, this.#node.get(row));
      } else if (outcome === OK) {
        const at = resultRows[row] as number;
        columns.output[at] = this.#output.get(row);
        columns.applied[at] = this.#applied.get(row) === NOT_APPLIED ? 0 : 1;
        columns.return[at] = position;
        columns.returnTime[at] = timeOf(event);
        columns.servedBy[at] = numberOf(nodes, this.#servedBy.get(row));
        columns.isRedirected[at] = this.#isRedirected.get(row);
      } else if (outcome === FAIL) {
        columns.return[resultRows[row] as number] = FAILED_OPERATION_MARK;
      }
    }
    return {
      columns: this.#failed === 0 ? columns : separateFailedOps(columns),
      failed: this.#failed,
      nemesis: [],
      events: events.length,
      lines,
    };
  }

  #metadataOfRow(row: number): OperationInterval['more'] {
    const { values } = this;
    const applied = this.#applied.get(row);
    const servedBy = values.value(this.#servedBy.get(row));
    const error = values.value(this.#error.get(row));
    const numbers = values.value(this.#numbers.get(row));
    return {
      ...(applied === APPLIED_UNSET ? {} : { applied: applied === APPLIED }),
      ...(typeof servedBy === 'string' ? { servedBy } : {}),
      ...(this.#isRedirected.get(row) === 1 ? { isRedirected: true } : {}),
      ...(typeof error === 'string' ? { error } : {}),
      ...Object.fromEntries(
        NUMERIC_FIELDS.flatMap((name, i) => {
          const number = asArrayOrEmpty(numbers)[i] ?? null;
          return number === null ? [] : [[name, number]];
        }),
      ),
    };
  }

  /** An operation without a start may have taken effect at any time, so it starts with the history. */
  #fillMissingStarts(): void {
    if (this.#rowsWithoutStart.length === 0) return;
    const { whole, rest } = this.earliestStart;
    for (const row of this.#rowsWithoutStart) {
      this.#whole.set(2 * row, whole);
      this.#rest.set(2 * row, rest);
    }
    this.#rowsWithoutStart = [];
  }

  #sortEventsByTime(): Int32Array {
    this.#fillMissingStarts();
    const count = 2 * this.#size;
    const fractions = this.#rest.hasNonZeroValue ? this.#rest.viewLeadingRows(count) : undefined;
    return eventsByTime(this.#whole.viewLeadingRows(count), fractions);
  }

  /** The earliest start time, which is the origin of the times in `toColumns`. */
  get earliestStart(): Timestamp {
    let first = 0;
    for (let row = 1; row < this.#size; row++) {
      const whole = this.#whole.get(2 * row) - this.#whole.get(2 * first);
      if ((whole || this.#rest.get(2 * row) - this.#rest.get(2 * first)) < 0) first = row;
    }
    const whole = this.#whole.get(2 * first);
    return { whole: whole === Infinity ? 0 : whole, rest: this.#rest.get(2 * first) };
  }

  /** Returns a function that gives an event's time in nanoseconds since the first event. */
  #createEventTimeLookup(events: Int32Array, nsPerUnit: number): (event: number) => number {
    const first = events[0] ?? 0;
    const [whole, rest] = [this.#whole.get(first), this.#rest.get(first)];
    return (event) =>
      nsPerUnit * (this.#whole.get(event) - whole) +
      Math.round(nsPerUnit * (this.#rest.get(event) - rest));
  }

  /** Assigns a process number to each operation and collects the original process names. */
  #assignProcessNumbers(events: Int32Array): {
    readonly processes: Float64Array;
    readonly processNames: ReadonlyMap<number, string>;
    readonly furtherProcesses: FurtherProcesses;
  } {
    const sources = new ProcessAllocator(this.values);
    const sourceOf = new Int32Array(this.#size);
    for (let row = 0; row < this.#size; row++)
      sourceOf[row] = sources.registerClient(this.#source.get(row));
    const processes = new Float64Array(this.#size);
    for (const event of events) {
      const row = event >>> 1;
      const source = sourceOf[row] as number;
      if ((event & 1) === 0) processes[row] = sources.acquireProcess(source);
      else if (this.#outcome.get(row) !== INFO)
        sources.releaseProcess(source, processes[row] as number);
    }
    return { processes, processNames: sources.names, furtherProcesses: sources.extraProcesses };
  }
}

/** The client number of operations that name no client. */
const ANONYMOUS_CLIENT = 0;

/** Allocates process numbers to the clients of a file, one for each overlapping operation. */
class ProcessAllocator {
  readonly #values: Values;
  readonly #numbers = new ProcessNumberAllocator();
  /** Maps the value id of a client's name to its number, from 1. */
  readonly #known = new Map<number, number>([[NULL_VALUE_ID, ANONYMOUS_CLIENT]]);
  /** The primary process of each client. */
  readonly #primary = [0];
  readonly #isBusy = [false];
  /** The additional processes of each client that are currently idle. */
  readonly #idle = new Map<number, number[]>();
  readonly names = new Map<number, string>();
  /** The first additional process number. */
  #from: number | undefined;
  #count = 0;
  readonly #primaryByProcess = new DoubleColumn();

  constructor(values: Values) {
    this.#values = values;
  }

  /** Takes the value id of a client's name. Register all clients before `acquireProcess`. */
  registerClient(id: number): number {
    const known = this.#known.get(id);
    if (known !== undefined) return known;
    const name = this.#values.value(id);
    const process = this.#numbers.assignProcessNumber(name);
    if (process !== name) this.names.set(process, formatProcessName(name));
    this.#known.set(id, this.#primary.length);
    this.#isBusy.push(false);
    return this.#primary.push(process) - 1;
  }

  /** Returns the process for an operation of the client that starts now. */
  acquireProcess(source: number): number {
    if (source === ANONYMOUS_CLIENT) return this.#allocateExtraProcess();
    const own = this.#primary[source] as number;
    if (this.#isBusy[source] === true) {
      return this.#idle.get(source)?.pop() ?? this.#allocateExtraProcess(own);
    }
    this.#isBusy[source] = true;
    return own;
  }

  get extraProcesses(): FurtherProcesses {
    return { from: this.#from ?? 0, of: this.#primaryByProcess.viewLeadingRows(this.#count) };
  }

  /** Allocates an extra process, which shares the name of `namesake` if that is given. */
  #allocateExtraProcess(namesake?: number): number {
    const process = this.#numbers.allocate();
    this.#from ??= process;
    this.#primaryByProcess.set(process - this.#from, namesake ?? process);
    this.#count += 1;
    return process;
  }

  releaseProcess(source: number, process: number): void {
    if (source === ANONYMOUS_CLIENT) return;
    if (process === this.#primary[source]) {
      this.#isBusy[source] = false;
      return;
    }
    const idle = this.#idle.get(source);
    if (idle === undefined) this.#idle.set(source, [process]);
    else idle.push(process);
  }
}
