import { expect, test } from 'vitest';
import { longestGapMs } from './writer.ts';

test('longestGapMs finds the largest gap between consecutive acknowledgements in an unsorted list', () => {
  expect(longestGapMs([])).toBe(0);
  expect(longestGapMs([5])).toBe(0);
  expect(longestGapMs([10, 12, 50, 13, 51])).toBe(37);
});
