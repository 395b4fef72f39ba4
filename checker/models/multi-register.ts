import { cellInitialStates, type TransactionKeyAccess } from '../initial-state/cells.ts';
import type { Json, Operation } from '../history/history.ts';
import { canonicalJson, isArray, asArrayOrEmpty, sameJson } from '../history/json.ts';
import { describeCells, readCell, writeCell } from './cells.ts';
import { REJECTED, type Model } from './model.ts';
import {
  rejectUnappliedOperation,
  formatKeySuffix,
  formatTruncatedValue,
  showState,
  buildModelValidation,
} from './register.ts';
import { describeCall } from './describe.ts';
import { exampleOperation } from './example-operation.ts';

/** One read or write within a transaction. */
export interface MicroOperation {
  readonly isWrite: boolean;
  readonly key: Json;
  readonly value: Json;
}

/**
 * Several registers that are accessed by atomic transactions: `txn` takes a list of
 * `["read", key, null]` and `["write", key, value]` (or `"r"`, `"w"`), and its completion fills in
 * the reads. Registers start absent, which a read may return as null or 0, since recorders use
 * both. Null is never written. Only the writes of a crashed transaction count.
 *
 * The state is a list of [key, value], sorted by key.
 */
export const multiRegister: Model = createMultiRegister(true);

/** `multiRegister` for a history which shows that an absent register reads as null, never as 0. */
export const strictMultiRegister: Model = createMultiRegister(false);

function createMultiRegister(isZeroAbsent: boolean): Model {
  /** Whether a read may return `value` if the register holds `found` (null if absent). */
  const fits = (found: Json, value: Json): boolean =>
    sameJson(found, value) || (isZeroAbsent && found === null && value === 0);
  return {
    ...buildModelValidation('multi-register', { txn: validateTransaction }),
    about: 'several registers, read and written by transactions',
    words: [
      exampleOperation(
        'txn',
        [
          ['write', 'x', 3],
          ['read', 'y', null],
        ],
        [
          ['write', 'x', 3],
          ['read', 'y', 4],
        ],
        'the steps run atomically and in order; each step names its key',
      ),
    ],
    initial: [],
    begins: cellInitialStates((operation) => extractKeyAccesses(operation, isZeroAbsent), false),
    step(state, operation) {
      const isCertain = operation.outcome === 'ok';
      let registers = asArrayOrEmpty(state);
      for (const { isWrite, key, value } of parseMicroOperations(operation)) {
        if (isWrite) registers = writeCell(registers, key, value);
        else if (isCertain && !fits(readCell(registers, key), value)) return REJECTED;
      }
      return registers;
    },
    isReadOnly: (operation) => parseMicroOperations(operation).every(({ isWrite }) => !isWrite),
    effectKey(operation) {
      const micros = parseMicroOperations(operation).filter(
        ({ isWrite }) => isWrite || operation.outcome === 'ok',
      );
      return canonicalJson(micros.map(({ isWrite, key, value }) => [isWrite, key, value]));
    },
    describe(operation) {
      if (operation.outcome === 'info') return describeCall(operation);
      return `txn${formatKeySuffix(operation)} ${formatTruncatedValue(operation.output)}`;
    },
    describeState: describeCells,
    explainRejection(state, operation) {
      let registers = asArrayOrEmpty(state);
      for (const { isWrite, key, value } of parseMicroOperations(operation)) {
        const found = readCell(registers, key);
        if (isWrite) registers = writeCell(registers, key, value);
        else if (!fits(found, value)) {
          return `the transaction read ${formatTruncatedValue(value)} for ${formatTruncatedValue(key)}, but that key is ${showState(found)}`;
        }
      }
      return 'the model accepts the transaction';
    },
  };
}

function validateTransaction(operation: Operation): string | undefined {
  const { input, output, outcome } = operation;
  const requested = parseMicroOpList(input);
  if (requested === undefined) {
    return `txn has value ${formatTruncatedValue(input)}, expected a list of ["read" or "write", key, value]`;
  }
  if (requested.some(({ isWrite, value }) => isWrite && value === null)) {
    return 'txn must not write null, which means absent';
  }
  if (outcome === 'ok') {
    const done = parseMicroOpList(output);
    const isSame = ({ isWrite, key, value }: MicroOperation, i: number): boolean => {
      const other = done?.[i];
      if (other === undefined || other.isWrite !== isWrite) return false;
      return sameJson(other.key, key) && (!isWrite || sameJson(other.value, value));
    };
    if (done?.length !== requested.length || !requested.every(isSame)) {
      return `txn ${formatTruncatedValue(input)} completed as ${formatTruncatedValue(output)}, which has different steps`;
    }
  }
  return rejectUnappliedOperation(operation);
}

/** Returns a transaction's micro-operations. If it crashed, its reads have no values. */
export function parseMicroOperations(operation: Operation): readonly MicroOperation[] {
  return parseMicroOpList(operation.outcome === 'ok' ? operation.output : operation.input) ?? [];
}

function parseMicroOpList(value: Json): readonly MicroOperation[] | undefined {
  if (!isArray(value)) return undefined;
  const micros: MicroOperation[] = [];
  for (const each of value) {
    if (!isArray(each) || each.length !== 3) return undefined;
    const [f, key, its] = each;
    if (key === undefined || its === undefined) return undefined;
    const isWrite = f === 'write' || f === 'w';
    if (!isWrite && f !== 'read' && f !== 'r') return undefined;
    micros.push({ isWrite, key, value: its });
  }
  return micros;
}

function extractKeyAccesses(
  operation: Operation,
  isZeroAbsent: boolean,
): readonly TransactionKeyAccess[] {
  const { invoke, return: end, outcome } = operation;
  return parseMicroOperations(operation).flatMap(
    ({ isWrite, key, value }): TransactionKeyAccess[] => {
      const common = { cell: key, invoke, return: end };
      if (isWrite) return [{ ...common, produces: value }];
      if (outcome === 'info') return [];
      return [{ ...common, wants: isZeroAbsent && value === 0 ? [0, null] : [value] }];
    },
  );
}
