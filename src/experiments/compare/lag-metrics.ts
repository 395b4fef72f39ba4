import { parseMetric } from '../../analysis/thresholds/threshold.ts';
import type { MetricDefinition } from './metrics.ts';

/** Parses `staleness(p99)` or `visibility(max)`. Returns undefined for any other metric. */
export function parseLagMetric(text: string): MetricDefinition | undefined {
  const metric = parseMetric(text, []);
  if (metric?.type !== 'staleness' || metric.name === 'versions') return undefined;
  const { name, statistic } = metric;
  const field = `${statistic}Ns` as const;
  return {
    name: `${name}(${statistic})`,
    title: `${statistic} ${name === 'staleness' ? name : 'time to visibility'}`,
    unit: 'ns',
    isLowerBetter: true,
    of({ lag }) {
      if (name === 'staleness') return lag?.staleness?.[field] ?? null;
      const timesNs = (lag?.visibility ?? []).map((node) => {
        const leastNs = node.atLeast[field];
        if (node.writes === 0 && leastNs === 0) return null;
        // If no read missed the write, the time to the next read is only the resolution.
        // A write that never became visible counts with the time for which it was missed.
        return leastNs === 0 ? 0 : (node[field] ?? leastNs);
      });
      // A node without a figure may be the slowest.
      return timesNs.length > 0 && timesNs.every((ns) => ns !== null) ? Math.max(...timesNs) : null;
    },
  };
}
