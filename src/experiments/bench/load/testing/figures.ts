import { LatencyHistogram } from '../../../../analysis/statistics/latency.ts';
import {
  errorRateOf,
  type ErrorKind,
  type OperationCounts,
  Tally,
} from '../../../../analysis/statistics/operation-counts.ts';
import type { Figures } from '../figures.ts';
import { TIMEOUT_NS } from '../ledger.ts';

export const NONE: OperationCounts = new Tally(TIMEOUT_NS).counts();

/** The counts of 1000 operations, of which `count` ended with the same error. */
export function withErrors(count: number, error: Partial<ErrorKind> = {}): Partial<Figures> {
  const tally = new Tally(TIMEOUT_NS);
  tally.add({ ...NONE, succeeded: 1000 - count });
  tally.recordErrors({ outcome: 'failed', kind: 'HTTP 503', count, maxNs: 1e6, ...error });
  const counts = tally.counts();
  return { ...counts, errors: count, errorRate: errorRateOf(counts) };
}

/** Returns a measurement of 1000 operations per second at 1 ms each, with the given overrides. */
export function figuresWith(change: Partial<Figures> = {}, latencyNs = 1e6): Figures {
  const latency = new LatencyHistogram();
  latency.record(latencyNs);
  const used = { cores: 0.5, busiestThread: 0.4, memoryBytes: 2 ** 20 };
  return {
    operation: 'write',
    connections: 16,
    askedPerSecond: null,
    seconds: 1,
    perSecond: 1000,
    latency: latency.summary(),
    histogram: latency.encode(),
    ...NONE,
    started: 1000,
    succeeded: 1000,
    errors: 0,
    errorRate: 0,
    slowErrorTimeShare: 0,
    leadIn: NONE,
    ceiling: null,
    writesPerSync: 4,
    ceilingPerSecond: 2000,
    nodes: { n1: used },
    generator: used,
    othersCores: 0,
    limit: { type: 'waiting' },
    leaderChanged: false,
    ...change,
  };
}
