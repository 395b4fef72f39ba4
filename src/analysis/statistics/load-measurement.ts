import { LatencyHistogram, type LatencySummary, type SpectrumPoint } from './latency.ts';
import type { LoadTimeSeries } from './load-series.ts';
import { errorRateOf, type OperationCounts, sumCounts } from './operation-counts.ts';
import type { NodeVisibility } from '../staleness/report.ts';

export interface ResourceUse {
  /** CPU seconds per second, so 1 is one full core. */
  readonly cores: number;
  /** The CPU use of the busiest thread, in cores. */
  readonly busiestThread: number;
  readonly memoryBytes: number;
}

export type Bottleneck =
  /** A thread of the load generator was always busy, or the generator used most of a saturated machine. */
  | { readonly type: 'generator' }
  | { readonly type: 'server'; readonly node: string }
  /** All cores were in use, by any program. */
  | { readonly type: 'machine' }
  /** No process was saturated: the limit was the disk, the network or the requested rate. */
  | { readonly type: 'waiting' }
  /** The generator was not saturated, and the CPU use of the nodes is not known. */
  | { readonly type: 'unknown' };

/**
 * The results of one operation at one connection count. The counts cover every operation that was
 * due or in flight during the measured interval.
 */
export interface LoadMeasurement extends OperationCounts {
  readonly operation: string;
  readonly connections: number;
  /** The requested rate of an open loop; null for a closed loop. */
  readonly askedPerSecond: number | null;
  /** With `--repeat`: the number of the repetition, from 1. */
  readonly repetition?: number;
  readonly seconds: number;
  /** Successful operations per second, without those that ended after the measured interval. */
  readonly perSecond: number;
  /** The latency of successful operations, in an open loop from their scheduled start. */
  readonly latency: LatencySummary;
  /** The full latency histogram, from `LatencyHistogram.encode`. */
  readonly histogram: string;
  /** This field and the time series are absent in older results. */
  readonly spectrum?: readonly SpectrumPoint[];
  readonly series?: LoadTimeSeries;
  /** For a mix or a custom workload: the latency of each operation type, such as `insert`. */
  readonly latencyByType?: Readonly<Record<string, LatencySummary>>;
  /** For the same loads: the outcomes of each function. */
  readonly functions?: Readonly<
    Record<string, OperationCounts & Pick<LoadMeasurement, 'histogram' | 'misses'>>
  >;
  /** For the user's own load: how many of the successful operations found no data. */
  readonly misses?: number;
  /** In an open loop: the part of the latency that the load generator's timers have added. */
  readonly startDelay?: LatencySummary;
  /** The share of the reads that found no value, which a read mode with stale reads allows. */
  readonly emptyReadShare?: number;
  /** `failed + unanswered`. */
  readonly errors: number;
  /** `errors / started`, from 0 to 1. */
  readonly errorRate: number;
  /**
   * In a closed loop, the share of the clients' waiting time that went to errors of a second or longer.
   * A waiting client starts no operations, so the error rate understates such a stall. Null in an open loop.
   */
  readonly slowErrorTimeShare: number | null;
  /** Operations of this load that ended before the measured interval. */
  readonly leadIn: OperationCounts;
  /** Write operations per fsync of the leader's log; null if the target does not report fsyncs. */
  readonly writesPerSync: number | null;
  /** The throughput of a bare HTTP server under the same load; null if it was not measured. */
  readonly ceilingPerSecond: number | null;
  readonly ceiling: OperationCounts | null;
  /** The resource use of each node; empty if the nodes are not local processes. */
  readonly nodes: Readonly<Record<string, ResourceUse>>;
  readonly generator: ResourceUse;
  /** The CPU cores used by other programs; null if unknown. */
  readonly othersCores: number | null;
  readonly limit: Bottleneck;
  /** Whether the leader changed during the measurement, which implies a period without one. */
  readonly leaderChanged: boolean;
  /** For a store with replicas: the visibility of a probe's writes during the measurement. */
  readonly visibility?: readonly NodeVisibility[];
  /** The ages of that probe's reads, with 0 for a fresh read. */
  readonly staleness?: NodeVisibility['atLeast'];
}

/** Why a rate did not satisfy a bound. `backlog`: operations completed more slowly than they were due. */
export type OverloadReason = 'errors' | 'latency' | 'backlog';

/** The part of the load generator that ended a search, whose result is then only a lower bound. */
export type KneeLimit = 'connections' | 'generator';

/** The highest rate that met a latency bound, and the lowest higher rate that violated it. */
export interface ThroughputKnee extends Pick<
  LoadMeasurement,
  'operation' | 'connections' | 'repetition'
> {
  readonly bound: string;
  /** Null if the first rate already violated the bound. */
  readonly keptPerSecond: number | null;
  /** Null if no rate violated the bound. */
  readonly brokenPerSecond: number | null;
  /** Every reason that applies at `brokenPerSecond`. */
  readonly brokenBy: readonly OverloadReason[];
  /** Null if the store ended the search. This and the following fields are absent in older results. */
  readonly limitedBy?: KneeLimit | null;
  /** The connections at the end of the search. `connections` is their number at its start. */
  readonly finalConnections?: number;
  /** The sum of the measured intervals of the search. */
  readonly coveredSeconds?: number;
}

type DerivedField = 'latency' | 'histogram' | 'spectrum' | 'errors' | 'errorRate';

/** Returns the fields of a measurement that follow from its histogram and its counts. */
export function deriveFigures(
  latency: LatencyHistogram,
  counts: OperationCounts,
): OperationCounts & Required<Pick<LoadMeasurement, DerivedField>> {
  return {
    latency: latency.summary(),
    histogram: latency.encode(),
    spectrum: latency.spectrum(),
    ...counts,
    errors: counts.failed + counts.unanswered,
    errorRate: errorRateOf(counts),
  };
}

/** Returns a measurement for each function of a load, with the function as its operation. */
export function splitByFunction(one: LoadMeasurement): readonly LoadMeasurement[] {
  return Object.entries(one.functions ?? {}).map(
    ([operation, { histogram, misses, ...counts }]) => ({
      ...one,
      ...deriveFigures(LatencyHistogram.decode(histogram), counts),
      ...(misses !== undefined && { misses }),
      operation,
      perSecond: counts.succeeded === 0 ? 0 : (one.perSecond * counts.succeeded) / one.succeeded,
    }),
  );
}

/** Returns the share of the successful operations of an own load that found no data. */
export function findMissShare({
  misses = 0,
  succeeded,
}: Pick<LoadMeasurement, 'misses' | 'succeeded'>): number {
  return misses === 0 ? 0 : misses / succeeded;
}

/** Completes a measurement of an older result, which counts its errors but not their kinds. */
export function withOperationCounts(one: LoadMeasurement): LoadMeasurement {
  if (Object.hasOwn(one, 'errorKinds')) return one;
  const { errors, latency } = one;
  const error = { outcome: 'failed', kind: 'not recorded', count: errors, maxNs: 0 } as const;
  const none = sumCounts([]);
  const counts = sumCounts([
    { ...none, succeeded: latency.count, errorKinds: errors === 0 ? [] : [error] },
  ]);
  const unrecorded = { slowErrorTimeShare: null, leadIn: none, ceiling: null };
  return { ...one, ...counts, ...unrecorded, errorRate: errorRateOf(counts) };
}

type LoadFields = Pick<LoadMeasurement, 'operation' | 'connections' | 'askedPerSecond'>;

/** Formats the label that all repetitions share, as in `write, connections 64, 200/s`. */
export function describeLoad({ operation, connections, askedPerSecond }: LoadFields): string {
  const rate = askedPerSecond === null ? '' : `, ${askedPerSecond}/s`;
  return `${operation}, connections ${connections}${rate}`;
}

export function describeMeasurement(
  figures: LoadFields & Pick<LoadMeasurement, 'repetition'>,
): string {
  const { repetition } = figures;
  return `${describeLoad(figures)}${repetition === undefined ? '' : `, repetition ${repetition}`}`;
}

/** @param maxErrorRate - a fraction from 0 to 1 */
export function hasTooManyErrors(figures: LoadMeasurement, maxErrorRate: number): boolean {
  return Math.max(figures.errorRate, figures.slowErrorTimeShare ?? 0) > maxErrorRate;
}

/** A store that completes less than this share of the requested rate builds up a backlog. */
const ACHIEVED_RATE_RATIO_MIN = 0.95;

/** Whether an open loop completed operations more slowly than they were due. Failures count as completed. */
export function fellBehindTargetRate(figures: LoadMeasurement): boolean {
  const { askedPerSecond, perSecond, started, failed } = figures;
  const failedShare = started === 0 ? 0 : failed / started;
  return perSecond < ACHIEVED_RATE_RATIO_MIN * (askedPerSecond ?? 0) * (1 - failedShare);
}

/** A thread that is busy for at least this share of the time is the bottleneck. */
const SATURATED_CPU_SHARE = 0.9;
/** A thread that never sleeps and still gets less than this is limited by the machine. */
const STARVED_CPU_SHARE = 0.2;

/**
 * @param usage.machineCores - the cores in use by all programs; undefined if unknown
 * @param usage.runnableShare - the largest share of the time for which a generator thread did not sleep
 */
export function findBottleneck(usage: {
  readonly nodes: Readonly<Record<string, ResourceUse>>;
  readonly generator: ResourceUse;
  readonly runnableShare?: number;
  readonly machineCores: number | undefined;
  readonly cores: number;
}): Bottleneck {
  const { nodes, generator, runnableShare = 0, machineCores, cores } = usage;
  const isStarved = generator.busiestThread < STARVED_CPU_SHARE;
  if (Math.max(generator.busiestThread, isStarved ? 0 : runnableShare) >= SATURATED_CPU_SHARE)
    return { type: 'generator' };
  const observed = Object.entries(nodes);
  const busy = observed.find(([, { busiestThread }]) => busiestThread >= SATURATED_CPU_SHARE);
  if (busy !== undefined) return { type: 'server', node: busy[0] };
  if (machineCores === undefined) return { type: 'unknown' };
  if (machineCores >= SATURATED_CPU_SHARE * cores)
    return { type: generator.cores > machineCores / 2 ? 'generator' : 'machine' };
  return { type: observed.length === 0 ? 'unknown' : 'waiting' };
}

/** The bottleneck of a measurement, or `rate` for an open loop that has reached its rate. */
export type ThroughputLimit = Bottleneck['type'] | 'rate';

export function findThroughputLimit(figures: LoadMeasurement): ThroughputLimit {
  const { limit, askedPerSecond, nodes } = figures;
  // A saturated generator distorts the latencies even at the requested rate.
  if (limit.type !== 'waiting' && limit.type !== 'unknown') return limit.type;
  if (askedPerSecond !== null && !fellBehindTargetRate(figures)) return 'rate';
  // Earlier releases recorded `waiting` although they had observed no node.
  return Object.keys(nodes).length === 0 ? 'unknown' : limit.type;
}
