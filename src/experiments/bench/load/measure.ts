import type { Client } from '../../../contracts/client.ts';
import type { Clock } from '../../../contracts/clock.ts';
import type { NodeId } from '../../../contracts/names.ts';
import type { HttpRequest } from '../../../contracts/target.ts';
import { makeRandom, type SeededRandomGenerator } from '../../../lib/prng.ts';
import { type ClientLoadOptions, generateClientLoad } from './client-load.ts';
import { type LoadTiming, sleepUnlessAborted } from './load-timing.ts';
import { LatencyHistogram } from '../../../analysis/statistics/latency.ts';
import {
  deriveFigures,
  type LoadMeasurement,
} from '../../../analysis/statistics/load-measurement.ts';
import type { LoadResult } from './ledger.ts';
import type { LoadGeneratorProcess } from './load-process.ts';
import { ResourceMeter } from './meter.ts';
import {
  type KeySpaceSettings,
  type BenchOperation,
  createOperationSampler,
} from './operations.ts';
import { prepareBenchClients } from './prepare.ts';
import type { LoadSchedule } from './schedule.ts';
import type { BenchCluster } from './store.ts';
import type { WorkloadLoad } from './workload-load.ts';
import { YCSB_WORKLOADS, type YcsbKeySpace } from './ycsb.ts';

export interface BenchCombination {
  readonly operation: BenchOperation;
  readonly connections: number;
  /** The rate of an open loop; undefined for a closed loop. */
  readonly ratePerSecond: number | undefined;
}

export interface MeasureOptions extends Pick<LoadTiming, 'leadInMs' | 'measuredMs' | 'signal'> {
  readonly store: BenchCluster;
  /** The process that generates load for HTTP targets. */
  readonly sender: LoadGeneratorProcess;
  readonly data: KeySpaceSettings;
  readonly ycsb: YcsbKeySpace;
  readonly workloadLoad?: WorkloadLoad | undefined;
  /** Whether the connections go to all nodes in turn, instead of the leader. */
  readonly usesAllNodes: boolean;
  readonly schedule: LoadSchedule | undefined;
  readonly clock: Clock;
  readonly seed: string;
  readonly ceilingUrl: string | undefined;
  /** Called at the start and end of each measured interval, for the store and the bare server. */
  readonly onCounting: (isCounting: boolean) => void;
}

/** The bare server is measured for this share of the time, because it varies less than a store. */
const BARE_SERVER_DURATION_RATIO = 0.5;
/** The number of requests to precompute across all connections, and their memory limit. */
const PREPARED_REQUEST_COUNT = 4096;
const PREPARED_BYTES_MAX = 128 * 2 ** 20;
/** Precomputed requests would touch only a part of a larger key space. */
export const PREPARED_KEYS_MAX = 50_000;
/** The approximate size of a request without its value. */
const REQUEST_OVERHEAD_BYTES = 512;

/** Measures one combination against the store, and then against the bare server. */
export async function measureCombination(
  combination: BenchCombination,
  options: MeasureOptions,
): Promise<LoadMeasurement> {
  const { store, leadInMs, measuredMs, signal } = options;
  const { operation, connections, ratePerSecond } = combination;
  const leader = await store.findLeader();
  const followers = options.usesAllNodes ? store.listServingNodes() : [];
  const nodes = [...new Set([leader, ...followers])].slice(0, connections);
  for (const node of nodes)
    await prepareBenchClients(
      store,
      store.url(node),
      operation,
      Math.ceil(connections / nodes.length),
    );
  const meter = new ResourceMeter(store.getProcessGroups(), options.sender.pid);
  // The load does not wait for these requests: a stalled store would postpone its own measurement.
  const syncs: Promise<number | undefined>[] = [];
  const readSyncs = (): void =>
    void syncs.push(store.readFsyncCount(leader).catch(() => undefined));
  const reserved = options.schedule?.reserve(measuredMs, leadInMs > 0);
  const time = { leadInMs, measuredMs, signal, ...reserved };
  const requestsOf =
    ratePerSecond === undefined ? prepareRequests(combination, options) : undefined;
  if (reserved !== undefined)
    await sleepUnlessAborted(reserved.startAtMs - reserved.leadInMs - Date.now(), signal);
  const seen = await generateLoad(combination, options, nodes, requestsOf, {
    ...time,
    begin() {
      options.onCounting(true);
      meter.beginInterval();
      readSyncs();
    },
    end() {
      meter.endInterval();
      readSyncs();
    },
  });
  options.onCounting(false);
  const { latency, seconds, completed, counts, series, latencyByType } = seen;
  const leaderChanged = (await store.findLeader()) !== leader;
  const ceilingUrl = signal?.aborted === true ? undefined : options.ceilingUrl;
  const ceiling =
    ceilingUrl === undefined || requestsOf === undefined
      ? undefined
      : await options.sender.runLoad({
          ...time,
          measuredMs: measuredMs * BARE_SERVER_DURATION_RATIO,
          urls: [ceilingUrl],
          connections,
          requestsOf,
          begin: () => options.onCounting(true),
          end: () => options.onCounting(false),
        });
  return {
    operation: operation.name,
    connections,
    askedPerSecond: ratePerSecond ?? null,
    seconds,
    perSecond: completed === 0 ? 0 : completed / seconds,
    ...deriveFigures(latency, counts),
    series,
    ...(latencyByType && { latencyByType }),
    slowErrorTimeShare: ratePerSecond === undefined ? seen.slowErrorTimeShare : null,
    leadIn: seen.leadIn,
    writesPerSync: writesPerFsync(completed * (1 - operation.readShare), await Promise.all(syncs)),
    ceilingPerSecond: ceiling === undefined ? null : ceiling.completed / ceiling.seconds,
    ceiling: ceiling?.counts ?? null,
    ...meter.summarizeUsage(),
    leaderChanged,
  };
}

type ConnectionRequestsProvider = (connection: number) => readonly HttpRequest[];

async function generateLoad(
  { operation, connections, ratePerSecond }: BenchCombination,
  { store, sender, data, ycsb, workloadLoad, clock, seed }: MeasureOptions,
  nodes: readonly NodeId[],
  requestsOf: ConnectionRequestsProvider | undefined,
  time: LoadTiming,
): Promise<LoadResult & Pick<LoadMeasurement, 'latencyByType'>> {
  const urls = nodes.map((node) => store.url(node));
  // An open loop uses the harness's clients, which know each operation's scheduled time. autocannon
  // would send each second's requests in a burst and estimate the latencies afterwards.
  if (requestsOf !== undefined) return sender.runLoad({ ...time, urls, connections, requestsOf });
  const random = makeRandom(seed).fork(operation.name);
  const { model, readMode } = operation;
  const load = { ...time, clock, nodes, connections, ratePerSecond };
  const connect = (node: NodeId): Client =>
    store.target.connect(store.url(node), { model, readMode, inSessions: false });
  if (workloadLoad !== undefined) {
    const draw = workloadLoad.createSampler(connections, random);
    return generateLoadByType(workloadLoad.workload.functions, { ...load, connect, draw });
  }
  const workload = YCSB_WORKLOADS.get(operation.name);
  if (workload === undefined) {
    const draw = createOperationSampler(operation, data);
    return generateClientLoad({ ...load, connect, draw: () => draw(random) });
  }
  const draw = ycsb.createSampler(workload);
  return generateLoadByType([workload.read, workload.change], {
    ...load,
    connect: (node) => ycsb.wrapClient(connect(node)),
    draw: () => draw(random),
  });
}

async function generateLoadByType(
  types: readonly string[],
  load: ClientLoadOptions,
): Promise<LoadResult & Pick<LoadMeasurement, 'latencyByType'>> {
  const histograms = new Map<string, LatencyHistogram>(
    types.map((f) => [f, new LatencyHistogram()]),
  );
  const seen = await generateClientLoad({
    ...load,
    onSuccess: (f, latencyNs) => histograms.get(f)?.record(latencyNs),
  });
  const used = [...histograms].filter(([, { count }]) => count > 0);
  return { ...seen, latencyByType: Object.fromEntries(used.map(([f, one]) => [f, one.summary()])) };
}

/** Precomputes the HTTP requests. Returns undefined if the target's clients must generate the load. */
function prepareRequests(
  { operation, connections }: BenchCombination,
  { store, data, seed }: MeasureOptions,
): ConnectionRequestsProvider | undefined {
  const { requests } = store.target;
  const needsClients = operation.type === 'ycsb' || operation.type === 'workload';
  if (requests === undefined || needsClients || data.keys > PREPARED_KEYS_MAX) return undefined;
  const draw = createOperationSampler(operation, data);
  const count = Math.min(
    Math.max(PREPARED_REQUEST_COUNT, data.keys),
    PREPARED_BYTES_MAX / (data.valueBytes + REQUEST_OVERHEAD_BYTES),
  );
  const each = Math.ceil(count / connections);
  const request = (random: SeededRandomGenerator): HttpRequest | undefined =>
    requests.buildRequest(draw(random), operation);
  if (request(makeRandom(seed)) === undefined) return undefined;
  return (connection) => {
    const random = makeRandom(seed).fork(`${operation.name} ${connection}`);
    return Array.from({ length: each }, () => request(random)).filter((one) => one !== undefined);
  };
}

/** Returns null if the node does not report fsyncs, or if there were no writes or fsyncs. */
function writesPerFsync(
  writes: number,
  [before, after]: readonly (number | undefined)[],
): number | null {
  if (before === undefined || after === undefined || after <= before) return null;
  return writes > 0 ? writes / (after - before) : null;
}
