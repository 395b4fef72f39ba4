import type { Json } from '../history/history.ts';
import { listOf, sameJson } from '../history/json.ts';
import { overdraftBank, toldBy, totalOf } from '../models/bank.ts';
import type { Model } from '../models/model.ts';
import { Cursor, type Table } from '../history/table.ts';

/** The result of a bank read: the balance of each account, or only the total. */
type Told = readonly Json[] | number;

/** A bank invariant that a read of all accounts violates, regardless of earlier transfers. */
export type BalanceFinding =
  | { readonly type: 'total'; readonly sum: number; readonly expected: number }
  | { readonly type: 'accounts'; readonly account: Json; readonly isNew: boolean }
  | { readonly type: 'overdrawn'; readonly account: Json; readonly balance: Json };

/**
 * Returns the invariant that a read of all accounts violates, if any.
 *
 * @param known - the result of an earlier read, if there was one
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
 * Finds the first completed read that shows an overdrawn account, or that disagrees with an earlier
 * read on the set of accounts or on the total.
 *
 * SAFETY: a transfer never changes the set of accounts or their total, and never overdraws an
 * account. So no order explains such reads, regardless of all other operations.
 *
 * @returns the rows of the one or two reads, or undefined if there is no violation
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
    // A read of individual balances is a stronger reference than a read of the total.
    if (known === undefined || typeof known.told === 'number') known = { told, row };
  }
  return undefined;
}
