import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { checkKey } from '../check.ts';
import type { Json, Operation } from '../history/history.ts';
import { isArray } from '../history/json.ts';
import { isLinearizableByBruteForce } from '../testing/brute-force.ts';
import { simulateCorruptedHistory } from '../testing/simulate.ts';
import { etcd } from './etcd.ts';
import type { Model } from './model.ts';
import { modelOf } from './own-model.ts';
import type { OwnModel } from './own-model-contract.ts';

const BUDGET = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: Infinity };

// Built-in models, rewritten as custom models.

const register: OwnModel<Json> = {
  name: 'cas-register',
  functions: ['read', 'write', 'cas'],
  initial: null,
  isReadOnly: ({ f }) => f === 'read',
  step(state, { f, input }) {
    if (f === 'read') return [{ state, output: state }];
    if (f === 'write') return [{ state: input }];
    const [from = null, to = null] = isArray(input) ? input : [];
    return state === from ? [{ state: to }] : [{ state, applied: false }];
  },
};

const counter: OwnModel<number> = {
  name: 'counter',
  functions: ['add', 'incr', 'read'],
  initial: 0,
  isReadOnly: ({ f }) => f === 'read',
  commutes: (a, b) => a.f === 'add' && b.f === 'add',
  step(sum, { f, input }) {
    if (f === 'read') return [{ state: sum, output: sum }];
    const state = sum + Number(input);
    return f === 'add' ? [{ state }] : [{ state, output: state }];
  },
};

type Bag = ReadonlyMap<string, number>;

/** A dequeue may return any element. */
const bag: OwnModel<Bag> = {
  name: 'unordered-queue',
  functions: ['enqueue', 'dequeue'],
  initial: new Map(),
  isNondeterministic: true,
  equal: (a, b) => a.size === b.size && [...a].every(([each, count]) => b.get(each) === count),
  hash: (state) => [...state.keys()].toSorted().join(),
  step(state, { f, input }) {
    if (f === 'enqueue') return [{ state: withCount(state, JSON.stringify(input), 1) }];
    if (state.size === 0) return [{ state, output: null }];
    return [...state.keys()].map((element) => ({
      state: withCount(state, element, -1),
      output: JSON.parse(element) as Json,
    }));
  },
};

function withCount(state: Bag, element: string, by: number): Bag {
  const next = new Map(state);
  const count = (state.get(element) ?? 0) + by;
  if (count === 0) next.delete(element);
  else next.set(element, count);
  return next;
}

/** The etcd model is also written as a custom model. */
const CUSTOM_MODELS: readonly Model[] = [modelOf(register), modelOf(counter), modelOf(bag), etcd];

test.each(CUSTOM_MODELS)('the custom $name model agrees with brute force', (own) => {
  let valid = 0;
  let invalid = 0;
  fc.assert(
    fc.property(
      fc.record({
        seed: fc.nat(),
        operations: fc.integer({ min: 4, max: 12 }),
        processes: fc.integer({ min: 2, max: 5 }),
        crashRate: fc.constantFrom(0, 0.2),
        values: fc.integer({ min: 2, max: 4 }),
        changes: fc.constantFrom(0, 1, 2),
      }),
      (options) => {
        const operations: readonly Operation[] = simulateCorruptedHistory({
          ...options,
          model: own.name,
        });
        const verdict = checkKey(operations, own, BUDGET);
        const expected = isLinearizableByBruteForce(operations, own.name);
        expect(verdict.valid).toBe(expected);
        if (expected) valid++;
        else invalid++;
      },
    ),
    { numRuns: 300 },
  );
  expect(Math.min(valid, invalid)).toBeGreaterThan(20);
});
