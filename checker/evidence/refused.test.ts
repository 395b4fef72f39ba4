import { expect, test } from 'vitest';
import { groupByKey, sliceColumns, withKeys } from '../history/by-key.ts';
import { checkHistory, checkKey } from '../check.ts';
import { ColumnPairing } from '../history/column-pairing.ts';
import { defined } from '../assert.ts';
import { pair, type HistoryEvent, type Json } from '../history/history.ts';
import { MODELS } from '../models/index.ts';
import { columnsFrom, snapshotOf, Table, type Columns } from '../history/table.ts';

const UNLIMITED = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: Infinity };
const WHY = ': either a dirty read, or a timeout that was recorded as a failure';

type Short = readonly [
  type: HistoryEvent['type'],
  process: number,
  f: string,
  value: Json,
  key?: string,
];

function eventsOf(all: readonly Short[]): readonly HistoryEvent[] {
  return all.map(([type, process, f, value, key], index) => ({
    index,
    time: index * 1_000_000,
    type,
    process,
    f,
    value,
    ...(key === undefined ? undefined : { key }),
  }));
}

function columnsOf(events: readonly HistoryEvent[]): Columns {
  const pairing = new ColumnPairing(true);
  for (const event of events) expect(pairing.add(event)).toBeUndefined();
  return pairing.finish().columns;
}

function sentenceOf(columns: Columns, model: string): string {
  const verdict = checkKey(new Table(columns), defined(MODELS.get(model), model), UNLIMITED);
  return verdict.valid === false ? verdict.sentence : String(verdict.valid);
}

const failed = (f: string, value: Json): readonly Short[] => [
  ['invoke', 3, f, value],
  ['fail', 3, f, value],
];
const done = (f: string, input: Json, output: Json): readonly Short[] => [
  ['invoke', 6, f, input],
  ['ok', 6, f, output],
];
const BY = '(by process 3 at 0.000 s)';

test.each<[string, readonly Short[], string]>([
  [
    'register',
    [...failed('write', 5), ...done('read', null, 5)],
    `returned 5, which only a failed write had written ${BY}${WHY}`,
  ],
  [
    'cas-register',
    [...failed('cas', [null, 5]), ...done('read', null, 5)],
    `returned 5, which only a failed cas had written ${BY}${WHY}`,
  ],
  [
    'kv',
    [...failed('put', 5), ...done('get', null, 5)],
    `returned 5, which only a failed put had written ${BY}${WHY}`,
  ],
  [
    'queue',
    [...failed('enqueue', 5), ...done('dequeue', null, 5)],
    `returned 5, which only a failed enqueue had enqueued ${BY}${WHY}`,
  ],
  [
    'stack',
    [...failed('push', 5), ...done('pop', null, 5)],
    `returned 5, which only a failed push had pushed ${BY}${WHY}`,
  ],
  [
    'set',
    [...failed('add', 5), ...done('read', null, [5])],
    `returned element 5, which only a failed add had added ${BY}${WHY}`,
  ],
  [
    'append-list',
    [...failed('append', 5), ...done('read', null, [5])],
    `returned element 5, which only a failed append had appended ${BY}${WHY}`,
  ],
  [
    'counter',
    [...failed('add', 5), ...done('read', null, 5)],
    `returned 5, but no addition had been invoked by then, not counting 1 that failed ${BY}${WHY}`,
  ],
  [
    'mutex',
    [...failed('acquire', null), ...done('release', null, null)],
    `was acknowledged, but only a failed acquire had been invoked by then ${BY}`,
  ],
  [
    'multi-register',
    [
      ...failed('txn', [['write', 'x', 5]]),
      ...done('txn', [['read', 'x', null]], [['read', 'x', 5]]),
    ],
    `read 5 from "x", which only a failed txn had written ${BY}${WHY}`,
  ],
])(
  'the explanation of a %s violation states that only a failed operation can account for the result',
  (model, events, expected) => {
    const sentence = sentenceOf(columnsOf(eventsOf(events)), model);
    expect(sentence).toMatch(/^\w+ by process 6 at 0.002 s /);
    expect(sentence.replace(/^\w+ by process 6 at 0.002 s /, '')).toBe(expected);
  },
);

test('the explanation names the first failed write of the value, and ignores later writes and other values', () => {
  const write = (value: Json): readonly Short[] => failed('write', value);
  const events = [...write(4), ...write(5), ...write(5), ...done('read', null, 5), ...write(5)];
  expect(sentenceOf(columnsOf(eventsOf(events)), 'register')).toContain(
    'which only failed write operations had written (the first by process 3 at 0.002 s)',
  );
  const later = [...write(4), ...done('read', null, 5), ...write(5)];
  expect(sentenceOf(columnsOf(eventsOf(later)), 'register')).toContain(
    'but no write of 5 had been invoked by then',
  );
});

test('the explanation names an unapplied CAS if no other operation wrote the value', () => {
  const events = eventsOf([...done('cas', [1, 5], [1, 5]), ...done('read', null, 5)]);
  const observed = events.map((event) =>
    event.index === 1 ? { ...event, applied: false } : event,
  );
  expect(sentenceOf(columnsOf(observed), 'cas-register')).toContain(
    'which only an unapplied cas had written (by process 6 at 0.000 s)',
  );
});

test('the explanation never mentions failed operations on other keys, even after a thread transfer or key renaming', () => {
  const events = eventsOf([
    ['invoke', 1, 'write', 5, 'a'],
    ['fail', 1, 'write', 5, 'a'],
    ['invoke', 2, 'read', null, 'b'],
    ['ok', 2, 'read', 5, 'b'],
    ['invoke', 2, 'read', null, 'a'],
    ['ok', 2, 'read', 5, 'a'],
  ]);
  const told = (columns: Columns): readonly string[] => {
    const grouped = groupByKey(columns);
    return Array.from(grouped.starts.subarray(1), (end, i) =>
      sentenceOf(sliceColumns(grouped.columns, grouped.starts[i] as number, end), 'register'),
    );
  };
  const columns = columnsOf(events);
  const expected = [
    expect.stringContaining('no write of 5'),
    expect.stringContaining('only a failed write'),
  ];
  expect(told(columns)).toEqual(expected);
  expect(told(columnsFrom(structuredClone(snapshotOf(columns))))).toEqual(expected);
  expect(told(withKeys(columns, ({ key }) => `${key}${key}`))).toEqual(expected);
  // Callers that hold operations as objects pass the failed ones to `checkHistory`.
  const paired = pair(events);
  if (!paired.ok) throw new Error(paired.error.message);
  const { operations, refused } = paired.history;
  const model = defined(MODELS.get('register'), 'a register');
  const { keys } = checkHistory(operations, model, UNLIMITED, { refused });
  expect(keys.map((key) => key.valid === false && key.sentence)).toEqual(expected);
});

test('pairing a history retains failed writes without extra memory and drops failed reads', () => {
  const events = eventsOf([...failed('read', null), ...failed('write', 5), ...done('write', 6, 6)]);
  const { refused, input, size, functions } = columnsOf(events);
  expect({ size, functions }).toEqual({ size: 1, functions: ['write'] });
  expect(refused).toMatchObject({ size: 1, functions: ['read', 'write'] });
  expect(refused?.input.buffer).toBe(input.buffer);
});

test('the explanation uses the process names and line numbers of the input file', () => {
  const events = eventsOf([
    ['invoke', 0, 'write', 5],
    ['ok', 0, 'write', 5],
    ['invoke', 2, 'write', 6],
    ['ok', 2, 'write', 6],
    ['invoke', 0, 'read', null],
    ['ok', 0, 'read', 5],
  ]);
  const columns = columnsOf(events);
  const processNames = new Map([[0, 'client-0']]);
  const linesForTimes = Int32Array.of(2, 3, 5, 6, 8, 9);
  expect(sentenceOf({ ...columns, processNames }, 'register')).toBe(
    'read by client-0 at 0.004 s returned 5, but 6 had been acknowledged at 0.003 s by process 2 (1.00 ms earlier)',
  );
  expect(sentenceOf({ ...columns, linesForTimes }, 'register')).toBe(
    'read by process 0 in line 8 returned 5, but 6 had been acknowledged in line 6 by process 2',
  );
  const early = { ...columns, invokeTime: columns.invokeTime.map((ns) => ns / 1e6) };
  const returnTime = columns.returnTime.map((ns) => ns / 1e6);
  expect(sentenceOf({ ...early, returnTime }, 'register')).toBe(
    'read by process 0 at 4 ns returned 5, but 6 had been acknowledged at 3 ns by process 2 (1 ns earlier)',
  );
});

test('the explanation of a lock with two holders uses the process names of the input file', () => {
  const events = eventsOf([
    ['invoke', 3, 'acquire', null],
    ['ok', 3, 'acquire', null],
    ['invoke', 4, 'acquire', null],
    ['ok', 4, 'acquire', null],
  ]);
  const processNames = new Map([
    [3, 'client-a'],
    [4, '17'],
  ]);
  const model = defined(MODELS.get('reentrant-mutex'), 'a lock');
  const table = new Table({ ...columnsOf(events), processNames });
  const verdict = checkKey(table, model, UNLIMITED);
  expect(verdict).toMatchObject({
    sentence: expect.stringMatching(/: acquire by client-a .*, acquire by process 17 /) as string,
    stuck: { rejection: expect.stringContaining('client-a') as string },
  });
});
