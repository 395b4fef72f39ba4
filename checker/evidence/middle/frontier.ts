import { BudgetExceededError } from '../../engines/metered-model.ts';
import { NONE } from '../../engines/numbering.ts';
import type { Slice } from '../../engines/run.ts';
import type { Json } from '../../history/history.ts';
import type { Table } from '../../history/table.ts';
import type { Model } from '../../models/model.ts';
import type { Budget } from '../../verdict.ts';
import type { WorkBudget } from '../work-budget.ts';
import { RecentStates } from './recent-states.ts';

/** An order as a list that starts at its end. If a row occurs twice, the later place counts. */
export interface Trail {
  readonly row: number;
  readonly previous: Trail | undefined;
}

/** The end of a legal order. The bit sets refer to `Frontier.pending`. */
export interface Configuration {
  readonly state: Json;
  readonly stateId: number;
  /** The operations that have changed the state, and cannot take effect again. */
  readonly used: bigint;
  /** The operations that must still take effect. Any others in neither set are optional. */
  readonly owed: bigint;
  readonly trail: Trail | undefined;
}

export interface PendingOperation {
  readonly row: number;
  readonly bit: bigint;
  /** Whether the outcome is unknown. Such an operation is never owed, and stays pending. */
  readonly isWeak: boolean;
  readonly isRead: boolean;
  /** The effect of a weak mutation, and the bit of an earlier one with the same effect, or 0. */
  readonly effect: string | undefined;
  readonly twin: bigint;
}

/** All ways in which the history before an event can have ended. There is at least one. */
export interface Frontier {
  /** The rank of that event. */
  readonly rank: number;
  readonly pending: readonly PendingOperation[];
  readonly configurations: readonly Configuration[];
}

export interface SweepOptions {
  /** The rank at which to stop. */
  readonly end: number;
  readonly effort: WorkBudget;
  /** Selects completed operations whose outcomes count as unknown. */
  readonly isWeak?: (row: number) => boolean;
  /** Receives the frontier after each completion. */
  readonly visit?: (frontier: Frontier) => void;
  /** Collects the rows of the operations that changed a state. */
  readonly effective?: Set<number>;
}

/** The work between two checks of the budget, in the units of `WorkBudget`. */
const WORK_PER_SLICE = 2_000;
const COMPARISONS_PER_WORK = 16;

/**
 * Follows all legal orders of a history at once, event by event, for any model. Operations take
 * effect only when one returns that has not, so an order leads to a configuration of the frontier,
 * or to one that its pending operations can reach. Three rules keep the frontier small:
 *
 * - An operation that fits a state without changing it is no longer owed, because it can be placed
 *   there. Unless it is a read, it may still take effect later instead.
 * - A configuration replaces those with its state that have used and owe at least as much.
 * - Weak operations with equal effects are used in the order of their invocations.
 *
 * Unlike `ConfigurationTracker`, it uses each crashed operation only once, and forgets old states.
 */
export class FrontierSweep {
  readonly table: Table;
  readonly model: Model;
  readonly #states: RecentStates;

  constructor(table: Table, model: Model, budget: Budget) {
    this.table = table;
    this.model = model;
    this.#states = new RecentStates(table, model, budget);
  }

  get initial(): Frontier {
    const state = this.model.initial;
    const configurations = [{ state, stateId: NONE, used: 0n, owed: 0n, trail: undefined }];
    return { rank: 0, pending: [], configurations };
  }

  /**
   * Returns the frontier at `end`, or the one before the first completion that no order gets past.
   *
   * @throws BudgetExceededError
   */
  *advance(from: Frontier, options: SweepOptions): Generator<Slice, Frontier> {
    const { end, effort, isWeak = () => false, visit } = options;
    const states = this.#states;
    let { pending, configurations } = this.#resume(from, isWeak);
    for (let rank = from.rank; rank < end; rank++) {
      const event = this.table.events[rank] as number;
      const row = event >>> 1;
      if ((event & 1) === 0) {
        const taken = pending.reduce((bits, { bit }) => bits | bit, 0n);
        const isOpen = !this.table.isCompleted(row) || isWeak(row);
        const invoked = this.#describe(row, ~taken & (taken + 1n), isOpen, pending);
        if (isOpen && invoked.isRead) continue;
        pending = [...pending, invoked];
        if (!isOpen) configurations = configurations.map((each) => this.#owe(each, invoked));
        continue;
      }
      const due = pending.find((each) => each.row === row);
      if (due === undefined || due.isWeak) continue;
      if (states.forgetIfLarge()) configurations = this.#renumber(configurations);
      const completion = new Completion(states, pending, due, options.effective);
      for (const each of configurations) completion.add(each, true);
      do {
        if (states.work < WORK_PER_SLICE) continue;
        effort.spend(states.takeWork());
        if (effort.isExhausted) throw new BudgetExceededError('time');
        states.requireMemory(completion.size);
        yield 'running';
      } while (completion.expandNext());
      const survivors = completion.survivors.toList();
      if (survivors.length === 0) return { rank, pending, configurations };
      pending = pending.filter((each) => each !== due);
      configurations = survivors;
      visit?.({ rank: rank + 1, pending, configurations });
    }
    return { rank: end, pending, configurations };
  }

  #resume(from: Frontier, isWeak: (row: number) => boolean): Omit<Frontier, 'rank'> {
    const pending: PendingOperation[] = [];
    let weak = 0n;
    for (const each of from.pending) {
      const isWeakened = !each.isWeak && isWeak(each.row);
      if (isWeakened) weak |= each.bit;
      pending.push(isWeakened ? this.#describe(each.row, each.bit, true, pending) : each);
    }
    const configurations = from.configurations.map((each) => ({
      ...each,
      owed: each.owed & ~weak,
    }));
    return { pending, configurations: this.#renumber(configurations) };
  }

  #renumber(configurations: readonly Configuration[]): readonly Configuration[] {
    return configurations.map((each) => ({ ...each, stateId: this.#states.idOf(each.state) }));
  }

  #describe(
    row: number,
    bit: bigint,
    isWeak: boolean,
    earlier: readonly PendingOperation[],
  ): PendingOperation {
    const operation = this.#states.operation(row, isWeak);
    const isRead = this.model.isReadOnly(operation);
    const effect = isWeak && !isRead ? this.model.effectKey(operation) : undefined;
    const twin = effect === undefined ? undefined : earlier.findLast((x) => x.effect === effect);
    return { row, bit, isWeak, isRead, effect, twin: twin?.bit ?? 0n };
  }

  #owe(before: Configuration, { row, bit }: PendingOperation): Configuration {
    const { state, stateId, used, owed, trail } = before;
    return this.#states.step(stateId, row, false) === stateId
      ? { state, stateId, used, owed, trail: { row, previous: trail } }
      : { state, stateId, used, owed: owed | bit, trail };
  }
}

/** The breadth-first search for the configurations in which a returning operation has a place. */
class Completion {
  readonly survivors: UndominatedConfigurations;
  readonly #states: RecentStates;
  readonly #pending: readonly PendingOperation[];
  readonly #due: PendingOperation;
  readonly #effective: Set<number> | undefined;
  readonly #seen: UndominatedConfigurations;
  readonly #queue: Configuration[] = [];
  #next = 0;

  constructor(
    states: RecentStates,
    pending: readonly PendingOperation[],
    due: PendingOperation,
    effective: Set<number> | undefined,
  ) {
    this.#states = states;
    this.#pending = pending;
    this.#due = due;
    this.#effective = effective;
    this.#seen = new UndominatedConfigurations(states);
    this.survivors = new UndominatedConfigurations(states);
  }

  get size(): number {
    return this.#queue.length;
  }

  /** @param maySurvive - false if a survivor reaches the configuration without the due operation */
  add(configuration: Configuration, maySurvive: boolean): void {
    const { state, stateId, used, owed, trail } = configuration;
    const { bit, isRead } = this.#due;
    const isOwed = (owed & bit) !== 0n;
    if (isOwed || (!isRead && (used & bit) === 0n)) {
      if (!this.#seen.add(configuration)) return;
      this.#queue.push(configuration);
    }
    if (maySurvive && !isOwed)
      this.survivors.add({ state, stateId, used: used & ~bit, owed, trail });
  }

  /** Lets each pending mutation take effect in one configuration. Returns false if none is left. */
  expandNext(): boolean {
    const from = this.#queue[this.#next++];
    if (from === undefined) return false;
    const isDueOwed = (from.owed & this.#due.bit) !== 0n;
    for (const each of this.#pending) {
      if (each.isRead || (from.used & each.bit) !== 0n) continue;
      if (each.twin !== 0n && (from.used & each.twin) === 0n) continue;
      const stateId = this.#states.step(from.stateId, each.row, each.isWeak);
      if (stateId === NONE || stateId === from.stateId) continue;
      this.#effective?.add(each.row);
      this.add(this.#apply(from, each, stateId), isDueOwed || each === this.#due);
    }
    return true;
  }

  #apply(from: Configuration, applied: PendingOperation, stateId: number): Configuration {
    let owed = from.owed & ~applied.bit;
    let trail: Trail = { row: applied.row, previous: from.trail };
    for (const { row, bit, isWeak } of this.#pending) {
      if (isWeak || (owed & bit) === 0n) continue;
      if (this.#states.step(stateId, row, false) !== stateId) continue;
      owed &= ~bit;
      trail = { row, previous: trail };
    }
    const state = this.#states.stateOf(stateId);
    return { state, stateId, used: from.used | applied.bit, owed, trail };
  }
}

class UndominatedConfigurations {
  readonly #states: RecentStates;
  readonly #byState = new Map<number, Configuration[]>();

  constructor(states: RecentStates) {
    this.#states = states;
  }

  /** Returns false if a member allows every continuation of the configuration. */
  add(added: Configuration): boolean {
    const others = this.#byState.get(added.stateId);
    this.#states.work += 1 + (others?.length ?? 0) / COMPARISONS_PER_WORK;
    if (others === undefined) {
      this.#byState.set(added.stateId, [added]);
      return true;
    }
    for (const other of others) if (dominates(other, added)) return false;
    let kept = 0;
    for (const other of others) if (!dominates(added, other)) others[kept++] = other;
    others.length = kept;
    others.push(added);
    return true;
  }

  toList(): readonly Configuration[] {
    const list: Configuration[] = [];
    for (const some of this.#byState.values()) for (const each of some) list.push(each);
    return list;
  }
}

function dominates(a: Configuration, b: Configuration): boolean {
  return (a.used & b.used) === a.used && (a.owed & b.owed) === a.owed;
}

/** Returns the rows of an order, from first to last. */
export function listTrailRows(trail: Trail | undefined): number[] {
  const rows = new Set<number>();
  for (let at = trail; at !== undefined; at = at.previous) rows.add(at.row);
  return [...rows].reverse();
}
