import { expect, test } from 'vitest';
import type { HistoryEvent, Json } from '../../../checker/index.ts';
import { InvariantError } from '../../lib/assert.ts';
import { checkHistoryLinearizability } from './verdict.ts';

/** Creates a sequential history from `[f, key, value]` triples, with one process per operation. */
function sequential(operations: readonly (readonly [string, string, Json])[]): HistoryEvent[] {
  return operations.flatMap(([f, key, value], process) => {
    const common = { process, f, key, time: process };
    const requested = f === 'read' ? null : value;
    return [
      { index: 2 * process, type: 'invoke', ...common, value: requested } as const,
      { index: 2 * process + 1, type: 'ok', ...common, value } as const,
    ];
  });
}

test('a simulated history is checked per key, and the first non-linearizable key is reported', () => {
  const legal = sequential([
    ['write', 'a', 1],
    ['write', 'b', 1],
    ['read', 'a', 1],
  ]);
  expect(checkHistoryLinearizability('rw-register', legal)).toMatchObject({
    valid: true,
    keys: 2,
    operations: 3,
  });
  const stale = sequential([
    ['write', 'a', 1],
    ['write', 'b', 1],
    ['write', 'b', 2],
    ['read', 'b', 1],
  ]);
  const { valid, illegal } = checkHistoryLinearizability('rw-register', stale);
  expect(valid).toBe(false);
  expect(illegal).toMatchObject({ key: 'b', sentence: expect.stringContaining('read') as unknown });
});

test('a key that exceeds the work budget is reported as undecided', () => {
  // Repeated values rule out the fast paths of the checker.
  const long = sequential(
    Array.from({ length: 9000 }, (_, i): [string, string, Json] => [
      i % 2 === 0 ? 'write' : 'read',
      'k',
      Math.floor(i / 2) % 3,
    ]),
  );
  expect(checkHistoryLinearizability('register', long, 0)).toMatchObject({
    valid: 'unknown',
    undecided: ['k'],
  });
  expect(checkHistoryLinearizability('register', long)).toMatchObject({
    valid: true,
    undecided: [],
  });
});

test('a malformed simulated history throws an invariant error', () => {
  const [first, second] = sequential([['write', 'a', 1]]);
  if (first === undefined || second === undefined) throw new Error('one operation has two events');
  expect(() => checkHistoryLinearizability('register', [second, first])).toThrow(InvariantError);
});
