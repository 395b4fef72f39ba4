import { cpuSecondsOf, cpuSecondsOfMachine } from '../../../lib/processes/use.ts';
import { loadByHttp } from '../../../experiments/bench/load/http-load.ts';
import type { Operation, System } from './system.ts';

export interface LoadOptions {
  readonly operation: Operation;
  readonly connections: number;
  /** Under load before it counts. */
  readonly leadInMs: number;
  readonly measuredMs: number;
  /**
   * Whether the requests are dealt out to the connections, like those of clients that were recorded. By
   * default each connection sends all of them.
   */
  readonly isDealt?: boolean;
}

/** One measurement of one system. Times are in the units that their names say. */
export interface Measurement {
  readonly requestsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** CPU of all processes of the system, for one request. */
  readonly serverMicroseconds: number;
  /** CPU of the load generator, for one request. */
  readonly generatorMicroseconds: number;
  /** Cores that neither the system nor the generator used. */
  readonly othersCores: number;
  /** Requests for each sync of the leader's log; undefined where it did not sync. */
  readonly requestsPerSync: number | undefined;
  /** Answers other than 200, time-outs, and connections that broke. */
  readonly failures: number;
}

/** Closed-loop load on one system from this process. */
export async function measureLoad(system: System, options: LoadOptions): Promise<Measurement> {
  const { operation, connections, leadInMs, measuredMs, isDealt = false } = options;
  const requests = system.requestsFor(operation);
  const syncs = (): Promise<number | undefined> | undefined =>
    operation === 'write' ? system.syncs() : undefined;
  let syncsBefore: number | undefined;
  let syncsAfter: number | undefined;
  let before = readClocks(system);
  let after = before;
  let syncedMs = 0;
  const {
    latency,
    seconds,
    completed: count,
    counts,
    leadIn,
  } = await loadByHttp({
    url: await system.leaderUrl(),
    connections,
    requestsOf: (connection) => (isDealt ? shareOf(requests, connection, connections) : requests),
    leadInMs,
    measuredMs,
    async begin() {
      syncsBefore = await syncs();
      before = readClocks(system);
    },
    async end() {
      after = readClocks(system);
      syncsAfter = await syncs();
      syncedMs = performance.now() - before.atMs;
    },
  });
  const serverSeconds = after.server - before.server;
  const generatorSeconds = after.generator - before.generator;
  const others = after.machine - before.machine - serverSeconds - generatorSeconds;
  const synced = syncsOf(syncsBefore, syncsAfter);
  return {
    requestsPerSecond: count / seconds,
    p50Ms: latency.quantileNs(0.5) / 1e6,
    p99Ms: latency.quantileNs(0.99) / 1e6,
    serverMicroseconds: (serverSeconds / count) * 1e6,
    generatorMicroseconds: (generatorSeconds / count) * 1e6,
    othersCores: Math.max(0, others / seconds),
    // The second count comes a little later than the last request that counts.
    requestsPerSync:
      synced === undefined ? undefined : (count * (syncedMs / 1000 / seconds)) / synced,
    failures: counts.failed + counts.unanswered + leadIn.failed + leadIn.unanswered,
  };
}

function shareOf<T>(all: readonly T[], connection: number, connections: number): readonly T[] {
  return all.filter((_, i) => i % connections === connection);
}

function readClocks(system: System): {
  readonly atMs: number;
  readonly server: number;
  readonly generator: number;
  readonly machine: number;
} {
  const { user, system: kernel } = process.cpuUsage();
  return {
    atMs: performance.now(),
    server: system.pids.reduce((sum, pid) => sum + cpuSecondsOf(pid), 0),
    generator: (user + kernel) / 1e6,
    machine: cpuSecondsOfMachine(),
  };
}

function syncsOf(before: number | undefined, after: number | undefined): number | undefined {
  return before === undefined || after === undefined || after <= before
    ? undefined
    : after - before;
}
