import { expect, test } from 'vitest';
import { chanceOfFewer, isControlDue, whyBlind } from './controls.ts';

test('the p-value for a lower detection rate matches the hypergeometric distribution', () => {
  // R: phyper(0, 10, 10, 5), fisher.test(matrix(c(3, 9, 10, 2), 2), alternative = "less")
  expect(chanceOfFewer({ planted: 5, found: 0 }, { planted: 15, found: 10 })).toBeCloseTo(
    252 / 15504,
    10,
  );
  expect(chanceOfFewer({ planted: 4, found: 4 }, { planted: 9, found: 3 })).toBeCloseTo(1, 10);
});

test('a nightly run proves nothing if it misses all planted bugs, but not if none was planted', () => {
  expect(whyBlind({ planted: 3, found: 0 }, { planted: 0, found: 0 })).toContain('none of 3');
  expect(whyBlind({ planted: 0, found: 0 }, { planted: 90, found: 90 })).toBeUndefined();
});

test('a nightly run proves nothing if it detects significantly fewer planted bugs than earlier runs', () => {
  const earlier = { planted: 200, found: 196 };
  expect(whyBlind({ planted: 12, found: 11 }, earlier)).toBeUndefined();
  expect(whyBlind({ planted: 12, found: 6 }, earlier)).toContain('196 of 200');
});

test('a self-test is due after the first run and then after every third run', () => {
  expect(isControlDue(0, 0)).toBe(false);
  expect(isControlDue(1, 0)).toBe(true);
  expect(isControlDue(3, 1)).toBe(false);
  expect(isControlDue(4, 1)).toBe(true);
});
