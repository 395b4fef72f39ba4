import type { Json } from '../history/history.ts';
import { asArrayOrEmpty, sameJson } from '../history/json.ts';
import { overdraftBank, parseBankRead, sumBalances } from '../models/bank.ts';
import type { Model } from '../models/model.ts';
import { Cursor, type Table } from '../history/table.ts';

/** The result of a bank read: the balance of each account, or only the total. */
type BankReadResult = readonly Json[] | number;

/** A bank invariant that a read of all accounts violates, regardless of earlier transfers. */
export type BalanceViolation =
  | { readonly type: 'total'; readonly sum: number; readonly expected: number }
  | { readonly type: 'accounts'; readonly account: Json; readonly isNew: boolean }
  | { readonly type: 'overdrawn'; readonly account: Json; readonly balance: Json };

/**
 * Returns the invariant that a read of all accounts violates, if any.
 *
 * @param known - the result of an earlier read, if there was one
 */
export function findBalanceViolation(
  model: Model,
  result: BankReadResult,
  known: BankReadResult | undefined,
): BalanceViolation | undefined {
  const sum = sumBalances(result);
  if (typeof result !== 'number') {
    const names = result.map(accountName);
    const others = typeof known === 'object' ? known.map(accountName) : names;
    if (!sameJson(names, others)) {
      const gone = others.find((name) => !names.includes(name));
      const account = gone ?? names.find((name) => !others.includes(name)) ?? null;
      return { type: 'accounts', account, isNew: gone === undefined };
    }
  }
  const expected = known === undefined ? sum : sumBalances(known);
  if (sum !== expected) return { type: 'total', sum, expected };
  if (typeof result === 'number' || model.name === overdraftBank.name) return undefined;
  const negative = result.find((each) => Number(asArrayOrEmpty(each)[1]) < 0);
  if (negative === undefined) return undefined;
  const [account = null, balance = null] = asArrayOrEmpty(negative);
  return { type: 'overdrawn', account, balance };
}

function accountName(account: Json): Json {
  return asArrayOrEmpty(account)[0] ?? null;
}

/**
 * Finds the first completed read that shows an overdrawn account, or that disagrees with an earlier
 * read on the set of accounts or on the total.
 *
 * SAFETY: a transfer never changes the set of accounts or their total, and never overdraws an
 * account. So no order explains such reads, regardless of all other operations.
 *
 * @returns the rows of the one or two reads, or undefined if there is no violation
 */
export function findInconsistentBankReads(
  table: Table,
  model: Model,
): readonly number[] | undefined {
  const cursor = new Cursor(table.columns);
  let known: { readonly result: BankReadResult; readonly row: number } | undefined;
  for (const event of table.events) {
    const row = event >>> 1;
    if ((event & 1) === 0 || cursor.at(row).f !== 'read') continue;
    const result = parseBankRead(cursor.output) ?? [];
    const finding = findBalanceViolation(model, result, known?.result);
    if (finding !== undefined) {
      return finding.type === 'overdrawn' || known === undefined ? [row] : [known.row, row];
    }
    // A read of individual balances is a stronger reference than a read of the total.
    if (known === undefined || typeof known.result === 'number') known = { result, row };
  }
  return undefined;
}
