import { expect, test } from 'vitest';
import { makeRandom } from '../../../lib/prng.ts';
import { initialKeyWrites, type BenchOperation, createOperationSampler } from './operations.ts';

const DATA = { keys: 10, distribution: 'uniform', valueBytes: 7 } as const;

function draws(type: BenchOperation['type'], readShare: number) {
  const operation = { name: type, type, readShare, model: 'cas-register', readMode: 'x' };
  const draw = createOperationSampler(operation, DATA);
  const random = makeRandom(1);
  return Array.from({ length: 1000 }, () => draw(random));
}

test('a mixed load has the requested share of reads', () => {
  const reads = draws('mixed', 0.9).filter(({ f }) => f === 'read').length;
  expect(reads).toBeGreaterThan(850);
  expect(reads).toBeLessThan(950);
});

test('written values have the requested size, and the initial writes cover all keys', () => {
  const first = [...initialKeyWrites(DATA)];
  const keys = new Set(first.map(({ key }) => key));
  expect(keys.size).toBe(DATA.keys);
  for (const { f, key, value } of [...first, ...draws('write', 0)]) {
    expect(f).toBe('write');
    expect(keys).toContain(key);
    expect(value).toHaveLength(DATA.valueBytes);
  }
});

test('a benchmark CAS expects one of the two possible values and writes the other', () => {
  const values = new Set(initialKeyWrites(DATA).map(({ value }) => value));
  const pairs = draws('cas', 0).map(({ value }) => value as readonly string[]);
  expect(pairs.some(([from = '']) => values.has(from))).toBe(true);
  for (const [from, to] of pairs) expect(from).not.toBe(to);
});
