import type { Table } from '../history/table.ts';
import type { Budget } from '../verdict.ts';
import type { Decision, Engine } from './decision.ts';
import { indexCollection, type CollectionIndex, type CollectionReadResult } from './elements.ts';
import { NONE } from './numbering.ts';
import type { Slice } from './run.ts';
import {
  unknownDecision,
  fitsMemoryBudget,
  OMITTED_OPERATION_SLOT,
  findOrderBySlots,
  refutationFromConflict,
  type OrderSlotAssignment,
} from './wgl/slots.ts';

/** The number of result elements between two deadline checks: a few milliseconds of work. */
const ELEMENTS_PER_DEADLINE_CHECK = 1 << 19;

/**
 * Decides every history of a grow-only set whose reads return all elements. The running time is
 * linear in the number of operations and the total size of the distinct results.
 *
 * The set only grows, so the read results must form a chain S₁ ⊂ S₂ ⊂ … ⊂ Sₘ (S₀ is the empty set).
 * The chain gives every operation a slot. A read of Sₖ has slot 2k. An element of Sₖ that is not in
 * Sₖ₋₁ is added in slot 2k-1. An acknowledged element that no read returned is added in slot 2m+1,
 * after all reads. An order is legal iff its slots never decrease, which `findOrderBySlots` decides.
 *
 * Several operations may add the same element:
 *
 * - No add can precede the element's slot, because no earlier read returned the element. All adds
 *   but one are *flexible*: they may take any later slot, because a repeated add changes nothing.
 * - One add, completed or crashed, must be in the slot itself. We may choose `e`, the add that was
 *   invoked first. Suppose that a legal order has `x` there. Move `e` (or insert it) directly
 *   before `x`. This respects real time: every operation that now follows `e` is `x` or followed
 *   `x`, so it did not return before `x` was invoked, and `x` was invoked after `e`. Then `x` is
 *   flexible, or omitted if it crashed.
 * - Crashed adds of an element that no read returned can be omitted.
 */
export const setEngine: Engine = {
  name: 'set',
  prepare: (table, model) =>
    model.structure === 'set' ? (budget) => decideSetHistory(table, budget) : undefined,
};

/** The distinct read results, ordered so that each contains the previous one. */
interface ReadSubsetChain {
  /** The level (position in the chain) of the largest result, called m in the proof above. */
  readonly last: number;
  /** The level of the first result that contains each element, or NONE. */
  readonly levelOf: Int32Array;
  /** The level of each entry of `CollectionIndex.results`. */
  readonly levelOfResult: Int32Array;
  /** The first read to return the result of each level. NONE at level 0 if no read was empty. */
  readonly firstRead: readonly number[];
}

function* decideSetHistory(table: Table, budget: Budget): Generator<Slice, Decision> {
  if (!fitsMemoryBudget(table, budget)) return unknownDecision('memory');
  const contents = indexCollection(table, 'add');
  const chain = yield* buildSubsetChain(table, contents, budget);
  if (chain === undefined) return unknownDecision('time');
  if ('conflict' in chain) return refutationFromConflict(table, chain.conflict);
  const slots = assignOrderSlots(table, contents, chain);
  const placed = findOrderBySlots(table, slots);
  if (placed.type === 'order') return { type: 'linearizable', order: placed.order };
  const { before, after } = placed;
  const element = contents.elementOf[after] as number;
  // The read misses an element that was read or acknowledged earlier.
  if (element === NONE) return refutationFromConflict(table, [before, after]);
  // The read returned an element of which no add was yet invoked.
  if (contents.resultOf[before] !== NONE) return refutationFromConflict(table, [before]);
  // A read returned an element that was added later, but not the element of this earlier add.
  const read = chain.firstRead[chain.levelOf[element] as number] as number;
  return refutationFromConflict(table, [before, read]);
}

/**
 * Sorts the read results by size and checks that each contains the previous one.
 *
 * @returns the chain, or the reads that contradict it, or undefined if the deadline has passed
 */
function* buildSubsetChain(
  table: Table,
  contents: CollectionIndex,
  budget: Budget,
): Generator<Slice, ReadSubsetChain | { readonly conflict: readonly number[] } | undefined> {
  const { elements, numberOf, results } = contents;
  const levelOf = new Int32Array(elements).fill(NONE);
  const levelOfResult = new Int32Array(results.length);
  /** For each element: 1 + the index of the last result that contained it. */
  const seenIn = new Int32Array(elements);
  const bySize = results
    .map((result, number) => ({ ...result, number }))
    .toSorted((a, b) => a.ids.length - b.ids.length);
  const firstRead: number[] = [NONE];
  let level = 0;
  let before: CollectionReadResult | undefined;
  let work = 0;
  for (const result of bySize) {
    const { ids, number, firstToReturn } = result;
    let fresh = 0;
    for (let i = 0; i < ids.length; i++) {
      const element = numberOf(ids[i] as number);
      // No order explains a read with a duplicate element or an element that is never added.
      if (element === NONE || seenIn[element] === number + 1) return { conflict: [firstToReturn] };
      seenIn[element] = number + 1;
      if (levelOf[element] !== NONE) continue;
      levelOf[element] = level + 1;
      fresh++;
    }
    const size = before?.ids.length ?? 0;
    // The result has no duplicates, so it contains the previous result iff the counts match.
    if (before !== undefined && ids.length - fresh !== size) {
      return { conflict: [before.firstToReturn, firstToReturn] };
    }
    if (fresh > 0) level++;
    levelOfResult[number] = level;
    const first = firstRead[level] ?? NONE;
    const returned = table.return[firstToReturn] as number;
    if (first === NONE || returned < (table.return[first] as number))
      firstRead[level] = firstToReturn;
    before = result;
    work += ids.length;
    if (work < ELEMENTS_PER_DEADLINE_CHECK) continue;
    if (budget.now() >= budget.deadlineNs) return undefined;
    work = 0;
    yield 'running';
  }
  return { last: level, levelOf, levelOfResult, firstRead };
}

function assignOrderSlots(
  table: Table,
  contents: CollectionIndex,
  chain: ReadSubsetChain,
): OrderSlotAssignment {
  const { elementOf, firstPut, resultOf } = contents;
  const { last, levelOf, levelOfResult } = chain;
  const slot = new Int32Array(table.size).fill(OMITTED_OPERATION_SLOT);
  const isFlexible = new Uint8Array(table.size);
  for (let row = 0; row < table.size; row++) {
    const element = elementOf[row] as number;
    const result = resultOf[row] as number;
    if (element === NONE) {
      if (result !== NONE) slot[row] = 2 * (levelOfResult[result] as number);
      continue;
    }
    const level = levelOf[element] as number;
    if (level === NONE) {
      if (table.isCompleted(row)) slot[row] = 2 * last + 1;
    } else if (firstPut[element] === row) {
      slot[row] = 2 * level - 1;
    } else if (table.isCompleted(row)) {
      slot[row] = 2 * level - 1;
      isFlexible[row] = 1;
    }
  }
  return { slot, isFlexible, last: 2 * last + 1 };
}
