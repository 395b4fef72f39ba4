import { expect, test } from 'vitest';
import { makeRandom } from './prng.ts';

test('the same seed gives the same random sequence, and a different seed a different one', () => {
  const draw = (seed: string) => {
    const random = makeRandom(seed);
    return Array.from({ length: 20 }, () => random.integer(0, 1_000_000));
  };
  expect(draw('a')).toEqual(draw('a'));
  expect(draw('a')).not.toEqual(draw('b'));
});

test("forking a generator does not change the parent's sequence", () => {
  const plain = makeRandom(1);
  const forking = makeRandom(1);
  forking.fork('x').float();
  expect(forking.float()).toBe(plain.float());
});

test('random integers cover both inclusive bounds and nothing outside them', () => {
  const random = makeRandom(2);
  const seen = new Set(Array.from({ length: 500 }, () => random.integer(3, 6)));
  expect([...seen].toSorted((a, b) => a - b)).toEqual([3, 4, 5, 6]);
});

test('shuffle returns a permutation of its input', () => {
  const items = Array.from({ length: 50 }, (_, i) => i);
  const shuffled = makeRandom(3).shuffle(items);
  expect(shuffled).not.toEqual(items);
  expect(shuffled.toSorted((a, b) => a - b)).toEqual(items);
});
