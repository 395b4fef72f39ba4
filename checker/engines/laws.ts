import { leaseLock } from '../models/lease-lock.ts';
import { txnKv } from '../models/txn-kv.ts';
import { brokenBalances } from './balances.ts';
import type { Engine } from './decision.ts';
import { brokenOrder } from './fencing.ts';
import { refutedBy } from './wgl/slots.ts';
import { brokenTotal } from './totals.ts';

/**
 * Checks rules that every legal history keeps. A broken one refutes; a kept one proves nothing.
 *
 * The rules are: transfers keep the total of all accounts, and fencing tokens grow. One pass checks
 * them, so a violation is found even if a search would exceed its budget. If no rule is broken,
 * other engines decide.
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
