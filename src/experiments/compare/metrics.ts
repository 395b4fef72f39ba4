import { type ClientMetric, measure, nameOf } from '../../harness/threshold-result.ts';
import { EVERY_F, parseMetric, unitOf } from '../../harness/threshold.ts';
import type { RunStatisticsSnapshot, ThresholdResult } from '../../analysis/statistics/snapshot.ts';
import type { LoadReport } from '../../analysis/statistics/load.ts';
import type { LeadershipFigures } from './elections.ts';

export interface RunFigures {
  readonly statistics: RunStatisticsSnapshot;
  readonly leadership: LeadershipFigures;
  readonly load: LoadReport | undefined;
}

export interface ComparedMetric {
  /** The name that `--metric` accepts, such as `p99(read)`. */
  readonly name: string;
  /** The label in reports, such as `median latency`. */
  readonly title: string;
  readonly unit: ThresholdResult['unit'];
  readonly isLowerBetter: boolean;
  /** Returns the value for one run, or null if the run has nothing to measure. */
  readonly of: (run: RunFigures) => number | null;
}

const OF_NODES: readonly ComparedMetric[] = [
  {
    name: 'leaderless',
    title: 'time without a leader',
    unit: 'ns',
    isLowerBetter: true,
    of: ({ leadership }) => leadership.leaderlessNs,
  },
  {
    name: 'elections',
    title: 'unnecessary elections',
    unit: 'count',
    isLowerBetter: true,
    of: ({ leadership }) => leadership.needlessElections,
  },
];

const CPU: ComparedMetric = {
  name: 'cpu',
  title: 'cluster CPU time per operation',
  unit: 'ns',
  isLowerBetter: true,
  of({ statistics, load }) {
    const { ok } = statistics.operations;
    return typeof load?.nodesCpuNs === 'number' && ok > 0 ? load.nodesCpuNs / ok : null;
  },
};

const TITLES: Readonly<Record<string, string>> = {
  p50: 'median latency',
  p99: 'p99 latency',
  unavailable: 'longest outage',
  ok: 'success rate',
  rate: 'operations per second',
};

/**
 * Parses `--metric`: any threshold metric except staleness, or `cpu`, `leaderless` or `elections`.
 * Returns undefined for an unknown metric.
 *
 * @param functions - the operation names of the workload
 */
export function metricNamed(
  text: string,
  functions: readonly string[],
): ComparedMetric | undefined {
  const ofNodes = [CPU, ...OF_NODES].find(({ name }) => name === text.trim());
  if (ofNodes !== undefined) return ofNodes;
  const metric = parseMetric(text, functions);
  return metric === undefined || metric.type === 'staleness' ? undefined : ofClients(metric);
}

function ofClients(metric: ClientMetric): ComparedMetric {
  const name = nameOf(metric);
  return {
    name,
    title: TITLES[name] ?? name,
    unit: unitOf(metric),
    isLowerBetter: metric.type === 'latency' || metric.type === 'unavailable',
    of: ({ statistics }) => {
      const measured = measure(metric, statistics);
      return typeof measured === 'number' ? measured : null;
    },
  };
}

const LATENCY = { type: 'latency', f: EVERY_F } as const;

/** Smaller values are raised to this floor, so that a ratio with 0 is defined. */
export function floorOf({ unit }: ComparedMetric): number {
  return { ns: 1000, ratio: 0.001, perSecond: 0.1, count: 0.5 }[unit];
}

/** Returns the default metrics. The first one is the primary metric. */
export function usualMetrics(hasFaults: boolean): readonly [ComparedMetric, ...ComparedMetric[]] {
  const p50 = ofClients({ ...LATENCY, statistic: 'p50' });
  const p99 = ofClients({ ...LATENCY, statistic: 'p99' });
  const rate = ofClients({ type: 'rate', f: EVERY_F });
  const unavailable = ofClients({ type: 'unavailable', f: EVERY_F });
  return hasFaults
    ? [unavailable, ...OF_NODES, p50, p99, rate]
    : [p50, p99, CPU, rate, ...OF_NODES.filter(({ name }) => name === 'elections')];
}
