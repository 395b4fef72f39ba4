import {
  deriveFigures,
  type LoadMeasurement,
} from '../../../analysis/statistics/load-measurement.ts';
import type { FullStoreSign } from '../../guards/quota-guard.ts';
import { findRequestBuilder } from './generator.ts';
import { type LoadTiming, sleepUnlessAborted } from './load-timing.ts';
import { ResourceMeter } from './meter.ts';
import type { BenchOperation } from './operations.ts';
import type { WrongReads } from './read-verifier.ts';
import type { LoadProgressView, ShownLoad } from './progress.ts';
import type { LoadSchedule } from './schedule.ts';
import type { BenchCluster } from './store.ts';
import type { WorkerPool } from './workers.ts';

export interface BenchCombination {
  readonly operation: BenchOperation;
  readonly connections: number;
  /** The rate of an open loop; undefined for a closed loop. */
  readonly ratePerSecond: number | undefined;
}

export interface MeasureOptions extends Pick<LoadTiming, 'leadInMs' | 'measuredMs' | 'signal'> {
  readonly store: BenchCluster;
  readonly pool: WorkerPool;
  readonly onWrongReads: (found: WrongReads) => void;
  readonly onInserted: (keys: readonly string[]) => void;
  /** Must abort `signal`. */
  readonly onFullStore: (sign: FullStoreSign) => void;
  /** Whether the connections go to all nodes in turn, instead of the leader. */
  readonly usesAllNodes: boolean;
  readonly schedule: LoadSchedule | undefined;
  readonly ceilingUrl: string | undefined;
  /** Called at the start and end of each measured interval, for the store and the bare server. */
  readonly onCounting: (isCounting: boolean) => void;
  /** Called at the start and end of each measured interval of the store. */
  readonly onInterval?: (bound: 'fromNs' | 'toNs') => void;
  readonly showProgress?: (load: ShownLoad) => LoadProgressView;
  readonly isWarmUp?: boolean;
}

/** The bare server is measured for this share of the time, because it varies less than a store. */
const BARE_SERVER_DURATION_RATIO = 0.5;

/** Measures one combination against the store, and then against the bare server. */
export async function measureCombination(
  combination: BenchCombination,
  options: MeasureOptions,
): Promise<LoadMeasurement> {
  const { store, pool, leadInMs, measuredMs, signal } = options;
  const { operation, connections, ratePerSecond } = combination;
  const leader = await store.findLeader();
  const followers = options.usesAllNodes ? store.listServingNodes() : [];
  const used = [...new Set([leader, ...followers])];
  const nodes = Array.from({ length: connections }, (_, i) => used[i % used.length] ?? leader);
  const load = { operation, nodes, ratePerSecond };
  await pool.prepare(load);
  const meter = new ResourceMeter(store.getProcessGroups());
  // The load does not wait for these requests: a stalled store would postpone its own measurement.
  const syncs: Promise<number | undefined>[] = [];
  const readSyncs = (): void =>
    void syncs.push(store.readFsyncCount(leader).catch(() => undefined));
  const reserved = options.schedule?.reserve(measuredMs, leadInMs > 0);
  const time = { leadInMs, measuredMs, signal, ...reserved };
  if (reserved !== undefined)
    await sleepUnlessAborted(reserved.startAtMs - reserved.leadInMs - Date.now(), signal);
  const isWarmUp = options.isWarmUp === true;
  using view = options.showProgress?.({ ...combination, measuredMs, isWarmUp });
  const seen = await pool.run(load, {
    ...time,
    onProgress: view && ((sample) => view.show(sample)),
    begin() {
      options.onCounting(true);
      options.onInterval?.('fromNs');
      meter.beginInterval();
      readSyncs();
    },
    end() {
      options.onInterval?.('toNs');
      meter.endInterval();
      readSyncs();
    },
  });
  options.onCounting(false);
  const { latency, seconds, completed, counts, series, byType, startDelay, wrongReads } = seen;
  if (wrongReads !== undefined) options.onWrongReads(wrongReads);
  if (seen.fullStore !== undefined) options.onFullStore(seen.fullStore);
  options.onInserted(seen.insertedKeys);
  const types = [...(byType ?? [])];
  const usedTypes = types.filter(([, one]) => one.latency.count > 0);
  const leaderChanged = (await store.findLeader()) !== leader;
  const ceilingUrl = signal?.aborted === true ? undefined : options.ceilingUrl;
  const ceiling =
    ceilingUrl === undefined || findRequestBuilder(store.target, load) === undefined
      ? undefined
      : await pool.run(
          { ...load, ceilingUrl },
          {
            ...time,
            measuredMs: measuredMs * BARE_SERVER_DURATION_RATIO,
            begin: () => options.onCounting(true),
            end: () => options.onCounting(false),
          },
        );
  return {
    operation: operation.name,
    connections,
    askedPerSecond: ratePerSecond ?? null,
    seconds,
    perSecond: completed === 0 ? 0 : completed / seconds,
    ...deriveFigures(latency, counts),
    series,
    ...(seen.reads.empty > 0 && { emptyReadShare: seen.reads.empty / seen.reads.total }),
    ...(seen.misses && { misses: seen.misses.values().reduce((sum, one) => sum + one, 0) }),
    ...(byType && {
      latencyByType: Object.fromEntries(usedTypes.map(([f, one]) => [f, one.latency.summary()])),
      functions: Object.fromEntries(
        types.map(([f, one]) => [
          f,
          {
            ...one.counts,
            histogram: one.latency.encode(),
            ...(seen.misses && { misses: seen.misses.get(f) ?? 0 }),
          },
        ]),
      ),
    }),
    ...(startDelay && { startDelay: startDelay.summary() }),
    slowErrorTimeShare: ratePerSecond === undefined ? seen.slowErrorTimeShare : null,
    leadIn: seen.leadIn,
    writesPerSync: writesPerFsync(completed * (1 - operation.readShare), await Promise.all(syncs)),
    ceilingPerSecond: ceiling === undefined ? null : ceiling.completed / ceiling.seconds,
    ceiling: ceiling?.counts ?? null,
    ...meter.summarizeUsage(),
    leaderChanged,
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
