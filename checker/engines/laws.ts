import { leaseLock } from '../models/lease-lock.ts';
import { txnKv } from '../models/txn-kv.ts';
import { brokenBalances } from './balances.ts';
import type { Engine } from './decision.ts';
import { brokenOrder } from './fencing.ts';
import { refutedBy } from './wgl/slots.ts';
import { brokenTotal } from './totals.ts';

/**
 * Checks invariants that hold in every legal history: transfers preserve the total of all accounts,
 * and fencing tokens increase. A violation refutes the history; otherwise another engine decides.
 * The check takes one pass, so it finds violations for which a search would exceed its budget.
 */
export const laws: Engine = {
  name: 'laws',
  prepare(table, model) {
    const broken =
      model.name === txnKv.name
        ? brokenTotal(table)
        : model.name === leaseLock.name
          ? brokenOrder(table)
          : model.structure === 'bank'
            ? brokenBalances(table, model)
            : undefined;
    if (broken === undefined) return undefined;
    // oxlint-disable-next-line require-yield -- the result is known already
    return function* () {
      return refutedBy(table, broken);
    };
  },
};
