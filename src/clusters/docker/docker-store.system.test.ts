import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { nemeses } from '../../../nemesis/index.ts';
import type { Cluster } from '../../contracts/cluster.ts';
import type { ActiveObservedFault } from '../../contracts/machine.ts';
import { type NodeId, nodeId } from '../../contracts/names.ts';
import type { ResolvedFault } from '../../contracts/nemesis.ts';
import { systemClock } from '../../harness/system-clock.ts';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { makeRaftTarget } from '../../targets/raft/index.ts';
import { withRestarts } from '../restarts.ts';
import { withAdminOperations } from '../admin-operations.ts';
import { launchDockerCluster } from './launch.ts';
import { hasEngine } from '../../dev/testing/local-engine.ts';
import { createOptionsFactory, waitForAssertion } from './testing/fake-cluster.ts';

// The timeouts allow for a busy machine.
vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

const [n1, n2, n3, n4] = ['n1', 'n2', 'n3', 'n4'].map(nodeId) as [NodeId, NodeId, NodeId, NodeId];
const target = makeRaftTarget();
const optionsHere = createOptionsFactory();

describe.skipIf(!hasEngine)('the reference store in containers', () => {
  let cluster: Cluster;

  beforeAll(async () => {
    const plain = await launchDockerCluster({
      ...optionsHere(),
      container: defined(target.container, 'the target has a container image'),
      nodes: 3,
      spares: 1,
      // A long election timeout keeps the leader stable on a busy machine.
      settings: { 'raft.electionTimeout': '3000..4000ms' },
    });
    const options = { target, clock: systemClock(), signal: new AbortController().signal };
    cluster = withRestarts(withAdminOperations(plain, options), options);
    await leader();
  });
  afterAll(() => cluster[Symbol.asyncDispose]());

  function leader(): Promise<NodeId> {
    return waitForAssertion(async () => {
      for (const node of cluster.nodes) {
        const status = await target.probe(cluster.url(node), SECOND);
        if (status !== undefined && 'role' in status && status.role === 'leader') return node;
      }
      throw new Error('no node is the leader');
    });
  }

  async function inject(kind: string, shape: string, value: ResolvedFault['value']) {
    const nemesis = defined(nemeses.get(kind), kind);
    return nemesis.inject(cluster, { victims: [], leader: undefined, value }, shape, systemClock());
  }

  test('a rolling restart stops each node gracefully, and each serves again as a new process', async () => {
    const pids = cluster.nodes.map((node) => cluster.processes?.pid(node));
    const fault = (await inject('rolling', 'stop', { order: [n2, n3, n1] })) as ActiveObservedFault;
    await fault.done;
    await fault[Symbol.asyncDispose]();
    expect(fault.seen).toMatchObject(
      [n2, n3, n1].map((node) => ({ node, endedByItself: true, servesNs: expect.any(Number) })),
    );
    const after = cluster.nodes.map((node) => cluster.processes?.pid(node));
    expect(after.map((pid, i) => pid === pids[i])).toEqual([false, false, false, true]);
  });

  test('a transfer fault makes each chosen node the leader in turn', async () => {
    for (const to of [n2, n3]) {
      await using _transfer = await inject('transfer', 'one', { to: [to] });
      await waitForAssertion(async () => expect(await leader()).toBe(to));
    }
  });

  test('a membership fault replaces a voter with a spare node, and the heal reverts it', async () => {
    const membership = defined(cluster.membership, 'the target supports membership changes');
    // A single request may time out, so retry.
    const members = () =>
      waitForAssertion(async () =>
        defined(await membership.members(await leader()), 'the leader reports the members'),
      );
    const changed = await inject('membership', 'replace', { changes: [[n2, n3, n4]] });
    expect(await members()).toMatchObject({ voters: [n2, n3, n4] });
    await changed[Symbol.asyncDispose]();
    await nemeses.get('membership')?.healAll(cluster);
    expect(await members()).toMatchObject({ voters: [n1, n2, n3] });
  });
});
