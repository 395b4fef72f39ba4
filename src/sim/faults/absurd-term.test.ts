import { expect, test } from 'vitest';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { makeRandom } from '../../lib/prng.ts';
import { nodeId } from '../../raft/core/types.ts';
import { injectFault } from './faults.ts';
import { smallCluster } from '../testing/small-cluster.ts';

const fault = { type: 'absurd-term', victims: 'leader' } as const;

test.each([
  ['a cluster elects leaders after messages with absurd terms (§5.1)', {}, true],
  ['it does not where nodes take them over', { furthestTerm: () => Infinity }, false],
])('%s', async (_, rules, isElected) => {
  const { cluster, play, pass, count } = smallCluster({ rules });
  for (let seed = 0; seed < 10; seed++) {
    await pass(2 * SECOND);
    await play(() => injectFault(cluster, fault, makeRandom(seed)));
  }
  await pass(2 * SECOND);
  expect(count('message-refused'), 'no node ends by what cannot be').toBeGreaterThan(0);
  cluster.node(defined(cluster.leader, 'somebody leads')).stop({ type: 'killed' });
  await pass(10 * SECOND);
  expect(cluster.leader !== undefined).toBe(isElected);
});

test('a message that cannot be read ends a node where nobody has sent an absurd one: it is a bug', async () => {
  const { cluster, pass } = smallCluster();
  await pass(2 * SECOND);
  const [first, second] = [nodeId('n1'), nodeId('n2')];
  cluster.node(first).receive(second, Uint8Array.of(99));
  expect(cluster.node(first).isUp()).toBe(false);
});
