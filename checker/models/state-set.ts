import type { Json } from '../history/history.ts';
import { canonicalJson, sameJson } from '../history/json.ts';
import { StateDigest } from './state-digest.ts';

/** Collects the states in which a nondeterministic object may be after an operation. */
export class StateSet {
  /** A single state needs no hash. */
  #first: Json | undefined;
  #byHash: Map<number, Json[]> | undefined;
  /** The estimated memory use; 0 for a single state. */
  bytes = 0;

  add(state: Json): void {
    if (this.#first === undefined) {
      this.#first = state;
      return;
    }
    if (this.#byHash === undefined) {
      this.#byHash = new Map();
      this.add(this.#first);
    }
    const { hash, bytes } = new StateDigest(state);
    const similar = this.#byHash.get(hash);
    if (similar === undefined) this.#byHash.set(hash, [state]);
    else if (similar.some((other) => sameJson(other, state))) return;
    else similar.push(state);
    this.bytes += bytes;
  }

  /** Equal sets give equal lists, and a subset keeps the order of its superset. */
  toList(): readonly Json[] {
    if (this.#byHash === undefined) return this.#first === undefined ? [] : [this.#first];
    const list: Json[] = [];
    for (const hash of Int32Array.from(this.#byHash.keys()).sort()) {
      const similar = this.#byHash.get(hash) as Json[];
      for (const state of similar.length === 1 ? similar : sortByText(similar)) list.push(state);
    }
    return list;
  }
}

/** Sorts states by the JSON text of their displayed values. */
export function sortByText(
  states: readonly Json[],
  display: (state: Json) => Json = (state) => state,
): readonly Json[] {
  return states
    .map((state) => ({ state, text: canonicalJson(display(state)) }))
    .sort((a, b) => (a.text < b.text ? -1 : Number(a.text > b.text)))
    .map(({ state }) => state);
}
