import { expect, test } from 'vitest';
import { findParetoFront } from './sweep-report.ts';

test('the Pareto front excludes dominated items', () => {
  const items = { quick: [1, 9], calm: [9, 1], middle: [5, 5], bad: [9, 9], worse: [5, 6] };
  expect(
    findParetoFront(Object.entries(items), ([, figures]) => figures).map(([name]) => name),
  ).toEqual(['quick', 'calm', 'middle']);
});

test('the Pareto front keeps equal items and excludes items with a missing value', () => {
  const items = [
    [1, 2],
    [1, 2],
    [null, 0],
  ];
  expect(findParetoFront(items, (figures) => figures)).toEqual([items[0], items[1]]);
});
