import { type ClientMetric, measure, nameOf } from '../../harness/threshold-result.ts';
import { EVERY_F, parseMetric, unitOf } from '../../harness/threshold.ts';
import type { RunStatisticsSnapshot, ThresholdResult } from '../../analysis/statistics/snapshot.ts';
import type { LoadReport } from '../../analysis/statistics/load.ts';
import type { LeadershipFigures } from './elections.ts';

/** What is known of one run. */
export interface RunFigures {
  readonly statistics: RunStatisticsSnapshot;
  readonly leadership: LeadershipFigures;
  readonly load: LoadReport | undefined;
}

/** Something that is measured of each run, and in which runs are compared. */
export interface ComparedMetric {
  /** As in `--metric`: `p99(read)`. */
  readonly name: string;
  /** For people: `median latency`. */
  readonly title: string;
  readonly unit: ThresholdResult['unit'];
  readonly isLowerBetter: boolean;
  /** Null where the run has nothing to measure. */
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
    title: 'needless elections',
    unit: 'count',
    isLowerBetter: true,
    of: ({ leadership }) => leadership.needlessElections,
  },
];

const CPU: ComparedMetric = {
  name: 'cpu',
  title: 'CPU of all nodes per operation',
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
  unavailable: 'longest time without service',
  ok: 'operations that succeeded',
  rate: 'operations per second',
};

/**
 * Reads `--metric`: what a threshold can ask for, but for staleness; and `cpu`, `leaderless` and `elections`.
 *
 * @param functions - of the workload
 * @returns undefined for what is none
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

/** Less than this is not told apart from it: so 0 can be compared, too. */
export function floorOf({ unit }: ComparedMetric): number {
  return { ns: 1000, ratio: 0.001, perSecond: 0.1, count: 0.5 }[unit];
}

/** What is compared where nobody names a metric, and what is shown beside it. The first is the primary one. */
export function usualMetrics(hasFaults: boolean): readonly [ComparedMetric, ...ComparedMetric[]] {
  const p50 = ofClients({ ...LATENCY, statistic: 'p50' });
  const p99 = ofClients({ ...LATENCY, statistic: 'p99' });
  const rate = ofClients({ type: 'rate', f: EVERY_F });
  const unavailable = ofClients({ type: 'unavailable', f: EVERY_F });
  return hasFaults
    ? [unavailable, ...OF_NODES, p50, p99, rate]
    : [p50, p99, CPU, rate, ...OF_NODES.filter(({ name }) => name === 'elections')];
}
