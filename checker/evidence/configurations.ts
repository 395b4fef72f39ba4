import { NONE } from '../engines/numbering.ts';
import type { Json } from '../history/history.ts';
import type { Table } from '../history/table.ts';
import type { StateTransitionCache } from './state-graph.ts';

/**
 * A point in a history at which the object has the same state in every possible execution. The
 * prefix can then be summarized as one write of that state, and only the operations pending at the
 * cut still matter. Pending operations that have taken effect in every execution are omitted.
 */
export interface KnownStateCut {
  /** The rank of the first event after the cut. */
  readonly rank: number;
  readonly state: Json;
  /** The rows of the pending operations that have certainly not taken effect yet. */
  readonly open: readonly number[];
  /** The rows of the mutations that may have taken effect already, including all crashed ones. */
  readonly maybe: readonly number[];
}

const TRACKED_CONFIGURATIONS_MAX = 2_000;
/** The maximum number of pending operations to track. Each takes one bit of an integer. */
const PENDING_OPERATIONS_MAX = 31;

/** A possible state of the object, with bit sets that describe the pending operations. */
interface ExecutionConfiguration {
  readonly state: number;
  /** The pending operations that have taken effect. */
  readonly placed: number;
  /** The pending operations that may or may not have taken effect. */
  readonly open: number;
}

/**
 * Tracks all executions that are possible so far, as configurations: a state together with the
 * pending operations that have taken effect. Configurations change only when an operation returns
 * that has not taken effect. Pending mutations then take effect, in any order, until it has.
 *
 * This covers every legal order. Take its shortest prefix that contains all returned operations.
 * The resulting configuration is tracked, or is subsumed by a tracked one:
 *
 * - A *read* takes effect as soon as it matches the state. It changes nothing, so an order stays
 *   legal if the read is moved there.
 * - When a *blind write* takes effect, every other pending blind write may or may not have taken
 *   effect, unobserved, directly before it. One configuration represents both cases, with the other
 *   write marked `open`.
 * - *Crashed* mutations may be used without limit, which over-approximates the history.
 * - If two configurations have the same state and one subsumes the other, only the former is kept.
 */
export class ConfigurationTracker {
  readonly #table: Table;
  readonly #states: StateTransitionCache;
  /** The row of the pending operation for each bit, or undefined if the bit is free. */
  readonly #slots: (number | undefined)[] = [];
  /** Bit sets of the pending reads and the pending blind writes. */
  #reads = 0;
  #writes = 0;
  /** All crashed mutations, and one representative per effect number. */
  readonly #crashed: number[] = [];
  readonly #supply = new Map<number, number>();
  #all: readonly ExecutionConfiguration[] = [{ state: 0, placed: 0, open: 0 }];

  constructor(table: Table, states: StateTransitionCache) {
    this.#table = table;
    this.#states = states;
  }

  /** Returns false if too many operations are pending. */
  trackInvocation(row: number): boolean {
    const isRead = this.#states.isReadOnly(row);
    if (!this.#table.isCompleted(row)) {
      if (isRead) return true;
      this.#crashed.push(row);
      this.#supply.set(this.#states.effectId(row), row);
      return true;
    }
    const free = this.#slots.indexOf(undefined);
    const slot = free < 0 ? this.#slots.length : free;
    if (slot >= PENDING_OPERATIONS_MAX) return false;
    this.#slots[slot] = row;
    const bit = 1 << slot;
    if (isRead) {
      this.#reads |= bit;
      this.#all = this.#all.map((each) => this.#applyReads(each));
    } else if (this.#states.isBlindWrite(row)) {
      this.#writes |= bit;
    }
    return true;
  }

  /**
   * Starts at a rank, assuming that any enumerated state is possible and that any pending operation
   * may have taken effect. Returns false if too many operations are pending.
   */
  startTrackingAtRank(rank: number): boolean {
    const { invoke, return: returns, size } = this.#table;
    for (let row = 0; row < size && (invoke[row] as number) < rank; row++) {
      if ((returns[row] as number) >= rank && !this.trackInvocation(row)) return false;
    }
    let mutations = 0;
    for (const [slot, row] of this.#slots.entries()) if (row !== undefined) mutations |= 1 << slot;
    mutations &= ~this.#reads;
    // Pending reads count as placed, because that allows more continuations.
    const placed = this.#reads;
    const length = this.#states.stateCount;
    this.#all = Array.from({ length }, (_, state) => ({ state, placed, open: mutations }));
    return true;
  }

  /** Returns false if too many configurations are possible, or none. */
  trackCompletion(row: number): boolean {
    if (this.#supply.size > TRACKED_CONFIGURATIONS_MAX) return false;
    const slot = this.#slots.indexOf(row);
    const bit = 1 << slot;
    const found = new UnsubsumedConfigurations(this.#reads);
    const after = new UnsubsumedConfigurations(this.#reads);
    for (const each of this.#all) found.add(each);
    for (let i = 0; i < found.items.length; i++) {
      if (found.items.length > TRACKED_CONFIGURATIONS_MAX) return false;
      const each = found.items[i] as ExecutionConfiguration;
      const { state, placed, open } = each;
      if (((placed | open) & bit) !== 0)
        after.add({ state, placed: placed & ~bit, open: open & ~bit });
      if ((placed & bit) !== 0) continue;
      for (const [other, pending] of this.#slots.entries()) {
        const step = 1 << other;
        if (pending === undefined || ((placed | this.#reads) & step) !== 0) continue;
        const next = this.#states.computeNextState(state, pending);
        if (next !== NONE) found.add(this.#applyMutation(each, next, step));
      }
      for (const crashed of this.#supply.values()) {
        const next = this.#states.computeNextState(state, crashed);
        if (next === NONE) continue;
        const isWrite = this.#states.isBlindWrite(crashed);
        found.add(this.#applyMutation(each, next, 0, isWrite));
      }
    }
    this.#slots[slot] = undefined;
    this.#reads &= ~bit;
    this.#writes &= ~bit;
    this.#all = after.items;
    return after.items.length > 0;
  }

  /** Returns the state if all configurations agree on it. */
  agreedState(): number | undefined {
    const state = this.#all[0]?.state;
    return this.#all.every((each) => each.state === state) ? state : undefined;
  }

  /** Splits the pending operations into certainly unapplied ones and possibly applied writes. */
  classifyPendingOps(): Pick<KnownStateCut, 'open' | 'maybe'> {
    const open: number[] = [];
    const maybe = [...this.#crashed];
    for (const [slot, row] of this.#slots.entries()) {
      if (row === undefined) continue;
      const bit = 1 << slot;
      if (this.#all.every(({ placed }) => (placed & bit) !== 0)) continue;
      const isOpen = this.#all.every((each) => ((each.placed | each.open) & bit) === 0);
      if (isOpen) open.push(row);
      else if ((this.#reads & bit) === 0) maybe.push(row);
    }
    return { open, maybe };
  }

  /** Returns the configuration after the mutation with this bit (0 for a crashed mutation). */
  #applyMutation(
    { placed, open }: ExecutionConfiguration,
    state: number,
    bit: number,
    isWrite = (this.#writes & bit) !== 0,
  ): ExecutionConfiguration {
    const done = placed | bit;
    const unseen = isWrite ? this.#writes & ~done : 0;
    return this.#applyReads({ state, placed: done, open: (open & ~bit) | unseen });
  }

  /** Applies all pending reads that match the state. */
  #applyReads({ state, placed, open }: ExecutionConfiguration): ExecutionConfiguration {
    let served = placed;
    for (const [slot, row] of this.#slots.entries()) {
      const bit = 1 << slot;
      if (row === undefined || (this.#reads & bit) === 0 || (served & bit) !== 0) continue;
      if (this.#states.computeNextState(state, row) !== NONE) served |= bit;
    }
    return { state, placed: served, open };
  }
}

/** A set of configurations that rejects any configuration subsumed by a member. */
class UnsubsumedConfigurations {
  readonly #reads: number;
  readonly items: ExecutionConfiguration[] = [];
  readonly #byState = new Map<number, ExecutionConfiguration[]>();

  constructor(reads: number) {
    this.#reads = reads;
  }

  add(configuration: ExecutionConfiguration): void {
    const others = this.#byState.get(configuration.state);
    if (others === undefined) {
      this.#byState.set(configuration.state, [configuration]);
    } else {
      for (const other of others) if (this.#subsumes(other, configuration)) return;
      others.push(configuration);
    }
    this.items.push(configuration);
  }

  /** Returns true if every continuation of `b` is also one of `a`. Both have the same state. */
  #subsumes(a: ExecutionConfiguration, b: ExecutionConfiguration): boolean {
    const isOpenToo = (b.open & ~a.open) === 0;
    const isPlacedToo = (b.placed & ~(a.placed | a.open)) === 0;
    // Only reads may have taken effect in `a` but not in `b`.
    const isNoMore = (a.placed & ~b.placed & ~this.#reads) === 0;
    return isOpenToo && isPlacedToo && isNoMore;
  }
}
