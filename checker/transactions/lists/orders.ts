import type { CheckContext } from '../context.ts';
import {
  describeCrashedWriterCaveat,
  describeKey,
  describeList,
  describeRead,
  describeConflictingReads,
  formatWrittenOrReadValue,
} from '../describe.ts';
import { ABORTED, COMMITTED, CRASHED, type ListVersion } from '../history.ts';
import { HEAVY_STEP_COST, type Task } from '../task.ts';
import type { WriteIndex } from '../writes.ts';

/** The order in which appends took effect, as far as reads reveal it. */
export interface AppendOrders {
  /** The transaction of each operation. */
  readonly owner: Int32Array;
  /** The index in `order` of the first append to each key, with a final sentinel entry. */
  readonly begin: Int32Array;
  /** The rows of the appends that were read, grouped by key. */
  readonly order: Int32Array;
  /**
   * For an append: its position in the list of its key, or -1 if it was never read. For a read: the
   * number of appends that it saw after the initial elements, or -1 if that is unknown.
   */
  readonly position: Int32Array;
  /** 1 for each transaction that committed, or that crashed and has an append that was read. */
  readonly happened: Uint8Array;
  /** The unread appends of the transactions that took effect, by key and then by transaction. */
  readonly unread: ReadonlyMap<number, readonly number[]>;
  /** The first aborted append in each version that has one. */
  readonly aborted: ReadonlyMap<number, { readonly at: number; readonly row: number }>;
}

/** Infers the order of the appends, and reports the reads that no order explains. */
export function inferAppendOrder(context: CheckContext, writes: WriteIndex): Task<AppendOrders> {
  return new AppendOrderBuilder(context, writes).buildOrders();
}

class AppendOrderBuilder {
  readonly #context: CheckContext;
  readonly #writes: WriteIndex;
  readonly #position: Int32Array;
  readonly #happened: Uint8Array;
  readonly #begin: Int32Array;
  readonly #order: Int32Array;
  /** For versions with aborted appends: the number of effective appends in each prefix. */
  readonly #effective = new Map<number, Int32Array>();
  readonly #aborted = new Map<number, { readonly at: number; readonly row: number }>();
  readonly #isBroken: Uint8Array;
  /** The initial states of the keys in `history.initial` that were read. */
  readonly #initial = new Map<number, InitialListState>();
  /** The last version in which each append was found, to detect duplicates. */
  readonly #seenIn: Int32Array;

  constructor(context: CheckContext, writes: WriteIndex) {
    const { key, keys, outcome, size } = context.history;
    this.#context = context;
    this.#writes = writes;
    this.#position = new Int32Array(key.length).fill(-1);
    this.#seenIn = new Int32Array(key.length).fill(-1);
    this.#happened = new Uint8Array(size);
    this.#begin = new Int32Array(keys + 1);
    this.#order = new Int32Array(writes.rows.length);
    this.#isBroken = new Uint8Array(keys);
    for (let i = 0; i < size; i++) if (outcome[i] === COMMITTED) this.#happened[i] = 1;
  }

  *buildOrders(): Task<AppendOrders> {
    const { history, meter } = this.#context;
    const { key, keys, versions } = history;
    // The versions of each key form a linked list.
    const firstVersion = new Int32Array(keys).fill(-1);
    const nextVersion = new Int32Array(versions.length);
    yield* meter.forEach(versions.length, 1, (i) => {
      const version = versions.length - 1 - i;
      const read = versions.at(version)?.key as number;
      nextVersion[version] = firstVersion[read] as number;
      firstVersion[read] = version;
    });
    for (let i = 0; i < keys; i++) {
      if (meter.chargeSteps(HEAVY_STEP_COST)) yield;
      this.#begin[i + 1] = this.#begin[i] as number;
      if (firstVersion[i] !== -1)
        yield* this.#orderAppendsOfKey(i, firstVersion[i] as number, nextVersion);
    }
    yield* meter.forEach(key.length, 1, (row) => this.#locateReadInOrder(row));
    return {
      owner: this.#writes.owner,
      begin: this.#begin,
      order: this.#order.subarray(0, this.#begin[keys]),
      position: this.#position,
      happened: this.#happened,
      unread: yield* this.#findUnreadAppends(),
      aborted: this.#aborted,
    };
  }

  /** Finds the longest version of a key that was read. All other versions must be prefixes of it. */
  *#orderAppendsOfKey(key: number, firstVersion: number, nextVersion: Int32Array): Task {
    const { history, meter } = this.#context;
    const scans: VersionScanState[] = [];
    let longest: VersionScanState | undefined;
    const initial = history.initial?.has(key)
      ? this.#findInitialState(key, firstVersion)
      : EMPTY_INITIAL_STATE;
    for (let version = firstVersion; version >= 0; version = nextVersion[version] as number) {
      const values = history.versions.at(version)?.values ?? [];
      const scan: VersionScanState = { key, version, values, rows: [], dirty: -1, isValid: true };
      if (initial !== EMPTY_INITIAL_STATE && !this.#startsWithInitialState(scan, initial)) {
        scan.isValid = false;
        this.#reportInitialMismatch(initial, () => this.#findReadOfVersion(version));
      }
      const first = initial.values.length;
      for (let at = first; at < values.length && scan.isValid; at += ELEMENTS_PER_YIELD_CHECK) {
        const end = Math.min(at + ELEMENTS_PER_YIELD_CHECK, values.length);
        this.#scanVersionElements(scan, at, end);
        if (meter.chargeSteps(3 * (end - at))) yield;
      }
      if (meter.chargeSteps(HEAVY_STEP_COST)) yield;
      if (!scan.isValid) this.#isBroken[key] = 1;
      else scans.push(scan);
      if (scan.isValid && scan.rows.length > (longest?.rows.length ?? -1)) longest = scan;
    }
    if (longest === undefined) return;
    const { rows } = longest;
    for (const scan of scans) {
      if (scan === longest) continue;
      if (meter.chargeSteps(HEAVY_STEP_COST + scan.rows.length)) yield;
      const at = scan.rows.findIndex((row, i) => row !== rows[i]);
      if (at < 0) continue;
      this.#isBroken[key] = 1;
      this.#reportIncompatibleOrder([scan, longest], at);
    }
    if (this.#isBroken[key] === 1) return;
    const begin = this.#begin[key] as number;
    for (let i = 0; i < rows.length; i++) {
      this.#position[rows[i] as number] = i;
      this.#order[begin + i] = rows[i] as number;
    }
    this.#begin[key + 1] = begin + rows.length;
  }

  /** An unknown initial state is inferred as the unwritten prefix of the first version. */
  #findInitialState(key: number, version: number): InitialListState {
    const given = this.#context.history.initial?.get(key) ?? [];
    const initial =
      given === 'unknown'
        ? { values: this.#unwrittenPrefix(version), shownBy: version }
        : { values: given };
    this.#initial.set(key, initial);
    return initial;
  }

  #unwrittenPrefix(version: number): readonly number[] {
    const { key, values } = this.#context.history.versions.at(version) as ListVersion;
    const end = values.findIndex((value) => this.#writes.findWriteRow(key, value) >= 0);
    return end < 0 ? values : values.slice(0, end);
  }

  /** Returns true if a version agrees with the initial state. Short reads are reported later. */
  #startsWithInitialState(
    { key, values }: VersionScanState,
    { values: initial, shownBy }: InitialListState,
  ): boolean {
    const common = Math.min(values.length, initial.length);
    this.#context.meter.steps += common;
    for (let i = 0; i < common; i++) if (values[i] !== initial[i]) return false;
    const next = values[initial.length];
    return shownBy === undefined || next === undefined || this.#writes.findWriteRow(key, next) >= 0;
  }

  /** Finds the appends of the elements of a version in the range [first, end). */
  #scanVersionElements(scan: VersionScanState, first: number, end: number): void {
    const { outcome } = this.#context.history;
    const { key, version, values, rows } = scan;
    for (let at = first; at < end; at++) {
      const value = values[at] as number;
      const row = this.#writes.findWriteRow(key, value);
      if (row < 0) return this.#reportInvalidElement(scan, value, 'unwritten-element');
      if (this.#seenIn[row] === version)
        return this.#reportInvalidElement(scan, value, 'duplicate-elements');
      this.#seenIn[row] = version;
      const owner = this.#writes.owner[row] as number;
      if (outcome[owner] === ABORTED) {
        if (scan.effective === undefined) this.#recordFirstAbortedAppend(scan, at, row);
        scan.dirty = row;
      } else rows.push(row);
      if (scan.effective !== undefined) scan.effective[at + 1] = rows.length;
      if (outcome[owner] === CRASHED) this.#happened[owner] = 1;
      if (outcome[owner] === COMMITTED && scan.dirty >= 0) {
        this.#reportDirtyUpdate(version, scan.dirty, row);
        scan.dirty = -1;
      }
    }
  }

  #recordFirstAbortedAppend(scan: VersionScanState, at: number, row: number): void {
    scan.effective = new Int32Array(scan.values.length + 1);
    const initial = at - scan.rows.length;
    for (let i = initial; i <= at; i++) scan.effective[i] = i - initial;
    this.#effective.set(scan.version, scan.effective);
    this.#aborted.set(scan.version, { at, row });
  }

  #locateReadInOrder(row: number): void {
    const { key, version, detail } = this.#context.history;
    const read = version[row] as number;
    if (read < 0 || this.#isBroken[key[row] as number] === 1) return;
    const length = detail[row] as number;
    const initial =
      this.#initial.size === 0
        ? EMPTY_INITIAL_STATE
        : (this.#initial.get(key[row] as number) ?? EMPTY_INITIAL_STATE);
    const seen = length - initial.values.length;
    if (seen < 0) this.#reportInitialMismatch(initial, () => row);
    else this.#position[row] = this.#effective.get(read)?.[length] ?? seen;
  }

  *#findUnreadAppends(): Task<ReadonlyMap<number, readonly number[]>> {
    const { history, meter } = this.#context;
    const { owner, rows } = this.#writes;
    const unread = new Map<number, number[]>();
    yield* meter.forEach(rows.length, 2, (i) => {
      const row = rows[i] as number;
      if ((this.#position[row] as number) >= 0) return;
      const key = history.key[row] as number;
      if (this.#isBroken[key] === 1 || this.#happened[owner[row] as number] === 0) return;
      meter.steps += HEAVY_STEP_COST;
      const known = unread.get(key);
      if (known === undefined) unread.set(key, [row]);
      else known.push(row);
    });
    return unread;
  }

  /** Returns the row of a read that returned the whole version. */
  #findReadOfVersion(version: number): number {
    const { version: versions, detail } = this.#context.history;
    let found = -1;
    for (let row = 0; row < versions.length; row++) {
      if (versions[row] !== version) continue;
      if (found < 0 || (detail[row] as number) > (detail[found] as number)) found = row;
    }
    this.#context.meter.steps += versions.length;
    return found;
  }

  #reportInvalidElement(
    scan: VersionScanState,
    value: number,
    name: keyof typeof INVALID_ELEMENT_MESSAGES,
  ): void {
    const { findings, history } = this.#context;
    scan.isValid = false;
    findings.countAnomaly(name, ['read-uncommitted'], () => ({
      transactions: [this.#writes.owner[this.#findReadOfVersion(scan.version)] as number],
      sentences: [
        `T1 read ${history.nameOfValue(value)} in ${describeKey(history, scan.key)} ${INVALID_ELEMENT_MESSAGES[name]}`,
      ],
    }));
  }

  /** @param findRead - finds the read that does not start with the initial state */
  #reportInitialMismatch({ values, shownBy }: InitialListState, findRead: () => number): void {
    const { findings, history } = this.#context;
    const { owner } = this.#writes;
    findings.countAnomaly('wrong-initial-state', ['read-uncommitted'], () => {
      const row = findRead();
      if (shownBy !== undefined) {
        const prefix = this.#unwrittenPrefix(history.version[row] as number);
        const other = describeList(history, prefix.slice(0, history.detail[row]));
        const why = `they start from different initial states, ${describeList(history, values)} and ${other}`;
        const first = this.#findReadOfVersion(shownBy);
        return describeConflictingReads(history, owner, [first, row], why);
      }
      const read = `${describeKey(history, history.key[row] as number)} as ${describeRead(history, row)}`;
      return {
        transactions: [owner[row] as number],
        sentences: [
          `T1 read ${read}, which does not start with its initial state ${describeList(history, values)}`,
        ],
      };
    });
  }

  #reportDirtyUpdate(version: number, aborted: number, committed: number): void {
    const { findings, history } = this.#context;
    findings.countAnomaly('dirty-update', ['read-committed'], () => {
      const [lower, upper] = [aborted, committed].map((row) =>
        formatWrittenOrReadValue(history, row),
      );
      const key = describeKey(history, history.key[aborted] as number);
      const rows = [committed, aborted, this.#findReadOfVersion(version)];
      return {
        transactions: [...new Set(rows.map((row) => this.#writes.owner[row] as number))],
        sentences: [
          `T1 appended ${upper} to ${key} after ${lower} and committed; ` +
            `T2 had appended ${lower} and was aborted`,
        ],
      };
    });
  }

  /** @param at - the first index at which the `rows` of the two versions differ */
  #reportIncompatibleOrder(scans: readonly [VersionScanState, VersionScanState], at: number): void {
    const { findings, history } = this.#context;
    const { owner } = this.#writes;
    const appends = scans.map(({ rows }) => rows[at] as number);
    const doubtful = appends.find((row) => history.outcome[owner[row] as number] === CRASHED);
    const level = doubtful === undefined ? 'read-uncommitted' : 'read-committed';
    findings.countAnomaly('incompatible-order', [level], () => {
      const [a, b] = scans;
      const index = a.values.findIndex((value, i) => value !== b.values[i]);
      const [one, other] = scans.map(({ values }) => history.nameOfValue(values[index] as number));
      const why = `neither is a prefix of the other (element ${index + 1} is ${one} and ${other})`;
      const reads = scans.map(({ version }) => this.#findReadOfVersion(version));
      const example = describeConflictingReads(history, owner, reads as [number, number], why);
      if (doubtful === undefined) return example;
      const transactions = [...example.transactions, owner[doubtful] as number];
      const subject = `T${transactions.length}, which appended ${formatWrittenOrReadValue(history, doubtful)},`;
      return { ...example, transactions, reasons: [describeCrashedWriterCaveat(subject)] };
    });
  }
}

/** The number of elements that are scanned between two reports to the meter. */
const ELEMENTS_PER_YIELD_CHECK = 1024;

const INVALID_ELEMENT_MESSAGES = {
  'unwritten-element': 'although no transaction appended it',
  'duplicate-elements': 'twice, although it was appended only once',
} as const;

interface InitialListState {
  readonly values: readonly number[];
  /** The version from which the state was inferred, if it was not given. */
  readonly shownBy?: number;
}

const EMPTY_INITIAL_STATE: InitialListState = { values: [] };

/** The state of the scan of one version. */
interface VersionScanState {
  readonly key: number;
  readonly version: number;
  readonly values: readonly number[];
  /** The appends of the values, excluding aborted ones. */
  readonly rows: number[];
  /** The last aborted append that no committed append follows so far, or -1. */
  dirty: number;
  /** False if no order of appends explains the version. */
  isValid: boolean;
  /** The number of `rows` in each prefix. Absent until an aborted append is found. */
  effective?: Int32Array;
}
