import { expect, test } from 'vitest';
import { errorMessage, formatPercent, plural } from './text.ts';

test('plural uses the singular only for a count of 1', () => {
  expect([0, 1, 2].map((count) => plural(count, 'run'))).toEqual(['0 runs', '1 run', '2 runs']);
  expect(plural(2, 'history', 'histories')).toBe('2 histories');
});

test('formatPercent does not round a small share to 0 % unless decimals are given', () => {
  expect(formatPercent(0.000_012_34)).toBe('0.00123 %');
  expect(formatPercent(0.256, 0)).toBe('26 %');
});

test('errorMessage accepts thrown values that are not errors', () => {
  expect([new Error('full'), 'text', 7].map(errorMessage)).toEqual(['full', 'text', '7']);
});
