/** Maelstrom's sets and counters, whose nodes must converge after the last heal. */
import type { Invocation } from '../src/contracts/client.ts';
import type { FinalReadSequence, Workload } from '../src/contracts/workload.ts';
import type { SeededRandomGenerator } from '../src/lib/prng.ts';
import { invokeInstruction } from './generator/base.ts';
import { readInvocation } from './register-keys.ts';

const READ = readInvocation('k0');
/** A read returns the whole set, so reads become rarer beyond this size. */
const FULLY_READ_ELEMENTS_MAX = 2_000;
/** A closed loop could leave the nodes a backlog that outlasts the wait. */
export const EVENTUAL_RATE_PER_SECOND = 100;

type Description = Pick<Workload, 'name' | 'about' | 'finds'>;

function* readUntilServed(): FinalReadSequence {
  while ((yield READ)?.type !== 'ok');
}

function makeEventualWorkload(
  named: Description & Pick<Workload, 'model' | 'check' | 'burstSize' | 'hasDecrements'>,
  f: string,
  draw: (updates: number, random: SeededRandomGenerator) => { value: number; readShare: number },
): Workload {
  return {
    ...named,
    functions: ['read', f],
    mutations: [f],
    hasPermanentKeys: true,
    defaultRatePerSecond: EVENTUAL_RATE_PER_SECOND,
    finalReadsFor: () => [],
    generator(_, random) {
      let updates = 0;
      const next = (): Invocation => {
        const { value, readShare } = draw(updates, random);
        if (random.float() < readShare) return READ;
        updates++;
        return { ...READ, f, value };
      };
      return {
        next: () => invokeInstruction(next()),
        finalReads: () => [READ],
        createFinalReads: readUntilServed,
        takeFinishedKeys: () => [],
      };
    },
  };
}

function makeSetWorkload(named: Omit<Description, 'finds'>, f: string): Workload {
  const finds = 'an element that a node never receives, an invented or repeated element';
  // Concurrent adds expose a read-modify-write of the whole set.
  const spec = { ...named, finds, model: 'set', check: 'eventual-set', burstSize: 2 } as const;
  return makeEventualWorkload(spec, f, (value) => ({
    value,
    readShare: 0.5 * Math.min(1, FULLY_READ_ELEMENTS_MAX / value) ** 2,
  }));
}

export const broadcast: Workload = makeSetWorkload(
  { name: 'broadcast', about: 'sends messages, which must reach all nodes, and reads them' },
  'broadcast',
);

export const growOnlySet: Workload = makeSetWorkload(
  { name: 'g-set', about: 'adds elements to one set, on which all nodes must converge' },
  'add',
);

/** @param f - Maelstrom nodes have `add`, and other stores `incr`, which also returns the sum */
export function makeCounterWorkloads(f: 'add' | 'incr'): readonly Workload[] {
  const make = (name: string, verb: string, min: number): Workload => {
    const spec = {
      name,
      about: `${verb} one counter, on which all nodes must converge`,
      finds: 'an update that a node loses or applies twice',
      model: 'counter',
      check: 'eventual-counter',
      hasDecrements: min < 0,
      // Concurrent updates expose a read-modify-write without a compare-and-set.
      burstSize: 4,
    } as const;
    return makeEventualWorkload(spec, f, (_, random) => ({
      value: random.integer(min, 4),
      readShare: 0.5,
    }));
  };
  return [make('g-counter', 'increments', 0), make('pn-counter', 'increments and decrements', -5)];
}
