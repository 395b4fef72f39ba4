import { expect, test } from 'vitest';
import { makeRandom, type SeededRandomGenerator } from '../../../lib/prng.ts';
import { bootstrapComparisons, type RunPairWithDuration } from './resample.ts';

/**
 * Generates log-normal runs on a machine that gets 50 % slower, and noisier, during the recording.
 */
function record(random: SeededRandomGenerator, ratio: number): RunPairWithDuration[] {
  const normal = (): number =>
    Math.sqrt(-2 * Math.log(1 - random.float())) * Math.cos(2 * Math.PI * random.float());
  return Array.from({ length: 80 }, (_, i) => {
    const run = (): number => (100 + i / 1.6) * Math.exp((0.06 + i / 2000) * normal());
    return { base: run(), other: ratio * run(), seconds: 10 };
  });
}

test('resampled comparisons rarely call identical variants different, and nearly always detect a 10 % slowdown', () => {
  const random = makeRandom(1);
  const options = { series: 300, budgetSeconds: 600, precision: 0.05, random };
  const identical = bootstrapComparisons(record(random, 1), { ...options, isIdentical: true });
  expect(identical.greater + identical.less).toBeLessThan(0.09);
  const slower = bootstrapComparisons(record(random, 1.1), { ...options, isIdentical: false });
  expect(slower.greater).toBeGreaterThan(0.8);
  expect(slower.medianSeconds).toBeLessThan(600);
});

test('a resampled series ends before it exceeds its time budget', () => {
  const options = { series: 20, precision: 0.05, isIdentical: false, random: makeRandom(2) };
  const recorded = [{ base: 1, other: 3, seconds: 10 }]; // Equal ratios need eight pairs.
  expect(bootstrapComparisons(recorded, { ...options, budgetSeconds: 79 })).toMatchObject({
    unknown: 1,
  });
  expect(bootstrapComparisons(recorded, { ...options, budgetSeconds: 80 })).toMatchObject({
    greater: 1,
    medianSeconds: 80,
  });
});
