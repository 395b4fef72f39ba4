import type { Json } from '../../history/history.ts';
import { Cursor, NEVER, type Table } from '../../history/table.ts';
import { lowerBound } from '../../lower-bound.ts';
import { ModelFault } from '../../models/own-model-contract.ts';
import { REJECTED } from '../../models/model.ts';
import { StateDigest } from '../../models/state-digest.ts';
import type { MeteredModel } from '../metered-model.ts';
import { NONE } from '../numbering.ts';

/** A legal order of some operations: that of `parent`, then `row`, then `reads`. */
export interface PartialOrder {
  parent: PartialOrder | undefined;
  /** NONE in the root. */
  readonly row: number;
  /** Operations that left the state unchanged. */
  readonly reads: readonly number[];
  readonly depth: number;
  /** The rank of the first completion of an unplaced operation, or NEVER for a witness. */
  readonly dueRank: number;
  /** The number of rows that were invoked before `dueRank`. */
  readonly invoked: number;
  /** The unplaced completed operations among these rows, by completion. The first is *due*. */
  readonly open: readonly number[];
  /** A bit set of the placed crashed operations. */
  readonly used: readonly number[];
  readonly possibleStates: number;
  /** The estimated memory use, without a state that can be evicted. */
  readonly bytes: number;
  /** Undefined if it was evicted. */
  state: Json | undefined;
  stateHash: number | undefined;
}

/** Orders whose depth is a multiple of this number keep their states. */
export const CHECKPOINT_INTERVAL = 32;
/** Measuring a state may cost more than computing it, and neighbouring states have similar sizes. */
const STATES_PER_SIZE_SAMPLE = 32;
const ORDER_BYTES = 400;
const CACHED_STATES_MAX = 20_000;
const NO_ROWS: readonly number[] = [];

/** What the legal steps of a function have done so far. */
const [UNTRIED, OBSERVES, MUTATES] = [0, 1, 2];

/** Builds legal orders, one operation at a time. An evicted state is computed again on demand. */
export class OrderTree {
  readonly #table: Table;
  readonly #metered: MeteredModel;
  readonly #cursor: Cursor;
  readonly #isReadOnly: Uint8Array;
  readonly #effectOfFunction: Uint8Array;
  /** The rows of the crashed mutations. */
  readonly #crashed: number[] = [];
  /** For each of them, the index of the next with the same `Model.effectKey`, or NONE. */
  readonly #nextTwin: number[] = [];
  readonly #lastOfClass = new Map<string, number>();
  /** The index of each such row in `#crashed`. */
  readonly #crashedIndex: Int32Array;
  #classified = 0;
  /** The mean number of events during a completed operation. */
  readonly #latency: number;

  readonly #cacheBytesMax: number;
  #young: PartialOrder[] = [];
  #old: PartialOrder[] = [];
  #youngBytes = 0;
  #oldBytes = 0;
  #bytesPerState = 0;
  #created = 0;
  /** The estimated total size of the states so far. */
  bytesComputed = 0;

  constructor(table: Table, metered: MeteredModel, cacheBytesMax: number) {
    this.#table = table;
    this.#metered = metered;
    this.#cursor = new Cursor(table.columns);
    this.#isReadOnly = new Uint8Array(table.size);
    this.#crashedIndex = new Int32Array(table.size);
    this.#effectOfFunction = new Uint8Array(table.columns.functions.length).fill(UNTRIED);
    this.#cacheBytesMax = cacheBytesMax;
    let events = 0;
    for (let row = 0; row < table.size; row++) {
      if (table.isCompleted(row))
        events += (table.return[row] as number) - (table.invoke[row] as number);
    }
    this.#latency = 2 + events / Math.max(1, table.completed);
  }

  /** The estimated memory use, without the `bytes` of the orders. */
  get bytes(): number {
    return this.#youngBytes + this.#oldBytes + 5 * this.#table.size + 100 * this.#crashed.length;
  }

  get hasCrashed(): boolean {
    return this.#crashed.length > 0;
  }

  isCrashed(row: number): boolean {
    return !this.#table.isCompleted(row);
  }

  createRoot(): PartialOrder {
    return this.#create(undefined, NONE, this.#metered.model.initial, 1);
  }

  /** Whether an operation is unplaced, and real time allows it to be next. */
  isAvailable(order: PartialOrder, row: number): boolean {
    if (row >= order.invoked) return false;
    if (this.#table.isCompleted(row)) return order.open.includes(row);
    const index = this.#crashedIndex[row] as number;
    return ((order.used[index >>> 5] ?? 0) & (1 << index)) === 0;
  }

  /** Returns the time since the invocation of an operation, as a multiple of the mean latency. */
  ageOf(order: PartialOrder, row: number): number {
    return (order.dueRank - (this.#table.invoke[row] as number)) / this.#latency;
  }

  /** Yields one available crashed operation of each class, the most recent first. */
  *listCrashed(order: PartialOrder, ageMax: number): Generator<number, void> {
    for (let i = lowerBound(this.#crashed, (row) => row < order.invoked) - 1; i >= 0; i--) {
      const row = this.#crashed[i] as number;
      if (this.ageOf(order, row) > ageMax) return;
      if (!this.isAvailable(order, row) || this.#hasNewerTwin(order, i)) continue;
      yield row;
    }
  }

  #hasNewerTwin(order: PartialOrder, index: number): boolean {
    for (let i = this.#nextTwin[index] as number; i !== NONE; i = this.#nextTwin[i] as number) {
      if (this.isAvailable(order, this.#crashed[i] as number)) return true;
    }
    return false;
  }

  /** Whether `b` has placed all crashed operations of `a` that are at most `ageMax` old. */
  usesNoMore(a: PartialOrder, b: PartialOrder, ageMax: number): boolean {
    if (a.used === b.used) return true;
    for (let word = a.used.length - 1; word >= 0; word--) {
      const extra = (a.used[word] as number) & ~(b.used[word] ?? 0);
      if (extra !== 0)
        return this.ageOf(b, this.#crashed[32 * word + 31 - Math.clz32(extra)] as number) > ageMax;
    }
    return true;
  }

  /**
   * Appends an available operation, and then the reads that become legal. Returns undefined if the
   * model rejects the operation, or if it crashed and has no effect.
   */
  extend(order: PartialOrder, row: number): PartialOrder | undefined {
    // A read that is still open was rejected in this state.
    if (this.#isReadOnly[row] === 1) return undefined;
    const before = this.#stateOf(order);
    const state = this.#step(before, row);
    if (state === REJECTED || (state === before && !this.#table.isCompleted(row))) return undefined;
    return this.#create(order, row, state, this.#metered.possibleStates);
  }

  hashState(order: PartialOrder): number {
    return (order.stateHash ??= new StateDigest(this.#stateOf(order)).hash);
  }

  #create(
    parent: PartialOrder | undefined,
    row: number,
    state: Json,
    possibleStates: number,
  ): PartialOrder {
    const { invoke, return: returns, size } = this.#table;
    const open: number[] = [];
    const reads: number[] = [];
    for (const other of parent?.open ?? NO_ROWS) {
      if (other !== row) (this.#isLegalRead(state, other) ? reads : open).push(other);
    }
    let invoked = parent?.invoked ?? 0;
    let dueRank = open.length === 0 ? NEVER : (returns[open[0] as number] as number);
    for (; invoked < size && (invoke[invoked] as number) < dueRank; invoked++) {
      if (invoked === this.#classified) this.#classify(this.#classified++);
      const rank = returns[invoked] as number;
      if (rank === NEVER) continue;
      if (this.#isLegalRead(state, invoked)) {
        reads.push(invoked);
        continue;
      }
      let at = open.length;
      for (; at > 0 && (returns[open[at - 1] as number] as number) > rank; at--)
        open[at] = open[at - 1] as number;
      open[at] = invoked;
      dueRank = Math.min(dueRank, rank);
    }
    if (this.#created++ % STATES_PER_SIZE_SAMPLE === 0)
      this.#bytesPerState = Math.ceil(new StateDigest(state).bytes / possibleStates);
    this.bytesComputed += this.#bytesPerState * possibleStates;
    const depth = parent === undefined ? 0 : parent.depth + 1;
    const used = parent === undefined ? NO_ROWS : this.#markUsed(parent.used, row);
    const isCheckpoint = depth % CHECKPOINT_INTERVAL === 0;
    const words = open.length + reads.length + (used === parent?.used ? 0 : used.length);
    const bytes =
      ORDER_BYTES + 12 * words + (isCheckpoint ? this.#bytesPerState * possibleStates : 0);
    const order = {
      parent,
      row,
      reads,
      depth,
      dueRank,
      invoked,
      open,
      used,
      possibleStates,
      bytes,
      state,
      stateHash: undefined,
    };
    if (!isCheckpoint) this.#cache(order);
    return order;
  }

  #markUsed(used: readonly number[], row: number): readonly number[] {
    if (this.#table.isCompleted(row)) return used;
    const index = this.#crashedIndex[row] as number;
    const copy = [...used];
    while (copy.length <= index >>> 5) copy.push(0);
    copy[index >>> 5] = (copy[index >>> 5] as number) | (1 << index);
    return copy;
  }

  #classify(row: number): void {
    const { model } = this.#metered;
    const operation = this.#cursor.at(row);
    if (model.isReadOnly(operation)) {
      this.#isReadOnly[row] = 1;
    } else if (!this.#table.isCompleted(row)) {
      const index = (this.#crashedIndex[row] = this.#crashed.push(row) - 1);
      const effect = model.effectKey(operation);
      const twin = this.#lastOfClass.get(effect);
      if (twin !== undefined) this.#nextTwin[twin] = index;
      this.#nextTwin.push(NONE);
      this.#lastOfClass.set(effect, index);
    }
  }

  /** Many models declare no reads, so a function also counts as one until it changes a state. */
  #isLegalRead(state: Json, row: number): boolean {
    if (this.#isReadOnly[row] === 1)
      return this.#metered.step(state, this.#cursor.at(row)) !== REJECTED;
    const effect = this.#effectOfFunction[this.#table.columns.f[row] as number];
    return effect === OBSERVES && this.#step(state, row) === state;
  }

  #step(state: Json, row: number): Json | typeof REJECTED {
    const next = this.#metered.step(state, this.#cursor.at(row));
    const f = this.#table.columns.f[row] as number;
    if (next !== REJECTED && this.#effectOfFunction[f] !== MUTATES)
      this.#effectOfFunction[f] = next === state ? OBSERVES : MUTATES;
    return next;
  }

  #stateOf(order: PartialOrder): Json {
    if (order.state !== undefined) return order.state;
    const state = this.#step(this.#stateOf(order.parent as PartialOrder), order.row);
    if (state === REJECTED) {
      const message = 'step rejects a call that it accepted in the same state';
      throw new ModelFault(message, this.#table.operation(order.row));
    }
    order.state = state;
    this.#cache(order);
    return state;
  }

  #cache(order: PartialOrder): void {
    if (2 * this.#youngBytes > this.#cacheBytesMax || 2 * this.#young.length > CACHED_STATES_MAX) {
      for (const evicted of this.#old) evicted.state = undefined;
      [this.#old, this.#oldBytes] = [this.#young, this.#youngBytes];
      [this.#young, this.#youngBytes] = [[], 0];
    }
    this.#young.push(order);
    this.#youngBytes += order.bytes + this.#bytesPerState * order.possibleStates;
  }
}
