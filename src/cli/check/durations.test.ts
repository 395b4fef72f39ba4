import { describe, expect, test } from 'vitest';
import type { Json } from '../../../checker/index.ts';
import { parseHistoryInFormat } from '../../../checker/format/testing/read-as.ts';
import { mulberry32 } from '../../../checker/testing/generate.ts';
import { jsonl, run } from './testing/commands.ts';

const csv = (...lines: readonly string[]): string => `${lines.join('\n')}\n`;
const HEADER = 'ts_ms,client,op,value,latency_ms';
/** The read misses the write of 2 under either meaning of the time. */
const STALE = csv(HEADER, '100,a,write,1,5', '200,a,write,2,5', '900,b,read,1,5');
/** The read follows the write of 2 only if the time is the start. */
const STALE_IF_START = csv(HEADER, '100,a,write,1,5', '200,a,write,2,5', '300,b,read,1,150');
const STALE_IF_END = csv(HEADER, '10,a,write,1,5', '200,a,write,2,150', '300,b,read,1,5');

describe('one time and a duration', () => {
  test.each<readonly [Record<string, Json>, number]>([
    [{ timestamp: '2026-02-03 10:00:00.250', latency_ms: 3.5 }, 3.5e6],
    [{ ts: 1_790_000_000.25, 'Duration (us)': 70 }, 70e3],
    [{ time: 1_790_000_000_250, elapsedSeconds: 0.002 }, 2e6],
    [{ start_ns: 5, took: '1m2.5s' }, 62.5e9],
    [{ end: '10:00:00.250', rtt: '00:00:00.0031' }, 3.1e6],
    [{ timestamp: '2026-02-03T10:00:00Z', response_time_ms: 12 }, 12e6],
    [{ start_time: 1_790_000_000_250, response_time_ms: 12 }, 12e6],
    [{ timestamp: '2026-02-03T10:00:00Z', request_time_s: 0.5 }, 0.5e9],
    [
      {
        at: { secs_since_epoch: 1_790_000_000, nanos_since_epoch: 1 },
        elapsed: { secs: 1, nanos: 7 },
      },
      1e9 + 7,
    ],
    [{ start: 10, duration: 4 }, 4],
  ])('%j lasts %d ns', (times, ns) => {
    const entry = { client: 1, op: 'write', value: 1, ...times };
    const isFlat = Object.values(times).every((value) => typeof value !== 'object');
    const table = csv(Object.keys(entry).join(), Object.values(entry).map(String).join());
    const results = [
      parseHistoryInFormat('json', jsonl(entry)),
      ...(isFlat ? [parseHistoryInFormat('csv', table)] : []),
    ];
    for (const { events, error } of results) {
      expect(error).toBeUndefined();
      expect(events.map(({ type, time }) => [type, time])).toEqual([
        ['invoke', 0],
        ['ok', ns],
      ]);
    }
  });

  test('a verdict that holds for the start and the end is reported with both', async () => {
    expect(await run('check', STALE)).toMatch(
      /^1 .*ts_ms is assumed to be the start.*the same if ts_ms is the end/s,
    );
    expect(await run('check', STALE.replace('read,1', 'read,2'))).toMatch(/^0 .*the same if/s);
    expect(await run('stale', STALE)).toMatch(
      /^0 .*is the end, 1 of 1 .* 695 ms.*by up to 695 ms/s,
    );
    expect(await run('convert', STALE)).toMatch(/^0 .*assumed to be the start/s);
  });

  test.each([
    [STALE_IF_START, 'start', 'end'],
    [STALE_IF_END, 'end', 'start'],
  ] as const)(
    'a result that depends on the meaning of the time needs it stated (%#)',
    async (log, bad, good) => {
      for (const command of ['check', 'stale', 'convert'] as const)
        expect(await run(command, log)).toMatch(/^64 .*GONG-E637.*--time-is/s);
      expect(await run('check', log, { timeIs: bad })).toMatch(/^1 /);
      expect(await run('check', log, { timeIs: good })).toMatch(/^0 (?!.*assumed)/s);
      expect(await run('check', log, { mapping: { fields: { [bad]: 'ts_ms' } } })).toMatch(/^1 /);
      expect(await run('check', log.replace('ts_ms', `${good}_ms`))).toMatch(/^0 /);
      expect(await run('stale', log, { timeIs: good })).toMatch(/^0 .*none of 1 read/s);
    },
  );

  test('a threshold must hold, or fail, under both meanings', async () => {
    const log = csv(HEADER, '100,a,write,1,5', '500,a,write,2,300', '1000,b,read,1,5');
    const limit = (ms: number) => run('stale', log, { threshold: [`staleness(max) < ${ms}ms`] });
    expect(await limit(600)).toMatch(/^0 /);
    expect(await limit(300)).toMatch(/^64 .*300ms holds.*300ms fails/s);
    expect(await limit(100)).toMatch(/^3 /);
  });

  test('transactions and merged logs are read both ways too', async () => {
    const txn = (ts_ms: number, latency_ms: number, value: Json) => ({
      client: ts_ms,
      ts_ms,
      latency_ms,
      value,
    });
    const log = jsonl(
      txn(200, 5, [['append', 'x', 1]]),
      txn(300, 150, [['r', 'x', []]]),
      txn(900, 5, [['r', 'x', [1]]]),
    );
    const withFunction = log.replaceAll('{"client"', '{"f":"txn","client"');
    expect(await run('check', withFunction)).toMatch(/^64 .*GONG-E637/s);
    expect(await run('check', withFunction, { isolation: 'serializable' })).toMatch(/^0 /);
    const logs = [
      csv(HEADER, '100,a,write,1,5', '200,a,write,2,5'),
      csv(HEADER, '300,b,read,1,150'),
    ];
    expect(await run('check', logs, { merge: true })).toMatch(/^64 .*GONG-E637/s);
    expect(await run('check', logs, { merge: true, timeIs: 'start' })).toMatch(/^1 /);
  });

  test('a violation within the rounding of the numbers is undecided', async () => {
    const log = (readMs: number) =>
      csv(HEADER, '10,a,write,1,1', '20,a,write,2,1', `${readMs},b,read,1,1`);
    expect(await run('check', log(22), { timeIs: 'start' })).toMatch(/^2 .*rounded to 1.00 ms/s);
    expect(await run('check', log(23), { timeIs: 'start' })).toMatch(/^1 /);
    expect(await run('stale', log(22), { timeIs: 'start' })).toMatch(/rounded to 1.00 ms.*\(1\)/);
  });

  test('an anomaly of an eventual set within the rounding is undecided too', async () => {
    const check = (addMs: number) => {
      const lines = [
        { process: 0, f: 'read', value: [1], start_ms: 10, duration_ms: 1 },
        { process: 1, f: 'add', value: 1, start_ms: addMs, duration_ms: 1 },
        { process: 0, f: 'read', value: [1], start_ms: 99_000, duration_ms: 1 },
      ];
      return run('check', jsonl(...lines), { model: 'eventual-set' });
    };
    expect(await check(12)).toMatch(/^2 .*explains every anomaly.*rounded to 1.00 ms/s);
    expect(await check(13)).toMatch(/^1 .*unsent-value/s);
  });

  test.each(['start', 'end'] as const)(
    'a correct store that logs the truncated %s is never blamed',
    async (timeIs) => {
      const codes = new Set<string>();
      for (let seed = 0; seed < 25; seed++) {
        const random = mulberry32(seed);
        let value = 0;
        const rows = Array.from({ length: 40 }, (_, i) => {
          const [start, end] = [10 + i * 0.7 - 3 * random(), 10 + i * 0.7 + 0.2 * random()];
          const f = i === 0 || random() < 0.5 ? 'write' : 'read';
          if (f === 'write') value++;
          return `${Math.floor({ start, end }[timeIs])},c${i},${f},${value},${Math.floor(end - start)}`;
        });
        codes.add((await run('check', csv(HEADER, ...rows), { timeIs })).charAt(0));
      }
      expect([...codes].filter((code) => code !== '0' && code !== '2')).toEqual([]);
    },
  );

  test('a request without a duration may have taken effect long before its end', async () => {
    const log = csv(`${HEADER},status`, '100,b,read,7,5,ok', '900,a,write,7,,timeout');
    expect(await run('check', log, { timeIs: 'end' })).toMatch(/^0 .*1 with unknown outcome/s);
    expect(await run('check', log, { timeIs: 'start' })).toMatch(/^1 /);
  });

  test.each([
    [
      'timestamp,op,value,latency\n2026-02-03T10:00:00Z,write,1,3',
      /latency has no unit.*durationUnit/,
    ],
    ['time,op,value,latency_ms\n17,write,1,3', /time has none: pass --time-unit/],
    ['ts_ms,op,value,latency_ms\n17,write,1,-3', /latency_ms is "-3", expected a duration/],
    [
      'ts_ms,op,value,latency_ms,status\n1,write,1,3,ok\n7,write,2,,ok',
      /:3:1: latency_ms is missing/,
    ],
    ['ts_ms,op,value,latency_ms\n1,write,1,3\nsoon,write,2,3', /ts_ms is "soon"/],
  ])('%j is rejected', async (text, message) => {
    const output = await run('check', `${text}\n`);
    expect(output).toMatch(/^64 /);
    expect(output).toMatch(message);
  });

  test('a mapping names the duration and its unit', async () => {
    const log = STALE_IF_END.replace('latency_ms', 'wait');
    const fields = { end: 'ts_ms', duration: 'wait' };
    expect(await run('check', log, { mapping: { fields, durationUnit: 'ms' } })).toMatch(/^1 /);
    expect(await run('check', log, { mapping: { fields, durationUnit: 's' } })).toMatch(/^0 /);
  });

  test('a duration beside events, or beside a start and an end, stays ignored', async () => {
    const both = csv('op,value,start,end,latency', 'write,1,1,2,900', 'read,,3,4,900');
    expect(await run('check', both)).toMatch(/^1 .*ignored fields: latency/s);
    const event = { process: 0, f: 'write', value: 1, duration: 4 };
    const events = jsonl({ ...event, type: 'invoke', time: 1 }, { ...event, type: 'ok', time: 5 });
    expect(await run('check', events)).toMatch(/^0 .*ignored fields: duration/s);
  });
});

test('a mapping that gives one field two meanings is told so', async () => {
  const twice = { mapping: { fields: { start: 'ts_ms', end: 'ts_ms' } } };
  for (const log of [STALE, jsonl({ ts_ms: 1, op: 'write', value: 1 })])
    expect(await run('check', log, twice)).toMatch(
      /^64 .*names ts_ms as both start and end.*"duration"/s,
    );
  const values = { mapping: { fields: { input: 'value', output: 'value' } } };
  expect(await run('check', STALE, values)).toMatch(
    /^64 .*both input and output.*map it as value/s,
  );
});

describe('an end and a duration', () => {
  const clocks: Record<string, (ms: number) => string> = {
    seconds: (ms) => String(1_800_000_000 + ms / 1000),
    nanoseconds: (ms) => String(1_800_000_000_000_000_077n + BigInt(ms) * 1_000_000n),
    dates: (ms) => new Date(1_800_000_000_000 + ms).toISOString(),
  };
  const placeholders = ['', '-', '0', '-1', 'null', 'NaN', '9223372036854775807', '0001-01-01'];

  test.each(Object.entries(clocks))(
    'an operation whose end is a placeholder may take effect at any time (%s)',
    async (_, at) => {
      const rows = [`a,write,7,${at(40)},2`, `b,read,8,${at(90)},2`];
      for (const end of placeholders) {
        for (const lost of ['', '0', '30'].map((latency) => `c,write,8,${end},${latency}`)) {
          for (const all of [rows.toSpliced(0, 0, lost), rows.toSpliced(2, 0, lost)]) {
            const output = await run('check', csv('client,op,value,end,latency_ms', ...all));
            expect(output, lost).toMatch(/^0 .*without an end time \(1\)/s);
          }
        }
      }
    },
  );

  test('a successful operation may end at 0, but not among Unix times', async () => {
    const log = (end: number) =>
      csv('client,op,value,end_ms,latency_ms,type', 'a,write,7,0,0,ok', `b,read,,${end},2,ok`);
    expect(await run('check', log(50))).toMatch(/^1 /);
    expect(await run('check', log(1_800_000_000_000).replace('end_ms', 'end'))).toMatch(
      /^64 GONG-E102 .*end is "0", expected the time of the response/,
    );
  });

  test.each([
    ['far from the first one', '1800000000000000077', '13'],
    ['with more digits than a sum keeps', '1', '2.0000000000009'],
  ])('an operation without length does not end before its start, at a time %s', async (_, a, b) => {
    const log = csv('client,op,value,end_ns,took_ns', `a,write,1,${a},0`, `b,write,2,${b},0`);
    expect(await run('check', log)).toMatch(/^0 /);
  });
});
