import { expect, test } from 'vitest';
import { SECOND } from '../../lib/duration.ts';
import { makeRandom } from '../../lib/prng.ts';
import { injectFault } from './faults.ts';
import { startTestCluster } from '../testing/small-cluster.ts';

const fault = { type: 'copied-directory', victims: ['n2'] } as const;

test("a node rejects a copy of another node's directory and starts again on its own directory", async () => {
  const events: string[] = [];
  const { cluster, play, pass } = startTestCluster({
    observers: [
      {
        onNodeStarted: ({ node }, { entries }) =>
          void events.push(`${node} started on ${entries.length}`),
        onNodeStopped: ({ node }, { type }) => void events.push(`${node} ${type}`),
      },
    ],
  });
  await pass(2 * SECOND);
  events.length = 0;
  const inForce = await play(() => injectFault(cluster, fault, makeRandom('copied')));
  await pass(SECOND);
  expect(events).toEqual(['n2 power-failure', 'n2 refused']);
  await play(async () => inForce[Symbol.asyncDispose]());
  await pass(SECOND);
  expect(events.slice(2)).toEqual(['n2 started on 1']);
});

test("a node that skips the ownership check starts with the other node's log", async () => {
  const logs: number[] = [];
  const { cluster, play, pass } = startTestCluster({
    rules: { isOwnDirectory: () => true },
    observers: [{ onNodeStarted: (_, { entries }) => void logs.push(entries.length) }],
  });
  await pass(2 * SECOND);
  await play(() => injectFault(cluster, fault, makeRandom('copied')));
  await pass(SECOND);
  expect(logs).toEqual([0, 0, 0, 1]);
});
