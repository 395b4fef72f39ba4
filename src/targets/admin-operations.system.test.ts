import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { launchLocalCluster } from '../clusters/local/launch.ts';
import { withAdminOperations } from '../clusters/admin-operations.ts';
import type { Cluster } from '../contracts/cluster.ts';
import { nodeId, type NodeId } from '../contracts/names.ts';
import type { Completion } from '../contracts/client.ts';
import { systemClock } from '../harness/system-clock.ts';
import { defined } from '../lib/assert.ts';
import { SECOND } from '../lib/duration.ts';
import { isTestDependencyAvailable } from '../dev/testing/present.ts';
import { type EtcdTarget, makeEtcdTarget } from './etcd/index.ts';
import { makeRaftTarget, type RaftTarget } from './raft/index.ts';

// The timeout allows for a busy machine.
vi.setConfig({ testTimeout: 120_000 });

interface AdminTestCase {
  readonly target: RaftTarget | EtcdTarget;
  readonly settings: Readonly<Record<string, string>>;
}

// Long election timeouts keep a busy machine from electing a node before its transfer.
const RAFT: AdminTestCase = {
  target: makeRaftTarget(),
  settings: { 'raft.electionTimeout': '2000..3000ms', 'raft.heartbeatInterval': '50ms' },
};
const ETCD: AdminTestCase = {
  target: makeEtcdTarget(),
  settings: { 'etcd.electionTimeout': '2s', 'etcd.heartbeatInterval': '50ms' },
};
const TARGETS = [RAFT, ...((await isTestDependencyAvailable('etcd')) ? [ETCD] : [])];
const CONNECT = { readMode: 'linearizable', model: 'cas-register', inSessions: false };

/** Launches three real local members and one spare node. */
async function launch({ target, settings }: AdminTestCase): Promise<Cluster> {
  const directory = mkdtempSync(join(tmpdir(), 'gong-admin-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const cluster = await launchLocalCluster({
    target,
    nodes: 3,
    spares: 1,
    dataDir: join(directory, 'data'),
    logDir: join(directory, 'logs'),
    settings,
    clusterId: 'admin',
  });
  onTestFinished(() => cluster[Symbol.asyncDispose]());
  const { signal } = new AbortController();
  return withAdminOperations(cluster, { target, clock: systemClock(), signal });
}

describe.each(TARGETS)('admin operations of $target.name', (testCase) => {
  const { target } = testCase;

  /** Retries the write, because a node rejects it until it knows a leader. */
  async function write(cluster: Cluster, node: NodeId, value: number): Promise<Completion> {
    await using client = target.connect(cluster.url(node), CONNECT);
    // Await here, so that the client is not disposed of first.
    return await vi.waitFor(
      async () => {
        const completion = await client.invoke({ f: 'write', key: 'k', value }, SECOND);
        expect(completion.type).toBe('ok');
        return completion;
      },
      { timeout: 30_000, interval: 50 },
    );
  }

  async function waitForLeader(cluster: Cluster): Promise<NodeId> {
    const found = async (): Promise<NodeId> => {
      for (const node of cluster.nodes) {
        const status = await target.probe(cluster.url(node), SECOND);
        if (status && 'role' in status && status.role === 'leader') return node;
      }
      throw new Error('no node is the leader');
    };
    return vi.waitFor(found, { timeout: 30_000, interval: 50 });
  }

  test('a spare node can join and serve, and the leader can be removed and added again', async () => {
    const cluster = await launch(testCase);
    const membership = defined(cluster.membership, 'the target supports membership changes');
    const [n1, n2, n3, n4] = ['n1', 'n2', 'n3', 'n4'].map(nodeId) as [
      NodeId,
      NodeId,
      NodeId,
      NodeId,
    ];
    expect(membership.first).toEqual([n1, n2, n3]);
    await write(cluster, n1, 1);

    expect(await membership.changeVoters([n1, n2, n3, n4])).toMatchObject({
      outcome: { type: 'done' },
    });
    await write(cluster, n4, 2);

    const leader = await waitForLeader(cluster);
    const rest = cluster.nodes.filter((node) => node !== leader);
    expect(await membership.changeVoters(rest)).toMatchObject({ outcome: { type: 'done' } });
    const next = await vi.waitFor(
      async () => {
        const found = await waitForLeader(cluster);
        expect(found).not.toBe(leader);
        return found;
      },
      { timeout: 30_000, interval: 50 },
    );
    // A single request may time out, so retry.
    const members = await vi.waitFor(
      async () => defined(await membership.members(next), 'the leader reports the members'),
      { timeout: 30_000, interval: 50 },
    );
    expect(members).toMatchObject({ voters: rest, outgoing: [] });
    await write(cluster, next, 3);

    expect(await membership.changeVoters(membership.first)).toMatchObject({
      outcome: { type: 'done' },
    });
    for (const [i, node] of membership.first.entries()) await write(cluster, node, 4 + i);
  });

  test('leadership can be transferred to each member, and the term increases each time', async () => {
    const cluster = await launch(testCase);
    const leadership = defined(cluster.leadership, 'the target supports leadership transfers');
    const n1 = nodeId('n1');
    await write(cluster, n1, 1);
    const first = await waitForLeader(cluster);
    const members = ['n1', 'n2', 'n3'].map(nodeId);
    for (const [i, node] of [...members.filter((one) => one !== first), first].entries()) {
      const request = await leadership.transfer(node);
      expect(request).toMatchObject({ asked: node, outcome: { type: 'done' } });
      const { term = 0, termBefore = 0 } = request.led ?? {};
      expect(term).toBeGreaterThan(termBefore);
      await write(cluster, n1, 2 + i);
    }
  });
});
