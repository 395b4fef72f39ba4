import type { Table } from '../../history/table.ts';
import type { Budget, UnknownReason } from '../../verdict.ts';
import type { Decision, FurthestOrder, NotLinearizable } from '../decision.ts';
import type { Slice } from '../run.ts';

/** The slot of a crashed operation that is omitted because no other operation needs it. */
export const OMITTED_OPERATION_SLOT = -1;

/** Assigns slots to operations such that an order is legal iff its slots never decrease. */
export interface OrderSlotAssignment {
  /** The slot of each operation, from 0, or OMITTED_OPERATION_SLOT. */
  readonly slot: Int32Array;
  /** 1 for each operation that may also take any later slot. */
  readonly isFlexible: Uint8Array;
  /** The highest slot in use. */
  readonly last: number;
}

export type SlotOrderResult =
  | { readonly type: 'order'; readonly order: Int32Array }
  /** `before` returned before `after` was invoked, but has a higher slot. */
  | { readonly type: 'violation'; readonly before: number; readonly after: number };

/**
 * Finds an order that respects real time and has non-decreasing slots, in linear time.
 *
 * Claim: such an order exists iff no operation returned before an operation with a lower slot was
 * invoked. The condition is necessary, because the former precedes the latter in every order. It is
 * also sufficient: sort by slot, and by invocation within a slot. Then no operation returned before
 * an earlier operation of the order was invoked: by assumption if its slot is higher, and because
 * it was invoked later if the slots are equal.
 *
 * A flexible operation may move to a higher slot. It gets the maximum of its own slot and the slots
 * of all operations that returned before its invocation, so it violates no constraint itself. It
 * adds no constraint on later operations either: they must respect its original slot anyway, and
 * also the slots of all operations that returned before its invocation, which returned before their
 * invocations too.
 *
 * @param slots - the slots of flexible operations are updated in place
 */
export function findOrderBySlots(table: Table, slots: OrderSlotAssignment): SlotOrderResult {
  const { events } = table;
  const { slot, isFlexible } = slots;
  let greatest = OMITTED_OPERATION_SLOT;
  let before = -1;
  for (let rank = 0; rank < events.length; rank++) {
    const event = events[rank] as number;
    const row = event >>> 1;
    const rowSlot = slot[row] as number;
    if (rowSlot === OMITTED_OPERATION_SLOT) continue;
    if ((event & 1) === 1) {
      if (rowSlot <= greatest) continue;
      greatest = rowSlot;
      before = row;
    } else if (rowSlot < greatest) {
      if (isFlexible[row] === 0) return { type: 'violation', before, after: row };
      slot[row] = greatest;
    }
  }
  return { type: 'order', order: sortBySlot(slots) };
}

/** Sorts rows by slot with a stable counting sort, which preserves their invocation order. */
function sortBySlot({ slot, last }: OrderSlotAssignment): Int32Array {
  const begin = new Int32Array(last + 2);
  for (const rowSlot of slot)
    if (rowSlot !== OMITTED_OPERATION_SLOT) begin[rowSlot + 1] = (begin[rowSlot + 1] as number) + 1;
  for (let i = 1; i < begin.length; i++) begin[i] = (begin[i] as number) + (begin[i - 1] as number);
  const order = new Int32Array(begin[last + 1] as number);
  for (let row = 0; row < slot.length; row++) {
    const rowSlot = slot[row] as number;
    if (rowSlot === OMITTED_OPERATION_SLOT) continue;
    const at = begin[rowSlot] as number;
    order[at] = row;
    begin[rowSlot] = at + 1;
  }
  return order;
}

/** @param conflict - the rows of completed operations that refute the history on their own */
export function refutationFromConflict(table: Table, conflict: readonly number[]): NotLinearizable {
  // The refuted prefix ends with the conflict's last completion: later invocations cannot help.
  return { type: 'not-linearizable', byRank: lastReturnRank(table, conflict), conflict };
}

export function lastReturnRank(table: Table, rows: ArrayLike<number>): number {
  let last = 0;
  for (let i = 0; i < rows.length; i++)
    last = Math.max(last, table.return[rows[i] as number] as number);
  return last;
}

/** Wraps a decision that is already known as the work of an engine. */
export function* decisionAsGenerator(decision: Decision): Generator<Slice, Decision> {
  yield 'running';
  return decision;
}

/** Returns the decision of an engine that gave up, by default without proving any prefix. */
export function unknownDecision(
  reason: UnknownReason,
  provenRank: number = 0,
  furthest?: FurthestOrder,
): Decision {
  return { type: 'unknown', reason, provenRank, ...(furthest && { furthest }) };
}

export function sortUniqueRows(rows: Iterable<number>): number[] {
  // A conflict may have a million rows, and a typed array sorts them without a comparator.
  const sorted = Int32Array.from(rows).sort();
  const unique: number[] = [];
  for (let i = 0; i < sorted.length; i++) {
    if (i === 0 || sorted[i] !== sorted[i - 1]) unique.push(sorted[i] as number);
  }
  return unique;
}

/** @param bytesPerRow - the memory that the engine allocates. The default suits linear engines. */
export function fitsMemoryBudget(table: Table, budget: Budget, bytesPerRow: number = 96): boolean {
  return table.size * bytesPerRow <= budget.memoryBytesMax;
}
