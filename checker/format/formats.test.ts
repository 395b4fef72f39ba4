import { expect, test } from 'vitest';
import { detectFormat, type FormatName } from './formats.ts';
import type { Mapping } from './mapping.ts';
import { parseHistoryInFormat } from './testing/read-as.ts';

test.each<[FormatName | undefined, string]>([
  ['jsonl', '{"index":0,"time":1,"type":"invoke","process":0,"f":"read","value":null}\n'],
  ['jsonl', '{"type":"invoke","process":0,"index":0,"damaged'],
  ['json', '{"index":0,"type":"invoke","process":0,"f":"read","value":null}\n'],
  ['json', '{"index":0,"time":1,"type":"invoke","process":"c1","f":"read","value":null}\n'],
  ['jsonl', '{"index":0,"time":1,"type":"info","process":"nemesis","f":"kill","value":null}\n'],
  ['json', '[{"type":"invoke","f":"read","process":0,"value":null}]'],
  ['json', '{\n  "process": 1,\n  "f": "read"\n}'],
  ['edn', '{:process 0, :type :invoke, :f :read}'],
  ['edn', '; a comment\n\n[{:process 0'],
  ['edn', '#jepsen.history.Op{:process 0'],
  ['edn', '({:process 0'],
  ['txt', '0\t:invoke\t:read\tnil\n'],
  ['txt', ':nemesis\t:info\t:start\tnil\n0\t:invoke\t:read\tnil'],
  ['log', 'INFO  jepsen.util - 0\t:invoke\t:read\tnil\n'],
  ['log', '2026-01-01 10:00:00,1{GMT}\tINFO\t[main] jepsen.core: Running test:\n'],
  ['csv', 'process,type,f,key,value,start,end\n1,ok,read,,1,0,5\n'],
  [undefined, 'nothing that anybody knows'],
  [undefined, ''],
  [undefined, '\u0000\u0001\u0002'],
])('detectFormat returns %s for %s', (format, head) => {
  expect(detectFormat(head)).toBe(format);
});

test("history.txt and Jepsen logs have one event per line, and other loggers' lines are skipped", () => {
  const lines = `0\t:invoke\t:cas\t[1 "a b"]
1\t:invoke\t:read\tnil
0\t:fail\t:cas\t[1 "a b"]\t:precondition
1\t:info\t:read\t:timeout\tjava.net.SocketTimeoutException: Read timed out
  at somewhere
:nemesis\t:info\t:start\t{"n1" #{"n2"}}
`;
  const read = parseHistoryInFormat('txt', lines, { nil: 'absent' });
  expect(read.error).toBeUndefined();
  expect(read.lines).toEqual([1, 2, 3, 4, 6]);
  expect(read.events[2]).toMatchObject({ type: 'fail', value: [1, 'a b'], error: ':precondition' });
  expect(read.events[4]).toMatchObject({ process: 'nemesis', value: { n1: ['n2'] } });
  const logged = lines
    .split('\n')
    .map((line) => `INFO  jepsen.util - ${line}\nWARN  jepsen.core - 3\t:invoke\n`);
  const ofLog = parseHistoryInFormat('log', logged.join(''), { nil: 'absent' });
  expect(ofLog.events).toEqual(read.events);
  expect(parseHistoryInFormat('txt', '0\t:invoke\t:read\n').error).toMatchObject({
    line: 1,
    column: 16,
  });
  expect(parseHistoryInFormat('txt', '0\t:invoke\t:read\t[1\n').error).toMatchObject({
    line: 1,
    column: 17,
  });
  expect(parseHistoryInFormat('txt', 'nonsense').error?.message).toContain(
    'expected PROCESS :TYPE :F VALUE',
  );
});

test('extra fields at the end of a Jepsen log line are not part of the value', () => {
  const log = `INFO  jepsen.util - 6 \t:invoke :write \t38 \t:hint 0
INFO  jepsen.util - 4 \t:invoke :read \tnil \t:hint 0
INFO  jepsen.util - 6 \t:ok :write \t38 \t:hint 2
INFO  jepsen.util - 4 \t:ok :read \t38 \t:hint 2
`;
  const { events, error, remarks } = parseHistoryInFormat('log', log);
  expect({ error, remarks }).toEqual({ error: undefined, remarks: [] });
  expect(events.map(({ type, value }) => [type, value])).toEqual([
    ['invoke', 38],
    ['invoke', null],
    ['ok', 38],
    ['ok', 38],
  ]);
});

test('a read without a value is dropped if nil means unknown, and is an error otherwise', () => {
  const text = '{:process 0 :type :invoke :f :read}\n{:process 0 :type :ok :f :read}\n';
  expect(parseHistoryInFormat('edn', text)).toMatchObject({
    events: [{}, { type: 'fail' }],
    error: undefined,
  });
  expect(parseHistoryInFormat('edn', text, { nil: 'absent' }).error).toMatchObject({ line: 2 });
});

const TABLE = `process, type, f, key, value, start, end
a,ok,write,x,1,2026-01-01T00:00:00.000001Z,2026-01-01T00:00:00.000003Z
b,ok,read,x,1,2026-01-01T00:00:00.000002Z,2026-01-01T00:00:00.000005Z
a,info,write,x,"2",2026-01-01T00:00:00.000004Z,
a,ok,cas,x,"[1,3]",2026-01-01T00:00:00.000006Z,2026-01-01T00:00:00.000007Z
`;

test('CSV rows with start and end become events in time order', () => {
  const { events, lines, error } = parseHistoryInFormat('csv', TABLE);
  expect(error).toBeUndefined();
  expect(
    events.map(({ time, type, process, f, value }) => [time, type, process, f, value]),
  ).toEqual([
    [0, 'invoke', 0, 'write', 1],
    [1000, 'invoke', 1, 'read', null],
    [2000, 'ok', 0, 'write', 1],
    [3000, 'invoke', 0, 'write', 2],
    [4000, 'ok', 1, 'read', 1],
    // The crashed write of client a may still be running, so its next operation gets a new process.
    [5000, 'invoke', 2, 'cas', [1, 3]],
    [6000, 'ok', 2, 'cas', [1, 3]],
  ]);
  expect(lines).toEqual([2, 3, 2, 4, 3, 5, 5]);
});

test('an operation that starts at the timestamp at which another ends is concurrent with it', () => {
  const rows = 'f,value,start,end\nwrite,1,0,5\nread,,5,9\n';
  expect(parseHistoryInFormat('csv', rows).events.map(({ f, type }) => `${f} ${type}`)).toEqual([
    'write invoke',
    'read invoke',
    'write ok',
    'read ok',
  ]);
});

test.each([
  ['process,f,f\n', 1, 'duplicate column name f'],
  ['f,value\nread\n', 2, 'the row has 1 fields, expected 2 as in the first row'],
  ['f,value\nread,"1\n2', 2, 'unterminated quoted field'],
  ['f,value\nread,"1"2\n', 2, 'unexpected text after a quoted field'],
  ['f,value\nread,1"2"\n', 2, 'unexpected quote in an unquoted field'],
  ['f,value\n["a"],1"2"\n', 2, 'unexpected quote in an unquoted field'],
  ['f,start,end\nread,5,3\n', 2, 'end is "3", before start ("5")'],
  ['f,start,end\nread,now,3\n', 2, 'start is "now", expected a number or a date'],
  [
    'f,type,start,end\nread,ok,1,\n',
    2,
    'end is missing, expected a number or a date (none where type is info)',
  ],
  [
    'f,type,start,end\nread,invoke,1,2\n',
    2,
    'type is "invoke", expected an outcome: ok, fail or info',
  ],
  [
    'f,type,process,start\nread,invoke,1,\nread,ok,1,5\n',
    3,
    'the file mixes events with operations that have a start and an end',
  ],
])('the CSV reader rejects %j and reports the line', (text, line, message) => {
  expect(parseHistoryInFormat('csv', text).error).toMatchObject({ line, message });
});

test('JSON objects may be concatenated or in an array, and may span lines', () => {
  const one = { process: 'client-7', type: 'invoke', f: 'write', key: 'x', value: { a: [1] } };
  const all = [one, { ...one, type: 'ok' }];
  const texts = [
    JSON.stringify(all),
    JSON.stringify(all, undefined, 2),
    all.map((each) => JSON.stringify(each, undefined, 1)).join('\n'),
  ];
  const read = texts.map((text) => parseHistoryInFormat('json', text));
  for (const { error, events } of read) {
    expect(error).toBeUndefined();
    expect(events).toHaveLength(2);
    expect(events[1]).toMatchObject({ process: 0, type: 'ok', key: 'x', value: { a: [1] } });
  }
  expect(read[1]?.lines).toEqual([2, 13]);
  expect(parseHistoryInFormat('json', '{"f": "read" "x": 1}').error?.message).toContain(
    'invalid JSON',
  );
  expect(parseHistoryInFormat('json', `${'['.repeat(400)}1`).error?.message).toContain(
    'the input ends before',
  );
  const deep = `{"f":"read","value":${'['.repeat(10_000)}${']'.repeat(10_000)}}`;
  expect(parseHistoryInFormat('json', deep).error?.message).toContain(
    'nested more than 256 levels deep',
  );
});

test('integers too large for a double stay distinct', () => {
  const write = (value: string, process: number): string =>
    `{"process":${process},"type":"invoke","f":"write","value":${value}}`;
  const [a, b, c] = ['9007199254740992', '9007199254740993', `1${'0'.repeat(400)}`].map(write);
  const values = parseHistoryInFormat('json', `${a}${b}${c}`).events.map(({ value }) => value);
  expect(new Set(values).size).toBe(3);
});

const formatTimedWrites = (first: string, times: readonly bigint[]): string =>
  [
    'process,type,f,value,start,end',
    `0,info,write,0,${first},`,
    ...times.map((time, i) => `${i + 1},ok,write,${i + 1},${time},${time + 1n}`),
  ].join('\n');

test.each([
  ['0', 1_700_000_000_000_000_001n],
  ['9223372036854775807', 1n],
  ['7'.repeat(29), 1n],
])('intervals keep their order after the distant first time %s', (first, time) => {
  const { events } = parseHistoryInFormat('csv', formatTimedWrites(first, [time + 2n, time]));
  expect(events.filter(({ value }) => value !== 0)).toMatchObject([
    { type: 'invoke', value: 2 },
    { type: 'ok', value: 2 },
    { type: 'invoke', value: 1 },
    { type: 'ok', value: 1 },
  ]);
});

test.each([
  ['7'.repeat(31), 1n, 2],
  ['1', 10n ** 400n, 3],
])('a time that is too large to be ordered is rejected (%#)', (first, time, line) => {
  expect(parseHistoryInFormat('csv', formatTimedWrites(first, [time])).error).toMatchObject({
    line,
    message: expect.stringContaining('expected a number or a date'),
  });
});

test('a mapping translates field, function and type names and sets the time unit', () => {
  const mapping: Mapping = {
    fields: { process: 'client', f: 'request.op', value: 'request.arg', start: 'at', end: 'until' },
    functions: { SET: 'write', GET: 'read' },
    types: { done: 'ok' },
    timeUnit: 'ms',
  };
  const text = `{"client":1,"type":"done","request":{"op":"SET","arg":5},"at":1.5,"until":2}`;
  const { events, error } = parseHistoryInFormat('json', text, { mapping });
  expect(error).toBeUndefined();
  expect(events).toMatchObject([
    { time: 0, type: 'invoke', process: 1, f: 'write', value: 5 },
    { time: 500_000, type: 'ok', f: 'write', value: 5 },
  ]);
  const table = 'client,type,request.op,request.arg,at,until\n1,done,SET,5,1.5,2\n';
  expect(parseHistoryInFormat('csv', table, { mapping }).events).toEqual(events);
});

test('invalid UTF-8 is reported with its line number', () => {
  const bytes = new TextEncoder().encode('{:process 0 :type :invoke\n:f :read}\n{:process "é"}\n');
  bytes[bytes.lastIndexOf(0xc3)] = 0xff;
  expect(parseHistoryInFormat('edn', bytes).error).toMatchObject({
    line: 3,
    message: 'the line is not UTF-8',
  });
  expect(parseHistoryInFormat('edn', bytes.subarray(0, -4), {}, [3, 50]).error).toMatchObject({
    line: 3,
  });
});
