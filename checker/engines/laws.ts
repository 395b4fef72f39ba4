import { Cursor, type Table } from '../history/table.ts';
import { leaseLock } from '../models/lease-lock.ts';
import type { Model } from '../models/model.ts';
import { txnKv } from '../models/txn-kv.ts';
import { findInconsistentBankReads } from './balances.ts';
import type { Engine } from './decision.ts';
import { NONE } from './numbering.ts';
import { refutationFromConflict } from './wgl/slots.ts';
import { findWrongTotalRead } from './totals.ts';

/**
 * Checks invariants that hold in every legal history: transfers preserve the total of all accounts,
 * and fencing tokens increase. A violation refutes the history; otherwise another engine decides.
 * The check takes one pass, so it finds violations for which a search would exceed its budget.
 */
export const lawsEngine: Engine = {
  name: 'laws',
  prepare(table, model) {
    const broken = findInvariantViolation(table, model);
    if (broken === undefined) return undefined;
    // oxlint-disable-next-line require-yield -- the result is known already
    return function* () {
      return refutationFromConflict(table, broken);
    };
  },
};

function findInvariantViolation(table: Table, model: Model): readonly number[] | undefined {
  if (model.name === txnKv.name) return findWrongTotalRead(table);
  if (model.name === leaseLock.name) return findMisorderedTokens(table);
  return model.structure === 'bank' ? findInconsistentBankReads(table, model) : undefined;
}

/**
 * Finds two acquires whose fencing tokens are equal or contradict their real-time order.
 *
 * SAFETY: tokens strictly increase in every legal order, and an acquire that returned before
 * another was invoked precedes it in every legal order. No other operation can change that.
 *
 * @returns the rows of both acquires, or undefined if there is no such pair
 */
function findMisorderedTokens(table: Table): readonly number[] | undefined {
  const cursor = new Cursor(table.columns);
  const holders = new Map<number, number>();
  /** For each row: the acquire with the greatest token completed before the row's invocation. */
  const before = new Int32Array(table.size).fill(NONE);
  let [greatest, greatestRow] = [-Infinity, NONE];
  for (const event of table.events) {
    const row = event >>> 1;
    if ((event & 1) === 0) {
      before[row] = greatestRow;
      continue;
    }
    const { f, applied, output } = cursor.at(row);
    if (f !== 'acquire' || !applied) continue;
    const token = Number(output);
    const same = holders.get(token);
    if (same !== undefined) return [same, row];
    const earlier = before[row] as number;
    if (earlier !== NONE && Number(cursor.at(earlier).output) > token) return [earlier, row];
    holders.set(token, row);
    if (token > greatest) [greatest, greatestRow] = [token, row];
  }
  return undefined;
}
