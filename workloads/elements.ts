import type {
  Generator,
  Workload,
  WorkloadOptions,
  WorkloadSetting,
} from '../src/contracts/workload.ts';
import { each, limit } from './generator/base.ts';
import { mix } from './generator/mix.ts';
import type { Random } from '../src/lib/prng.ts';
import { KEYS, onKeys, READ_SHARE } from './keys.ts';
import { settingOf } from './settings.ts';

export const ELEMENTS: WorkloadSetting = {
  name: 'elements',
  what: 'how many elements each of them gets, about, before a new one takes its place',
  fallback: 50,
  min: 1,
  max: 10_000,
  isWhole: true,
};

/**
 * Collections that only grow and never hold an element twice. Every read returns the whole
 * collection, so each one is replaced after a limited number of elements. This keeps the history
 * linear in reads and elements, not in their product.
 *
 * @param put - the function that adds an element
 * @param look - the function that returns all elements
 */
export function growing(
  { put, look }: { readonly put: string; readonly look: string },
  options: WorkloadOptions,
  random: Random,
): Generator {
  const readShare = settingOf(options, READ_SHARE);
  const operations = Math.ceil(settingOf(options, ELEMENTS) / (1 - readShare));
  return onKeys({
    keys: settingOf(options, KEYS),
    options,
    random,
    source: (key) => {
      let next = 0;
      return limit(
        operations,
        mix(
          [
            { weight: readShare, source: each(() => ({ f: look, key, value: null })) },
            { weight: 1 - readShare, source: each(() => ({ f: put, key, value: next++ })) },
          ],
          random,
        ),
      );
    },
    lookAt: (key) => [{ f: look, key, value: null }],
  });
}

export const GROWING_SETTINGS: readonly WorkloadSetting[] = [READ_SHARE, KEYS, ELEMENTS];

/** What an operation wrote or read: an added element, or all elements found. */
export const growingEffects: NonNullable<Workload['effects']> = ({ f, value }, ok) => {
  if (f !== 'read' && f !== 'watch') return [{ type: 'wrote', value }];
  return Array.isArray(ok.value) ? ok.value.map((one) => ({ type: 'read', value: one })) : [];
};
