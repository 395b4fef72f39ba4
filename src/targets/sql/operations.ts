import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { Json } from '../../../checker/index.ts';
import { encodeBatch, WRITE_BATCH } from '../../contracts/batch.ts';
import type { Completion, Invocation } from '../../contracts/client.ts';
import { OPTIONAL_STEPS, type RangeBounds } from '../../contracts/transaction-steps.ts';
import { unsupportedOperationError } from '../unsupported-operation.ts';
import type { Table } from './table.ts';

export const REGISTER_MODELS: readonly string[] = ['register', 'cas-register'];

/** The micro-operations that a transaction may contain, by model. */
const MICRO_OPS_BY_MODEL: ReadonlyMap<string, readonly string[]> = new Map([
  ['txn-kv', ['if', 'read', 'write', 'delete']],
  ['list-append', ['r', 'append', ...OPTIONAL_STEPS]],
  ['rw-transactions', ['r', 'w', ...OPTIONAL_STEPS]],
]);

/** There is no `delete`: one that matches no row commits nothing, so a stale server could acknowledge it. */
export const SUPPORTED_FUNCTIONS: readonly string[] = ['read', 'write', 'cas', 'txn', 'scan'];
export const SUPPORTED_MODELS: readonly string[] = [
  ...REGISTER_MODELS,
  ...MICRO_OPS_BY_MODEL.keys(),
];

type MicroOperation = readonly [word: string, key: string | number | RangeBounds, value: Json];

/** Runs the statements of an operation, without BEGIN and COMMIT. */
export type SqlStatementsRunner = (table: Table) => Promise<Completion>;

/** @throws UserError (`usage`, GONG-E465) for an operation that SQL targets do not support */
export function toSqlOperation(
  model: string,
  invocation: Invocation,
  readClause?: string,
): SqlStatementsRunner {
  const operation = REGISTER_MODELS.includes(model)
    ? toRegisterOperation(invocation, readClause)
    : makeTxnExecutor(model, invocation);
  if (operation !== undefined) return operation;
  const fields = { target: 'SQL', code: 'GONG-E465', models: SUPPORTED_MODELS };
  throw unsupportedOperationError(invocation, model, fields);
}

const READING_STEPS: ReadonlySet<string> = new Set(['r', 'read', 'if', ...OPTIONAL_STEPS]);

export function mayWrite({ f, value }: Invocation): boolean {
  if (f !== 'txn' || !Array.isArray(value)) return f !== 'read' && f !== 'scan';
  return (value as readonly MicroOperation[]).some(([type]) => !READING_STEPS.has(type));
}

function toRegisterOperation(
  { f, key = '', value }: Invocation,
  readClause: string | undefined,
): SqlStatementsRunner | undefined {
  if (f === 'read')
    return async (table) => ({ type: 'ok', value: await table.read(key, readClause) });
  if (f === 'scan' && typeof value === 'number' && Number.isSafeInteger(value) && value >= 0)
    return async (table) => ({ type: 'ok', value: await table.scan(key, value, readClause) });
  if (f === WRITE_BATCH) {
    return async (table) => {
      await table.writeBatch(encodeBatch({ f, key, value }));
      return { type: 'ok', value };
    };
  }
  if (f === 'write') {
    return async (table) => {
      await table.write(key, value);
      return { type: 'ok', value };
    };
  }
  if (f !== 'cas' || !Array.isArray(value)) return undefined;
  const [from = null, to = null] = value as readonly Json[];
  return async (table) =>
    (await table.compareAndSet(key, from, to))
      ? { type: 'ok', value }
      : { type: 'ok', value, applied: false };
}

/** Reads take no explicit locks, so that only the isolation level protects the transaction. */
function makeTxnExecutor(
  model: string,
  { f, key: group, value }: Invocation,
): SqlStatementsRunner | undefined {
  if (f !== 'txn' || !Array.isArray(value)) return undefined;
  const microOps = value as readonly MicroOperation[];
  if (!microOps.every(([type]) => MICRO_OPS_BY_MODEL.get(model)?.includes(type) === true))
    return undefined;
  return async (table) => {
    const done: MicroOperation[] = [];
    for (const [type, name, given] of microOps) {
      const key = group === undefined ? String(name) : `${group}/${String(name)}`;
      let result = given;
      if (type === 'if') {
        // Comparisons come first, so nothing has been written yet.
        const isEqual = isDeepStrictEqual(await table.read(key), given);
        if (!isEqual) return { type: 'ok', value, applied: false };
      } else if (type === 'r' || type === 'read') {
        result = await (model === 'list-append' ? table.readList(key) : table.read(key));
      } else if (type === 'range') {
        result = await table.readRange(name as RangeBounds, model === 'list-append');
      } else if (type === 'wait') await sleep(Number(given));
      else if (type === 'append') await table.append(key, given);
      else await table.write(key, type === 'delete' ? null : given);
      done.push([type, name, result]);
    }
    return { type: 'ok', value: done };
  };
}
