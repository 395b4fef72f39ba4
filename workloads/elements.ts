import type {
  Generator,
  Workload,
  WorkloadOptions,
  WorkloadSetting,
} from '../src/contracts/workload.ts';
import { each, limit } from './generator/base.ts';
import { mix } from './generator/mix.ts';
import type { Random } from '../src/lib/prng.ts';
import { KEYS, keyedGenerator, READ_SHARE } from './keys.ts';
import { settingOf } from './settings.ts';

export const ELEMENTS: WorkloadSetting = {
  name: 'elements',
  what: 'the approximate number of elements per collection before a new one replaces it',
  fallback: 50,
  min: 1,
  max: 10_000,
  isWhole: true,
};

/**
 * Generates operations on grow-only collections of unique elements. Every read returns the entire
 * collection, so each collection is replaced after a limited number of elements to keep the history
 * size linear.
 *
 * @param put - the function that adds an element
 * @param read - the function that returns all elements
 */
export function growingCollections(
  { put, read }: { readonly put: string; readonly read: string },
  options: WorkloadOptions,
  random: Random,
): Generator {
  const readShare = settingOf(options, READ_SHARE);
  const operations = Math.ceil(settingOf(options, ELEMENTS) / (1 - readShare));
  return keyedGenerator({
    keys: settingOf(options, KEYS),
    options,
    random,
    source: (key) => {
      let next = 0;
      return limit(
        operations,
        mix(
          [
            { weight: readShare, source: each(() => ({ f: read, key, value: null })) },
            { weight: 1 - readShare, source: each(() => ({ f: put, key, value: next++ })) },
          ],
          random,
        ),
      );
    },
    lookAt: (key) => [{ f: read, key, value: null }],
  });
}

export const GROWING_SETTINGS: readonly WorkloadSetting[] = [READ_SHARE, KEYS, ELEMENTS];

/** Returns the element that an operation added, or all elements that it read. */
export const growingEffects: NonNullable<Workload['effects']> = ({ f, value }, ok) => {
  if (f !== 'read' && f !== 'watch') return [{ type: 'wrote', value }];
  return Array.isArray(ok.value) ? ok.value.map((one) => ({ type: 'read', value: one })) : [];
};
