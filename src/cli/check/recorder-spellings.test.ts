import { expect, test } from 'vitest';
import { jsonl, run } from './testing/commands.ts';

/** Two writes, and then a read of the first. */
const staleRead = (fields: (i: number) => object): object[] =>
  [
    { op: 'put', value: 'a' },
    { op: 'put', value: 'b' },
    { op: 'get', value: 'a' },
  ].map((its, i) => ({ process: 1, key: 'k', ...its, ...fields(i) }));
const toCsv = (rows: object[]): string =>
  [Object.keys(rows[0] ?? {}), ...rows.map((row) => Object.values(row)), []].join('\n');
const date = (second: number): string => `2026-03-01T10:00:0${second}Z`;

test.each([
  jsonl(...staleRead((i) => ({ call: 2 * i, ret: 2 * i + 1 }))),
  toCsv(staleRead((i) => ({ call: 4 * i + 5, ret: 4 * i + 6 }))),
  jsonl(...staleRead((i) => ({ Call: date(2 * i), Ret: date(2 * i + 1) }))),
  jsonl(...staleRead((i) => ({ call_ms: 2 * i, ret_ms: 2 * i + 1 }))),
])('ret beside call is the end, and a note says so: %s', async (text) => {
  expect(await run('check', text)).toMatch(/^1 .*note: ret\w* is read as the end/is);
});

test.each([
  ['a return code', (i: number) => ({ call: 2 * i, ret: 0 })],
  ['a field beside start', (i: number) => ({ start: 2 * i, ret: 2 * i + 1 })],
  ['a field beside an end', (i: number) => ({ call: 2 * i, end: 9, ret: 2 * i + 1 })],
  ['a field beside a duration', (i: number) => ({ call: 2 * i, latency: 9, ret: 2 * i + 1 })],
  [
    'the result of a read',
    (i: number) => ({ call: i, ret: i + 1, ...(i === 2 && { value: null }) }),
  ],
])('ret is not the end if it is %s', async (_, fields) => {
  const output = await run('check', jsonl(...staleRead(fields)));
  expect(output).not.toMatch(/^1 |is read as the end/);
});

test('a mapping can ignore ret', async () => {
  const text = jsonl(...staleRead((i) => ({ call: 2 * i, ret: 2 * i + 1 })));
  expect(await run('check', text, { mapping: { ignore: ['ret'] } })).toContain('NOTHING PROVED');
});

/** Enough transactions to leave the sample. The last one reads `last` after an append of 1. */
function appendAndRead(
  append: (key: string) => object,
  read: (list?: number[]) => object,
  last: number[],
): string {
  const event = (type: string, step: object) => ({ process: 1, type, f: 'txn', value: [step] });
  const appends = Array.from({ length: 1_500 }, (_, i) => append(`k${i}`));
  return jsonl(
    ...appends.flatMap((step) => [event('invoke', step), event('ok', step)]),
    event('invoke', read()),
    event('ok', read(last)),
  );
}

test.each([
  [
    (key: string) => ({ f: 'append', key, value: 1 }),
    (values?: number[]) => ({ f: 'r', key: 'k1499', values }),
  ],
  [
    (Key: string) => ({ Op: 'Append', Key, Value: 1, Values: null }),
    (Values?: number[]) => ({ Op: 'Read', Key: 'k1499', Value: null, Values: Values ?? null }),
  ],
])('steps may be objects (%#)', async (append, read) => {
  for (const flags of [{}, { isolation: 'strict-serializable' }]) {
    expect(await run('check', appendAndRead(append, read, [1]), flags)).toMatch(/^0 /);
    expect(await run('check', appendAndRead(append, read, []), flags)).toMatch(/^1 /);
  }
});

test.each([{ ok: false }, { result: 2 }])('a step with %j is refused', async (extra) => {
  const text = appendAndRead(
    (key) => ({ f: 'append', key, value: 1, ...extra }),
    (values) => ({ f: 'r', key: 'k1', values }),
    [],
  );
  expect(await run('check', text, { isolation: 'serializable' })).toMatch(/^64 /);
});

test('a register may hold objects that resemble steps', async () => {
  const history = (read: object) =>
    jsonl(
      { process: 1, f: 'write', value: [{ f: 'w', key: 'k', value: 1 }], start: 1, end: 2 },
      { process: 1, f: 'read', value: [read], start: 3, end: 4 },
    );
  expect(await run('check', history({ f: 'w', key: 'k', value: 1 }))).toMatch(/^0 /);
  expect(await run('check', history({ op: 'w', key: 'k', value: 1 }))).toMatch(/^1 /);
});
