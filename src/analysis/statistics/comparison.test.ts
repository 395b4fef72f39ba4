import { expect, test } from 'vitest';
import { makeRandom, type SeededRandomGenerator } from '../../lib/prng.ts';
import {
  comparePairs,
  type PairedComparisonResult,
  type MeasurementPair,
  compareSamples,
  findOutlierPairs,
} from './comparison.ts';

/** Returns an approximately standard normal variate. */
function drawNormal(random: SeededRandomGenerator): number {
  return Array.from({ length: 12 }, () => random.float()).reduce((sum, x) => sum + x, -6);
}

/** Draws pairs of log-normal measurements on a machine that gradually slows down. */
function drawPairs(
  random: SeededRandomGenerator,
  count: number,
  ratio: number,
  spread: number,
): MeasurementPair[] {
  return Array.from({ length: count }, (_, i) => {
    const run = (): number => (10 + i / 10) * Math.exp((spread / Math.SQRT2) * drawNormal(random));
    return { base: run(), other: ratio * run() };
  });
}

/** Tests after every pair and stops when done, as `gong compare` does. */
function measure(pairs: readonly MeasurementPair[], precision: number): PairedComparisonResult {
  for (let count = 1; count < pairs.length; count++) {
    const found = comparePairs(pairs.slice(0, count), { precision });
    if (found.isDone) return found;
  }
  return comparePairs(pairs, { precision });
}

const share = <T>(all: readonly T[], is: (one: T) => boolean): number =>
  all.filter(is).length / all.length;

test('testing after every pair reports identical variants as different in under 6 % of trials', () => {
  const random = makeRandom(1);
  const found = Array.from({ length: 300 }, () => measure(drawPairs(random, 60, 1, 0.08), 0.05));
  expect(share(found, ({ answer }) => answer === 'greater' || answer === 'less')).toBeLessThan(
    0.06,
  );
  expect(share(found, ({ answer }) => answer === 'same')).toBeGreaterThan(0.5);
});

test('the repeated confidence intervals jointly cover the true ratio in about 95 % of trials', () => {
  const random = makeRandom(2);
  const isOnceWrong = Array.from({ length: 300 }, () => {
    const pairs = drawPairs(random, 40, 1.3, 0.2);
    return pairs.some((_, i) => {
      const { low, high } = comparePairs(pairs.slice(0, i + 1), { precision: 0.05 });
      return low !== null && high !== null && (low > 1.3 || high < 1.3);
    });
  });
  expect(share(isOnceWrong, Boolean)).toBeLessThan(0.07);
  expect(share(isOnceWrong, Boolean)).toBeGreaterThan(0.01);
});

test('a 10 % slowdown or speedup is detected within 60 pairs with 15 % noise', () => {
  const random = makeRandom(3);
  const answers = (ratio: number): string[] =>
    Array.from({ length: 80 }, () => measure(drawPairs(random, 60, ratio, 0.15), 0.05).answer);
  expect(share(answers(1.1), (answer) => answer === 'greater')).toBeGreaterThan(0.8);
  expect(share(answers(1 / 1.1), (answer) => answer === 'less')).toBeGreaterThan(0.8);
});

test('a large difference ends the comparison long before the target precision is reached', () => {
  const random = makeRandom(4);
  const found = measure(drawPairs(random, 400, 3, 0.3), 0.05);
  expect(found.answer).toBe('greater');
  expect(found.pairs).toBeLessThan(15);
  expect(found.ratio).toBeCloseTo(3, 0);
});

test('the estimate of the remaining pairs is accurate to a factor of two', () => {
  const random = makeRandom(5);
  const accuracies: number[] = [];
  for (let round = 0; round < 30; round++) {
    const pairs = drawPairs(random, 200, 1, 0.1);
    const early = comparePairs(pairs.slice(0, 15), { precision: 0.05 });
    if (early.pairsLeft !== null)
      accuracies.push((15 + early.pairsLeft) / measure(pairs, 0.05).pairs);
  }
  expect(accuracies).toHaveLength(30);
  const median = accuracies.toSorted((a, b) => a - b)[15];
  expect(median).toBeGreaterThan(0.5);
  expect(median).toBeLessThan(2);
});

test('swapping the variants inverts the comparison result', () => {
  const random = makeRandom(6);
  const pairs = drawPairs(random, 30, 1.4, 0.1);
  const swapped = pairs.map(({ base, other }) => ({ base: other, other: base }));
  const found = comparePairs(pairs, { precision: 0.05 });
  const mirrored = comparePairs(swapped, { precision: 0.05 });
  expect([found.answer, mirrored.answer]).toEqual(['greater', 'less']);
  expect((found.low ?? NaN) * (mirrored.high ?? NaN)).toBeCloseTo(1, 10);
  expect(mirrored.isDone).toBe(found.isDone);
});

test('a significant difference smaller than the precision is reported as `same`', () => {
  const pairs = Array.from({ length: 20 }, (_, i) => ({ base: 100, other: 101 + (i % 5) / 10 }));
  expect(comparePairs(pairs, { precision: 0.05 })).toMatchObject({ answer: 'same', isDone: true });
  expect(comparePairs(pairs, { precision: 0.005 })).toMatchObject({ answer: 'greater' });
});

test('the first pair gives an estimate, and the third an interval', () => {
  const pairs = [5, 5.1, 5.05].map((other) => ({ base: 1, other }));
  const after = (count: number) => comparePairs(pairs.slice(0, count), { precision: 0.05 });
  expect(after(0)).toMatchObject({ pairs: 0, ratio: null, answer: 'unknown' });
  expect(after(1).ratio).toBeCloseTo(5, 10);
  expect(after(2)).toMatchObject({ low: null, high: null, answer: 'unknown', isDone: false });
  expect(after(3)).toMatchObject({ answer: 'greater', isDone: true });
});

test('equal ratios of a discrete metric get no interval before the eighth pair', () => {
  const pairs = Array.from({ length: 8 }, () => ({ base: 1, other: 2 }));
  expect(comparePairs(pairs.slice(1), { precision: 0.05 }).answer).toBe('unknown');
  expect(comparePairs(pairs, { precision: 0.05 }).answer).toBe('greater');
});

test.for([8, 12, 15, 16])(
  'one disturbed run of %i does not set the interval, and is named',
  (n) => {
    const pairs = Array.from({ length: n }, (_, i) => ({
      base: i === 0 ? 25 : 1,
      other: 1.2 + 0.012 * Math.sin(7 * i),
    }));
    const found = comparePairs(pairs, { precision: 0.05 });
    expect(found).toMatchObject({ answer: 'greater', isDone: true });
    expect(found.low).toBeGreaterThan(1.15);
    expect(found.high).toBeLessThan(1.25);
    expect(findOutlierPairs(pairs, 0)).toEqual([pairs[0]]);
    expect(findOutlierPairs(pairs.slice(1), 0)).toEqual([]);
  },
);

test('a fixed sample gets the textbook t interval', () => {
  // The logarithms are 1, 2 and 3: mean 2, standard error 1 / sqrt(3), t(2) = 4.3027.
  const pairs = [1, 2, 3].map((log) => ({ base: 1, other: Math.exp(log) }));
  const { high } = comparePairs(pairs, { precision: 0.05, isFixedSample: true });
  expect(Math.log(high ?? NaN)).toBeCloseTo(2 + 4.3027 / Math.sqrt(3), 3);
});

test.for([3, 5, 10])('intervals of two independent samples of %i cover the true ratio', (n) => {
  const random = makeRandom(n);
  const draw = (center: number, spread: number): number[] =>
    Array.from({ length: n }, () => center * Math.exp(spread * drawNormal(random)));
  const found = Array.from({ length: 1000 }, () =>
    compareSamples(draw(10, 0.05), draw(13, 0.15), { precision: 0.05 }),
  );
  const missed = share(found, ({ low, high }) => !((low ?? NaN) <= 1.3 && 1.3 <= (high ?? NaN)));
  expect(missed).toBeLessThan(0.07);
  expect(missed).toBeGreaterThan(0.01);
});

test('a measurement of 0 is raised to the resolution, and rejected if no resolution is given', () => {
  const pairs = Array.from({ length: 12 }, () => ({ base: 0, other: 0.4 }));
  expect(comparePairs(pairs, { precision: 0.05, floor: 0.5 }).answer).toBe('same');
  expect(comparePairs(pairs, { precision: 0.05, floor: 0.01 }).ratio).toBeCloseTo(40, 8);
  expect(() => comparePairs(pairs, { precision: 0.05 })).toThrow(/0\.4 to 0:/);
  expect(() => comparePairs([{ base: 1, other: NaN }], { precision: 0.05 })).toThrow(RangeError);
});
