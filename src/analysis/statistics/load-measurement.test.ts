import { expect, test } from 'vitest';
import { findBottleneck, type ResourceUse } from './load-measurement.ts';

const used = (busiestThread: number): ResourceUse => ({
  cores: busiestThread,
  busiestThread,
  memoryBytes: 1,
});
const calm = { nodes: { n1: used(0.3) }, generator: used(0.3), machineCores: 1, cores: 4 };

test.each([
  [
    'the load generator if it is saturated, even if a server is too',
    { generator: used(0.95), nodes: { n1: used(1) } },
    'generator',
  ],
  ['a server with an always-busy thread', { nodes: { n1: used(0.1), n2: used(0.95) } }, 'server'],
  ['the machine if all cores are in use', { machineCores: 3.9 }, 'machine'],
  ['a generator that never sleeps but waits for a core', { runnableShare: 0.95 }, 'generator'],
  [
    'many drivers that fill the machine',
    { generator: { ...used(0.1), cores: 3 }, machineCores: 4 },
    'generator',
  ],
  ['unknown if no node was observed', { nodes: {} }, 'unknown'],
  ['waiting if no process is saturated', {}, 'waiting'],
  ['unknown if the machine does not report CPU use', { machineCores: undefined }, 'unknown'],
])('the bottleneck is %s', (_, change, type) => {
  expect(findBottleneck({ ...calm, ...change })).toMatchObject({ type });
});
