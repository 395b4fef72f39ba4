import type { Invocation } from '../src/contracts/client.ts';
import type { OperationSource, PairRole, Workload } from '../src/contracts/workload.ts';
import { addAbsentKeyTests } from './absent-keys.ts';
import { mixByWeight, mixReadsAndChanges } from './generator/mix.ts';
import { defined } from '../src/lib/assert.ts';
import type { SeededRandomGenerator } from '../src/lib/prng.ts';
import {
  KEY_COUNT_SETTING,
  LARGE_VALUE_SETTINGS,
  makeIndependentKeyGenerator,
  READ_SHARE_SETTING,
} from './keys.ts';
import {
  ValueGenerator,
  readInvocation,
  finalRead,
  registerEffects,
  writeRegisterMarker,
} from './register-keys.ts';
import { settingValue } from './settings.ts';

/** The fraction of mutations that are writes. The rest are CAS operations. */
const PLAIN_WRITE_FRACTION = 0.7;
/** The probability that a CAS expects the most recently drawn value rather than an older one. */
const CAS_ON_LATEST_PROBABILITY = 0.8;

/** Independent registers with read, write and compare-and-set. */
export const register: Workload = {
  name: 'register',
  about: 'reads, writes and compare-and-set of single values, also on absent keys',
  finds: 'stale reads, lost writes, a compare-and-set that applies twice or despite a mismatch',
  model: 'cas-register',
  functions: ['read', 'write', 'cas'],
  mutations: ['write', 'cas'],
  testsAbsentKeys: true,
  settings: [READ_SHARE_SETTING, KEY_COUNT_SETTING, ...LARGE_VALUE_SETTINGS],
  effects: registerEffects,
  finalReadsFor: finalRead,
  markerWrite: writeRegisterMarker,
  generator(options, random) {
    const readShare = settingValue(options, READ_SHARE_SETTING);
    const source = (key: string): OperationSource =>
      createRegisterSource(key, readShare, new ValueGenerator(options, random), random);
    const keyed = { source, finalReadsFor: finalRead };
    return addAbsentKeyTests(makeIndependentKeyGenerator(options, random, keyed), options);
  },
};

function createRegisterSource(
  key: string,
  readShare: number,
  values: ValueGenerator,
  random: SeededRandomGenerator,
): OperationSource {
  /** The value if the operations apply in order. Responses would make a seed's operations vary. */
  let current: number | undefined;
  /** The value that the first CAS of a race expects. */
  let contested: number | undefined;
  const write = (): Invocation => {
    [current, contested] = [values.draw(), undefined];
    return { f: 'write', key, value: current };
  };
  const drawExpected = (): number =>
    random.float() < CAS_ON_LATEST_PROBABILITY
      ? defined(values.recent.at(-1), 'a CAS was drawn before any write')
      : random.pick(values.recent);
  const cas = (pair: PairRole | undefined): Invocation => {
    // Before the first write, a CAS has no known value to expect, so write instead.
    if (current === undefined) return write();
    const isRace = pair?.isRace === true;
    const from = isRace ? ((pair.isSecond ? contested : undefined) ?? current) : drawExpected();
    const to = values.draw();
    contested = isRace && !pair.isSecond ? from : undefined;
    if (from === current) current = to;
    return { f: 'cas', key, value: [from, to] };
  };
  return mixByWeight(
    [
      [readShare, () => readInvocation(key), 'read'],
      [(1 - readShare) * PLAIN_WRITE_FRACTION, write],
      [(1 - readShare) * (1 - PLAIN_WRITE_FRACTION), cas],
    ],
    random,
  );
}

/** Independent registers with reads and writes only, for stores without compare-and-set. */
export const rwRegister: Workload = {
  ...register,
  name: 'rw-register',
  about: 'reads and writes of single values, for stores without compare-and-set',
  finds: 'stale reads, lost writes',
  model: 'register',
  functions: ['read', 'write'],
  mutations: ['write'],
  testsAbsentKeys: false,
  generator(options, random) {
    const readShare = settingValue(options, READ_SHARE_SETTING);
    const source = (key: string): OperationSource => {
      const values = new ValueGenerator(options, random);
      const write = (): Invocation => ({ f: 'write', key, value: values.draw() });
      return mixReadsAndChanges(readShare, () => readInvocation(key), write, random);
    };
    return makeIndependentKeyGenerator(options, random, { source, finalReadsFor: finalRead });
  },
};

/**
 * Registers whose clients use sessions: a client retries a timed-out request with the same sequence
 * number until it gets a response.
 *
 * The history records this as one long operation. A store that applies a retry twice is exposed,
 * because an old value reappears or an applied compare-and-set is reported as failed.
 */
export const sessions: Workload = {
  ...register,
  name: 'sessions',
  about: 'like register, but clients retry timed-out requests within a session',
  finds: 'retried requests that take effect twice or get a different response',
  inSessions: true,
};
