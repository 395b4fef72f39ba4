import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type {
  LoadMeasurement,
  ThroughputKnee,
} from '../../analysis/statistics/load-measurement.ts';
import {
  EMPTY_COUNTS,
  makeCountsWithErrors,
  makeMeasurement,
} from '../bench/load/testing/figures.ts';
import { classifyComparison } from './answer.ts';
import { compareBenchmarks } from './benchmarks.ts';
import { describeVerdict } from './result.ts';
import { sampleComparison } from './testing/sample-comparison.ts';

type Throughputs = Readonly<Record<string, number>>;

/** Compares two benchmarks of five repetitions, given the throughput of each operation. */
async function compareStored(
  base: Throughputs,
  other: Throughputs,
  metric?: string,
  change = (one: LoadMeasurement) => one,
) {
  const list = (throughputs: Throughputs): readonly LoadMeasurement[] =>
    [1, 2, 3, 4, 5].flatMap((repetition) =>
      Object.entries(throughputs).map(([operation, center]) => {
        const perSecond = center * (1 + repetition / 300);
        return makeMeasurement({ operation, repetition, perSecond }, 16e9 / perSecond);
      }),
    );
  return compareResults({ figures: list(base) }, { figures: list(other).map(change) }, metric);
}

interface Results {
  readonly figures: readonly LoadMeasurement[];
  readonly knees?: readonly ThroughputKnee[];
}

async function compareResults(base: Results, other: Results, metric?: string) {
  const root = mkdtempSync(path.join(tmpdir(), 'gong-benchmarks-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const store = (name: string, { figures, knees = [] }: Results): readonly string[] => {
    const json = { schema: 1, exit: 0, seed: '1', target: 'raft', verdict: { valid: true } };
    const directory = path.join(root, name);
    mkdirSync(directory);
    writeFileSync(path.join(directory, 'cluster.jsonl'), '');
    writeFileSync(path.join(directory, 'bench.json'), JSON.stringify({ ...json, figures, knees }));
    return [directory];
  };
  const options = { metric, precision: 0.05, isForced: false };
  return compareBenchmarks([store('base', base), store('other', other)], options);
}

async function compare(...args: Parameters<typeof compareStored>) {
  const { report } = await compareStored(...args);
  return [classifyComparison(report.primary), report.primary.metric.name];
}

const BASE = { write: 1000, read: 5000 };

test('a regression of one load decides, although another load has improved more', async () => {
  expect(await compare(BASE, { write: 850, read: 15_000 })).toEqual([
    'worse',
    'rate: write, connections 16',
  ]);
});

test('benchmarks are better or equal only if every load is conclusive', async () => {
  expect((await compare(BASE, BASE))[0]).toBe('no difference');
  expect((await compare(BASE, { ...BASE, read: 6000 }))[0]).toBe('better');
  expect(await compare(BASE, { read: 6000 })).toEqual([
    'cannot tell',
    'rate: write, connections 16',
  ]);
});

test('--metric selects the deciding metric and its operation', async () => {
  const other = { write: 500, read: 6000 };
  expect(await compare(BASE, other, 'p99(read)')).toEqual(['better', 'p99: read, connections 16']);
  await expect(compare(BASE, other, 'cpu')).rejects.toMatchObject({ code: 'GONG-E344' });
});

test('a repetition without a value keeps the others from deciding', async () => {
  const found = await compare(BASE, { write: 3000, read: 15_000 }, 'p50(write)', (one) =>
    one.repetition === 2 ? { ...one, latency: { ...one.latency, count: 0 } } : one,
  );
  expect(found[0]).toBe('cannot tell');
});

test('the errors of one load are not diluted by the operations of another', async () => {
  const { runs, ending } = await compareStored(BASE, BASE, undefined, (one) =>
    one.operation === 'write'
      ? { ...one, ...makeCountsWithErrors(40) }
      : { ...one, started: 1e6, succeeded: 1e6 },
  );
  expect(ending).toMatchObject({ errorsOf: 'write, connections 16' });
  expect(runs.at(-1)?.operations).toMatchObject({ started: 1000, failed: 40 });
});

test('a comparison names the loads that the load generator has limited', async () => {
  const { ending } = await compareStored(BASE, BASE, undefined, (one) =>
    one.operation === 'read' ? { ...one, limit: { type: 'generator' } } : one,
  );
  expect(ending).toMatchObject({ generatorLimited: ['read, connections 16'] });
});

async function describeResults(...args: Parameters<typeof compareResults>): Promise<string> {
  const sample = sampleComparison({ times: 1, pairs: 1 });
  return describeVerdict({ ...sample, pairNs: undefined, ...(await compareResults(...args)) });
}

test.for([
  [[150, 152, 152], [40, 40, 40], /^worse: .* 74 % lower/],
  [[152, 152, 152], [40, 40, 40], /^worse: .* 74 % lower/],
  [[900, 900, 900], [900, 900, 900], /^no difference/],
  // One operation more in each repetition may be rounding.
  [[10, 10, 10], [12, 12, 12], /^cannot tell/],
] as const)('equal throughputs have an interval: %j against %j', async ([base, other, text]) => {
  const toResults = (all: readonly number[]): Results => ({
    figures: all.map((perSecond, i) =>
      makeMeasurement({ perSecond, seconds: 0.5, repetition: i + 1 }),
    ),
  });
  expect(await describeResults(toResults(base), toResults(other))).toMatch(text);
});

test.for(['update', 'PUT /a?b=(1, 2)'])(
  'a regression of the rare function %s is named, and can decide',
  async (name) => {
    const toResults = (rareNs: number): Results => ({
      figures: [1, 2, 3].map((repetition) => {
        const part = (ns: number) => ({
          ...EMPTY_COUNTS,
          started: 1,
          succeeded: 1,
          histogram: makeMeasurement({}, ns * (1 + repetition / 500)).histogram,
        });
        const functions = { read: part(20e6), [name]: part(rareNs) };
        return makeMeasurement(
          { operation: 'mix', askedPerSecond: 1000, repetition, functions },
          20e6,
        );
      }),
    });
    const sides = [toResults(20e6), toResults(200e6)] as const;
    const [answer, addition] = (await describeResults(...sides)).split('; ');
    expect(answer).toMatch(/^no difference above \d % in median latency/);
    expect(addition).toContain(`significantly worse in median ${name} latency `);
    expect(await describeResults(...sides, `p50(${name})`)).toMatch(/^worse: p50/);
    expect(await describeResults(...sides, 'p50(read)')).toMatch(/^no difference/);
  },
);

test('a stored knee that is a lower bound does not lose', async () => {
  const toResults = (rate: number, limitedBy: 'generator' | null): Results => ({
    figures: [1, 2, 3].map((repetition) => makeMeasurement({ askedPerSecond: rate, repetition })),
    knees: [1, 2, 3].map((repetition) => ({
      operation: 'write',
      connections: 16,
      repetition,
      bound: 'p99 < 9ms',
      keptPerSecond: rate,
      brokenPerSecond: 1.09 * rate,
      brokenBy: [],
      limitedBy,
    })),
  });
  const base = toResults(1000, null);
  expect(await describeResults(base, toResults(400, null))).toMatch(/^worse/);
  expect(await describeResults(base, toResults(400, 'generator'))).toMatch(
    /^cannot tell.*lower bound/,
  );
});
