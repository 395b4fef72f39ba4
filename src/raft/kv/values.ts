import { assertNever } from '../../lib/assert.ts';
import { estimateSize, type JsonResponseValue } from './datum.ts';
import { APPENDED_VALUE_LENGTH_MAX, TXN_RESPONSE_CHARS_MAX } from './limits.ts';
import {
  appliedResult,
  APPLIED_NULL_RESULT,
  conflictResult,
  NOT_APPLIED,
  type CommandResult,
} from './result.ts';
import { Table, STRING_ROW_CODEC } from './table.ts';
import type { TransactionCondition, Operation, Transaction } from './transaction.ts';
import type { NullableStringValue } from './value.ts';

/** Value storage: either the table or the write buffer of a transaction. */
interface ValueStorage {
  read(key: string): NullableStringValue;
  write(key: string, value: NullableStringValue): void;
}

export class StringValueTable implements ValueStorage {
  readonly table: Table<string> = new Table(STRING_ROW_CODEC);

  read(key: string): NullableStringValue {
    return this.table.get(key) ?? null;
  }

  write(key: string, value: NullableStringValue): void {
    if (value === null) this.table.delete(key);
    else this.table.set(key, value);
  }

  cas(key: string, from: NullableStringValue, to: NullableStringValue): CommandResult {
    if (this.read(key) !== from) return NOT_APPLIED;
    this.write(key, to);
    return APPLIED_NULL_RESULT;
  }

  applyTransaction({ compares, success, failure }: Transaction): CommandResult {
    const holds = compares.every((compare) => this.#conditionHolds(compare));
    const draft = new TransactionBuffer(this);
    const results: JsonResponseValue[] = [];
    let units = 0;
    for (const operation of holds ? success : failure) {
      const result = applyOperation(draft, operation);
      if (result.type === 'refused') return result;
      units += estimateSize(result.value);
      if (units > TXN_RESPONSE_CHARS_MAX)
        return conflictResult('the transaction would read too much');
      results.push(result.value);
    }
    draft.commit();
    return { type: 'done', applied: holds, value: results };
  }

  #conditionHolds({ key, is, value }: TransactionCondition): boolean {
    return (this.read(key) === value) === (is === '=');
  }
}

export function applyOperation(store: ValueStorage, operation: Operation): CommandResult {
  switch (operation.type) {
    case 'get':
      return appliedResult(store.read(operation.key));
    case 'put':
      store.write(operation.key, operation.value);
      return APPLIED_NULL_RESULT;
    case 'delete':
      store.write(operation.key, null);
      return APPLIED_NULL_RESULT;
    case 'incr':
      return incrementValue(store, operation.key, operation.by);
    case 'append':
      return appendToValue(store, operation.key, operation.value);
    default:
      return assertNever(operation);
  }
}

function incrementValue(store: ValueStorage, key: string, by: number): CommandResult {
  const text = store.read(key) ?? '0';
  const number = Number(text);
  // Only canonical integers are accepted: no spaces, no leading zeros, no -0.
  if (!Number.isSafeInteger(number) || String(number) !== text) {
    return conflictResult('the value is no integer');
  }
  const sum = number + by;
  if (!Number.isSafeInteger(sum)) return conflictResult('the sum is beyond 2^53');
  store.write(key, String(sum));
  return appliedResult(sum);
}

function appendToValue(store: ValueStorage, key: string, tail: string): CommandResult {
  const text = store.read(key) ?? '';
  const length = text.length + tail.length;
  if (length > APPENDED_VALUE_LENGTH_MAX) return conflictResult('the value would be too long');
  store.write(key, text + tail);
  return appliedResult(length);
}

/** Buffers the writes of a transaction on top of the stored values. */
class TransactionBuffer implements ValueStorage {
  readonly #base: ValueStorage;
  readonly #written = new Map<string, NullableStringValue>();

  constructor(below: ValueStorage) {
    this.#base = below;
  }

  read(key: string): NullableStringValue {
    const written = this.#written.get(key);
    return written === undefined ? this.#base.read(key) : written;
  }

  write(key: string, value: NullableStringValue): void {
    this.#written.set(key, value);
  }

  commit(): void {
    for (const [key, value] of this.#written) this.#base.write(key, value);
  }
}
