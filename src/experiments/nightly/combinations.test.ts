import { expect, test } from 'vitest';
import { expandSuite, selectShard } from './combinations.ts';
import { optionsToArgs } from '../../lib/options/command-line.ts';

const defaults = async () => ({ workloads: ['register'], nemeses: ['none', 'kill'] });

test("a suite expands to all combinations, with the target's defaults for omitted lists", async () => {
  const cells = await expandSuite(
    {
      targets: ['raft', { target: './s.ts', name: 'mine', options: { nodes: 1 } }],
      settings: [{}, { a: 1, b: 'x' }],
      options: { nodes: 3, duration: '5s' },
    },
    defaults,
  );
  expect(cells.map(({ id }) => id)).toEqual([
    'raft register none',
    'raft register none a=1 b=x',
    'raft register kill',
    'raft register kill a=1 b=x',
    'mine register none',
    'mine register none a=1 b=x',
    'mine register kill',
    'mine register kill a=1 b=x',
  ]);
  expect(optionsToArgs(cells.at(-1)?.options ?? {}).join(' ')).toBe(
    '--target ./s.ts --nodes 1 --workload register --duration 5s --nemesis kill --set a=1 --set b=x',
  );
});

test('each combination belongs to exactly one shard', async () => {
  const cells = await expandSuite({ settings: [{}, { a: 1 }, { a: 2 }] }, defaults);
  const parts = [1, 2, 3, 4].map((index) => selectShard(cells, { index, count: 4 }));
  expect(parts.flat().toSorted((a, b) => cells.indexOf(a) - cells.indexOf(b))).toEqual(cells);
  expect(parts.map(({ length }) => length)).toEqual([2, 2, 1, 1]);
});
