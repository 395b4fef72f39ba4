import type { RunStatisticsSnapshot } from '../../analysis/statistics/snapshot.ts';
import type { SanityCheckFailure } from '../../results/cluster-log.ts';

/**
 * Evaluates the `probe-writes` gate for a probe without faults. While the writes fail, even a
 * replica that has stopped looks current.
 */
export function checkProbeWrites(
  { rows, unavailabilityWindows }: RunStatisticsSnapshot,
  durationNs: number,
): readonly SanityCheckFailure[] {
  const [succeeded = 0, failed = 0] = [true, false].map((isOk) =>
    rows
      .filter(({ f, outcome }) => f === 'write' && (outcome === 'ok') === isOk)
      .reduce((sum, { latency }) => sum + latency.count, 0),
  );
  // A timeout takes the time of many writes, so the counts alone would understate an outage.
  const outageNs = unavailabilityWindows.mutations?.longest.durationNs ?? 0;
  if (failed === 0 || (failed <= succeeded && 2 * outageNs <= durationNs)) return [];
  const sentence = `expected the writes of the probe to succeed most of the time, but only ${succeeded} of ${succeeded + failed} did: check the errors, and that one endpoint is the primary`;
  return [{ gate: 'probe-writes', sentence }];
}
