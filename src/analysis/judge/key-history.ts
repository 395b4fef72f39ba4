import type { Operation } from '../../../checker/index.ts';
import type { Part } from './part.ts';
import type { Proved } from './prove.ts';

/** The operations on one key, buffered until the key has been checked. */
export class KeyHistory {
  readonly key: string | undefined;
  /** The operations in invocation order; undefined for pending and failed operations. */
  readonly #slots: (Operation | undefined)[] = [];
  readonly #refused: Operation[] = [];
  #underWay = 0;
  /** Whether an operation has completed since the key was last checked. */
  hasNews: boolean = false;
  /** The earliest time at which the unfinished key is checked again. */
  restsUntilNs: number = 0;
  /** A previously found violation, with the operations that prove it. */
  known: { readonly proved: Proved; readonly part: Part } | undefined;

  constructor(key: string | undefined) {
    this.key = key;
  }

  get underWay(): number {
    return this.#underWay;
  }

  get invocations(): number {
    return this.#slots.length;
  }

  /** Records an invocation and returns its slot. */
  begin(): number {
    this.#underWay++;
    return this.#slots.push(undefined) - 1;
  }

  /**
   * @param operation - undefined if the operation failed
   * @param refused - the failed operation, if it may help to explain a violation
   */
  end(slot: number, operation: Operation | undefined, refused?: Operation): void {
    if (refused !== undefined) this.#refused.push(refused);
    this.#underWay--;
    this.#slots[slot] = operation;
    this.hasNews = true;
  }

  /** The failed operations whose effect another operation might have observed. */
  get refused(): readonly Operation[] {
    return this.#refused;
  }

  /** @param underWay - stand-ins for pending operations, by slot; those without one are omitted */
  operations(underWay?: ReadonlyMap<number, Operation>): readonly Operation[] {
    const all = this.#slots.map((operation, slot) => operation ?? underWay?.get(slot));
    return all.filter((operation) => operation !== undefined);
  }
}
