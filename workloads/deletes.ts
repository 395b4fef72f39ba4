import type { Json } from '../checker/index.ts';
import type { Invocation } from '../src/contracts/client.ts';
import type { Workload } from '../src/contracts/workload.ts';
import { mixByWeight } from './generator/mix.ts';
import {
  KEY_COUNT_SETTING,
  LARGE_VALUE_SETTINGS,
  makeIndependentKeyGenerator,
  READ_SHARE_SETTING,
} from './keys.ts';
import { makeRegisterEffectsExtractor, ValueGenerator } from './register-keys.ts';
import { settingValue } from './settings.ts';

/** The fraction of mutations that are deletes. */
const DELETE_FRACTION = 0.3;

const get = (key: string): Invocation => ({ f: 'get', key, value: null });
const remove = (key: string): Invocation => ({ f: 'delete', key, value: null });

function makeDeleteWorkload(
  named: Pick<Workload, 'name' | 'about' | 'sentAs'>,
  toValue: (number: number) => Json,
): Workload {
  const put = (key: string, n: number): Invocation => ({ f: 'put', key, value: toValue(n) });
  const finalReadsFor = (key: string): readonly Invocation[] => [get(key)];
  return {
    ...named,
    finds: 'deleted keys that return, lost writes and deletes, stale reads',
    model: 'kv',
    functions: ['get', 'put', 'delete'],
    mutations: ['put', 'delete'],
    settings: [READ_SHARE_SETTING, KEY_COUNT_SETTING, ...LARGE_VALUE_SETTINGS],
    effects: makeRegisterEffectsExtractor({ read: 'get', write: 'put' }),
    finalReadsFor,
    // A deleted marker key stays deleted until the final reads, which expose its return.
    markerWrite: (key, version) => (version === 0 ? put(key, 0) : remove(key)),
    generator(options, random) {
      const readShare = settingValue(options, READ_SHARE_SETTING);
      return makeIndependentKeyGenerator(options, random, {
        source(key) {
          const values = new ValueGenerator(options, random);
          return mixByWeight(
            [
              [readShare, () => get(key), 'read'],
              [(1 - readShare) * (1 - DELETE_FRACTION), () => put(key, values.draw())],
              [(1 - readShare) * DELETE_FRACTION, () => remove(key)],
            ],
            random,
          );
        },
        finalReadsFor,
      });
    },
  };
}

export const putDelete: Workload = makeDeleteWorkload(
  { name: 'put-delete', about: 'put, get and delete on string values, for stores without append' },
  (number) => `p${number} `,
);

/** The register models have no delete, so the history uses the functions of the model `kv`. */
export const writeDelete: Workload = makeDeleteWorkload(
  {
    name: 'write-delete',
    about:
      'reads, writes and deletes of registers; the history records them as get, put and delete',
    sentAs: { model: 'register', functions: { get: 'read', put: 'write' } },
  },
  (number) => number,
);
