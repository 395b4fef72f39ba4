import type { Json } from '../history/history.ts';
import { canonicalJson } from '../history/json.ts';
import { some } from '../iterables.ts';

/** An operation's constraints and effect on a register. */
export interface RegisterAccess {
  readonly invoke: number;
  /** Infinity if the outcome is unknown. */
  readonly return: number;
  /** The values that the operation requires, if it has such a precondition. */
  readonly wants?: readonly Json[];
  /** Whether the operation observed that the value differed from a given one. */
  readonly isOther?: boolean;
  /** The value that the operation writes, if any. */
  readonly produces?: Json;
  /** Whether the operation modifies the value without overwriting it, as an append does. */
  readonly isPartial?: boolean;
}

/** Returns a value that no operation requires. */
function pickUnobservedValue(accesses: readonly RegisterAccess[]): string {
  const named = JSON.stringify(accesses.map(({ wants }) => wants ?? []));
  let name = 'something else';
  while (named.includes(name)) name += '!';
  return name;
}

/**
 * Returns candidate initial values. If any value makes the history valid, one of these does.
 *
 * In a linearization, only operations before the first write observe the initial value, and all of
 * them were invoked before the earliest write completed. So the value is either required by one of
 * those operations or irrelevant, in which case an unused value suffices. An operation certainly
 * observed the initial value if it completed before any write was invoked, or if it requires a
 * value that no operation writes.
 *
 * @returns at least one value; null means absent
 */
export function candidateInitialValues(accesses: readonly RegisterAccess[]): readonly Json[] {
  let overwritten = Infinity;
  let firstWriteInvoke = Infinity;
  const produced = new Set<string>();
  for (const { invoke, return: end, produces } of accesses) {
    if (produces === undefined) continue;
    produced.add(canonicalJson(produces));
    overwritten = Math.min(overwritten, end);
    firstWriteInvoke = Math.min(firstWriteInvoke, invoke);
  }
  const isPartial = accesses.some((each) => each.isPartial === true);
  const early = accesses.filter(({ invoke }) => invoke < overwritten);
  let certain: ReadonlyMap<string, Json> | undefined;
  const possible = new Map<string, Json>();
  for (const { return: end, wants } of early) {
    if (wants === undefined) continue;
    const its = new Map(wants.map((value) => [canonicalJson(value), value]));
    for (const [text, value] of its) possible.set(text, value);
    const isFirst =
      end !== Infinity &&
      (end < firstWriteInvoke || (!isPartial && !some(its.keys(), (text) => produced.has(text))));
    if (!isFirst) continue;
    const both = new Map([...(certain ?? its)].filter(([text]) => its.has(text)));
    // Two operations require different initial values, so no candidate can succeed.
    if (both.size === 0) return wants.slice(0, 1);
    certain = both;
  }
  if (certain !== undefined) return [...certain.values()];
  const isOther = early.some((each) => each.isOther === true);
  if (possible.size === 0 && !isOther) return [null];
  return [...possible.values(), ...(isOther ? [pickUnobservedValue(accesses)] : [])];
}
