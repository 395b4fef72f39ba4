import type { Json } from '../history/history.ts';
import { NO_KEY_OR_NODE, type Columns } from '../history/table.ts';

/** A count of elements, with the first few as examples. */
export interface SomeElements {
  readonly count: number;
  /** At most `EXAMPLE_ELEMENTS_MAX` distinct elements. */
  readonly first: readonly {
    /** The key of the collection that holds the element; null if the history has no keys. */
    readonly key: string | null;
    readonly element: Json;
  }[];
}

const EXAMPLE_ELEMENTS_MAX = 8;

/** Counts elements and keeps the first few as examples. */
export class ElementCounter {
  #count = 0;
  readonly #first: SomeElements['first'][number][] = [];

  /** @param columns - the operations of one key; `id` is a value id in these columns */
  add(columns: Columns, id: number, times: number = 1): void {
    if (times <= 0) return;
    this.#count += times;
    if (this.#first.length === EXAMPLE_ELEMENTS_MAX) return;
    const key = columns.key[0] ?? NO_KEY_OR_NODE;
    const name = key === NO_KEY_OR_NODE ? null : (columns.keys[key] ?? null);
    this.#first.push({ key: name, element: columns.values.value(id) });
  }

  get countAndExamples(): SomeElements {
    return { count: this.#count, first: this.#first };
  }
}
