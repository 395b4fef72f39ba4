import type { Slice } from '../engines/run.ts';
import type { Table } from '../history/table.ts';
import { ConfigurationTracker, type KnownStateCut } from './configurations.ts';
import type { WorkBudget } from './work-budget.ts';
import type { StateTransitionCache } from './state-graph.ts';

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
  states: StateTransitionCache,
  { first, last }: RankRange,
  effort: WorkBudget,
): Generator<Slice, readonly KnownStateCut[]> {
  const tracker = new ConfigurationTracker(table, states);
  const isStarted =
    first === 0 ||
    (states.enumerateStates(ENUMERATED_STATES_MAX, ENUMERATED_EFFECTS_MAX) &&
      tracker.startTrackingAtRank(first));
  effort.spend(states.takeAccruedCost());
  const cuts: KnownStateCut[] = [];
  if (!isStarted) return cuts;
  for (let rank = first; rank <= last; rank++) {
    if ((rank & 0xff) === 0xff) yield 'running';
    const event = table.events[rank] as number;
    const isCompletion = (event & 1) === 1;
    const row = event >>> 1;
    const isTracked = isCompletion ? tracker.trackCompletion(row) : tracker.trackInvocation(row);
    effort.spend(states.takeAccruedCost());
    if (!isTracked || effort.isExhausted) break;
    const state = isCompletion ? tracker.agreedState() : undefined;
    if (state === undefined) continue;
    cuts.push({ rank: rank + 1, state: states.stateValue(state), ...tracker.classifyPendingOps() });
    if (cuts.length > RETAINED_CUTS_MAX) cuts.shift();
  }
  return cuts;
}
