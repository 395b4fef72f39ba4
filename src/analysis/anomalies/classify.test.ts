import { expect, test } from 'vitest';
import type { EventType, HistoryEvent, Json } from '../../../checker/index.ts';
import { classifyEvents, UNBOUNDED_SEARCH_LIMITS } from './testing/simulated-run.ts';
import { type Step, buildSequentialHistory } from './testing/steps.ts';

const FINAL = 'final';
const write = (value: number, type: EventType = 'ok'): Step => ({ f: 'write', input: value, type });
const read = (output: Json, node = 'n1'): Step => ({ f: 'read', output, node });
const cas = (from: Json, to: Json, applied = true): Step => ({
  f: 'cas',
  input: [from, to],
  applied,
});
const call = (f: string, input: Json, output: Json = input): Step => ({ f, input, output });
const dequeue = (output: Json): Step => call('dequeue', null, output);
const INDETERMINATE_DEQUEUE: Step = { f: 'dequeue', type: 'info' };
const times = (count: number, step: Step): Step[] => Array.from({ length: count }, () => step);

async function countAnomalyKinds(
  model: string,
  steps: readonly (Step | typeof FINAL)[],
  hasWeakReads = false,
): Promise<Record<string, number>> {
  const { events, finalReadsNs } = buildSequentialHistory(steps);
  const counts: Record<string, number> = {};
  for (const { kind, count } of await classifyEvents(model, events, {
    finalReadsNs,
    hasWeakReads,
  })) {
    counts[kind] = (counts[kind] ?? 0) + count;
  }
  return counts;
}

test.each<[string, string, readonly (Step | typeof FINAL)[], Record<string, number>]>([
  [
    'a missed write that a later read observes',
    'register',
    [write(1), read(null), read(1)],
    { 'stale-read': 1 },
  ],
  [
    'a missed write that is overwritten',
    'register',
    [write(1), read(null), write(2), FINAL, read(2)],
    { 'stale-or-lost': 1 },
  ],
  [
    'a missed write without final reads',
    'register',
    [write(1), write(2), read(1)],
    { 'stale-or-lost': 1 },
  ],
  [
    'writes that the final reads miss',
    'register',
    [write(1), write(2), write(3), FINAL, read(1)],
    { 'lost-write': 2 },
  ],
  [
    'a write that only one final read observes',
    'register',
    [write(1), FINAL, read(null), read(1, 'n2')],
    { 'stale-read': 1 },
  ],
  [
    'an invented value and a loss after a stale read',
    'register',
    [write(1), read(null), read(1), read(7), write(2), FINAL, read(1)],
    { 'stale-read': 1, 'value-never-written': 1, 'lost-write': 1 },
  ],
  ['a value from the future', 'register', [read(1), write(1)], { 'value-never-written': 1 }],
  [
    'the value of a failed write',
    'register',
    [write(1, 'fail'), read(1)],
    { 'failed-write-visible': 1 },
  ],
  [
    'an unacknowledged write that is undone',
    'register',
    [write(1), write(2, 'info'), read(2), read(1)],
    { 'dirty-read': 1 },
  ],
  [
    'an unacknowledged write that another node misses',
    'register',
    [write(1), write(2, 'info'), read(2), read(1, 'n2')],
    { 'stale-or-lost': 1 },
  ],
  [
    'two updates of one version',
    'cas-register',
    [write(1), cas(1, 2), cas(1, 3)],
    { 'lost-update': 1 },
  ],
  [
    'a compare-and-set that fails wrongly after a stale read',
    'cas-register',
    [write(1), read(null), read(1), cas(1, 2, false)],
    { 'stale-read': 1, 'lost-update': 1 },
  ],
  [
    'a repeated step under lagging reads',
    'lagging-register',
    [cas(null, 1), read(null), cas(null, 1)],
    { 'lost-update': 1 },
  ],
  [
    'a chunk appended twice',
    'kv',
    [call('append', 'a1 '), call('get', null, 'a1 a1 ')],
    { duplicate: 1 },
  ],
  [
    'a lost element',
    'set',
    [call('add', 1), call('add', 2), read([2]), FINAL, read([2])],
    { 'lost-write': 1 },
  ],
  [
    'a wrong order after a stale read',
    'append-list',
    [call('append', 1), read([]), call('append', 2), read([2, 1])],
    { 'stale-read': 1, other: 1 },
  ],
  [
    'an element twice in a list',
    'append-list',
    [call('append', 1), read([1, 1])],
    { duplicate: 1 },
  ],
  [
    'an element delivered twice',
    'queue',
    [call('enqueue', 1), dequeue(1), dequeue(1)],
    { duplicate: 1 },
  ],
  [
    'elements out of order',
    'queue',
    [call('enqueue', 1), call('enqueue', 2), dequeue(2), dequeue(1)],
    { other: 1 },
  ],
  [
    'a missing element that no indeterminate dequeue explains',
    'queue',
    [
      call('enqueue', 1),
      INDETERMINATE_DEQUEUE,
      call('enqueue', 2),
      dequeue(null),
      INDETERMINATE_DEQUEUE,
      FINAL,
      dequeue(null),
    ],
    { 'lost-write': 1 },
  ],
  [
    'a lost increment',
    'counter',
    [call('incr', 2, 2), call('incr', 2, 2), FINAL, read(2)],
    { 'lost-update': 1, 'lost-write': 1 },
  ],
  [
    'an increment applied twice',
    'counter',
    [call('incr', 1, 1), call('incr', 1, 3), read(3)],
    { duplicate: 2 },
  ],
  [
    'an invented sum',
    'counter',
    [call('incr', 1, 1), read(2), read(1)],
    { 'value-never-written': 1 },
  ],
  [
    'a lock granted twice',
    'lease-lock',
    [call('acquire', null, 1), call('acquire', null, 2)],
    { 'two-holders': 1 },
  ],
  [
    'a fencing token that decreases after a double grant',
    'lease-lock',
    [
      call('acquire', null, 5),
      call('acquire', null, 6),
      call('release', 6),
      call('release', 5),
      call('acquire', null, 1),
    ],
    { 'two-holders': 1, other: 1 },
  ],
  ['a model without rules', 'mutex', [call('acquire', null), call('acquire', null)], { other: 1 }],
])(
  'the classifier assigns the expected anomaly kinds to %s (%s)',
  async (_, model, steps, expected) => {
    expect(await countAnomalyKinds(model, steps)).toEqual(expected);
  },
);

test('a final read in a weak read mode proves a lost write only if the read was repeated', async () => {
  const missing = (count: number) =>
    countAnomalyKinds('register', [write(1), FINAL, ...times(count, read(null))], true);
  expect(await missing(1)).toEqual({ 'stale-or-lost': 1, other: 1 });
  expect(await missing(5)).toEqual({ 'lost-write': 1 });
});

test('a weak read mode has a dirty read only if repeated final reads miss the observed write', async () => {
  const endingWith = (...reads: readonly Step[]) =>
    countAnomalyKinds('register', [write(1), write(2, 'info'), read(2), FINAL, ...reads], true);
  expect(await endingWith(...times(5, read(1)))).toEqual({ 'dirty-read': 1 });
  expect(await endingWith(read(1))).toEqual({ 'stale-or-lost': 1, other: 1 });
  expect(await endingWith(...times(5, read(1)), read(2, 'n2'))).toEqual({ 'stale-read': 5 });
});

test('reading an older value is not classified as a rollback if the store has served a stale read', async () => {
  const stale = [write(1), read(null), read(1)].map((step) => ({ ...step, key: 'a' }));
  const undone = [write(1), write(2, 'info'), read(2), read(1)].map((step) => ({
    ...step,
    key: 'b',
  }));
  expect(await countAnomalyKinds('register', [...undone, ...stale])).toEqual({
    'stale-read': 1,
    'stale-or-lost': 1,
  });
});

/**
 * Returns a history of 300 keys with one stale read each and a never-written value on the last key.
 */
function makeManyKeyHistory(): readonly HistoryEvent[] {
  const steps = Array.from({ length: 300 }, (_, i) =>
    [write(1), read(null), read(i === 299 ? 7 : 1)].map((step) => ({ ...step, key: `k${i}` })),
  );
  return buildSequentialHistory(steps.flat()).events;
}

test('the classifier also covers invalid keys that the verdict does not list', async () => {
  const violations = await classifyEvents('register', makeManyKeyHistory());
  expect(new Set(violations.map(({ key }) => key)).size).toBe(300);
  expect(violations.filter(({ kind }) => kind === 'value-never-written')).toMatchObject([
    { key: 'k299' },
  ]);
});

test('keys left unclassified when the budget expires get the anomaly kind `other`', async () => {
  const violations = await classifyEvents(
    'register',
    makeManyKeyHistory(),
    {},
    { ...UNBOUNDED_SEARCH_LIMITS, leftNs: 0 },
  );
  expect(violations).toMatchObject([{ kind: 'other', count: 300 }]);
});

test.each([
  ['n1', 'stale-or-lost'],
  ['n2', 'stale-read'],
])('a key that n1 lacks while %s concurrently reads its value is %s', async (node, kind) => {
  const { events } = buildSequentialHistory([write(1), read(1, node), read(null)]);
  // The read of the value completes last.
  const overlapping = [0, 1, 2, 4, 5, 3].flatMap((at, index) =>
    events
      .slice(at, at + 1)
      .map((event) => ({ ...event, process: Math.floor(at / 2), index, time: index })),
  );
  expect(await classifyEvents('register', overlapping, {})).toMatchObject([{ kind }]);
});
