import { expect, test } from 'vitest';
import { SECOND } from '../../lib/duration.ts';
import { makeRandom } from '../../lib/prng.ts';
import { nodeId } from '../../raft/core/types.ts';
import { injectFault, type SimFault } from './faults.ts';
import { startTestCluster } from '../testing/small-cluster.ts';

const fault: SimFault = { type: 'lost-directory', victims: 'all' };
const random = makeRandom('lost');

test('a second node cannot lose its directory until the first has caught up', async () => {
  const starts: string[] = [];
  const small = startTestCluster({
    observers: [
      {
        onNodeStarted: ({ node, number }, { entries }) =>
          starts.push(`${node} ${number} ${entries.length}`),
      },
    ],
  });
  const { cluster, play, pass, count } = small;
  await play(async () => (await injectFault(cluster, fault, random))[Symbol.asyncDispose]());
  expect(count('directory-lost'), 'no node has data yet').toBe(0);
  await pass(2 * SECOND);
  starts.length = 0;
  const first = await play(() => injectFault(cluster, fault, random));
  const second = await play(() => injectFault(cluster, fault, random));
  expect(count('directory-lost')).toBe(1);
  expect(cluster.nodesUnableToVote).toEqual([nodeId('n1')]);
  expect(cluster.mayCorruptDisk(nodeId('n2')), 'two impaired nodes of three leave no quorum').toBe(
    false,
  );
  await play(async () => {
    await second[Symbol.asyncDispose]();
    await first[Symbol.asyncDispose]();
  });
  await pass(2 * SECOND);
  expect(starts).toEqual(['n1 2 0']);
  expect(cluster.nodesUnableToVote).toEqual([]);
  await play(() => injectFault(cluster, fault, random));
  expect(count('directory-lost')).toBe(2);
});

test('no node loses its directory if that would break the quorum', async () => {
  for (const size of [1, 2]) {
    const { cluster, play, pass, count } = startTestCluster({ size });
    await pass(2 * SECOND);
    await play(() => injectFault(cluster, fault, random));
    expect(count('directory-lost')).toBe(0);
  }
});
