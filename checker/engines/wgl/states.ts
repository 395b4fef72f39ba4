import type { Json } from '../../history/history.ts';
import { sameJson } from '../../history/json.ts';
import { mixHash, StateDigest } from '../../models/state-digest.ts';
import type { Model } from '../../models/model.ts';
import { ModelFault, MUTATION_MESSAGE } from '../../models/own-model-contract.ts';

/**
 * Interns the states of an object as numbers from 0. Two states get the same number iff they are
 * structurally equal. Strings are looked up directly, and other values by a content hash, which
 * avoids serializing each state. Unlike the values in a `Numbering`, states have no integer ids.
 */
export class StateInterner {
  readonly #strings = new Map<string, number>();
  readonly #values: Json[] = [];
  readonly #sizes: number[] = [];
  #hashes = new Int32Array(64);
  /** An open-addressing hash table. Each slot holds a state number + 1, or 0 if it is free. */
  #table = new Int32Array(128);
  #bytes = 0;

  /** The estimated memory use in bytes. */
  get bytes(): number {
    return this.#bytes + 4 * (this.#hashes.length + this.#table.length);
  }

  getStateById(number: number): Json {
    return this.#values[number] as Json;
  }

  /** Returns the estimated size of a state in bytes. */
  estimateStateBytes(number: number): number {
    return this.#sizes[number] as number;
  }

  intern(value: Json): number {
    if (typeof value === 'string') {
      const known = this.#strings.get(value);
      if (known !== undefined) return known;
      this.#strings.set(value, this.#values.length);
      return this.#addState(value, 0, 48 + value.length);
    }
    const digest = new StateDigest(value);
    const hash = toSlotHash(digest);
    let slot = hash & (this.#table.length - 1);
    for (;;) {
      const found = (this.#table[slot] as number) - 1;
      if (found < 0) break;
      if (this.#hashes[found] === hash && sameJson(this.getStateById(found), value)) return found;
      slot = (slot + 1) & (this.#table.length - 1);
    }
    this.#table[slot] = this.#values.length + 1;
    const number = this.#addState(value, hash, digest.bytes);
    if (this.#values.length * 2 > this.#table.length) this.#rehash();
    return number;
  }

  /** @throws ModelFault if a custom model has changed a state since it was interned */
  requireUnchanged(model: Model): void {
    if (model.isMutated === undefined) return;
    const isMutated = this.#values.some(
      (state, i) =>
        model.isMutated?.(state) === true ||
        (typeof state === 'object' && toSlotHash(new StateDigest(state)) !== this.#hashes[i]),
    );
    if (isMutated) throw new ModelFault(MUTATION_MESSAGE, undefined);
  }

  #addState(value: Json, hash: number, bytes: number): number {
    const number = this.#values.push(value) - 1;
    if (number === this.#hashes.length) {
      const larger = new Int32Array(this.#hashes.length * 2);
      larger.set(this.#hashes);
      this.#hashes = larger;
    }
    this.#hashes[number] = hash;
    this.#sizes.push(bytes);
    this.#bytes += bytes;
    return number;
  }

  #rehash(): void {
    this.#table = new Int32Array(this.#table.length * 2);
    const mask = this.#table.length - 1;
    for (let number = 0; number < this.#values.length; number++) {
      if (typeof this.getStateById(number) === 'string') continue;
      let slot = (this.#hashes[number] as number) & mask;
      while (this.#table[slot] !== 0) slot = (slot + 1) & mask;
      this.#table[slot] = number + 1;
    }
  }
}

function toSlotHash({ hash }: StateDigest): number {
  return mixHash(0x5be0cd19, hash);
}

/** A hash table that caches the next state for each state and operation class. */
export class TransitionCache {
  /** Each slot has three words, `[state + 1, class, next]`. The first is 0 in a free slot. */
  #table = new Int32Array(3 * 256);
  #mask = 255;
  #entries = 0;

  get bytes(): number {
    return this.#table.length * 4;
  }

  /** Returns the cached next state, or undefined on a cache miss. */
  get(state: number, operationClass: number): number | undefined {
    const table = this.#table;
    const at = this.#findHashSlot(state, operationClass);
    return table[at] === 0 ? undefined : table[at + 2];
  }

  set(state: number, operationClass: number, next: number): void {
    const at = this.#findHashSlot(state, operationClass);
    if (this.#table[at] === 0) this.#entries++;
    this.#table[at] = state + 1;
    this.#table[at + 1] = operationClass;
    this.#table[at + 2] = next;
    if (this.#entries * 6 > this.#table.length) this.#growHashTable();
  }

  clear(): void {
    this.#table.fill(0);
    this.#entries = 0;
  }

  #findHashSlot(state: number, operationClass: number): number {
    const hash = Math.imul(Math.imul(state + 1, 0x85ebca6b) ^ operationClass, 0xc2b2ae35);
    let slot = (hash ^ (hash >>> 15)) & this.#mask;
    for (;;) {
      const at = 3 * slot;
      const found = this.#table[at];
      if (found === 0 || (found === state + 1 && this.#table[at + 1] === operationClass)) return at;
      slot = (slot + 1) & this.#mask;
    }
  }

  #growHashTable(): void {
    const old = this.#table;
    this.#entries = 0;
    this.#table = new Int32Array(old.length * 2);
    this.#mask = 2 * this.#mask + 1;
    for (let at = 0; at < old.length; at += 3) {
      if (old[at] === 0) continue;
      this.set((old[at] as number) - 1, old[at + 1] as number, old[at + 2] as number);
    }
  }
}
