import type { Workload } from '../src/contracts/workload.ts';
import { isolationWorkload, RANDOM_ACCESSES } from './isolation.ts';

/** A write hides the one before it, so the checker has to infer the order of writes. */
export const rwTransactions: Workload = isolationWorkload({
  name: 'rw-transactions',
  about: 'transactions that read and overwrite several registers',
  finds: 'isolation anomalies, mainly lost updates, in stores that cannot append',
  model: 'rw-transactions',
  ...RANDOM_ACCESSES,
});
