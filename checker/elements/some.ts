import type { Json } from '../history/history.ts';
import { ABSENT, type Columns } from '../history/table.ts';

/** Elements that have something in common: how many, and the first of them. */
export interface SomeElements {
  readonly count: number;
  /** At most `SHOWN_MAX`; one that counts several times is there once. */
  readonly first: readonly {
    /** Of the object that it belongs to; null where there are no keys. */
    readonly key: string | null;
    readonly element: Json;
  }[];
}

export const SHOWN_MAX = 8;

/** Counts elements, and keeps the first. */
export class ElementCount {
  #count = 0;
  readonly #first: SomeElements['first'][number][] = [];

  /** @param columns - of one object; `id` is one of their values */
  add(columns: Columns, id: number, times: number = 1): void {
    if (times <= 0) return;
    this.#count += times;
    if (this.#first.length === SHOWN_MAX) return;
    const key = columns.key[0] ?? ABSENT;
    const name = key === ABSENT ? null : (columns.keys[key] ?? null);
    this.#first.push({ key: name, element: columns.values.value(id) });
  }

  get found(): SomeElements {
    return { count: this.#count, first: this.#first };
  }
}
