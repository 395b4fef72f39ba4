import type { Table } from '../../history/table.ts';
import type { Budget, UnknownReason } from '../../verdict.ts';
import type { Decision, Refuted } from '../decision.ts';

/** The slot of a crashed operation that is left out, because no other operation needs it. */
export const LEFT_OUT = -1;

/** A slot for each operation. An order is legal exactly when its slots never decrease. */
export interface Slots {
  /** For each operation: its slot, from 0; LEFT_OUT for crashed ones that nobody needs. */
  readonly slot: Int32Array;
  /** For each operation: 1 if it may also have any later slot. */
  readonly isFlexible: Uint8Array;
  /** The greatest slot of all operations. */
  readonly last: number;
}

export type Placed =
  | { readonly type: 'order'; readonly order: Int32Array }
  /** `before` returned before `after` was invoked, but it belongs into a greater slot. */
  | { readonly type: 'violation'; readonly before: number; readonly after: number };

/**
 * Finds an order that respects real time and in which slots never decrease. Linear time.
 *
 * Claim: such an order exists iff no operation returned before one with a smaller slot was invoked.
 * This is necessary, because the first stands before the other in every order. It is also
 * sufficient: sort by slot, and by invocation within a slot. Then no operation returned before one
 * that stands earlier was invoked: if its slot is greater, by assumption, and if the slots are
 * equal, because it was invoked later.
 *
 * A flexible operation may be moved to a greater slot. It gets the least one that is at least its
 * own and not less than those of all operations that returned before its invocation. So it breaks
 * no rule itself. It puts no new demands on later operations either: these must respect its own
 * slot anyway, and they must also respect the slots of all operations that returned before its
 * invocation, as these returned before theirs too.
 *
 * @param slots - the slots of flexible operations are changed in place
 */
export function placeInSlots(table: Table, slots: Slots): Placed {
  const { events } = table;
  const { slot, isFlexible } = slots;
  let greatest = LEFT_OUT;
  let before = -1;
  for (let rank = 0; rank < events.length; rank++) {
    const event = events[rank] as number;
    const row = event >>> 1;
    const its = slot[row] as number;
    if (its === LEFT_OUT) continue;
    if ((event & 1) === 1) {
      if (its <= greatest) continue;
      greatest = its;
      before = row;
    } else if (its < greatest) {
      if (isFlexible[row] === 0) return { type: 'violation', before, after: row };
      slot[row] = greatest;
    }
  }
  return { type: 'order', order: sortBySlot(slots) };
}

/** Sorts rows by slot and invocation. Rows already are by invocation, so it only counts slots. */
function sortBySlot({ slot, last }: Slots): Int32Array {
  const begin = new Int32Array(last + 2);
  for (const its of slot) if (its !== LEFT_OUT) begin[its + 1] = (begin[its + 1] as number) + 1;
  for (let i = 1; i < begin.length; i++) begin[i] = (begin[i] as number) + (begin[i - 1] as number);
  const order = new Int32Array(begin[last + 1] as number);
  for (let row = 0; row < slot.length; row++) {
    const its = slot[row] as number;
    if (its === LEFT_OUT) continue;
    const at = begin[its] as number;
    order[at] = row;
    begin[its] = at + 1;
  }
  return order;
}

/** @param conflict - rows of completed operations that refute the history by themselves */
export function refutedBy(table: Table, conflict: readonly number[]): Refuted {
  // The refutation is certain once the last of them has completed: later invocations cannot help.
  let byRank = 0;
  for (const row of conflict) byRank = Math.max(byRank, table.return[row] as number);
  return { type: 'not-linearizable', byRank, conflict };
}

/** The answer of an engine that gave up before it had proven anything. */
export function gaveUp(reason: UnknownReason): Decision {
  return { type: 'unknown', reason, provenRank: 0 };
}

/** The most memory that a linear engine allocates per row, in bytes. */
const BYTES_PER_ROW = 96;

/** Whether the budget allows the memory that a linear engine needs. */
export function hasRoom(table: Table, budget: Budget): boolean {
  return table.size * BYTES_PER_ROW <= budget.memoryBytesMax;
}
