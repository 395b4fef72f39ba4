import { Cursor, REJECTED, type Json, type Model, type Table } from '../../../checker/index.ts';

/** The sentinel for a missing value, version or row. */
export const MISSING_INDEX = -1;

/** The kind of a read whose outcome is unknown. Such a read constrains nothing. */
export const IGNORED_READ_KIND = 0;
/** A completed read. A delete that found the key absent counts as a read of `null`. */
export const READ_KIND = 1;
/** The kind of a mutation, whether completed or indeterminate. */
export const WRITE_KIND = 2;
/** A compare-and-set that was not applied: it found a value other than the expected one. */
export const CAS_MISMATCH_KIND = 3;

/** The operations on one register, with values numbered from 0. */
export interface EncodedRegisterOperations {
  readonly table: Table;
  /** Per row: `IGNORED_READ_KIND`, `READ_KIND`, `WRITE_KIND` or `CAS_MISMATCH_KIND`. */
  readonly kind: Uint8Array;
  /** Per row: the value that a read returned or a compare-and-set expected; otherwise NONE. */
  readonly expected: Int32Array;
  /** Per row: the value that a mutation writes; NONE if that depends on the state. */
  readonly written: Int32Array;
  /** The initial value; NONE if it is unknown. */
  readonly initial: number;
  /** The number of distinct values in `expected`, `written` and `initial`. */
  readonly valueCount: number;
  /** Per value: its id in the table's `values`. */
  readonly valueIds: readonly number[];
  /** True if `expected` and `written` do not describe every operation, as with appends. */
  readonly dependsOnState: boolean;
  /**
   * Applies an operation through the model. Values that no operation names get numbers from
   * `valueCount` upwards.
   *
   * @returns the next value, or NONE if the model rejects the operation
   */
  readonly step: (value: number, row: number) => number;
}

/** @param initial - undefined if the initial value is unknown */
export function encodeRegisterOperations(
  table: Table,
  model: Model,
  initial: Json | undefined,
): EncodedRegisterOperations {
  const { size, columns } = table;
  const cursor = new Cursor(columns);
  const numbers = new Map<number, number>();
  const valueIds: number[] = [];
  const numberOf = (value: Json | undefined): number => {
    if (value === undefined) return MISSING_INDEX;
    const id = columns.values.id(value);
    const known = numbers.get(id);
    if (known !== undefined) return known;
    numbers.set(id, valueIds.length);
    return valueIds.push(id) - 1;
  };
  const kind = new Uint8Array(size);
  const expected = new Int32Array(size).fill(MISSING_INDEX);
  const written = new Int32Array(size).fill(MISSING_INDEX);
  /** These rows cannot be described by an expected and a written value. */
  const open: number[] = [];
  for (let row = 0; row < size; row++) {
    const effect = model.overwrite?.(cursor.at(row));
    const isReadOnly =
      effect === undefined ? model.isReadOnly(cursor) : effect.produces === undefined;
    if (isReadOnly && !table.isCompleted(row)) continue;
    kind[row] = isReadOnly ? READ_KIND : WRITE_KIND;
    if (effect === undefined) {
      open.push(row);
    } else if (effect.forbids === undefined) {
      expected[row] = numberOf(effect.requires);
      written[row] = numberOf(effect.produces);
    } else {
      kind[row] = CAS_MISMATCH_KIND;
      expected[row] = numberOf(effect.forbids);
    }
  }
  const initialValue = numberOf(initial);
  const step = (value: number, row: number): Json | typeof REJECTED =>
    model.step(columns.values.value(valueIds[value] as number), cursor.at(row));
  // A get of "" accepts both null and "". It is an ordinary read if only one of them can occur.
  const onlyAccepted = (row: number): number => {
    numberOf(null);
    const accepted = [...valueIds.keys()].filter((value) => step(value, row) !== REJECTED);
    return accepted.length === 1 ? (accepted[0] as number) : MISSING_INDEX;
  };
  const byOutput = new Map<number, number>();
  if (open.every((row) => kind[row] === READ_KIND)) {
    for (const row of open) {
      const output = columns.output[row] as number;
      expected[row] = byOutput.get(output) ?? onlyAccepted(row);
      byOutput.set(output, expected[row]);
    }
  }
  return {
    table,
    kind,
    expected,
    written,
    initial: initialValue,
    valueCount: valueIds.length,
    valueIds,
    dependsOnState: open.some((row) => expected[row] === MISSING_INDEX),
    step(value, row) {
      const next = step(value, row);
      return next === REJECTED ? MISSING_INDEX : numberOf(next);
    },
  };
}
