import type { Weakness } from '../contracts/anomaly.ts';
import { SECOND } from '../lib/duration.ts';

/**
 * Returns the weakness of a store that acknowledges writes before it syncs them.
 *
 * @param condition - a phrase such as `with forceSync=no`
 */
export function unsyncedWeakness(condition: string): Weakness {
  return {
    // A write may be read before it is lost. After a lost removal, an element or a token returns.
    allows: ['lost-write', 'dirty-read', 'duplicate', 'two-holders'],
    note: `${condition}, a power failure loses the latest writes`,
    faults: ['may-lose-unsynced-data'],
  };
}

/** On a busy machine, a periodic sync starts late and takes long. */
const SYNC_MARGIN_NS = 3 * SECOND;

/** Declares the time that a store's documentation gives for a loss, if that time is known. */
export function limitLossTo(documentedNs: number | undefined): Pick<Weakness, 'windowNs'> {
  return documentedNs === undefined || !Number.isFinite(documentedNs)
    ? {}
    : { windowNs: documentedNs + SYNC_MARGIN_NS };
}
