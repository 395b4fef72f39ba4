import { expect, test } from 'vitest';
import { selectShard } from './combinations.ts';
import { lacksSimulatedTarget, seedRanges, simulatedCombinations } from './simulated.ts';

const KNOWN = ['register', 'kv', 'set'];
const HOUR_S = 3600;

test('only the reference node is simulated, once for each workload of the suite', () => {
  const ids = simulatedCombinations({}, HOUR_S, KNOWN).map(({ id }) => id);
  expect(ids).toEqual(['raft register simulated', 'raft kv simulated', 'raft set simulated']);
  const suite = { targets: [{ target: 'raft', name: 'mine' }], workloads: ['set', 'watch'] };
  expect(simulatedCombinations(suite, HOUR_S, KNOWN).map(({ id }) => id)).toEqual([
    'mine set simulated',
  ]);
  expect(simulatedCombinations({ targets: ['etcd'] }, HOUR_S, KNOWN)).toEqual([]);
  expect(simulatedCombinations({}, 0, KNOWN)).toEqual([]);
  expect(lacksSimulatedTarget({ targets: ['etcd'], simulated: '1h' })).toBe(true);
  expect(lacksSimulatedTarget({ simulated: '1h' })).toBe(false);
});

test('a small simulation budget shortens the simulated time per seed', () => {
  const times = (amountS: number): readonly unknown[] =>
    simulatedCombinations({}, amountS, KNOWN).map(({ options }) => options['simTime']);
  expect(times(60)).toEqual(['20s', '20s', '20s']);
  expect(times(1)).toEqual(['10s', '10s', '10s']);
  expect(times(HOUR_S)).toEqual(['60s', '60s', '60s']);
});

test('one simulated hour is split into disjoint ranges of ten seeds', () => {
  const ranges = simulatedCombinations({}, HOUR_S, KNOWN).flatMap((cell) => seedRanges(cell, 'n'));
  const ends = ranges.map((range) => range.split('..').map(Number));
  expect(ends.map(([from = 0, to = 0]) => to - from + 1)).toEqual([10, 10, 10, 10, 10, 10]);
  expect(new Set(ranges).size).toBe(6);
  expect(ends[1]?.[0]).toBe((ends[0]?.[1] ?? 0) + 1);
});

test('shards together search the same seeds as one machine, and another date gives other seeds', () => {
  const cells = simulatedCombinations({}, HOUR_S, KNOWN);
  const shards = [1, 2].flatMap((index) => selectShard(cells, { index, count: 2 }));
  const seeds = (all: typeof cells, night: string): readonly string[] =>
    all.flatMap((cell) => seedRanges(cell, night)).toSorted();
  expect(seeds(shards, 'monday')).toEqual(seeds(cells, 'monday'));
  expect(seeds(cells, 'tuesday')).not.toEqual(seeds(cells, 'monday'));
});
