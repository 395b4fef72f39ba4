import type { Client, Invocation } from '../../../contracts/client.ts';
import type { NodeId } from '../../../contracts/names.ts';
import type { ConnectOptions, TargetRequestBuilder, Target } from '../../../contracts/target.ts';
import type { NextOperationRequest } from '../../../contracts/workload.ts';
import { systemClock } from '../../../harness/system-clock.ts';
import { defined } from '../../../lib/assert.ts';
import { documentedAnomalies } from '../../../plan/documented-anomalies.ts';
import { createQuotaGuard } from '../../guards/full-store.ts';
import type { FullStoreSign, GuardedLoad, QuotaGuard } from '../../guards/quota-guard.ts';
import { generateClientLoad } from './client-load.ts';
import { type CheckedRequest, generateHttpLoad } from './http-load.ts';
import type { LoadResult } from './ledger.ts';
import { type LoadTiming, sleepUnlessAborted } from './load-timing.ts';
import {
  type BenchOperation,
  type KeySpaceSettings,
  listMeasuredFunctions,
  OperationStream,
} from './operations.ts';
import { OwnLoadGenerator } from './own-generator.ts';
import { guardSampler } from './quota.ts';
import { type ReadCounts, ReadVerifier, type WrongReads } from './read-verifier.ts';
import { WorkloadLoad } from './workload-load.ts';
import { YcsbKeySpace } from './mix.ts';
import {
  type LoadResultByFunction,
  measureByFunction,
  type MeasurementListener,
} from './by-function.ts';
import { findValueBytesMax } from './values.ts';
import type { RunPlan } from '../../../plan/run-plan.ts';

/** The state that all loads of one worker share. It is plain data, for another process. */
export interface GeneratorSetup {
  /** The number of this worker, from 0, and the number of all workers. */
  readonly index: number;
  readonly count: number;
  readonly data: KeySpaceSettings;
  readonly operations: readonly BenchOperation[];
  readonly urls: ReadonlyMap<NodeId, string>;
  /** The keys for which the load phase got no acknowledgement. */
  readonly unwrittenKeys: readonly string[];
  /** The whole load, with which this worker shares the quota of a running cluster. */
  readonly sharing: Pick<GuardedLoad, 'guards' | 'connections'>;
}

/** One worker's share of a load. */
export interface LoadJob {
  readonly operation: BenchOperation;
  /** The node of each connection. */
  readonly nodes: readonly NodeId[];
  /** The rate of an open loop; undefined for a closed loop. */
  readonly ratePerSecond: number | undefined;
  /** The delay of the first operation, which interleaves the open loops of several workers. */
  readonly delayMs: number;
  /** The URL of the bare server, if it replaces the nodes. */
  readonly ceilingUrl?: string | undefined;
}

export interface JobResult extends LoadResultByFunction {
  readonly reads: ReadCounts;
  /** For an own load: the successful operations of each entry that found no data. */
  readonly misses?: ReadonlyMap<string, number> | undefined;
  /** A sample of the acknowledged inserts, for the check at the end. */
  readonly insertedKeys: readonly string[];
  readonly wrongReads: WrongReads | undefined;
  /** Present if the load has ended early for this reason. */
  readonly fullStore?: FullStoreSign | undefined;
}

type ObservedTiming = LoadTiming & { readonly onMeasured: MeasurementListener | undefined };

/** Generates loads, one at a time. */
export interface LoadWorker {
  /** Starts the processes of a client driver, so that their start is not measured. */
  prepare(job: LoadJob): Promise<void>;
  run(job: LoadJob, time: LoadTiming): Promise<JobResult>;
}

export function toConnectOptions({ model, readMode }: BenchOperation): ConnectOptions {
  return { model, readMode, inSessions: false };
}

/**
 * Returns the request builder if autocannon generates this load. An open loop uses the target's
 * clients, which know each operation's scheduled time. autocannon would send each second's requests
 * in a burst and estimate the latencies afterwards.
 */
export function findRequestBuilder(
  { requests }: Pick<Target, 'requests'>,
  { operation, ratePerSecond }: Pick<LoadJob, 'operation' | 'ratePerSecond'>,
): TargetRequestBuilder | undefined {
  const { type } = operation;
  if (ratePerSecond !== undefined || ['ycsb', 'workload', 'own'].includes(type)) return undefined;
  const sample = { f: type === 'txn' ? 'txn' : 'read', key: 'k', value: [['r', 'k', null]] };
  return requests?.buildRequest(sample, operation) && requests;
}

/** Whether the read mode allows stale reads without any fault. */
export function mayReadStale(run: RunPlan, { readMode, model }: BenchOperation): boolean {
  const [{ target, settings, nodes, serverSettings }, [{ workload }]] = [run.system, run.workloads];
  const promise = target.promises({ readMode, model, settings, nodes, serverSettings });
  const weaknesses = (promise.weaknesses ?? []).filter(({ faults }) => faults === undefined);
  return documentedAnomalies({ ...promise, weaknesses }, workload).hasWeakReads;
}

/** Generates load in the current process. */
export class LoadGenerator implements LoadWorker {
  readonly #run: RunPlan;
  readonly #setup: GeneratorSetup;
  readonly #stream: OperationStream;
  readonly #verifier: ReadVerifier;
  readonly #ycsb: YcsbKeySpace;
  readonly #workloadLoad: WorkloadLoad;
  readonly #guard: QuotaGuard | undefined;
  #ownLoad: OwnLoadGenerator | undefined;
  #firstReading: Promise<void> | undefined;

  constructor(run: RunPlan, setup: GeneratorSetup) {
    const { data, operations, index, unwrittenKeys } = setup;
    this.#run = run;
    this.#setup = setup;
    this.#stream = new OperationStream(data, operations, `${run.seed}/worker ${index}`);
    this.#verifier = new ReadVerifier(data, unwrittenKeys);
    this.#ycsb = new YcsbKeySpace(this.#stream, this.#verifier, setup);
    this.#workloadLoad = new WorkloadLoad(run.workloads[0].workload, run.workloads[0].load, index);
    this.#guard = createQuotaGuard(run, { ...setup.sharing, valueBytes: findValueBytesMax(data) });
  }

  async prepare({ operation, nodes }: LoadJob): Promise<void> {
    if (operation.own !== undefined) return;
    // Other workers may have used the quota since this one's last load.
    const reading = this.#guard?.renew();
    // Only the first load waits, because a stalled store must not postpone its own measurement.
    await (this.#firstReading ??= reading);
    const options = toConnectOptions(operation);
    for (const [node, { length }] of Map.groupBy(nodes, (one) => one))
      await this.#run.system.target.prepareClients?.(this.#urlOf(node), options, length);
  }

  async run(job: LoadJob, planned: LoadTiming): Promise<JobResult> {
    const signals = [planned.signal, this.#guard?.signal].filter((one) => one !== undefined);
    const time = { ...planned, signal: AbortSignal.any(signals) };
    if (job.delayMs > 0) await sleepUnlessAborted(job.delayMs, time.signal);
    const requests = findRequestBuilder(this.#run.system.target, job);
    const { operation } = job;
    if (operation.own !== undefined) {
      this.#ownLoad ??= new OwnLoadGenerator(operation.own, this.#run, this.#setup);
      const seen = await this.#ownLoad.run(job, time, (node) => this.#urlOf(node));
      return { ...seen, reads: { total: 0, empty: 0 }, insertedKeys: [], wrongReads: undefined };
    }
    const seen = await measureByFunction(
      operation.type === 'workload'
        ? this.#run.workloads[0].workload.functions
        : listMeasuredFunctions(operation),
      (onMeasured) =>
        requests === undefined
          ? this.#runClients(job, { ...time, onMeasured })
          : this.#runAutocannon(job, { ...time, onMeasured }, requests),
      time.timeoutNs,
    );
    return {
      ...seen,
      reads: this.#verifier.takeReadCounts(),
      insertedKeys: [...this.#ycsb.insertedKeys],
      wrongReads: this.#verifier.takeWrongReads(),
      fullStore: this.#guard?.sign,
    };
  }

  #runAutocannon(
    { operation, nodes, ceilingUrl }: LoadJob,
    time: ObservedTiming,
    requests: TargetRequestBuilder,
  ): Promise<LoadResult> {
    const isCeiling = ceilingUrl !== undefined;
    const { data, operations } = this.#setup;
    // The bare server must not advance the stream of the store, and its responses are canned.
    const stream = isCeiling ? new OperationStream(data, operations, 'ceiling') : this.#stream;
    const guard = isCeiling ? undefined : this.#guard;
    const draw = guardSampler<void>(stream.createSampler(operation), guard, operation, data);
    const mayBeStale = mayReadStale(this.#run, operation);
    const nextRequest = (): CheckedRequest | undefined => {
      const invocation = draw();
      if (invocation === undefined) return undefined;
      const request = defined(requests.buildRequest(invocation, operation), 'no HTTP request');
      const check = this.#verifier.prepareCheck(invocation, mayBeStale);
      if (check === undefined) return { request, f: invocation.f };
      const findError = (body: string): string | undefined => {
        const completion = requests.parseResponse(invocation, body, operation);
        if (isCeiling) return undefined;
        return completion.type === 'ok' ? check(completion.value) : completion.error;
      };
      return { request, f: invocation.f, findError };
    };
    const urls = nodes.map((node) => ceilingUrl ?? this.#urlOf(node));
    const onError = (body: string): void => guard?.noticeError(body);
    return generateHttpLoad({ ...time, urls, connections: nodes.length, nextRequest, onError });
  }

  #runClients(
    { operation, nodes, ratePerSecond }: LoadJob,
    time: ObservedTiming,
  ): Promise<LoadResult> {
    const { target } = this.#run.system;
    const onError = (error: string): void => this.#guard?.noticeError(error);
    const pool = { clock: systemClock(), nodes, connections: nodes.length };
    const load = { ...time, ...pool, ratePerSecond, onError };
    const guard = (sampler: (request: NextOperationRequest) => Invocation) =>
      guardSampler(sampler, this.#guard, operation, this.#setup.data);
    const open = (node: NodeId): Client =>
      target.connect(this.#urlOf(node), toConnectOptions(operation));
    if (operation.type === 'workload') {
      const sampler = this.#workloadLoad.createSampler(nodes.length, this.#stream.random);
      const source = { ...sampler, draw: guard(sampler.draw) };
      return generateClientLoad({ ...load, ...source, connect: open });
    }
    const mayBeStale = mayReadStale(this.#run, operation);
    const connect = (node: NodeId): Client => this.#verifier.wrapClient(open(node), mayBeStale);
    const { mix } = operation;
    const draw = guard(
      mix === undefined ? this.#stream.createSampler(operation) : this.#ycsb.createSampler(mix),
    );
    if (mix === undefined) return generateClientLoad({ ...load, connect, draw });
    return generateClientLoad({
      ...load,
      connect: (node) => this.#ycsb.wrapClient(connect(node)),
      draw,
    });
  }

  #urlOf(node: NodeId): string {
    return defined(this.#setup.urls.get(node), 'a load names an unknown node');
  }
}
