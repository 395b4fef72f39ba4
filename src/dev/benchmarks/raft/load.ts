import { defined } from '../../../lib/assert.ts';
import { readCpuSeconds, cpuSecondsOfMachine } from '../../../lib/processes/usage.ts';
import { generateHttpLoad } from '../../../experiments/bench/load/http-load.ts';
import type { Operation, BenchmarkedStore } from './system.ts';

export interface LoadOptions {
  readonly operation: Operation;
  readonly connections: number;
  /** The duration of load before the measured interval. */
  readonly leadInMs: number;
  readonly measuredMs: number;
}

export interface Measurement {
  readonly requestsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** The CPU time of all the system's processes, per request. */
  readonly serverMicroseconds: number;
  /** The CPU time of the load generator, per request. */
  readonly generatorMicroseconds: number;
  /** The cores that other programs used. */
  readonly othersCores: number;
  /** The requests per fsync of the leader's log; undefined if it did not sync. */
  readonly requestsPerSync: number | undefined;
  /** The number of non-200 responses, timeouts and broken connections. */
  readonly failures: number;
}

/** Measures one system under a closed-loop load from this process. */
export async function measureLoad(
  system: BenchmarkedStore,
  options: LoadOptions,
): Promise<Measurement> {
  const { operation, connections, leadInMs, measuredMs } = options;
  const requests = system.requestsFor(operation);
  const syncs = (): Promise<number | undefined> | undefined =>
    operation === 'write' ? system.readFsyncCount() : undefined;
  let syncsBefore: number | undefined;
  let syncsAfter: number | undefined;
  let before = readCpuAndWallTimes(system);
  let after = before;
  let syncedMs = 0;
  const sent: number[] = [];
  const { latency, seconds, completed, counts, leadIn } = await generateHttpLoad({
    urls: [await system.leaderUrl()],
    connections,
    nextRequest(connection) {
      const turn = (sent[connection] = (sent[connection] ?? -1) + 1);
      return { request: defined(requests[turn % requests.length], 'there is no request') };
    },
    leadInMs,
    measuredMs,
    async begin() {
      syncsBefore = await syncs();
      before = readCpuAndWallTimes(system);
    },
    async end() {
      after = readCpuAndWallTimes(system);
      syncsAfter = await syncs();
      syncedMs = performance.now() - before.atMs;
    },
  });
  const serverSeconds = after.server - before.server;
  const generatorSeconds = after.generator - before.generator;
  const others = after.machine - before.machine - serverSeconds - generatorSeconds;
  const synced =
    syncsBefore === undefined || syncsAfter === undefined ? 0 : syncsAfter - syncsBefore;
  return {
    requestsPerSecond: completed / seconds,
    p50Ms: latency.quantileNs(0.5) / 1e6,
    p99Ms: latency.quantileNs(0.99) / 1e6,
    serverMicroseconds: (serverSeconds / completed) * 1e6,
    generatorMicroseconds: (generatorSeconds / completed) * 1e6,
    othersCores: Math.max(0, others / seconds),
    // The second fsync count is read slightly after the interval, so the requests are scaled to
    // match.
    requestsPerSync: synced > 0 ? (completed * (syncedMs / 1000 / seconds)) / synced : undefined,
    failures: counts.failed + counts.unanswered + leadIn.failed + leadIn.unanswered,
  };
}

function readCpuAndWallTimes(
  system: BenchmarkedStore,
): Record<'atMs' | 'server' | 'generator' | 'machine', number> {
  const { user, system: kernel } = process.cpuUsage();
  return {
    atMs: performance.now(),
    server: system.pids.reduce((sum, pid) => sum + readCpuSeconds(pid), 0),
    generator: (user + kernel) / 1e6,
    machine: cpuSecondsOfMachine(),
  };
}
