import { expect, test } from 'vitest';
import { checkModel, type ModelLaw } from './check-model.ts';
import { model as bankAccount } from './examples/bank-account.ts';
import { model as boundedQueue } from './examples/bounded-queue.ts';
import { model as rateLimiter } from './examples/rate-limiter.ts';
import type { OwnModel } from './own-model-contract.ts';

const ACCOUNT_CALLS = [{ f: 'deposit', input: 5 }, { f: 'withdraw', input: 3 }, { f: 'balance' }];

test('the example models obey all model laws', () => {
  expect(checkModel(bankAccount, ACCOUNT_CALLS)).toEqual([]);
  const queueCalls = [{ f: 'put', input: 1 }, { f: 'put', input: 'a' }, { f: 'take' }];
  expect(checkModel(boundedQueue, queueCalls)).toEqual([]);
  expect(checkModel(rateLimiter, [{ f: 'allow' }])).toEqual([]);
});

test('a counter that only rises obeys the laws', () => {
  const counter: OwnModel<number>['counter'] = {
    of: (balance) => balance,
    seenBy: ({ f, output }) => (f === 'balance' ? Number(output) : undefined),
  };
  const savings = { ...bankAccount, functions: ['deposit', 'balance'], counter };
  expect(
    checkModel(
      savings,
      ACCOUNT_CALLS.filter(({ f }) => f !== 'withdraw'),
    ),
  ).toEqual([]);
});

/** An account with an object as its state, which allows more kinds of mistakes. */
const wallet: OwnModel<{ readonly cents: number }> = {
  name: 'wallet',
  functions: ['deposit', 'withdraw', 'balance'],
  initial: { cents: 0 },
  step({ cents }, { f, input }) {
    const amount = Number(input);
    if (f === 'deposit') return [{ state: { cents: cents + amount } }];
    if (f === 'balance') return [{ state: { cents }, output: cents }];
    const isEnough = cents >= amount;
    return [{ state: { cents: isEnough ? cents - amount : cents }, output: isEnough }];
  },
};
const equal = (a: { readonly cents: number }, b: { readonly cents: number }): boolean =>
  a.cents === b.cents;

let callCount = 0;
const BROKEN_MODELS: readonly (readonly [ModelLaw, string, Partial<typeof wallet>])[] = [
  [
    'pure',
    'mutates the state',
    {
      step(state, call) {
        if (call.f === 'deposit') (state as { cents: number }).cents += 1;
        return wallet.step(state, call);
      },
    },
  ],
  ['hash', 'equal, but hash gives', { equal, hash: () => callCount++ }],
  ['hash', 'must be defined together', { equal }],
  ['equal', 'are equal, but', { equal: () => true, hash: () => 0 }],
  ['equal', 'is not equal to itself', { equal: (a, b) => a !== b && equal(a, b), hash: () => 0 }],
  ['equal', 'not symmetric', { equal: (a, b) => a.cents <= b.cents, hash: () => 0 }],
  ['read-only', 'isReadOnly', { isReadOnly: () => true }],
  [
    'counter',
    'lowers the counter from',
    { counter: { of: ({ cents }) => cents, seenBy: () => undefined } },
  ],
  [
    'counter',
    'but seenBy returns 1 for the response',
    { counter: { of: () => 0, seenBy: () => 1 } },
  ],
  ['counter', 'expected a finite number', { counter: { of: () => Number.NaN, seenBy: () => 0 } }],
  ['commutes', 'do not commute', { commutes: () => true }],
  ['commutes', 'not symmetric', { commutes: (a, b) => a.f === 'deposit' && b.f === 'balance' }],
  ['repeatable', 'and then', { step: ({ cents }) => [{ state: { cents }, output: callCount++ }] }],
  ['step', 'throws', { step: () => JSON.parse('nothing') }],
  ['step', 'returns undefined, expected an array', { step: (() => undefined) as never }],
  ['step', 'returns 5 as an outcome', { step: (() => [5]) as never }],
  ['step', 'returns 2 outcomes', { step: (state) => [{ state }, { state: { cents: 9 } }] }],
  ['functions', 'balance is not listed', { functions: ['deposit', 'withdraw'] }],
  ['functions', 'the function close', { functions: [...wallet.functions, 'close'] }],
  ['texts', 'describe returns 5', { describe: (() => 5) as never }],
  ['texts', 'keyOf returns undefined', { keyOf: (() => undefined) as never }],
];

test.each(BROKEN_MODELS)(
  'checkModel reports a violation of the %s law: %s',
  (law, message, wrong) => {
    const problems = checkModel({ ...wallet, ...wrong }, ACCOUNT_CALLS);
    const messages = problems
      .filter((problem) => problem.law === law)
      .map((problem) => problem.message);
    expect(messages.join('\n')).toContain(message);
  },
);

test('a predicate may throw at a sample value, which still reveals a wrong commutes', () => {
  const model: OwnModel<number> = {
    name: 'numbered',
    functions: ['next'],
    initial: 0,
    step: (n) => [{ state: n + 1, output: (list) => (list as readonly number[]).length === n }],
  };
  const calls = [{ f: 'next' }, { f: 'next', input: 1 }];
  expect(checkModel({ ...model, equal: (a, b) => a === b, hash: (n) => n }, calls)).toEqual([]);
  expect(checkModel({ ...model, commutes: () => true }, calls)).toMatchObject([
    { law: 'commutes' },
  ]);
});
