import type { Json } from '../history/history.ts';
import { listOf, sameJson } from '../history/json.ts';
import { overdraftBank, toldBy, totalOf } from '../models/bank.ts';
import type { Model } from '../models/model.ts';
import { Cursor, type Table } from '../history/table.ts';

/** What a read of a bank returned: the balance of each account, or only their sum. */
type Told = readonly Json[] | number;

/** Why a read of all accounts is wrong, whatever transfers happened before it. */
export type BalanceFinding =
  | { readonly type: 'total'; readonly sum: number; readonly expected: number }
  | { readonly type: 'accounts'; readonly account: Json; readonly isNew: boolean }
  | { readonly type: 'overdrawn'; readonly account: Json; readonly balance: Json };

/**
 * Checks one read of all accounts.
 *
 * @param told - what it returned
 * @param known - what an earlier read returned; undefined when there was none
 * @returns what is wrong with it; undefined when nothing is
 */
export function balanceFinding(
  model: Model,
  told: Told,
  known: Told | undefined,
): BalanceFinding | undefined {
  const sum = sumOf(told);
  if (typeof told !== 'number') {
    const names = told.map(nameOf);
    const others = typeof known === 'object' ? known.map(nameOf) : names;
    if (!sameJson(names, others)) {
      const gone = others.find((name) => !names.includes(name));
      const account = gone ?? names.find((name) => !others.includes(name)) ?? null;
      return { type: 'accounts', account, isNew: gone === undefined };
    }
  }
  const expected = known === undefined ? sum : sumOf(known);
  if (sum !== expected) return { type: 'total', sum, expected };
  if (typeof told === 'number' || model.name === overdraftBank.name) return undefined;
  const negative = told.find((each) => Number(listOf(each)[1]) < 0);
  if (negative === undefined) return undefined;
  const [account = null, balance = null] = listOf(negative);
  return { type: 'overdrawn', account, balance };
}

function sumOf(told: Told): number {
  return typeof told === 'number' ? told : totalOf(told);
}

function nameOf(cell: Json): Json {
  return listOf(cell)[0] ?? null;
}

/**
 * Finds the first completed read that contradicts an earlier one, by other accounts or another
 * total, or that shows an overdrawn account.
 *
 * SAFETY: a transfer never changes the set of accounts or their total, and never overdraws an
 * account. So no order explains both reads, or the read of an overdrawn account, whatever else
 * happened.
 *
 * @returns the rows of these one or two reads; undefined when there are none
 */
export function brokenBalances(table: Table, model: Model): readonly number[] | undefined {
  const cursor = new Cursor(table.columns);
  let known: { readonly told: Told; readonly row: number } | undefined;
  for (const event of table.events) {
    const row = event >>> 1;
    if ((event & 1) === 0 || cursor.at(row).f !== 'read') continue;
    const told = toldBy(cursor.output) ?? [];
    const finding = balanceFinding(model, told, known?.told);
    if (finding !== undefined) {
      return finding.type === 'overdrawn' || known === undefined ? [row] : [known.row, row];
    }
    // Prefer a read of balances as the one to compare with: it says more than a sum.
    if (known === undefined || typeof known.told === 'number') known = { told, row };
  }
  return undefined;
}
