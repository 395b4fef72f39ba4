import { expect, test } from 'vitest';
import { defined } from '../../lib/assert.ts';
import { makeConfiguration, NO_CONFIGURATION } from '../core/configuration.ts';
import type { CoreConfig } from '../core/core-config.ts';
import { makeAppendEntries, makeRequestVote, voteResponse } from '../core/testing/messages.ts';
import { ELECTION_TIMEOUT_RANGE_NS } from '../core/testing/network.ts';
import { type Entry, logIndex, type Message, nodeId, type NodeId, toTerm } from '../core/types.ts';
import type { Request } from './requests.ts';
import { TestDriverCluster } from './testing/drivers.ts';
import { SingleDriverHarness } from './testing/single-driver.ts';
import { MemoryDisk } from './testing/memory-disk.ts';
import type { FsyncMode } from './wal.ts';

const MS = 1_000_000;

const put = (value: string): Request => ({
  type: 'command',
  command: { type: 'put', key: 'k', value },
});
const READ: Request = { type: 'read', key: 'k', consistency: 'linearizable' };

interface LostDiskFixture {
  readonly cluster: TestDriverCluster;
  /** The crashed node that alone has the acknowledged value. */
  readonly holder: NodeId;
  /** The node that acknowledged the value and restarted with an empty directory. */
  readonly forgetful: NodeId;
  /** The node that was down during the write. */
  readonly behind: NodeId;
}

async function loseOneDisk(preVote: boolean): Promise<LostDiskFixture> {
  const cluster = new TestDriverCluster(3, 'always', { config: { preVote } });
  await cluster.startAll();
  const holder = await cluster.runUntilElected();
  const [forgetful, behind] = cluster.ids.filter((id) => id !== holder);
  const found = {
    cluster,
    holder,
    forgetful: defined(forgetful, 'the cluster must have three nodes'),
    behind: defined(behind, 'the cluster must have three nodes'),
  };
  cluster.crash(found.behind);
  expect(await cluster.request(holder, put('acknowledged'))).toMatchObject({ type: 'ok' });
  cluster.crash(found.forgetful);
  cluster.disks.set(found.forgetful, new MemoryDisk());
  cluster.crash(holder);
  await cluster.start(found.forgetful);
  return found;
}

test.each([true, false])(
  'a voter that lost its disk does not elect a candidate that lacks acknowledged entries (preVote=%s)',
  async (preVote) => {
    const { cluster, holder, forgetful, behind } = await loseOneDisk(preVote);
    await cluster.start(behind);
    await cluster.advanceClock(30_000 * MS);
    expect(cluster.leader, 'no running node has the value').toBeUndefined();
    // A restart must not lift the voting restriction.
    cluster.crash(forgetful);
    await cluster.start(forgetful);
    await cluster.advanceClock(30_000 * MS);
    expect(cluster.leader).toBeUndefined();

    await cluster.start(holder);
    await cluster.runUntil(() => cluster.leader !== undefined);
    const leader = defined(cluster.leader, 'elected');
    expect(await cluster.request(leader, READ)).toMatchObject({ value: 'acknowledged' });
  },
);

test('a voter that lost its disk votes again when a leader has brought it up to date', async () => {
  const { cluster, holder, forgetful, behind } = await loseOneDisk(true);
  await cluster.start(behind);
  await cluster.start(holder);
  await cluster.runUntil(() => cluster.leader !== undefined);
  await cluster.advanceClock(1000 * MS);
  const leader = defined(cluster.leader, 'elected');
  // The next election needs the vote of the node that lost its disk.
  cluster.crash(leader);
  cluster.crash(forgetful);
  await cluster.start(forgetful);
  await cluster.runUntil(() => cluster.leader !== undefined);
  const next = defined(cluster.leader, 'elected');
  expect(await cluster.request(next, READ)).toMatchObject({ value: 'acknowledged' });
});

test.each<FsyncMode>(['interval', 'never'])(
  'a new cluster with fsync=%s recovers from a power failure on all nodes',
  async (fsync) => {
    const cluster = new TestDriverCluster(3, fsync);
    await cluster.startAll();
    const leader = await cluster.runUntilElected();
    expect(await cluster.request(leader, put('v'))).toMatchObject({ type: 'ok' });
    // Only the leader's unsynced pages reach the disk.
    for (const id of cluster.ids) {
      cluster.crash(id, (unsynced) => (id === leader ? unsynced : new Uint8Array(0)));
    }
    await cluster.startAll();
    expect(await cluster.request(await cluster.runUntilElected(), put('w'))).toMatchObject({
      type: 'ok',
    });
  },
);

test('a majority of empty nodes bootstraps a cluster, which survives a power failure right after the election', async () => {
  const cluster = new TestDriverCluster(3);
  const [first, second, third] = cluster.ids;
  await cluster.start(defined(first, 'the cluster must have three nodes'));
  await cluster.start(defined(second, 'the cluster must have three nodes'));
  // The nodes crash before they learn of any commit.
  await cluster.runUntil(() => cluster.leader !== undefined);
  for (const id of [first, second]) cluster.crash(defined(id, 'the cluster must have three nodes'));
  for (const id of [first, second])
    await cluster.start(defined(id, 'the cluster must have three nodes'));
  const leader = await cluster.runUntilElected();
  expect(await cluster.request(leader, put('v'))).toMatchObject({ type: 'ok' });
  await cluster.start(defined(third, 'the cluster must have three nodes'));
  await cluster.advanceClock(1000 * MS);
  cluster.crash(leader);
  await cluster.runUntil(() => cluster.leader !== undefined);
  expect(await cluster.request(defined(cluster.leader, 'elected'), READ)).toMatchObject({
    value: 'v',
  });
});

test('a new member that lags under load can vote once it is part of the joint configuration (§6)', async () => {
  const config: { -readonly [K in keyof CoreConfig]?: CoreConfig[K] } = {
    maxEntriesPerAppend: 1,
    maxInflightAppends: 1,
  };
  const cluster = new TestDriverCluster(2, 'always', { config });
  const [old, fresh] = [nodeId('n1'), nodeId('n2')];
  config.configuration = makeConfiguration([old]);
  await cluster.start(old);
  config.configuration = NO_CONFIGURATION;
  await cluster.start(fresh);
  await cluster.runUntil(() => cluster.leader === old);
  // The new member receives one entry per round trip, so it always lags slightly.
  cluster.route = (_from, _to, _bytes, arrive) => cluster.scheduleAfter(MS, arrive);
  let isOver = false;
  const write = (): void => {
    if (isOver) return;
    cluster.driver(old).submitClientRequest(put('busy'), () => {});
    cluster.scheduleAfter(2 * MS, write);
  };
  write();
  const change = { voters: [fresh], addresses: new Map() };
  cluster.driver(old).changeMembers(change, () => {});
  await cluster.runUntil(() => cluster.driver(old).configuration.outgoing.length > 0);
  isOver = true;
  cluster.crash(old, (unsynced) => unsynced);
  await cluster.start(old);
  await cluster.advanceClock(30_000 * MS);
  expect(cluster.leader, 'the two nodes can elect a leader').toBeDefined();
});

const first = (at: number): Entry => ({
  index: logIndex(1),
  term: toTerm(at),
  kind: 'noop',
  data: new Uint8Array(0),
});

/** Returns the Raft messages that the node sent since the last call. */
function takeSentMessages(node: SingleDriverHarness): readonly Message[] {
  return node.sent
    .splice(0)
    .flatMap(([, message]) => (message.type === 'raft' ? [message.message] : []));
}

/** Whether the node grants a transfer vote in term `at` to `n3`, whose log ends at `last`. */
async function grantsVote(
  node: SingleDriverHarness,
  at: number,
  last: [number, number],
): Promise<boolean> {
  takeSentMessages(node);
  await node.receiveRaft('n3', { ...makeRequestVote(at, ...last), transfer: true });
  return takeSentMessages(node).some(
    (message) => message.type === 'vote-response' && message.granted,
  );
}

test('a node that started empty votes for no non-empty log until a leader has sent it entries', async () => {
  const node = await SingleDriverHarness.start();
  expect(await grantsVote(node, 2, [1, 1])).toBe(false);
  await node.receiveRaft('n2', makeAppendEntries(3, [0, 0], {}));
  expect(await grantsVote(node, 4, [3, 1]), 'a heartbeat does not lift the restriction').toBe(
    false,
  );
});

test('a node that started empty votes for a candidate that has the commit index reported by its leader', async () => {
  const node = await SingleDriverHarness.start();
  await node.receiveRaft('n2', makeAppendEntries(1, [0, 0], {}));
  await node.receiveRaft('n3', makeAppendEntries(2, [0, 0], {}));
  expect(await grantsVote(node, 9, [1, 1]), 'a vote request does not lift the restriction').toBe(
    false,
  );
  await node.receiveRaft(
    'n3',
    makeAppendEntries(2, [0, 0], { entries: [first(2)], leaderCommit: logIndex(5) }),
  );
  expect(await grantsVote(node, 3, [2, 4])).toBe(false);
  expect(await grantsVote(node, 3, [2, 5])).toBe(true);
  expect(await grantsVote(node, 4, [2, 4]), 'the restriction still applies after a vote').toBe(
    false,
  );
  await node.advanceClock(3 * ELECTION_TIMEOUT_RANGE_NS.maxNs);
  expect(
    takeSentMessages(node).filter(({ type }) => type === 'request-vote'),
    'the node does not campaign either',
  ).toEqual([]);
});

test('a node that started empty remembers the highest reported commit index despite reordering', async () => {
  const node = await SingleDriverHarness.start();
  await node.receiveRaft('n2', makeAppendEntries(2, [0, 0], { leaderCommit: logIndex(5) }));
  await node.receiveRaft(
    'n2',
    makeAppendEntries(2, [0, 0], { entries: [first(2)], leaderCommit: logIndex(1) }),
  );
  expect(await grantsVote(node, 3, [2, 4])).toBe(false);

  const other = await SingleDriverHarness.start();
  const fed = makeAppendEntries(3, [0, 0], { entries: [first(3)], leaderCommit: logIndex(5) });
  await other.receiveRaft('n2', fed, makeAppendEntries(2, [0, 0], {}));
  expect(await grantsVote(other, 4, [3, 5]), 'a late message from an older term is ignored').toBe(
    true,
  );
});

test('a node that started empty can still regain its vote after a message with a huge term (§5.1)', async () => {
  const node = await SingleDriverHarness.start();
  await node.receiveRaft('n2', makeAppendEntries(2 ** 50, [0, 0], {}));
  const next = node.driver.status().term + 1;
  expect(next, 'the huge term was not adopted').toBeLessThan(2 ** 50);
  await node.receiveRaft(
    'n2',
    makeAppendEntries(next, [0, 0], { entries: [first(next)], leaderCommit: logIndex(1) }),
  );
  expect(await grantsVote(node, next + 1, [next, 1])).toBe(true);
});

test('a node that started empty ignores TimeoutNow', async () => {
  const node = await SingleDriverHarness.start();
  await node.receiveRaft('n2', makeAppendEntries(1, [0, 0], {}));
  await node.receiveRaft('n2', { type: 'timeout-now', term: toTerm(1) });
  expect(node.driver.status()).toMatchObject({ role: 'follower', term: 1 });
  expect(await grantsVote(node, 3, [1, 1])).toBe(false);
});

test.each([true, false])(
  'a node that takes part in the first election of a cluster has no voting restriction (preVote=%s)',
  async (preVote) => {
    const voter = await SingleDriverHarness.start({ config: { preVote } });
    expect(await grantsVote(voter, 1, [0, 0])).toBe(true);
    expect(await grantsVote(voter, 2, [1, 1])).toBe(true);

    const standing = await SingleDriverHarness.start({ config: { preVote } });
    await standing.advanceClock(ELECTION_TIMEOUT_RANGE_NS.maxNs);
    await standing.receiveRaft('n2', voteResponse(1, true, true));
    expect(standing.driver.status()).toMatchObject({ role: 'candidate' });
    // Without PreVote the node has no evidence that the other logs are empty too.
    expect(await grantsVote(standing, 9, [1, 1])).toBe(preVote);
  },
);

test('the end of the voting restriction is persisted together with the entries that justify it', async () => {
  const stored: unknown[] = [];
  const nothing = (): void => {};
  const node = await SingleDriverHarness.start({
    observer: {
      onRestored: nothing,
      onStep: nothing,
      onBatchWritten: (_file, _end, records) => void stored.push(...records),
      onEntryApplied: nothing,
      onSnapshotEvent: nothing,
    },
  });
  stored.length = 0;
  await node.receiveRaft(
    'n2',
    makeAppendEntries(1, [0, 0], { entries: [first(1)], leaderCommit: logIndex(1) }),
  );
  expect(stored).toMatchObject([{ entries: [{ index: 1 }], isNewcomer: false }]);
});
