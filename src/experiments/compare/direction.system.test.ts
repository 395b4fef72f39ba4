import { expect, test } from 'vitest';
import { FLAWED_RUN_ARGS, ScratchProject } from '../../dev/testing/scratch-project.ts';
import type { ComparisonDocument } from './document.ts';

function compareOnePair(project: ScratchProject, ...args: readonly string[]): ComparisonDocument {
  const options = ['--simultaneous', '--max-time', '1ms', '--json'];
  return JSON.parse(project.runGong('compare', ...FLAWED_RUN_ARGS, ...options, ...args).stdout);
}

test('a store cannot recover during the measurement of its throughput', () => {
  using project = new ScratchProject();
  const { primary } = compareOnePair(
    project,
    '--metric',
    'rate',
    '--variant',
    'old: limit=150 log=old.log',
    '--variant',
    'new: limit=100 burst=20 log=new.log',
  );
  const served = ['old', 'new'].flatMap((name) =>
    project
      .read(`${name}.log`)
      .split('\n')
      .filter((line) => line.endsWith('PUT'))
      .map((line) => ({ name, atMs: Number.parseInt(line, 10) })),
  );
  // The final reads are no load, so only the writes show whose turn it is.
  const order = served.toSorted((a, b) => a.atMs - b.atMs);
  const turnStarts = order.flatMap(({ name }, i) => (name === order[i - 1]?.name ? [] : [i]));
  const turns = turnStarts.map((start, i) => order.slice(start, turnStarts[i + 1])).slice(-2);
  expect(turns).toHaveLength(2);
  // A turn lasts 2 s, and a slice of the warm-up 100 ms.
  for (const turn of turns)
    expect((turn.at(-1)?.atMs ?? 0) - (turn[0]?.atMs ?? 0)).toBeGreaterThan(600);
  // A busy machine can only lower the throughput. In slices, the burst would about double it.
  expect(primary.medians[1]).toBeLessThan(150);
});

test('a comparison has a row for each type of operation', () => {
  using project = new ScratchProject();
  const { others, directory } = compareOnePair(
    project,
    '--rate',
    '30/s',
    '--variant',
    'old: delayMs=40',
    '--variant',
    'new: writeMs=120',
  );
  const medianOf = (name: string) => others.find(({ metric }) => metric === name)?.medians;
  expect(medianOf('p50(read)')?.[0]).toBeGreaterThan(38e6);
  expect(medianOf('p50(write)')?.[1]).toBeGreaterThan(118e6);
  expect(project.read(`${directory}/comparison.md`)).toMatch(
    /median read latency.*\n.*median write latency/,
  );
});
