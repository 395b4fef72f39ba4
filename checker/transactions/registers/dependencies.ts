import type { CheckContext } from '../context.ts';
import {
  describeChangedRange,
  describeKey,
  describeConflictingReads,
  formatWrittenOrReadValue,
} from '../describe.ts';
import { type DependencyEdges, WRITE_READ, WRITE_WRITE } from '../edges.ts';
import {
  ABORTED,
  WRITE_VERSION_MARKER,
  COMMITTED,
  type TransactionHistory,
  writtenOrLastReadValue,
} from '../history.ts';
import { type Level, CONSISTENT_READ_LEVELS } from '../levels.ts';
import { forEachOperation } from '../operations.ts';
import { PackedLists } from '../packed-lists.ts';
import {
  classifyChangedRead,
  isRangeRead,
  levelsRefutedThroughRange,
  mayMissWrites,
} from '../ranges.ts';
import { HEAVY_STEP_COST, type Task } from '../task.ts';
import type { WriteIndex } from '../writes.ts';
import {
  type RegisterObservations,
  toObservations,
  VersionAccesses,
  type VersionNumber,
  type VersionTable,
} from './observations.ts';

/**
 * Adds the dependencies that hold in every write order, and reports the anomalies that are not
 * cycles. Two facts about the order are certain: the initial version comes first, and a
 * transaction's write follows the versions that it has read.
 */
export function addRegisterDependencies(
  context: CheckContext,
  writes: WriteIndex,
  edges: DependencyEdges,
): Task<RegisterObservations> {
  return new RegisterDependencyBuilder(context, writes, edges).addAllEdges();
}

/** The writer of a register's initial version. */
const INITIAL_VERSION_WRITER = -1;

interface RegisterScanState {
  readonly key: number;
  readonly initial: VersionNumber;
  /** Undefined for nil. An `unknown` value is replaced at the first read of an unwritten value. */
  initialValue: number | undefined | 'unknown';
  /** The row of the read that revealed an unknown initial value, or -1. */
  initialRead: number;
  /** The last transaction that accessed the register, and the version that it last read and wrote. */
  visitor: number;
  read: VersionNumber | undefined;
  own: VersionNumber | undefined;
  /** The row of the operation that returned `read`. A read by key replaces one in a range. */
  readRow: number;
  /** The index in `#sources` of that transaction's last read since its own last write, or -1. */
  lastSource: number;
}

class RegisterDependencyBuilder {
  readonly #context: CheckContext;
  readonly #history: TransactionHistory;
  readonly #writes: WriteIndex;
  readonly #edges: DependencyEdges;
  readonly #registers: RegisterScanState[] = [];
  /** The transaction that wrote each version. */
  readonly #writer: Int32Array;
  readonly #readers: VersionAccesses;
  readonly #updaters: VersionAccesses;
  /** The version for the row of each write. */
  readonly #versionAt: Int32Array;
  readonly #happened: Uint8Array;
  /** The versions whose last updater has read them only in a range. */
  readonly #updatedAfterRange = new Set<VersionNumber>();
  /** The writers that the current transaction read from, each with the index of the previous one for its key. */
  readonly #sources: number[] = [];
  #sourcesUsed = 0;

  constructor(context: CheckContext, writes: WriteIndex, edges: DependencyEdges) {
    this.#context = context;
    this.#history = context.history;
    this.#writes = writes;
    this.#edges = edges;
    const versions = writes.rows.length + context.history.keys;
    const reads = context.history.key.length - writes.rows.length;
    this.#writer = new Int32Array(versions).fill(INITIAL_VERSION_WRITER, writes.rows.length);
    this.#readers = new VersionAccesses(versions, reads);
    this.#updaters = new VersionAccesses(versions, reads);
    this.#versionAt = new Int32Array(context.history.key.length);
    this.#happened = new Uint8Array(context.history.size);
  }

  *addAllEdges(): Task<RegisterObservations> {
    const { history, meter } = this.#context;
    const { keys, outcome, size } = history;
    for (let i = 0; i < size; i++) if (outcome[i] === COMMITTED) this.#happened[i] = 1;
    yield* meter.forEach(keys, HEAVY_STEP_COST, (key) => {
      const state = history.initial?.get(key);
      this.#registers.push({
        key,
        initial: this.#writes.rows.length + key,
        initialValue: state === 'unknown' ? state : state?.[0],
        initialRead: -1,
        visitor: INITIAL_VERSION_WRITER,
        read: undefined,
        own: undefined,
        readRow: -1,
        lastSource: -1,
      });
    });
    yield* meter.forEachRange(this.#writes.rows.length, HEAVY_STEP_COST, (first, end) =>
      this.#addVersions(first, end),
    );
    yield* forEachOperation(history, meter, HEAVY_STEP_COST, (transaction, row) => {
      if (row === history.begin[transaction]) this.#sourcesUsed = 0;
      if (outcome[transaction] === COMMITTED) this.#visitOperation(transaction, row);
    });
    const writes = {
      row: this.#writes.rows,
      writer: this.#writer,
      readers: this.#readers.groupByVersion(),
      updaters: this.#updaters.groupByVersion(),
    };
    const groups = this.#groupFinalWrites();
    for (let key = 0; key < keys; key++) yield* this.#addAntiDependencies(key, writes, groups);
    const initialValues = this.#registers.map(({ key }) => this.#initialValueOf(key));
    return toObservations({ happened: this.#happened, groups, writes }, initialValues, meter);
  }

  #initialValueOf(key: number): number | undefined {
    const { initialValue } = this.#registers[key] as RegisterScanState;
    return initialValue === 'unknown' ? undefined : initialValue;
  }

  #addVersions(first: VersionNumber, end: VersionNumber): void {
    const { owner, rows } = this.#writes;
    for (let version = first; version < end; version++) {
      const row = rows[version] as number;
      this.#versionAt[row] = version;
      this.#writer[version] = owner[row] as number;
    }
  }

  #versionWrittenAt(row: number): VersionNumber {
    return this.#versionAt[row] as number;
  }

  /** Returns false if the writing transaction wrote the key again. */
  #isFinal(version: VersionNumber, key: number): boolean {
    return (
      this.#writer[version + 1] !== this.#writer[version] ||
      version + 1 === this.#writes.begin[key + 1]
    );
  }

  /** Returns the writes of each key whose order matters. */
  #groupFinalWrites(): PackedLists {
    const { begin: all, rows } = this.#writes;
    const [begin, items] = [new Int32Array(all.length), new Int32Array(rows.length)];
    let count = 0;
    for (let key = 0; key < this.#history.keys; key++) {
      for (let version = all[key] as number; version < (all[key + 1] as number); version++) {
        if (this.#isFinal(version, key) && this.#happened[this.#writer[version] as number] === 1)
          items[count++] = version;
      }
      begin[key + 1] = count;
    }
    return new PackedLists(begin, items.subarray(0, count));
  }

  *#addAntiDependencies(
    key: number,
    { writer, readers, updaters }: VersionTable,
    groups: PackedLists,
  ): Task {
    const { meter } = this.#context;
    const { begin } = this.#writes;
    yield* meter.chargeInSlices(
      (begin[key + 1] as number) - (begin[key] as number),
      HEAVY_STEP_COST,
    );
    const { initial } = this.#registers[key] as RegisterScanState;
    if (readers.lengthOf(initial) > 0) {
      const writers = groups.list(key).map((version) => writer[version] as number);
      yield* this.#edges.addAntiDependencies(readers.list(initial), writers, meter);
    }
    for (let at = groups.begin[key] as number; at < (groups.begin[key + 1] as number); at++) {
      if (meter.chargeSteps(2)) yield;
      const version = groups.items[at] as number;
      // An updater is also a reader, but has no anti-dependency on itself.
      if (updaters.lengthOf(version) > 0 && readers.lengthOf(version) > 1)
        yield* this.#edges.addAntiDependencies(
          readers.list(version),
          updaters.list(version),
          meter,
        );
    }
    if (meter.chargeSteps(HEAVY_STEP_COST)) yield;
  }

  #visitOperation(transaction: number, row: number): void {
    const key = this.#history.key[row] as number;
    const register = this.#registers[key] as RegisterScanState;
    if (register.visitor !== transaction) {
      register.visitor = transaction;
      register.read = register.own = undefined;
      register.lastSource = -1;
    }
    if (this.#history.version[row] === WRITE_VERSION_MARKER) {
      if (register.own === undefined && register.read !== undefined) {
        this.#recordReadModifyWrite(transaction, register.read, register.readRow);
      }
      for (let at = register.lastSource; at >= 0; at = this.#sources[at + 1] as number)
        this.#edges.add(this.#sources[at] as number, transaction, WRITE_WRITE);
      register.lastSource = -1;
      register.own = this.#versionWrittenAt(row);
      return;
    }
    const value = writtenOrLastReadValue(this.#history, row);
    const write = value === undefined ? -1 : this.#writes.findWriteRow(key, value);
    if (write > row && this.#writes.owner[write] === transaction) {
      this.#reportFutureRead(transaction, this.#versionWrittenAt(write));
      return;
    }
    if (write >= 0) {
      this.#recordRead(transaction, row, register, this.#versionWrittenAt(write));
      return;
    }
    if (register.initialValue === 'unknown') {
      register.initialValue = value;
      register.initialRead = row;
    }
    if (value === register.initialValue)
      this.#recordRead(transaction, row, register, register.initial);
    else this.#reportUnwrittenRead(transaction, row, register);
  }

  /** A value that is not yet written is not committed either, so this violates read committed. */
  #reportFutureRead(reader: number, seen: VersionNumber): void {
    const describe = (): string =>
      `T1 read ${this.#describeVersion(seen)} before writing that value itself`;
    this.#reportAnomaly('internal', ['read-committed'], [reader], describe);
  }

  /** Reports a read that returned neither a written value nor the initial value. */
  #reportUnwrittenRead(reader: number, row: number, register: RegisterScanState): void {
    const { initial, initialRead } = register;
    const history = this.#history;
    if (initialRead >= 0) {
      const why = 'no transaction wrote either value, and a key has only one initial state';
      this.#context.findings.countAnomaly('wrong-initial-state', ['read-uncommitted'], () =>
        describeConflictingReads(history, this.#writes.owner, [initialRead, row], why),
      );
      return;
    }
    const isNil = writtenOrLastReadValue(history, row) === undefined;
    const name = isNil ? 'wrong-initial-state' : 'unwritten-element';
    this.#reportAnomaly(name, ['read-uncommitted'], [reader], () => {
      const read = `T1 read ${describeKey(history, register.key)} as ${formatWrittenOrReadValue(history, row)}`;
      return isNil
        ? `${read}, but its initial value is ${this.#formatVersionValue(initial)}`
        : `${read}, which no transaction wrote`;
    });
  }

  #recordRead(reader: number, row: number, register: RegisterScanState, seen: VersionNumber): void {
    const { own, read } = register;
    if (seen === (own ?? read)) {
      if (!isRangeRead(this.#history, row)) register.readRow = row;
      return;
    }
    const writer = this.#writer[seen] as number;
    const mayMiss = mayMissWrites(this.#history, row);
    if (own !== undefined || (read !== undefined && !mayMiss)) {
      this.#reportInconsistentRead(reader, row, register, seen);
    }
    if (writer === reader) return;
    if (own === undefined && !mayMiss) {
      register.read = seen;
      register.readRow = row;
    }
    if (this.#readers.last[seen] !== reader && !mayMiss) this.#readers.add(seen, reader);
    if (writer === INITIAL_VERSION_WRITER) return;
    const isAborted = this.#history.outcome[writer] === ABORTED;
    if (isAborted || !this.#isFinal(seen, register.key)) {
      this.#reportDirtyRead(reader, seen, isAborted);
    }
    if (isAborted) return;
    this.#happened[writer] = 1;
    this.#edges.add(writer, reader, WRITE_READ);
    const at = this.#sourcesUsed;
    this.#sources[at] = writer;
    this.#sources[at + 1] = register.lastSource;
    this.#sourcesUsed += 2;
    register.lastSource = at;
  }

  #reportDirtyRead(reader: number, seen: VersionNumber, isAborted: boolean): void {
    const writer = this.#writer[seen] as number;
    const fate = isAborted ? 'T2 was aborted' : 'T2 then overwrote that value';
    this.#reportAnomaly(
      isAborted ? 'G1a' : 'G1b',
      ['read-committed'],
      [reader, writer],
      () => `T1 read ${this.#describeVersion(seen)}, which T2 had written, and ${fate}`,
    );
  }

  #reportInconsistentRead(
    reader: number,
    row: number,
    register: RegisterScanState,
    seen: VersionNumber,
  ): void {
    const history = this.#history;
    const describe = (): string => this.#describeInconsistentRead(register, seen);
    if (register.own !== undefined) {
      this.#reportAnomaly('internal', ['monotonic-atomic-view'], [reader], describe);
      return;
    }
    const reads = [register.readRow, row] as const;
    const { name, refutes } = classifyChangedRead(history, reads);
    this.#reportAnomaly(name, refutes, [reader], () =>
      reads.some((one) => isRangeRead(history, one))
        ? describeChangedRange(history, reads)
        : describe(),
    );
  }

  /** Describes a read of `seen`, which differs from what the transaction last read or wrote. */
  #describeInconsistentRead({ own, read }: RegisterScanState, seen: VersionNumber): string {
    const now = this.#describeVersion(seen);
    if (own !== undefined) return `T1 wrote ${this.#describeVersion(own)}, and then read ${now}`;
    return `T1 read ${this.#describeVersion(read as VersionNumber)}, and then ${now}`;
  }

  /** Records a write after a read of the same key, and detects dirty and lost updates. */
  #recordReadModifyWrite(updater: number, seen: VersionNumber, readRow: number): void {
    const writer = this.#writer[seen] as number;
    if (writer !== INITIAL_VERSION_WRITER && this.#history.outcome[writer] === ABORTED) {
      this.#reportAnomaly(
        'dirty-update',
        ['read-committed'],
        [updater, writer],
        () =>
          `T1 read ${this.#describeVersion(seen)}, updated it and committed; T2 had written that value and was aborted`,
      );
    }
    const other = this.#updaters.last[seen] as number;
    this.#updaters.add(seen, updater);
    const wasInRange = this.#updatedAfterRange.delete(seen);
    const isInRange = isRangeRead(this.#history, readRow);
    if (isInRange) this.#updatedAfterRange.add(seen);
    if (other < 0) return;
    this.#reportAnomaly(
      'lost-update',
      wasInRange || isInRange
        ? levelsRefutedThroughRange(CONSISTENT_READ_LEVELS)
        : CONSISTENT_READ_LEVELS,
      [other, updater],
      () => `T1 and T2 read ${this.#describeVersion(seen)}, and both then wrote to it`,
    );
  }

  #reportAnomaly(
    name: string,
    levels: readonly Level[],
    transactions: readonly number[],
    describe: () => string,
  ): void {
    this.#context.findings.countAnomaly(name, levels, () => ({
      transactions,
      sentences: [describe()],
    }));
  }

  /** Formats a version, such as "x as 5". */
  #describeVersion(version: VersionNumber): string {
    const { rows } = this.#writes;
    const key =
      version < rows.length
        ? (this.#history.key[rows[version] as number] as number)
        : version - rows.length;
    return `${describeKey(this.#history, key)} as ${this.#formatVersionValue(version)}`;
  }

  #formatVersionValue(version: VersionNumber): string {
    const { rows } = this.#writes;
    const value =
      version < rows.length
        ? writtenOrLastReadValue(this.#history, rows[version] as number)
        : this.#initialValueOf(version - rows.length);
    return value === undefined ? 'nil' : this.#history.nameOfValue(value);
  }
}
