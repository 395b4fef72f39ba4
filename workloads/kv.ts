import type { Json } from '../checker/index.ts';
import type { Invocation } from '../src/contracts/client.ts';
import type {
  OperationSource,
  Workload,
  WorkloadOptions,
  WorkloadSetting,
} from '../src/contracts/workload.ts';
import { limitConcurrency, limitOperations } from './generator/base.ts';
import { mixByWeight, type WeightedOperation } from './generator/mix.ts';
import type { SeededRandomGenerator } from '../src/lib/prng.ts';
import {
  KEY_COUNT_SETTING,
  LARGE_VALUE_SETTINGS,
  makeIndependentKeyGenerator,
  READ_SHARE_SETTING,
} from './keys.ts';
import { makeRegisterEffectsExtractor, ValueGenerator } from './register-keys.ts';
import { settingValue } from './settings.ts';

/** The fractions of the mutations on keys without appends. */
const PLAIN_KEY_WRITE_MIX = { put: 0.6, cas: 0.3, delete: 0.1 };
/** The fractions of the mutations on keys with appends. */
const APPEND_KEY_WRITE_MIX = { put: 0.3, append: 0.5, cas: 0.1, delete: 0.1 };
/**
 * The limits for keys with appends. Concurrent or indeterminate appends may appear in any order,
 * which multiplies the possible values, so such a key gets few operations from few clients.
 */
const OPS_PER_APPEND_KEY_MAX = 40;
const APPEND_KEY_CLIENTS_MAX = 5;

const APPEND_KEY_SHARE_SETTING: WorkloadSetting = {
  name: 'appendedShare',
  what: 'the fraction of keys that get appends; each lives for at most 40 operations',
  fallback: 0.6,
  min: 0.05,
  max: 0.95,
};

/** The number of recently seen values that are remembered for CAS. */
const CAS_CANDIDATES_MAX = 4;
/** Every so many CAS on a key expect it to be absent, which they would otherwise do only by luck. */
const CREATION_PERIOD = 6;

const getInvocation = (key: string): Invocation => ({ f: 'get', key, value: null });

/** Single keys with all key-value operations. Values are strings, which allows appends. */
export const kv: Workload = {
  name: 'kv',
  about: 'put, get, delete, compare-and-set and append on string values',
  finds: 'stale reads, lost or reverted writes and deletes, lost or duplicated appends',
  model: 'kv',
  functions: ['get', 'put', 'delete', 'cas', 'append'],
  mutations: ['put', 'delete', 'cas', 'append'],
  settings: [
    READ_SHARE_SETTING,
    KEY_COUNT_SETTING,
    APPEND_KEY_SHARE_SETTING,
    ...LARGE_VALUE_SETTINGS,
  ],
  // The value after an append is unknown, and a read cannot identify which delete it saw.
  effects: makeRegisterEffectsExtractor({ read: 'get', write: 'put' }),
  finalReadsFor: (key) => [getInvocation(key)],
  // A deleted key returns if a replica merges a snapshot into its old state.
  markerWrite: (key, version) =>
    version === 0 ? { f: 'put', key, value: 'p0 ' } : { f: 'delete', key, value: null },
  generator(options, random) {
    const appendedShare = settingValue(options, APPEND_KEY_SHARE_SETTING);
    let keys = 0;
    return makeIndependentKeyGenerator(options, random, {
      source: (key) => {
        // A short run uses few keys, and would otherwise have appends only by luck.
        const isAppended = keys++ === 0 || random.float() < appendedShare;
        const all = keyOperationSource(key, isAppended, options, random);
        if (!isAppended) return all;
        return limitOperations(
          OPS_PER_APPEND_KEY_MAX,
          limitConcurrency(APPEND_KEY_CLIENTS_MAX, all),
        );
      },
      finalReadsFor: (key) => [getInvocation(key)],
    });
  },
};

function keyOperationSource(
  key: string,
  isAppended: boolean,
  options: WorkloadOptions,
  random: SeededRandomGenerator,
): OperationSource {
  const readShare = settingValue(options, READ_SHARE_SETTING);
  const numbers = new ValueGenerator(options, random);
  /** Returns a unique string: a letter for the writing function, a number and a trailing space. */
  const text = (letter: string): string => `${letter}${numbers.draw()} `;
  // Appends make values unpredictable, so a CAS expects one that was seen recently.
  const seen: Json[] = [null];
  /** The value after the last response. Two CAS race only if they expect the current value. */
  let current: Json = null;
  let comparisons = 0;
  const drawExpected = (): Json =>
    ++comparisons % CREATION_PERIOD === 0 ? null : (seen.at(-1) ?? null);
  const draws: Readonly<Record<keyof typeof APPEND_KEY_WRITE_MIX, WeightedOperation[1]>> = {
    put: () => ({ f: 'put', key, value: text('p') }),
    append: () => ({ f: 'append', key, value: text('a') }),
    cas: (pair) => ({
      f: 'cas',
      key,
      value: [pair?.isRace === true ? current : drawExpected(), text('c')],
    }),
    delete: () => ({ f: 'delete', key, value: null }),
  };
  const writes = Object.entries(isAppended ? APPEND_KEY_WRITE_MIX : PLAIN_KEY_WRITE_MIX).map(
    ([f, share]): WeightedOperation => [(1 - readShare) * share, draws[f as keyof typeof draws]],
  );
  return {
    ...mixByWeight([[readShare, () => getInvocation(key), 'read'], ...writes], random),
    onCompletion(_, invocation, completion) {
      if (invocation.key !== key || completion.type !== 'ok') return;
      if (completion.applied !== false)
        current = findValueAfter(current, invocation, completion.value);
      if (invocation.f === 'get') seen.push(completion.value);
      if (invocation.f === 'put') seen.push(invocation.value);
      if (seen.length > CAS_CANDIDATES_MAX) seen.shift();
    },
  };
}

function findValueAfter(before: Json, { f, value }: Invocation, result: Json): Json {
  if (f === 'get') return result;
  if (f === 'append' && typeof value === 'string')
    return (typeof before === 'string' ? before : '') + value;
  return Array.isArray(value) ? ((value as readonly Json[])[1] ?? null) : value;
}
