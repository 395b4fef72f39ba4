import type { Workload, WorkloadSetting } from '../src/contracts/workload.ts';
import { isolationWorkload } from './isolation.ts';
import { settingOf } from './settings.ts';

const PAIRS: WorkloadSetting = {
  name: 'pairs',
  what: 'the number of key pairs that are active at a time',
  fallback: 4,
  min: 1,
  max: 128,
  isWhole: true,
};

/**
 * Each transaction reads both keys of a pair and appends to one. In a write skew two of them write
 * different keys and neither sees the other: snapshot isolation allows it, serializability does not.
 */
export const writeSkew: Workload = isolationWorkload({
  name: 'write-skew',
  about: 'transactions that read a pair of lists and append to one of them',
  finds: "two transactions that both commit though neither saw the other's write",
  model: 'list-append',
  settings: [PAIRS],
  draw(options, random) {
    const first = 2 * random.integer(0, settingOf(options, PAIRS) - 1);
    return [
      { type: 'read', slot: first },
      { type: 'read', slot: first + 1 },
      { type: 'write', slot: first + random.integer(0, 1) },
    ];
  },
});
