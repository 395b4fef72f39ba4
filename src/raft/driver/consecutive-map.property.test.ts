import fc from 'fast-check';
import { expect, test } from 'vitest';
import { SequentialKeyMap } from './consecutive-map.ts';

const step = fc.oneof(
  { weight: 6, arbitrary: fc.constant('add' as const) },
  { weight: 1, arbitrary: fc.constant('reserve' as const) },
  { weight: 5, arbitrary: fc.record({ remove: fc.nat(200) }) },
);

test('SequentialKeyMap behaves like a Map with consecutive keys under any order of deletions', () => {
  fc.assert(
    fc.property(
      fc.nat(2 ** 30),
      fc.array(step, { maxLength: 600, size: 'max' }),
      (first, steps) => {
        const ring = new SequentialKeyMap<string>(first);
        const model = new Map<number, string>();
        let next = first;
        const seen: unknown[] = [];
        const expected: unknown[] = [];
        for (const [i, what] of steps.entries()) {
          if (what === 'add') {
            seen.push(ring.add(`value ${i}`));
            model.set(next, `value ${i}`);
            expected.push(next);
            next += 1;
          } else if (what === 'reserve') {
            seen.push(ring.allocateKeyWithoutValue());
            expected.push(next);
            next += 1;
          } else {
            // The key is recent, already deleted, or not yet allocated.
            const key = next + 2 - what.remove;
            seen.push(ring.get(key));
            expected.push(model.get(key));
            ring.delete(key);
            model.delete(key);
          }
          seen.push(ring.size, ring.oldest);
          expected.push(model.size, model.values().next().value);
        }
        expect(seen).toEqual(expected);
        expect([...ring.entries()]).toEqual([...model]);
      },
    ),
    { numRuns: 60 },
  );
});

test('SequentialKeyMap allows deleting the current and later entries during iteration', () => {
  const ring = new SequentialKeyMap<string>(7);
  for (const value of ['a', 'b', 'c', 'd']) ring.add(value);
  const seen: string[] = [];
  for (const [key, value] of ring.entries()) {
    seen.push(value);
    ring.delete(key);
    if (value === 'b') ring.delete(9);
  }
  expect(seen).toEqual(['a', 'b', 'd']);
  expect(ring.size).toBe(0);
  expect(ring.add('e')).toBe(11);
});

test('an absent key does not alias a present key in the same ring slot', () => {
  const map = new SequentialKeyMap<number>(100);
  for (let value = 0; value < 64; value++) expect(map.add(value)).toBe(100 + value);
  expect([map.get(99), map.get(100), map.get(163), map.get(164)]).toEqual([
    undefined,
    0,
    63,
    undefined,
  ]);
  for (let value = 64; value < 70; value++) map.add(value);
  expect([map.get(100), map.get(169), map.get(100 + 128)]).toEqual([0, 69, undefined]);
  map.delete(500);
  map.delete(100);
  map.delete(100);
  map.delete(102);
  expect(map).toMatchObject({ size: 68, oldest: 1 });
  expect([...map.entries()].slice(0, 2)).toEqual([
    [101, 1],
    [103, 3],
  ]);
});

test('reserved keys take no space and do not displace stored values', () => {
  const map = new SequentialKeyMap<number>(100);
  for (let key = 100; key < 1000; key++) expect(map.allocateKeyWithoutValue()).toBe(key);
  for (let value = 0; value < 64; value++) expect(map.add(value)).toBe(1000 + value);
  expect(map).toMatchObject({ size: 64, oldest: 0 });
  expect(map.allocateKeyWithoutValue()).toBe(1064);
  expect(map.add(64)).toBe(1065);
  expect([...map.entries()].map(([, value]) => value)).toEqual(
    Array.from({ length: 65 }, (_, i) => i),
  );
});
