import type { Json } from '../history/history.ts';
import { isArray } from '../history/json.ts';

/** Computes the hash and the size of a state in one pass. */
export class StateDigest {
  /** Structurally equal states have equal hashes. */
  readonly hash: number;
  /** The estimated memory use, if the state shares nothing with other states. */
  bytes = 0;

  constructor(state: Json) {
    this.hash = this.#visit(state);
  }

  #visit(value: Json = null): number {
    if (typeof value === 'string') {
      this.bytes += 48 + value.length;
      return hashText(value);
    }
    if (typeof value === 'object' && value !== null) {
      this.bytes += 48;
      return isArray(value) ? this.#visitArray(value) : this.#visitObject(value);
    }
    this.bytes += 16;
    if (typeof value === 'number') return Number.isInteger(value) ? value | 0 : (value * 1e6) | 0;
    return value === null ? 0x2545f491 : value ? 0x3c6ef372 : 0x1f83d9ab;
  }

  #visitArray(array: readonly Json[]): number {
    let hash = 0x6a09e667;
    let integers = 0;
    for (let i = 0; i < array.length; i++) {
      const element = array[i];
      const isInteger = typeof element === 'number' && (element | 0) === element;
      if (isInteger) integers++;
      hash = mixHash(hash, isInteger ? element : this.#visit(element));
    }
    this.bytes += 16 * integers;
    return hash;
  }

  /** Member order is irrelevant, so the hashes of the members are summed. */
  #visitObject(object: { readonly [name: string]: Json }): number {
    let sum = 0;
    for (const name of Object.keys(object)) {
      sum = (sum + mixHash(hashText(name), this.#visit(object[name]))) | 0;
      this.bytes += 16;
    }
    return mixHash(0x510e527f, sum);
  }
}

function hashText(text: string): number {
  let hash = 0x011c9dc5;
  for (let i = 0; i < text.length; i++) hash = mixHash(hash, text.charCodeAt(i));
  return hash;
}

export function mixHash(hash: number, value: number): number {
  const mixed = Math.imul(hash ^ value, 0x5bd1e995);
  return mixed ^ (mixed >>> 15);
}
