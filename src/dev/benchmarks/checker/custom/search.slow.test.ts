// The clock of these tests counts the steps of the model, so no result depends on the machine.
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { checkHistory, decideKey, modelOf, pair } from '../../../../../checker/index.ts';
import { simulateHistory, type SimulationOptions } from './simulate.ts';
import { loadSubject } from './subjects.ts';

const MEBIBYTE = 2 ** 20;

async function prepare(name: string, options: SimulationOptions, stepsMax: number) {
  const subject = await loadSubject(name);
  const paired = pair([...simulateHistory(subject, options, 7)]);
  if (!paired.ok) throw new Error('malformed history');
  let steps = 0;
  const model = modelOf({
    ...subject.model,
    step(state, call) {
      steps++;
      return subject.model.step(state, call);
    },
  });
  const budget = { now: () => steps, deadlineNs: stepsMax, memoryBytesMax: 2048 * MEBIBYTE };
  return { operations: paired.history.operations, model, budget };
}

test.each(['append', 'cache', 'ledger', 'pool', 'pool-by-output', 'register', 'revisions'])(
  'timeouts do not trap the search with the model %s',
  async (name) => {
    for (const late of [0, 0.5]) {
      const options = { ops: 2000, clients: name === 'cache' ? 4 : 10, timeouts: 0.04, late };
      const { operations, model, budget } = await prepare(name, options, 2_000_000);
      expect(checkHistory(operations, model, budget).valid).toBe(true);
    }
  },
);

test.each([
  [true, { ops: 2000, timeouts: 0.05 }],
  [false, { ops: 600, clients: 4, timeouts: 0.005, wrong: 0.8 }],
])('the evidence of the verdict %s does not depend on the clock', async (valid, options) => {
  const { operations, model, budget } = await prepare('register', options, Infinity);
  const first = checkHistory(operations, model, { ...budget, now: () => 0 });
  expect(first.valid).toBe(valid);
  expect(checkHistory(operations, model, { ...budget, now: () => 1e9 * budget.now() })).toEqual(
    first,
  );
});

test.each(['revisions', 'pool'])(
  'the search with the model %s stops at its deadline, and reports its progress',
  async (name) => {
    const options = { ops: 1000, size: 50, timeouts: 0.05, wrong: 0.9 };
    const { operations, model, budget } = await prepare(name, options, 150_000);
    const [key] = checkHistory(operations, model, budget).keys;
    expect(key).toMatchObject({ valid: 'unknown', reason: 'time' });
    expect(key?.valid === 'unknown' && key.progress.completionsProven).toBeGreaterThan(800);
    // The model's reason may need one replay of the longest order.
    expect(budget.now()).toBeLessThanOrEqual(budget.deadlineNs + 16 + operations.length);
  },
);

test('a declared counter refutes a revision that falls after 50 timeouts', async () => {
  const options = { ops: 3000, timeouts: 0.02, wrong: 0.9 };
  const { operations, model, budget } = await prepare('revisions-counted', options, 500_000);
  expect(checkHistory(operations, model, budget).keys).toMatchObject([
    { valid: false, counter: { type: 'relied-on' } },
  ]);
});

test.each([
  // The states of this witness alone take 80 MB.
  ['ledger', true, { ops: 20_000, timeouts: 0.01 }],
  ['revisions', 'unknown', { ops: 1000, timeouts: 0.05, wrong: 0.9 }],
  ['pool', 'unknown', { ops: 400, size: 50, timeouts: 0.05, wrong: 0.9 }],
])(
  'the searches with the model %s retain less than their memory budget',
  async (name, valid, options) => {
    setFlagsFromString('--expose-gc');
    const collectGarbage: () => void = runInNewContext('gc');
    const measure = (): number => {
      collectGarbage();
      const { heapUsed, arrayBuffers } = process.memoryUsage();
      return heapUsed + arrayBuffers;
    };
    const { operations, model, budget } = await prepare(name, options, 600_000);
    const memoryBytesMax = 32 * MEBIBYTE;
    const before = measure();
    const check = decideKey(operations, model, { ...budget, memoryBytesMax });
    let step = check.next();
    for (let next = 0; step.done !== true; step = check.next()) {
      if (budget.now() < next) continue;
      expect(measure() - before).toBeLessThan(memoryBytesMax);
      next = 1.2 * budget.now() + 10_000;
    }
    expect(step.value.valid).toBe(valid);
  },
);
