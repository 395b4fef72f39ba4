import { expect, test, vi } from 'vitest';
import { sumCounts } from '../../analysis/statistics/operation-counts.ts';
import { runWithCapturedOutput } from '../../dev/testing/captured.ts';
import { splitArgs } from '../../lib/text.ts';
import { compareRuns } from './comparison-report.ts';
import { selectMetrics } from './select-metrics.ts';
import { describeDecision, describeVerdict, listDetailLines } from './result.ts';
import { sampleComparison } from './testing/sample-comparison.ts';

vi.setConfig({ testTimeout: 120_000 });

const plan = (command: string, flags: string) =>
  runWithCapturedOutput(
    splitArgs(`${command} --set raft.fsync=always --set raft.fsync=never --dry-run ${flags}`),
    () => Promise.reject(new Error('no run may start')),
  );

test.for([
  ['', 0, /no loaded data; 8 active keys/],
  ['--keys 5000 --value-size 1KiB', 0, /5000 keys, uniform; values of 1 KiB/],
  ['--connections 4', 0, /sequential, because two data sets/],
  ["--knee 'p99 < 9ms'", 0, /highest rate with p99 < 9ms/],
  ["--knee 'p99 < 9ms'", 0, /connections 64 \(up to 1024 if they help\)/],
  ["--knee 'p99 < 9ms' --value-size 1MiB", 0, /connections 64 \(up to 128 /],
  ["--knee 'p99 < 9ms' --connections 64", 0, /connections 64, /],
  ["--metric 'visibility(p99)'", 0, /sequential/],
  ["--metric 'staleness(p99)' --workload counter", 64, /GONG-E344/],
  ['--keys 9 --metric knee', 64, /GONG-E344/],
  ['--keys 9 --nemesis kill', 64, /GONG-E983.*no faults/s],
  ['--keys 9 --concurrency 3', 64, /use --connections/],
  ['--keys 9 --simultaneous', 64, /GONG-E353/],
  ['--connections 1,2', 64, /GONG-E984/],
  ['--operations read,write', 64, /GONG-E984/],
] as const)('a comparison and a sweep with %j exit with %i', async ([flags, exit, text]) => {
  for (const command of ['compare', 'sweep'])
    expect(await plan(command, flags)).toMatchObject({ exit, stderr: expect.stringMatching(text) });
});

test('sweeps with different data sets have different directories', async () => {
  const pathOf = async (flags: string) =>
    /results.sweep.\w+/.exec((await plan('sweep', flags)).stderr)?.[0];
  expect(await pathOf('--keys 8')).not.toBe(await pathOf('--keys 9'));
});

test('the decision names the better variant, even the first, with its gain and its price', () => {
  const result = sampleComparison({
    times: 2,
    pairs: 9,
    change: ({ values, variant }) => ({ values: { ...values, cpu: variant === 0 ? 3e6 : 2e6 } }),
  });
  expect(describeDecision(result).join()).toMatch(
    /^Best: old, with median latency 50 % lower .* than with new. Price: cluster CPU time per operation 50 % higher/,
  );
  expect(describeDecision(sampleComparison({ times: 0.5, pairs: 9, kept: false }))).toEqual([]);
});

test('"no difference" states its limit, unless the runs had a data set', () => {
  const setup = { load: '', data: '', isolation: '', hasDataSet: true };
  expect(describeDecision(sampleComparison({ times: 1, pairs: 9 })).join()).toContain(
    'amount of data',
  );
  expect(
    describeDecision(sampleComparison({ times: 1, pairs: 9, change: () => ({ setup }) })),
  ).toEqual([]);
});

test('a warning needs a drift in most runs of a variant', () => {
  const drift = { of: 'throughput', ratio: 0.7 } as const;
  const result = sampleComparison({
    times: 1,
    pairs: 4,
    change: ({ pair, variant }) => (pair <= 2 + variant ? { drift } : {}),
  });
  expect(listDetailLines(result).filter((line) => line.includes('drift'))).toEqual([
    expect.stringMatching(/3 of 4 runs of new.*fell by 30 %/),
  ]);
});

test('a variant does not win if one rare entry misses more often', () => {
  const compare = (misses: number) =>
    sampleComparison({
      times: 0.5,
      pairs: 9,
      change: ({ variant }) => ({
        emptyReadShare: 0.5,
        entries: { report: { succeeded: 4, misses: variant === 1 ? misses : 1 } },
      }),
    });
  expect(describeVerdict(compare(4))).toContain(
    'disqualified: 100 % of its operations of report found no value',
  );
  expect(describeVerdict(compare(2))).not.toContain('disqualified');
});

test('a variant whose reads find no value does not win, and excused losses are a price', () => {
  const compare = (change: object) =>
    sampleComparison({
      times: 0.5,
      pairs: 9,
      change: ({ variant }) => (variant === 1 ? change : {}),
    });
  expect(describeVerdict(compare({ emptyReadShare: 0.75 }))).toContain(
    'disqualified: 75 % of its reads found no value',
  );
  const operations = { ...sumCounts([]), started: 10, succeeded: 10 };
  expect(describeVerdict(compare({ emptyReadShare: 0.05, operations }))).not.toContain(
    'disqualified',
  );
  expect(
    describeDecision(compare({ excused: [{ kind: 'lost-write', count: 1 }] })).join(),
  ).toContain('Price: excused anomalies (lost-write)');
});

test.for([
  [400, 1, /^cannot tell from .*; the knee of new is a lower bound, because all of Gong's conn/],
  [1000, 1, /^cannot tell from .*; the knee of new is a lower bound/],
  [3000, 0, /^cannot tell from .*; the knee of old is a lower bound/],
  [3000, 1, /^better: /],
  [400, 0, /^worse: /],
] as const)(
  'a knee of %i/s against 1000/s, with a lower bound in variant %i',
  ([knee, bound, text]) => {
    const sample = sampleComparison({
      times: 1,
      pairs: 9,
      change: ({ variant }) => ({
        values: { knee: variant === 0 ? 1000 : knee },
        kneeLimitedBy: variant === bound ? 'connections' : undefined,
      }),
    });
    const metrics = selectMetrics(undefined, { hasFaults: false, functions: [], pace: 'knee' });
    const result = { ...sample, report: compareRuns(sample.runs, metrics, 0.05) };
    expect(describeVerdict(result)).toMatch(text);
    expect([describeVerdict(result), ...describeDecision(result)].join()).toContain('lower bound');
  },
);

test('a saturated generator does not keep a closed loop from deciding', () => {
  const change = () => ({ limit: 'generator' }) as const;
  expect(describeVerdict(sampleComparison({ times: 2, pairs: 9, change }))).toMatch(/^worse: /);
});

test('a function of a mix has its metrics, whatever its name', () => {
  const functions = ['mix', 'GET /a?b=(1, 2)', './order.sql'];
  const scope = { hasFaults: false, functions, pace: 'open' } as const;
  expect(selectMetrics('p99(GET /a?b=(1, 2))', scope).map(({ name }) => name)).toEqual(
    expect.arrayContaining(['p99(GET /a?b=(1, 2))', 'p50(GET /a?b=(1, 2))', 'p50(./order.sql)']),
  );
});
