import { expect, test } from 'vitest';
import { nodeId as name } from '../../contracts/names.ts';
import { defined } from '../../lib/assert.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { makeRandom } from '../../lib/prng.ts';
import type { SimCluster } from '../cluster.ts';
import { injectFault } from './faults.ts';
import type { MuteLeaderFault } from './mute-leader.ts';
import { startTestCluster } from '../testing/small-cluster.ts';

/** Returns the highest term in the cluster. */
function termOf(cluster: SimCluster): number {
  return Math.max(...cluster.nodeStatuses().map(({ term }) => term));
}

const fault: MuteLeaderFault = {
  type: 'mute-leader',
  afterNsMax: MILLISECOND,
  lastsNsMax: 10 * SECOND,
};

test('muting each new leader causes repeated elections until the fault ends', async () => {
  const { cluster, play, pass } = startTestCluster();
  const inForce = await play(() => injectFault(cluster, fault, makeRandom('mute')));
  await pass(10 * SECOND);
  expect(termOf(cluster)).toBeGreaterThan(4);
  await play(async () => inForce[Symbol.asyncDispose]());
  await pass(3 * SECOND);
  const { leader } = cluster;
  expect(leader).toBeDefined();
  const before = termOf(cluster);
  // Ending the fault also cancelled all pending mutings.
  await pass(20 * SECOND);
  expect(cluster.leader).toBe(leader);
  expect(termOf(cluster)).toBe(before);
});

test('the mute-leader fault does not affect a leader that was elected earlier', async () => {
  const { cluster, play, pass } = startTestCluster();
  await pass(2 * SECOND);
  const { leader } = cluster;
  const before = termOf(cluster);
  const inForce = await play(() => injectFault(cluster, fault, makeRandom('mute')));
  await pass(5 * SECOND);
  expect(cluster.leader).toBe(leader);
  expect(termOf(cluster)).toBe(before);
  await play(async () => inForce[Symbol.asyncDispose]());
});

test('muting a leader during a membership change causes a new election', async () => {
  const { sim, cluster, play, pass } = startTestCluster();
  await pass(2 * SECOND);
  const old = defined(cluster.leader, 'elected');
  const silence = { ...fault, once: 'changing-members', lastsNsMax: 1000 * SECOND } as const;
  const inForce = await play(() => injectFault(cluster, silence, makeRandom('mute')));
  await pass(5 * SECOND);
  expect(cluster.leader, 'the leader is not muted before it starts a change').toBe(old);
  const gone = cluster.nodes.find((node) => String(node) !== old);
  const voters = cluster.nodes.filter((node) => node !== gone);
  const request = { deadlineNs: SECOND, random: sim.forkRandom('ask') };
  await play(() => cluster.changeMembers(name(old), voters, request));
  await pass(5 * SECOND);
  expect(cluster.leader).toBeDefined();
  expect(cluster.leader).not.toBe(old);
  await play(async () => inForce[Symbol.asyncDispose]());
});
