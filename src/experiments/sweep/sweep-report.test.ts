import { expect, test } from 'vitest';
import type { MeasuredRun } from '../compare/comparison-report.ts';
import { defaultMetrics } from '../compare/metrics.ts';
import { buildCombinationLabels, buildCombinationReports } from './sweep-report.ts';
import { makeCountsWithFailures } from '../compare/testing/sample-comparison.ts';

/** Builds a run with the three Pareto metrics, or a failed run if they are omitted. */
function run(
  variant: number,
  figures?: readonly [elections: number, leaderless: number, p99: number],
  kept = true,
): MeasuredRun {
  const [elections = 0, leaderless = 0, p99 = 0] = figures ?? [];
  const known = { pair: 1, seed: '7', directory: null, startedAt: null, exit: 0 };
  return { variant, ...known, kept, values: figures ? { elections, leaderless, p99 } : {} };
}

test('a sweep marks the Pareto-optimal combinations, and never one with a violation or only failed runs', () => {
  const runs = [
    run(0, [0, 1500, 10]),
    run(0, [1, 1300, 10]),
    run(1, [4, 300, 10]),
    run(2, [4, 900, 12]),
    run(3, [0, 1, 1], false),
    run(4),
  ];
  const names = ['calm', 'quick', 'beaten', 'wrong', 'broken'].map((name) => ({
    name,
    settings: name,
    load: '',
  }));
  const report = buildCombinationReports(names, runs, defaultMetrics(true));
  expect(report.filter(({ isBest }) => isBest).map(({ name }) => name)).toEqual(['calm', 'quick']);
  expect(report.map(({ failed }) => failed)).toEqual([0, 0, 0, 0, 1]);
  expect(report[0]?.spreads).toContainEqual({ middle: 1400, min: 1300, max: 1500 });
  expect(report[0]?.spreads).toContainEqual({ middle: 0.5, min: 0, max: 1 });
});

test.each([
  ['--fault-duration=1s', 'v'],
  ['--faults-at-once', 'v'],
  ['--read-from', 'v'],
  ['--operation-timeout', ''],
])('a variant with %s has the load "%s"', (flag, load) => {
  expect(buildCombinationLabels([{ name: 'v', words: [flag] }]).load).toBe(load);
});

test('combinations compete for the Pareto front only with others under the same load', () => {
  const variant = (name: string, ...words: readonly string[]) => ({ name, words });
  const combinations = [variant('calm', '--nemesis', 'none'), variant('slow', '--schedule=s.json')]
    .flatMap((load) => ['a=1', 'a=2'].map((set) => [variant(set, '--set', set), load]))
    .map(buildCombinationLabels);
  expect(combinations[0]).toEqual({ name: 'a=1 calm', settings: 'a=1', load: 'calm' });
  const runs = [run(0, [0, 1, 1]), run(1, [0, 1, 2]), run(2, [0, 1, 9]), run(3, [0, 1, 8])];
  const best = buildCombinationReports(combinations, runs, defaultMetrics(true)).filter(
    ({ isBest }) => isBest,
  );
  expect(best.map(({ name }) => name)).toEqual(['a=1 calm', 'a=2 slow']);
});

test('a combination with a high error rate, an inconclusive run or a failed threshold is disqualified', () => {
  const runs = [
    { ...run(0, [0, 9, 30]), ...makeCountsWithFailures(0) },
    { ...run(1, [0, 1, 3]), ...makeCountsWithFailures(600) },
    { ...run(2, [0, 1, 3]), exit: 5 },
    { ...run(3, [0, 1, 3]), exit: 3 },
  ];
  const names = ['a', 'b', 'c', 'd'].map((name) => ({ name, settings: name, load: '' }));
  const report = buildCombinationReports(names, runs, defaultMetrics(true));
  expect(report.map(({ isBest, disqualified }) => isBest || disqualified)).toEqual([
    true,
    'its operations fail more often (60 % against 0 %)',
    'a run was inconclusive',
    'a run failed a threshold',
  ]);
});

test.for([
  ['a clear lead', [10, 9.9, 5], 5, ['c']],
  ['a lead of the reference', [5, 9.9, 10], 5, ['a']],
  ['two equally good combinations', [10, 5, 5], 5, []],
  ['a clear lead in only two repetitions', [10, 9.9, 5], 2, []],
] as const)('the winner of a sweep with %s', ([, latencies, repetitions, winners]) => {
  const runs = latencies.flatMap((ms, variant) =>
    Array.from({ length: repetitions }, (_, i) => {
      const p50 = 1e6 * ms * (1 + 0.05 * Math.sin(7 * i + 2 * variant));
      return { ...run(variant, [0, 0, p50]), pair: i + 1, values: { p50, p99: p50 } };
    }),
  );
  const names = ['a', 'b', 'c'].map((name) => ({ name, settings: name, load: '' }));
  const report = buildCombinationReports(names, runs, defaultMetrics(false));
  expect(report.filter(({ isWinner }) => isWinner).map(({ name }) => name)).toEqual(winners);
});
