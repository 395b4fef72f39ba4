import type { Table } from '../history/table.ts';
import type { Budget } from '../verdict.ts';
import type { Decision, Engine } from './decision.ts';
import { contentsOf, type Contents, type Result } from './elements.ts';
import { NONE } from './numbering.ts';
import type { Slice } from './run.ts';
import { gaveUp, hasRoom, LEFT_OUT, placeInSlots, refutedBy, type Slots } from './wgl/slots.ts';

/** Elements of results to handle before checking the time budget again: some milliseconds. */
const ELEMENTS_PER_SLICE = 1 << 19;

/**
 * Decides grow-only sets whose reads return all elements. It decides every such history, in time
 * linear in the number of operations and the total size of the different results.
 *
 * A set only grows, so the results of reads must form a chain S₁ ⊂ S₂ ⊂ … ⊂ Sₘ (S₀ is the empty
 * set). This gives every operation a slot. A read of Sₖ has slot 2k. An element that is in Sₖ but
 * not in Sₖ₋₁ is added in slot 2k-1. An acknowledged element that no read returned is added in slot
 * 2m+1, after all reads. An order is legal exactly when its slots never decrease, which
 * `placeInSlots` decides.
 *
 * Several operations may add the same element:
 *
 * - None of them can come before the slot of the element, because no earlier read returned it. All
 *   but one can also come in any later slot, because adding it again changes nothing: they are
 *   flexible.
 * - One of them, completed or crashed, must stand in the slot itself. We may choose the one that
 *   was invoked first, `e`. Suppose that a legal order has `x` there. Move `e` from its later
 *   place, or from nowhere, to just before `x`. This respects real time: every operation that is
 *   now behind `e` is `x` or stood behind `x`, so it did not return before `x` was invoked, and `x`
 *   was invoked after `e`. Then `x` is flexible, or left out if it crashed.
 * - Crashed adds of an element that no read returned can be left out.
 */
export const set: Engine = {
  name: 'set',
  prepare: (table, model) =>
    model.structure === 'set' ? (budget) => decide(table, budget) : undefined,
};

function returnOf(table: Table, row: number): number {
  return table.return[row] as number;
}

/** The different results of reads, each of which contains the one before. */
interface Chain {
  /** The number of the largest result; called m in the proof above. */
  readonly last: number;
  /** For each element: the first of these results that contains it; NONE when none does. */
  readonly levelOf: Int32Array;
  /** For each entry of `Contents.results`: its number in this chain. */
  readonly levelOfResult: Int32Array;
  /** For each of these results: the first read to return it; NONE if nobody read an empty set. */
  readonly firstRead: readonly number[];
}

function* decide(table: Table, budget: Budget): Generator<Slice, Decision> {
  if (!hasRoom(table, budget)) return gaveUp('memory');
  const contents = contentsOf(table, 'add');
  const chain = yield* chainOf(table, contents, budget);
  if (chain === undefined) return gaveUp('time');
  if ('conflict' in chain) return refutedBy(table, chain.conflict);
  const slots = slotsOf(table, contents, chain);
  const placed = placeInSlots(table, slots);
  if (placed.type === 'order') return { type: 'linearizable', order: placed.order };
  return refutedBy(table, conflictOf(placed.before, placed.after, contents, chain));
}

/**
 * Sorts the results by size and checks that each contains the one before.
 *
 * @returns the chain, or reads that contradict it; undefined when the time budget is used up
 */
function* chainOf(
  table: Table,
  contents: Contents,
  budget: Budget,
): Generator<Slice, Chain | { readonly conflict: readonly number[] } | undefined> {
  const { elements, numberOf, results } = contents;
  const levelOf = new Int32Array(elements).fill(NONE);
  const levelOfResult = new Int32Array(results.length);
  /** For each element: 1 + the number of the last result that contained it. */
  const seenIn = new Int32Array(elements);
  const bySize = results
    .map((result, number) => ({ ...result, number }))
    .toSorted((a, b) => a.ids.length - b.ids.length);
  const firstRead: number[] = [NONE];
  let level = 0;
  let before: Result | undefined;
  let work = 0;
  for (const result of bySize) {
    const { ids, number, firstToReturn } = result;
    let fresh = 0;
    for (let i = 0; i < ids.length; i++) {
      const element = numberOf(ids[i] as number);
      // Nobody adds this element, or the result has it twice: no order can explain this read.
      if (element === NONE || seenIn[element] === number + 1) return { conflict: [firstToReturn] };
      seenIn[element] = number + 1;
      if (levelOf[element] !== NONE) continue;
      levelOf[element] = level + 1;
      fresh++;
    }
    const size = before?.ids.length ?? 0;
    // No element is there twice, so this many known ones are all those of the previous result.
    if (before !== undefined && ids.length - fresh !== size) {
      return { conflict: [before.firstToReturn, firstToReturn] };
    }
    if (fresh > 0) level++;
    levelOfResult[number] = level;
    const first = firstRead[level] ?? NONE;
    const isFirst = first === NONE || returnOf(table, firstToReturn) < returnOf(table, first);
    if (isFirst) firstRead[level] = firstToReturn;
    before = result;
    work += ids.length;
    if (work < ELEMENTS_PER_SLICE) continue;
    if (budget.now() >= budget.deadlineNs) return undefined;
    work = 0;
    yield 'running';
  }
  return { last: level, levelOf, levelOfResult, firstRead };
}

function slotsOf(table: Table, contents: Contents, chain: Chain): Slots {
  const { elementOf, firstPut, resultOf } = contents;
  const { last, levelOf, levelOfResult } = chain;
  const slot = new Int32Array(table.size).fill(LEFT_OUT);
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

/**
 * Turns two operations in the wrong order into a conflict: completed operations that refute the
 * history by themselves.
 *
 * @param before - it returned too early
 * @param after - it was invoked after that; if it is an add, all other adds of its element were as
 *   well
 */
function conflictOf(
  before: number,
  after: number,
  { elementOf, resultOf }: Contents,
  { levelOf, firstRead }: Chain,
): readonly number[] {
  const element = elementOf[after] as number;
  // The read misses an element that an earlier read returned, or whose add had been acknowledged.
  if (element === NONE) return [before, after];
  // The read returned an element that nobody had begun to add.
  if (resultOf[before] !== NONE) return [before];
  // Some read returned an element that was added later, but not the one that this add had added.
  return [before, firstRead[levelOf[element] as number] as number];
}
