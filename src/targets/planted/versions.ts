import type { Value } from '../../raft/kv/value.ts';

export interface Version {
  readonly value: Value;
  /** The revision that wrote it. */
  readonly revision: number;
}

const ABSENT: Version = { value: null, revision: 0 };

/** All values that keys have had. */
export class Versions {
  readonly #byKey = new Map<string, Version[]>();
  /** Counts the calls of `install`. */
  revision = 0;

  /** @param revision - by default the newest */
  at(key: string, revision: number = Infinity): Version {
    return this.#byKey.get(key)?.findLast((its) => its.revision <= revision) ?? ABSENT;
  }

  /** Makes these values visible together. */
  install(values: Iterable<readonly [string, Value]>): void {
    this.revision++;
    for (const [key, value] of values) {
      const versions = this.#byKey.get(key) ?? [];
      versions.push({ value, revision: this.revision });
      this.#byKey.set(key, versions);
    }
  }
}
