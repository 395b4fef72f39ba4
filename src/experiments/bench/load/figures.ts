import type { LatencySummary } from '../../../analysis/statistics/latency.ts';
import type { OperationCounts } from '../../../analysis/statistics/operation-counts.ts';

/** What a process used while the load was measured. */
export interface Used {
  /** CPU seconds per second: 1 is a whole core. */
  readonly cores: number;
  /** The same of its busiest thread. */
  readonly busiestThread: number;
  readonly memoryBytes: number;
}

/** Who kept the throughput from being higher. */
export type Limit =
  /** Its threads never rest. */
  | { readonly type: 'generator' }
  | { readonly type: 'server'; readonly node: string }
  /** All cores are in use, by whomever. */
  | { readonly type: 'machine' }
  /** Nobody is busy all the time: disk, network, or a rate that was asked for. */
  | { readonly type: 'waiting' }
  /** The system does not tell what processes use. */
  | { readonly type: 'unknown' };

/**
 * One measurement: one kind of operation, by so many connections. The counts cover every operation that
 * was due or in flight at some time of the measured interval.
 */
export interface Figures extends OperationCounts {
  readonly operation: string;
  readonly connections: number;
  /** The rate that was asked for, of an open loop; null for a closed one. */
  readonly askedPerSecond: number | null;
  readonly seconds: number;
  /** Successful operations per second, without those that ended after the measured interval. */
  readonly perSecond: number;
  /** Of operations that succeeded; in an open loop from the intended start. */
  readonly latency: LatencySummary;
  /** `latency` as a whole, as `LatencyHistogram.encode` writes it. */
  readonly histogram: string;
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
  /** Operations of the load that changed something, for each sync of the leader's log; null where nobody tells. */
  readonly writesPerSync: number | null;
  /** What a bare HTTP server reached under the same load; null where none was measured. */
  readonly ceilingPerSecond: number | null;
  /** The operations of that measurement. */
  readonly ceiling: OperationCounts | null;
  /** By node; empty where Gong does not see its processes. */
  readonly nodes: Readonly<Record<string, Used>>;
  readonly generator: Used;
  /** CPU cores that neither nodes nor load generator used; null where nobody tells. */
  readonly othersCores: number | null;
  readonly limit: Limit;
  /** True when another node led at the end: part of the time there was no leader. */
  readonly leaderChanged: boolean;
}

/** @param maxErrorRate - from 0 to 1 */
export function hasTooManyErrors(figures: Figures, maxErrorRate: number): boolean {
  return Math.max(figures.errorRate, figures.slowErrorTimeShare ?? 0) > maxErrorRate;
}

/** A store that completes less than this share of the requested rate builds up a backlog. */
const DONE_SHARE = 0.95;

/** Whether an open loop completed operations more slowly than they were due. Failures count as completed. */
export function fellBehind({ askedPerSecond, perSecond, started, failed }: Figures): boolean {
  const failedShare = started === 0 ? 0 : failed / started;
  return perSecond < DONE_SHARE * (askedPerSecond ?? 0) * (1 - failedShare);
}

/** A thread that rests less than this share of the time is the limit. */
const BUSY_SHARE = 0.9;

/** @param parts.machineCores - that were in use, by whomever; undefined where nobody tells */
export function limitOf(parts: {
  readonly nodes: Readonly<Record<string, Used>>;
  readonly generator: Used;
  readonly machineCores: number | undefined;
  readonly cores: number;
}): Limit {
  const { nodes, generator, machineCores, cores } = parts;
  if (generator.busiestThread >= BUSY_SHARE) return { type: 'generator' };
  const busy = Object.entries(nodes).find(([, { busiestThread }]) => busiestThread >= BUSY_SHARE);
  if (busy !== undefined) return { type: 'server', node: busy[0] };
  if (machineCores === undefined) return { type: 'unknown' };
  return { type: machineCores >= BUSY_SHARE * cores ? 'machine' : 'waiting' };
}
