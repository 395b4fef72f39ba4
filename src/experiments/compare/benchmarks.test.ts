import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { makeMeasurement } from '../bench/load/testing/figures.ts';
import { classifyComparison } from './answer.ts';
import { compareBenchmarks } from './benchmarks.ts';

type Throughputs = Readonly<Record<string, number>>;

/** Compares two benchmarks of five repetitions, given the throughput of each operation. */
async function compare(base: Throughputs, other: Throughputs, metric?: string) {
  const root = mkdtempSync(path.join(tmpdir(), 'gong-benchmarks-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const store = (name: string, throughputs: Throughputs): readonly string[] => {
    const figures = [1, 2, 3, 4, 5].flatMap((repetition) =>
      Object.entries(throughputs).map(([operation, center]) => {
        const perSecond = center * (1 + repetition / 300);
        return makeMeasurement({ operation, repetition, perSecond }, 16e9 / perSecond);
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
  const { report } = await compareBenchmarks([store('base', base), store('other', other)], options);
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
