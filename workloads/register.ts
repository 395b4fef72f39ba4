import type { Invocation } from '../src/contracts/client.ts';
import type { Generator, Workload, WorkloadOptions } from '../src/contracts/workload.ts';
import { each } from './generator/base.ts';
import { mix } from './generator/mix.ts';
import { defined } from '../src/lib/assert.ts';
import type { Random } from '../src/lib/prng.ts';
import { KEYS, READ_SHARE } from './keys.ts';
import { ValueGenerator, READ, finalRead, registerEffects, registers } from './register-keys.ts';
import { settingOf } from './settings.ts';

/** The fraction of mutations that are writes. The rest are CAS operations. */
const WRITE_SHARE = 0.7;
/** The probability that a CAS expects the most recently drawn value rather than an older one. */
const LATEST_SHARE = 0.8;

/** Independent registers with read, write and compare-and-set. */
export const register: Workload = {
  name: 'register',
  about: 'reads, writes and compare-and-set of single values',
  finds: 'stale reads, lost writes, a compare-and-set that applies twice or despite a mismatch',
  model: 'cas-register',
  functions: ['read', 'write', 'cas'],
  mutations: ['write', 'cas'],
  settings: [READ_SHARE, KEYS],
  effects: registerEffects,
  finalReadsFor: finalRead,
  generator: registerOperations,
};

export function registerOperations(options: WorkloadOptions, random: Random): Generator {
  const readShare = settingOf(options, READ_SHARE);
  return registers({ keys: settingOf(options, KEYS), options, random }, (key) => {
    const values = new ValueGenerator(options, random);
    const write = (): Invocation => ({ f: 'write', key, value: values.draw() });
    return mix(
      [
        { weight: readShare, source: each(() => READ(key)) },
        { weight: (1 - readShare) * WRITE_SHARE, source: each(write) },
        {
          weight: (1 - readShare) * (1 - WRITE_SHARE),
          // Before the first write, a CAS has no known value to expect, so write instead.
          source: each(() => (values.recent.length === 0 ? write() : cas(key, values, random))),
        },
      ],
      random,
    );
  });
}

function cas(key: string, values: ValueGenerator, random: Random): Invocation {
  const latest = defined(values.recent.at(-1), 'a value has been drawn');
  const from = random.float() < LATEST_SHARE ? latest : random.pick(values.recent);
  return { f: 'cas', key, value: [from, values.draw()] };
}
