import type { KnownStateCut } from './configurations.ts';
import { isBlindWrite } from './state-graph.ts';
import type { Json } from '../history/history.ts';
import { isArray, sameJson } from '../history/json.ts';
import { REJECTED, type Model } from '../models/model.ts';
import { CONTAINER_FUNCTIONS } from './relevance.ts';
import { ABSENT, Cursor, pickColumns, Table, type Columns } from '../history/table.ts';

/** The suffix of a history after a cut: a point where the state of the object is certain. */
export interface HistoryAfterCut {
  /**
   * The operations after the cut, preceded by synthetic operations that establish the state at the
   * cut unless it is the initial state.
   */
  readonly table: Table;
  /** The ids of the synthetic operations. Only these ids are negative. */
  readonly syntheticIds: ReadonlySet<number>;
  /**
   * Returns true if a row's outcome must be treated as unknown, because the operation completed too
   * late or may have taken effect before the cut.
   */
  readonly isWeak: (row: number) => boolean;
}

/**
 * Returns the history after a cut, preceded by synthetic operations that establish the state at the
 * cut. If the whole history is linearizable, so is this suffix: by the definition of a cut, every
 * legal order has reached that state there, with the open operations still to come. Operations that
 * may have taken effect before the cut get an unknown outcome.
 *
 * @param last - the rank of the last event to include
 * @returns undefined if no short sequence of operations is known to reach that state
 */
export function suffixAfterCut(
  cut: KnownStateCut,
  table: Table,
  model: Model,
  last: number,
): HistoryAfterCut | undefined {
  const synthetic = synthesizeSetupOps(cut, table, model);
  if (synthetic === undefined) return undefined;
  const isMaybe = new Set(cut.maybe);
  return buildHistoryAfterCut({
    cut,
    table,
    last,
    synthetic,
    isWeak: (row) => isMaybe.has(row),
    until: undefined,
  });
}

/**
 * Like `suffixAfterCut`, but with one synthetic write that lasts until the cut and so overlaps all
 * operations pending there. The result is stronger, because blind writes that may have taken effect
 * before the cut keep their outcomes: such a write precedes the synthetic write, which overwrites
 * it, if it took effect before the cut, and follows it otherwise.
 *
 * @returns undefined if the construction is impossible or no stronger than `suffixAfterCut`
 */
export function suffixWithOverlappingWrite(
  cut: KnownStateCut,
  table: Table,
  model: Model,
  last: number,
): HistoryAfterCut | undefined {
  const write = model.assign?.(cut.state);
  const event = table.events[cut.rank - 1] ?? 0;
  // The last operation to complete before the cut is omitted, so its position can be reused.
  if (write === undefined || (event & 1) === 0) return undefined;
  const until = table.columns.return[event >>> 1] as number;
  const cursor = new Cursor(table.columns);
  const others = new Set(cut.maybe.filter((row) => !isBlindWrite(cursor.at(row), model)));
  if (cut.maybe.every((row) => others.has(row) || !table.isCompleted(row))) return undefined;
  const synthetic = [{ ...write, output: write.input, process: -1 }];
  return buildHistoryAfterCut({
    cut,
    table,
    last,
    synthetic,
    isWeak: (row) => others.has(row),
    until,
  });
}

interface SuffixOptions {
  readonly cut: KnownStateCut;
  readonly table: Table;
  readonly last: number;
  readonly synthetic: readonly SyntheticOperation[];
  readonly isWeak: (row: number) => boolean;
  /** The completion position of the last synthetic operation. By default it precedes all others. */
  readonly until: number | undefined;
}

function buildHistoryAfterCut({
  cut,
  table,
  last,
  synthetic,
  isWeak,
  until,
}: SuffixOptions): HistoryAfterCut {
  const rows = [...cut.open, ...cut.maybe];
  for (let rank = cut.rank; rank <= last; rank++) {
    const event = table.events[rank] as number;
    if ((event & 1) === 0) rows.push(event >>> 1);
  }
  rows.sort((a, b) => a - b);
  const weak = Uint8Array.from({ length: synthetic.length + rows.length }, (_, i) => {
    const row = rows[i - synthetic.length];
    return row !== undefined && (isWeak(row) || (table.return[row] as number) > last) ? 1 : 0;
  });
  const columns = prependSyntheticRows(
    pickColumns(table.columns, rows),
    synthetic,
    eventTimeAtRank(table, cut.rank - 1),
  );
  if (until !== undefined) columns.return[synthetic.length - 1] = until;
  const rest = new Table(columns);
  const syntheticIds = new Set(synthetic.map((_, i) => rest.id(i)));
  return { table: rest, syntheticIds, isWeak: (row) => weak[row] === 1 };
}

interface SyntheticOperation {
  readonly f: string;
  readonly input: Json;
  readonly output: Json;
  readonly process: number;
}

/** The number of events before a cut that are searched for an operation that produces its state. */
const EVENTS_SEARCHED_MAX = 64;
/** The maximum number of container elements that are restored by synthetic insertions. */
const RESTORED_ELEMENTS_MAX = 100;

/**
 * Returns operations that lead from the initial state to the state at the cut: the model's own
 * assignment, or one insertion per container element, or a copy of one of the last operations
 * before the cut, such as the `acquire` of a lock.
 */
function synthesizeSetupOps(
  cut: KnownStateCut,
  table: Table,
  model: Model,
): readonly SyntheticOperation[] | undefined {
  const { state } = cut;
  if (sameJson(state, model.initial)) return [];
  const write = model.assign?.(state);
  if (write !== undefined) return [{ ...write, output: write.input, process: -1 }];
  const put = CONTAINER_FUNCTIONS[model.structure ?? '']?.put;
  if (put !== undefined && isArray(state)) {
    const synthetic = state.map((input) => ({ f: put, input, output: input, process: -1 }));
    return synthetic.length <= RESTORED_ELEMENTS_MAX ? synthetic : undefined;
  }
  const cursor = new Cursor(table.columns);
  for (let rank = cut.rank - 1; rank >= Math.max(0, cut.rank - EVENTS_SEARCHED_MAX); rank--) {
    const event = table.events[rank] as number;
    if ((event & 1) === 0) continue;
    const operation = cursor.at(event >>> 1);
    const reached = model.step(model.initial, operation);
    if (reached === REJECTED || !sameJson(reached, cut.state)) continue;
    if (model.isReadOnly(operation)) continue;
    const { f, input, output, process } = operation;
    return [{ f, input, output, process }];
  }
  return undefined;
}

function eventTimeAtRank(table: Table, rank: number): number {
  const event = table.events[Math.max(rank, 0)] as number;
  const { invokeTime, returnTime } = table.columns;
  return ((event & 1) === 1 ? returnTime : invokeTime)[event >>> 1] as number;
}

/** Prepends rows for the synthetic operations. */
function prependSyntheticRows(
  columns: Columns,
  synthetic: readonly SyntheticOperation[],
  time: number,
): Columns {
  const functions = [...columns.functions];
  const { values } = columns;
  const size = synthetic.length + columns.size;
  const before = <T extends Int32Array | Float64Array | Uint16Array | Uint8Array>(
    all: T,
    rest: T,
    valueOf: (each: SyntheticOperation, i: number) => number,
  ): T => {
    all.set(rest, synthetic.length);
    for (const [i, each] of synthetic.entries()) all[i] = valueOf(each, i);
    return all;
  };
  const int = (
    rest: Int32Array,
    valueOf: (each: SyntheticOperation, i: number) => number,
  ): Int32Array => before(new Int32Array(size), rest, valueOf);
  const float = (rest: Float64Array, valueOf: (each: SyntheticOperation) => number): Float64Array =>
    before(new Float64Array(size), rest, valueOf);
  // Each synthetic operation takes two positions, all before the first position of the history.
  const first = Math.min(columns.invoke[0] ?? 0, 0) - 2 * synthetic.length;
  const numberOf = ({ f }: SyntheticOperation): number => {
    const known = functions.indexOf(f);
    return known < 0 ? functions.push(f) - 1 : known;
  };
  return {
    ...columns,
    size,
    functions,
    f: before(new Uint16Array(size), columns.f, numberOf),
    applied: before(new Uint8Array(size), columns.applied, () => 1),
    input: int(columns.input, ({ input }) => values.id(input)),
    output: int(columns.output, ({ output }) => values.id(output)),
    invoke: int(columns.invoke, (_, i) => first + 2 * i),
    return: int(columns.return, (_, i) => first + 2 * i + 1),
    process: float(columns.process, ({ process }) => process),
    invokeTime: float(columns.invokeTime, () => time),
    returnTime: float(columns.returnTime, () => time),
    key: int(columns.key, () => columns.key[0] ?? ABSENT),
    node: int(columns.node, () => ABSENT),
    servedBy: int(columns.servedBy, () => ABSENT),
  };
}
