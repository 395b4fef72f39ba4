import type { Operation } from '../history/history.ts';
import { INITIAL_STATES_MAX, type Beginning, type Beginnings } from './setup.ts';

/** Any one result gives all possible sums. Further results only narrow them down, up to this cost. */
const SCANNED_ADD_OPS_MAX = 2_000_000;

/**
 * The initial states of a counter. Any observed sum determines the initial value, except that any
 * subset of the concurrent additions may have been included.
 */
export function counterInitialStates(isGrowing: boolean): Beginnings {
  const from = (sum: number): Beginning =>
    sum === 0 ? [] : [[{ f: 'add', input: sum, output: sum }]];
  const any = (operations: readonly Operation[]): readonly number[] | undefined => {
    const observed = operations.filter(({ f, outcome }) => f !== 'add' && outcome === 'ok');
    if (observed.length === 0) return [0];
    const adds = operations.filter(({ f, input }) => f !== 'read' && input !== 0);
    let fewest: ReadonlySet<number> | undefined;
    let examined = 0;
    for (const each of observed) {
      const sums = possibleInitialSums(each, adds, fewest?.size ?? INITIAL_STATES_MAX);
      if (sums !== undefined) fewest = sums;
      const later = adds.findIndex(({ invoke }) => invoke > each.return);
      examined += later < 0 ? adds.length : later;
      if (fewest?.size === 1 || examined > SCANNED_ADD_OPS_MAX) break;
    }
    if (fewest === undefined) return undefined;
    const possible = [...fewest].filter((sum) => !isGrowing || sum >= 0);
    return possible.length === 0 ? [0] : possible;
  };
  return {
    at(state) {
      if (!Number.isSafeInteger(state)) return 'expected an integer, such as 40';
      if (isGrowing && Number(state) < 0)
        return 'expected 0 or more, because the counter never decreases';
      return from(Number(state));
    },
    any: (operations) => any(operations)?.map(from),
    // A lost addition would look like a negative initial value.
    likely: (operations) => (any(operations) ?? []).filter((sum) => sum > 0).map(from),
  };
}

/** Returns the initial values that fit one result; undefined if there are more than `most`. */
function possibleInitialSums(
  observed: Operation,
  adds: readonly Operation[],
  most: number,
): ReadonlySet<number> | undefined {
  const own = observed.f === 'incr' ? Number(observed.input) : 0;
  let certain = Number(observed.output) - own;
  /** Sums of the additions that may or may not have been counted. */
  let open = new Set([0]);
  for (const { id, invoke, return: end, input } of adds) {
    if (invoke > observed.return) break;
    if (id === observed.id) continue;
    if (end < observed.invoke) certain -= Number(input);
    else open = new Set([...open, ...Array.from(open, (sum) => sum + Number(input))]);
    if (open.size > most) return undefined;
  }
  return new Set(Array.from(open, (sum) => certain - sum));
}
