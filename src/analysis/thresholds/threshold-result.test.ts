import { describe, expect, test } from 'vitest';
import { PhaseTracker } from '../statistics/phase.ts';
import { RunStatistics, type RunStatisticsSnapshot } from '../statistics/run-statistics.ts';
import type { StalenessReport } from '../staleness/report.ts';
import { evaluateThreshold } from './threshold-result.ts';
import { parseThreshold, type Threshold } from './threshold.ts';
import { StaleReadList } from '../staleness/stale-read-list.ts';

const FUNCTIONS = ['read', 'write', 'cas'];
const MS = 1_000_000;
const SECOND = 1_000 * MS;

function parseOrThrow(text: string): Threshold {
  const result = parseThreshold(text, FUNCTIONS);
  if (result.ok) return result.threshold;
  throw new Error(`${text}: ${JSON.stringify(result.problem)}`);
}

describe('parsing a threshold', () => {
  test.each([
    ['p99(read) < 50ms', 'latency', '<', 50 * MS, 'ns'],
    ['  p999( * , steady )<=1.5 s ', 'latency', '<=', 1_500 * MS, 'ns'],
    ['mean > 10us', 'latency', '>', 10_000, 'ns'],
    ['unavailable(mutations) < 3s', 'unavailable', '<', 3 * SECOND, 'ns'],
    ['ok(write, fault) > 99%', 'ok', '>', 0.99, 'ratio'],
    ['rate(read) >= 100.5 / s', 'rate', '>=', 100.5, 'perSecond'],
    ['staleness( max ) < 200ms', 'staleness', '<', 200 * MS, 'ns'],
    ['versions(p99) <= 0', 'staleness', '<=', 0, 'count'],
  ])('accepts %s', (text, type, comparator, limit, unit) => {
    expect(parseOrThrow(text)).toMatchObject({ metric: { type }, comparator, limit, unit });
    expect(parseOrThrow(text).text).toBe(text.trim());
  });

  test.each([
    ['', 'grammar', 1],
    ['p98 < 5ms', 'grammar', 1],
    ['p99 5ms', 'grammar', 5],
    ['p99 <', 'grammar', 6],
    ['p99(read', 'grammar', 9],
    ['p99(read,) < 5ms', 'grammar', 10],
    ['unavailable(read, fault) < 1s', 'grammar', 17],
    ['p99(raed) < 5ms', 'function', 5],
    ['staleness < 5ms', 'grammar', 11],
    ['staleness(read) < 5ms', 'grammar', 11],
    ['staleness(max, fault) < 5ms', 'grammar', 14],
    ['staleness(max) < 5%', 'value', 18],
    ['versions(max) < 2ms', 'value', 17],
    ['versions(max) < 1.5', 'value', 17],
    ['versions(max) < 0', 'value', 17],
    ['versions(max) >= 0', 'value', 18],
    ['p99(mutations) < 5ms', 'function', 5],
    ['p99 < 5', 'value', 7],
    ['p99 < -5ms', 'value', 7],
    ['p99 < 0ms', 'value', 7],
    ['p99 < 5ms, p50 < 1ms', 'value', 7],
    ['p99 < 5ms\np50 < 1ms', 'value', 7],
    ['ok > 0.99', 'value', 6],
    ['ok > 101%', 'value', 6],
    ['ok > 100%', 'value', 6],
    ['ok >= 0%', 'value', 7],
    ['rate > 5/m', 'value', 8],
    [`rate > ${'9'.repeat(400)}/s`, 'value', 8],
  ])('rejects %j and reports the position of the error', (text, type, position) => {
    expect(parseThreshold(text, FUNCTIONS)).toMatchObject({
      ok: false,
      problem: { type, position },
    });
  });
});

type Recorded = readonly [f: string, outcome: 'ok' | 'fail' | 'info', fromMs: number, toMs: number];

/** Builds the statistics of a ten-second run with a fault from 4 s to 6 s. */
function buildSnapshot(operations: readonly Recorded[]): RunStatisticsSnapshot {
  const phases = new PhaseTracker();
  const statistics = new RunStatistics({ startNs: 0, phases });
  const changes = [
    { atMs: 4_000, change: () => phases.recordFaultStart(0, 'kill:one', 4 * SECOND) },
    { atMs: 6_000, change: () => phases.recordFaultHeal(0, 6 * SECOND) },
  ];
  for (const [f, outcome, fromMs, toMs] of operations) {
    while ((changes[0]?.atMs ?? Infinity) <= toMs) changes.shift()?.change();
    const times = { intendedNs: fromMs * MS, completedNs: toMs * MS };
    statistics.record({ f, outcome, isMutation: f !== 'read', ...times });
  }
  for (const { change } of changes) change();
  return statistics.snapshot(10 * SECOND);
}

const evaluate = (text: string, operations: readonly Recorded[]) =>
  evaluateThreshold(parseOrThrow(text), buildSnapshot(operations));

/** 1,000 consecutive operations of 1 ms each, except that every hundredth takes 20 ms. */
const STEADY = Array.from({ length: 1_000 }, (_, i): Recorded => {
  return ['read', 'ok', i, i + (i % 100 === 99 ? 20 : 1)];
}).toSorted((a, b) => a[3] - b[3]);

describe('evaluating a threshold', () => {
  test.each([
    ['p50(read) < 2ms', 1 * MS, true],
    ['max < 20ms', 20 * MS, false],
    ['max <= 20ms', 20 * MS, true],
    ['p99 >= 20ms', 1 * MS, false],
    ['rate(read) > 99/s', 100, true],
    ['rate > 100/s', 100, false],
  ])('compares %s with the measured value', (text, value, kept) => {
    expect(evaluate(text, STEADY)).toMatchObject({ kept, value });
  });

  test.each([999, 998, 570, 290, 1])(
    'computes a share of %i in 1000 exactly, so that it equals its limit',
    (ok) => {
      const operations = STEADY.map(([f, , from, to], i): Recorded => {
        return [f, i < ok ? 'ok' : 'fail', from, to];
      });
      const limit = `${ok / 10}%`;
      expect(evaluate(`ok >= ${limit}`, operations)).toMatchObject({
        kept: true,
        value: ok / 1_000,
      });
      expect(evaluate(`ok <= ${limit}`, operations).kept).toBe(true);
      expect(evaluate(`ok > ${limit}`, operations).kept).toBe(false);
      expect(evaluate(`ok < ${limit}`, operations).kept).toBe(false);
    },
  );

  test('counts unsuccessful operations in the ok share but not in latencies', () => {
    const operations: Recorded[] = [
      ['read', 'ok', 0, 10],
      ['write', 'fail', 10, 900],
      ['write', 'info', 900, 2_400],
      ['write', 'ok', 2_400, 2_410],
    ];
    expect(evaluate('ok > 40%', operations)).toMatchObject({ value: 0.5, kept: true });
    expect(evaluate('ok(write) > 40%', operations)).toMatchObject({ value: 1 / 3, kept: false });
    expect(evaluate('max < 11ms', operations)).toMatchObject({ value: 10 * MS, kept: true });
  });

  test('uses only the operations and the duration of the named phase', () => {
    const operations: Recorded[] = [
      ['read', 'ok', 0, 1],
      ['read', 'ok', 3_990, 4_010],
      ['read', 'info', 4_010, 5_510],
      ['read', 'ok', 6_100, 6_103],
    ];
    expect(evaluate('max(read, steady) < 2ms', operations).value).toBe(1 * MS);
    expect(evaluate('max(read, fault) < 2ms', operations).value).toBe(20 * MS);
    expect(evaluate('ok(read, fault) >= 50%', operations)).toMatchObject({
      value: 0.5,
      kept: true,
    });
    expect(evaluate('rate(*, fault) >= 0.5/s', operations)).toMatchObject({
      value: 0.5,
      kept: true,
    });
    expect(evaluate('rate(*, recovery) < 1/s', operations).value).toBe(0.5);
  });

  test('counts an outage that never ends until the end of the run, per operation type', () => {
    const operations: Recorded[] = [
      ['read', 'ok', 0, 5],
      ['write', 'info', 5, 1_505],
      ['read', 'ok', 1_500, 1_506],
      ['write', 'info', 1_506, 3_006],
    ];
    const longestMs = (text: string) => (evaluate(text, operations).value ?? NaN) / MS;
    expect(longestMs('unavailable < 1s')).toBe(1_501);
    expect(longestMs('unavailable(mutations) < 1s')).toBe(3_001);
    expect(longestMs('unavailable(read) < 1s')).toBe(6);
  });
});

describe('a threshold without anything to measure', () => {
  test.each([
    ['p99(cas) < 1h', /no cas succeeded/],
    ['p99(cas) > 1ns', /no cas succeeded/],
    ['ok(write) > 1%', /no write completed/],
    ['ok(write) < 99%', /no write completed/],
    ['rate(write) < 9/s', /no write completed/],
    ['unavailable(write) < 1h', /no write completed/],
    ['unavailable(mutations) < 1h', /no mutations completed/],
    ['p50(read, fault) < 1h', /no read succeeded in the fault phase/],
  ])('fails regardless of its comparator: %s', (text, shown) => {
    expect(evaluate(text, STEADY)).toMatchObject({
      kept: false,
      value: null,
      shown: expect.stringMatching(shown),
    });
  });

  test('fails in a run in which no operation completed', () => {
    for (const text of ['unavailable < 1h', 'ok < 99%', 'rate < 1/s', 'p50 < 1h']) {
      expect(evaluate(text, []), text).toMatchObject({ kept: false, value: null });
    }
  });

  test("fails in a run that never entered the threshold's phase", () => {
    const statistics = new RunStatistics({ startNs: 0 });
    const result = evaluateThreshold(
      parseOrThrow('ok(read, fault) < 99%'),
      statistics.snapshot(SECOND),
    );
    expect(result).toMatchObject({ kept: false, shown: expect.stringMatching(/spent no time/) });
  });
});

describe('a staleness threshold', () => {
  const late = { p50Ns: 0, p99Ns: 150 * MS, maxNs: 250 * MS, versionsMax: 3, worstAtNs: SECOND };
  const rows = [{ node: null, reads: 100, stale: 5, versionsP50: 0, versionsP99: 2, ...late }];
  const read = { line: 7, key: 'k1', process: '1', atNs: 0, node: 'n1', role: null, term: null };
  const corrupt = {
    ...read,
    readMode: 'stale',
    faults: [],
    value: 9,
    why: 'never-written' as const,
  };
  const none = { tested: 0, broken: 0, undecided: null };
  const report: StalenessReport = {
    schema: 1,
    model: 'register',
    readMode: 'stale',
    rows,
    timeSinceWrite: [],
    visibility: [],
    behind: [],
    unserved: [],
    charts: { nodes: [], faults: [] },
    unmeasured: [],
    stale: new StaleReadList([], () => expect.unreachable()),
    corrupt: [],
    missingWrites: [],
    conflictAgesNs: [],
    possiblyStale: { reads: 0, spanNsMax: 0, writesMax: 0 },
    delta: { value: 250 * MS, isExact: true },
    k: { value: 4, isExact: false },
    guarantees: {
      readYourWrites: none,
      monotonicReads: none,
      monotonicWrites: none,
      writesFollowReads: none,
    },
  };
  const judge = (text: string, staleness?: StalenessReport) =>
    evaluateThreshold(parseOrThrow(text), buildSnapshot([]), staleness);

  test.each([
    ['staleness(max) < 250ms', false, 250 * MS],
    ['staleness(max) <= 250ms', true, 250 * MS],
    ['staleness(p99) < 200ms', true, 150 * MS],
    ['staleness(p50) < 1ms', true, 0],
    ['versions(max) < 3', false, 3],
    ['versions(p99) <= 2', true, 2],
    ['versions(p50) < 1', true, 0],
  ])('compares %s with the measured staleness', (text, kept, value) => {
    expect(judge(text, report)).toMatchObject({ kept, value });
  });

  test('fails if a read returned a corrupt value or if nothing was measured', () => {
    expect(judge('staleness(max) < 1h', { ...report, corrupt: [corrupt] })).toMatchObject({
      kept: false,
      value: null,
      shown: '1 read returned a corrupt value',
    });
    expect(judge('staleness(max) < 1h')).toMatchObject({ kept: false, value: null });
  });
});
