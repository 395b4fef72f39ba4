import type { Workload, WorkloadSetting } from '../src/contracts/workload.ts';
import { isolationWorkload } from './isolation.ts';
import { KEYS, READ_SHARE } from './keys.ts';
import { settingOf } from './settings.ts';

const KEYS_READ: WorkloadSetting = { ...KEYS, fallback: 4, min: 2, max: 32 };

/**
 * Writers append to one key, and readers read all active keys. In a long fork two readers see two
 * writes in opposite orders, which snapshot isolation forbids.
 */
export const longFork: Workload = isolationWorkload({
  name: 'long-fork',
  about: 'transactions that append to one list, and others that read all lists at once',
  finds: 'readers that disagree on the order of independent writes',
  model: 'list-append',
  settings: [READ_SHARE, KEYS_READ],
  draw(options, random) {
    const slots = Array.from({ length: settingOf(options, KEYS_READ) }, (_, slot) => slot);
    return random.float() < settingOf(options, READ_SHARE)
      ? random.shuffle(slots).map((slot) => ({ type: 'read', slot }))
      : [{ type: 'write', slot: random.pick(slots) }];
  },
});
