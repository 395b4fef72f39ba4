// The clock of these tests counts the steps of the model, so no result depends on the machine.
import { describe, expect, test } from 'vitest';
import { checkHistory, checkKey } from '../../check.ts';
import { pair, type HistoryEvent, type Json, type KeyVerdict } from '../../index.ts';
import type { Call, Outcome, OwnModel } from '../../models/own-model-contract.ts';
import { modelOf } from '../../models/own-model.ts';

interface Log {
  readonly length: number;
  readonly digest: number;
  readonly isArmed: boolean;
}

const STEPS_MAX = 300_000;
const digestOf = (digest: number, record: number): number => (31 * digest + record) % 1_000_000_007;

/** The digest depends on the order of the records, so no search can try all their subsets. */
function stepLog(state: Log, { f, input }: Call): readonly Outcome<Log>[] {
  const { length, digest, isArmed } = state;
  if (f === 'read') return [{ state, output: { length, digest } }];
  if (f === 'append')
    return [{ state: { ...state, length: length + 1, digest: digestOf(digest, Number(input)) } }];
  if (f === 'arm') return [{ state: { ...state, isArmed: true } }];
  const isReset = f === 'reset' || (f === 'reset-if-armed' && isArmed);
  return [{ state: isReset ? { ...state, length: 0 } : state }];
}

const plainLog: OwnModel<Log> = {
  name: 'log',
  functions: ['read', 'append', 'reset', 'arm', 'reset-if-armed', 'ping'],
  initial: { length: 0, digest: 0, isArmed: false },
  step: stepLog,
  isReadOnly: ({ f }) => f === 'read',
};
const log: OwnModel<Log> = {
  ...plainLog,
  counter: {
    of: ({ length }) => length,
    seenBy: ({ f, output }) => (f === 'read' ? (output as { length: number }).length : undefined),
  },
};

/** A call without an output has timed out. */
type Recorded = readonly [f: string, input: Json, output?: Json];

const LOST_RECORDS = Array.from({ length: 40 }, (_, i) => 100 + i);
const PREFIX: readonly Recorded[] = [
  ...LOST_RECORDS.map((record): Recorded => ['append', record]),
  ['append', 1, null],
  ['append', 2, null],
  ['read', null, { length: 2, digest: 33 }],
];
/** The digest after half of the lost records, in an order that no search guesses. */
const HIDDEN_DIGEST = LOST_RECORDS.filter((record) => record % 2 === 0)
  .toSorted((a, b) => (a % 7) - (b % 7))
  .reduce(digestOf, 33);
const STALE_READ: Recorded = ['read', null, { length: 1, digest: 1 }];

function prepare(own: OwnModel<Log>, calls: readonly Recorded[], memoryBytesMax = 2 ** 30) {
  const events = calls
    .flatMap(([f, input, output], process) => [
      { type: 'invoke' as const, process, f, value: input },
      {
        type: output === undefined ? ('info' as const) : ('ok' as const),
        process,
        f,
        value: output ?? input,
      },
    ])
    .map((event, index): HistoryEvent => ({ ...event, index, time: index }));
  const paired = pair(events);
  if (!paired.ok) throw new Error('malformed history');
  let steps = 0;
  const model = modelOf({ ...own, step: (state, call) => (steps++, own.step(state, call)) });
  const budget = { now: () => steps, deadlineNs: STEPS_MAX, memoryBytesMax };
  return [paired.history.operations, model, budget] as const;
}

const check = (...given: Parameters<typeof prepare>): KeyVerdict => checkKey(...prepare(...given));

test('without a declaration, the undecided check names the stale read and the reason', () => {
  expect(check(plainLog, [...PREFIX, STALE_READ])).toMatchObject({
    valid: 'unknown',
    progress: {
      completionsProven: 3,
      stoppedAt: {
        operation: { id: 2 * PREFIX.length, f: 'read' },
        rejection: expect.stringContaining('length is 1 instead of 2'),
      },
    },
  });
});

test.each([
  ['enough', 2 ** 30],
  ['too little', 2 ** 19],
])('with %s memory for the plain search, two operations show that the counter fell', (_, bytes) => {
  const verdict = check(log, [...PREFIX, STALE_READ, ['append', 3, null]], bytes);
  const ids = [2 * PREFIX.length - 2, 2 * PREFIX.length];
  expect(verdict).toMatchObject({
    valid: false,
    counter: { type: 'relied-on' },
    sentence: expect.stringMatching(
      /counter at 1, but read had seen 2.*relies on the model's decl/,
    ),
    stuck: { operation: { id: ids[1] }, isExact: true },
    counterexample: { operations: ids.map((id) => ({ operation: { id } })) },
  });
});

test('a counter that has not fallen still limits the timeouts that may have taken effect', () => {
  expect(check(log, [...PREFIX, ['read', null, { length: 3, digest: 5 }]])).toMatchObject({
    valid: false,
    counter: { type: 'relied-on' },
    sentence: expect.stringContaining("relies on the model's declaration"),
  });
});

test('a violation that the plain search proves does not rely on the declaration', () => {
  const verdict = check(log, [...PREFIX.slice(-5), STALE_READ]);
  expect(verdict.valid).toBe(false);
  expect(verdict.counter).toBeUndefined();
});

test('with few timeouts, the plain search gets the time to decide without the declaration', () => {
  const [operations, model, budget] = prepare(log, [...PREFIX.slice(-9), STALE_READ]);
  const verdict = checkKey(operations, model, { ...budget, deadlineNs: Infinity });
  expect(verdict.valid).toBe(false);
  expect(verdict.counter).toBeUndefined();
});

test('a key does not rely on a declaration that a later key shows to be wrong', () => {
  const [stale, model, budget] = prepare(log, [...PREFIX, STALE_READ]);
  const appends = Array.from({ length: 50 }, (): Recorded => ['append', 1, null]);
  const [reset] = prepare(log, [...appends, ['reset', null, null]]);
  const operations = [...stale, ...reset.map((one) => ({ ...one, key: 'other' }))];
  const counter = { type: 'wrong' };
  expect(checkHistory(operations, model, budget).keys).toMatchObject([
    { key: 'other', valid: true, counter },
    { valid: 'unknown', counter },
  ]);
});

describe('a wrong declaration does not refute a valid history that is too hard to decide', () => {
  const afterReset: Recorded = ['read', null, { length: 0, digest: HIDDEN_DIGEST }];
  const pings = Array.from({ length: 100 }, (): Recorded => ['ping', null, null]);
  const wrapping: OwnModel<Log> = {
    ...log,
    step: (state, call) =>
      stepLog(state, call).map((one) => ({
        ...one,
        state: { ...one.state, length: one.state.length % 22 },
      })),
  };

  test.each<readonly [string, OwnModel<Log>, readonly Recorded[], string]>([
    ['a reset timed out', log, [['reset', null], afterReset], 'reset'],
    ['a reset completed', log, [['reset', null, null], afterReset], 'reset'],
    [
      'a timeout enables a reset long before the read',
      log,
      [['arm', null], ...pings, ['reset-if-armed', null, null], ...pings, afterReset],
      'reset-if-armed',
    ],
    ['the counter wraps around', wrapping, [afterReset], 'from 21 to 0'],
  ])('if %s', (_, model, calls, problem) => {
    const verdict = check(model, [...PREFIX, ...calls]);
    expect(verdict.valid).not.toBe(false);
    expect(verdict.counter).toEqual({ type: 'wrong', problem: expect.stringContaining(problem) });
  });

  test('if seenBy takes the error code of one hidden state for the counter', () => {
    const error = { length: 0, digest: -1 };
    const failing: OwnModel<Log> = {
      ...log,
      step: (state, call) =>
        call.f === 'read' && state.digest === HIDDEN_DIGEST
          ? [{ state, output: error }]
          : stepLog(state, call),
    };
    expect(check(failing, [...PREFIX, ['read', null, error]]).valid).not.toBe(false);
  });
});

test('a declaration that throws is reported, and the search decides without it', () => {
  const counter = { of: (): number => Number.NaN, seenBy: () => undefined };
  expect(check({ ...log, counter }, PREFIX)).toMatchObject({
    valid: true,
    counter: { type: 'wrong', problem: expect.stringContaining('expected a finite number') },
  });
});
