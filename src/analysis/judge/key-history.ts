import { type Operation, Table } from '../../../checker/index.ts';
import type { KeyPartition } from './key-partition.ts';
import type { VerifiedKeyVerdict } from './prove.ts';

/** The operations on one key, buffered until the key has been checked. */
export class KeyHistory {
  readonly key: string | undefined;
  /** The operations in invocation order; undefined for pending and failed operations. */
  readonly #slots: (Operation | undefined)[] = [];
  readonly #refused: Operation[] = [];
  #pending = 0;
  /** Whether an operation has completed since the key was last checked. */
  hasNewCompletions: boolean = false;
  /** The earliest time at which the unfinished key is checked again. */
  nextCheckNs: number = 0;
  /** A previously found violation, with the operations that prove it. */
  known: { readonly proved: VerifiedKeyVerdict; readonly part: KeyPartition } | undefined;

  constructor(key: string | undefined) {
    this.key = key;
  }

  get pending(): number {
    return this.#pending;
  }

  get invocationCount(): number {
    return this.#slots.length;
  }

  /** Records an invocation and returns its slot. */
  recordInvocation(): number {
    this.#pending++;
    return this.#slots.push(undefined) - 1;
  }

  /**
   * @param operation - undefined if the operation failed
   * @param refused - the failed operation, if it may help to explain a violation
   */
  recordCompletion(slot: number, operation: Operation | undefined, refused?: Operation): void {
    if (refused !== undefined) this.#refused.push(refused);
    this.#pending--;
    this.#slots[slot] = operation;
    this.hasNewCompletions = true;
  }

  /** @param pending - stand-ins for pending operations, by slot; those without one are omitted */
  toPartition(pending?: ReadonlyMap<number, Operation>): KeyPartition {
    const all = this.#slots.map((operation, slot) => operation ?? pending?.get(slot));
    const operations = all.filter((operation) => operation !== undefined);
    return {
      key: operations[0]?.key,
      operations: operations.length,
      firstId: operations[0]?.id ?? 0,
      firstTime: operations[0]?.invokeTime ?? 0,
      table: () => Table.of(operations, this.#refused),
      completions: () => operations.filter((each) => each.outcome === 'ok').length,
    };
  }
}
