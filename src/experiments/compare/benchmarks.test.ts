import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { LoadMeasurement } from '../../analysis/statistics/load-measurement.ts';
import { makeCountsWithErrors, makeMeasurement } from '../bench/load/testing/figures.ts';
import { classifyComparison } from './answer.ts';
import { compareBenchmarks } from './benchmarks.ts';

type Throughputs = Readonly<Record<string, number>>;

/** Compares two benchmarks of five repetitions, given the throughput of each operation. */
async function compareStored(
  base: Throughputs,
  other: Throughputs,
  metric?: string,
  change = (one: LoadMeasurement) => one,
) {
  const root = mkdtempSync(path.join(tmpdir(), 'gong-benchmarks-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const store = (name: string, throughputs: Throughputs): readonly string[] => {
    const figures = [1, 2, 3, 4, 5].flatMap((repetition) =>
      Object.entries(throughputs).map(([operation, center]) => {
        const perSecond = center * (1 + repetition / 300);
        const one = makeMeasurement({ operation, repetition, perSecond }, 16e9 / perSecond);
        return name === 'other' ? change(one) : one;
      }),
    );
    const json = { schema: 1, exit: 0, seed: '1', target: 'raft', verdict: { valid: true } };
    const directory = path.join(root, name);
    mkdirSync(directory);
    writeFileSync(path.join(directory, 'cluster.jsonl'), '');
    writeFileSync(
      path.join(directory, 'bench.json'),
      JSON.stringify({ ...json, figures, knees: [] }),
    );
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
