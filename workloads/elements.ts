import type { Invocation } from '../src/contracts/client.ts';
import type { Workload, WorkloadSetting } from '../src/contracts/workload.ts';
import { limitOperations } from './generator/base.ts';
import { mixReadsAndChanges } from './generator/mix.ts';
import {
  KEY_COUNT_SETTING,
  LARGE_VALUE_SETTINGS,
  makeIndependentKeyGenerator,
  READ_SHARE_SETTING,
} from './keys.ts';
import { settingValue } from './settings.ts';

export const COLLECTION_SIZE_SETTING: WorkloadSetting = {
  name: 'elements',
  what: 'the approximate number of elements per collection before a new one replaces it',
  fallback: 50,
  min: 1,
  max: 10_000,
  isWhole: true,
};

interface GrowOnlyWorkloadSpec extends Pick<
  Workload,
  'name' | 'about' | 'finds' | 'model' | 'check'
> {
  /** The function that adds an element. */
  readonly put: string;
  /** The function that returns all elements. */
  readonly read: string;
}

/**
 * Creates a workload on grow-only collections of unique elements. Every read returns the entire
 * collection, so each collection is replaced after a limited number of elements to keep the history
 * size linear.
 */
export function makeGrowOnlyWorkload({ put, read, ...named }: GrowOnlyWorkloadSpec): Workload {
  const readAll = (key: string): Invocation => ({ f: read, key, value: null });
  const finalReadsFor = (key: string): readonly Invocation[] => [readAll(key)];
  return {
    ...named,
    functions: [read, put],
    mutations: [put],
    settings: [
      READ_SHARE_SETTING,
      KEY_COUNT_SETTING,
      COLLECTION_SIZE_SETTING,
      ...(read === 'read' ? LARGE_VALUE_SETTINGS : []),
    ],
    effects({ f, value }, ok) {
      if (f === put) return [{ type: 'wrote', value }];
      return Array.isArray(ok.value) ? ok.value.map((one) => ({ type: 'read', value: one })) : [];
    },
    finalReadsFor,
    // The final reads of marker keys would need hundreds of watches.
    ...(read !== 'watch' && { markerWrite: (key, version) => ({ f: put, key, value: version }) }),
    generator(options, random) {
      const readShare = settingValue(options, READ_SHARE_SETTING);
      const operations = Math.ceil(
        settingValue(options, COLLECTION_SIZE_SETTING) / (1 - readShare),
      );
      return makeIndependentKeyGenerator(options, random, {
        source: (key) => {
          let next = 0;
          const add = (): Invocation => ({ f: put, key, value: next++ });
          const all = mixReadsAndChanges(readShare, () => readAll(key), add, random);
          return limitOperations(operations, all);
        },
        finalReadsFor,
      });
    },
  };
}

/** Appends to lists. A read returns the entire list, which reveals the order of the appends. */
export const append: Workload = makeGrowOnlyWorkload({
  name: 'append',
  about: 'appends to lists and reads each list in full',
  finds: 'lost, duplicated or reordered elements, stale reads',
  model: 'append-list',
  put: 'append',
  read: 'read',
});

export const set: Workload = makeGrowOnlyWorkload({
  name: 'set',
  about: 'adds elements to sets and reads each set in full',
  finds: 'lost or spurious elements, stale reads',
  model: 'set',
  put: 'add',
  read: 'read',
});

/** Each key is a prefix, and each element the name of an object below it. */
export const listing: Workload = makeGrowOnlyWorkload({
  name: 'listing',
  about: 'uploads objects below a prefix and lists the prefix, page by page',
  finds:
    'listings that lack an acknowledged object, repeat one, or show one that was never uploaded',
  model: 'listing',
  check: 'listing',
  put: 'upload',
  read: 'list',
});
