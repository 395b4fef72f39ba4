import { assertNever } from '../assert.ts';
import type { Table } from '../history/table.ts';
import type { Budget } from '../verdict.ts';
import { walkChain } from './chain.ts';
import type { Decision, Engine } from './decision.ts';
import { contentsOf, type Contents, type Result } from './elements.ts';
import { NONE } from './numbering.ts';
import type { Slice } from './run.ts';
import { gaveUp, hasRoom, LEFT_OUT, placeInSlots, refutedBy } from './wgl/slots.ts';

/** The number of result elements between two deadline checks: a few milliseconds of work. */
const ELEMENTS_PER_SLICE = 1 << 19;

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
 *   `placeInSlots` decides.
 * - If elements repeat, L is a chain of steps, and any append of the right element can take a step.
 *   `walkChain` decides that case.
 */
export const list: Engine = {
  name: 'list',
  prepare: (table, model) =>
    model.structure === 'list' ? (budget) => decide(table, budget) : undefined,
};

function* decide(table: Table, budget: Budget): Generator<Slice, Decision> {
  if (!hasRoom(table, budget)) return gaveUp('memory');
  const contents = contentsOf(table, 'append');
  const { results } = contents;
  const none: Result = { ids: new Int32Array(0), firstToReturn: NONE };
  let longest = none;
  for (const each of results) if (each.ids.length > longest.ids.length) longest = each;
  let work = 0;
  for (const { ids, firstToReturn } of results) {
    for (let i = 0; i < ids.length; i++) {
      if (ids[i] === longest.ids[i]) continue;
      return refutedBy(table, [firstToReturn, longest.firstToReturn]);
    }
    work += ids.length;
    if (work < ELEMENTS_PER_SLICE) continue;
    if (budget.now() >= budget.deadlineNs) return gaveUp('time');
    work = 0;
    yield 'running';
  }
  const final = finalOf(contents, longest.ids);
  // The read returned an element more often than it was appended.
  if (final === undefined) return refutedBy(table, [longest.firstToReturn]);
  if (contents.isUnique) return decideUnique(table, contents, final);
  return yield* decideRepeated({ table, contents, final, longest, budget });
}

/** Maps value ids to element numbers, or to undefined if one occurs more often than appended. */
function finalOf(contents: Contents, ids: Int32Array): Int32Array | undefined {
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

function decideUnique(table: Table, contents: Contents, final: Int32Array): Decision {
  const { elements, elementOf, resultOf, results } = contents;
  const last = 2 * final.length + 1;
  const slotOfElement = new Int32Array(elements).fill(last);
  for (let i = 0; i < final.length; i++) slotOfElement[final[i] as number] = 2 * i + 1;
  const slot = new Int32Array(table.size).fill(LEFT_OUT);
  for (let row = 0; row < table.size; row++) {
    const element = elementOf[row] as number;
    const result = resultOf[row] as number;
    if (element !== NONE) {
      const its = slotOfElement[element] as number;
      if (its < last || table.isCompleted(row)) slot[row] = its;
    } else if (result !== NONE) {
      slot[row] = 2 * (results[result] as Result).ids.length;
    }
  }
  const placed = placeInSlots(table, { slot, isFlexible: new Uint8Array(table.size), last });
  if (placed.type === 'order') return { type: 'linearizable', order: placed.order };
  const { before, after } = placed;
  // The read misses an element that was read or acknowledged earlier.
  if (elementOf[after] === NONE) return refutedBy(table, [before, after]);
  // The read returned an element whose append was not yet invoked.
  if (elementOf[before] === NONE) return refutedBy(table, [before]);
  // A read returned an element that was appended later, but not the element of this earlier append.
  return refutedBy(table, [before, firstReadBeyond(table, contents, slot[after] as number)]);
}

/** Returns the first read to complete among those that returned at least `slot` / 2 elements. */
function firstReadBeyond(table: Table, { results }: Contents, slot: number): number {
  let first = NONE;
  for (const { ids, firstToReturn } of results) {
    if (2 * ids.length < slot) continue;
    const returned = table.return[firstToReturn] as number;
    if (first === NONE || returned < (table.return[first] as number)) first = firstToReturn;
  }
  return first;
}

interface Repeated {
  readonly table: Table;
  readonly contents: Contents;
  readonly final: Int32Array;
  readonly longest: Result;
  readonly budget: Budget;
}

function* decideRepeated(parts: Repeated): Generator<Slice, Decision> {
  const { table, contents, final, longest, budget } = parts;
  const { elements, elementOf, resultOf, results } = contents;
  const wants = new Float64Array(table.size);
  for (let row = 0; row < table.size; row++) {
    const result = results[resultOf[row] as number];
    if (result !== undefined) wants[row] = result.ids.length;
  }
  const walked = yield* walkChain(
    table,
    {
      classOf: elementOf,
      classes: elements,
      steps: final,
      stateAfter: Float64Array.from({ length: final.length + 1 }, (_, length) => length),
      wants,
    },
    budget,
  );
  switch (walked.type) {
    case 'order':
      return { type: 'linearizable', order: walked.order };
    case 'late':
      return gaveUp('time');
    case 'stuck': {
      // The steps come from the longest read, so the refuted prefix must include its completion.
      const known =
        longest.firstToReturn === NONE ? 0 : (table.return[longest.firstToReturn] as number);
      const byRank = Math.max(walked.rank, known);
      return { type: 'not-linearizable', byRank, conflict: undefined };
    }
    default:
      return assertNever(walked);
  }
}
