import { canonicalJson } from '../history/json.ts';
import { NULL_VALUE_ID, type Values } from '../history/values.ts';
import { RANGE_MARK } from '../steps.ts';

/** The names of the micro-operations. A verb is an index into this list. */
export const MICRO_OP_NAMES: readonly string[] = ['r', 'append', 'w', 'read', 'write'];
export const MICRO_OP_R_INDEX = 0;
export const MICRO_OP_APPEND_INDEX = 1;
export const MICRO_OP_W_INDEX = 2;
const MICRO_OP_READ_INDEX = 3;
/** The verb of a read that has `RANGE_MARK`. It has no name of its own. */
export const MICRO_OP_RANGE_INDEX = 5;

/** The list length that marks an operation with a scalar value. */
export const SCALAR_LENGTH_MARKER = -1;

export function isRead(verb: number): boolean {
  return verb === MICRO_OP_R_INDEX || verb === MICRO_OP_READ_INDEX || verb === MICRO_OP_RANGE_INDEX;
}

/** A reusable buffer for the micro-operations of one event. Keys and values are value ids. */
export class MicroOpBuffer {
  /**
   * Four numbers per operation: the verb, the key, and either a value and SCALAR_LENGTH_MARKER, or
   * the offset and length of a list in `elements`.
   */
  readonly numbers: number[] = [];
  readonly elements: number[] = [];
  /** The number of entries in use in each of the two arrays. */
  used = 0;
  elementsUsed = 0;

  clear(): void {
    this.used = 0;
    this.elementsUsed = 0;
  }

  add(verb: number, key: number, value: number, length: number): void {
    const { numbers, used } = this;
    numbers[used] = verb;
    numbers[used + 1] = key;
    numbers[used + 2] = value;
    numbers[used + 3] = length;
    this.used = used + 4;
  }

  /** Makes the last operation, which is a read, part of a range read. */
  markRangeRead(): void {
    this.numbers[this.used - 4] = MICRO_OP_RANGE_INDEX;
  }

  /**
   * Replaces the contents with the operations in a value. Returns an error message if it is
   * malformed.
   *
   * @param hasRegisters - true if a list that a read returned is the single value of a register
   */
  decode(values: Values, id: number, hasRegisters: boolean): string | undefined {
    this.clear();
    const steps = values.elements(id);
    if (steps === undefined)
      return id === NULL_VALUE_ID ? undefined : 'a transaction has no list of operations';
    for (const step of steps) {
      const parts = values.elements(step);
      const name = values.value(parts?.[0] ?? step);
      const verb =
        typeof name === 'string' && parts !== undefined ? MICRO_OP_NAMES.indexOf(name) : -1;
      if (verb < 0 || parts === undefined) {
        return (
          `unknown operation ${canonicalJson(name).slice(0, 40)} in a transaction, expected ` +
          '"append", "w" or "r"'
        );
      }
      const key = parts[1];
      if (key === undefined) return 'an operation in a transaction has no key';
      const isInRange =
        parts.length === 4 && isRead(verb) && values.value(parts[3] as number) === RANGE_MARK;
      if (parts.length > 3 && !isInRange)
        return 'an operation has more than three elements, expected [function, key, value]';
      if (verb === MICRO_OP_APPEND_INDEX && parts.length < 3) return 'an append has no value';
      // `[:r x]` is short for `[:r x nil]`.
      const value = parts[2] ?? NULL_VALUE_ID;
      const list = isRead(verb) && !hasRegisters ? values.elements(value) : undefined;
      if (list === undefined) this.add(verb, key, value, SCALAR_LENGTH_MARKER);
      else {
        this.add(verb, key, this.elementsUsed, list.length);
        for (const element of list) this.elements[this.elementsUsed++] = element;
      }
      if (isInRange) this.markRangeRead();
    }
    return undefined;
  }

  /** Returns true if both buffers have the same operations, ignoring the results of reads. */
  hasSameRequest({ numbers, used }: MicroOpBuffer): boolean {
    if (used !== this.used) return false;
    for (let i = 0; i < used; i += 4) {
      const compared = isRead(numbers[i] as number) ? 2 : 3;
      for (let j = i; j < i + compared; j++) if (numbers[j] !== this.numbers[j]) return false;
    }
    return true;
  }
}
