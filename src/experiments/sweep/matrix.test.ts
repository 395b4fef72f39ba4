import { expect, test } from 'vitest';
import { cellsInShard, cellsOf, countCells, dimensionOfSetting } from './matrix.ts';

const matrix = {
  dimensions: [dimensionOfSetting('a', ['1,2,3']), dimensionOfSetting('b', ['x', 'y'])],
  repeat: 2,
};

test('a sweep runs every combination once before it repeats any', () => {
  const cells = cellsOf(matrix, '7');
  expect(countCells(matrix)).toBe(12);
  const names = cells.map(({ choices }) => choices.map(({ name }) => name).join(' '));
  const all = ['a=1 b=x', 'a=1 b=y', 'a=2 b=x', 'a=2 b=y', 'a=3 b=x', 'a=3 b=y'];
  expect(names.slice(0, 6).toSorted()).toEqual(all);
  expect(names.slice(6).toSorted()).toEqual(all);
  expect(cells.map(({ number }) => number).toSorted((a, b) => a - b)).toEqual(
    Array.from({ length: 12 }, (_, i) => i + 1),
  );
  expect(cellsOf(matrix, '7')).toEqual(cells);
});

test('every run of a sweep belongs to exactly one shard', () => {
  const cells = cellsOf(matrix, '7');
  const shards = [1, 2, 3, 4, 5].map((index) => cellsInShard(cells, { index, count: 5 }));
  const numbers = shards.flat().map(({ number }) => number);
  expect(numbers.toSorted((a, b) => a - b)).toEqual(Array.from({ length: 12 }, (_, i) => i + 1));
});
