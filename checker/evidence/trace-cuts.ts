import type { Slice } from '../engines/run.ts';
import type { Table } from '../history/table.ts';
import { Configurations, type Cut } from './configurations.ts';
import type { Effort } from './effort.ts';
import type { EffectStates } from './effect-states.ts';

/** Only this many of the latest cuts are kept. */
const KEPT = 64;
/** Objects with more states than this are only followed from the beginning of their history. */
const STATES_MAX = 64;
const EFFECTS_MAX = 256;

/** The part of a history in which to look for cuts. */
export interface Stretch {
  /** The rank of its first event. */
  readonly first: number;
  /** The rank of its last event. */
  readonly last: number;
}

/**
 * Finds cuts: points where the state is the same in every possible course of events. For this it
 * follows all possible configurations, event by event (see `Configurations`). If it begins in the
 * middle of the history, it starts from all possible states and knows nothing about pending
 * operations. This allows more than what can really have happened, so the cuts are still right.
 *
 * @returns the latest cuts, in order. None when there are too many configurations, or the effort is
 *   used up
 */
export function* traceCuts(
  table: Table,
  states: EffectStates,
  { first, last }: Stretch,
  effort: Effort,
): Generator<Slice, readonly Cut[]> {
  const trace = new Trace(table, states);
  const isBegun = first === 0 || trace.beginInTheMiddle(first);
  effort.spend(states.takeWork());
  const cuts: Cut[] = [];
  if (!isBegun) return cuts;
  for (let rank = first; rank <= last; rank++) {
    if ((rank & 0xff) === 0xff) yield 'running';
    const isFollowed = trace.follow(table.events[rank] as number);
    effort.spend(states.takeWork());
    if (!isFollowed || effort.isSpent) break;
    const cut = trace.cut(rank + 1);
    if (cut === undefined) continue;
    cuts.push(cut);
    if (cuts.length > KEPT) cuts.shift();
  }
  return cuts;
}

/** Follows everything that can have happened, event by event. */
class Trace {
  readonly #table: Table;
  readonly #states: EffectStates;
  readonly #configurations: Configurations;
  #hasCompleted = false;

  constructor(table: Table, states: EffectStates) {
    this.#table = table;
    this.#states = states;
    this.#configurations = new Configurations(states);
  }

  /** Handles an event. @returns false when too many situations are possible, or none */
  follow(event: number): boolean {
    this.#hasCompleted = (event & 1) === 1;
    return this.#hasCompleted
      ? this.#configurations.complete(event >>> 1)
      : this.#invoke(event >>> 1);
  }

  /**
   * The cut at this point: if the last event was a completion, and the state is the same in all
   * possible situations. @param rank - of the next event
   */
  cut(rank: number): Cut | undefined {
    if (!this.#hasCompleted) return undefined;
    const state = this.#configurations.agreed();
    if (state === undefined) return undefined;
    return { rank, state: this.#states.value(state), ...this.#configurations.rest() };
  }

  #invoke(row: number): boolean {
    const isRead = this.#states.isReadOnly(row);
    if (this.#table.isCompleted(row)) return this.#configurations.invoke(row, isRead);
    if (!isRead) this.#configurations.crash(row);
    return true;
  }

  /** @returns false when there are too many states or pending operations to follow */
  beginInTheMiddle(first: number): boolean {
    if (!this.#states.close(STATES_MAX, EFFECTS_MAX)) return false;
    const { invoke, return: returns, size } = this.#table;
    for (let row = 0; row < size && (invoke[row] as number) < first; row++) {
      if ((returns[row] as number) >= first && !this.#invoke(row)) return false;
    }
    this.#configurations.forget(this.#states.count);
    return true;
  }
}
