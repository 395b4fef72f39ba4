import type { Json, Operation } from '../history/history.ts';
import { canonicalJson } from '../history/json.ts';
import { partsOf, type Part } from '../models/txn-kv.ts';
import { Cursor, type Table } from '../history/table.ts';

/** Accounts between which transactions move money. These facts hold for all of them together. */
export interface Accounts {
  /** The sum of all balances, from the moment when the accounts are opened. */
  readonly total: number;
  /** The number of accounts. */
  readonly count: number;
  /** For each account (its key as canonical JSON): every balance that some transaction leaves. */
  readonly balances: ReadonlyMap<string, ReadonlySet<Json>>;
}

/**
 * Finds out whether the transactions of a history only move money between accounts. That means two
 * things: one transaction opens all accounts together, after finding all of them absent; and every
 * other change expects the old balances of the accounts that it changes and keeps their sum.
 * Changes with an unknown outcome must do the same. The total is then the same whether they
 * happened or not.
 *
 * @returns undefined when some change does something else, or when no transaction opens the
 *   accounts
 */
export function accountsOf(operations: Iterable<Operation>): Accounts | undefined {
  const balances = new Map<string, Set<Json>>();
  let opened: { readonly total: number; readonly count: number } | undefined;
  for (const operation of operations) {
    const moved = movedBy(operation);
    if (moved === undefined) continue;
    if (moved === 'something else') return undefined;
    const { before, after, written } = moved;
    if (before === null) {
      // A second opening can only succeed if the first did not, so both must open the same.
      opened ??= { total: after, count: written.length };
      if (opened.total !== after || opened.count !== written.length) return undefined;
    } else if (before !== after) return undefined;
    for (const { key, value } of written) {
      const account = canonicalJson(key);
      const its = balances.get(account) ?? new Set();
      balances.set(account, its.add(value));
    }
  }
  // An account that the opening left out would be absent, so there would be no money to move.
  if (opened === undefined || balances.size !== opened.count) return undefined;
  return { ...opened, balances };
}

interface Moved {
  /** The sum of the changed accounts before; null when all of them were absent. */
  readonly before: number | null;
  readonly after: number;
  readonly written: readonly Part[];
}

/** Reads a transaction as a change of balances. Undefined when it changes nothing. */
function movedBy(operation: Operation): Moved | 'something else' | undefined {
  if (operation.outcome === 'ok' && !operation.applied) return undefined;
  const parts = partsOf(operation);
  const written = parts.filter(({ kind }) => kind === 'write');
  if (parts.some(({ kind }) => kind === 'delete')) return 'something else';
  if (written.length === 0) return undefined;
  const expected = new Map<string, Json>();
  for (const { kind, key, value } of parts)
    if (kind === 'if') expected.set(canonicalJson(key), value);
  const changed = new Set(written.map(({ key }) => canonicalJson(key)));
  if (changed.size !== written.length) return 'something else';
  const found = [...changed].map((key) => expected.get(key));
  const after = sumOf(written.map(({ value }) => value));
  const before = found.every((value) => value === null) ? null : sumOf(found);
  return after === undefined || before === undefined
    ? 'something else'
    : { before, after, written };
}

/** Adds integers. Undefined when one of the values is not an integer. */
export function sumOf(values: readonly (Json | undefined)[]): number | undefined {
  let sum = 0;
  for (const value of values) {
    if (typeof value !== 'number' || !Number.isSafeInteger(value)) return undefined;
    sum += value;
  }
  return sum;
}

/** Why a transaction that changes nothing contradicts the accounts. */
export type Finding =
  /** It read all accounts, and their sum is not the total. */
  | { readonly type: 'total'; readonly sum: number | undefined }
  /** It read a balance that no transaction would leave in that account. */
  | { readonly type: 'balance'; readonly key: Json; readonly value: Json };

/** Compares what a completed transaction read with the accounts. Undefined if nothing is wrong. */
export function findingOf(
  operation: Operation,
  { total, count, balances }: Accounts,
): Finding | undefined {
  if (operation.outcome !== 'ok' || !operation.applied) return undefined;
  const parts = partsOf(operation);
  // A transaction that writes may also read its own writes.
  if (parts.some(({ kind }) => kind === 'write' || kind === 'delete')) return undefined;
  const seen = new Map<string, Json>();
  for (const { key, value } of parts) {
    const account = canonicalJson(key);
    if (balances.has(account)) seen.set(account, value);
  }
  const found = [...seen.values()];
  if (seen.size === count && found.some((value) => value !== null)) {
    const sum = sumOf(found);
    if (sum !== total) return { type: 'total', sum };
  }
  const strange = parts.find(
    ({ key, value }) => value !== null && balances.get(canonicalJson(key))?.has(value) === false,
  );
  return strange && { type: 'balance', key: strange.key, value: strange.value };
}

/**
 * Finds the first completed read that saw accounts with a wrong total, or a balance that no
 * transaction would leave.
 *
 * SAFETY: every state in a legal order comes from the initial one by opening the accounts and by
 * transfers. So all accounts are absent, or their sum is `total`, and each balance was left by some
 * transaction. A read sees a single state, so no order explains one that saw anything else,
 * whatever other operations did.
 *
 * @returns its row; undefined when there is none, or when the history has other transactions
 */
export function brokenTotal(table: Table): readonly number[] | undefined {
  const accounts = accountsOf(rowsOf(table));
  if (accounts === undefined) return undefined;
  const cursor = new Cursor(table.columns);
  for (const event of table.events) {
    if ((event & 1) === 0) continue;
    const row = event >>> 1;
    if (findingOf(cursor.at(row), accounts) !== undefined) return [row];
  }
  return undefined;
}

/** Yields the operation of each row. It is always the same object, which changes. */
function* rowsOf(table: Table): Generator<Operation> {
  const cursor = new Cursor(table.columns);
  for (let row = 0; row < table.size; row++) yield cursor.at(row);
}
