import { expect, test } from 'vitest';
import { checkKey, MODELS, Table } from '../../../checker/index.ts';
import { defined } from '../../lib/assert.ts';
import { shiftInvocations, withEarlierReadInvocations } from './earlier-reads.ts';
import { encodeRegisterOperations } from './effects.ts';
import { READ_GUARANTEES } from './guarantees.ts';
import { isTwoAtomic } from './k-atomic.ts';
import { analyzeRegister, type RegisterAnalysis } from './register.ts';
import { hasLegalOrder, type ReadPlacementRules } from './search.ts';
import { runLaggingStore } from './testing/lagging-store.ts';

const model = defined(MODELS.get('cas-register'), 'the model is unknown');

/** About 60 operations: too many for brute force. The lag is shorter than a request, so violations are subtle. */
function laggingRegister(seed: number): RegisterAnalysis {
  const load = { requestNs: 1_000, writers: 3, readers: 3, durationNs: 5_000 };
  const { operations } = runLaggingStore({ ...load, seed, lagNs: 200 + 100 * (seed % 8) });
  return analyzeRegister(encodeRegisterOperations(Table.of(operations), model, null), undefined);
}

test('the search, the linear-time checks and the checker agree on longer histories', () => {
  const budget = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: 2 ** 28 };
  let cycles = 0;
  for (let seed = 0; seed < 1_500; seed++) {
    const register = laggingRegister(seed);
    const { effects, predecessors, broken, violations } = register;
    const search = (rules: ReadPlacementRules) =>
      hasLegalOrder(effects, rules, { steps: Infinity });
    for (const name of READ_GUARANTEES) {
      expect(search({ after: predecessors[name] }), `seed ${seed}`).toBe(broken[name] === 0);
      if (broken[name] > violations[name].size) cycles++;
    }
    const versions = defined(register.versions, 'a register has versions');
    const isTwo = isTwoAtomic(versions, defined(register.chains, 'no write is lost'));
    expect(search({ begins: effects.table.invoke, k: 2 }), `seed ${seed}`).toBe(isTwo);
    const begins = shiftInvocations(
      effects.table,
      defined(register.times, 'the history has timestamps'),
      50,
    );
    const { valid } = checkKey(withEarlierReadInvocations(effects, begins), model, budget);
    expect([search({ begins }), register.mayBeLinearizable(begins)], `seed ${seed}`).toEqual([
      valid,
      valid,
    ]);
  }
  expect(cycles).toBeGreaterThan(10);
});

test('the order search returns undefined when its step budget is too small', () => {
  const { effects } = laggingRegister(0);
  expect(hasLegalOrder(effects, {}, { steps: effects.table.size + 10 })).toBeUndefined();
});
