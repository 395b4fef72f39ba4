import { expect, test } from 'vitest';
import { fisherPValue, isSelfTestDue, explainLowDetection } from './detection-rate.ts';

test('the p-value for a lower detection rate matches the hypergeometric distribution', () => {
  // R: phyper(0, 10, 10, 5), fisher.test(matrix(c(3, 9, 10, 2), 2), alternative = "less")
  expect(fisherPValue({ planted: 5, found: 0 }, { planted: 15, found: 10 })).toBeCloseTo(
    252 / 15504,
    10,
  );
  expect(fisherPValue({ planted: 4, found: 4 }, { planted: 9, found: 3 })).toBeCloseTo(1, 10);
});

test('a nightly run proves nothing if it misses all planted bugs, but not if none was planted', () => {
  expect(explainLowDetection({ planted: 3, found: 0 }, { planted: 0, found: 0 })).toContain(
    'none of 3',
  );
  expect(explainLowDetection({ planted: 0, found: 0 }, { planted: 90, found: 90 })).toBeUndefined();
});

test('a nightly run proves nothing if it detects significantly fewer planted bugs than earlier runs', () => {
  const earlier = { planted: 200, found: 196 };
  expect(explainLowDetection({ planted: 12, found: 11 }, earlier)).toBeUndefined();
  expect(explainLowDetection({ planted: 12, found: 6 }, earlier)).toContain('196 of 200');
});

test('a self-test is due after the first run and then after every third run', () => {
  expect(isSelfTestDue(0, 0)).toBe(false);
  expect(isSelfTestDue(1, 0)).toBe(true);
  expect(isSelfTestDue(3, 1)).toBe(false);
  expect(isSelfTestDue(4, 1)).toBe(true);
});
