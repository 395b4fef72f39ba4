import type { Json } from '../../checker/index.ts';
import { getOrCreate } from '../../src/lib/get-or-create.ts';

interface Version {
  readonly value: Json;
  /** The number of its commit, from 1. */
  readonly position: number;
  readonly atNs: number;
}

/** The view of one operation. It sees its own changes, which nobody else sees before their commit. */
export interface Draft {
  readonly changes: ReadonlyMap<string, Json>;
  /** Returns null for an absent key. */
  get(key: string): Json;
  set(key: string, value: Json): void;
}

/** Keeps every version of each key with its time, for stale reads, snapshots and lost suffixes. */
export class VersionedCells {
  readonly #now: () => number;
  readonly #versions = new Map<string, Version[]>();
  readonly #commitTimesNs: number[] = [];

  constructor(now: () => number) {
    this.#now = now;
  }

  /** The number of commits so far. */
  get position(): number {
    return this.#commitTimesNs.length;
  }

  findPositionAt(ns: number): number {
    return this.#commitTimesNs.findLastIndex((atNs) => atNs <= ns) + 1;
  }

  /** @param positionOf - returns the last commit that a read of the key sees */
  begin(positionOf: (key: string) => number = () => Infinity): Draft {
    const changes = new Map<string, Json>();
    const readCommitted = (key: string): Json => {
      const last = positionOf(key);
      return this.#versions.get(key)?.findLast(({ position }) => position <= last)?.value ?? null;
    };
    return {
      changes,
      get: (key) => (changes.has(key) ? (changes.get(key) ?? null) : readCommitted(key)),
      set: (key, value) => void changes.set(key, value),
    };
  }

  commit(changes: ReadonlyMap<string, Json>): void {
    if (changes.size === 0) return;
    const atNs = this.#now();
    const position = this.#commitTimesNs.push(atNs);
    for (const [key, value] of changes)
      getOrCreate(this.#versions, key, () => []).push({ value, position, atNs });
  }

  hasChangedAfter(key: string, position: number): boolean {
    return (this.#versions.get(key)?.at(-1)?.position ?? 0) > position;
  }

  findChangeNs(key: string): number | undefined {
    return this.#versions.get(key)?.at(-1)?.atNs;
  }

  /** Returns the value before the last change. */
  readPrevious(key: string): Json {
    return this.#versions.get(key)?.at(-2)?.value ?? null;
  }

  /** Undoes every commit after this time. */
  forgetAfter(ns: number): void {
    for (const versions of this.#versions.values())
      versions.length = versions.findLastIndex(({ atNs }) => atNs <= ns) + 1;
  }
}
