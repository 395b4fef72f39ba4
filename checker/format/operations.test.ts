import { expect, test } from 'vitest';
import type { ReadOptions } from './formats.ts';
import { parseHistoryInFormat } from './testing/read-as.ts';

const read = (text: string, options: ReadOptions = {}) =>
  parseHistoryInFormat('edn', text, options);

const READ = `{:process 0, :type :invoke, :f :read, :value nil, :time 5, :index 7}
{:process 0, :type :ok, :f :read, :value nil, :time 9}`;

test('client and nemesis entries become events in file order', () => {
  const text = `${READ}
{:process :nemesis, :type :info, :f :start-partition, :value [:isolated {"n1" #{"n2"}}], :time 10}
{:process 1, :type :invoke, :f :cas, :value [1 2], :time 11}
{:process 1, :type :fail, :f :cas, :value [1 2], :time 12, :error :precondition}
{:process 2, :type :invoke, :f :write, :value 3, :time 13}
{:process 2, :type :info, :f :write, :value 3, :time 14, :error [:timeout "5 s"]}`;
  const { events, error } = read(text, { nil: 'absent' });
  expect(error).toBeUndefined();
  expect(events).toEqual([
    { index: 0, time: 5, type: 'invoke', process: 0, f: 'read', value: null },
    { index: 1, time: 9, type: 'ok', process: 0, f: 'read', value: null },
    {
      index: 2,
      time: 10,
      type: 'info',
      process: 'nemesis',
      f: 'start-partition',
      value: ['isolated', { n1: ['n2'] }],
    },
    { index: 3, time: 11, type: 'invoke', process: 1, f: 'cas', value: [1, 2] },
    {
      index: 4,
      time: 12,
      type: 'fail',
      process: 1,
      f: 'cas',
      value: [1, 2],
      error: 'precondition',
    },
    { index: 5, time: 13, type: 'invoke', process: 2, f: 'write', value: 3 },
    {
      index: 6,
      time: 14,
      type: 'info',
      process: 2,
      f: 'write',
      value: 3,
      error: '["timeout","5 s"]',
    },
  ]);
});

test('a read of nil is ok with --nil absent and counts as failed by default', () => {
  expect(read(READ, { nil: 'absent' })).toMatchObject({
    events: [{}, { type: 'ok' }],
    remarks: [],
  });
  expect(read(READ)).toMatchObject({
    events: [{}, { type: 'fail' }],
    remarks: [expect.stringContaining('count as failed (1)')],
  });
});

test('independent objects take their keys from [key value] tuples', () => {
  const text = `{:process 0 :type :invoke :f :write :value [:x 1]}
{:process 0 :type :ok :f :write :value [:x 1]}
{:process 0 :type :invoke :f :write :value [2 1]}
{:process 0 :type :info :f :write :value :timeout}`;
  const { events } = read(text, { isIndependent: true });
  expect(events.map(({ key, value }) => [key, value])).toEqual([
    ['x', 1],
    ['x', 1],
    ['2', 1],
    [undefined, 'timeout'],
  ]);
  const pairs = '{:process 0 :type :invoke :f :read :value [1 nil]}';
  expect(read(pairs, { isIndependent: 'auto' })).toMatchObject({
    events: [{ key: '1', value: null }],
    remarks: [expect.stringContaining('--no-independent')],
  });
  expect(read(pairs, { isIndependent: true }).remarks).toEqual([]);
  expect(read(READ, { isIndependent: true }).error).toMatchObject({
    line: 1,
    message: expect.stringContaining('expected a pair [key value]'),
  });
});

test('the initial value is written to each key before its first operation', () => {
  const text = `{:process 0 :type :invoke :f :get :key "a" :value nil}
{:process 1 :type :invoke :f :append :key "b" :value "1"}
{:process 0 :type :ok :f :get :key "a" :value ""}
{:process 0 :type :invoke :f :get :key "a" :value nil}`;
  const { events } = read(text, { initial: '' });
  expect(events.map(({ type, f, key, process }) => `${type} ${f} ${key} ${process}`)).toEqual([
    'invoke put a -1',
    'ok put a -1',
    'invoke get a 0',
    'invoke put b -1',
    'ok put b -1',
    'invoke append b 1',
    'ok get a 0',
    'invoke get a 0',
  ]);
});

test.each([
  ['{:process 0 :type :done :f :read}', 1, 'type is "done", expected invoke, ok, fail or info'],
  [
    '{:process 0 :type :ok}',
    1,
    'f is missing, expected a name; to select the function field, pass --mapping FILE with ' +
      '{"fields":{"f":"NAME"}}',
  ],
  ['{:process 1.5 :type :ok :f :read}', 1, 'process is 1.5, expected a number or a name'],
  ['\n:ok', 2, '"ok" is not an operation, expected process, type, f and value'],
  [
    '; one\n{:process 0 :type :invoke :f :read}\n\n{:process 0 :type :invoke :f :write :value 1}',
    4,
    'process 0 invokes write while its read of line 2 is pending',
  ],
  [
    `${READ}\n{:process 0 :type :ok :f :read :value 1}`,
    3,
    'ok of read by process 0, which has no pending operation',
  ],
])('the EDN history %s is rejected with the line of the error', (text, line, message) => {
  expect(read(text).error).toMatchObject({ line, column: 1, message });
});
