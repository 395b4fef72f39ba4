import { expect, test } from 'vitest';
import { limitOf, type Used } from './figures.ts';

const used = (busiestThread: number): Used => ({
  cores: busiestThread,
  busiestThread,
  memoryBytes: 1,
});
const calm = { nodes: { n1: used(0.3) }, generator: used(0.3), machineCores: 1, cores: 4 };

test.each([
  [
    'the load generator before all others',
    { generator: used(0.95), nodes: { n1: used(1) } },
    'generator',
  ],
  [
    'a server with a thread that never rests',
    { nodes: { n1: used(0.1), n2: used(0.95) } },
    'server',
  ],
  ['the machine when all cores are in use', { machineCores: 3.9 }, 'machine'],
  ['nobody when all of them rest', {}, 'waiting'],
  ['nobody knows who, where the machine does not tell', { machineCores: undefined }, 'unknown'],
])('the limit is %s', (_, change, type) => {
  expect(limitOf({ ...calm, ...change })).toMatchObject({ type });
});
