import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { checkKey } from '../check.ts';
import type { Json } from '../history/history.ts';
import { findNonJson } from '../history/non-json.ts';
import { pair } from '../index.ts';
import { checkModel } from './check-model.ts';
import type { OwnModel } from './own-model-contract.ts';
import { modelOf } from './own-model.ts';
import { isPlainJson } from './plain-json.ts';
import { StateSet } from './state-set.ts';
import { toStrictModel } from './strict-model.ts';

const COUNTING = Array.from({ length: 1000 }, (_, i) => i + 1);
const TICKETS = { name: 'tickets', functions: ['draw'] };

/** Checks sequential calls with these results. An undefined result is a timeout. */
function check<State>(own: OwnModel<State>, results: readonly (Json | undefined)[]) {
  const events = results.flatMap((value, process) => [
    { type: 'invoke' as const, process, value: null },
    {
      type: value === undefined ? ('info' as const) : ('ok' as const),
      process,
      value: value ?? null,
    },
  ]);
  const paired = pair(events.map((event, index) => ({ ...event, f: 'draw', index, time: index })));
  if (!paired.ok) throw new Error('malformed history');
  return checkKey(paired.history.operations, modelOf(own), {
    now: () => 0,
    deadlineNs: 1,
    memoryBytesMax: 2 ** 30,
  });
}

test.each([0, 500])('a model that mutates its state after %i steps is reported', (from) => {
  const own: OwnModel<{ last: number }> = {
    ...TICKETS,
    initial: { last: 0 },
    step(before) {
      const state = before.last < from ? { ...before } : before;
      return [{ state, output: ++state.last }];
    },
  };
  expect(() => check(own, COUNTING)).toThrow('step mutates its state');
});

test.each([700, -1])('a single illegal state is reported, with the output %i', (output) => {
  const own: OwnModel<readonly [number, unknown]> = {
    ...TICKETS,
    initial: [0, null],
    step: ([last]) => [
      last === 699
        ? { state: [700, { at: new Date(0) }], output }
        : { state: [last + 1, {}], output: last + 1 },
    ],
  };
  expect(() => check(own, COUNTING)).toThrow('a state contains an instance of Date');
});

test('the library replays the witness of the repair search', () => {
  let calls = 0;
  const own: OwnModel<number> = {
    ...TICKETS,
    initial: 0,
    step: (last) => [{ state: last + 1, output: ++calls }],
  };
  expect(() => check(own, [...COUNTING, undefined])).toThrow('the witness does not replay');
});

const judging: OwnModel<number> = {
  ...TICKETS,
  initial: 0,
  seesOutput: true,
  step: (last, { output }) =>
    output === undefined || output === last + 1 ? [{ state: last + 1 }] : [],
};

test('a model that sees the output accepts timeouts, and explains a rejection', () => {
  expect(check(toStrictModel(judging), [1, undefined, 3]).valid).toBe(true);
  expect(check(judging, [1, 3])).toMatchObject({
    valid: false,
    stuck: { rejection: 'the model does not allow the result 3 in this state' },
  });
});

test('a model that sees the output must allow a call without one', () => {
  const own: OwnModel<number> = {
    ...judging,
    step: (last, { output }) => (output === last + 1 ? [{ state: output }] : []),
  };
  expect(() => check(own, [1, undefined, 3])).toThrow('could never take effect');
});

test('checkModel compares the judged outcomes with the listed ones', () => {
  const listLaws = (increment: number) => {
    const step: typeof judging.step = (last, call) =>
      call.output === undefined
        ? [{ state: last + increment, output: last + 1 }]
        : judging.step(last, call);
    return checkModel({ ...judging, step }, [{ f: 'draw' }]).map(({ law }) => law);
  };
  expect([listLaws(1), listLaws(2)]).toEqual([[], ['output']]);
});

test('the fast validation accepts JSON, and nothing that the general one rejects', () => {
  const anything = fc.anything({
    withDate: true,
    withMap: true,
    withBigInt: true,
    withSparseArray: true,
  });
  fc.assert(
    fc.property(anything, fc.jsonValue(), (value, valid) => {
      const state = [valid, value];
      expect(isPlainJson(state, [valid, valid]) && findNonJson(state) !== undefined).toBe(false);
      expect(isPlainJson(valid, undefined)).toBe(true);
    }),
    { numRuns: 1000 },
  );
});

test('a set of states keeps states with equal hashes apart, in an order of its own', () => {
  const states = [[1], [2 ** 32 + 1], [1], null, { a: 1, b: 2 }, { b: 2, a: 1 }];
  const [forwards, backwards] = [states, states.toReversed()].map((list) => {
    const set = new StateSet();
    for (const state of list) set.add(state);
    return set.toList();
  });
  expect(forwards).toHaveLength(4);
  expect(forwards).toEqual(backwards);
});
