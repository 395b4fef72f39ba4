import type { Json, Operation } from '../history/history.ts';
import { canonicalJson, isArray } from '../history/json.ts';
import { Tally } from '../models/elements.ts';
import {
  BEGINNINGS_MAX,
  inOrder,
  sideBySide,
  type Beginning,
  type Beginnings,
  type FirstOperation,
} from './beginning.ts';

function listOf(state: Json): readonly Json[] | string {
  if (state === null) return [];
  if (!isArray(state)) return `expected an array of what was inside, such as [1,2]`;
  return state.includes(null) ? 'null is no element' : state;
}

function at(state: Json, put: (element: Json) => FirstOperation): Beginning | string {
  const elements = listOf(state);
  return typeof elements === 'string' ? elements : inOrder(elements.map(put));
}

function putter(f: string): (element: Json) => FirstOperation {
  return (element) => ({ f, input: element, output: element });
}

/** What each completed read has seen. */
function readsOf(operations: readonly Operation[]): readonly (Operation & {
  readonly seen: readonly Json[];
})[] {
  return operations.flatMap((operation) => {
    const { f, output, outcome } = operation;
    if ((f !== 'read' && f !== 'watch') || outcome !== 'ok') return [];
    return [{ ...operation, seen: isArray(output) ? output : [] }];
  });
}

/**
 * Of a set that grows. What was inside at first is in every read; and what is in every read may as well have been
 * inside, since adding it again changes nothing. So that is one beginning for all; what somebody had added before
 * anybody read need not be part of it.
 */
export const setBeginnings: Beginnings = {
  at: (state) => at(state, putter('add')),
  any(operations) {
    const [first, ...others] = readsOf(operations);
    if (first === undefined) return [[]];
    /** For each candidate: how many reads in a row have returned it. */
    const streaks = new Tally();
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
    return [inOrder(inAll.map(([element]) => putter('add')(element)))];
  },
};

/**
 * Of a list that grows: the beginning of every read, as long as what was appended by then leaves room for. All
 * that was acknowledged before a read is part of what it saw, and nothing that began after it.
 */
export const listBeginnings: Beginnings = {
  at: (state) => at(state, putter('append')),
  any(operations) {
    const reads = readsOf(operations);
    const shortest = reads.toSorted((a, b) => a.seen.length - b.seen.length)[0]?.seen ?? [];
    const appends = operations.filter(({ f }) => f === 'append');
    const begun = appends.map(({ invoke }) => invoke);
    const done = appends.map((each) => each.return).toSorted((a, b) => a - b);
    let least = 0;
    let most = shortest.length;
    for (const { seen, invoke, return: end } of reads) {
      least = Math.max(least, seen.length - countBelow(begun, end));
      most = Math.min(most, seen.length - countBelow(done, invoke));
    }
    if (most - least >= BEGINNINGS_MAX) return undefined;
    const lengths = Array.from({ length: Math.max(1, most - least + 1) }, (_, i) => least + i);
    return lengths.map((length) => inOrder(shortest.slice(0, length).map(putter('append'))));
  },
};

/** How many are less. @param sorted - ascending */
function countBelow(sorted: readonly number[], bound: number): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((sorted[middle] as number) < bound) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Puts and takes of one element. */
interface Traffic {
  readonly element: Json;
  readonly puts: Operation[];
  readonly takes: Operation[];
}

/**
 * Of queues and stacks: elements that were taken out, in whatever order.
 *
 * What is never taken out stands in the way at most; and what a crashed take got, both can be left out. So only
 * elements count that somebody is known to have taken, and how many of each is what bounds leave open:
 *
 * - At least as many as had been taken before as many had begun to be put in.
 * - Where somebody found it empty, all of the first had been taken: no more than were taken by then, less what
 *   had been put in by then and is gone as well.
 *
 * Where nobody found it empty, all that was taken may have been inside from the beginning. A queue that was so
 * is always legal; a stack gives back first what was put in last.
 */
export function takingBeginnings(put: string, take: string): Beginnings {
  const putFirst = putter(put);
  return {
    at: (state) => at(state, putFirst),
    any(operations) {
      const { traffic, empties, crashed } = trafficOf(operations, put, take);
      if (empties.length === 0) {
        const least = traffic.flatMap((each) => repeated(each.element, missing(each)));
        const taken = traffic.flatMap(({ element, takes }) =>
          takes.map((each) => ({ element, end: each.return })),
        );
        const all = taken.toSorted((a, b) => a.end - b.end).map(({ element }) => element);
        const isAny = put === 'push';
        const most = isAny ? sideBySide(all.map(putFirst)) : inOrder(all.map(putFirst));
        return least.length === all.length ? [most] : [sideBySide(least.map(putFirst)), most];
      }
      const lost = crashed.map(({ invoke }) => invoke);
      let choices: readonly Json[][] = [[]];
      for (const each of traffic) {
        const least = missing(each);
        const most = Math.max(least, room(each, empties, lost));
        if (choices.length * (most - least + 1) > BEGINNINGS_MAX) return undefined;
        for (const inside of choices) for (let i = 0; i < least; i++) inside.push(each.element);
        if (most === least) continue;
        choices = Array.from({ length: most - least + 1 }, (_, more) =>
          choices.map((inside) => [...inside, ...repeated(each.element, more)]),
        ).flat();
      }
      return choices.map((inside) => sideBySide(inside.map(putFirst)));
    },
    likely(operations) {
      const { traffic } = trafficOf(operations, put, take);
      const least = traffic.flatMap((each) => repeated(each.element, missing(each)));
      return least.length === 0 ? [] : [sideBySide(least.map(putFirst))];
    },
  };
}

function trafficOf(
  operations: readonly Operation[],
  put: string,
  take: string,
): {
  readonly traffic: readonly Traffic[];
  readonly empties: readonly Operation[];
  readonly crashed: readonly Operation[];
} {
  const byElement = new Map<string, Traffic>();
  const empties: Operation[] = [];
  const crashed: Operation[] = [];
  const of = (element: Json): Traffic => {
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

/** How many must have been inside: taken before as many had begun to be put in. */
function missing({ puts, takes }: Traffic): number {
  const begun = puts.map(({ invoke }) => invoke);
  const ends = takes.map((each) => each.return).toSorted((a, b) => a - b);
  return ends.reduce((most, end, i) => Math.max(most, i + 1 - countBelow(begun, end)), 0);
}

/**
 * How many may have been inside, where somebody found it empty.
 *
 * @param lost - invocations of crashed takes, ascending
 */
function room(
  { puts, takes }: Traffic,
  empties: readonly Operation[],
  lost: readonly number[],
): number {
  const begun = takes.map(({ invoke }) => invoke);
  const done = puts.map((each) => each.return).toSorted((a, b) => a - b);
  let most = Infinity;
  for (const { invoke, return: end } of empties) {
    const taken = countBelow(begun, end);
    most = Math.min(most, taken, taken + countBelow(lost, end) - countBelow(done, invoke));
    // Less room than this makes no difference.
    if (most <= 0) break;
  }
  return most;
}

function repeated(element: Json, times: number): readonly Json[] {
  return Array.from({ length: times }, () => element);
}
