import { expect, test } from 'vitest';
import { planRunPair } from './series.ts';

test('each pair runs both variants with the same seed, in random order', () => {
  const pairs = Array.from({ length: 20 }, (_, i) => planRunPair('7', i + 1));
  for (const [i, pair] of pairs.entries()) {
    expect(new Set(pair.map(({ variant }) => variant))).toEqual(new Set([0, 1]));
    expect(pair.map(({ seed }) => seed)).toEqual([`7-${i + 1}`, `7-${i + 1}`]);
  }
  expect(new Set(pairs.map(([first]) => first?.variant))).toEqual(new Set([0, 1]));
  expect(planRunPair('7', 3)).toEqual(pairs[2]);
});
