import { expect, test } from 'vitest';
import { defined } from '../../lib/assert.ts';
import type { CoreConfig } from '../core/core-config.ts';
import { makeAppendEntries } from '../core/testing/messages.ts';
import { ELECTION_TIMEOUT_RANGE_NS } from '../core/testing/network.ts';
import type { NodeId } from '../core/types.ts';
import type { ReadConsistencyLevel, Request } from './requests.ts';
import { TestDriverCluster } from './testing/drivers.ts';
import { SingleDriverHarness } from './testing/single-driver.ts';
import { readWal } from './wal.ts';

const MS = 1_000_000;
const LONG_TIMEOUT = { minNs: 1000 * MS, maxNs: 2000 * MS };
const SHORT_TIMEOUT = { minNs: 150 * MS, maxNs: 300 * MS };

const put = (value: string): Request => ({
  type: 'command',
  command: { type: 'put', key: 'k', value },
});
const read = (consistency: ReadConsistencyLevel): Request => ({
  type: 'read',
  key: 'k',
  consistency,
});

interface ClusterFixture {
  /** The settings for nodes that are started later. */
  readonly config: { electionTimeout: CoreConfig['electionTimeout'] };
  readonly cluster: TestDriverCluster;
  readonly leader: NodeId;
  readonly others: readonly [NodeId, NodeId];
}

async function startWithLongTimeout(): Promise<ClusterFixture> {
  const config = { electionTimeout: LONG_TIMEOUT };
  const cluster = new TestDriverCluster(3, 'always', { config });
  await cluster.startAll();
  const leader = await cluster.runUntilElected();
  expect(await cluster.request(leader, put('old'))).toMatchObject({ type: 'ok' });
  const [first, second] = cluster.ids.filter((id) => id !== leader);
  return {
    config,
    cluster,
    leader,
    others: [
      defined(first, 'the cluster must have three nodes'),
      defined(second, 'the cluster must have three nodes'),
    ],
  };
}

/**
 * Isolates the leader and sends it lease reads as soon as a new leader has acknowledged a write.
 */
async function expectNoStaleReads({ cluster, leader, others }: ClusterFixture): Promise<void> {
  cluster.isOpen = (from, to) => from !== leader && to !== leader;
  const next = (): NodeId | undefined =>
    others.find((id) => cluster.drivers.get(id)?.status().role === 'leader');
  await cluster.runUntil(() => next() !== undefined);
  const elected = defined(next(), 'a new leader must be elected');
  expect(await cluster.request(elected, put('new'))).toMatchObject({ type: 'ok' });
  for (let i = 0; i < 100; i++) {
    const answer = await cluster.request(leader, read('lease'), 0);
    expect(answer ?? {}).not.toMatchObject({ value: 'old' });
    await cluster.advanceClock(10 * MS);
  }
}

async function sendLeaseReads({ cluster, leader }: ClusterFixture, times: number): Promise<void> {
  for (let i = 0; i < times; i++) {
    expect(await cluster.request(leader, read('lease'))).toMatchObject({ type: 'ok' });
    await cluster.advanceClock(50 * MS);
  }
}

async function restart({ cluster }: ClusterFixture, id: NodeId): Promise<void> {
  cluster.crash(id);
  await cluster.start(id);
}

test('a leader serves no stale lease reads during a rolling decrease of raft.electionTimeout', async () => {
  const started = await startWithLongTimeout();
  started.config.electionTimeout = SHORT_TIMEOUT;
  for (const id of started.others) {
    await restart(started, id);
    await started.cluster.advanceClock(1000 * MS);
  }
  expect(started.cluster.leader).toBe(started.leader);
  await sendLeaseReads(started, 20);
  await expectNoStaleReads(started);
});

test('a node restarted with a shorter raft.electionTimeout honors its previous vote refusal period', async () => {
  const started = await startWithLongTimeout();
  const { cluster, leader, others } = started;
  const [promised, apart] = others;
  cluster.isOpen = (from, to) => from !== apart && to !== apart;
  await sendLeaseReads(started, 30);
  started.config.electionTimeout = SHORT_TIMEOUT;
  cluster.isOpen = (from, to) => from !== leader && to !== leader;
  await restart(started, promised);
  await restart(started, apart);
  await expectNoStaleReads(started);
});

test('a follower omits its vote refusal period from responses to a leader of an older version', async () => {
  const one = await SingleDriverHarness.start();
  const responses = async (): Promise<unknown> => {
    one.sent.length = 0;
    await one.receiveRaft('n2', makeAppendEntries(1, [0, 0], { round: 3 }));
    return one.sent.map(([, sent]) => sent.type === 'raft' && sent.message);
  };
  const answer = { type: 'append-response', round: 3, result: { success: true } };
  expect(await responses()).toMatchObject([
    { ...answer, patienceNs: ELECTION_TIMEOUT_RANGE_NS.minNs },
  ]);
  one.supportsVoteRefusalField = false;
  expect(await responses()).toMatchObject([{ ...answer, patienceNs: undefined }]);
});

test('a shorter raft.electionTimeout is persisted only after the longer one has expired', async () => {
  const started = await startWithLongTimeout();
  const { cluster, others } = started;
  const [id] = others;
  const stored = async (): Promise<number | undefined> => {
    const disk = defined(cluster.disks.get(id), 'every node must have a disk');
    const found = await readWal(disk, { identity: { clusterId: 'test', node: id } });
    return found.restored.patienceNs;
  };
  expect(await stored()).toBe(LONG_TIMEOUT.minNs);
  started.config.electionTimeout = SHORT_TIMEOUT;
  await restart(started, id);
  expect(await stored(), 'a lease may still rely on the longer timeout').toBe(LONG_TIMEOUT.minNs);
  await cluster.advanceClock(1500 * MS);
  expect(await stored()).toBe(SHORT_TIMEOUT.minNs);
  started.config.electionTimeout = LONG_TIMEOUT;
  await restart(started, id);
  expect(await stored(), 'a longer timeout is persisted before it is promised').toBe(
    LONG_TIMEOUT.minNs,
  );
});
