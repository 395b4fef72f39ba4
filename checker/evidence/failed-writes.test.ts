import { expect, test } from 'vitest';
import { groupByKey, sliceColumns, withKeys } from '../history/by-key.ts';
import { checkHistory, checkKey } from '../check.ts';
import { ColumnPairing } from '../history/column-pairing.ts';
import { defined } from '../assert.ts';
import { pair } from '../history/pairing.ts';
import type { HistoryEvent, Json } from '../history/history.ts';
import { MODELS } from '../models/index.ts';
import { columnsFrom, snapshotOf, Table, type Columns } from '../history/table.ts';

const UNLIMITED = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: Infinity };
const FAILED_WRITE_CAUSES = ': either a dirty read, or a timeout that was recorded as a failure';

type EventTuple = readonly [
  type: HistoryEvent['type'],
  process: number,
  f: string,
  value: Json,
  key?: string,
];

function buildEvents(all: readonly EventTuple[]): readonly HistoryEvent[] {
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

function pairEvents(events: readonly HistoryEvent[]): Columns {
  const pairing = new ColumnPairing(true);
  for (const event of events) expect(pairing.add(event)).toBeUndefined();
  return pairing.finish().columns;
}

function explain(columns: Columns, model: string): string {
  const verdict = checkKey(new Table(columns), defined(MODELS.get(model), model), UNLIMITED);
  return verdict.valid === false ? verdict.sentence : String(verdict.valid);
}

const failed = (f: string, value: Json): readonly EventTuple[] => [
  ['invoke', 3, f, value],
  ['fail', 3, f, value],
];
const succeeded = (f: string, input: Json, output: Json): readonly EventTuple[] => [
  ['invoke', 6, f, input],
  ['ok', 6, f, output],
];
const BY_FAILED_CLIENT = '(by process 3 at 0.000 s)';

test.each<[string, readonly EventTuple[], string]>([
  [
    'register',
    [...failed('write', 5), ...succeeded('read', null, 5)],
    `returned 5, which only a failed write had written ${BY_FAILED_CLIENT}${FAILED_WRITE_CAUSES}`,
  ],
  [
    'cas-register',
    [...failed('cas', [null, 5]), ...succeeded('read', null, 5)],
    `returned 5, which only a failed cas had written ${BY_FAILED_CLIENT}${FAILED_WRITE_CAUSES}`,
  ],
  [
    'kv',
    [...failed('put', 5), ...succeeded('get', null, 5)],
    `returned 5, which only a failed put had written ${BY_FAILED_CLIENT}${FAILED_WRITE_CAUSES}`,
  ],
  [
    'queue',
    [...failed('enqueue', 5), ...succeeded('dequeue', null, 5)],
    `returned 5, which only a failed enqueue had enqueued ${BY_FAILED_CLIENT}${FAILED_WRITE_CAUSES}`,
  ],
  [
    'stack',
    [...failed('push', 5), ...succeeded('pop', null, 5)],
    `returned 5, which only a failed push had pushed ${BY_FAILED_CLIENT}${FAILED_WRITE_CAUSES}`,
  ],
  [
    'set',
    [...failed('add', 5), ...succeeded('read', null, [5])],
    `returned element 5, which only a failed add had added ${BY_FAILED_CLIENT}${FAILED_WRITE_CAUSES}`,
  ],
  [
    'append-list',
    [...failed('append', 5), ...succeeded('read', null, [5])],
    `returned element 5, which only a failed append had appended ${BY_FAILED_CLIENT}${FAILED_WRITE_CAUSES}`,
  ],
  [
    'counter',
    [...failed('add', 5), ...succeeded('read', null, 5)],
    `returned 5, but no addition had been invoked by then, not counting 1 that failed ${BY_FAILED_CLIENT}${FAILED_WRITE_CAUSES}`,
  ],
  [
    'mutex',
    [...failed('acquire', null), ...succeeded('release', null, null)],
    `was acknowledged, but only a failed acquire had been invoked by then ${BY_FAILED_CLIENT}`,
  ],
  [
    'multi-register',
    [
      ...failed('txn', [['write', 'x', 5]]),
      ...succeeded('txn', [['read', 'x', null]], [['read', 'x', 5]]),
    ],
    `read 5 from "x", which only a failed txn had written ${BY_FAILED_CLIENT}${FAILED_WRITE_CAUSES}`,
  ],
])(
  'the explanation of a %s violation states that only a failed operation can account for the result',
  (model, events, expected) => {
    const explanation = explain(pairEvents(buildEvents(events)), model);
    expect(explanation).toMatch(/^\w+ by process 6 at 0.002 s /);
    expect(explanation.replace(/^\w+ by process 6 at 0.002 s /, '')).toBe(expected);
  },
);

test('the explanation names the first failed write of the value, and ignores later writes and other values', () => {
  const write = (value: Json): readonly EventTuple[] => failed('write', value);
  const events = [
    ...write(4),
    ...write(5),
    ...write(5),
    ...succeeded('read', null, 5),
    ...write(5),
  ];
  expect(explain(pairEvents(buildEvents(events)), 'register')).toContain(
    'which only failed write operations had written (the first by process 3 at 0.002 s)',
  );
  const later = [...write(4), ...succeeded('read', null, 5), ...write(5)];
  expect(explain(pairEvents(buildEvents(later)), 'register')).toContain(
    'but no write of 5 had been invoked by then',
  );
});

test('the explanation names an unapplied CAS if no other operation wrote the value', () => {
  const events = buildEvents([...succeeded('cas', [1, 5], [1, 5]), ...succeeded('read', null, 5)]);
  const observed = events.map((event) =>
    event.index === 1 ? { ...event, applied: false } : event,
  );
  expect(explain(pairEvents(observed), 'cas-register')).toContain(
    'which only an unapplied cas had written (by process 6 at 0.000 s)',
  );
});

test('the explanation never mentions failed operations on other keys, even after a thread transfer or key renaming', () => {
  const events = buildEvents([
    ['invoke', 1, 'write', 5, 'a'],
    ['fail', 1, 'write', 5, 'a'],
    ['invoke', 2, 'read', null, 'b'],
    ['ok', 2, 'read', 5, 'b'],
    ['invoke', 2, 'read', null, 'a'],
    ['ok', 2, 'read', 5, 'a'],
  ]);
  const explainEachKey = (columns: Columns): readonly string[] => {
    const grouped = groupByKey(columns);
    return Array.from(grouped.starts.subarray(1), (end, i) =>
      explain(sliceColumns(grouped.columns, grouped.starts[i] as number, end), 'register'),
    );
  };
  const columns = pairEvents(events);
  const expected = [
    expect.stringContaining('no write of 5'),
    expect.stringContaining('only a failed write'),
  ];
  expect(explainEachKey(columns)).toEqual(expected);
  expect(explainEachKey(columnsFrom(structuredClone(snapshotOf(columns))))).toEqual(expected);
  expect(explainEachKey(withKeys(columns, ({ key }) => `${key}${key}`))).toEqual(expected);
  // Callers that hold operations as objects pass the failed ones to `checkHistory`.
  const paired = pair(events);
  if (!paired.ok) throw new Error(paired.error.message);
  const { operations, refused } = paired.history;
  const model = defined(MODELS.get('register'), 'a register');
  const { keys } = checkHistory(operations, model, UNLIMITED, { refused });
  expect(keys.map((key) => key.valid === false && key.sentence)).toEqual(expected);
});

test('pairing a history retains failed writes without extra memory and drops failed reads', () => {
  const events = buildEvents([
    ...failed('read', null),
    ...failed('write', 5),
    ...succeeded('write', 6, 6),
  ]);
  const { refused, input, size, functions } = pairEvents(events);
  expect({ size, functions }).toEqual({ size: 1, functions: ['write'] });
  expect(refused).toMatchObject({ size: 1, functions: ['read', 'write'] });
  expect(refused?.input.buffer).toBe(input.buffer);
});

test('the explanation uses the process names and line numbers of the input file', () => {
  const events = buildEvents([
    ['invoke', 0, 'write', 5],
    ['ok', 0, 'write', 5],
    ['invoke', 2, 'write', 6],
    ['ok', 2, 'write', 6],
    ['invoke', 0, 'read', null],
    ['ok', 0, 'read', 5],
  ]);
  const columns = pairEvents(events);
  const processNames = new Map([[0, 'client-0']]);
  const linesForTimes = Int32Array.of(2, 3, 5, 6, 8, 9);
  expect(explain({ ...columns, processNames }, 'register')).toBe(
    'read by client-0 at 0.004 s returned 5, but 6 had been acknowledged at 0.003 s by process 2 (1.00 ms earlier)',
  );
  expect(explain({ ...columns, linesForTimes }, 'register')).toBe(
    'read by process 0 in line 8 returned 5, but 6 had been acknowledged in line 6 by process 2',
  );
  const early = { ...columns, invokeTime: columns.invokeTime.map((ns) => ns / 1e6) };
  const returnTime = columns.returnTime.map((ns) => ns / 1e6);
  expect(explain({ ...early, returnTime }, 'register')).toBe(
    'read by process 0 at 4 ns returned 5, but 6 had been acknowledged at 3 ns by process 2 (1 ns earlier)',
  );
});

test('the explanation of a lock with two holders uses the process names of the input file', () => {
  const events = buildEvents([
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
  const table = new Table({ ...pairEvents(events), processNames });
  const verdict = checkKey(table, model, UNLIMITED);
  expect(verdict).toMatchObject({
    sentence: expect.stringMatching(/: acquire by client-a .*, acquire by process 17 /) as string,
    stuck: { rejection: expect.stringContaining('client-a') as string },
  });
});
