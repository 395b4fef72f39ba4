import { expect, test } from 'vitest';
import { makeMeasurement, EMPTY_COUNTS, makeCountsWithErrors } from './load/testing/figures.ts';
import { type BenchJson, formatBenchCsv } from './document.ts';
import { describeBenchResults, formatProgressLine } from './text.ts';

const NOTHING = { figures: [], knees: [], unmeasured: EMPTY_COUNTS, canaries: EMPTY_COUNTS };

const JSON_OF_TWO: BenchJson = {
  ...NOTHING,
  maxErrorRate: 0.05,
  gateFailures: [],
  schema: 1,
  exit: 0,
  meaning: 'pass',
  interrupted: false,
  directory: 'results/bench/x',
  seed: '1',
  target: 'raft',
  nodes: 1,
  plantedBug: null,
  keys: 10,
  distribution: 'uniform',
  valueBytes: 100,
  verdict: { valid: true, completed: 5 },
  figures: [makeMeasurement(), makeMeasurement({ operation: '=1+1', ceilingPerSecond: null })],
};

test('bench.csv has one row per measurement and escapes spreadsheet formulas', () => {
  const [header = '', first = '', second = ''] = formatBenchCsv(JSON_OF_TWO).split('\n');
  expect(header).toMatch(/^operation,connections,.*n1_cores,n1_memory,generator_cores/);
  expect(first).toMatch(/^write,16,,1000\.00,2000\.00,1\.000,/);
  expect(second).toMatch(/^'=1\+1,/);
  expect(second.split(',')).toHaveLength(header.split(',').length);
});

test('the bench summary shows the share of the baseline and names the bottleneck', () => {
  const text = describeBenchResults({
    ...NOTHING,
    figures: [
      makeMeasurement({ limit: { type: 'server', node: 'n2' }, ...makeCountsWithErrors(3) }),
      makeMeasurement({ operation: 'read', othersCores: 1.2 }),
    ],
  });
  expect(text).toMatch(/^operation .* % of ceiling .*\nwrite +16 +1000 +2000 +50 %/);
  expect(text).toContain('limit    write: the server is saturated: a thread of n2');
  expect(text).toContain('limit    read: no process is saturated');
  expect(text).toContain('3 operations failed');
  expect(text).toContain('1.2 cores');
});

test('the table, the progress line and bench.csv show the error rate beside the latency', () => {
  const one = makeMeasurement(makeCountsWithErrors(20));
  const text = describeBenchResults({ ...NOTHING, figures: [one] });
  expect(text).toMatch(/max ms +started +errors +error rate .*\n.* 1\.00 +1000 +20 +2 % /);
  expect(text).toMatch(/^ +20 failed: HTTP 503$/m);
  expect(formatProgressLine(one)).toContain('error rate 2 %');
  expect(formatBenchCsv({ ...JSON_OF_TWO, figures: [one] })).toMatch(
    /,started,succeeded,failed,unanswered,error_rate,error_kinds,repetition,commit,protocol,visibility_p50_ms,.*\n.*,1000,980,20,0,0\.020000,20 failed: HTTP 503,1,,,,,\n/,
  );
});

test('the reported maximum latency includes operations that timed out', () => {
  const timeouts = makeCountsWithErrors(2, { outcome: 'unanswered', kind: 'timeout', maxNs: 10e9 });
  expect(describeBenchResults({ ...NOTHING, figures: [makeMeasurement(timeouts)] })).toMatch(
    / >10000 +1000 /,
  );
});

test('a knee search that failed on errors reports errors, not latency', () => {
  const figures = [makeMeasurement({ ...makeCountsWithErrors(20), askedPerSecond: 100 })];
  const found = { keptPerSecond: null, brokenPerSecond: 100, brokenBy: ['errors'] } as const;
  const knees = [{ operation: 'write', connections: 16, bound: 'p99 < 200ms', ...found }];
  const text = describeBenchResults({ ...NOTHING, figures, knees });
  expect(text).toContain('100/s has errors (20 of 1000 operations)');
  expect(text).not.toContain('violates');
});

test('an open loop that fell behind is reported as a backlog', () => {
  const figures = [makeMeasurement({ askedPerSecond: 200, perSecond: 80 })];
  expect(describeBenchResults({ ...NOTHING, figures })).toMatch(/^limit .*backlog/m);
});

test('the bench summary states that nothing was measured if there are no results', () => {
  expect(describeBenchResults(NOTHING)).toBe('nothing was measured\n');
});
