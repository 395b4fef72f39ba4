/** The workloads of Maelstrom, with the keys and values that its programs expect. */
import type { Invocation } from '../src/contracts/client.ts';
import type { OperationSource, Workload, WorkloadOptions } from '../src/contracts/workload.ts';
import type { SeededRandomGenerator } from '../src/lib/prng.ts';
import { invokeInstruction, SOURCE_DONE_INSTRUCTION } from './generator/base.ts';
import { broadcast, growOnlySet, makeCounterWorkloads } from './eventual.ts';
import {
  FINAL_LENGTH_SETTING,
  listAppend,
  OPTIONAL_STEP_SETTINGS,
  rwTransactions,
} from './isolation.ts';
import { kafka } from './kafka.ts';
import { KEY_COUNT_SETTING, makeIndependentKeyGenerator } from './keys.ts';
import {
  finalRead,
  readInvocation,
  registerEffects,
  ValueGenerator,
  writeRegisterMarker,
} from './register-keys.ts';

/** Each burst has these operations in random order, so that a short run has enough of each. */
const BURST = ['read', 'read', 'write', 'cas'] as const;
/** Values are 0 to 4. A key gets each value once, so that a read identifies its write. */
const VALUES_PER_KEY = 5;
const CAS_ON_KNOWN_VALUE_PROBABILITY = 0.8;
/** Many programs commit one operation in 50 to 100 ms, so the final reads are few. */
const FINAL_KEY_COUNT = 8;
const WRITES_PER_TRANSACTION_KEY = 16;

const linKv: Workload = {
  name: 'lin-kv',
  about: 'reads, writes and compare-and-set of integer keys, with the values 0 to 4',
  finds: 'stale reads, lost writes, a compare-and-set that is applied or refused wrongly',
  model: 'cas-register',
  functions: ['read', 'write', 'cas'],
  mutations: ['write', 'cas'],
  settings: [{ ...KEY_COUNT_SETTING, fallback: 4 }],
  burstSize: BURST.length,
  effects: registerEffects,
  finalReadsFor: finalRead,
  markerWrite: writeRegisterMarker,
  generator: (options, random) =>
    makeIndependentKeyGenerator(options, random, {
      source: (key) => createRegisterSource(key, options, random),
      finalReadsFor: finalRead,
      finalKeys: FINAL_KEY_COUNT,
      burstSize: BURST.length,
    }),
};

function createRegisterSource(
  key: string,
  options: WorkloadOptions,
  random: SeededRandomGenerator,
): OperationSource {
  const values = new ValueGenerator(options, random);
  let valuesLeft = options.values === undefined ? VALUES_PER_KEY : Infinity;
  let burst: (typeof BURST)[number][] = [];
  /** The value that a client saw last. A compare-and-set never expects an absent key. */
  let known = 0;
  return {
    next() {
      if (burst.length === 0 && valuesLeft === 0) return SOURCE_DONE_INSTRUCTION;
      if (burst.length === 0) burst = random.shuffle(BURST);
      // The first value must come from a write, or no compare-and-set could succeed.
      const f = burst.splice(values.recent.length === 0 ? burst.indexOf('write') : 0, 1)[0];
      if (f === 'read' || valuesLeft === 0) return invokeInstruction(readInvocation(key));
      valuesLeft--;
      if (f === 'write') return invokeInstruction({ f, key, value: values.draw() });
      const isKnown = random.float() < CAS_ON_KNOWN_VALUE_PROBABILITY;
      const from = isKnown ? known : random.pick(values.recent);
      return invokeInstruction({ f: 'cas', key, value: [from, values.draw()] });
    },
    onCompletion(_, invocation, completion) {
      if (invocation.key !== key || completion.type !== 'ok') return;
      for (const { value } of registerEffects(invocation, completion))
        if (typeof value === 'number' && values.recent.includes(value)) known = value;
    },
  };
}

function adaptTransactions(workload: Workload, name: string): Workload {
  // The protocol of Maelstrom nodes has no optional steps.
  const settings = (workload.settings ?? [])
    .filter((one) => !OPTIONAL_STEP_SETTINGS.includes(one))
    .map((one) =>
      one.name === 'keyWrites' ? { ...one, fallback: WRITES_PER_TRANSACTION_KEY } : one,
    );
  return {
    ...workload,
    name,
    settings: [...settings, FINAL_LENGTH_SETTING],
    burstSize: BURST.length,
    generator(options, random) {
      const generator = workload.generator(options, random);
      let count = 0;
      return {
        ...generator,
        next(request) {
          // A burst replaces the pairs of other workloads, so it starts with their race.
          const place = count++ % BURST.length;
          const pair = { isRace: true, isSecond: place === 1 };
          return generator.next(place < 2 ? { ...request, pair } : request);
        },
      };
    },
  };
}

/** Creates a workload of one function without keys, whose final operations show that the nodes still serve. */
function makeKeylessWorkload(
  named: Pick<
    Workload,
    'name' | 'about' | 'finds' | 'functions' | 'mutations' | 'needsEveryResponse'
  >,
  draw: (index: number) => Invocation,
): Workload {
  return {
    ...named,
    model: named.name,
    burstSize: BURST.length,
    hasPermanentKeys: true,
    finalReadsFor: () => [],
    generator() {
      let count = 0;
      return {
        next: () => invokeInstruction(draw(count++)),
        finalReads: () => Array.from({ length: BURST.length }, () => draw(count++)),
        takeFinishedKeys: () => [],
      };
    },
  };
}

/** The workloads for `--bin`, the default first. Other targets run them only by name. */
export const maelstromWorkloads: ReadonlyMap<string, Workload> = new Map(
  [
    linKv,
    adaptTransactions(listAppend, 'txn-list-append'),
    adaptTransactions(rwTransactions, 'txn-rw-register'),
    makeKeylessWorkload(
      {
        name: 'unique-ids',
        about: 'requests ids from all nodes',
        finds: 'an id that is issued twice',
        functions: ['generate'],
        mutations: ['generate'],
      },
      () => ({ f: 'generate', value: null }),
    ),
    makeKeylessWorkload(
      {
        name: 'echo',
        about: 'sends strings, which the nodes must return',
        finds: 'a response that differs from its request',
        functions: ['echo'],
        mutations: [],
        needsEveryResponse: true,
      },
      (index) => ({ f: 'echo', value: `Please echo ${index}` }),
    ),
    broadcast,
    growOnlySet,
    ...makeCounterWorkloads('add'),
    kafka,
  ].map((workload) => [workload.name, workload]),
);
