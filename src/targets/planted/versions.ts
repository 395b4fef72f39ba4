import type { Value } from '../../raft/kv/value.ts';

export interface Version {
  readonly value: Value;
  /** The revision that wrote this value. */
  readonly revision: number;
}

const ABSENT: Version = { value: null, revision: 0 };

/** A multi-version store of every value that each key has had. */
export class Versions {
  readonly #byKey = new Map<string, Version[]>();
  /** The newest revision, which each `install` increments. */
  revision = 0;

  /** Returns a key's version at a revision, by default the newest. */
  at(key: string, revision: number = Infinity): Version {
    return this.#byKey.get(key)?.findLast((its) => its.revision <= revision) ?? ABSENT;
  }

  /** Makes these values visible atomically, as a new revision. */
  install(values: Iterable<readonly [string, Value]>): void {
    this.revision++;
    for (const [key, value] of values) {
      const versions = this.#byKey.get(key) ?? [];
      versions.push({ value, revision: this.revision });
      this.#byKey.set(key, versions);
    }
  }
}
