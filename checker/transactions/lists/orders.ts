import { Anomalies } from '../anomaly.ts';
import { describeList } from '../describe.ts';
import { ABORTED, APPEND, COMMITTED, CRASHED, type TransactionHistory } from '../history.ts';
import type { TransactionError } from '../reader.ts';

/** In which order appends took effect, as far as reads show it. */
export interface Orders {
  /** The transaction of each operation. */
  readonly owner: Int32Array;
  /** Where the appends to each key begin in `order`; one more at the end. */
  readonly begin: Int32Array;
  /** Appends that were read, as rows of operations, key by key. */
  readonly order: Int32Array;
  /**
   * Of an append: its position among those to its key, or -1 when nobody read it. Of a read: how
   * many appends it saw, or -1 when that is unknown.
   */
  readonly position: Int32Array;
  /** 1 for transactions that happened: they were committed, or somebody saw what they appended. */
  readonly happened: Uint8Array;
  /** Appends that nobody read, of transactions that happened, by key. */
  readonly unread: ReadonlyMap<number, readonly number[]>;
  /** The first append of an aborted transaction in each version that has one. */
  readonly aborted: ReadonlyMap<number, { readonly at: number; readonly row: number }>;
}

/** Finds out in which order appends took effect, and what no order explains. */
export function orderAppends(
  history: TransactionHistory,
  anomalies: Anomalies,
): Orders | TransactionError {
  return new Ordering(history, anomalies).run();
}

/** @returns what was there before */
function increase(counts: Int32Array, at: number, by: number): number {
  const before = counts[at] as number;
  counts[at] = before + by;
  return before;
}

class Ordering {
  readonly #history: TransactionHistory;
  readonly #anomalies: Anomalies;
  readonly #owner: Int32Array;
  readonly #position: Int32Array;
  readonly #happened: Uint8Array;
  readonly #begin: Int32Array;
  readonly #order: number[] = [];
  /** How many appends that took effect the first elements of a version are; absent where all are. */
  readonly #effective = new Map<number, Int32Array>();
  readonly #aborted = new Map<number, { readonly at: number; readonly row: number }>();
  readonly #isBroken: Uint8Array;
  /** The last version in which an append was found. */
  readonly #seenIn: Int32Array;

  constructor(history: TransactionHistory, anomalies: Anomalies) {
    this.#history = history;
    this.#anomalies = anomalies;
    this.#owner = new Int32Array(history.key.length).fill(-1);
    this.#position = new Int32Array(history.key.length).fill(-1);
    this.#seenIn = new Int32Array(history.key.length).fill(-1);
    this.#happened = new Uint8Array(history.size);
    this.#begin = new Int32Array(history.keys + 1);
    this.#isBroken = new Uint8Array(history.keys);
    for (let transaction = 0; transaction < history.size; transaction++) {
      const end = history.end[transaction] as number;
      this.#owner.fill(transaction, history.begin[transaction], end);
      if (history.outcome[transaction] === COMMITTED) this.#happened[transaction] = 1;
    }
  }

  run(): Orders | TransactionError {
    const { keys, versions } = this.#history;
    const ofKey: number[][] = Array.from({ length: keys }, () => []);
    for (const [number, { key }] of versions.entries()) ofKey[key]?.push(number);
    const { begin, rows } = this.#appendsByKey();
    const rowOf = new Map<number, number>();
    for (let key = 0; key < keys; key++) {
      rowOf.clear();
      for (let i = begin[key] as number; i < (begin[key + 1] as number); i++) {
        const row = rows[i] as number;
        const value = this.#valueOf(row);
        const other = rowOf.get(value);
        if (other !== undefined) return this.#twice(row, other);
        rowOf.set(value, row);
      }
      this.#begin[key] = this.#order.length;
      this.#orderKey(key, ofKey[key] ?? [], rowOf);
    }
    this.#begin[keys] = this.#order.length;
    this.#placeReads();
    return {
      owner: this.#owner,
      begin: this.#begin,
      order: Int32Array.from(this.#order),
      position: this.#position,
      happened: this.#happened,
      unread: this.#unread(rows),
      aborted: this.#aborted,
    };
  }

  #valueOf(row: number): number {
    const { appended, detail } = this.#history;
    return appended[detail[row] as number] as number;
  }

  #appendsByKey(): { readonly begin: Int32Array; readonly rows: Int32Array } {
    const { key, keys, version } = this.#history;
    const begin = new Int32Array(keys + 2);
    const isAppend = (row: number): boolean =>
      version[row] === APPEND && (this.#owner[row] as number) >= 0;
    for (let row = 0; row < key.length; row++) {
      if (isAppend(row)) increase(begin, (key[row] as number) + 2, 1);
    }
    for (let i = 2; i < begin.length; i++) increase(begin, i, begin[i - 1] as number);
    const rows = new Int32Array(begin[keys + 1] as number);
    for (let row = 0; row < key.length; row++) {
      if (isAppend(row)) rows[increase(begin, (key[row] as number) + 1, 1)] = row;
    }
    return { begin, rows };
  }

  #twice(row: number, other: number): TransactionError {
    const { key, line, nameOfKey, nameOfValue } = this.#history;
    const lineOf = (its: number): number => line[this.#owner[its] as number] as number;
    const [first, second] = [lineOf(other), lineOf(row)].toSorted((a, b) => a - b);
    const value = nameOfValue(this.#valueOf(row));
    const message =
      `${value} is appended to ${nameOfKey(key[row] as number)} again, as in line ${first}: ` +
      'each value may be appended to a key only once, or nobody knows which one a read saw';
    return { line: second ?? 0, message };
  }

  /** Finds the longest version of a key that was read; all others must be beginnings of it. */
  #orderKey(key: number, versions: readonly number[], rowOf: ReadonlyMap<number, number>): void {
    let longest: readonly number[] = [];
    let ofLongest = 0;
    const all: { readonly version: number; readonly rows: readonly number[] }[] = [];
    for (const version of versions) {
      const rows = this.#effectiveRows(version, rowOf);
      if (rows === undefined) {
        this.#isBroken[key] = 1;
        continue;
      }
      all.push({ version, rows });
      if (rows.length > longest.length) [longest, ofLongest] = [rows, version];
    }
    for (const { version, rows } of all) {
      if (rows.every((row, i) => row === longest[i])) continue;
      this.#isBroken[key] = 1;
      this.#tellIncompatible(key, [version, ofLongest]);
    }
    if (this.#isBroken[key] === 1) return;
    for (const [i, row] of longest.entries()) {
      this.#position[row] = i;
      this.#order.push(row);
    }
  }

  /** @returns the appends of a version without those that were aborted; undefined for nonsense */
  #effectiveRows(
    version: number,
    rowOf: ReadonlyMap<number, number>,
  ): readonly number[] | undefined {
    const { outcome, versions } = this.#history;
    const values = versions[version]?.values ?? [];
    const rows: number[] = [];
    let dirty: number | undefined;
    for (let at = 0; at < values.length; at++) {
      const value = values[at] as number;
      const row = rowOf.get(value);
      if (row === undefined) {
        this.#tellRead(version, value, 'unwritten-element', 'which nobody had appended');
        return undefined;
      }
      const owner = this.#owner[row] as number;
      if (outcome[owner] !== ABORTED) rows.push(row);
      else if (!this.#aborted.has(version)) this.#aborted.set(version, { at, row });
      if (outcome[owner] === ABORTED) dirty = row;
      else if (outcome[owner] === COMMITTED && dirty !== undefined) {
        this.#tellDirty(version, dirty, row);
        dirty = undefined;
      }
      if (outcome[owner] === CRASHED) this.#happened[owner] = 1;
      if (this.#seenIn[row] === version) {
        this.#tellRead(version, value, 'duplicate-elements', 'twice, though it was appended once');
        return undefined;
      }
      this.#seenIn[row] = version;
    }
    if (this.#aborted.has(version)) {
      const effective = new Int32Array(values.length + 1);
      for (const [i, value] of values.entries()) {
        const owner = this.#owner[rowOf.get(value) ?? 0] as number;
        effective[i + 1] = (effective[i] as number) + Number(outcome[owner] !== ABORTED);
      }
      this.#effective.set(version, effective);
    }
    return rows;
  }

  #placeReads(): void {
    const { key, version, detail } = this.#history;
    for (let row = 0; row < key.length; row++) {
      const its = version[row] as number;
      if (its < 0 || this.#isBroken[key[row] as number] === 1) continue;
      const seen = detail[row] as number;
      this.#position[row] = this.#effective.get(its)?.[seen] ?? seen;
    }
  }

  #unread(rows: Int32Array): ReadonlyMap<number, readonly number[]> {
    const { key } = this.#history;
    const unread = new Map<number, number[]>();
    for (const row of rows) {
      const its = key[row] as number;
      if ((this.#position[row] as number) >= 0 || this.#isBroken[its] === 1) continue;
      if (this.#happened[this.#owner[row] as number] === 0) continue;
      const known = unread.get(its);
      if (known === undefined) unread.set(its, [row]);
      else known.push(row);
    }
    return unread;
  }

  /** The row of a read that saw this version; of the longest one, so that it saw all of it. */
  #readerOf(version: number): number {
    const { version: versions, detail } = this.#history;
    let found = -1;
    for (let row = 0; row < versions.length; row++) {
      if (versions[row] !== version) continue;
      if (found < 0 || (detail[row] as number) > (detail[found] as number)) found = row;
    }
    return found;
  }

  #tellRead(version: number, value: number, name: string, how: string): void {
    this.#anomalies.add(name, () => {
      const { nameOfKey, nameOfValue, versions } = this.#history;
      const reader = this.#owner[this.#readerOf(version)] as number;
      const key = nameOfKey(versions[version]?.key ?? 0);
      return {
        refutes: ['read-uncommitted'],
        transactions: [reader],
        sentences: [`T1 read ${nameOfValue(value)} in ${key} ${how}`],
      };
    });
  }

  #tellDirty(version: number, aborted: number, committed: number): void {
    this.#anomalies.add('dirty-update', () => {
      const { key, nameOfKey, nameOfValue } = this.#history;
      const [lower, upper] = [aborted, committed].map((row) => nameOfValue(this.#valueOf(row)));
      const owners = [committed, aborted, this.#readerOf(version)].map(
        (row) => this.#owner[row] as number,
      );
      return {
        refutes: ['read-committed'],
        transactions: [...new Set(owners)],
        sentences: [
          `T1 appended ${upper} to ${nameOfKey(key[aborted] as number)} after ${lower} and committed; ` +
            `T2 had appended ${lower} and was aborted`,
        ],
      };
    });
  }

  #tellIncompatible(key: number, pair: readonly [number, number]): void {
    this.#anomalies.add('incompatible-order', () => {
      const { nameOfKey, nameOfValue, versions } = this.#history;
      const [a = [], b = []] = pair.map((version) => versions[version]?.values ?? []);
      const [one, other] = [a, b].map((values) => describeList(this.#history, values));
      const at = a.findIndex((value, i) => value !== b[i]);
      const [mine, yours] = [a, b].map((values) => nameOfValue(values[at] as number));
      return {
        refutes: ['read-uncommitted'],
        transactions: pair.map((version) => this.#owner[this.#readerOf(version)] as number),
        sentences: [
          `T1 read ${nameOfKey(key)} as ${one} and T2 as ${other}: neither is a beginning of the other ` +
            `(element ${at + 1} is ${mine} and ${yours})`,
        ],
      };
    });
  }
}
