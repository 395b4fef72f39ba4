import { LatencyHistogram } from '../../../../analysis/statistics/latency.ts';
import {
  errorRateOf,
  type ErrorGroupTally,
  type OperationCounts,
  OperationCounter,
} from '../../../../analysis/statistics/operation-counts.ts';
import type { LoadMeasurement } from '../../../../analysis/statistics/load-measurement.ts';
import { OPERATION_TIMEOUT_NS } from '../ledger.ts';

export const EMPTY_COUNTS: OperationCounts = new OperationCounter(OPERATION_TIMEOUT_NS).counts();

/** The counts of 1000 operations, of which `count` ended with the same error. */
export function makeCountsWithErrors(
  count: number,
  error: Partial<ErrorGroupTally> = {},
): Partial<LoadMeasurement> {
  const tally = new OperationCounter(OPERATION_TIMEOUT_NS);
  tally.add({ ...EMPTY_COUNTS, succeeded: 1000 - count });
  tally.addErrorKind({ outcome: 'failed', kind: 'HTTP 503', count, maxNs: 1e6, ...error });
  const counts = tally.counts();
  return { ...counts, errors: count, errorRate: errorRateOf(counts) };
}

/** Returns a measurement of 1000 operations per second at 1 ms each, with the given overrides. */
export function makeMeasurement(
  change: Partial<LoadMeasurement> = {},
  latencyNs = 1e6,
): LoadMeasurement {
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
    ...EMPTY_COUNTS,
    started: 1000,
    succeeded: 1000,
    errors: 0,
    errorRate: 0,
    slowErrorTimeShare: 0,
    leadIn: EMPTY_COUNTS,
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
