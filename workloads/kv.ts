import type { Json } from '../checker/index.ts';
import type { Invocation } from '../src/contracts/client.ts';
import type {
  OperationSource,
  Workload,
  WorkloadOptions,
  WorkloadSetting,
} from '../src/contracts/workload.ts';
import { atMost, each, limit } from './generator/base.ts';
import { mix } from './generator/mix.ts';
import type { Random } from '../src/lib/prng.ts';
import { KEYS, keyedGenerator, READ_SHARE } from './keys.ts';
import { singleValueEffects, ValueGenerator } from './register-keys.ts';
import { settingOf } from './settings.ts';

/** The fractions of the mutations on keys without appends. */
const OVERWRITING = { put: 0.6, cas: 0.3, delete: 0.1 };
/** The fractions of the mutations on keys with appends. */
const APPENDING = { put: 0.3, append: 0.5, cas: 0.1, delete: 0.1 };
/**
 * The limits for keys with appends. Concurrent or indeterminate appends may appear in any order,
 * which multiplies the possible values, so such a key gets few operations from few clients.
 */
const APPENDED_OPS_MAX = 40;
const APPENDED_CLIENTS_MAX = 5;

const APPENDED_SHARE: WorkloadSetting = {
  name: 'appendedShare',
  what: 'the fraction of keys that get appends; each lives for at most 40 operations',
  fallback: 0.6,
  min: 0.05,
  max: 0.95,
};

/** The number of recently seen values that are remembered for CAS. */
const SEEN_REMEMBERED = 4;

const GET = (key: string): Invocation => ({ f: 'get', key, value: null });

/** Single keys with all key-value operations. Values are strings, which allows appends. */
export const kv: Workload = {
  name: 'kv',
  about: 'put, get, delete, compare-and-set and append on string values',
  finds: 'stale reads, lost or reverted writes and deletes, lost or duplicated appends',
  model: 'kv',
  functions: ['get', 'put', 'delete', 'cas', 'append'],
  mutations: ['put', 'delete', 'cas', 'append'],
  settings: [READ_SHARE, KEYS, APPENDED_SHARE],
  // The value after an append is unknown, and a read cannot identify which delete it saw.
  effects: singleValueEffects({ read: 'get', write: 'put' }),
  finalReadsFor: (key) => [GET(key)],
  generator(options, random) {
    const appendedShare = settingOf(options, APPENDED_SHARE);
    return keyedGenerator(options, random, {
      source: (key) => {
        const isAppended = random.float() < appendedShare;
        const all = operations(key, isAppended, options, random);
        if (!isAppended) return all;
        return limit(APPENDED_OPS_MAX, atMost(APPENDED_CLIENTS_MAX, all));
      },
      lookAt: (key) => [GET(key)],
    });
  },
};

function operations(
  key: string,
  isAppended: boolean,
  options: WorkloadOptions,
  random: Random,
): OperationSource {
  const readShare = settingOf(options, READ_SHARE);
  const numbers = new ValueGenerator(options, random);
  /** Returns a unique string: a letter for the writing function, a number and a trailing space. */
  const text = (letter: string): string => `${letter}${numbers.draw()} `;
  // Appends make values unpredictable, so a CAS expects one that was seen recently.
  const seen: Json[] = [null];
  const draws: Readonly<Record<keyof typeof APPENDING, () => Invocation>> = {
    put: () => ({ f: 'put', key, value: text('p') }),
    append: () => ({ f: 'append', key, value: text('a') }),
    cas: () => ({ f: 'cas', key, value: [seen.at(-1) ?? null, text('c')] }),
    delete: () => ({ f: 'delete', key, value: null }),
  };
  const shares = Object.entries(isAppended ? APPENDING : OVERWRITING).map(([f, share]) => ({
    weight: (1 - readShare) * share,
    source: each(draws[f as keyof typeof APPENDING]),
  }));
  return {
    ...mix([{ weight: readShare, source: each(() => GET(key)) }, ...shares], random),
    completed(_, invocation, completion) {
      if (invocation.key !== key || completion.type !== 'ok') return;
      if (invocation.f === 'get') seen.push(completion.value);
      if (invocation.f === 'put') seen.push(invocation.value);
      if (seen.length > SEEN_REMEMBERED) seen.shift();
    },
  };
}
