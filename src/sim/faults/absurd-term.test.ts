import { expect, test } from 'vitest';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { makeRandom } from '../../lib/prng.ts';
import { nodeId } from '../../raft/core/types.ts';
import { injectFault } from './faults.ts';
import { startTestCluster } from '../testing/small-cluster.ts';

const fault = { type: 'absurd-term', victims: 'leader' } as const;

test.each([
  ['a cluster still elects a leader after messages with absurdly high terms (§5.1)', {}, true],
  [
    'a cluster whose nodes adopt absurdly high terms can no longer elect a leader',
    { maxAcceptedTerm: () => Infinity },
    false,
  ],
])('%s', async (_, rules, isElected) => {
  const { cluster, play, pass, count } = startTestCluster({ rules });
  for (let seed = 0; seed < 10; seed++) {
    await pass(2 * SECOND);
    await play(() => injectFault(cluster, fault, makeRandom(seed)));
  }
  await pass(2 * SECOND);
  expect(
    count('message-refused'),
    'invalid messages are rejected without stopping a node',
  ).toBeGreaterThan(0);
  cluster.node(defined(cluster.leader, 'there is a leader')).stop({ type: 'killed' });
  await pass(10 * SECOND);
  expect(cluster.leader !== undefined).toBe(isElected);
});

test('an undecodable message stops a node as a bug unless a fault has injected invalid messages', async () => {
  const { cluster, pass } = startTestCluster();
  await pass(2 * SECOND);
  const [first, second] = [nodeId('n1'), nodeId('n2')];
  cluster.node(first).receive(second, Uint8Array.of(99));
  expect(cluster.node(first).isUp()).toBe(false);
});
