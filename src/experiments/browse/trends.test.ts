import { expect, test } from 'vitest';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { SAMPLE_MANIFEST } from '../../report/testing/sample-run.ts';
import { createOverviewReader } from './pages.ts';
import { type SampleBenchmark, writeBenchmarks } from './testing/sample-results.ts';

const FAST = [1000, 1010, 1020];
const SLOW = [700, 710, 720];

/** Returns the commits of each trend, with the base of each regression after `<`. */
async function listTrends(...benchmarks: readonly SampleBenchmark[]): Promise<string[]> {
  using project = new ScratchProject();
  writeBenchmarks(project.root, benchmarks);
  const { trends } = await createOverviewReader(project.root)();
  return trends.flatMap(({ commits, series }) =>
    series.map(({ points }) =>
      points
        .map(({ at, regression }) =>
          [at, ...(regression ? [regression.since] : [])].map((i) => commits[i]?.commit).join('<'),
        )
        .join(' '),
    ),
  );
}

const commits = (...rates: readonly (readonly number[])[]): SampleBenchmark[] =>
  rates.map((each, i) => ({ commit: 'abcd'.charAt(i), rates: each }));

test.for([
  ['a significant drop is a regression, and the recovery is not', [FAST, SLOW, FAST], 'a b<a c'],
  ['a drop without repetitions is not marked', [FAST, [100], [50, 51]], 'a b c'],
  ['a drop from a commit without repetitions is not marked', [[5000], SLOW], 'a b'],
  [
    'a drop within the noise is not marked',
    [
      [700, 1000, 1400],
      [600, 800, 1100],
    ],
    'a b',
  ],
  [
    'a certain drop of 1 % is not marked',
    [
      [1000, 1000.1, 1000.2],
      [990, 990.1, 990.2],
    ],
    'a b',
  ],
  ['a commit without an interval does not hide a regression', [FAST, [705], SLOW], 'a b c<a'],
] as const)('%s', async ([, rates, expected]) => {
  expect(await listTrends(...commits(...rates))).toEqual([expected]);
});

test('the benchmarks of a clean commit are pooled, and those of a modified checkout are not', async () => {
  const single = (commit: string) => SLOW.map((rate) => ({ commit, rates: [rate] }));
  expect(await listTrends(...commits(FAST), ...single('b'))).toEqual(['a b<a']);
  expect(await listTrends(...commits(FAST), ...single('b-dirty'))).toEqual([
    'a b-dirty b-dirty b-dirty',
  ]);
});

test('at a fixed rate, the median latency decides', async () => {
  const fixed = { rates: FAST, askedPerSecond: 1000 };
  const latencies = [1e6, 2e6, 1e6].map((latencyNs, i) => ({
    ...fixed,
    latencyNs,
    commit: `${i}`,
  }));
  expect(await listTrends(...latencies)).toEqual(['0 1<0 2']);
});

test.for<Partial<SampleBenchmark>>([
  { manifest: { target: 'etcd' } },
  { manifest: { nodes: 5 } },
  { manifest: { machine: 'another' } },
  { manifest: { plantedBug: 'no-fsync' } },
  { manifest: { config: { ...SAMPLE_MANIFEST.config, 'raft.fsync': 'never' } } },
  { exit: 1 },
])('a benchmark with %j is not part of the trend', async (change) => {
  const other = { commit: 'x', rates: SLOW, ...change };
  expect(await listTrends(...commits(FAST, FAST), other)).toEqual(['a b']);
});

test('a new revision of Gong and a new key prefix continue the trend', async () => {
  const manifest = { revision: 'new', config: { ...SAMPLE_MANIFEST.config, keyPrefix: 'x' } };
  expect(await listTrends(...commits(FAST), { commit: 'b', rates: SLOW, manifest })).toEqual([
    'a b<a',
  ]);
});

test('a new version of the load continues the trend, but is no regression', async () => {
  const manifest = { config: { ...SAMPLE_MANIFEST.config, loadVersion: 2, workers: 1 } };
  const later = { commit: 'b', rates: SLOW, loadVersion: 2, manifest };
  expect(await listTrends(...commits(FAST), later)).toEqual(['a b']);
});
