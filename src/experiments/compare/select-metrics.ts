import { usageError } from '../../lib/failure-message.ts';
import { shellQuote } from '../../lib/text.ts';
import { canProbe, mayLag } from '../bench/visibility-probe.ts';
import { whyNoStalenessMetric } from '../../plan/lag-measurement.ts';
import { parseLagMetric } from './lag-metrics.ts';
import { DEFAULT_LOAD_METRICS, type LoadPace, parseLoadMetric } from './load-metrics.ts';
import {
  defaultMetrics,
  isLagMetric,
  medianLatencyOf,
  type MetricDefinition,
  parseMetricName,
} from './metrics.ts';
import type { VariantRunOptions } from './series.ts';

/** The first metric decides. */
export type MetricList = readonly [MetricDefinition, ...MetricDefinition[]];

/** The facts about a series that determine its metrics. */
export interface MetricScope {
  readonly hasFaults: boolean;
  /** With the load of a benchmark, the name of the mix comes first. */
  readonly functions: readonly string[];
  /** Present with the load of a benchmark. */
  readonly pace?: LoadPace | undefined;
  /** Whether the reads of some variant may lag, and the lag of all variants can be measured. */
  readonly showsLag?: boolean | undefined;
}

/** @throws UserError (`usage`, GONG-E344) if `--metric` names a lag that the runs cannot measure */
export function findMetricScope(variants: readonly VariantRunOptions[], named = ''): MetricScope {
  const isMeasurable = variants.every(({ config, flags, bench }) =>
    bench
      ? canProbe(config)
      : whyNoStalenessMetric(config.workloads[0].workload.model, flags.values) === undefined,
  );
  if (isLagMetric(named) && !isMeasurable) {
    throw usageError({
      code: 'GONG-E344',
      what: `these runs cannot measure --metric ${named}`,
      why: 'staleness and visibility need reads and writes of registers with unique values',
      fix: 'remove --workload, --request and --values, or choose another metric',
    });
  }
  const load = variants[0]?.bench?.config;
  const loop = load?.ratePerSecond === undefined ? 'closed' : 'open';
  return {
    hasFaults: variants.some(({ config }) => config.faults.planned.length > 0),
    functions: load?.subjects ?? variants[0]?.config.workloads[0].workload.functions ?? [],
    pace: load && (load.knee === undefined ? loop : 'knee'),
    showsLag: isMeasurable && variants.some(({ config }) => mayLag(config)),
  };
}

/**
 * Returns the `--metric` metric, the defaults, the median latency of each function, and the lag.
 *
 * @throws UserError (`usage`, GONG-E344) if the metric is unknown
 */
export function selectMetrics(
  named: string | undefined,
  scope: MetricScope,
  byFunction = true,
): MetricList {
  const { hasFaults, pace, showsLag } = scope;
  const parse = (text: string): MetricDefinition => parseMetricInScope(text, scope);
  const defaults =
    pace === undefined ? defaultMetrics(hasFaults) : DEFAULT_LOAD_METRICS[pace].map(parse);
  const primary = parse(named ?? defaults[0]?.name ?? '');
  const functions = scope.functions.slice(pace === undefined ? 0 : 1);
  const medians = (byFunction && functions.length > 1 ? functions : [])
    .map(medianLatencyOf)
    .map((one) => (pace === undefined ? one : { ...parse(one.name), title: one.title }));
  const lags = showsLag === true ? ['staleness(p99)', ...(pace ? ['visibility(p99)'] : [])] : [];
  const others = [...defaults, ...medians, ...lags.map(parse)];
  return [primary, ...others.filter(({ name }) => name !== primary.name)];
}

function parseMetricInScope(text: string, { functions, pace }: MetricScope): MetricDefinition {
  const metric =
    parseLagMetric(text) ??
    (pace === undefined
      ? parseMetricName(text, functions)
      : parseLoadMetric(text, functions, pace));
  if (metric !== undefined) return metric;
  throw usageError({
    code: 'GONG-E344',
    what: `unknown --metric ${text}`,
    why:
      `valid metrics are latencies, ok, errors, rate, cpu, ${pace === undefined ? 'unavailable, leaderless, ' : ''}elections, ` +
      `staleness(p99), visibility(p99) and, with --knee, knee; the operations are ${functions.join(', ')}`,
    fix: `for example --metric p99, --metric ${shellQuote(`p50(${functions.at(-1) ?? '*'})`)} or --metric rate`,
  });
}
