import type { Anomalies } from '../anomaly.ts';
import { type Edges, WRITE_READ } from '../edges.ts';
import { ABORTED, APPEND, COMMITTED, type TransactionHistory, valueAt } from '../history.ts';
import type { Level } from '../levels.ts';
import type { TransactionError } from '../reader.ts';
import type { Write } from '../search/problem.ts';

/** What reads of registers show. */
export interface Observed {
  /** 1 for transactions that happened: they were committed, or somebody saw what they wrote. */
  readonly happened: Uint8Array;
  /** By key, the last write of each transaction that happened. */
  readonly groups: readonly (readonly Write[])[];
}

/**
 * Adds the dependencies that hold in every order of writes, and the anomalies that are no cycles.
 * Two things are certain about that order: nil comes first, and a transaction writes after what it
 * has read.
 *
 * @returns an error when a value was written twice to a key
 */
export function addDependencies(
  history: TransactionHistory,
  edges: Edges,
  anomalies: Anomalies,
): Observed | TransactionError {
  return new Dependencies(history, edges, anomalies).run();
}

/** The writer of a register's first version, nil. */
const NOBODY = -1;
const SNAPSHOTS_AND_UP: readonly Level[] = ['snapshot-isolation', 'repeatable-read'];

interface Version extends Write {
  readonly readers: number[];
  /** Those of the readers that then wrote the key. */
  updaters: number[] | undefined;
  /** False when its writer wrote the key again. */
  isFinal: boolean;
}

interface Register {
  readonly nil: Version;
  readonly written: Map<number, Version>;
  /** The last transaction that was looked at here, and the version that it last read and wrote. */
  visitor: number;
  read: Version | undefined;
  own: Version | undefined;
}

function versionOf(key: number, value: number, writer: number): Version {
  return { key, value, writer, readers: [], updaters: undefined, isFinal: true };
}

class Dependencies {
  readonly #history: TransactionHistory;
  readonly #edges: Edges;
  readonly #anomalies: Anomalies;
  readonly #registers: readonly Register[];
  readonly #happened: Uint8Array;

  constructor(history: TransactionHistory, edges: Edges, anomalies: Anomalies) {
    this.#history = history;
    this.#edges = edges;
    this.#anomalies = anomalies;
    this.#happened = new Uint8Array(history.size);
    this.#registers = Array.from({ length: history.keys }, (_, key) => ({
      nil: versionOf(key, 0, NOBODY),
      written: new Map(),
      visitor: NOBODY,
      read: undefined,
      own: undefined,
    }));
  }

  run(): Observed | TransactionError {
    const { size, outcome } = this.#history;
    for (let i = 0; i < size; i++) {
      const error = this.#collectWrites(i);
      if (error !== undefined) return error;
    }
    for (let i = 0; i < size; i++) if (outcome[i] === COMMITTED) this.#lookInside(i);
    const happened = this.#happened;
    const groups = this.#registers.map(({ nil, written }) => {
      const writes = [...written.values()].filter(
        (its) => its.isFinal && happened[its.writer] === 1,
      );
      this.#edges.addMissed(
        nil.readers,
        writes.map(({ writer }) => writer),
      );
      for (const { readers, updaters } of writes)
        if (updaters) this.#edges.addMissed(readers, updaters);
      return writes;
    });
    return { happened, groups };
  }

  #collectWrites(writer: number): TransactionError | undefined {
    const { begin, end, key, line, version, nameOfKey, nameOfValue } = this.#history;
    for (let row = begin[writer] as number; row < (end[writer] as number); row++) {
      if (version[row] !== APPEND) continue;
      const its = versionOf(key[row] as number, valueAt(this.#history, row) as number, writer);
      const register = this.#registers[its.key] as Register;
      const other = register.written.get(its.value);
      if (other !== undefined) {
        const message =
          `${nameOfValue(its.value)} is written to ${nameOfKey(its.key)} again, as in line ${line[other.writer]}: ` +
          'each value may be written to a key only once, or nobody knows which write a read saw';
        return { line: line[writer] as number, message };
      }
      if (register.own?.writer === writer) register.own.isFinal = false;
      register.own = its;
      register.written.set(its.value, its);
    }
    return undefined;
  }

  #lookInside(transaction: number): void {
    const { begin, end, key, version, nameOfKey, nameOfValue } = this.#history;
    this.#happened[transaction] = 1;
    for (let row = begin[transaction] as number; row < (end[transaction] as number); row++) {
      const register = this.#registers[key[row] as number] as Register;
      if (register.visitor !== transaction) {
        register.visitor = transaction;
        register.read = register.own = undefined;
      }
      const value = valueAt(this.#history, row);
      const its = value === undefined ? register.nil : register.written.get(value);
      if (its === undefined) {
        const read = `${nameOfKey(register.nil.key)} as ${nameOfValue(value ?? 0)}`;
        this.#tell(
          'unwritten-element',
          ['read-uncommitted'],
          [transaction],
          `T1 read ${read}, which nobody had written`,
        );
      } else if (version[row] === APPEND) {
        if (register.own === undefined && register.read !== undefined)
          this.#update(transaction, register.read);
        register.own = its;
      } else this.#read(transaction, register, its);
    }
  }

  #read(reader: number, register: Register, seen: Version): void {
    const { own, read } = register;
    if (seen === (own ?? read)) return;
    const { writer } = seen;
    const contradiction = this.#contradiction(register, seen);
    if (contradiction !== undefined)
      this.#tell('internal', SNAPSHOTS_AND_UP, [reader], contradiction);
    if (writer === reader) return;
    if (own === undefined) {
      register.read = seen;
      if (seen.readers.at(-1) !== reader) seen.readers.push(reader);
    }
    if (writer === NOBODY) return;
    const isAborted = this.#history.outcome[writer] === ABORTED;
    if (isAborted || !seen.isFinal) {
      const fate = isAborted ? 'T2 was aborted' : 'T2 overwrote that before it committed';
      const sentence = `T1 read ${this.#told(seen)}, which T2 had written, and ${fate}`;
      this.#tell(isAborted ? 'G1a' : 'G1b', ['read-committed'], [reader, writer], sentence);
    }
    if (isAborted) return;
    this.#happened[writer] = 1;
    this.#edges.add(writer, reader, WRITE_READ);
  }

  /** @param seen - differs from what the transaction last read or wrote here */
  #contradiction({ own, read, visitor }: Register, seen: Version): string | undefined {
    if (own !== undefined) return `T1 wrote ${this.#told(own)}, and then read ${this.#told(seen)}`;
    if (seen.writer === visitor) return `T1 read ${this.#told(seen)} before it wrote that`;
    if (read !== undefined) return `T1 read ${this.#told(read)}, and then ${this.#told(seen)}`;
    return undefined;
  }

  /** A transaction that has read a version writes its key. */
  #update(updater: number, seen: Version): void {
    if (seen.writer !== NOBODY && this.#history.outcome[seen.writer] === ABORTED) {
      const sentence = `T1 read ${this.#told(seen)}, updated it and committed; T2 had written that value and was aborted`;
      this.#tell('dirty-update', ['read-committed'], [updater, seen.writer], sentence);
    }
    const other = seen.updaters?.at(-1);
    (seen.updaters ??= []).push(updater);
    if (other === undefined) return;
    const sentence = `T1 and T2 read ${this.#told(seen)}, and both wrote to it: one did not see the other`;
    this.#tell('lost-update', SNAPSHOTS_AND_UP, [other, updater], sentence);
  }

  #tell(
    name: string,
    refutes: readonly Level[],
    transactions: readonly number[],
    sentence: string,
  ): void {
    this.#anomalies.add(name, () => ({ refutes, transactions, sentences: [sentence] }));
  }

  /** Such as "x as 5". */
  #told({ key, value, writer }: Version): string {
    const { nameOfKey, nameOfValue } = this.#history;
    return `${nameOfKey(key)} as ${writer === NOBODY ? 'nil' : nameOfValue(value)}`;
  }
}
