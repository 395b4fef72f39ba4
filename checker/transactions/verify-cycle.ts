import type { Step } from './anomaly.ts';
import {
  WRITE_VERSION_MARKER,
  COMMITTED,
  CRASHED,
  NO_PROCESS,
  type TransactionHistory,
  writtenOrLastReadValue,
} from './history.ts';
import { forEachOperation } from './operations.ts';
import { HEAVY_STEP_COST, WorkMeter, runTask, type Task } from './task.ts';

type Cycle = readonly Step[];
type DataDependencyEdge = Extract<Step, { readonly key: number }>;
/** The writing transaction of each key and value. */
type WriterByKeyAndValue = ReadonlyMap<number, ReadonlyMap<number | undefined, number>>;

/** An assumption that is never discharged, for an edge that the history does not support. */
const UNSUPPORTED_EDGE_MARKER = 'untrue';

/** Verifies a cycle against the history alone. Returns the first invalid edge, if any. */
export function verifyCycle(history: TransactionHistory, cycle: Cycle): Step | undefined {
  return runTask(new CycleVerifier(history, new WorkMeter()).findInvalidEdge(cycle));
}

/** Verifies cycles against the history. It shares no index and no inference with the checker. */
export class CycleVerifier {
  readonly #history: TransactionHistory;
  readonly #meter: WorkMeter;
  /** The crashed transactions with a write that was read. Computed on demand. */
  #seenCrashed: ReadonlySet<number> | undefined;
  /** The writers of the keys whose initial state is unknown. Computed on demand. */
  #unknownKeyWriters: WriterByKeyAndValue | undefined;
  /** For lists: the versions of each key, and the first index of each value in a version. */
  #versionsByKey: ReadonlyMap<number, readonly number[]> | undefined;
  readonly #indexes = new Map<number, ReadonlyMap<number, number>>();

  constructor(history: TransactionHistory, meter: WorkMeter) {
    this.#history = history;
    this.#meter = meter;
  }

  /**
   * Returns the first invalid edge, if any. An edge may assume an order of two writes, and a cycle
   * under the opposite order discharges that assumption. An edge is valid if no assumption remains.
   */
  *findInvalidEdge(cycle: Cycle): Task<Step | undefined> {
    const cycles = yield* this.#orderCyclesByDependency(cycle);
    const assumed = new Map<Cycle, ReadonlySet<string>>();
    for (const steps of cycles) {
      const all = new Set<string>();
      for (const [i, step] of steps.entries()) {
        const previous = steps.at(i - 1);
        const isLinked = previous?.to === step.from && step.from !== step.to;
        const shown =
          isLinked &&
          (yield* this.#historySupportsReadOrder(previous, step)) &&
          (yield* this.#historySupportsEdge(step));
        if (shown === false) all.add(UNSUPPORTED_EDGE_MARKER);
        if (shown === 'if-ordered' && 'after' in step) {
          const { key, before, after, otherwise = [] } = step;
          const opposite = `${key} ${after} ${before}`;
          // A cycle that depends on itself has no entry yet, and is invalid.
          const open =
            otherwise.length === 0
              ? [`${key} ${before} ${after}`]
              : (assumed.get(otherwise) ?? [UNSUPPORTED_EDGE_MARKER]);
          for (const order of open) {
            if (order !== opposite) all.add(order);
            if (this.#meter.chargeSteps(HEAVY_STEP_COST)) yield;
          }
        }
        if (steps === cycle && all.size > 0) return step;
        if (this.#meter.chargeSteps(4 * HEAVY_STEP_COST)) yield;
      }
      assumed.set(steps, all);
    }
    return undefined;
  }

  /** Returns the cycle and all cycles that it depends on, dependencies first. */
  *#orderCyclesByDependency(root: Cycle): Task<readonly Cycle[]> {
    const ordered: Cycle[] = [];
    const entered = new Set([root]);
    const path = [{ cycle: root, next: 0 }];
    for (let top = path.at(-1); top !== undefined; top = path.at(-1)) {
      if (this.#meter.chargeSteps(HEAVY_STEP_COST)) yield;
      const step = top.cycle[top.next++];
      if (step === undefined) {
        ordered.push(top.cycle);
        path.pop();
      } else if ('otherwise' in step && step.otherwise && !entered.has(step.otherwise)) {
        entered.add(step.otherwise);
        path.push({ cycle: step.otherwise, next: 0 });
      }
    }
    return ordered;
  }

  /** Verifies `followsRead`: a read shows the earlier edge's value, and a later one misses a write. */
  *#historySupportsReadOrder(earlier: Step, step: Step): Task<boolean> {
    if (step.type !== 'read-write' || step.followsRead !== true) return true;
    if (earlier.type !== 'write-read') return false;
    let first = Infinity;
    for (const row of this.#findReadRows(step.from, earlier.key)) {
      if (row < first && (yield* this.#readShowsValue(row, earlier.before))) first = row;
    }
    const { hasRegisters = false } = this.#history;
    for (const row of this.#findReadRows(step.from, step.key)) {
      const shows = yield* this.#readShowsValue(row, hasRegisters ? step.before : step.after);
      if (row > first && shows === hasRegisters) return true;
    }
    return false;
  }

  /** Returns true if a read returned the value of a register, or a list that contains the value. */
  *#readShowsValue(row: number, value: number | undefined): Task<boolean> {
    const { detail, hasRegisters = false, version } = this.#history;
    if (hasRegisters) return writtenOrLastReadValue(this.#history, row) === value;
    const indexes = yield* this.#indexVersion(version[row] as number);
    return (indexes.get(value as number) ?? Infinity) < (detail[row] as number);
  }

  *#historySupportsEdge(step: Step): Task<boolean | 'if-ordered'> {
    const { complete, invoke, outcome, process, hasRegisters = false } = this.#history;
    const { from, to } = step;
    for (const transaction of [from, to]) {
      if (outcome[transaction] === COMMITTED) continue;
      // A crashed transaction committed if one of its writes was read.
      this.#seenCrashed ??= yield* this.#findObservedCrashedTxns();
      if (!this.#seenCrashed.has(transaction)) return false;
    }
    const isBefore = (complete[from] as number) < (invoke[to] as number);
    if (step.type === 'real-time') return isBefore && this.#history.lacksRealTime !== true;
    if (step.type === 'session') {
      const isEarlier = from < to && outcome[from] === COMMITTED;
      return isEarlier && process[from] === process[to] && process[to] !== NO_PROCESS;
    }
    if (step.type !== 'read-write' && this.#findWrite(from, step.key, step.before) < 0)
      return false;
    if (step.type !== 'write-read' && this.#findWrite(to, step.key, step.after) < 0) return false;
    return yield* hasRegisters
      ? this.#registerReadsSupportEdge(step)
      : this.#listReadsSupportEdge(step);
  }

  *#registerReadsSupportEdge(step: DataDependencyEdge): Task<boolean | 'if-ordered'> {
    const { from, to, key, before } = step;
    const findRead = (transaction: number): number | undefined =>
      this.#findReadRows(transaction, key).find(
        (row) => writtenOrLastReadValue(this.#history, row) === before,
      );
    if (step.type === 'write-read') return findRead(to) !== undefined;
    if (step.type === 'read-write' && findRead(from) === undefined) return false;
    // The initial version comes first, and a transaction's write follows the versions that it has
    // read.
    if (step.type === 'read-write' && (yield* this.#isInitialValue(key, before))) return true;
    if (before === undefined || this.#findWrite(to, key, before) >= 0) return false;
    return (findRead(to) ?? Infinity) < this.#findWrite(to, key, step.after) || 'if-ordered';
  }

  *#isInitialValue(key: number, value: number | undefined): Task<boolean> {
    const { initial } = this.#history;
    const state = initial?.get(key) ?? [];
    if (state !== 'unknown') return value === state[0];
    this.#unknownKeyWriters ??= yield* this.#findWriters(
      (_, written) => initial?.get(written) === 'unknown',
    );
    return this.#unknownKeyWriters.get(key)?.has(value) !== true;
  }

  *#listReadsSupportEdge(step: DataDependencyEdge): Task<boolean | 'if-ordered'> {
    if (step.type === 'write-write') {
      // Lists only grow, so a read must contain the first append without the second before it.
      this.#versionsByKey ??= yield* this.#groupVersionsByKey();
      let isContradicted = false;
      for (const number of this.#versionsByKey.get(step.key) ?? []) {
        const indexes = yield* this.#indexVersion(number);
        const at = indexes.get(step.before) ?? Infinity;
        if (at < (indexes.get(step.after) ?? Infinity)) return true;
        isContradicted ||= indexes.has(step.after);
      }
      return !isContradicted && 'if-ordered';
    }
    const isSeen = step.type === 'write-read';
    const [reader, value] = isSeen ? [step.to, step.before] : [step.from, step.after];
    for (const row of this.#findReadRows(reader, step.key)) {
      if ((yield* this.#readShowsValue(row, value)) === isSeen) return true;
    }
    return false;
  }

  *#groupVersionsByKey(): Task<ReadonlyMap<number, readonly number[]>> {
    const { versions } = this.#history;
    const byKey = new Map<number, number[]>();
    yield* this.#meter.forEach(versions.length, HEAVY_STEP_COST, (number) => {
      const key = versions.at(number)?.key as number;
      if (byKey.get(key)?.push(number) === undefined) byKey.set(key, [number]);
    });
    return byKey;
  }

  *#indexVersion(number: number): Task<ReadonlyMap<number, number>> {
    if (this.#meter.chargeSteps(HEAVY_STEP_COST)) yield;
    const known = this.#indexes.get(number);
    if (known !== undefined) return known;
    const values = this.#history.versions.at(number)?.values ?? [];
    const indexes = new Map<number, number>();
    yield* this.#meter.forEach(values.length, HEAVY_STEP_COST, (at) => {
      if (!indexes.has(values[at] as number)) indexes.set(values[at] as number, at);
    });
    this.#indexes.set(number, indexes);
    return indexes;
  }

  *#findWriters(
    isIncluded: (transaction: number, key: number) => boolean,
  ): Task<WriterByKeyAndValue> {
    const { key: keys, version } = this.#history;
    const writers = new Map<number, Map<number | undefined, number>>();
    yield* forEachOperation(this.#history, this.#meter, 2, (transaction, row) => {
      const key = keys[row] as number;
      if (version[row] !== WRITE_VERSION_MARKER || !isIncluded(transaction, key)) return;
      this.#meter.steps += 2 * HEAVY_STEP_COST;
      const byValue = writers.get(key) ?? new Map<number | undefined, number>();
      writers.set(key, byValue.set(writtenOrLastReadValue(this.#history, row), transaction));
    });
    return writers;
  }

  *#findObservedCrashedTxns(): Task<ReadonlySet<number>> {
    const { outcome, versions } = this.#history;
    const writers = yield* this.#findWriters((transaction) => outcome[transaction] === CRASHED);
    const seen = new Set<number>();
    for (const read of versions) {
      if (this.#meter.chargeSteps(2)) yield;
      const byValue = writers.get(read.key);
      if (byValue === undefined) continue;
      for (const value of read.values) {
        if (this.#meter.chargeSteps(2)) yield;
        const writer = byValue.get(value);
        if (writer !== undefined) seen.add(writer);
      }
    }
    return seen;
  }

  /** Returns the row at which a transaction wrote the value to the key, or -1. */
  #findWrite(transaction: number, key: number, value: number | undefined): number {
    const { version } = this.#history;
    const isWrite = (row: number): boolean =>
      version[row] === WRITE_VERSION_MARKER && writtenOrLastReadValue(this.#history, row) === value;
    return this.#findRowsOnKey(transaction, key).find(isWrite) ?? -1;
  }

  #findReadRows(transaction: number, key: number): readonly number[] {
    return this.#findRowsOnKey(transaction, key).filter(
      (row) => (this.#history.version[row] as number) >= 0,
    );
  }

  #findRowsOnKey(transaction: number, key: number): readonly number[] {
    const { begin, end, key: keys } = this.#history;
    const [first, last] = [begin[transaction] as number, end[transaction] as number];
    const rows: number[] = [];
    for (let row = first; row < last; row++) if (keys[row] === key) rows.push(row);
    this.#meter.steps += last - first;
    return rows;
  }
}
