import { assertNever } from '../../lib/assert.ts';
import { type ByteReader, type ByteWriter, DecodeError } from '../../lib/bytes.ts';
import {
  readInteger,
  readValue,
  type NullableStringValue,
  writeInteger,
  writeValue,
} from './value.ts';

/** A transaction condition on a key's value; null means absent. */
export interface TransactionCondition {
  readonly key: string;
  readonly is: '=' | '!=';
  readonly value: NullableStringValue;
}

/** An operation in a transaction. It sees the effects of the earlier operations. */
export type Operation =
  | { readonly type: 'get'; readonly key: string }
  | { readonly type: 'put'; readonly key: string; readonly value: string }
  | { readonly type: 'delete'; readonly key: string }
  | { readonly type: 'incr'; readonly key: string; readonly by: number }
  | { readonly type: 'append'; readonly key: string; readonly value: string };

/**
 * Runs `success` if all comparisons hold and `failure` otherwise; `applied` reports which. The
 * branch is atomic and has no effect if an operation is rejected. The result lists each operation's
 * result.
 */
export interface Transaction {
  readonly type: 'txn';
  readonly compares: readonly TransactionCondition[];
  readonly success: readonly Operation[];
  readonly failure: readonly Operation[];
}

const COMPARISON_OPERATORS = ['=', '!='] as const satisfies readonly TransactionCondition['is'][];
const OPERATION_TYPES = [
  'get',
  'put',
  'delete',
  'incr',
  'append',
] as const satisfies readonly Operation['type'][];

/** The caller writes the command type. */
export function writeTransaction(
  writer: ByteWriter,
  { compares, success, failure }: Transaction,
): void {
  writer.u32(compares.length);
  for (const { key, is, value } of compares) {
    writeValue(writer.text(key).u8(COMPARISON_OPERATORS.indexOf(is)), value);
  }
  writeOperations(writer, success);
  writeOperations(writer, failure);
}

export function readTransaction(reader: ByteReader): Transaction {
  const compares: TransactionCondition[] = [];
  for (let left = reader.u32(); left > 0; left--) {
    const key = reader.text();
    const is = COMPARISON_OPERATORS[reader.u8()];
    if (is === undefined) throw new DecodeError('unknown comparison operator');
    compares.push({ key, is, value: readValue(reader) });
  }
  const success = readOperations(reader);
  return { type: 'txn', compares, success, failure: readOperations(reader) };
}

function writeOperations(writer: ByteWriter, operations: readonly Operation[]): void {
  writer.u32(operations.length);
  for (const operation of operations) {
    writer.u8(OPERATION_TYPES.indexOf(operation.type)).text(operation.key);
    switch (operation.type) {
      case 'get':
      case 'delete':
        break;
      case 'put':
      case 'append':
        writer.text(operation.value);
        break;
      case 'incr':
        writeInteger(writer, operation.by);
        break;
      default:
        assertNever(operation);
    }
  }
}

function readOperations(reader: ByteReader): Operation[] {
  const operations: Operation[] = [];
  for (let left = reader.u32(); left > 0; left--) operations.push(readOperation(reader));
  return operations;
}

function readOperation(reader: ByteReader): Operation {
  const type = OPERATION_TYPES[reader.u8()];
  if (type === undefined) throw new DecodeError('unknown transaction operation');
  const key = reader.text();
  switch (type) {
    case 'get':
    case 'delete':
      return { type, key };
    case 'put':
    case 'append':
      return { type, key, value: reader.text() };
    case 'incr':
      return { type, key, by: readInteger(reader) };
    default:
      return assertNever(type);
  }
}
