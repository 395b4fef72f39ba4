import { expect, test } from 'vitest';
import { summarizeMeasurements } from '../../analysis/statistics/bench-summary.ts';
import type {
  LoadMeasurement,
  ThroughputKnee,
} from '../../analysis/statistics/load-measurement.ts';
import { buildExports } from './files.ts';
import { makeCountsWithErrors, makeMeasurement } from './load/testing/figures.ts';
import { evaluateBenchThresholds, parseBenchThresholds } from './thresholds.ts';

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

test('max covers every repetition and the wait for a timeout', () => {
  const repeated = [1e6, 1e6, 30e6].map((ns, i) => makeMeasurement({ repetition: i + 1 }, ns));
  expect(evaluate('p50 < 20ms', repeated)?.kept).toBe(true);
  expect(evaluate('max < 20ms', repeated)?.kept).toBe(false);
  const timeout = makeCountsWithErrors(1, { outcome: 'unanswered', kind: 'timeout', maxNs: 10e9 });
  expect(evaluate('max < 1s', [makeMeasurement(timeout)])?.kept).toBe(false);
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
      },
    },
    'github-throughput.json': [{ name, unit: 'ops/s', value: 900 }],
    'github-latency.json': ['p50', 'p99'].map((p) => ({
      name: `${name}, ${p}`,
      unit: 'ms',
      value: 1,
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
