import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { type BenchOperation, OperationStream } from './operations.ts';
import { deriveValuePair, isValueOfKey } from './values.ts';

const DATA = { keys: 10, distribution: 'uniform', valueBytes: 100 } as const;
const operationOf = (type: BenchOperation['type'], readShare = 0): BenchOperation => ({
  name: type,
  type,
  readShare,
  model: 'cas-register',
  readMode: 'x',
});

function draws(operation: BenchOperation, stream = new OperationStream(DATA, [operation], '1')) {
  return Array.from({ length: 1000 }, stream.createSampler(operation));
}

test('a mixed load has the requested share of reads', () => {
  const reads = draws(operationOf('mixed', 0.9)).filter(({ f }) => f === 'read').length;
  expect(reads).toBeGreaterThan(850);
  expect(reads).toBeLessThan(950);
});

test('a seed determines the stream, and a second sampler continues it', () => {
  const write = operationOf('write');
  const stream = new OperationStream(DATA, [write], '1');
  expect(draws(write, stream)).toEqual(draws(write));
  expect(draws(write, stream).map(({ key }) => key)).not.toEqual(
    draws(write).map(({ key }) => key),
  );
});

test.for([1, 9, 10, 100, 200_000])('values of %i bytes have that size', (valueBytes) => {
  const stream = new OperationStream({ ...DATA, valueBytes }, [operationOf('write')], '1');
  const writes = [...stream.initialWrites()];
  expect(new Set(writes.map(({ key }) => key)).size).toBe(DATA.keys);
  for (const { key = '', value: written } of writes) {
    for (const value of [written, ...deriveValuePair(key, { valueBytes })]) {
      expect(value).toHaveLength(valueBytes);
      expect(isValueOfKey(value, key, valueBytes)).toBe(true);
      expect(isValueOfKey(value, `${key}0`, valueBytes)).toBe(valueBytes < 10);
    }
  }
});

test('written values differ, and compress no further than Base64 does', () => {
  const values = draws(operationOf('write')).map(({ value }) => value as string);
  expect(new Set(values).size).toBe(values.length);
  expect(gzipSync(values.join('')).length).toBeGreaterThan(0.7 * values.join('').length);
});

test('half of the CAS operations apply, even after writes', () => {
  const [write, cas] = [operationOf('write'), operationOf('cas')];
  const stream = new OperationStream(DATA, [write, cas], '1');
  const writes = [...stream.initialWrites(), ...draws(write, stream)];
  expect(stream.countInitialWrites()).toBe(writes.length - 1000);
  const store = new Map(writes.map(({ key, value }) => [key, value]));
  const applied = draws(cas, stream).filter(({ key, value }) => {
    const [from, to] = value as [string, string];
    return from !== to && store.get(key) === from && store.set(key, to);
  });
  expect(Math.abs(applied.length - 500)).toBeLessThan(50);
});
