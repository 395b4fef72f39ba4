import type { CheckContext } from '../context.ts';
import { describeKey, describeConflictingReads, formatWrittenOrReadValue } from '../describe.ts';
import { type DependencyEdges, WRITE_READ, WRITE_WRITE } from '../edges.ts';
import {
  ABORTED,
  WRITE_VERSION_MARKER,
  COMMITTED,
  type TransactionHistory,
  writtenOrLastReadValue,
} from '../history.ts';
import { type Level, CONSISTENT_READ_LEVELS, STABLE_READ_LEVELS } from '../levels.ts';
import { forEachOperation } from '../operations.ts';
import type { FinalWriteWithReaders } from '../search/problem.ts';
import { HEAVY_STEP_COST, type Task } from '../task.ts';
import { extendKnownOrder, type KeyVersions, type Version } from '../tolerance/version-orders.ts';
import type { WriteIndex } from '../writes.ts';

/** The facts that the reads of registers reveal. */
export interface RegisterObservations {
  /** 1 for each transaction that took effect: it committed, or it crashed and a write was read. */
  readonly happened: Uint8Array;
  /** For each key: the last write of each transaction that took effect. */
  readonly groups: readonly (readonly FinalWriteWithReaders[])[];
  /** Returns the given or inferred initial value of a key, or undefined for nil. */
  readonly initialValueOf: (key: number) => number | undefined;
  readonly collectVersions: () => Task<readonly KeyVersions[]>;
}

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

interface RegisterVersionAccesses extends FinalWriteWithReaders {
  readonly readers: number[];
  /** The readers that then wrote the key. */
  updaters: number[] | undefined;
  /** False if the writing transaction wrote the key again. */
  readonly isFinal: boolean;
}

interface RegisterScanState {
  readonly initial: RegisterVersionAccesses;
  /** Undefined for nil. An `unknown` value is replaced at the first read of an unwritten value. */
  initialValue: number | undefined | 'unknown';
  /** The row of the read that revealed an unknown initial value, or -1. */
  initialRead: number;
  /** The last transaction that accessed the register, and the version that it last read and wrote. */
  visitor: number;
  read: RegisterVersionAccesses | undefined;
  own: RegisterVersionAccesses | undefined;
  /** The other transactions whose writes that transaction has read since its own last write. */
  sources: ReadFromWriterList | undefined;
}

interface ReadFromWriterList {
  readonly writer: number;
  readonly next: ReadFromWriterList | undefined;
}

function createVersion(
  key: number,
  value: number,
  writer: number,
  isFinal: boolean,
): RegisterVersionAccesses {
  return { key, value, writer, readers: [], updaters: undefined, isFinal };
}

class RegisterDependencyBuilder {
  readonly #context: CheckContext;
  readonly #history: TransactionHistory;
  readonly #writes: WriteIndex;
  readonly #edges: DependencyEdges;
  readonly #registers: RegisterScanState[] = [];
  /** The written versions, in the order of `WriteIndex.rows`. */
  readonly #versions: RegisterVersionAccesses[] = [];
  /** The index in `#versions` for the row of each write. */
  readonly #versionAt: Int32Array;
  readonly #happened: Uint8Array;

  constructor(context: CheckContext, writes: WriteIndex, edges: DependencyEdges) {
    this.#context = context;
    this.#history = context.history;
    this.#writes = writes;
    this.#edges = edges;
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
        initial: createVersion(key, 0, INITIAL_VERSION_WRITER, true),
        initialValue: state === 'unknown' ? state : state?.[0],
        initialRead: -1,
        visitor: INITIAL_VERSION_WRITER,
        read: undefined,
        own: undefined,
        sources: undefined,
      });
    });
    yield* meter.forEach(this.#writes.rows.length, HEAVY_STEP_COST, (i) => this.#addVersion(i));
    yield* forEachOperation(history, meter, HEAVY_STEP_COST, (transaction, row) => {
      if (outcome[transaction] === COMMITTED) this.#visitOperation(transaction, row);
    });
    const groups: (readonly RegisterVersionAccesses[])[] = [];
    for (let key = 0; key < keys; key++) groups.push(yield* this.#addAntiDependencies(key));
    return {
      happened: this.#happened,
      groups,
      initialValueOf: (key) => this.#initialValueOf(key),
      collectVersions: () => this.#collectVersions(groups),
    };
  }

  *#collectVersions(groups: readonly (readonly Version[])[]): Task<readonly KeyVersions[]> {
    const keys: KeyVersions[] = [];
    for (const [key, group] of groups.entries()) {
      if (this.#context.meter.chargeSteps(HEAVY_STEP_COST * (1 + group.length))) yield;
      keys.push(extendKnownOrder([(this.#registers[key] as RegisterScanState).initial], group));
    }
    return keys;
  }

  #initialValueOf(key: number): number | undefined {
    const { initialValue } = this.#registers[key] as RegisterScanState;
    return initialValue === 'unknown' ? undefined : initialValue;
  }

  #addVersion(index: number): void {
    const { begin, owner, rows } = this.#writes;
    const row = rows[index] as number;
    const key = this.#history.key[row] as number;
    const writer = owner[row] as number;
    const isFinal = index + 1 === begin[key + 1] || owner[rows[index + 1] as number] !== writer;
    this.#versionAt[row] = index;
    this.#versions.push(
      createVersion(key, writtenOrLastReadValue(this.#history, row) as number, writer, isFinal),
    );
  }

  #versionWrittenAt(row: number): RegisterVersionAccesses {
    return this.#versions[this.#versionAt[row] as number] as RegisterVersionAccesses;
  }

  /** Adds the anti-dependencies of a key. Returns the writes whose order matters. */
  *#addAntiDependencies(key: number): Task<readonly RegisterVersionAccesses[]> {
    const { meter } = this.#context;
    const { begin } = this.#writes;
    const group: RegisterVersionAccesses[] = [];
    const writers: number[] = [];
    for (let i = begin[key] as number; i < (begin[key + 1] as number); i++) {
      if (meter.chargeSteps(HEAVY_STEP_COST)) yield;
      const version = this.#versions[i] as RegisterVersionAccesses;
      if (!version.isFinal || this.#happened[version.writer] === 0) continue;
      group.push(version);
      writers.push(version.writer);
    }
    const { initial } = this.#registers[key] as RegisterScanState;
    yield* this.#edges.addAntiDependencies(initial.readers, writers, meter);
    for (const { readers, updaters } of group) {
      if (meter.chargeSteps(2)) yield;
      // An updater is also a reader, but has no anti-dependency on itself.
      if (updaters && readers.length > 1)
        yield* this.#edges.addAntiDependencies(readers, updaters, meter);
    }
    if (meter.chargeSteps(HEAVY_STEP_COST)) yield;
    return group;
  }

  #visitOperation(transaction: number, row: number): void {
    const key = this.#history.key[row] as number;
    const register = this.#registers[key] as RegisterScanState;
    if (register.visitor !== transaction) {
      register.visitor = transaction;
      register.read = register.own = register.sources = undefined;
    }
    if (this.#history.version[row] === WRITE_VERSION_MARKER) {
      if (register.own === undefined && register.read !== undefined) {
        this.#recordReadModifyWrite(transaction, register.read);
      }
      for (; register.sources !== undefined; register.sources = register.sources.next) {
        this.#edges.add(register.sources.writer, transaction, WRITE_WRITE);
      }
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
      this.#recordRead(transaction, register, this.#versionWrittenAt(write));
      return;
    }
    if (register.initialValue === 'unknown') {
      register.initialValue = value;
      register.initialRead = row;
    }
    if (value === register.initialValue) this.#recordRead(transaction, register, register.initial);
    else this.#reportUnwrittenRead(transaction, row, register);
  }

  /** A value that is not yet written is not committed either, so this violates read committed. */
  #reportFutureRead(reader: number, seen: RegisterVersionAccesses): void {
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
      const read = `T1 read ${describeKey(history, initial.key)} as ${formatWrittenOrReadValue(history, row)}`;
      return isNil
        ? `${read}, but its initial value is ${this.#formatVersionValue(initial)}`
        : `${read}, which no transaction wrote`;
    });
  }

  #recordRead(reader: number, register: RegisterScanState, seen: RegisterVersionAccesses): void {
    const { own, read } = register;
    if (seen === (own ?? read)) return;
    const { writer } = seen;
    if (own !== undefined || read !== undefined) {
      const levels = own === undefined ? STABLE_READ_LEVELS : ['monotonic-atomic-view' as const];
      this.#reportAnomaly('internal', levels, [reader], () =>
        this.#describeInconsistentRead(register, seen),
      );
    }
    if (writer === reader) return;
    if (own === undefined) register.read = seen;
    if (seen.readers.at(-1) !== reader) seen.readers.push(reader);
    if (writer === INITIAL_VERSION_WRITER) return;
    const isAborted = this.#history.outcome[writer] === ABORTED;
    if (isAborted || !seen.isFinal) {
      const fate = isAborted ? 'T2 was aborted' : 'T2 then overwrote that value';
      this.#reportAnomaly(
        isAborted ? 'G1a' : 'G1b',
        ['read-committed'],
        [reader, writer],
        () => `T1 read ${this.#describeVersion(seen)}, which T2 had written, and ${fate}`,
      );
    }
    if (isAborted) return;
    this.#happened[writer] = 1;
    this.#edges.add(writer, reader, WRITE_READ);
    register.sources = { writer, next: register.sources };
  }

  /** Describes a read of `seen`, which differs from what the transaction last read or wrote. */
  #describeInconsistentRead(
    { own, read }: RegisterScanState,
    seen: RegisterVersionAccesses,
  ): string {
    const now = this.#describeVersion(seen);
    if (own !== undefined) return `T1 wrote ${this.#describeVersion(own)}, and then read ${now}`;
    return `T1 read ${this.#describeVersion(read as RegisterVersionAccesses)}, and then ${now}`;
  }

  /** Records a write after a read of the same key, and detects dirty and lost updates. */
  #recordReadModifyWrite(updater: number, seen: RegisterVersionAccesses): void {
    if (seen.writer !== INITIAL_VERSION_WRITER && this.#history.outcome[seen.writer] === ABORTED) {
      this.#reportAnomaly(
        'dirty-update',
        ['read-committed'],
        [updater, seen.writer],
        () =>
          `T1 read ${this.#describeVersion(seen)}, updated it and committed; T2 had written that value and was aborted`,
      );
    }
    const other = seen.updaters?.at(-1);
    (seen.updaters ??= []).push(updater);
    if (other === undefined) return;
    this.#reportAnomaly(
      'lost-update',
      CONSISTENT_READ_LEVELS,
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
  #describeVersion(version: RegisterVersionAccesses): string {
    return `${describeKey(this.#history, version.key)} as ${this.#formatVersionValue(version)}`;
  }

  #formatVersionValue(version: RegisterVersionAccesses): string {
    const value =
      version.writer === INITIAL_VERSION_WRITER ? this.#initialValueOf(version.key) : version.value;
    return value === undefined ? 'nil' : this.#history.nameOfValue(value);
  }
}
