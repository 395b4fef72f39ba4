import type { Json, Operation } from '../history/history.ts';
import { canonicalJson, isArray, asArrayOrEmpty } from '../history/json.ts';
import { JsonMultiset } from '../models/elements.ts';
import {
  INITIAL_STATES_MAX,
  toSequentialSetupSteps,
  toConcurrentSetupStep,
  type Beginning,
  type Beginnings,
  type FirstOperation,
} from './setup.ts';
import { lowerBound } from '../lower-bound.ts';

function buildInsertion(f: string, element: Json): FirstOperation {
  return { f, input: element, output: element };
}

function insertInOrder(f: string, elements: readonly Json[]): Beginning {
  return toSequentialSetupSteps(elements.map((element) => buildInsertion(f, element)));
}

/** Returns the setup for the elements that the user declared, or an error message. */
function setupFromDeclaredState(f: string, state: Json): Beginning | string {
  if (state === null) return [];
  if (!isArray(state)) return 'expected an array of the initial elements, such as [1,2]';
  return state.includes(null) ? 'null is not a valid element' : insertInOrder(f, state);
}

function completedReads(
  operations: readonly Operation[],
): (Operation & { seen: readonly Json[] })[] {
  return operations
    .filter(({ f, outcome }) => (f === 'read' || f === 'watch') && outcome === 'ok')
    .map((read) => ({ ...read, seen: asArrayOrEmpty(read.output) }));
}

/**
 * The initial states of a grow-only set. Every initial element is in every read, and any element in
 * every read can be assumed initial, because adding it again changes nothing. One candidate
 * therefore suffices. It omits elements that were added before the first read.
 */
export const setInitialStates: Beginnings = {
  at: (state) => setupFromDeclaredState('add', state),
  any(operations) {
    const [first, ...others] = completedReads(operations);
    if (first === undefined) return [[]];
    /** Counts the consecutive reads that returned each candidate element. */
    const streaks = new JsonMultiset();
    for (const element of first.seen) streaks.set(element, 1);
    for (const { f, input, return: end } of operations) {
      if (f === 'add' && end < first.invoke) streaks.set(input, 0);
    }
    let reads = 1;
    let isAnyLeft = true;
    for (const { seen } of others) {
      if (!isAnyLeft) break;
      isAnyLeft = false;
      for (const element of seen) {
        if (streaks.get(element) !== reads) continue;
        streaks.set(element, reads + 1);
        isAnyLeft = true;
      }
      reads++;
    }
    const inAll = [...streaks.entries()].filter(([, streak]) => streak === reads);
    return [toSequentialSetupSteps(inAll.map(([element]) => buildInsertion('add', element)))];
  },
};

/**
 * The initial states of an append-only list: the prefixes of the shortest read that have a feasible
 * length. A read includes all appends acknowledged before it and none invoked after it.
 */
export const listInitialStates: Beginnings = {
  at: (state) => setupFromDeclaredState('append', state),
  any(operations) {
    const reads = completedReads(operations);
    const shortest = reads.toSorted((a, b) => a.seen.length - b.seen.length)[0]?.seen ?? [];
    const appends = operations.filter(({ f }) => f === 'append');
    const invocations = appends.map(({ invoke }) => invoke);
    const done = appends.map((each) => each.return).toSorted((a, b) => a - b);
    let least = 0;
    let most = shortest.length;
    for (const { seen, invoke, return: end } of reads) {
      least = Math.max(least, seen.length - countBelow(invocations, end));
      most = Math.min(most, seen.length - countBelow(done, invoke));
    }
    if (most - least >= INITIAL_STATES_MAX) return undefined;
    const lengths = Array.from({ length: Math.max(1, most - least + 1) }, (_, i) => least + i);
    return lengths.map((length) => insertInOrder('append', shortest.slice(0, length)));
  },
};

/** Counts the elements of an ascending array that are less than `bound`. */
function countBelow(sorted: readonly number[], bound: number): number {
  return lowerBound(sorted, (element) => element < bound);
}

/** The insertions and removals of one element. */
interface ElementPutsAndTakes {
  readonly element: Json;
  readonly puts: Operation[];
  readonly takes: Operation[];
}

/**
 * The initial states of queues and stacks: removed elements, in any order.
 *
 * An element that is never removed can only block others, and one taken by a crashed removal can be
 * omitted together with it. So only observed elements count, and each count is bounded:
 *
 * - The lower bound is the largest excess of completed removals over invoked insertions.
 * - When a removal finds the collection empty, all initial elements are gone. The upper bound is
 *   the number of removals by then, minus the insertions that must also have been removed.
 *
 * If no removal found it empty, every removed element may be initial. That makes a queue always
 * valid, but a stack still has to return the newest element first.
 */
export function queueInitialStates(put: string, take: string): Beginnings {
  const insertInAnyOrder = (elements: readonly Json[]): Beginning =>
    toConcurrentSetupStep(elements.map((element) => buildInsertion(put, element)));
  return {
    at: (state) => setupFromDeclaredState(put, state),
    any(operations) {
      const { traffic, empties, crashed } = groupOpsByElement(operations, put, take);
      if (empties.length === 0) {
        const least = traffic.flatMap((each) => repeatElement(each.element, minInitialCount(each)));
        const taken = traffic.flatMap(({ element, takes }) =>
          takes.map((each) => ({ element, end: each.return })),
        );
        const all = taken.toSorted((a, b) => a.end - b.end).map(({ element }) => element);
        const most = put === 'push' ? insertInAnyOrder(all) : insertInOrder(put, all);
        return least.length === all.length ? [most] : [insertInAnyOrder(least), most];
      }
      const lost = crashed.map(({ invoke }) => invoke);
      let choices: readonly Json[][] = [[]];
      for (const each of traffic) {
        const least = minInitialCount(each);
        const most = Math.max(least, maxInitialCount(each, empties, lost));
        if (choices.length * (most - least + 1) > INITIAL_STATES_MAX) return undefined;
        for (const inside of choices) for (let i = 0; i < least; i++) inside.push(each.element);
        if (most === least) continue;
        choices = Array.from({ length: most - least + 1 }, (_, more) =>
          choices.map((inside) => [...inside, ...repeatElement(each.element, more)]),
        ).flat();
      }
      return choices.map(insertInAnyOrder);
    },
    likely(operations) {
      const { traffic } = groupOpsByElement(operations, put, take);
      const least = traffic.flatMap((each) => repeatElement(each.element, minInitialCount(each)));
      return least.length === 0 ? [] : [insertInAnyOrder(least)];
    },
  };
}

function groupOpsByElement(
  operations: readonly Operation[],
  put: string,
  take: string,
): {
  readonly traffic: readonly ElementPutsAndTakes[];
  readonly empties: readonly Operation[];
  readonly crashed: readonly Operation[];
} {
  const byElement = new Map<string, ElementPutsAndTakes>();
  const empties: Operation[] = [];
  const crashed: Operation[] = [];
  const of = (element: Json): ElementPutsAndTakes => {
    const text = canonicalJson(element);
    const its = byElement.get(text) ?? { element, puts: [], takes: [] };
    byElement.set(text, its);
    return its;
  };
  for (const operation of operations) {
    const { f, input, output, outcome } = operation;
    if (f === put) of(input).puts.push(operation);
    else if (f !== take) continue;
    else if (outcome === 'info') crashed.push(operation);
    else if (output === null) empties.push(operation);
    else of(output).takes.push(operation);
  }
  return { traffic: [...byElement.values()], empties, crashed };
}

/** Returns the minimum initial count: the largest excess of removals over invoked insertions. */
function minInitialCount({ puts, takes }: ElementPutsAndTakes): number {
  const invocations = puts.map(({ invoke }) => invoke);
  const ends = takes.map((each) => each.return).toSorted((a, b) => a - b);
  return ends.reduce((most, end, i) => Math.max(most, i + 1 - countBelow(invocations, end)), 0);
}

/** Returns the maximum initial count. `lost` holds the sorted invocations of crashed removals. */
function maxInitialCount(
  { puts, takes }: ElementPutsAndTakes,
  empties: readonly Operation[],
  lost: readonly number[],
): number {
  const invocations = takes.map(({ invoke }) => invoke);
  const done = puts.map((each) => each.return).toSorted((a, b) => a - b);
  let most = Infinity;
  for (const { invoke, return: end } of empties) {
    const taken = countBelow(invocations, end);
    most = Math.min(most, taken, taken + countBelow(lost, end) - countBelow(done, invoke));
    // A lower bound than this makes no difference.
    if (most <= 0) break;
  }
  return most;
}

function repeatElement(element: Json, times: number): readonly Json[] {
  return Array.from({ length: times }, () => element);
}
