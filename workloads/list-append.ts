import type { Workload } from '../src/contracts/workload.ts';
import { isolationWorkload, RANDOM_ACCESSES } from './isolation.ts';

/** A read returns an entire list and so reveals the order of all appends to it. */
export const listAppend: Workload = isolationWorkload({
  name: 'list-append',
  about: 'transactions that append to several lists and read them',
  finds: 'isolation anomalies: dirty reads, lost updates, read skew, write skew, stale reads',
  model: 'list-append',
  ...RANDOM_ACCESSES,
});
