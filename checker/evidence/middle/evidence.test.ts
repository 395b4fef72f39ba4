import { expect, test } from 'vitest';
import { defined } from '../../assert.ts';
import { checkKey } from '../../check.ts';
import type { HistoryEvent, Json, Operation } from '../../history/history.ts';
import { pair } from '../../history/pairing.ts';
import { model as account } from '../../models/examples/bank-account.ts';
import { MODELS } from '../../models/index.ts';
import type { Model } from '../../models/model.ts';
import { modelOf } from '../../models/own-model.ts';
import { verifyCounterexample } from '../verify-counterexample.ts';

const UNLIMITED = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: Infinity };

type Event = readonly [type: HistoryEvent['type'], process: number, f: string, value: Json];

function toOperations(events: readonly Event[]): readonly Operation[] {
  const paired = pair(
    events.map(([type, process, f, value], index) => ({
      index,
      time: index,
      type,
      process,
      f,
      value,
    })),
  );
  if (!paired.ok) throw new Error(paired.error.message);
  return paired.history.operations;
}

function call(f: string, input: Json, output: Json = input): readonly Event[] {
  return [
    ['invoke', 0, f, input],
    ['ok', 0, f, output],
  ];
}

function repeat(count: number, events: (i: number) => readonly Event[]): readonly Event[] {
  return Array.from({ length: count }, (_, i) => events(i)).flat();
}

function refute(events: readonly Event[], model: Model) {
  const history = toOperations(events);
  const verdict = checkKey(history, model, UNLIMITED);
  if (verdict.valid !== false) throw new Error('the history was not refuted');
  const counterexample = defined(verdict.counterexample, 'a counterexample');
  expect(verifyCounterexample(history, model, counterexample)).toBeUndefined();
  const listed = counterexample.operations.map(({ recorded }) => model.describe(recorded));
  return { ...verdict, counterexample, listed };
}

const DEPOSITS = repeat(500, () => call('deposit', 1));
const OVERDRAFT: readonly Event[] = [
  ['invoke', 1, 'withdraw', 300],
  ['invoke', 2, 'withdraw', 400],
  ['ok', 1, 'withdraw', true],
  ['ok', 2, 'withdraw', true],
];

test('two withdrawals that overdraw an account are shown with the balance before them', () => {
  const { counterexample, listed } = refute([...DEPOSITS, ...OVERDRAFT], modelOf(account));
  expect(listed).toEqual(['withdraw 300 → true', 'withdraw 400 → true']);
  expect(counterexample).toMatchObject({ isMinimal: true, before: { state: 500, position: 999 } });
});

test('a counterexample of a short history starts in the initial state', () => {
  const { counterexample } = refute([...call('deposit', 500), ...OVERDRAFT], modelOf(account));
  expect(counterexample.operations).toHaveLength(3);
  expect(counterexample).not.toHaveProperty('start');
});

test('a counterexample starts before the accused operation, however long that took', () => {
  const reads = repeat(300, () => call('balance', null, 500));
  const { counterexample, listed } = refute(
    [...DEPOSITS, ['invoke', 1, 'balance', null], ...reads, ['ok', 1, 'balance', 7]],
    modelOf(account),
  );
  expect(listed).toEqual(['balance → 7']);
  expect(counterexample.before).toEqual({ state: 500, position: 999 });
});

test('a model that fails in a state that only weakening reaches still gets a counterexample', () => {
  // The last withdrawal reaches a fractional balance only if its result is ignored.
  const fragile = modelOf<number>({
    ...account,
    step(balance, request) {
      if (!Number.isInteger(balance)) throw new Error('unexpected balance');
      return account.step(balance, request);
    },
  });
  const events: readonly Event[] = [
    ...DEPOSITS,
    ['invoke', 1, 'withdraw', 0.5],
    ...call('balance', null, 7),
    ['ok', 1, 'withdraw', false],
  ];
  const { stuck, counterexample } = refute(events, fragile);
  expect(stuck).toMatchObject({ isExact: false, operation: { f: 'balance' } });
  expect(counterexample.isMinimal).toBe(false);
});

test('a built-in model without a write of the whole state starts in the middle too', () => {
  const writes = repeat(300, (i) => call('txn', [['write', i % 5, i % 7]]));
  const { counterexample } = refute(
    [...writes, ...call('txn', [['read', 0, null]], [['read', 0, 3]])],
    defined(MODELS.get('txn-kv'), 'a model'),
  );
  expect(counterexample.operations.length).toBeLessThanOrEqual(12);
  expect(counterexample.start).toBeDefined();
});
