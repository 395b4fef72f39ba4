import { expect, test } from 'vitest';
import { chanceOfFewer, isControlDue, whyBlind } from './controls.ts';

test('the chance of finding so few is that of drawing them from one urn', () => {
  // R: phyper(0, 10, 10, 5), fisher.test(matrix(c(3, 9, 10, 2), 2), alternative = "less")
  expect(chanceOfFewer({ planted: 5, found: 0 }, { planted: 15, found: 10 })).toBeCloseTo(
    252 / 15504,
    10,
  );
  expect(chanceOfFewer({ planted: 4, found: 4 }, { planted: 9, found: 3 })).toBeCloseTo(1, 10);
});

test('a night that found no planted bug proved nothing, and one that planted none is not judged', () => {
  expect(whyBlind({ planted: 3, found: 0 }, { planted: 0, found: 0 })).toContain('none of 3');
  expect(whyBlind({ planted: 0, found: 0 }, { planted: 90, found: 90 })).toBeUndefined();
});

test('a night that found significantly fewer than earlier ones proved nothing', () => {
  const earlier = { planted: 200, found: 196 };
  expect(whyBlind({ planted: 12, found: 11 }, earlier)).toBeUndefined();
  expect(whyBlind({ planted: 12, found: 6 }, earlier)).toContain('196 of 200');
});

test('a bug is planted early, and then after every third run', () => {
  expect(isControlDue(0, 0)).toBe(false);
  expect(isControlDue(1, 0)).toBe(true);
  expect(isControlDue(3, 1)).toBe(false);
  expect(isControlDue(4, 1)).toBe(true);
});
