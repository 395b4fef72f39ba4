import type { Json, Model, Operation } from '../../../checker/index.ts';
import { asArrayOrEmpty, canonicalJson } from '../../../checker/internal.ts';
import { isRead } from './relaxation.ts';

/** A part of a key's state that one mutation can write: a value, an element, a chunk or a cell. */
type ValuePart = string | number | boolean;

/**
 * Records when reads first returned each value of one key. Such a read proves that a write without
 * a response took effect, so the final reads must show that write like an acknowledged one.
 */
export class ObservedValues {
  readonly #model: Model;
  readonly #firstSeen = new Map<ValuePart, number>();

  constructor(model: Model) {
    this.#model = model;
  }

  /** @param completedAt - in the unit of the `invoke` and `return` of the mutations */
  recordRead(f: string, output: Json, completedAt: number): void {
    if (f === 'watch') return;
    for (const part of this.#partsOfState(output)) {
      if (completedAt < (this.#firstSeen.get(part) ?? Infinity))
        this.#firstSeen.set(part, completedAt);
    }
  }

  forgetBefore(position: number): void {
    for (const [part, seenAt] of this.#firstSeen)
      if (seenAt < position) this.#firstSeen.delete(part);
  }

  /** Whether the key is a counter, and a read has returned more increments than `output` has. */
  exceedsCounterValue(output: Json): boolean {
    if (this.#model.name !== 'counter') return false;
    return this.#firstSeen.keys().some((sum) => Math.abs(Number(sum)) > Math.abs(Number(output)));
  }

  /**
   * Completes each indeterminate mutation at the first read of a value that only it wrote. In a
   * register, such a read also orders a write with a late acknowledgment before the next writes.
   */
  confirmWrites(mutations: readonly Operation[]): readonly Operation[] {
    const isSettled = ({ outcome }: Operation): boolean =>
      outcome === 'ok' && !isRegisterModel(this.#model);
    if (mutations.every(isSettled)) return mutations;
    const writes = Map.groupBy(
      mutations.flatMap((each) => this.#partsWrittenBy(each)),
      (part) => part,
    );
    return mutations.map((mutation) => {
      if (isSettled(mutation)) return mutation;
      const seenAt = this.#partsWrittenBy(mutation)
        .filter((part) => writes.get(part)?.length === 1)
        .reduce<number>(
          (min, part) => Math.min(min, this.#firstSeen.get(part) ?? Infinity),
          Infinity,
        );
      if (seenAt >= mutation.return || seenAt < mutation.invoke) return mutation;
      // The results of the reads in a transaction remain unknown.
      const input =
        mutation.f === 'txn' ? stepsOf(mutation.input, 'if', 'write', 'delete') : mutation.input;
      return { ...mutation, input, output: input, outcome: 'ok', return: seenAt };
    });
  }

  #partsOfState(state: Json): readonly ValuePart[] {
    const { name } = this.#model;
    if (name === 'txn-kv') return cellsOf(state, 'read');
    if (name === 'kv' && typeof state === 'string') return state.match(/\S+\s*/g) ?? [];
    return toParts(
      this.#model.overwrite === undefined && Array.isArray(state) ? asArrayOrEmpty(state) : [state],
    );
  }

  #partsWrittenBy(mutation: Operation): readonly ValuePart[] {
    const { f, input } = mutation;
    if (f === 'txn') return cellsOf(input, 'write');
    if (this.#model.name === 'counter') return [];
    if (f === 'add' || f === 'append') return toParts([input]);
    return this.#partsOfState(this.#model.overwrite?.(mutation)?.produces ?? null);
  }
}

/** Returns the mutations of a key's history, with those completed that a read has observed. */
export function confirmObservedWrites(
  operations: readonly Operation[],
  model: Model,
): readonly Operation[] {
  const observed = new ObservedValues(model);
  for (const read of operations.filter(isRead))
    observed.recordRead(read.f, read.output, read.return);
  return observed.confirmWrites(operations.filter((each) => !isRead(each)));
}

export function isRegisterModel({ name }: Model): boolean {
  return name === 'register' || name === 'cas-register';
}

/** An absent key identifies no write. */
function toParts(values: readonly Json[]): readonly ValuePart[] {
  return values
    .filter((value) => value !== null)
    .map((value) => (typeof value === 'object' ? canonicalJson(value) : value));
}

function stepsOf(steps: Json, ...kinds: readonly Json[]): readonly Json[] {
  return asArrayOrEmpty(steps).filter((step) => kinds.includes(asArrayOrEmpty(step)[0] ?? null));
}

function cellsOf(steps: Json, kind: string): readonly ValuePart[] {
  return toParts(stepsOf(steps, kind).map((step) => asArrayOrEmpty(step).slice(1)));
}
