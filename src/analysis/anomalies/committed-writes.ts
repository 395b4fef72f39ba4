import type { IsolationLevel, Json, Operation } from '../../../checker/index.ts';
import { asArrayOrEmpty, canonicalJson, impliesLevel } from '../../../checker/internal.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';

/** A transaction that has not committed has `applied: false` or the outcome `info`. */
export type Transaction = Pick<
  Operation,
  'id' | 'key' | 'input' | 'output' | 'outcome' | 'applied' | 'invoke' | 'return' | 'node'
>;

export interface StepWrite extends Pick<Transaction, 'id' | 'invoke' | 'return' | 'node'> {
  /** Canonical JSON. A delete writes null. */
  readonly value: string;
  readonly isCommitted: boolean;
}

export interface MissedCommit {
  /** The key in the steps of the transactions. */
  readonly name: string;
  readonly write: StepWrite;
}

export interface TransactionStep {
  readonly type: Json;
  readonly name: string;
  readonly value: Json;
}

export function parseSteps(steps: Json): readonly TransactionStep[] {
  return asArrayOrEmpty(steps).map((step) => {
    const [type = null, name = null, value = null] = asArrayOrEmpty(step);
    return { type, name: typeof name === 'string' ? name : canonicalJson(name), value };
  });
}

/** The condition of a committed transaction counts as a read. */
export function isReadStep({ type }: TransactionStep): boolean {
  return type === 'r' || type === 'read' || type === 'if';
}

/** Returns the keys that the harness reads at the end: a key group, or else the keys in the steps. */
export function listFinalKeys({ key, input }: Pick<Transaction, 'key' | 'input'>): string[] {
  return key === undefined ? [...new Set(parseSteps(input).map(({ name }) => name))] : [key];
}

/**
 * Whether a write replaces every write that ended before it began. The lower levels need no
 * coordination, so a logical clock may order the writes of different nodes.
 */
export function ordersWritesOfAllNodes(level: IsolationLevel): boolean {
  return impliesLevel(level, 'snapshot-isolation') || impliesLevel(level, 'repeatable-read');
}

/**
 * The writes of transactions, by the keys of `listFinalKeys`. The harness uses it to decide which final
 * reads to repeat, and the check to decide whether these reads prove a loss.
 */
export class CommittedWrites {
  readonly #writes = new Map<string, Map<string, StepWrite[]>>();
  /** The keys with a write of unknown outcome. */
  readonly #keysInDoubt = new Set<string>();
  readonly #ordersAllNodes: boolean;
  #hasLists = false;

  constructor(level: IsolationLevel) {
    this.#ordersAllNodes = ordersWritesOfAllNodes(level);
  }

  record(transaction: Transaction): void {
    const { id, key, input, outcome, applied, invoke, return: end, node } = transaction;
    const isCommitted = outcome === 'ok' && applied;
    for (const step of parseSteps(input)) {
      if (isReadStep(step)) continue;
      this.#hasLists ||= step.type === 'append';
      const write = {
        id,
        invoke,
        return: end,
        node,
        isCommitted,
        value: canonicalJson(step.value),
      };
      if (end === Infinity) this.#keysInDoubt.add(key ?? step.name);
      const byName = getOrCreate(this.#writes, key ?? step.name, () => new Map());
      getOrCreate(byName, step.name, (): StepWrite[] => []).push(write);
    }
  }

  /** Counts a write of unknown outcome as committed from now on, if this transaction has read it. */
  confirmObserved({ key, output, return: end }: Transaction): void {
    if (this.#keysInDoubt.size === 0) return;
    for (const { name, value } of parseSteps(output).filter(isReadStep)) {
      if (!this.#keysInDoubt.has(key ?? name)) continue;
      const all = this.#writes.get(key ?? name)?.get(name) ?? [];
      const seen = this.#toValueSet([value]);
      for (const [i, write] of all.entries()) {
        if (write.return === Infinity && write.value !== 'null' && seen.has(write.value))
          all[i] = { ...write, isCommitted: true, return: end };
      }
    }
  }

  deleteKey(key: string): void {
    this.#keysInDoubt.delete(key);
    this.#writes.delete(key);
  }

  countWrites(key: string): number {
    return [...(this.#writes.get(key)?.values() ?? [])].reduce((sum, all) => sum + all.length, 0);
  }

  /** Returns a write that committed before these successful reads of the key, and that none of them reflects. */
  findMissedByAll(key: string, reads: readonly Transaction[]): MissedCommit | undefined {
    const beganAt = reads.reduce((min, { invoke }) => Math.min(min, invoke), Infinity);
    const steps = reads.flatMap(({ output }) => parseSteps(output)).filter(isReadStep);
    for (const [name, all] of this.#writes.get(key) ?? []) {
      const values = steps.filter((step) => step.name === name).map(({ value }) => value);
      if (values.length === 0) continue;
      const due = all.filter((write) => write.isCommitted && write.return < beganAt);
      const seen = this.#toValueSet(values);
      const write = this.#hasLists
        ? due.find(({ value }) => !seen.has(value))
        : this.#findOverwrite(all, due, seen);
      if (write !== undefined) return { name, write };
    }
    return undefined;
  }

  #toValueSet(results: readonly Json[]): ReadonlySet<string> {
    const values = this.#hasLists ? results.flatMap((list) => asArrayOrEmpty(list)) : results;
    return new Set(values.map((value) => canonicalJson(value)));
  }

  /** Returns a later write, if each possible source of the values has one. */
  #findOverwrite(
    all: readonly StepWrite[],
    due: readonly StepWrite[],
    seen: ReadonlySet<string>,
  ): StepWrite | undefined {
    const sources = all.filter(({ value }) => seen.has(value));
    const known = new Set(['null', ...sources.map(({ value }) => value)]);
    // A value that nobody wrote is another violation.
    if (!seen.isSubsetOf(known)) return undefined;
    const follows = (write: StepWrite, source: StepWrite): boolean =>
      write.invoke > source.return && (this.#ordersAllNodes || write.node === source.node);
    // The newest source is the most likely to have no successor.
    const [newest, ...older] = sources.toSorted((a, b) => b.invoke - a.invoke);
    const missed = due.find((write) => newest === undefined || follows(write, newest));
    const isOverwritten = (source: StepWrite) => due.some((write) => follows(write, source));
    return missed !== undefined && older.every(isOverwritten) ? missed : undefined;
  }
}
