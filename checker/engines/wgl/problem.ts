import type { Json, Operation } from '../../history/history.ts';
import { REJECTED, type Model } from '../../models/model.ts';
import { Cursor, NEVER, type Table } from '../../history/table.ts';
import { NONE, DenseIdMap } from '../numbering.ts';
import { runToCompletion, runInSlices, type Slice } from '../run.ts';
import { StateInterner, TransitionCache } from './states.ts';

/**
 * The history of one object, compiled for the search. Completed operations are numbered first, by
 * invocation, then crashed ones, by class and invocation. Crashed reads are omitted, and so are
 * crashed mutations that no legal order needs.
 */
export interface SearchProblem {
  readonly model: Model;
  readonly table: Table;
  /** The number of operations, excluding omitted ones. */
  readonly size: number;
  /** The table row of each operation. */
  readonly rows: Int32Array;
  readonly completed: number;
  /** The invocation rank of each operation. */
  readonly invoke: Int32Array;
  /** The completion rank of each operation, or NEVER if it crashed. */
  readonly return: Int32Array;
  readonly isReadOnly: Uint8Array;
  /** The class of each operation. Operations of a class are interchangeable (`Model.effectKey`). */
  readonly classOf: Int32Array;
  readonly classes: number;
  /** The index range [first, end) of the crashed operations of each class. */
  readonly crashedRuns: readonly { readonly first: number; readonly end: number }[];
  readonly initial: number;
  /** Returns the state after an operation, or NONE if the operation is illegal in `state`. */
  readonly transition: (state: number, operation: number) => number;
  /**
   * 1 for each completed operation that commutes with all overlapping operations, so that the
   * search can linearize it first. Undefined if the model does not define `commutes`.
   */
  readonly commutesWithConcurrent: Uint8Array | undefined;
  /** Data for pruning. Present only if no effect depends on the state (`Model.overwrite`). */
  readonly values: StateEffects | undefined;
  /** Present only if states are discovered during the search rather than known in advance. */
  readonly space: DiscoveredStateStore | undefined;
}

/** The growing set of states that the search has discovered. */
export interface DiscoveredStateStore {
  /** The estimated memory use in bytes. */
  readonly bytes: number;
  /** The total size in bytes of the states passed to the model so far. */
  readonly bytesVisited: number;
  stateOf(number: number): Json;
  /** Discards all states except `live`, and writes their new numbers back into that array. */
  retainOnly(live: Int32Array): void;
  /** @throws ModelFault if a custom model has changed a state in place */
  requireUnchanged(): void;
}

/** The states that each operation requires, forbids and produces. */
export interface StateEffects {
  /**
   * For each operation: the only state in which it is legal, a state in which it is illegal, and
   * the state that it produces. Each is NONE if there is no such state.
   */
  readonly requires: Int32Array;
  readonly forbids: Int32Array;
  readonly produces: Int32Array;
  /** The number of states. State 0 represents all values that no operation requires or forbids. */
  readonly states: number;
  /** For each state: 1 if a crashed operation requires it. */
  readonly crashedDemand: Int32Array;
}

/** The value id that each row requires, forbids and produces, or NO_VALUE_ID. */
export interface RegisterEffectsByRow {
  readonly requires: Int32Array;
  readonly forbids: Int32Array;
  readonly produces: Int32Array;
  readonly isReadOnly: Uint8Array;
}

/** A sentinel that differs from every value id. */
export const NO_VALUE_ID = 0x7fff_ffff;

/** Collects the effect of each row. Returns undefined if an effect depends on the state. */
export function collectRowEffects(table: Table, model: Model): RegisterEffectsByRow | undefined {
  if (model.overwrite === undefined) return undefined;
  const { size, columns } = table;
  const { values } = columns;
  const requires = new Int32Array(size).fill(NO_VALUE_ID);
  const forbids = new Int32Array(size).fill(NO_VALUE_ID);
  const produces = new Int32Array(size).fill(NO_VALUE_ID);
  const isReadOnly = new Uint8Array(size);
  const cursor = new Cursor(columns);
  for (let row = 0; row < size; row++) {
    const effect = model.overwrite(cursor.at(row));
    if (effect === undefined) return undefined;
    if (effect.requires !== undefined) requires[row] = values.id(effect.requires);
    if (effect.forbids !== undefined) forbids[row] = values.id(effect.forbids);
    if (effect.produces === undefined) isReadOnly[row] = 1;
    else produces[row] = values.id(effect.produces);
  }
  return { requires, forbids, produces, isReadOnly };
}

/** @param stepper - runs the steps of the model, such as a `MeteredModel` */
export function compileSearchProblem(
  table: Table,
  model: Model,
  stepper: Pick<Model, 'step'> = model,
): SearchProblem {
  const overwrites = collectRowEffects(table, model);
  return runToCompletion(
    overwrites === undefined
      ? compileGenericModel(table, model, stepper)
      : compileOverwriteModel(table, model, overwrites),
  );
}

/**
 * Returns the ascending rows of the crashed mutations that a legal order may need. A crashed
 * mutation `c` can matter in only two ways: it produces a state that another operation requires, or
 * it ends a state that a completed operation forbids.
 *
 * Proof that all others can be removed together: remove them from a legal order, and consider the
 * interval between a removed `c` and the next mutation. With `c`, the state was `x`, which `c`
 * produced. Without `c`, it is `s`, the state before `c`.
 *
 * - No operation in the interval requires `x`: by definition, no completed operation and no
 *   retained crashed operation does.
 * - No operation in the interval forbids `s`. If `c` is a CAS, `s` is its expected value, and `c`
 *   would have been retained if any operation forbade that value. If `c` is a write, it would have
 *   been retained if any operation forbade any value.
 * - The next mutation produces the same state regardless of the previous state.
 */
function findRelevantCrashed(table: Table, overwrites: RegisterEffectsByRow): readonly number[] {
  const { requires, forbids, produces, isReadOnly } = overwrites;
  if (table.completed === table.size) return [];
  const required = new Set<number>();
  const forbidden = new Set<number>();
  const producers = new Map<number, number[]>();
  const crashedMutations: number[] = [];
  for (let row = 0; row < table.size; row++) {
    if (table.isCompleted(row)) {
      if (forbids[row] !== NO_VALUE_ID) forbidden.add(forbids[row] as number);
      if (requires[row] !== NO_VALUE_ID) required.add(requires[row] as number);
    } else if (isReadOnly[row] === 0) {
      const produced = produces[row] as number;
      const same = producers.get(produced);
      if (same === undefined) producers.set(produced, [row]);
      else same.push(row);
      crashedMutations.push(row);
    }
  }
  const retained = new Set<number>();
  // A retained CAS requires its expected state, so follow CAS chains backwards.
  const open = [...required];
  const retain = (row: number): void => {
    if (retained.has(row)) return;
    retained.add(row);
    const from = requires[row] as number;
    if (from === NO_VALUE_ID || required.has(from)) return;
    required.add(from);
    open.push(from);
  };
  for (const row of crashedMutations) {
    const from = requires[row] as number;
    if (from === NO_VALUE_ID ? forbidden.size > 0 : forbidden.has(from)) retain(row);
  }
  for (let value = open.pop(); value !== undefined; value = open.pop()) {
    for (const row of producers.get(value) ?? []) retain(row);
  }
  return [...retained].toSorted((a, b) => a - b);
}

export function* compileOverwriteModel(
  table: Table,
  model: Model,
  overwrites: RegisterEffectsByRow,
): Generator<Slice, SearchProblem> {
  const { values } = table.columns;
  const completed = rowsCompletedBefore(table, NEVER);
  // A crashed CAS from a value to itself changes nothing, so it can be omitted.
  const crashed = findRelevantCrashed(table, overwrites).filter(
    (row) => overwrites.requires[row] !== overwrites.produces[row],
  );
  const size = completed.length + crashed.length;
  // States that no operation requires or forbids are equivalent, so they share the number 0.
  const others = new DenseIdMap([overwrites.requires, overwrites.forbids], NO_VALUE_ID);
  for (const part of [completed, crashed]) {
    for (let i = 0; i < part.length; i++) {
      const required = overwrites.requires[part[i] as number] as number;
      const forbidden = overwrites.forbids[part[i] as number] as number;
      if (required !== NO_VALUE_ID) others.getOrAssignNumber(required);
      if (forbidden !== NO_VALUE_ID) others.getOrAssignNumber(forbidden);
    }
  }
  const states = others.size + 1;
  const stateOf = (id: number): number => (id === NO_VALUE_ID ? NONE : others.get(id) + 1);
  const width = states + 1;
  const conditions = new Map<number, number>();
  const classNumbers = new Map<number, number>();
  const numbered = yield* numberOperations(table, completed, crashed, (row) => {
    // Combine two numbers at a time. With hundreds of thousands of states, three combined numbers
    // would exceed the precision of a double, and different operations would share a class.
    const required = stateOf(overwrites.requires[row] as number) + 1;
    const forbidden = stateOf(overwrites.forbids[row] as number) + 1;
    const condition =
      forbidden === 0 ? required : width + internClassKey(conditions, required * width + forbidden);
    const produced = stateOf(overwrites.produces[row] as number) + 1;
    return internClassKey(classNumbers, condition * width + produced);
  });
  const { rows } = numbered;
  const requires = new Int32Array(size);
  const forbids = new Int32Array(size);
  const produces = new Int32Array(size);
  const isReadOnly = new Uint8Array(size);
  const crashedDemand = new Int32Array(states);
  for (let i = 0; i < size; i++) {
    const row = rows[i] as number;
    const required = stateOf(overwrites.requires[row] as number);
    const produced = stateOf(overwrites.produces[row] as number);
    requires[i] = required;
    forbids[i] = stateOf(overwrites.forbids[row] as number);
    // A CAS from a value to itself only observes that value.
    const isRead = produced === NONE || (required !== NONE && required === produced);
    isReadOnly[i] = isRead ? 1 : 0;
    produces[i] = isRead ? NONE : produced;
    if (i >= completed.length && required !== NONE) crashedDemand[required] = 1;
  }
  return {
    model,
    table,
    ...numbered,
    isReadOnly,
    classes: classNumbers.size,
    initial: stateOf(values.id(model.initial)),
    transition: (from, operation) => {
      const required = requires[operation] as number;
      if (required !== NONE && required !== from) return NONE;
      if (forbids[operation] === from) return NONE;
      const next = produces[operation] as number;
      return next === NONE ? from : next;
    },
    commutesWithConcurrent: undefined,
    values: { requires, forbids, produces, states, crashedDemand },
    space: undefined,
  };
}

export function* compileGenericModel(
  table: Table,
  model: Model,
  stepper: Pick<Model, 'step'>,
): Generator<Slice, SearchProblem> {
  const cursor = new Cursor(table.columns);
  const isReadOnly = new Uint8Array(table.size);
  yield* runInSlices(table.size, (from, to) => {
    for (let row = from; row < to; row++)
      isReadOnly[row] = model.isReadOnly(cursor.at(row)) ? 1 : 0;
  });
  const completed = rowsCompletedBefore(table, NEVER);
  const crashed: number[] = [];
  for (let row = 0; row < table.size; row++) {
    if (!table.isCompleted(row) && isReadOnly[row] === 0) crashed.push(row);
  }
  const classNumbers = new Map<string, number>();
  const numbered = yield* numberOperations(table, completed, crashed, (row) =>
    internClassKey(classNumbers, model.effectKey(cursor.at(row))),
  );
  const { rows, classOf } = numbered;
  const operations: Operation[] = [];
  yield* runInSlices(model.folding === undefined ? 0 : table.size, (from, to) => {
    for (let row = from; row < to; row++) operations.push(table.operation(row));
  });
  const fold = model.folding?.(operations) ?? ((state: Json): Json => state);
  operations.length = 0;
  const commutesWithConcurrent = yield* findCommutingOperations(numbered, model, (operation) =>
    table.operation(rows[operation] as number),
  );
  let bytesVisited = 0;
  let states = new StateInterner();
  const known = new TransitionCache();
  return {
    model,
    table,
    ...numbered,
    isReadOnly: Uint8Array.from(rows, (row) => isReadOnly[row] as number),
    classes: classNumbers.size,
    initial: states.intern(fold(model.initial)),
    transition: (from, operation) => {
      const operationClass = classOf[operation] as number;
      const seen = known.get(from, operationClass);
      if (seen !== undefined) return seen;
      bytesVisited += states.estimateStateBytes(from);
      const state = states.getStateById(from);
      const step = stepper.step(state, cursor.at(rows[operation] as number));
      const next = step === REJECTED ? NONE : step === state ? from : states.intern(fold(step));
      known.set(from, operationClass, next);
      return next;
    },
    commutesWithConcurrent,
    values: undefined,
    space: {
      get bytes() {
        return states.bytes + known.bytes;
      },
      get bytesVisited() {
        return bytesVisited;
      },
      stateOf: (number) => states.getStateById(number),
      requireUnchanged: () => states.requireUnchanged(model),
      retainOnly(live) {
        states.requireUnchanged(model);
        const old = states;
        states = new StateInterner();
        known.clear();
        for (let i = 0; i < live.length; i++) {
          live[i] = states.intern(old.getStateById(live[i] as number));
        }
      },
    },
  };
}

/**
 * The maximum number of overlapping pairs to test for commutativity. With more overlaps, the search
 * would not finish in time anyway.
 */
const COMMUTATIVITY_PAIRS_MAX = 4_000_000;
const COMMUTATIVITY_PAIRS_PER_YIELD = 50_000;

function* findCommutingOperations(
  { size, completed, classOf, invoke, return: returns }: NumberedOperations,
  model: Model,
  at: (operation: number) => Operation,
): Generator<Slice, Uint8Array | undefined> {
  if (model.commutes === undefined) return undefined;
  const commutesWithConcurrent = new Uint8Array(size).fill(1, 0, completed);
  const known = new Map<string, boolean>();
  const commute = (a: number, b: number): boolean => {
    const pair = `${classOf[a]} ${classOf[b]}`;
    const cached = known.get(pair);
    if (cached !== undefined) return cached;
    const commutes = model.commutes?.(at(a), at(b)) === true;
    known.set(pair, commutes);
    return commutes;
  };
  const order = Array.from({ length: size }, (_, i) => i).toSorted(
    (a, b) => (invoke[a] as number) - (invoke[b] as number),
  );
  let open: number[] = [];
  let pairs = 0;
  let sliceEnd = COMMUTATIVITY_PAIRS_PER_YIELD;
  for (const operation of order) {
    const begin = invoke[operation] as number;
    open = open.filter((other) => (returns[other] as number) > begin);
    pairs += open.length;
    if (pairs > COMMUTATIVITY_PAIRS_MAX) return undefined;
    for (const other of open) {
      if (commute(other, operation)) continue;
      commutesWithConcurrent[operation] = 0;
      commutesWithConcurrent[other] = 0;
    }
    open.push(operation);
    if (pairs < sliceEnd) continue;
    sliceEnd = pairs + COMMUTATIVITY_PAIRS_PER_YIELD;
    yield 'running';
  }
  return commutesWithConcurrent;
}

/** Returns the operations that completed before the rank `end`, in invocation order. */
export function rowsCompletedBefore(table: Table, end: number): Int32Array {
  const rows = new Int32Array(table.completed);
  let next = 0;
  for (let row = 0; row < table.size; row++) {
    if ((table.return[row] as number) < end) rows[next++] = row;
  }
  return rows.subarray(0, next);
}

function internClassKey<T>(numbers: Map<T, number>, text: T): number {
  const known = numbers.get(text);
  if (known !== undefined) return known;
  numbers.set(text, numbers.size);
  return numbers.size - 1;
}

type NumberedOperations = Pick<
  SearchProblem,
  'size' | 'rows' | 'completed' | 'invoke' | 'return' | 'classOf' | 'crashedRuns'
>;

/** Numbers the operations: completed ones first, then crashed ones by class and invocation. */
function* numberOperations(
  table: Table,
  completed: Int32Array,
  crashed: readonly number[],
  classOfRow: (row: number) => number,
): Generator<Slice, NumberedOperations> {
  const size = completed.length + crashed.length;
  const rows = new Int32Array(size);
  const classOf = new Int32Array(size);
  rows.set(completed);
  rows.set(crashed, completed.length);
  yield* runInSlices(size, (from, to) => {
    for (let i = from; i < to; i++) classOf[i] = classOfRow(rows[i] as number);
  });
  const sorted = crashed
    .map((row, i) => ({ row, operationClass: classOf[completed.length + i] as number }))
    .toSorted((a, b) => a.operationClass - b.operationClass);
  const crashedRuns: { first: number; end: number }[] = [];
  for (const [i, { row, operationClass }] of sorted.entries()) {
    const at = completed.length + i;
    rows[at] = row;
    classOf[at] = operationClass;
    const last = crashedRuns.at(-1);
    if (last !== undefined && classOf[last.first] === operationClass) last.end = at + 1;
    else crashedRuns.push({ first: at, end: at + 1 });
  }
  const invoke = new Int32Array(size);
  const returns = new Int32Array(size);
  for (let i = 0; i < size; i++) {
    invoke[i] = table.invoke[rows[i] as number] as number;
    returns[i] = table.return[rows[i] as number] as number;
  }
  return { size, rows, completed: completed.length, classOf, crashedRuns, invoke, return: returns };
}

export function operationsToRows(problem: SearchProblem, order: ArrayLike<number>): Int32Array {
  return Int32Array.from(order, (operation) => problem.rows[operation] as number);
}
