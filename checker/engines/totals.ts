import type { Json, Operation } from '../history/history.ts';
import { canonicalJson } from '../history/json.ts';
import { parseSteps, type TxnStep } from '../models/txn-kv.ts';
import { Cursor, type Table } from '../history/table.ts';

/** The invariants of a set of accounts between which transactions transfer money. */
export interface AccountInvariants {
  /** The sum of all balances, which is constant once the accounts are opened. */
  readonly total: number;
  readonly count: number;
  /** Every balance that a transaction writes to each account, keyed by canonical JSON. */
  readonly balances: ReadonlyMap<string, ReadonlySet<Json>>;
}

/**
 * Derives the account invariants of a history that consists only of transfers. One transaction must
 * open all accounts, after finding them all absent. Every other update must be conditional on the
 * old balances of the accounts that it changes, and must preserve their sum. This includes updates
 * with an unknown outcome, so the total is the same whether or not they took effect.
 *
 * @returns undefined if an update is not a transfer, or if no transaction opens the accounts
 */
export function inferAccountInvariants(
  operations: Iterable<Operation>,
): AccountInvariants | undefined {
  const balances = new Map<string, Set<Json>>();
  let opened: { readonly total: number; readonly count: number } | undefined;
  for (const operation of operations) {
    const transfer = parseTransfer(operation);
    if (transfer === undefined) continue;
    if (transfer === 'not-a-transfer') return undefined;
    const { before, after, written } = transfer;
    if (before === null) {
      // A second opening can succeed only if the first did not, so both must have the same total
      // and number of accounts.
      opened ??= { total: after, count: written.length };
      if (opened.total !== after || opened.count !== written.length) return undefined;
    } else if (before !== after) return undefined;
    for (const { key, value } of written) {
      const account = canonicalJson(key);
      const knownBalances = balances.get(account) ?? new Set();
      balances.set(account, knownBalances.add(value));
    }
  }
  // An account that the opening omitted would be absent, so it could not take part in a transfer.
  if (opened === undefined || balances.size !== opened.count) return undefined;
  return { ...opened, balances };
}

interface AccountTransfer {
  /** The previous sum of the changed accounts, or null if they were all absent. */
  readonly before: number | null;
  readonly after: number;
  readonly written: readonly TxnStep[];
}

/** Interprets a transaction as a transfer. Returns undefined if it changes nothing. */
function parseTransfer(operation: Operation): AccountTransfer | 'not-a-transfer' | undefined {
  if (operation.outcome === 'ok' && !operation.applied) return undefined;
  const parts = parseSteps(operation);
  const written = parts.filter(({ kind }) => kind === 'write');
  if (parts.some(({ kind }) => kind === 'delete')) return 'not-a-transfer';
  if (written.length === 0) return undefined;
  const expected = new Map<string, Json>();
  for (const { kind, key, value } of parts)
    if (kind === 'if') expected.set(canonicalJson(key), value);
  const changed = new Set(written.map(({ key }) => canonicalJson(key)));
  if (changed.size !== written.length) return 'not-a-transfer';
  const found = [...changed].map((key) => expected.get(key));
  const after = sumIntegers(written.map(({ value }) => value));
  const before = found.every((value) => value === null) ? null : sumIntegers(found);
  return after === undefined || before === undefined
    ? 'not-a-transfer'
    : { before, after, written };
}

/** Returns the sum of the values, or undefined if one is not an integer. */
function sumIntegers(values: readonly (Json | undefined)[]): number | undefined {
  let sum = 0;
  for (const value of values) {
    if (typeof value !== 'number' || !Number.isSafeInteger(value)) return undefined;
    sum += value;
  }
  return sum;
}

/** An account invariant that a read-only transaction violates. */
export type AccountViolation =
  /** The transaction read all accounts, and their sum differs from the total. */
  | { readonly type: 'total'; readonly sum: number | undefined }
  /** The transaction read a balance that no transaction writes to that account. */
  | { readonly type: 'balance'; readonly key: Json; readonly value: Json };

/** Returns the account invariant that a completed transaction violates, if any. */
export function findAccountViolation(
  operation: Operation,
  { total, count, balances }: AccountInvariants,
): AccountViolation | undefined {
  if (operation.outcome !== 'ok' || !operation.applied) return undefined;
  const parts = parseSteps(operation);
  // A transaction that writes may also read its own writes.
  if (parts.some(({ kind }) => kind === 'write' || kind === 'delete')) return undefined;
  const seen = new Map<string, Json>();
  for (const { key, value } of parts) {
    const account = canonicalJson(key);
    if (balances.has(account)) seen.set(account, value);
  }
  const found = [...seen.values()];
  if (seen.size === count && found.some((value) => value !== null)) {
    const sum = sumIntegers(found);
    if (sum !== total) return { type: 'total', sum };
  }
  const unwritten = parts.find(
    ({ key, value }) => value !== null && balances.get(canonicalJson(key))?.has(value) === false,
  );
  return unwritten && { type: 'balance', key: unwritten.key, value: unwritten.value };
}

/**
 * Finds the first completed read of a wrong total, or of a balance that no transaction writes.
 *
 * SAFETY: every state in a legal order results from the initial state by opening the accounts and
 * by transfers. So either all accounts are absent, or they sum to `total` and each balance was
 * written by a transaction. A read sees a single state, so no order explains any other result,
 * regardless of the other operations.
 *
 * @returns the row of the read, or undefined if there is none or not all updates are transfers
 */
export function findWrongTotalRead(table: Table): readonly number[] | undefined {
  const accounts = inferAccountInvariants(iterateOperations(table));
  if (accounts === undefined) return undefined;
  const cursor = new Cursor(table.columns);
  for (const event of table.events) {
    if ((event & 1) === 0) continue;
    const row = event >>> 1;
    if (findAccountViolation(cursor.at(row), accounts) !== undefined) return [row];
  }
  return undefined;
}

/** Yields the operation of each row. The same object is reused for all rows. */
function* iterateOperations(table: Table): Generator<Operation> {
  const cursor = new Cursor(table.columns);
  for (let row = 0; row < table.size; row++) yield cursor.at(row);
}
