import type { Slice } from '../engines/run.ts';
import type { Table } from '../history/table.ts';
import { ConfigurationTracker, type KnownStateCut } from './configurations.ts';
import type { WorkBudget } from './work-budget.ts';
import type { StateGraph } from './state-graph.ts';

/** The maximum number of cuts to keep. The latest are kept. */
const RETAINED_CUTS_MAX = 64;
/** An object with more states or effects is tracked only from the start of its history. */
const ENUMERATED_STATES_MAX = 64;
const ENUMERATED_EFFECTS_MAX = 256;

/** An inclusive range of event ranks in which to look for cuts. */
export interface RankRange {
  readonly first: number;
  readonly last: number;
}

/**
 * Finds cuts: points at which the state is the same in every possible execution. It tracks all
 * possible configurations event by event (see `ConfigurationTracker`). If it starts mid-history, it
 * assumes every state and knows nothing about the pending operations. That over-approximates the
 * real executions, so the cuts are still sound.
 *
 * @returns the latest cuts found, in order. The scan ends early if there are too many
 *   configurations or the budget runs out.
 */
export function* findKnownStateCuts(
  table: Table,
  states: StateGraph,
  { first, last }: RankRange,
  effort: WorkBudget,
): Generator<Slice, readonly KnownStateCut[]> {
  const trace = new CutTracker(table, states);
  const isStarted = first === 0 || trace.startMidHistory(first);
  effort.spend(states.takeWork());
  const cuts: KnownStateCut[] = [];
  if (!isStarted) return cuts;
  for (let rank = first; rank <= last; rank++) {
    if ((rank & 0xff) === 0xff) yield 'running';
    const isFollowed = trace.handleEvent(table.events[rank] as number);
    effort.spend(states.takeWork());
    if (!isFollowed || effort.isExhausted) break;
    const cut = trace.cut(rank + 1);
    if (cut === undefined) continue;
    cuts.push(cut);
    if (cuts.length > RETAINED_CUTS_MAX) cuts.shift();
  }
  return cuts;
}

class CutTracker {
  readonly #table: Table;
  readonly #states: StateGraph;
  readonly #configurations: ConfigurationTracker;
  #hasCompleted = false;

  constructor(table: Table, states: StateGraph) {
    this.#table = table;
    this.#states = states;
    this.#configurations = new ConfigurationTracker(states);
  }

  /** Handles an event. Returns false if too many configurations are possible, or none. */
  handleEvent(event: number): boolean {
    this.#hasCompleted = (event & 1) === 1;
    return this.#hasCompleted
      ? this.#configurations.complete(event >>> 1)
      : this.#trackInvocation(event >>> 1);
  }

  /**
   * Returns the cut before the event at `rank`, if the last event was a completion and all
   * configurations agree on the state.
   */
  cut(rank: number): KnownStateCut | undefined {
    if (!this.#hasCompleted) return undefined;
    const state = this.#configurations.agreedState();
    if (state === undefined) return undefined;
    return { rank, state: this.#states.value(state), ...this.#configurations.pendingOperations() };
  }

  #trackInvocation(row: number): boolean {
    const isRead = this.#states.isReadOnly(row);
    if (this.#table.isCompleted(row)) return this.#configurations.invoke(row, isRead);
    if (!isRead) this.#configurations.crash(row);
    return true;
  }

  /** Starts mid-history. Returns false if there are too many states or pending operations. */
  startMidHistory(first: number): boolean {
    if (!this.#states.enumerateStates(ENUMERATED_STATES_MAX, ENUMERATED_EFFECTS_MAX)) return false;
    const { invoke, return: returns, size } = this.#table;
    for (let row = 0; row < size && (invoke[row] as number) < first; row++) {
      if ((returns[row] as number) >= first && !this.#trackInvocation(row)) return false;
    }
    this.#configurations.resetToUnknown(this.#states.count);
    return true;
  }
}
