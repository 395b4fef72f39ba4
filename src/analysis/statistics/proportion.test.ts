import { expect, test } from 'vitest';
import {
  lowerConfidenceBound,
  upperConfidenceBound,
  clopperPearsonInterval,
} from './proportion.ts';

test.each([
  { count: 0, of: 20, low: 0, high: 0.168433471, most: 0.1391083407, least: 0 },
  {
    count: 3,
    of: 20,
    low: 0.03207093719,
    high: 0.3789268265,
    most: 0.3436638043,
    least: 0.02271141557,
  },
  { count: 20, of: 20, low: 0.831566529, high: 1, most: 1, least: 0.7943282347 },
  {
    count: 1,
    of: 1000,
    low: 2.531748749e-5,
    high: 0.00555892428,
    most: 0.004734993575,
    least: 1.005028535e-5,
  },
  {
    count: 50,
    of: 400,
    low: 0.09421851469,
    high: 0.1614586594,
    most: 0.1555372374,
    least: 0.08918179787,
  },
])("Clopper-Pearson bounds match R's binom.test for $count of $of", ({ count, of, ...known }) => {
  const { low, high } = clopperPearsonInterval({ count, of });
  expect(low).toBeCloseTo(known.low, 9);
  expect(high).toBeCloseTo(known.high, 9);
  expect(upperConfidenceBound({ count, of })).toBeCloseTo(known.most, 9);
  expect(lowerConfidenceBound({ count, of }, 0.99)).toBeCloseTo(known.least, 9);
});

test('an empty sample gives the interval [0, 1], and an invalid count is rejected', () => {
  expect(clopperPearsonInterval({ count: 0, of: 0 })).toEqual({ low: 0, high: 1 });
  expect(() => upperConfidenceBound({ count: 3, of: 2 })).toThrow('3 occurrences in 2 runs');
  expect(() => lowerConfidenceBound({ count: -1, of: 2 })).toThrow(RangeError);
});
