import { expect, test } from 'vitest';
import { makeRandom } from '../../../lib/prng.ts';
import { evaluateGoals, simulateComparisons } from './goals.ts';
import type { SlowdownLoadCombination, RecordedRun } from './recorded-run.ts';

const random = makeRandom(1);

/** Generates runs with 5 % of noise, plus the planted slowdown. */
function record(condition: SlowdownLoadCombination, pairs: number): RecordedRun[] {
  return Array.from({ length: 2 * pairs }, (_, i) => {
    const variant = i % 2 === 0 ? 'base' : 'other';
    const isSlower = variant === 'other' && condition.planted === 'slower';
    const value = (isSlower ? 1.1 : 1) * (100 + 5 * random.float());
    const figures = { cpuMicroseconds: value, p50Ms: value, p10Ms: value };
    return { ...condition, pair: i >> 1, variant, seconds: 5, ...figures };
  });
}

function goals(
  condition: SlowdownLoadCombination,
  runs: readonly RecordedRun[],
): readonly boolean[] {
  const judged = simulateComparisons(runs, {
    condition,
    metric: 'cpuMicroseconds',
    series: 40,
    random,
  });
  return judged === undefined ? [] : evaluateGoals([judged]).map(({ isMet }) => isMet);
}

const identical = { planted: 'identical', machine: 'calm' } as const;
const slower = { planted: 'slower', machine: 'calm' } as const;

test('the calibration goals require that a slowdown is detected and that identical variants are not', () => {
  expect(goals(identical, record(identical, 25))).toEqual([true]);
  expect(goals(slower, record(slower, 25))).toEqual([true]);
  // These runs are labelled as slower but are identical, so the goal must be missed.
  expect(
    goals(
      slower,
      record(identical, 25).map((run) => ({ ...run, ...slower })),
    ),
  ).toEqual([false]);
});

test('a recording with too few pairs misses its goal, and a condition without pairs has no goal', () => {
  expect(goals(identical, record(identical, 19))).toEqual([false]);
  expect(goals(identical, record(slower, 25))).toEqual([]);
});
