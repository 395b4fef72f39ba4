import type { Json } from '../history/history.ts';
import { canonicalJson } from '../history/json.ts';

/** What an operation says of one value that is read and overwritten. */
export interface Demand {
  readonly invoke: number;
  /** Infinity when its outcome is unknown. */
  readonly return: number;
  /** It happened only where the value was one of these; absent: whatever it was. */
  readonly wants?: readonly Json[];
  /** It saw that the value was another than one that it named. */
  readonly isOther?: boolean;
  /** What it overwrote the value with; absent: with nothing. */
  readonly produces?: Json;
  /** It changed the value without overwriting it: what is wanted may have come about by it. */
  readonly isPartial?: boolean;
}

/** A value that nobody names. */
export function unheardOf(demands: readonly Demand[]): string {
  const named = JSON.stringify(demands.map(({ wants }) => wants ?? []));
  let name = 'something else';
  while (named.includes(name)) name += '!';
  return name;
}

/**
 * Values of which one must have been there at first, if any value makes the history legal.
 *
 * In a legal order the first value is seen only by what stands before the first overwriting operation. All that
 * was invoked before some overwriting operation had completed, since whichever completed first stands no
 * earlier. So if the value matters it is one that these wanted; if it does not, one that nobody names will do.
 * What completed before anybody began to overwrite, or wanted what nobody produces, has certainly seen the first value.
 *
 * @returns at least one; null is nothing
 */
export function heldAtFirst(demands: readonly Demand[]): readonly Json[] {
  let overwritten = Infinity;
  let begun = Infinity;
  const produced = new Set<string>();
  for (const { invoke, return: end, produces } of demands) {
    if (produces === undefined) continue;
    produced.add(canonicalJson(produces));
    overwritten = Math.min(overwritten, end);
    begun = Math.min(begun, invoke);
  }
  const isPartial = demands.some((each) => each.isPartial === true);
  const early = demands.filter(({ invoke }) => invoke < overwritten);
  let certain: ReadonlyMap<string, Json> | undefined;
  const possible = new Map<string, Json>();
  for (const { return: end, wants } of early) {
    if (wants === undefined) continue;
    const its = new Map(wants.map((value) => [canonicalJson(value), value]));
    for (const [text, value] of its) possible.set(text, value);
    const isFirst =
      end !== Infinity &&
      (end < begun || (!isPartial && !its.keys().some((text) => produced.has(text))));
    if (!isFirst) continue;
    const both = new Map([...(certain ?? its)].filter(([text]) => its.has(text)));
    // Two that cannot both have seen it: no value will do.
    if (both.size === 0) return wants.slice(0, 1);
    certain = both;
  }
  if (certain !== undefined) return [...certain.values()];
  const isOther = early.some((each) => each.isOther === true);
  if (possible.size === 0 && !isOther) return [null];
  return [...possible.values(), ...(isOther ? [unheardOf(demands)] : [])];
}
