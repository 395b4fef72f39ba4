import {
  deriveFigures,
  describeMeasurement,
  findMissShare,
  type LoadMeasurement,
} from '../../analysis/statistics/load-measurement.ts';
import { addCommonTime } from '../../analysis/statistics/load-series.ts';
import { type OperationCounts, sumCounts } from '../../analysis/statistics/operation-counts.ts';
import { formatPercent } from '../../lib/text.ts';
import type { SanityCheckFailure } from '../../results/cluster-log.ts';

export interface AddedShards {
  readonly figures: readonly LoadMeasurement[];
  /** The measured operations that ended outside the time that all shards have in common. */
  readonly excluded: OperationCounts;
  readonly gateFailures: readonly SanityCheckFailure[];
  /** One sentence for each measurement that a shard has shortened, or that has misses. */
  readonly notes: readonly string[];
}

/** Adds the measurements of several shards. The connections and the requested rates add up too. */
export function addShardMeasurements(shards: readonly (readonly LoadMeasurement[])[]): AddedShards {
  const figures: LoadMeasurement[] = [];
  const excluded: OperationCounts[] = [];
  const disjoint: string[] = [];
  const notes: string[] = [];
  for (const [name, parts] of Map.groupBy(shards.flat(), describeMeasurement)) {
    const series = parts.flatMap((part) => part.series ?? []);
    const common = series.length === shards.length ? addCommonTime(series) : undefined;
    const [busiest] = parts.toSorted(
      (a, b) => b.generator.busiestThread - a.generator.busiestThread,
    );
    if (common === undefined || busiest === undefined) {
      disjoint.push(name);
      excluded.push(...parts, ...parts.map(({ leadIn }) => leadIn));
      continue;
    }
    const { seconds, completed, counts, latency } = common;
    const combine = (
      field: (part: LoadMeasurement) => number | null,
      how: (a: number, b: number) => number,
    ): number | null => {
      const values = parts.map(field);
      return values.every((value) => value !== null) ? values.reduce((a, b) => how(a, b)) : null;
    };
    // The latencies by type and the misses have no time series.
    const { latencyByType: _, functions: __, misses: ___, ...shared } = busiest;
    const missShare = Math.max(...parts.map(findMissShare));
    if (missShare > 0)
      notes.push(
        `${name}: up to ${formatPercent(missShare)} of a shard's operations found no data.`,
      );
    excluded.push(common.excluded);
    const longest = Math.max(...parts.map((part) => part.seconds));
    if (common.excluded.started > 0 || seconds.toFixed(1) !== longest.toFixed(1)) {
      notes.push(
        `${name} on each shard: only ${seconds.toFixed(1)} s of ${longest.toFixed(1)} s are common to all shards, so the figures omit ${common.excluded.started} operations. Thresholds also cover the omitted time.`,
      );
    }
    figures.push({
      ...shared,
      connections: busiest.connections * parts.length,
      askedPerSecond: combine((part) => part.askedPerSecond, add),
      seconds,
      perSecond: completed / seconds,
      ...deriveFigures(latency, counts),
      series: common.series,
      slowErrorTimeShare: combine((part) => part.slowErrorTimeShare, Math.max),
      leadIn: sumCounts(parts.map(({ leadIn }) => leadIn)),
      // Each shard has divided its own writes by the fsyncs for the writes of all shards.
      writesPerSync: combine((part) => part.writesPerSync, add),
      othersCores: combine((part) => part.othersCores, Math.max),
      leaderChanged: parts.some(({ leaderChanged }) => leaderChanged),
    });
  }
  const failure = {
    gate: 'bench-common-time',
    sentence:
      `The shards have no time in common for: ${disjoint.join('; ')}. ` +
      'A shard was late or ended early. Repeat the benchmark with a later --start-at',
  };
  return {
    figures,
    notes,
    excluded: sumCounts(excluded),
    gateFailures: disjoint.length > 0 ? [failure] : [],
  };
}

function add(a: number, b: number): number {
  return a + b;
}
