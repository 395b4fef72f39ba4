import type { Cut } from './configurations.ts';
import type { Json, Operation } from '../history/history.ts';
import { isArray, sameJson } from '../history/json.ts';
import { REJECTED, type Model } from '../models/model.ts';
import { CONTAINERS } from './matters.ts';
import { ABSENT, Cursor, pickColumns, Table, type Columns } from '../history/table.ts';

/** The part of a history after a cut, which is a point where the state of the object is certain. */
export interface BehindCut {
  /**
   * The operations after the cut. The first rows are operations that the checker added, to lead to
   * the state at the cut. There are none if that is the initial state.
   */
  readonly table: Table;
  /** The ids of operations that the checker added. They are negative, unlike all others. */
  readonly ownIds: ReadonlySet<number>;
  /**
   * Whether the outcome of a row has to count as unknown. This holds for operations that completed
   * too late, or that may have taken effect before the cut.
   */
  readonly isWeak: (row: number) => boolean;
}

/**
 * The history after a cut, preceded by operations that lead to the state at the cut. If the whole
 * history is legal, then so is this. By the definition of a cut, any legal order has reached that
 * state there, and its open operations are still to come. Some operations may or may not have taken
 * effect before; their outcome counts as unknown here.
 *
 * @param last - rank of the last event
 * @returns undefined when no short way to that state is known
 */
export function behindCut(
  cut: Cut,
  table: Table,
  model: Model,
  last: number,
): BehindCut | undefined {
  const own = ownOf(cut, table, model);
  if (own === undefined) return undefined;
  const isMaybe = new Set(cut.maybe);
  return behind({ cut, table, last, own, isWeak: (row) => isMaybe.has(row), until: undefined });
}

/**
 * The same as `behindCut`, but with a single added write that lasts until the cut, so that it
 * overlaps everything that was pending there. This says more: the outcome of plain writes that may
 * have taken effect before the cut need not count as unknown. If such a write did take effect
 * before, it stands before the added write, which overwrites it. Otherwise it stands after it.
 *
 * @returns undefined where this is impossible, or says no more than `behindCut`
 */
export function overlappingCut(
  cut: Cut,
  table: Table,
  model: Model,
  last: number,
): BehindCut | undefined {
  const write = model.assign?.(cut.state);
  const event = table.events[cut.rank - 1] ?? 0;
  // The operation that completed last before the cut is left out, so its position is free.
  if (write === undefined || (event & 1) === 0) return undefined;
  const until = table.columns.return[event >>> 1] as number;
  const cursor = new Cursor(table.columns);
  const others = new Set(cut.maybe.filter((row) => !isPlainWrite(cursor.at(row), model)));
  if (cut.maybe.every((row) => others.has(row) || !table.isCompleted(row))) return undefined;
  const own = [{ ...write, output: write.input, process: -1 }];
  return behind({ cut, table, last, own, isWeak: (row) => others.has(row), until });
}

function isPlainWrite(operation: Operation, model: Model): boolean {
  const effect = model.overwrite?.(operation);
  if (effect === undefined || effect.produces === undefined) return false;
  return effect.requires === undefined && effect.forbids === undefined;
}

interface BehindParts {
  readonly cut: Cut;
  readonly table: Table;
  readonly last: number;
  readonly own: readonly Own[];
  readonly isWeak: (row: number) => boolean;
  /** When the last added operation completes, as a position. Undefined: before all others. */
  readonly until: number | undefined;
}

function behind({ cut, table, last, own, isWeak, until }: BehindParts): BehindCut {
  const rows = [...cut.open, ...cut.maybe];
  for (let rank = cut.rank; rank <= last; rank++) {
    const event = table.events[rank] as number;
    if ((event & 1) === 0) rows.push(event >>> 1);
  }
  rows.sort((a, b) => a - b);
  const weak = Uint8Array.from({ length: own.length + rows.length }, (_, i) => {
    const row = rows[i - own.length];
    return row !== undefined && (isWeak(row) || (table.return[row] as number) > last) ? 1 : 0;
  });
  const columns = withOwn(pickColumns(table.columns, rows), own, timeOf(table, cut.rank - 1));
  if (until !== undefined) columns.return[own.length - 1] = until;
  const rest = new Table(columns);
  const ownIds = new Set(own.map((_, i) => rest.id(i)));
  return { table: rest, ownIds, isWeak: (row) => weak[row] === 1 };
}

/** An operation that the checker added. */
interface Own {
  readonly f: string;
  readonly input: Json;
  readonly output: Json;
  readonly process: number;
}

/** How many events before a cut are searched for an operation that leads to its state. */
const LOOKED_THROUGH = 64;
/** The most elements of a container that are put in one by one. */
const ELEMENTS_MAX = 100;

/**
 * Finds operations that lead from the initial state to the state at the cut. This is the model's
 * own way to assign a state; or one operation for each element of a container; or a copy of one of
 * the last operations before the cut, such as the `acquire` of a lock.
 */
function ownOf(cut: Cut, table: Table, model: Model): readonly Own[] | undefined {
  const { state } = cut;
  if (sameJson(state, model.initial)) return [];
  const write = model.assign?.(state);
  if (write !== undefined) return [{ ...write, output: write.input, process: -1 }];
  const put = CONTAINERS[model.structure ?? '']?.put;
  if (put !== undefined && isArray(state)) {
    const own = state.map((input) => ({ f: put, input, output: input, process: -1 }));
    return own.length <= ELEMENTS_MAX ? own : undefined;
  }
  const cursor = new Cursor(table.columns);
  for (let rank = cut.rank - 1; rank >= Math.max(0, cut.rank - LOOKED_THROUGH); rank--) {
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

function timeOf(table: Table, rank: number): number {
  const event = table.events[Math.max(rank, 0)] as number;
  const { invokeTime, returnTime } = table.columns;
  return ((event & 1) === 1 ? returnTime : invokeTime)[event >>> 1] as number;
}

/** Adds rows for the operations that the checker adds, before all others. */
function withOwn(columns: Columns, own: readonly Own[], time: number): Columns {
  const functions = [...columns.functions];
  const { values } = columns;
  const size = own.length + columns.size;
  const before = <T extends Int32Array | Float64Array | Uint16Array | Uint8Array>(
    all: T,
    rest: T,
    valueOf: (each: Own, i: number) => number,
  ): T => {
    all.set(rest, own.length);
    for (const [i, each] of own.entries()) all[i] = valueOf(each, i);
    return all;
  };
  const int = (rest: Int32Array, valueOf: (each: Own, i: number) => number): Int32Array =>
    before(new Int32Array(size), rest, valueOf);
  const float = (rest: Float64Array, valueOf: (each: Own) => number): Float64Array =>
    before(new Float64Array(size), rest, valueOf);
  // Each added operation takes two positions, and all are before the first position of the history.
  const first = Math.min(columns.invoke[0] ?? 0, 0) - 2 * own.length;
  const numberOf = ({ f }: Own): number => {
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
