import type { Table } from '../history/table.ts';
import type { Budget } from '../verdict.ts';
import { walkStateChain, type KnownStateSequence } from './chain.ts';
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
} from './wgl/slots.ts';

/** The number of result elements between two deadline checks: a few milliseconds of work. */
const ELEMENTS_PER_DEADLINE_CHECK = 1 << 19;

/**
 * Decides every history of an append-only list whose reads return the whole list. The running time
 * is linear in the number of operations and the total size of the distinct results.
 *
 * The list only grows, so every result must be a prefix of the longest result, L, and every legal
 * order appends the elements of L first, in order. Acknowledged appends of other elements follow
 * all reads. Crashed appends of other elements can be omitted.
 *
 * - If the appended elements are unique, every operation has a slot. The append of the p-th element
 *   of L (from 1) has slot 2p-1, a read of k elements has slot 2k, and all operations after the
 *   last read have slot 2|L|+1. An order is legal iff its slots never decrease, which
 *   `findOrderBySlots` decides.
 * - If elements repeat, L is a chain of steps, and any append of the right element can take a step.
 *   `walkStateChain` decides that case.
 */
export const listEngine: Engine = {
  name: 'list',
  prepare: (table, model) =>
    model.structure === 'list' ? (budget) => decideListHistory(table, budget) : undefined,
};

function* decideListHistory(table: Table, budget: Budget): Generator<Slice, Decision> {
  if (!fitsMemoryBudget(table, budget)) return unknownDecision('memory');
  const contents = indexCollection(table, 'append');
  const { results } = contents;
  const none: CollectionReadResult = { ids: new Int32Array(0), firstToReturn: NONE };
  let longest = none;
  for (const each of results) if (each.ids.length > longest.ids.length) longest = each;
  let work = 0;
  for (const { ids, firstToReturn } of results) {
    for (let i = 0; i < ids.length; i++) {
      if (ids[i] === longest.ids[i]) continue;
      return refutationFromConflict(table, [firstToReturn, longest.firstToReturn]);
    }
    work += ids.length;
    if (work < ELEMENTS_PER_DEADLINE_CHECK) continue;
    if (budget.now() >= budget.deadlineNs) return unknownDecision('time');
    work = 0;
    yield 'running';
  }
  const final = toElementNumbers(contents, longest.ids);
  // The read returned an element more often than it was appended.
  if (final === undefined) return refutationFromConflict(table, [longest.firstToReturn]);
  if (contents.isUnique) return decideUniqueAppends(table, contents, final);
  // The steps come from the longest read, so a refuted prefix must include its completion.
  const known = longest === none ? 0 : (table.return[longest.firstToReturn] as number);
  const chain = buildLengthChain(table, contents, final);
  return yield* walkStateChain(table, chain, budget, (rank) => Math.max(rank, known));
}

/** Maps value ids to element numbers, or to undefined if one occurs more often than appended. */
function toElementNumbers(contents: CollectionIndex, ids: Int32Array): Int32Array | undefined {
  const { elements, elementOf, numberOf } = contents;
  const left = new Int32Array(elements);
  for (const element of elementOf) {
    if (element !== NONE) left[element] = (left[element] as number) + 1;
  }
  const final = new Int32Array(ids.length);
  for (let i = 0; i < ids.length; i++) {
    const element = numberOf(ids[i] as number);
    if (element === NONE || left[element] === 0) return undefined;
    left[element] = (left[element] as number) - 1;
    final[i] = element;
  }
  return final;
}

function decideUniqueAppends(table: Table, contents: CollectionIndex, final: Int32Array): Decision {
  const { elements, elementOf, resultOf, results } = contents;
  const last = 2 * final.length + 1;
  const slotOfElement = new Int32Array(elements).fill(last);
  for (let i = 0; i < final.length; i++) slotOfElement[final[i] as number] = 2 * i + 1;
  const slot = new Int32Array(table.size).fill(OMITTED_OPERATION_SLOT);
  for (let row = 0; row < table.size; row++) {
    const element = elementOf[row] as number;
    const result = resultOf[row] as number;
    if (element !== NONE) {
      const elementSlot = slotOfElement[element] as number;
      if (elementSlot < last || table.isCompleted(row)) slot[row] = elementSlot;
    } else if (result !== NONE) {
      slot[row] = 2 * (results[result] as CollectionReadResult).ids.length;
    }
  }
  const placed = findOrderBySlots(table, { slot, isFlexible: new Uint8Array(table.size), last });
  if (placed.type === 'order') return { type: 'linearizable', order: placed.order };
  const { before, after } = placed;
  // The read misses an element that was read or acknowledged earlier.
  if (elementOf[after] === NONE) return refutationFromConflict(table, [before, after]);
  // The read returned an element whose append was not yet invoked.
  if (elementOf[before] === NONE) return refutationFromConflict(table, [before]);
  // A read returned an element that was appended later, but not the element of this earlier append.
  const read = findFirstReadCoveringSlot(table, contents, slot[after] as number);
  return refutationFromConflict(table, [before, read]);
}

/** Returns the first read to complete among those that returned at least `slot` / 2 elements. */
function findFirstReadCoveringSlot(
  table: Table,
  { results }: CollectionIndex,
  slot: number,
): number {
  let first = NONE;
  for (const { ids, firstToReturn } of results) {
    if (2 * ids.length < slot) continue;
    const returned = table.return[firstToReturn] as number;
    if (first === NONE || returned < (table.return[first] as number)) first = firstToReturn;
  }
  return first;
}

/** Builds the chain whose steps append the elements of `final`, and whose states are lengths. */
function buildLengthChain(
  table: Table,
  contents: CollectionIndex,
  final: Int32Array,
): KnownStateSequence {
  const { elements, elementOf, resultOf, results } = contents;
  const expectedState = new Float64Array(table.size);
  for (let row = 0; row < table.size; row++) {
    const result = results[resultOf[row] as number];
    if (result !== undefined) expectedState[row] = result.ids.length;
  }
  const stateAfter = Float64Array.from({ length: final.length + 1 }, (_, length) => length);
  return { classOf: elementOf, classes: elements, steps: final, stateAfter, expectedState };
}
