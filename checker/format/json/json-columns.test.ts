import { afterEach, expect, test, vi } from 'vitest';
import { generateRegisterHistory } from '../../testing/generate.ts';
import { openColumns } from '../column-reader.ts';
import { HistoryReader } from '../history-reader.ts';
import type { ReadOptions } from '../formats.ts';

afterEach(() => void vi.restoreAllMocks());

const EVENTS = generateRegisterHistory({
  seed: 3,
  model: 'kv',
  operations: 1000,
  processes: 5,
  keys: 3,
  values: 9,
  hasAppends: true,
});

type Line = Readonly<Record<string, unknown>>;

/** Returns the number of lines that missed the fast path. */
function countSlowLines(
  lineOf: (event: Line, i: number) => string,
  options: ReadOptions = {},
): number {
  const skip = vi.spyOn(HistoryReader.prototype, 'skipLine');
  const reader = openColumns('json', options);
  const text = EVENTS.map((event, i) => `${lineOf({ ...event }, i)}\n`).join('');
  expect(reader.push(new TextEncoder().encode(text))).toBeUndefined();
  expect(reader.finish()).toMatchObject({ ok: true });
  return EVENTS.length - skip.mock.calls.length;
}

const without = (event: Line, ...names: readonly string[]): Line =>
  Object.fromEntries(Object.entries(event).filter(([name]) => !names.includes(name)));
const write = (event: Line): string => JSON.stringify(event);

test.each<[string, (event: Line, i: number) => string, ReadOptions?]>([
  ['no index', (event) => write(without(event, 'index'))],
  ['neither index nor time', (event) => write(without(event, 'index', 'time'))],
  [
    'fields in another order',
    (event) => write(Object.fromEntries(Object.entries(event).reverse())),
  ],
  ['spaces and a comma', (event) => ` ${write(event).replaceAll(/[:,]/g, ' $& ')} ,`.trimStart()],
  [
    'other fields',
    (event, i) => write({ host: `n${i % 3}`, ...event, more: { latency: i, tags: ['"'] } }),
  ],
  [
    'named processes',
    (event) => write({ ...event, process: `client ${String(event['process'])}` }),
  ],
  [
    'times since 1970',
    (event, i) => write(event).replace(/"time":\d+/, `"time":${1_700_000_000 + i}123456789`),
  ],
  ['times in seconds', (event, i) => write({ ...event, time: 1_700_000_000.123457 + i })],
  ['numbers for keys', (event) => write({ ...event, key: 7 })],
  [
    'aliased field names',
    ({ process: client, f: op, time: ts, ...event }) => write({ client, op, ts, ...event }),
  ],
  ['null for missing fields', (event) => write({ node: null, error: null, ...event })],
  ['an initial value', write, { initial: 'a' }],
  ['nil meaning unknown', write, { nil: 'unknown' }],
])('most JSON lines with %s take the fast path', (_, lineOf, options) => {
  expect(countSlowLines(lineOf, options)).toBeLessThan(EVENTS.length / 4);
});

test('the number 7 and the string "7" stay different keys on the fast path', () => {
  const line = (process: number, type: string, key: string): string =>
    `{"process":${process},"type":"${type}","f":"write","value":1,"key":${key}}\n`;
  const text = ['7', '"7"'].map((key, i) => line(i, 'invoke', key) + line(i, 'ok', key)).join('');
  const reader = openColumns('json', {});
  reader.push(new TextEncoder().encode(text.repeat(1000)));
  const result = reader.finish();
  expect(result.ok && result.history.columns.keys).toEqual(['7', '"7"']);
});
