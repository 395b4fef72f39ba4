/** The metrics of a comparison with the load of a benchmark. */
import { parseMetric } from '../../analysis/thresholds/threshold.ts';
import { SECOND } from '../../lib/duration.ts';
import { COMPARED_KNEE_RESOLUTION } from '../bench/load/knee.ts';
import {
  type BenchMetric,
  isBenchMetric,
  measureOnce,
  selectFunction,
} from '../bench/thresholds.ts';
import {
  combineMedians,
  CPU_METRIC,
  ELECTIONS_METRIC,
  type MetricDefinition,
  toComparedMetric,
} from './metrics.ts';

/** A closed loop, a fixed rate, or a search for the highest rate. */
export type LoadPace = 'closed' | 'open' | 'knee';

/** The first metric decides. */
export const DEFAULT_LOAD_METRICS: Readonly<Record<LoadPace, readonly [string, ...string[]]>> = {
  closed: ['rate', 'p50', 'p99', 'cpu', 'elections'],
  open: ['p50', 'p99', 'cpu', 'rate', 'elections'],
  knee: ['knee', 'p50', 'p99', 'cpu', 'elections'],
};

const KNEE_METRIC: MetricDefinition = {
  name: 'knee',
  title: 'highest rate within the limit',
  unit: 'perSecond',
  isLowerBetter: false,
  resolution: COMPARED_KNEE_RESOLUTION,
  of: ({ figures }) => figures?.askedPerSecond ?? 0,
};

/** The CPU time of the whole run would include the load phase. */
const MEASURED_CPU_METRIC: MetricDefinition = {
  ...CPU_METRIC,
  of({ figures }) {
    const nodes = Object.values(figures?.nodes ?? {});
    if (figures === undefined || nodes.length === 0 || figures.perSecond === 0) return null;
    return (SECOND * nodes.reduce((sum, { cores }) => sum + cores, 0)) / figures.perSecond;
  },
};

/** Parses a metric of a benchmark. A subject may have any name, even one with spaces or parentheses. */
export function parseBenchMetric(
  text: string,
  subjects: readonly string[],
): BenchMetric | undefined {
  const [, statistic = '', f = ''] = /^\s*(\w+)\((.*)\)\s*$/s.exec(text) ?? [];
  const isExact = subjects.includes(f);
  const metric = parseMetric(isExact ? statistic : text, subjects);
  if (metric === undefined || !isBenchMetric(metric)) return undefined;
  return isExact ? { ...metric, f } : metric;
}

/** @param subjects - the name of the mix, and its functions */
export function parseLoadMetric(
  text: string,
  subjects: readonly string[],
  pace: LoadPace,
): MetricDefinition | undefined {
  if (pace === 'knee' && ['knee', 'rate'].includes(text.trim())) return KNEE_METRIC;
  const metric = parseBenchMetric(text, subjects);
  if (metric === undefined)
    return [MEASURED_CPU_METRIC, ELECTIONS_METRIC].find(({ name }) => name === text.trim());
  const definition = toComparedMetric(metric);
  return {
    ...definition,
    ...(pace === 'knee' && metric.type === 'rate' && { resolution: COMPARED_KNEE_RESOLUTION }),
    of({ figures }) {
      const one = figures && selectFunction(figures, metric.f);
      if (one === undefined || (metric.type === 'latency' ? one.succeeded : one.started) === 0)
        return null;
      return definition.name === 'p50' && one.latencyByType !== undefined
        ? combineMedians(Object.values(one.latencyByType))
        : measureOnce(metric, one);
    },
  };
}
