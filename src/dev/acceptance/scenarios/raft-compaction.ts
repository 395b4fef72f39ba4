import { createTempDirectory } from '../gong.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';
import { makeRaftTarget } from '../../../targets/raft/index.ts';
import { DevCluster } from '../../nodes.ts';
import {
  readHistogramBuckets,
  readPeakMemory,
  waitForAppliedStatus,
  sumFileBytes,
  type HttpWriteRequest,
  sendWritesInLoop,
} from '../raft-nodes.ts';
import type { NodeId } from '../../../contracts/names.ts';

const MEMORY_BYTES_MAX = 300e6;
/** The bound allows two needed segments, the active one, a preallocated one, and some margin. */
const WAL_BYTES_MAX = 350e6;
const SNAPSHOT_STEP_CPU_MS_MAX = 10;
const HEARTBEAT_GAP_RATIO_MAX = 2;
const CONNECTION_COUNT = 32;
/** Long timeouts keep the leader stable and writes from failing on a busy machine. */
const LONG_TIMEOUT_SETTINGS = {
  'raft.heartbeatInterval': '50ms',
  'raft.electionTimeout': '5000..10000ms',
  'raft.requestTimeout': '30s',
};
const SHORT_FORM_SETTINGS = {
  'raft.snapshotThreshold': '500',
  'raft.snapshotTrailing': '500',
  ...LONG_TIMEOUT_SETTINGS,
};

function startNodes(
  directory: string,
  settings: Readonly<Record<string, string>>,
): Promise<DevCluster> {
  return DevCluster.start({ target: makeRaftTarget(), directory, settings });
}

/** Tests log compaction (Raft §7). */
export const raftCompaction: Scenario = {
  name: 'raft-compaction',
  promise:
    'a follower that is far behind catches up by snapshot under load within 300 MB; logs stay ' +
    'bounded; a snapshot of a million keys does not delay heartbeats',
  isQuiet: true,
  nightlyOnly: 'it measures memory and time; the tests of the Raft driver cover snapshots',
  measures: 'limits',
  async run(context) {
    await checkCatchUp(context);
    await checkBoundedLog(context);
    await checkSnapshotSlices(context);
  },
};

/** Returns a source of `count` writes to distinct keys. */
function makePutRequestGenerator(
  count: number,
  value: string,
  from = 0,
): () => HttpWriteRequest | undefined {
  let next = from;
  return () => {
    if (next >= from + count) return undefined;
    next += 1;
    return { method: 'PUT', path: `/kv/key-${next}`, body: JSON.stringify({ value }) };
  };
}

async function checkCatchUp({ isShort, log }: ScenarioContext): Promise<void> {
  const count = isShort ? 2_500 : 50_000;
  const settings = isShort ? SHORT_FORM_SETTINGS : {};
  await using directory = await createTempDirectory();
  await using nodes = await startNodes(directory.path, settings);
  const leader = await nodes.waitForLeader();
  const follower = nodes.cluster.nodes.find((one) => one !== leader) ?? leader;
  await nodes.cluster.processes.kill(follower);
  const value = 'v'.repeat(200);
  const before = await sendWritesInLoop(
    nodes.cluster.url(leader),
    CONNECTION_COUNT,
    makePutRequestGenerator(count, value),
  );
  must(before.failed === 0, `${before.failed} of ${count} writes failed while a follower was down`);
  const target = (await waitForAppliedStatus(nodes, leader)).lastApplied;

  const began = performance.now();
  await nodes.cluster.processes.start(follower);
  const goesOn = new AbortController();
  const more = makePutRequestGenerator(Infinity, value, count);
  const writing = sendWritesInLoop(nodes.cluster.url(leader), 4, () =>
    goesOn.signal.aborted ? undefined : more(),
  );
  await waitForAppliedStatus(nodes, follower, target).finally(() => goesOn.abort());
  const seconds = (performance.now() - began) / 1000;
  const during = await writing;
  const { snapshot } = await waitForAppliedStatus(nodes, follower);
  const megabytes = [leader, follower].map((node) => readPeakMemory(nodes, node) / 1e6);
  log(
    `${count} writes behind, a follower caught up in ${seconds.toFixed(1)} s by ` +
      `${snapshot.installed} snapshot of ${(snapshot.bytes / 1e6).toFixed(1)} MB, ` +
      `beside ${during.count} writes (the slowest ${during.slowestMs.toFixed(0)} ms); memory of the ` +
      `leader ${megabytes[0]?.toFixed(0)} MB, of the follower ${megabytes[1]?.toFixed(0)} MB`,
  );
  must(snapshot.installed > 0, 'it did not install a snapshot');
  must(during.failed === 0 && during.count > 0, `${during.failed} writes failed meanwhile`);
  must(
    megabytes.every((held) => held * 1e6 < MEMORY_BYTES_MAX),
    'too much memory was held',
  );
}

async function checkBoundedLog({ isShort, log }: ScenarioContext): Promise<void> {
  const count = isShort ? 4_000 : 500_000;
  const settings = isShort ? SHORT_FORM_SETTINGS : {};
  await using directory = await createTempDirectory();
  await using nodes = await startNodes(directory.path, settings);
  const leader = await nodes.waitForLeader();
  const value = 'v'.repeat(1000);
  let walBytesMax = 0;
  const watch = setInterval(() => {
    for (const node of nodes.cluster.nodes)
      walBytesMax = Math.max(walBytesMax, sumFileBytes(nodes, node, 'wal-'));
  }, 500);
  // The writes repeat a thousand keys, so the log grows and the state does not.
  const all = makePutRequestGenerator(count, value);
  const written = await sendWritesInLoop(nodes.cluster.url(leader), 64, () => {
    const one = all();
    return one && { ...one, path: `/kv/key-${Math.floor(Math.random() * 1000)}` };
  }).finally(() => clearInterval(watch));
  must(written.failed === 0, `${written.failed} of ${count} writes failed`);
  const entriesMax = isShort ? 2_000 : 50_000;
  // A busy disk may delay the last snapshot; further writes trigger the next one.
  const giveUpMs = performance.now() + (isShort ? 60_000 : 0);
  let entries = await countLogEntries(nodes, leader);
  while (entries >= entriesMax && performance.now() < giveUpMs) {
    await sendWritesInLoop(nodes.cluster.url(leader), 1, makePutRequestGenerator(100, value));
    entries = await countLogEntries(nodes, leader);
  }
  const snapshotBytes = sumFileBytes(nodes, leader, 'snapshot-');
  log(
    `${count} writes of 1 kB: never more than ${(walBytesMax / 1e6).toFixed(0)} MB of log on a disk, ` +
      `${entries} entries at the end, snapshots of ${(snapshotBytes / 1e6).toFixed(1)} MB`,
  );
  must(walBytesMax < WAL_BYTES_MAX, `${walBytesMax} bytes of log`);
  must(entries < entriesMax, `${entries} entries were kept`);
}

async function countLogEntries(nodes: DevCluster, id: NodeId): Promise<number> {
  const { log } = await waitForAppliedStatus(nodes, id);
  return log.lastIndex - log.firstIndex + 1;
}

async function checkSnapshotSlices({ isShort, log, limit }: ScenarioContext): Promise<void> {
  const keys = isShort ? 30_000 : 1_000_000;
  const settings = { ...LONG_TIMEOUT_SETTINGS, 'raft.snapshotTrailing': '100' };
  await using directory = await createTempDirectory();
  const start = (threshold: string): Promise<DevCluster> =>
    startNodes(directory.path, { ...settings, 'raft.snapshotThreshold': threshold });
  await using first = await start('1000000000');
  await populateKeys(first, keys);
  const filled = (await waitForAppliedStatus(first, await first.waitForLeader())).lastApplied;
  await waitForApplied(first, filled);
  const without = await measureLeaderMessageGapP99(first, isShort);
  await first[Symbol.asyncDispose]();
  await using nodes = await start('100');
  await waitForApplied(nodes, filled);
  const withSnapshots = await measureLeaderMessageGapP99(nodes, isShort);
  const statuses = await Promise.all(
    nodes.cluster.nodes.map((node) => waitForAppliedStatus(nodes, node)),
  );
  const taken = statuses.map(({ snapshot }) => snapshot.taken);
  const cpuMs = Math.max(...statuses.map(({ snapshot }) => snapshot.sliceCpuNsMax / 1e6));
  log(
    `${keys} keys: ${taken.join(', ')} snapshots of ` +
      `${((statuses[0]?.snapshot.bytes ?? 0) / 1e6).toFixed(0)} MB, the longest slice ` +
      `${cpuMs.toFixed(1)} ms of CPU; p99 of the gap between signs of a leader ` +
      `${(1000 * without).toFixed(0)} ms without and ${(1000 * withSnapshots).toFixed(0)} ms with`,
  );
  must(
    taken.every((count) => count > 0),
    'a node took no snapshot',
  );
  limit('CPU milliseconds of the longest slice', cpuMs, { max: SNAPSHOT_STEP_CPU_MS_MAX });
  limit('growth factor of the gap', withSnapshots / without, { max: HEARTBEAT_GAP_RATIO_MAX });
}

/** Waits until every node has applied the entry at `index`. */
async function waitForApplied(nodes: DevCluster, index: number): Promise<void> {
  await Promise.all(nodes.cluster.nodes.map((node) => waitForAppliedStatus(nodes, node, index)));
}

const KEYS_PER_TRANSACTION = 100;

async function populateKeys(nodes: DevCluster, keys: number): Promise<void> {
  let next = 0;
  const transaction = (): HttpWriteRequest | undefined => {
    if (next >= keys) return undefined;
    const success = Array.from({ length: KEYS_PER_TRANSACTION }, () => {
      next += 1;
      return { type: 'put', key: `key-${next}`, value: `value-${next}` };
    });
    return { method: 'POST', path: '/txn', body: JSON.stringify({ success }) };
  };
  const { failed } = await sendWritesInLoop(
    nodes.cluster.url(await nodes.waitForLeader()),
    8,
    transaction,
  );
  must(failed === 0, `${failed} transactions failed`);
}

/**
 * Measures the p99 gap between messages from the leader, in seconds, over both followers. The
 * cluster is idle except for bursts that each trigger a snapshot, so the gaps are those between
 * heartbeats during a snapshot.
 */
async function measureLeaderMessageGapP99(nodes: DevCluster, isShort: boolean): Promise<number> {
  const leader = await nodes.waitForLeader();
  const followers = nodes.cluster.nodes.filter((one) => one !== leader);
  const read = (): Promise<readonly ReadonlyMap<number, number>[]> =>
    Promise.all(
      followers.map((one) =>
        readHistogramBuckets(nodes.cluster.url(one), 'gong_raft_leader_gap_seconds'),
      ),
    );
  const before = await read();
  for (let burst = 0; burst < (isShort ? 2 : 15); burst++) {
    const { failed } = await sendWritesInLoop(
      nodes.cluster.url(leader),
      32,
      makePutRequestGenerator(120, 'x'),
    );
    must(failed === 0, `${failed} writes of a burst failed`);
    await new Promise((resolve) => setTimeout(resolve, 2000));
  }
  must((await nodes.waitForLeader()) === leader, 'the leader changed');
  const after = await read();
  const counts = new Map<number, number>();
  for (const [at, buckets] of after.entries()) {
    for (const [le, count] of buckets) {
      const fresh = count - (before[at]?.get(le) ?? 0);
      counts.set(le, (counts.get(le) ?? 0) + fresh);
    }
  }
  return histogramQuantile(counts, 0.99);
}

/** As Prometheus does: within a bucket all values are equally likely. */
function histogramQuantile(cumulated: ReadonlyMap<number, number>, share: number): number {
  const total = cumulated.get(Infinity) ?? 0;
  let [low, below] = [0, 0];
  for (const [le, count] of cumulated) {
    if (count >= share * total) {
      if (le === Infinity) return le;
      return low + ((le - low) * (share * total - below)) / Math.max(1, count - below);
    }
    [low, below] = [le, count];
  }
  return Infinity;
}
