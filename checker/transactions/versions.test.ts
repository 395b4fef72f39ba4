import { expect, test } from 'vitest';
import { parseHistoryText } from './testing/small-history.ts';

test('the library returns the versions of registers as an array, also in a copy of the history', () => {
  const steps = '[[:r :x nil] [:w :y 5] [:r :y 5] [:r :z nil] [:r :x nil]]';
  const lines = ['invoke', 'ok'].map((type) => `{:type :${type}, :process 0, :value ${steps}}\n`);
  const { version, versions } = { ...parseHistoryText(lines.join('')) };
  expect([...version]).toEqual([0, -2, 1, 2, 0]);
  expect(versions).toEqual([
    { key: 0, values: [] },
    { key: 1, values: [5] },
    { key: 2, values: [] },
  ]);
});
