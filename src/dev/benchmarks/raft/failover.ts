import { setTimeout as sleep } from 'node:timers/promises';
import { longestGapMs, FixedRateWriter } from './writer.ts';
import type { NodeId } from '../../../contracts/names.ts';
import { defined } from '../../../lib/assert.ts';
import { SECOND } from '../../../lib/duration.ts';
import type { BenchmarkedCluster } from './system.ts';

/** An outage this long is an error, not a failover. */
const FAILOVER_TIMEOUT_MS = 20_000;
const KILL_TEST_WRITE_INTERVAL_MS = 10;
const TRANSFER_TEST_WRITE_INTERVAL_MS = 2;

/**
 * Kills the leader during writes, and returns the milliseconds until another node acknowledges a
 * write sent after the kill. The killed node is restarted before this resolves.
 */
export async function measureLeaderKill(system: BenchmarkedCluster): Promise<number> {
  const { nodes } = system;
  const { leader, followers, urls } = await findLeaderAndFollowers(system);
  const requests = system.requestsFor('write');
  using writer = new FixedRateWriter({ urls, requests, everyMs: KILL_TEST_WRITE_INTERVAL_MS });
  await withTimeout(writer.awaitAcknowledgement(performance.now()));
  // The random delay places the kill anywhere between two heartbeats.
  await sleep(200 + Math.random() * 200);
  writer.setUrls(followers.map((node) => nodes.cluster.url(node)));
  // The signal is sent directly, because a request to the supervisor would delay it.
  process.kill(defined(nodes.cluster.processes.pid(leader), 'the leader is down'), 'SIGKILL');
  const killedMs = performance.now();
  const { acknowledgedMs } = await withTimeout(writer.awaitAcknowledgement(killedMs));
  await nodes.cluster.processes.start(leader);
  await nodes.waitForLeader();
  return acknowledgedMs - killedMs;
}

/**
 * Transfers leadership during writes, and returns the longest gap between acknowledgements, with
 * the same figure from just before the transfer.
 */
export async function measureLeaderTransfer(
  system: BenchmarkedCluster,
): Promise<{ readonly gapMs: number; readonly calmGapMs: number }> {
  const { target, cluster } = system.nodes;
  const { leader, followers, urls } = await findLeaderAndFollowers(system);
  const requests = system.requestsFor('write');
  using writer = new FixedRateWriter({ urls, requests, everyMs: TRANSFER_TEST_WRITE_INTERVAL_MS });
  await withTimeout(writer.awaitAcknowledgement(performance.now()));
  await sleep(500);
  const fromMs = performance.now();
  await sleep(500);
  const beforeMs = performance.now();
  const to = defined(followers[0], 'the cluster has no follower');
  const outcome = await target.admin?.transferLeadership?.(cluster.url(leader), to, 5 * SECOND);
  if (outcome?.type !== 'done') throw new Error(JSON.stringify(outcome));
  await sleep(500);
  await withTimeout(writer.awaitAcknowledgement(performance.now()));
  const times = writer.acknowledged.map(({ acknowledgedMs }) => acknowledgedMs);
  return {
    gapMs: longestGapMs(times.filter((at) => at > beforeMs - 100)),
    calmGapMs: longestGapMs(times.filter((at) => at > fromMs && at <= beforeMs)),
  };
}

async function findLeaderAndFollowers({ nodes }: BenchmarkedCluster): Promise<{
  readonly leader: NodeId;
  readonly followers: readonly NodeId[];
  readonly urls: readonly string[];
}> {
  const leader = await nodes.waitForLeader();
  const followers = nodes.cluster.nodes.filter((node) => node !== leader);
  return { leader, followers, urls: [leader, ...followers].map((node) => nodes.cluster.url(node)) };
}

async function withTimeout<T>(promise: Promise<T>): Promise<T> {
  const cancelled = new AbortController();
  const late = sleep(FAILOVER_TIMEOUT_MS, undefined, { signal: cancelled.signal }).then(() => {
    throw new Error(`no write succeeded for ${FAILOVER_TIMEOUT_MS} ms`);
  });
  late.catch(() => {});
  try {
    return await Promise.race([promise, late]);
  } finally {
    cancelled.abort();
  }
}
