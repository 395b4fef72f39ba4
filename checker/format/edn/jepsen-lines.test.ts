import { expect, test } from 'vitest';
import type { HistoryEvent } from '../../history/history.ts';
import { detectFormat } from '../formats.ts';
import { parseHistoryInFormat, type ReadResult } from '../testing/read-as.ts';

const OPERATIONS = [
  '2\t:invoke\t:write\t17',
  '2\t:ok\t:write\t17',
  '5\t:invoke\t:read\tnil',
  '5\t:ok\t:read\t17',
];
const BLUE = '\u001B[34m';
const PLAIN = '\u001B[0;39m';

/** Reads the text in its detected format. */
function read(text: string): ReadResult {
  const format = detectFormat(text);
  if (format === undefined) throw new Error('no format');
  return parseHistoryInFormat(format, text);
}

function summarize(events: readonly HistoryEvent[]): unknown {
  return events.map(({ process, type, f, value }) => [process, type, f, value]);
}

const JSON_LINE = {
  '@timestamp': '2025-01-20T12:08:03.850+01:00',
  logger_name: 'jepsen.util',
  level: 'INFO',
};

// The patterns of log4j.properties, unilog.config and jepsen.store.
test.each<[string, (operation: string, i: number) => string]>([
  ['log4j, until 0.1.2', (its) => ` INFO  jepsen.util - ${its}`],
  ['log4j of the tests of MongoDB and RethinkDB', (its) => `INFO 08:15:00 jepsen.util - ${its}`],
  [
    'unilog by itself',
    (its, i) => `INFO [2023-05-04 08:15:00,10${i}] jepsen worker 2 - jepsen.util ${its}`,
  ],
  ['the console', (its) => `INFO\t[jepsen worker 2] jepsen.util: ${its}`],
  ['the console, cut', (its) => `jepsen.util ${its}`],
  [
    'jepsen.log',
    (its, i) => `2023-05-04 08:15:00,10${i}{GMT}\tINFO\t[jepsen worker 2] jepsen.util: ${its}`,
  ],
  [
    'jepsen.log since 0.3.12',
    (its, i) => `2026-05-04 08:15:00,10${i}{GMT}\tINFO\t[jepsen worker 2] jepsen.print: ${its}`,
  ],
  ['history.txt', (its) => its],
  [
    'a terminal with colours',
    (its) => `${BLUE}INFO ${PLAIN} [jepsen worker 2] ${BLUE}jepsen.util${PLAIN}: ${its}`,
  ],
  [
    'a container',
    (its) => `control_1  | INFO [2023-05-04 08:15:00,100] jepsen worker 2 - jepsen.util ${its}`,
  ],
  ['JSON', (message) => JSON.stringify({ ...JSON_LINE, message })],
])('Jepsen operations are read from the log layout: %s', (_, line) => {
  const text = OPERATIONS.map(line).join('\n');
  for (const all of [
    text,
    `${text}\n`,
    text.replaceAll('\n', '\r\n'),
    text.replaceAll('\t', '   '),
  ]) {
    const { events, error, remarks } = read(all);
    expect({ error, remarks }).toEqual({ error: undefined, remarks: [] });
    expect(summarize(events)).toEqual([
      [2, 'invoke', 'write', 17],
      [2, 'ok', 'write', 17],
      [5, 'invoke', 'read', null],
      [5, 'ok', 'read', 17],
    ]);
  }
});

const TRACE = `#error {
 :cause "Connection refused (5 :ok)"
 :via
 [{:type java.net.ConnectException
   :message :none :at [a.b.C "<init>" "C.java" 7]}]
 :trace []}`;

test.each([
  ['history.txt', ''],
  ['a log', 'INFO  jepsen.util - '],
])('multi-line errors are skipped in %s', (_, head) => {
  const lines = [
    '0\t:invoke\t:write\t1',
    `0\t:info\t:write\t1\t${TRACE}`,
    '1\t:invoke\t:write\t2',
    `1\t:info\t:write\t${TRACE}`,
    '2\t:invoke\t:write\t3',
    '2\t:fail\t:write\t3\tjava.lang.Exception: no (leader\n\tat app.core.main(core.clj:3)\n\n... 3 more',
    ':nemesis\t:info\t:start\t#<Grudge {n1',
    '3\t:invoke\t:read\tnil',
  ];
  const { events, error } = read(lines.map((line) => `${head}${line}\n`).join(''));
  expect(error).toBeUndefined();
  expect(events.map(({ type }) => type).join(' ')).toBe(
    'invoke info invoke info invoke fail info invoke',
  );
});

test('other log messages and pasted shell output are skipped', () => {
  const text = `$ lein run test
INFO [2019-04-17 17:38:16,800] jepsen test runner - jepsen.core Relative time begins now
INFO [2019-04-17 17:38:16,855] jepsen worker 0 - jepsen.util 0  :invoke :write  1
3  :invoke :read nil
WARN [2019-04-17 17:38:16,858] jepsen worker 3 - jepsen.core Process 3 crashed
java.net.SocketTimeoutException: Read timed out
INFO [2019-04-17 17:38:16,853] jepsen worker 0 - jepsen.util 0  :ok :write  1
INFO [2019-04-17 17:38:16,861] jepsen worker 3 - jepsen.util 3  :info :read nil :timeout
Everything looks good!
`;
  const { events, error } = read(text);
  expect(error).toBeUndefined();
  // Times are clamped to the line order, so they never decrease.
  expect(events.map(({ time, process, type }) => [time, process, type])).toEqual([
    [0, 0, 'invoke'],
    [0, 3, 'invoke'],
    [0, 0, 'ok'],
    [6_000_000, 3, 'info'],
  ]);
});

test.each([
  ['INFO  jepsen.util - 0\t:invoke\t:read\tnil0\t:ok\t:read\t5\n', 'second operation'],
  ['INFO  jepsen.util - 0\t:invoke\t:write\n', 'expected a value (nil for none)'],
  ['INFO  jepsen.util - 0\t:invoke\t:write\t[1\n', 'unclosed "["'],
  [
    'INFO  jepsen.util - 0\tinvoke\t:write\t1\n',
    'is not an operation, expected PROCESS :TYPE :F VALUE',
  ],
  ['INFO  jepsen.ut - 0\t:invoke\t:write\t1\n', 'logged by "jepsen.util"'],
])('the corrupted log line %j is rejected', (text, message) => {
  expect(parseHistoryInFormat('log', text).error?.message).toContain(message);
});
