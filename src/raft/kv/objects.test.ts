import { expect, test } from 'vitest';
import type { Command } from './commands.ts';
import { APPENDED_VALUE_LENGTH_MAX, SET_SIZE_LIMITS, TXN_RESPONSE_CHARS_MAX } from './limits.ts';
import type { CommandResult } from './result.ts';
import { encodeTimestampedCommand } from './stamped-command.ts';
import { StateMachine } from './state-machine.ts';

/** Returns a state machine and a function that applies one command at a given log time. */
function log() {
  const machine = new StateMachine();
  let index = 0;
  const apply = (command: Command, timeMs = 0): CommandResult => {
    const data = encodeTimestampedCommand({ timeMs, acknowledged: 0, command });
    return machine.apply({ index: ++index, data }).result;
  };
  return { machine, apply };
}

const CONFLICT = { type: 'refused', reason: 'conflict' };
const MISSED = { type: 'done', applied: false, value: null };
const DONE = { type: 'done', applied: true, value: null };

test('put, delete and cas update a value, with null meaning absent', () => {
  const { machine, apply } = log();
  expect(machine.read('a')).toBeNull();
  expect(apply({ type: 'cas', key: 'a', from: null, to: '1' })).toEqual(DONE);
  expect(apply({ type: 'cas', key: 'a', from: null, to: '2' })).toEqual(MISSED);
  expect(machine.read('a')).toBe('1');
  expect(apply({ type: 'put', key: 'a', value: '' })).toEqual(DONE);
  expect(machine.read('a')).toBe('');
  expect(apply({ type: 'cas', key: 'a', from: '', to: null })).toEqual(DONE);
  expect(machine.read('a')).toBeNull();
  apply({ type: 'put', key: 'b', value: 'x' });
  expect(apply({ type: 'delete', key: 'b' })).toEqual(DONE);
  expect(machine.size).toBe(0);
});

test.each(['x', '', ' 1', '1 ', '01', '-0', '1.0', '1e3', '0x1', '9007199254740992', 'NaN'])(
  'incr rejects the value "%s", which is not a canonical safe integer',
  (value) => {
    const { machine, apply } = log();
    apply({ type: 'put', key: 'n', value });
    expect(apply({ type: 'incr', key: 'n', by: 1 })).toMatchObject(CONFLICT);
    expect(machine.read('n')).toBe(value);
  },
);

test('incr rejects a sum outside the safe integer range', () => {
  const { machine, apply } = log();
  const { MAX_SAFE_INTEGER: max } = Number;
  expect(apply({ type: 'incr', key: 'n', by: max })).toMatchObject({ value: max });
  expect(apply({ type: 'incr', key: 'n', by: 1 })).toMatchObject(CONFLICT);
  expect(machine.read('n')).toBe(String(max));
  apply({ type: 'incr', key: 'm', by: -max });
  expect(apply({ type: 'incr', key: 'm', by: -1 })).toMatchObject(CONFLICT);
});

test('append is rejected if the value would exceed the size limit', () => {
  const { machine, apply } = log();
  const half = 'é'.repeat(APPENDED_VALUE_LENGTH_MAX / 2);
  expect(apply({ type: 'append', key: 'k', value: half })).toMatchObject({ value: half.length });
  expect(apply({ type: 'append', key: 'k', value: half })).toMatchObject({ applied: true });
  expect(apply({ type: 'append', key: 'k', value: 'x' })).toMatchObject(CONFLICT);
  expect(machine.read('k')).toBe(half + half);
});

test('a transaction runs one branch atomically, and each operation sees the earlier ones', () => {
  const { machine, apply } = log();
  const txn = {
    type: 'txn',
    compares: [
      { key: 'a', is: '=', value: null },
      { key: 'b', is: '!=', value: 'x' },
    ],
    success: [
      { type: 'put', key: 'a', value: '4' },
      { type: 'incr', key: 'a', by: 3 },
      { type: 'get', key: 'a' },
      { type: 'append', key: 'b', value: 'x' },
      { type: 'delete', key: 'a' },
      { type: 'get', key: 'a' },
    ],
    failure: [{ type: 'get', key: 'b' }],
  } as const;
  const first = [null, 7, '7', 1, null, null];
  expect(apply(txn)).toEqual({ type: 'done', applied: true, value: first });
  expect(machine.read('a')).toBeNull();
  expect(apply(txn), 'the comparison on b now fails').toEqual({
    type: 'done',
    applied: false,
    value: ['x'],
  });
});

test('a transaction has no effect if one of its operations is rejected', () => {
  const { machine, apply } = log();
  apply({ type: 'put', key: 'word', value: 'x' });
  const success = [
    { type: 'put', key: 'a', value: '1' },
    { type: 'delete', key: 'word' },
    { type: 'append', key: 'word', value: 'y' },
    { type: 'incr', key: 'word', by: 1 },
  ] as const;
  expect(apply({ type: 'txn', compares: [], success, failure: [] })).toMatchObject(CONFLICT);
  expect([machine.read('a'), machine.read('word')]).toEqual([null, 'x']);
});

test('a transaction is rejected if its response would be too large', () => {
  const { apply } = log();
  apply({ type: 'put', key: 'k', value: 'x'.repeat(TXN_RESPONSE_CHARS_MAX / 2) });
  const get = { type: 'get', key: 'k' } as const;
  const txn = (...success: readonly (typeof get)[]): Command => ({
    type: 'txn',
    compares: [],
    success,
    failure: [],
  });
  expect(apply(txn(get))).toMatchObject({ applied: true });
  expect(apply(txn(get, get, get))).toMatchObject(CONFLICT);
});

test('a set has no duplicates, is read in sorted order, and rejects additions when full', () => {
  const { machine, apply } = log();
  const add = (element: string) => apply({ type: 'set-add', key: 's', element });
  for (const element of ['b', 'a', '']) expect(add(element)).toEqual(DONE);
  expect(add('a')).toEqual(MISSED);
  expect(machine.read('s', 'set')).toEqual(['', 'a', 'b']);
  expect(machine.read('', 'set'), 'another set is unaffected').toEqual([]);
  expect(apply({ type: 'set-remove', key: 's', element: 'a' })).toEqual(DONE);
  expect(apply({ type: 'set-remove', key: 's', element: 'a' })).toEqual(MISSED);
  expect(add('x'.repeat(SET_SIZE_LIMITS.units))).toMatchObject(CONFLICT);
  for (let i = 2; i < SET_SIZE_LIMITS.elements; i++) add(String(i));
  expect(add('one more')).toMatchObject(CONFLICT);
  expect(add('b'), 'the element is already in the set').toEqual(MISSED);
  apply({ type: 'set-remove', key: 's', element: 'b' });
  expect(add('one more')).toEqual(DONE);
});

test('a queue is FIFO, returns null when empty, and then occupies no rows', () => {
  const { machine, apply } = log();
  const dequeue = (key: string) => apply({ type: 'dequeue', key });
  expect(dequeue('q')).toEqual(MISSED);
  for (const element of ['1', '2', '1']) apply({ type: 'enqueue', key: 'q', element });
  apply({ type: 'enqueue', key: 'r', element: 'other' });
  expect(machine.read('q', 'queue')).toBe(3);
  expect(dequeue('q')).toEqual({ ...DONE, value: '1' });
  expect(dequeue('q')).toEqual({ ...DONE, value: '2' });
  expect(dequeue('q')).toEqual({ ...DONE, value: '1' });
  expect(dequeue('q')).toEqual(MISSED);
  expect(dequeue('r')).toEqual({ ...DONE, value: 'other' });
  expect(machine.size).toBe(0);
});

const acquire = (ttlMs: number): Command => ({ type: 'acquire', key: 'l', owner: 'me', ttlMs });

test('a lock has one holder until it is released or expires in log time', () => {
  const { machine, apply } = log();
  expect(apply(acquire(100), 10)).toMatchObject({ applied: true, value: 1 });
  expect(machine.read('l', 'lock')).toEqual({ owner: 'me', token: 1, leftMs: 100 });
  expect(apply(acquire(100), 109), 'a lock is not reentrant').toEqual(MISSED);
  expect(
    apply({ type: 'release', key: 'l', token: 2 }, 109),
    'the token does not hold the lock',
  ).toEqual(MISSED);
  expect(apply(acquire(100), 110)).toMatchObject({ applied: true, value: 4 });
  expect(apply({ type: 'release', key: 'l', token: 1 }, 111), 'the token has expired').toEqual(
    MISSED,
  );
  expect(apply({ type: 'release', key: 'l', token: 4 }, 111)).toEqual(DONE);
  expect(machine.read('l', 'lock')).toBeNull();
  expect(apply(acquire(1), 111)).toMatchObject({ value: 7 });
});

test('a renewal resets the TTL to a longer or shorter time, and an expired lock cannot be renewed', () => {
  const { machine, apply } = log();
  const renew = (ttlMs: number): Command => ({ type: 'renew', key: 'l', token: 1, ttlMs });
  apply(acquire(100), 0);
  expect(apply(renew(100), 50)).toEqual(DONE);
  expect(apply(acquire(1), 149)).toEqual(MISSED);
  expect(apply(renew(10), 149)).toEqual(DONE);
  expect(machine.read('l', 'lock')).toMatchObject({ leftMs: 10 });
  expect(apply(renew(100), 159)).toEqual(MISSED);
  expect(apply(acquire(1), 159)).toMatchObject({ applied: true });
});

test('expired locks are garbage-collected, and renewed locks are not', () => {
  const { machine, apply } = log();
  for (const key of ['a', 'b', 'c']) {
    apply({ type: 'acquire', key, owner: '', ttlMs: 100 });
  }
  apply({ type: 'renew', key: 'b', token: 2, ttlMs: 500 }, 50);
  apply({ type: 'delete', key: 'x' }, 100);
  expect(machine.size).toBe(1);
  expect(machine.read('b', 'lock')).toMatchObject({ token: 2 });
  apply({ type: 'delete', key: 'x' }, 550);
  expect(machine.size).toBe(0);
});

test('a value, a set, a queue and a lock with the same key are independent', () => {
  const { machine, apply } = log();
  apply({ type: 'put', key: 'k', value: 'v' });
  apply({ type: 'set-add', key: 'k', element: 'e' });
  apply({ type: 'enqueue', key: 'k', element: '1' });
  apply({ type: 'acquire', key: 'k', owner: 'me', ttlMs: 9 });
  apply({ type: 'delete', key: 'k' });
  expect(machine.read('k')).toBeNull();
  expect(machine.read('k', 'set')).toEqual(['e']);
  expect(machine.read('k', 'queue')).toBe(1);
  expect(machine.read('k', 'lock')).toMatchObject({ owner: 'me' });
});
