import { expect, test } from 'vitest';
import { checkKey } from '../../check.ts';
import { rowsToIds } from '../../evidence/stuck.ts';
import { verifyWitness } from '../../evidence/verify-witness.ts';
import { Table } from '../../history/table.ts';
import { modelOf } from '../../models/own-model.ts';
import { isLinearizableByBruteForce } from '../../testing/brute-force.ts';
import {
  drawMachine,
  runMachine,
  toJudgingModel,
  toListingModel,
  toReferenceModel,
} from '../../testing/random-models.ts';
import { propertyTestRuns } from '../../testing/runs.ts';
import { MeteredModel } from '../metered-model.ts';
import { RepairSearch } from './repair-search.ts';

const BUDGET = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: 2 ** 30 };

test.each([
  { size: 'small', runs: propertyTestRuns(20_000), operations: 6, timeouts: 0.2, noise: 0.35 },
  // In these histories, the repair search has the first turn.
  { size: 'longer', runs: propertyTestRuns(600), operations: 170, timeouts: 0.02, noise: 0.02 },
])(
  'both forms of random models agree with brute force on $size histories',
  ({ runs, operations, timeouts, noise }) => {
    const counts = { valid: 0, invalid: 0, repaired: 0 };
    for (let seed = 0; seed < runs; seed++) {
      const machine = drawMachine(seed);
      const history = runMachine(machine, {
        seed,
        operations: operations + (seed % 7),
        clients: 2 + (seed % 3),
        timeouts,
        noise,
      });
      const expected = isLinearizableByBruteForce(history, toReferenceModel(machine));
      const table = Table.of(history);
      for (const model of [modelOf(toListingModel(machine)), modelOf(toJudgingModel(machine))]) {
        expect(checkKey(table, model, BUDGET).valid, `seed ${seed}`).toBe(expected);
        counts[expected ? 'valid' : 'invalid']++;
        const order = new RepairSearch(table, new MeteredModel(model, BUDGET), 2 ** 24).run(
          300 * operations,
        );
        if (typeof order !== 'object') continue;
        counts.repaired++;
        expect(
          [expected, verifyWitness(table, model, rowsToIds(table, order))],
          `seed ${seed}`,
        ).toEqual([true, undefined]);
      }
    }
    expect(Math.min(counts.valid, counts.invalid)).toBeGreaterThan(runs / 4);
    expect(counts.repaired).toBeGreaterThan(0.95 * counts.valid);
  },
  900_000,
);
