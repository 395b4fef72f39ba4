import { describe, expect, test } from 'vitest';
import type { Json } from '../../../checker/index.ts';
import { parseHistoryInFormat } from '../../../checker/format/testing/read-as.ts';
import { jsonl, run, table } from './testing/commands.ts';

type Call = readonly [op: Json, result: Json];
const timesOf = (i: number) => ({ client: i, start: 10 * i + 1, end: 10 * i + 5 });
const records = (...calls: readonly Call[]): string =>
  jsonl(...calls.map(([op, result], i) => ({ ...timesOf(i), op, result })));

type Encoder = (tag: string, members: Readonly<Record<string, Json>>) => Record<string, Json>;
const ENCODERS: Readonly<Record<string, Encoder>> = {
  external: (tag, members) => ({ op: { [tag]: members } }),
  'lower case': (tag, members) => ({ request: { [tag.toLowerCase()]: members } }),
  tuple: (tag, members) => {
    const parts = Object.values(members);
    return { input: { [tag]: parts.length === 1 ? (parts[0] ?? null) : parts } };
  },
  adjacent: (tag, members) => ({ op: { t: tag, c: members } }),
  'adjacent, with other names': (tag, members) => ({ command: { type: tag, data: members } }),
  internal: (tag, members) => ({ op: { type: tag, ...members } }),
  flattened: (tag, members) => ({ [tag]: members }),
};

describe.each(Object.entries(ENCODERS))('operations that are tagged: %s', (_, encode) => {
  const history = (last: Json): readonly (readonly [Record<string, Json>, Json])[] => [
    [encode('Get', { key: 'x' }), { Ok: null }],
    [encode('Put', { key: 'x', value: 1 }), 'Ok'],
    [encode('Put', { key: 'y', value: 2 }), { Ok: null }],
    [encode('Cas', { key: 'x', from: 1, to: 3 }), { Ok: true }],
    [encode('Cas', { key: 'x', from: 1, to: 4 }), { Ok: false }],
    [encode('Put', { key: 'y', value: 5 }), { Err: 'Timeout' }],
    [encode('Get', { key: 'y' }), { Value: 2 }],
    [encode('Delete', { key: 'y' }), 'Ok'],
    [encode('Get', { key: 'y' }), 'NotFound'],
    [encode('Get', { key: 'x' }), { Ok: { Value: last } }],
  ];
  const asRecords = (last: Json): string =>
    jsonl(...history(last).map(([op, result], i) => ({ ...timesOf(i), ...op, result })));
  const asEvents = (last: Json): string =>
    jsonl(
      ...history(last).flatMap(([op, result], process) => [
        { process, event: 'call', ...op },
        { process, event: 'return', ...op, result },
      ]),
    );

  test.each([asRecords, asEvents])('only the wrong read is a violation (%#)', async (write) => {
    expect(await run('check', write(3))).toMatch(
      /^0 .*9 operations completed, 1 with unknown outcome · 2 keys/s,
    );
    expect(await run('check', write(1))).toMatch(/^1 /);
    expect(await run('stale', write(1))).toMatch(/^0 .*1 of 3 reads was stale/s);
    expect(await run('convert', write(1))).toMatch(/^0 /);
  });
});

describe('tagged operations', () => {
  test('a register without keys has unit and newtype variants, and may hold pairs', async () => {
    const log = (last: Json) =>
      records([{ Write: [1, 2] }, 'Ok'], [{ Write: [1, 3] }, 'Ok'], ['Read', { Value: last }]);
    expect(await run('check', log([1, 3]))).toMatch(/^0 /);
    expect(await run('check', log([1, 2]))).toMatch(/^1 /);
  });

  test('the whole entry may be the variant', async () => {
    const log = (result: number) =>
      jsonl(
        { Write: { ...timesOf(0), key: 'x', value: 1 } },
        { Read: { ...timesOf(1), key: 'x', result } },
      );
    expect(await run('check', log(1))).toMatch(/^0 /);
    expect(await run('check', log(2))).toMatch(/^1 /);
    const events = jsonl(
      { Invoke: { process: 0, op: { Write: 1 } } },
      { Return: { process: 0, op: { Write: 1 }, result: 'Ok' } },
      { Invoke: { process: 0, op: 'Read' } },
      { Return: { process: 0, op: 'Read', result: { Value: null } } },
    );
    expect(await run('check', events)).toMatch(/^1 .*found no value/s);
  });

  test('reads and their members may first appear after a long series of writes', async () => {
    const writes = Array.from({ length: 600 }, (_, i): Call => [
      { Write: { key: 'x', value: i } },
      'Ok',
    ]);
    const log = (last: number) =>
      records(
        ...writes,
        [{ Cas: { key: 'x', old: 599, new: 600 } }, { Ok: true }],
        [{ Read: { key: 'x' } }, { Value: last }],
      );
    expect(await run('check', log(600))).toMatch(/^0 /);
    expect(await run('check', log(599))).toMatch(/^1 /);
  });

  test('a log with only writes has the keys of the log that reads them', async () => {
    const read = jsonl({ ...timesOf(5), op: { Get: 'x' }, result: { Value: 1 } });
    expect(await run('check', [records([{ Put: ['x', 1] }, 'Ok']), read], { merge: true })).toMatch(
      /^0 /,
    );
  });

  test('an unknown member is reported, and a mapping can name it', async () => {
    const log = records(
      [{ Store: { id: 'x', blob: 1, ttl: 9 } }, 'Ok'],
      [{ Get: { id: 'y' } }, { Value: null }],
    );
    const functions = { Store: 'put' };
    expect(await run('check', log, { mapping: { functions } })).toMatch(
      /^64 .*Store has no value.*"input":"op\./s,
    );
    const fields = { f: 'op', key: 'op.id', input: 'op.blob' };
    expect(await run('check', log, { mapping: { functions, fields } })).toMatch(
      /^0 .*2 keys.*ignored fields: op.ttl/s,
    );
  });

  test('arguments that contradict earlier ones are rejected', async () => {
    const log = records(
      [{ Write: 1 }, 'Ok'],
      ['Read', { Value: 1 }],
      [{ Read: 'x' }, { Value: 1 }],
    );
    expect(await run('check', log)).toMatch(/^64 .*:3:1: Read has the arguments "x"/s);
  });
});

describe('comment lines in JSON', () => {
  const entry = (i: number): string =>
    JSON.stringify({ ...timesOf(i), op: 'write', value: `#${i} //` });
  const text = `#seed 7\n// "a {\n${entry(0)}\r\n  # ]\r\n${entry(1)}\n//`;

  test('they are counted and keep the line numbers, wherever a chunk ends', () => {
    for (let offset = 0; offset <= text.length; offset++) {
      const { events, lines, remarks, error } = parseHistoryInFormat('json', text, {}, [
        offset,
        offset + 1,
      ]);
      expect({ error, lines, remarks }).toEqual({
        lines: [3, 3, 5, 5],
        remarks: ['skipped comment lines (4)'],
      });
      expect(events.at(-1)?.value).toBe('#1 //');
    }
  });

  test("the format is detected behind them, also Gong's own", async () => {
    const event = { index: 0, time: 1, type: 'invoke', process: 0, f: 'write', value: 1 };
    const own = `# run 1\n${jsonl(event, { ...event, index: 1, type: 'ok' })}`;
    for (const log of [
      text,
      own,
      `# list\n[${entry(0)},\n# next\n${entry(1)}]`,
      `# file\n{"ops":[${entry(0)}]}`,
    ])
      for (const command of ['check', 'convert'] as const)
        expect(await run(command, log)).toMatch(/^0 .*skipped comment lines/s);
  });

  test('a single slash is no comment', async () => {
    expect(await run('check', `${entry(0)}\n/`)).toMatch(/^64 /);
  });
});

describe('a mapping that skips entries', () => {
  const json = jsonl(
    { meta: { kind: 'config' }, nodes: 3 },
    { ...timesOf(0), op: 'write', value: 1 },
    { op: 'summary', start: null },
    { ...timesOf(1), op: 'read', value: 1 },
  );

  test.each(['check', 'stale', 'convert'] as const)('%s counts them', async (command) => {
    const skip = { op: ['summary'], 'meta.kind': ['config'] };
    expect(await run(command, json, { mapping: { skip } })).toMatch(
      /^0 .*op is "summary" \(1\).*meta.kind is "config" \(1\)/s,
    );
    const csv = `${table('op,value,warm up', 'write,1,0', 'read,9,1', 'read,1,0')}TOTAL,3\n`;
    const mapping = { skip: { op: [null], warm_up: [1] } };
    expect(await run(command, csv, { mapping })).toMatch(
      /^0 .*op is null \(1\).*warm_up is 1 \(1\)/s,
    );
  });

  test('the error for such an entry names the mapping', async () => {
    expect(await run('check', json)).toContain('{"skip":{"op":[null]}}');
    expect(await run('check', json, { mapping: { skip: { op: [null] } } })).toContain(
      '{"skip":{"op":["summary"]}}',
    );
    expect(await run('check', table('op,value', 'write,1', 'sleep,'))).toContain(
      '{"skip":{"op":["sleep"]}}',
    );
  });

  test('it matches the tag of an operation, and applies to EDN', async () => {
    const tagged = records([{ Write: 1 }, 'Ok'], [{ Sleep: { ms: 5 } }, 'Ok']);
    expect(await run('check', tagged, { mapping: { skip: { op: ['Sleep'] } } })).toMatch(
      /^0 .*\(1\)/s,
    );
    const edn =
      '{:f :stats}\n{:process 0 :type :invoke :f :write :value 1}\n{:process 0 :type :ok :f :write :value 1}\n';
    expect(await run('check', edn, { mapping: { skip: { f: ['stats'] } } })).toMatch(/^0 .*\(1\)/s);
  });

  test('a misspelled column is an error, and skipping everything proves nothing', async () => {
    const csv = table('op,value', 'write,1');
    expect(await run('check', csv, { mapping: { skip: { opp: ['x'] } } })).toMatch(
      /^64 .*column opp not found/s,
    );
    expect(await run('check', csv, { mapping: { skip: { op: ['write'] } } })).toMatch(/^5 /);
    expect(await run('check', csv, { mapping: { skip: { op: [] } } })).toMatch(/^64 .*GONG-E264/s);
  });
});
