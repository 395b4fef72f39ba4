import { expect, test } from 'vitest';
import { makeRandom } from '../../../lib/prng.ts';
import { KEY_DISTRIBUTIONS, createKeySampler } from './keys.ts';

const KEYS = 100;
const DRAWS = 20_000;

function counts(distribution: (typeof KEY_DISTRIBUTIONS)[number]): readonly number[] {
  const draw = createKeySampler(KEYS, distribution);
  const random = makeRandom(1);
  const found = Array.from({ length: KEYS }, () => 0);
  for (let i = 0; i < DRAWS; i++) {
    const key = draw(random);
    found[key] = (found[key] ?? NaN) + 1;
  }
  return found;
}

test('every key distribution draws all keys in range and no others', () => {
  for (const distribution of KEY_DISTRIBUTIONS) {
    const found = counts(distribution);
    expect(found).toHaveLength(KEYS);
    expect(Math.min(...found)).toBeGreaterThan(0);
  }
});

test('the uniform distribution draws all keys about equally often', () => {
  expect(Math.max(...counts('uniform'))).toBeLessThan((2 * DRAWS) / KEYS);
});

test('the zipfian distribution draws key i in proportion to 1 / (i + 1)^0.99', () => {
  const found = counts('zipfian');
  const [first = 0, second = 0] = found;
  const tenth = found[9] ?? 0;
  expect(first / second).toBeCloseTo(2 ** 0.99, 0);
  expect(first / tenth).toBeGreaterThan(7);
  expect(first / tenth).toBeLessThan(14);
});

test('the zipfian distribution of ten million keys gives the first key its theoretical share', () => {
  const draw = createKeySampler(10_000_000, 'zipfian');
  const random = makeRandom(2);
  const keys = Array.from({ length: DRAWS }, () => draw(random));
  // The sum of 1 / i^0.99 for i up to 10^7 is 18.07.
  expect(keys.filter((key) => key === 0).length / DRAWS).toBeCloseTo(1 / 18.07, 2);
  expect(Math.max(...keys)).toBeGreaterThan(9_000_000);
  expect(Math.max(...keys)).toBeLessThan(10_000_000);
});
