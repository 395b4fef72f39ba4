import { expect, test } from 'vitest';
import { defined } from '../../assert.ts';
import { checkKey } from '../../check.ts';
import type { Json, Operation } from '../../history/history.ts';
import { MODELS } from '../../models/index.ts';
import type { Model } from '../../models/model.ts';
import { modelOf } from '../../models/own-model.ts';
import { isLinearizableByBruteForce } from '../../testing/brute-force.ts';
import {
  drawMachine,
  runMachine,
  toListingModel,
  toReferenceModel,
} from '../../testing/random-models.ts';
import { simulateCorruptedHistory } from '../../testing/simulate.ts';
import { asOpen } from '../weakening.ts';
import { areOverlapping } from './recent-history.ts';

const UNLIMITED = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: Infinity };

/** Returns the number of possible results that brute force has confirmed. */
function verifyExplanation(
  history: readonly Operation[],
  model: Model,
  reference: Parameters<typeof isLinearizableByBruteForce>[1],
): number {
  const verdict = checkKey(history, model, UNLIMITED);
  if (verdict.valid !== false) return 0;
  const culprit = verdict.stuck.operation;
  const { possibleResults, clue } = defined(verdict.explanation, 'no explanation');
  const { order, next } = defined(verdict.trace, 'no trace');
  expect(next[0]).toMatchObject({ operation: culprit, rejection: expect.any(String) });
  for (const [i, { operation }] of order.entries())
    expect(order.slice(0, i).some((one) => operation.return < one.operation.invoke)).toBe(false);
  expect(clue?.type !== 'conflict' || areOverlapping(...clue.operations)).toBe(true);
  expect(clue?.type !== 'lost' || clue.operation.return < culprit.return).toBe(true);
  const prefix = history
    .filter(({ invoke }) => invoke < culprit.return)
    .map((one) => (one.return > culprit.return ? asOpen(one) : one));
  const complete = possibleResults.filter((text) => !text.includes('…'));
  for (const text of complete) {
    const response = text.endsWith('applied')
      ? { applied: text === 'applied' }
      : { output: JSON.parse(text.replace(' (absent)', '')) as Json };
    const repaired = prefix.map((one) => (one.id === culprit.id ? { ...one, ...response } : one));
    expect(isLinearizableByBruteForce(repaired, reference), text).toBe(true);
  }
  return complete.length;
}

const SEEDS = Array.from({ length: 150 }, (_, seed) => seed);

test('each possible result of a custom model makes the history legal up to that operation', () => {
  const counts = SEEDS.map((seed) => {
    const machine = drawMachine(seed);
    const run = { seed, operations: 10, clients: 3, timeouts: 0.1, noise: 0.2 };
    const model = modelOf(toListingModel(machine));
    return verifyExplanation(runMachine(machine, run), model, toReferenceModel(machine));
  });
  expect(counts.filter((count) => count > 0).length).toBeGreaterThan(20);
});

test.each(['cas-register', 'kv', 'queue', 'stack', 'counter'])(
  'each possible result of the model %s makes the history legal up to that operation',
  (name) => {
    const model = defined(MODELS.get(name), 'no model');
    const counts = SEEDS.slice(0, 60).map((seed) => {
      const options = { seed, model: name, operations: 10, processes: 3, changes: 1 };
      return verifyExplanation(
        simulateCorruptedHistory({ ...options, crashRate: 0.1 }),
        model,
        name,
      );
    });
    expect(counts.filter((count) => count > 0).length).toBeGreaterThan(5);
  },
);
