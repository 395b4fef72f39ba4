import { NONE } from '../numbering.ts';
import type { SearchProblem } from './problem.ts';

/** The events of the completed operations, with a bit position (slot) for each operation. */
export interface EventBitSlots {
  /** The events in order: 2·operation for an invocation, 2·operation+1 for a completion. */
  readonly events: Int32Array;
  /** The slot of each completed operation. Overlapping operations have different slots. */
  readonly slotOf: Int32Array;
  /** The number of slots, which equals the maximum number of concurrent operations. */
  readonly slots: number;
}

export function layOutEvents({ table, rows, completed }: SearchProblem): EventBitSlots {
  const operationOf = new Int32Array(table.size).fill(NONE);
  for (let i = 0; i < completed; i++) operationOf[rows[i] as number] = i;
  const events = new Int32Array(2 * completed);
  const slotOf = new Int32Array(completed);
  const free: number[] = [];
  let slots = 0;
  let next = 0;
  for (let rank = 0; rank < table.events.length; rank++) {
    const event = table.events[rank] as number;
    const operation = operationOf[event >>> 1] as number;
    if (operation === NONE) continue;
    events[next++] = 2 * operation + (event & 1);
    if ((event & 1) === 1) free.push(slotOf[operation] as number);
    else slotOf[operation] = free.pop() ?? slots++;
  }
  return { events, slotOf, slots };
}

/**
 * Returns, for each completed blind (unconditional) write `w`, 1 if an operation invoked after `w`
 * returned might observe its value, and otherwise 0.
 *
 * An operation that observes `w` comes after `w` and before the next mutation. Let `h` be the first
 * to return of the mutations invoked after `w` returned. They all follow `w`, so an operation that
 * observes `w` precedes `h` or is `h`. Hence it was invoked before `h` returned. An operation that
 * forbids a value may also need `w`, to replace that value.
 */
export function findObservableWrites(
  problem: SearchProblem,
  { events }: EventBitSlots,
): Uint8Array {
  const { completed, isReadOnly, values } = problem;
  const isVisible = new Uint8Array(completed);
  if (values === undefined) return isVisible;
  const { requires, forbids, produces, crashedDemand } = values;
  const never = events.length;
  // The backward scan tracks where each value is next required, where any value is next forbidden,
  // and where `h` returns.
  const nextRequired = new Int32Array(values.states).fill(never);
  let nextForbidden = never;
  let horizon = never;
  const returnedAt = new Int32Array(completed);
  for (let at = never - 1; at >= 0; at--) {
    const event = events[at] as number;
    const operation = event >>> 1;
    if ((event & 1) === 1) {
      returnedAt[operation] = at;
      const produced = produces[operation] as number;
      if (produced === NONE || requires[operation] !== NONE) continue;
      const seenAt = Math.min(nextRequired[produced] as number, nextForbidden);
      if (seenAt < horizon || crashedDemand[produced] !== 0) isVisible[operation] = 1;
      continue;
    }
    const required = requires[operation] as number;
    if (required !== NONE) nextRequired[required] = at;
    if (forbids[operation] !== NONE) nextForbidden = at;
    if (isReadOnly[operation] === 0) horizon = Math.min(horizon, returnedAt[operation] as number);
  }
  return isVisible;
}

/**
 * Converts the trail of a search into an order of operations. An entry `~w` is a blind write that
 * returned without being placed, because its value can go unobserved. It is inserted directly
 * before another blind write, or where the state already equals its value.
 *
 * `w` may be inserted at an earlier position if no operation after that position completed before
 * `w` was invoked. The operations before that position are no obstacle: they were placed before `w`
 * returned, so they were invoked before then. The latest suitable position is used. One always
 * exists, or the search would not have let `w` return.
 */
export function trailToLinearization(problem: SearchProblem, trail: Int32Array): Int32Array {
  const { values, initial } = problem;
  if (values === undefined) return trail.slice();
  const { length } = trail;
  const order = new Int32Array(length);
  const { requires, produces } = values;
  /** The writes to insert before each entry of the trail, as linked lists. */
  const first = new Int32Array(length + 1).fill(NONE);
  const following = new Int32Array(problem.size).fill(NONE);
  /** The latest position so far with each state, and the latest position before a blind write. */
  const lastWithState = new Int32Array(values.states);
  let lastBlindWrite = 0;
  let state = initial;
  for (let i = 0; i < length; i++) {
    const entry = trail[i] as number;
    lastWithState[state] = i;
    if (entry < 0) {
      const at = Math.max(lastBlindWrite, lastWithState[produces[~entry] as number] as number);
      following[~entry] = first[at] as number;
      first[at] = ~entry;
    } else if (produces[entry] !== NONE) {
      state = produces[entry] as number;
      if (requires[entry] === NONE) lastBlindWrite = i;
    }
  }
  let orderLength = 0;
  for (let i = 0; i < length; i++) {
    for (let w = first[i] as number; w !== NONE; w = following[w] as number)
      order[orderLength++] = w;
    const entry = trail[i] as number;
    if (entry >= 0) order[orderLength++] = entry;
  }
  return order;
}
