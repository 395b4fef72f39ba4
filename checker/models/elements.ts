import type { Json, Operation } from '../history/history.ts';
import { canonicalJson, isArray, sameJson } from '../history/json.ts';
import { rejectUnappliedOperation, formatTruncatedValue } from './register.ts';
import { lowerBound } from '../lower-bound.ts';

/** Validates an insertion. Null means "empty" and is therefore not a valid element. */
export function validateInsertion(operation: Operation): string | undefined {
  if (operation.input === null)
    return `${operation.f} has the value null, which is not a valid element`;
  return rejectUnappliedOperation(operation);
}

/** Validates a read of all elements. Null is allowed for an object that does not exist yet. */
export function validateCollectionRead(operation: Operation): string | undefined {
  const { f, outcome, output } = operation;
  if (outcome === 'info' || output === null || isArray(output)) return undefined;
  return `${f} returned ${formatTruncatedValue(output)}, expected an array`;
}

/** Returns the lower bound of an element in an array that is sorted by canonical JSON. */
export function lowerBoundByJson(sorted: readonly Json[], element: Json): number {
  const text = canonicalJson(element);
  return lowerBound(sorted, (other) => canonicalJson(other) < text);
}

/** Inserts an element into an array sorted by canonical JSON. Returns undefined if it is present. */
export function insertIfAbsent(sorted: readonly Json[], element: Json): Json | undefined {
  const at = lowerBoundByJson(sorted, element);
  const found = sorted[at];
  if (found !== undefined && sameJson(found, element)) return undefined;
  return sorted.toSpliced(at, 0, element);
}

/** Sorts elements by canonical JSON, so that equal multisets give equal arrays. */
export function sortElements(elements: readonly Json[]): readonly Json[] {
  return elements
    .map((element) => ({ element, text: canonicalJson(element) }))
    .sort((a, b) => (a.text < b.text ? -1 : a.text > b.text ? 1 : 0))
    .map(({ element }) => element);
}

/** A multiset of JSON values. Primitives are keyed directly, other values by canonical JSON. */
export class JsonMultiset {
  readonly #primitive = new Map<Json, number>();
  readonly #composite = new Map<string, number>();

  get(element: Json): number {
    if (typeof element !== 'object') return this.#primitive.get(element) ?? 0;
    return this.#composite.get(canonicalJson(element)) ?? 0;
  }

  /** A count of 0 removes the element. */
  set(element: Json, count: number): void {
    if (typeof element === 'object')
      setOrDeleteCount(this.#composite, canonicalJson(element), count);
    else setOrDeleteCount(this.#primitive, element, count);
  }

  /** Yields each element with its count, in no particular order. */
  *entries(): Generator<readonly [Json, number]> {
    yield* this.#primitive;
    for (const [text, count] of this.#composite) yield [JSON.parse(text) as Json, count];
  }
}

function setOrDeleteCount<K>(counts: Map<K, number>, key: K, count: number): void {
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
}
