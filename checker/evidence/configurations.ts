import { NONE } from '../engines/numbering.ts';
import type { Json } from '../history/history.ts';
import type { EffectStates } from './effect-states.ts';

/**
 * A cut: a point in a history where the state of the object is the same in every possible course of
 * events. So everything before can be summed up as one write of that state. Only the operations
 * that were pending there still matter. Those that have taken effect in every possible course are
 * left out.
 */
export interface Cut {
  /** The rank of the first event after the cut, which is its position among all events. */
  readonly rank: number;
  readonly state: Json;
  /** Pending operations that have certainly not taken effect yet, as rows. */
  readonly open: readonly number[];
  /** Rows of mutations that may have taken effect before the cut, or not; all crashed ones. */
  readonly maybe: readonly number[];
}

/** Give up when there are more possible situations than this. */
const CONFIGURATIONS_MAX = 2_000;
/** Give up when more operations are pending, because each takes one bit. */
const SLOTS_MAX = 31;

/** One possible situation: a state, and what is known of each pending operation, as bits. */
interface Configuration {
  readonly state: number;
  /** Operations that have taken effect. */
  readonly placed: number;
  /** Operations that may or may not have taken effect; both are possible. */
  readonly open: number;
}

/**
 * Follows everything that can have happened so far, as configurations: each possible state together
 * with the pending operations that have taken effect. They only change when an operation returns
 * that has not taken effect: then pending mutations take effect, in any order, until it has.
 *
 * This covers every legal order. Take its shortest beginning that contains everything that has
 * returned. The configuration that it leads to is one of these, or one of these allows more:
 *
 * - A *read* takes effect as soon as it fits. It changes nothing, so an order stays legal when the
 *   read is moved there.
 * - When a *plain write* takes effect, every other pending plain write may or may not have taken
 *   effect right before it, which nobody could see. One configuration stands for both cases: the
 *   other write is `open` in it.
 * - *Crashed* mutations count as an endless supply, which allows more than there was.
 * - If two configurations have the same state and one allows everything that the other allows, only
 *   the first is kept.
 */
export class Configurations {
  readonly #states: EffectStates;
  /** The row of the pending operation for each bit; undefined if the bit is free. */
  readonly #slots: (number | undefined)[] = [];
  /** Pending reads, and pending plain writes, as sets of bits. */
  #reads = 0;
  #writes = 0;
  /** All crashed mutations; and one of each kind, by the number of its effect. */
  readonly #crashed: number[] = [];
  readonly #supply = new Map<number, number>();
  #all: readonly Configuration[] = [{ state: 0, placed: 0, open: 0 }];

  constructor(states: EffectStates) {
    this.#states = states;
  }

  /** An operation begins that will return. @returns false when there are too many to follow */
  invoke(row: number, isRead: boolean): boolean {
    const free = this.#slots.indexOf(undefined);
    const slot = free < 0 ? this.#slots.length : free;
    if (slot >= SLOTS_MAX) return false;
    this.#slots[slot] = row;
    const bit = 1 << slot;
    if (isRead) {
      this.#reads |= bit;
      this.#all = this.#all.map((each) => this.#served(each));
    } else if (this.#states.isPlainWrite(row)) {
      this.#writes |= bit;
    }
    return true;
  }

  /** Handles a mutation that never returns. */
  crash(row: number): void {
    this.#crashed.push(row);
    this.#supply.set(this.#states.effect(row), row);
  }

  /**
   * Starts from no knowledge: any state, and any pending operation may have taken effect or not.
   */
  forget(states: number): void {
    let mutations = 0;
    for (const [slot, row] of this.#slots.entries()) if (row !== undefined) mutations |= 1 << slot;
    mutations &= ~this.#reads;
    // Pending reads count as done, because this allows more continuations.
    const placed = this.#reads;
    this.#all = Array.from({ length: states }, (_, state) => ({ state, placed, open: mutations }));
  }

  /** A pending operation returns. @returns false when too many situations are possible, or none */
  complete(row: number): boolean {
    if (this.#supply.size > CONFIGURATIONS_MAX) return false;
    const slot = this.#slots.indexOf(row);
    const bit = 1 << slot;
    const found = new Antichain(this.#reads);
    const after = new Antichain(this.#reads);
    for (const each of this.#all) found.add(each);
    for (let i = 0; i < found.items.length; i++) {
      if (found.items.length > CONFIGURATIONS_MAX) return false;
      const each = found.items[i] as Configuration;
      const { state, placed, open } = each;
      if (((placed | open) & bit) !== 0)
        after.add({ state, placed: placed & ~bit, open: open & ~bit });
      if ((placed & bit) !== 0) continue;
      for (const [other, pending] of this.#slots.entries()) {
        const step = 1 << other;
        if (pending === undefined || ((placed | this.#reads) & step) !== 0) continue;
        const next = this.#states.step(state, pending);
        if (next !== NONE) found.add(this.#changed(each, next, step));
      }
      for (const crashed of this.#supply.values()) {
        const next = this.#states.step(state, crashed);
        if (next === NONE) continue;
        const isWrite = this.#states.isPlainWrite(crashed);
        found.add(this.#changed(each, next, 0, isWrite));
      }
    }
    this.#slots[slot] = undefined;
    this.#reads &= ~bit;
    this.#writes &= ~bit;
    this.#all = after.items;
    return after.items.length > 0;
  }

  /** The state, if it is the same in all possible situations; otherwise undefined. */
  agreed(): number | undefined {
    const state = this.#all[0]?.state;
    return this.#all.every((each) => each.state === state) ? state : undefined;
  }

  /** Pending operations that have certainly not taken effect, and mutations that may have. */
  rest(): Pick<Cut, 'open' | 'maybe'> {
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

  /** The situation after a mutation took effect: the one with this bit, or a crashed one (0). */
  #changed(
    { placed, open }: Configuration,
    state: number,
    bit: number,
    isWrite = (this.#writes & bit) !== 0,
  ): Configuration {
    const done = placed | bit;
    const unseen = isWrite ? this.#writes & ~done : 0;
    return this.#served({ state, placed: done, open: (open & ~bit) | unseen });
  }

  /** Lets all pending reads take effect that fit the state. */
  #served({ state, placed, open }: Configuration): Configuration {
    let served = placed;
    for (const [slot, row] of this.#slots.entries()) {
      const bit = 1 << slot;
      if (row === undefined || (this.#reads & bit) === 0 || (served & bit) !== 0) continue;
      if (this.#states.step(state, row) !== NONE) served |= bit;
    }
    return { state, placed: served, open };
  }
}

/** Possible situations, without any that another one includes. */
class Antichain {
  readonly #reads: number;
  readonly items: Configuration[] = [];
  readonly #byState = new Map<number, Configuration[]>();

  constructor(reads: number) {
    this.#reads = reads;
  }

  add(configuration: Configuration): void {
    const others = this.#byState.get(configuration.state);
    if (others === undefined) {
      this.#byState.set(configuration.state, [configuration]);
    } else {
      for (const other of others) if (this.#allows(other, configuration)) return;
      others.push(configuration);
    }
    this.items.push(configuration);
  }

  /**
   * True when `a` includes `b`: all that may follow `b` may follow `a`. Both have the same state.
   */
  #allows(a: Configuration, b: Configuration): boolean {
    const isOpenToo = (b.open & ~a.open) === 0;
    const isPlacedToo = (b.placed & ~(a.placed | a.open)) === 0;
    // Only reads may have taken effect in `a` and not in `b`.
    const isNoMore = (a.placed & ~b.placed & ~this.#reads) === 0;
    return isOpenToo && isPlacedToo && isNoMore;
  }
}
