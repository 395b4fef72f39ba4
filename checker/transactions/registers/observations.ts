import { PackedLists } from '../packed-lists.ts';
import type { WriteTable } from '../search/problem.ts';
import { HEAVY_STEP_COST, type Task, type WorkMeter } from '../task.ts';
import { extendKnownOrder, type KeyVersions, type Version } from '../tolerance/version-orders.ts';

/** The facts that the reads of registers reveal. */
export interface RegisterObservations {
  /** 1 for each transaction that took effect: it committed, or it crashed and a write was read. */
  readonly happened: Uint8Array;
  /** All writes, in the order of `WriteIndex.rows`. */
  readonly writes: WriteTable;
  /** For each key: the last write of each transaction that took effect. */
  readonly groups: PackedLists;
  /** Returns the given or inferred initial value of a key, or undefined for nil. */
  readonly initialValueOf: (key: number) => number | undefined;
  readonly collectVersions: () => Task<readonly KeyVersions[]>;
}

/** A version is an index into `WriteIndex.rows`. The initial versions of the keys follow those. */
export type VersionNumber = number;

/** Collects the transactions that accessed each version in some way. */
export class VersionAccesses {
  /** The last transaction of each version, or -1. */
  readonly last: Int32Array;
  readonly #versions: Int32Array;
  readonly #transactions: Int32Array;
  #count = 0;

  constructor(versions: number, accessesMax: number) {
    this.last = new Int32Array(versions).fill(-1);
    this.#versions = new Int32Array(accessesMax);
    this.#transactions = new Int32Array(accessesMax);
  }

  add(version: VersionNumber, transaction: number): void {
    this.last[version] = transaction;
    this.#versions[this.#count] = version;
    this.#transactions[this.#count++] = transaction;
  }

  groupByVersion(): PackedLists {
    const count = this.#count;
    return PackedLists.group(
      this.last.length,
      this.#versions.subarray(0, count),
      this.#transactions.subarray(0, count),
    );
  }
}

/** The versions of all registers. */
export interface VersionTable extends WriteTable {
  /** The readers that then wrote the key. */
  readonly updaters: PackedLists;
}

export function toObservations(
  observed: Pick<RegisterObservations, 'happened' | 'groups'> & { readonly writes: VersionTable },
  initialValues: readonly (number | undefined)[],
  meter: WorkMeter,
): RegisterObservations {
  const { groups, writes } = observed;
  const describe = (version: VersionNumber): Version => ({
    writer: writes.writer[version] as number,
    readers: writes.readers.list(version),
    updaters: writes.updaters.lengthOf(version) > 0 ? writes.updaters.list(version) : undefined,
  });
  return {
    ...observed,
    initialValueOf: (key) => initialValues[key],
    *collectVersions() {
      const keys: KeyVersions[] = [];
      for (let key = 0; key < groups.count; key++) {
        if (meter.chargeSteps(HEAVY_STEP_COST * (1 + groups.lengthOf(key)))) yield;
        keys.push(
          extendKnownOrder([describe(writes.row.length + key)], groups.list(key).map(describe)),
        );
      }
      return keys;
    },
  };
}
