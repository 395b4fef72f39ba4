import { expect, test } from 'vitest';
import { makeRandom } from '../../lib/prng.ts';
import { createServices } from './services.ts';

/** Lets one client write rising values, and returns what both clients read after each write. */
function readAfterWrites(name: string) {
  const service = createServices(makeRandom('1')).get(name);
  const read = (client: string) =>
    Number(service?.(client, { type: 'read', key: 'x' })['value'] ?? -1);
  return Array.from({ length: 200 }, (_, value) => {
    service?.('writer', { type: 'write', key: 'x', value });
    return { value, own: read('writer'), other: read('reader') };
  });
}

test('lin-kv returns the latest value to every client', () => {
  expect(
    readAfterWrites('lin-kv').filter(({ value, own, other }) => own !== value || other !== value),
  ).toEqual([]);
});

test("seq-kv returns past states, but keeps each client's order", () => {
  const reads = readAfterWrites('seq-kv');
  const others = reads.map(({ other }) => other);
  expect(reads.filter(({ value, own }) => own !== value)).toEqual([]);
  expect(reads.some(({ value, other }) => other < value)).toBe(true);
  expect(others).toEqual(others.toSorted((a, b) => a - b));
});

test("lww-kv may miss a client's own write", () => {
  expect(readAfterWrites('lww-kv').some(({ value, own }) => own < value)).toBe(true);
});

test('a compare-and-set creates an absent key only on request', () => {
  const service = createServices(makeRandom('1')).get('lin-kv');
  const cas = { type: 'cas', key: { a: 1, b: 2 }, from: 0, to: [1] };
  expect(service?.('n0', cas)).toMatchObject({ code: 20 });
  expect(service?.('n0', { ...cas, create_if_not_exists: true })).toEqual({ type: 'cas_ok' });
  expect(service?.('n0', { ...cas, key: { b: 2, a: 1 }, from: [1] })).toEqual({ type: 'cas_ok' });
  expect(service?.('n0', { ...cas, from: 5, create_if_not_exists: true })).toMatchObject({
    code: 22,
  });
});
