import { describe, expect, test } from 'vitest';
import { checkKey } from '../check.ts';
import type { Json } from '../history/history.ts';
import { pair } from '../index.ts';
import type { OwnModel } from './own-model-contract.ts';
import { modelOf } from './own-model.ts';
import { callWithSharedValue } from './shared-values.ts';

type Entry = readonly [type: 'invoke' | 'ok', process: number, f: string, value: Json];

function check<State>(own: OwnModel<State>, entries: readonly Entry[], memoryBytesMax = 2 ** 30) {
  const paired = pair(
    entries.map(([type, process, f, value], index) => ({
      type,
      process,
      f,
      value,
      index,
      time: index,
    })),
  );
  if (!paired.ok) throw new Error('malformed history');
  return checkKey(paired.history.operations, modelOf(own), {
    now: () => 0,
    deadlineNs: 1,
    memoryBytesMax,
  });
}

const call = (f: string, input: Json, output = input): Entry[] => [
  ['invoke', 0, f, input],
  ['ok', 0, f, output],
];
const repeat = (count: number, amount: number) =>
  Array.from({ length: count }, () => call('add', amount)).flat();

interface Sum {
  sum: number;
}
const BY_SUM = { equal: (a: Sum, b: Sum) => a.sum === b.sum, hash: ({ sum }: Sum) => sum };

describe.each([
  ['JSON states', {}],
  ['equal and hash', BY_SUM],
  ['several outcomes', { isNondeterministic: true }],
])('a mutation in a rare branch, with %s', (_, members) => {
  const createCounter = (): OwnModel<Sum> => ({
    name: 'counter',
    functions: ['add', 'get'],
    initial: { sum: 0 },
    ...members,
    step(before, { f, input }) {
      if (f === 'get') return [{ state: before, output: before.sum }];
      const state = input === 77 || input === 0 ? before : { ...before };
      state.sum += Number(input);
      return [{ state }];
    },
  });

  test('refutes no history', () => {
    expect(() =>
      check(createCounter(), [...repeat(100, 1), ...call('add', 77), ...call('get', null, 5)]),
    ).toThrow('step mutates its state');
  });

  test('is reported if it changes the initial state, which other keys use', () => {
    expect(() => check(createCounter(), [...repeat(600, 0), ...call('add', 77)])).toThrow(
      'step mutates its state',
    );
  });
});

test('a model that sorts an input in place changes no other operation', () => {
  const own: OwnModel<null> = {
    name: 'lists',
    functions: ['least', 'first'],
    initial: null,
    step(state, { f, input }) {
      const list = input as number[];
      if (f === 'least') list.sort((a, b) => a - b);
      return [{ state, output: list[0] ?? null }];
    },
  };
  const withFirst = (first: number) =>
    check(own, [...call('least', [2, 1], 1), ...call('first', [2, 1], first)]).valid;
  expect([withFirst(2), withFirst(1)]).toEqual([true, false]);
});

test('changes of a shared value are undone, and an unchanged value keeps its identity', () => {
  const value: { list: number[]; old?: number; added?: number } = { list: [1, 2], old: 1 };
  const changed = callWithSharedValue(value, (one) => {
    one.list.push(3);
    delete one.old;
    return Object.assign(one, { added: 1 });
  });
  expect(changed).toEqual({ list: [1, 2, 3], added: 1 });
  expect(value).toEqual({ list: [1, 2], old: 1 });
  expect(callWithSharedValue(value, (one) => one)).toBe(value);
});

test.each([
  [false, { valid: 'unknown', reason: 'memory' }],
  [true, { valid: true }],
])('the memory budget counts states with equal and hash (shared data: %s)', (isShared, verdict) => {
  const own: OwnModel<Sum & { data: Uint8Array }> = {
    name: 'large',
    functions: ['add'],
    initial: { sum: 0, data: new Uint8Array(100_000) },
    ...BY_SUM,
    step: ({ sum, data }) => [{ state: { sum: sum + 1, data: isShared ? data : data.slice() } }],
  };
  expect(check(own, repeat(1000, 1), 2 ** 25)).toMatchObject(verdict);
});
