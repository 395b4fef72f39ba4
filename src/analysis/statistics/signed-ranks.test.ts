import { expect, test } from 'vitest';
import { makeRandom } from '../../lib/prng.ts';
import { estimateCenter, criticalRankSum, signedRankPValue } from './signed-ranks.ts';

/** Paired differences on the Hamilton depression scale, from R's help for wilcox.test. */
const DEPRESSION = [0.952, -0.147, 1.022, 0.43, 0.62, 0.59, 0.49, -0.08, 0.01];
/** Generates the same values that were given to R to obtain the expected results. */
const many = (count: number): number[] =>
  Array.from({ length: count }, (_, i) => Math.sin((i + 1) ** 2) * 3 + 0.7 + Math.cos(i + 1) / 7);

test.each([
  { name: 'depression', values: DEPRESSION, p: 0.0390625, level: 0.05, at: [0.46, 0.01, 0.786] },
  { name: 'stricter', values: DEPRESSION, p: 0.0390625, level: 0.01, at: [0.46, -0.1135, 0.987] },
  {
    name: '40 values',
    values: many(40),
    p: 0.5272133391,
    level: 0.005,
    at: [0.3550434589, -0.8818949377, 1.346191252],
  },
])("the signed-rank p-value, estimate and interval match R's wilcox.test: $name", (known) => {
  expect(signedRankPValue(known.values)).toBeCloseTo(known.p, 8);
  const { estimate, low, high } = estimateCenter(known.values, known.level) ?? {};
  [estimate, low, high].forEach((value, i) => expect(value).toBeCloseTo(known.at[i] ?? NaN, 8));
});

test("critical rank sums match R's qsignrank, and the normal approximation is slightly conservative", () => {
  expect([0.005, 0.001, 0.05].map((level) => criticalRankSum(60, level))).toEqual([537, 476, 648]);
  expect(criticalRankSum(9, 0.005)).toBe(0);
  expect(criticalRankSum(9, 0.001)).toBeUndefined();
  const exact = [1714, 1578, 1955];
  [0.005, 0.001, 0.05].forEach((level, i) => {
    const tooStrict = (exact[i] ?? NaN) - (criticalRankSum(100, level) ?? NaN);
    expect(tooStrict).toBeGreaterThanOrEqual(0);
    expect(tooStrict).toBeLessThan(12);
  });
});

test('the signed-rank p-value matches an enumeration of all sign patterns', () => {
  const random = makeRandom(3);
  for (let round = 0; round < 20; round++) {
    const values = Array.from({ length: 9 }, () => random.float() - 0.3);
    const sizes = values.map(Math.abs).toSorted((a, b) => a - b);
    const smallerSum = (isPositive: (rank: number) => boolean): number => {
      const sum = sizes.reduce((total, _, i) => total + (isPositive(i) ? i + 1 : 0), 0);
      return Math.min(sum, 45 - sum);
    };
    const observed = smallerSum((i) => values.includes(sizes[i] ?? NaN));
    let asUnequal = 0;
    for (let signs = 0; signs < 512; signs++) {
      if (smallerSum((i) => ((signs >> i) & 1) === 1) <= observed) asUnequal += 1;
    }
    expect(signedRankPValue(values), `round ${round}`).toBeCloseTo(asUnequal / 512, 12);
  }
});

test('the confidence interval contains exactly the centers that the signed-rank test does not reject', () => {
  const random = makeRandom(4);
  for (const count of [9, 25, 70]) {
    const values = Array.from({ length: count }, () => random.float() ** 2);
    const { low = NaN, high = NaN } = estimateCenter(values, 0.01) ?? {};
    const pValueAt = (centre: number): number =>
      signedRankPValue(values.map((value) => value - centre));
    expect(pValueAt(low - 1e-9)).toBeLessThanOrEqual(0.01);
    expect(pValueAt(low + 1e-9)).toBeGreaterThan(0.01);
    expect(pValueAt(high - 1e-9)).toBeGreaterThan(0.01);
    expect(pValueAt(high + 1e-9)).toBeLessThanOrEqual(0.01);
  }
});

test('all-zero differences give a p-value of 1 and the interval [0, 0]', () => {
  expect(signedRankPValue([0, 0, 0, 0, 0, 0, 0, 0, 0])).toBe(1);
  expect(estimateCenter([0, 0, 0, 0, 0, 0, 0, 0, 0], 0.01)).toEqual({
    estimate: 0,
    low: 0,
    high: 0,
  });
});
