import type { Operation } from '../../../checker/index.ts';
import type { Part } from './part.ts';
import type { Proved } from './prove.ts';

/** The operations on one key, kept until the key is decided. */
export class KeyHistory {
  readonly key: string | undefined;
  /**
   * Operations in the order of their invocations. Undefined for those that are under way or have
   * failed.
   */
  readonly #slots: (Operation | undefined)[] = [];
  readonly #refused: Operation[] = [];
  #underWay = 0;
  /** True when an operation ended since this was last set to false. */
  hasNews: boolean = false;
  /** When to judge this key again, unless it is finished before. */
  restsUntilNs: number = 0;
  /** A violation that was found before, with the operations that show it. */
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

  /** @returns the slot of the operation that begins */
  begin(): number {
    this.#underWay++;
    return this.#slots.push(undefined) - 1;
  }

  /**
   * @param operation - undefined when it certainly did not happen
   * @param refused - the failed operation, when it may help to explain a violation
   */
  end(slot: number, operation: Operation | undefined, refused?: Operation): void {
    if (refused !== undefined) this.#refused.push(refused);
    this.#underWay--;
    this.#slots[slot] = operation;
    this.hasNews = true;
  }

  /** Operations that failed although others may have seen their effect. */
  get refused(): readonly Operation[] {
    return this.#refused;
  }

  /**
   * @param underWay - by slot, how operations that have not ended count. Others that have not ended
   *   are left out.
   */
  operations(underWay?: ReadonlyMap<number, Operation>): readonly Operation[] {
    const all = this.#slots.map((operation, slot) => operation ?? underWay?.get(slot));
    return all.filter((operation) => operation !== undefined);
  }
}
