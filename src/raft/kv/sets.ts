import { SET_SIZE_LIMITS } from './limits.ts';
import { APPLIED_NULL_RESULT, conflictResult, NOT_APPLIED, type CommandResult } from './result.ts';
import { KEY_ONLY_ROW_CODEC, type RowCodec, rowKeyPrefix, Table } from './table.ts';

/** The size of a non-empty set. */
interface SetSize {
  readonly elements: number;
  readonly units: number;
}

const SET_SIZE_CODEC: RowCodec<SetSize> = {
  write: (writer, { elements, units }) => void writer.u53(elements).u53(units),
  read: (reader) => ({ elements: reader.u53(), units: reader.u53() }),
};

const EMPTY_SET_SIZE: SetSize = { elements: 0, units: 0 };

/** Sets with one row per element. An empty set has no rows. */
export class SetStore {
  readonly sizes: Table<SetSize> = new Table(SET_SIZE_CODEC);
  readonly elements: Table<true> = new Table(KEY_ONLY_ROW_CODEC);

  add(key: string, element: string): CommandResult {
    const row = rowKeyPrefix(key) + element;
    if (this.elements.get(row) !== undefined) return NOT_APPLIED;
    const { elements, units } = this.#sizeAfterChange(key, 1, element);
    if (elements > SET_SIZE_LIMITS.elements || units > SET_SIZE_LIMITS.units)
      return conflictResult('the set is full');
    this.sizes.set(key, { elements, units });
    this.elements.set(row, true);
    return APPLIED_NULL_RESULT;
  }

  remove(key: string, element: string): CommandResult {
    if (!this.elements.delete(rowKeyPrefix(key) + element)) return NOT_APPLIED;
    const size = this.#sizeAfterChange(key, -1, element);
    if (size.elements === 0) this.sizes.delete(key);
    else this.sizes.set(key, size);
    return APPLIED_NULL_RESULT;
  }

  /** Returns the elements in UTF-16 code unit order. */
  read(key: string): readonly string[] {
    const elements: string[] = [];
    const prefix = rowKeyPrefix(key);
    const rows = this.elements.cursor(prefix);
    while (rows.next() && rows.key.startsWith(prefix)) elements.push(rows.key.slice(prefix.length));
    return elements;
  }

  #sizeAfterChange(key: string, by: 1 | -1, element: string): SetSize {
    const { elements, units } = this.sizes.get(key) ?? EMPTY_SET_SIZE;
    return { elements: elements + by, units: units + by * (element.length + 1) };
  }
}
