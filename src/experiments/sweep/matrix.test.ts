import { expect, test } from 'vitest';
import { selectShardRuns, planSweepRuns, countSweepRuns, dimensionOfSetting } from './matrix.ts';

const matrix = {
  dimensions: [dimensionOfSetting('a', ['1,2,3']), dimensionOfSetting('b', ['x', 'y'])],
  repeat: 2,
};

test('a sweep runs every combination once before it repeats any', () => {
  const runs = planSweepRuns(matrix, '7');
  expect(countSweepRuns(matrix)).toBe(12);
  const names = runs.map(({ choices }) => choices.map(({ name }) => name).join(' '));
  const all = ['a=1 b=x', 'a=1 b=y', 'a=2 b=x', 'a=2 b=y', 'a=3 b=x', 'a=3 b=y'];
  expect(names.slice(0, 6).toSorted()).toEqual(all);
  expect(names.slice(6).toSorted()).toEqual(all);
  expect(runs.map(({ number }) => number).toSorted((a, b) => a - b)).toEqual(
    Array.from({ length: 12 }, (_, i) => i + 1),
  );
  expect(planSweepRuns(matrix, '7')).toEqual(runs);
});

test('every run of a sweep belongs to exactly one shard', () => {
  const runs = planSweepRuns(matrix, '7');
  const shards = [1, 2, 3, 4, 5].map((index) => selectShardRuns(runs, { index, count: 5 }));
  const numbers = shards.flat().map(({ number }) => number);
  expect(numbers.toSorted((a, b) => a - b)).toEqual(Array.from({ length: 12 }, (_, i) => i + 1));
});
