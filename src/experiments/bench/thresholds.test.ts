import { expect, test } from 'vitest';
import { summarizeMeasurements } from '../../analysis/statistics/bench-summary.ts';
import {
  deriveFigures,
  type LoadMeasurement,
  type ThroughputKnee,
} from '../../analysis/statistics/load-measurement.ts';
import { buildExports } from './files.ts';
import { makeCountsWithErrors, makeMeasurement } from './load/testing/figures.ts';
import { evaluateBenchThresholds, parseBenchThresholds } from './thresholds.ts';
import { KneeSearch } from './load/knee.ts';
import { LatencyHistogram } from '../../analysis/statistics/latency.ts';
import { OperationCounter, sumCounts } from '../../analysis/statistics/operation-counts.ts';

function evaluate(
  text: string,
  figures: readonly LoadMeasurement[],
  knees: readonly ThroughputKnee[] = [],
) {
  const thresholds = parseBenchThresholds([text], ['write', 'mixed:90/10']);
  return evaluateBenchThresholds(thresholds, { figures, knees })[0];
}

const FIGURES = [
  makeMeasurement({ connections: 1, perSecond: 300 }, 1e6),
  makeMeasurement({ connections: 16, ...makeCountsWithErrors(10) }, 8e6),
  makeMeasurement({ operation: 'mixed:90/10', perSecond: 5000 }, 2e6),
];

test.for([
  ['p99 < 9ms', true, 'write, connections 16'],
  ['p99 < 5ms', false, 'write, connections 16'],
  ['p99(mixed:90/10) < 5ms', true, 'mixed:90/10, connections 16'],
  ['rate(write) > 500/s', false, 'write, connections 1'],
  ['rate >= 300/s', true, 'write, connections 1'],
  ['errors < 1%', false, 'write, connections 16'],
  ['errors <= 1%', true, 'write, connections 16'],
  ['ok(write) >= 99%', true, 'write, connections 16'],
] as const)('the worst measurement decides %s', ([text, kept, name]) => {
  expect(evaluate(text, FIGURES)).toMatchObject({
    kept,
    shown: expect.stringContaining(`(${name})`),
  });
});

test('a threshold fails if a measurement has no value for it', () => {
  const empty = {
    ...makeMeasurement(),
    perSecond: 0,
    latency: { ...makeMeasurement().latency, count: 0, p99Ns: 0 },
  };
  expect(evaluate('p99 < 1s', [empty, ...FIGURES.slice(1)])).toMatchObject({
    kept: false,
    value: null,
  });
  expect(evaluate('p99(mixed:90/10) < 1s', FIGURES.slice(0, 2))?.kept).toBe(false);
});

test('a threshold covers every repetition, and max covers the wait for a timeout', () => {
  const repeated = [1e6, 1e6, 30e6].map((ns, i) => makeMeasurement({ repetition: i + 1 }, ns));
  expect(evaluate('p50 < 20ms', repeated)).toMatchObject({
    kept: false,
    shown: expect.stringContaining('repetition 3'),
  });
  const once = [makeMeasurement({ ...makeCountsWithErrors(15), perSecond: 800 }), ...repeated];
  for (const text of ['errors < 1%', 'ok > 99%', 'rate > 900/s'])
    expect(evaluate(text, once)?.kept).toBe(false);
  expect(evaluate('max < 20ms', repeated)?.kept).toBe(false);
  const timeout = makeCountsWithErrors(1, { outcome: 'unanswered', kind: 'timeout', maxNs: 10e9 });
  expect(evaluate('max < 1s', [makeMeasurement(timeout)])?.kept).toBe(false);
});

/** Measures 1000 operations. `count` of them end in an error, and the others take 1 ms. */
function measureWithErrors(count: number, waitedNs: number): LoadMeasurement {
  const [latency, counter] = [new LatencyHistogram(), new OperationCounter(10e9)];
  latency.recordMany(1e6, 1000 - count);
  counter.add({ succeeded: 1000 - count, errorKinds: [] });
  for (let i = 0; i < count; i++) counter.recordError('gave up', waitedNs);
  return makeMeasurement(deriveFigures(latency, sumCounts([counter.counts()])));
}

test.for([
  ['p99 < 5ms', 10, 10e9, true],
  ['p99 < 5ms', 11, 10e9, false],
  ['p99 < 60s', 11, 10e9, false],
  ['p95 < 5ms', 11, 10e9, true],
  ['mean < 5ms', 1, 10e9, false],
  ['p99 < 5ms', 11, 2e9, false],
  ['p99 < 3s', 11, 2e9, true],
  ['p99 < 5ms', 11, 1e6, true],
] as const)('%s with %i errors after %i ns is %s', ([text, count, waitedNs, kept]) => {
  expect(evaluate(text, [measureWithErrors(count, waitedNs)])?.kept).toBe(kept);
});

test('timeouts break the bound of a knee search that tolerates their error rate', () => {
  const search = new KneeSearch(
    { text: '', quantile: 'p99', limitNs: 5e6, maxErrorRate: 0.1 },
    100,
  );
  search.recordMeasurement(measureWithErrors(20, 10e9));
  expect(search.result.brokenBy).toEqual(['latency']);
});

test('a rate applies to the sum of the shards, each over its whole time', () => {
  const shards = [300, 500].map((perSecond, index) => ({
    index,
    figures: [makeMeasurement({ perSecond })],
  }));
  const thresholds = parseBenchThresholds(['rate > 700/s', 'rate > 900/s'], []);
  const common = { figures: [makeMeasurement()], knees: [] };
  expect(evaluateBenchThresholds(thresholds, common, shards)).toMatchObject([
    { kept: true },
    { kept: false },
  ]);
});

test('a knee search is judged at the highest rate that met its bound', () => {
  const figures = [400, 800].map((rate) =>
    makeMeasurement({ askedPerSecond: rate, perSecond: rate - 1 }, rate * 1e4),
  );
  const knee = {
    operation: 'write',
    connections: 16,
    bound: 'p99 < 5ms',
    brokenPerSecond: 800,
    brokenBy: [],
  };
  const found = [{ ...knee, keptPerSecond: 400 }];
  expect(evaluate('rate >= 400/s', figures, found)?.kept).toBe(true);
  expect(evaluate('rate > 500/s', figures, found)?.kept).toBe(false);
  expect(evaluate('errors < 1%', figures, [{ ...knee, keptPerSecond: null }])?.kept).toBe(false);
});

test('the exports have the estimate of each load, and its interval from three repetitions on', () => {
  const figures = [900, 1000, 1100].map((perSecond, i) =>
    makeMeasurement({ perSecond, repetition: i + 1 }),
  );
  const name = 'write, connections 16';
  const exportsOf = (count: number) =>
    buildExports({
      summary: summarizeMeasurements({ figures: figures.slice(0, count), knees: [] }),
    });
  expect(exportsOf(1)).toEqual({
    'bencher.json': {
      [name]: {
        throughput: { value: 900 },
        latency: { value: 1e6 },
        'latency-p99': { value: 1e6 },
        'generator-limited': { value: 0 },
      },
    },
    'github-throughput.json': [{ name, unit: 'ops/s', value: 900, extra: 'limit: waiting' }],
    'github-latency.json': ['p50', 'p99'].map((p) => ({
      name: `${name}, ${p}`,
      unit: 'ms',
      value: 1,
      extra: 'limit: waiting',
    })),
  });
  // The logarithms have the standard error 0.0579, and t(2) is 4.303.
  const near = (value: number) => expect.closeTo(value, 0);
  expect(exportsOf(3)['bencher.json']).toMatchObject({
    [name]: {
      throughput: { value: near(996.7), lower_value: near(776.7), upper_value: near(1279) },
    },
  });
});
