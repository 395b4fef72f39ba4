import { type ByteReader, type ByteWriter, DecodeError } from '../../lib/bytes.ts';
import { SortedTree } from './sorted-tree.ts';

export interface RowCodec<V> {
  readonly write: (writer: ByteWriter, value: V) => void;
  readonly read: (reader: ByteReader) => V;
}

/** The rows of a table as they were when it was frozen. */
export interface FrozenRowEncoder {
  /** Writes the next row, prefixed with its table number. Returns false at the end. */
  write(writer: ByteWriter, kind: number): boolean;
}

/** The view of a table that the state encoding needs, independent of the value type. */
export interface FreezableTable {
  freezeRows(): FrozenRowEncoder;
  /** Restores the next row. Throws a DecodeError unless keys are ascending. */
  restoreRow(reader: ByteReader): void;
}

export class Table<V> extends SortedTree<V> implements FreezableTable {
  readonly #codec: RowCodec<V>;
  #lastRestored: string | undefined;

  constructor(codec: RowCodec<V>) {
    super();
    this.#codec = codec;
  }

  freezeRows(): FrozenRowEncoder {
    const cursor = this.createSnapshotCursor();
    const codec = this.#codec;
    return {
      write(writer, kind) {
        if (!cursor.next()) return false;
        codec.write(writer.u8(kind).text(cursor.key), cursor.value);
        return true;
      },
    };
  }

  restoreRow(reader: ByteReader): void {
    const key = reader.text();
    if (this.#lastRestored !== undefined && key <= this.#lastRestored) {
      throw new DecodeError('state rows are out of order');
    }
    this.#lastRestored = key;
    this.set(key, this.#codec.read(reader));
  }
}

export const STRING_ROW_CODEC: RowCodec<string> = {
  write: (writer, value) => void writer.text(value),
  read: (reader) => reader.text(),
};

export const KEY_ONLY_ROW_CODEC: RowCodec<true> = { write() {}, read: () => true };

/** Encodes a number for use in a key, so that string order equals numeric order. */
export function encodeSortableNumber(value: number): string {
  return value.toString(36).padStart(11, '0');
}

/** Returns the row key prefix of one object. The length prevents collisions between objects. */
export function rowKeyPrefix(key: string): string {
  return `${key.length}:${key}`;
}
