import type { Invocation } from '../src/contracts/client.ts';
import type { Workload } from '../src/contracts/workload.ts';
import { mixReadsAndChanges } from './generator/mix.ts';
import { KEY_COUNT_SETTING, makeIndependentKeyGenerator, READ_SHARE_SETTING } from './keys.ts';
import { readInvocation, finalRead } from './register-keys.ts';
import { settingValue } from './settings.ts';

/**
 * The possible increments. Each counter uses a single one, so that every sum identifies the
 * increment that produced it and a history can be checked in linear time. Mixed increments would
 * make that a subset-sum problem.
 */
const INCREMENT_AMOUNTS = [1, 1, 2, 7, -3];

/** Counters whose increments return the new sum. */
export const counter: Workload = {
  name: 'counter',
  about: 'increments that return the new sum, and reads',
  finds: 'lost or duplicated increments, two increments with the same sum, stale reads',
  model: 'counter',
  functions: ['read', 'incr'],
  mutations: ['incr'],
  settings: [READ_SHARE_SETTING, KEY_COUNT_SETTING],
  effects({ f }, { value }) {
    return [{ type: f === 'incr' ? 'wrote' : 'read', value }];
  },
  finalReadsFor: finalRead,
  markerWrite: (key) => ({ f: 'incr', key, value: 1 }),
  generator(options, random) {
    const readShare = settingValue(options, READ_SHARE_SETTING);
    return makeIndependentKeyGenerator(options, random, {
      source: (key) => {
        const by = random.pick(INCREMENT_AMOUNTS);
        const increment = (): Invocation => ({ f: 'incr', key, value: by });
        return mixReadsAndChanges(readShare, () => readInvocation(key), increment, random);
      },
      finalReadsFor: finalRead,
    });
  },
};
