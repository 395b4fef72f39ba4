import { estimateCenter, intervalHalfWidth } from './center.ts';
import { SIGNIFICANCE_LEVEL } from './comparison.ts';
import {
  describeLoad,
  findThroughputLimit,
  type KneeLimit,
  type LoadMeasurement,
  splitByFunction,
  type ThroughputLimit,
  type ThroughputKnee,
  withOperationCounts,
} from './load-measurement.ts';
import { errorRateOf, sumCounts } from './operation-counts.ts';

export interface BenchMeasurements {
  readonly figures: readonly LoadMeasurement[];
  readonly knees: readonly ThroughputKnee[];
}

/** The repetitions of one operation at one connection count. */
export interface MeasurementGroup extends Pick<LoadMeasurement, 'operation' | 'connections'> {
  /** The label in reports and exports, such as `write, connections 16`. */
  readonly name: string;
  /** Whether the load was an open loop at a rate that the user chose. */
  readonly hasFixedRate: boolean;
  /** One entry for each repetition; undefined if its search found no knee. */
  readonly repetitions: readonly (LoadMeasurement | undefined)[];
  /** The search of each repetition; empty without `--knee`. */
  readonly knees: readonly ThroughputKnee[];
}

/** Groups the results by load. The result of a knee search is the highest rate that met the bound. */
export function groupMeasurements(results: BenchMeasurements): readonly MeasurementGroup[] {
  const { knees } = results;
  const figures = results.figures.map(withOperationCounts);
  const measured = figures.map(
    ({ operation, connections, askedPerSecond }, i): MeasurementGroup => ({
      operation,
      connections,
      name: describeLoad({ operation, connections, askedPerSecond }),
      hasFixedRate: askedPerSecond !== null,
      repetitions: [figures[i]],
      knees: [],
    }),
  );
  const searched = knees.map((knee): MeasurementGroup => {
    const { operation, connections, keptPerSecond } = knee;
    const found = findKneeMeasurement(figures, knee, keptPerSecond);
    return {
      operation,
      connections,
      name: `${operation}, connections ${connections}, knee`,
      hasFixedRate: false,
      repetitions: [found && { ...found, perSecond: keptPerSecond ?? 0 }],
      knees: [{ ...knee, limitedBy: findKneeLimit(figures, knee) }],
    };
  });
  const byName = Map.groupBy(knees.length === 0 ? measured : searched, ({ name }) => name);
  return Array.from(byName.values(), (parts) =>
    parts.reduce((a, b) => ({
      ...a,
      repetitions: [...a.repetitions, ...b.repetitions],
      knees: [...a.knees, ...b.knees],
    })),
  );
}

/** Returns the measurement of a knee search at one rate. */
export function findKneeMeasurement(
  figures: readonly LoadMeasurement[],
  { operation, connections, finalConnections = connections, repetition }: ThroughputKnee,
  ratePerSecond: number | null,
): LoadMeasurement | undefined {
  return figures.findLast(
    (one) =>
      one.operation === operation &&
      one.connections >= connections &&
      one.connections <= finalConnections &&
      one.repetition === repetition &&
      one.askedPerSecond === ratePerSecond,
  );
}

/**
 * Whether a rate keeps nearly all connections busy, even if no operation waits in the store
 * (Little's law).
 *
 * @param figures - the measurements of one operation, whose shortest latency has no time in a queue
 */
export function occupiesConnections(
  figures: readonly LoadMeasurement[],
  ratePerSecond: number,
  connections: number,
): boolean {
  const latenciesNs = figures.flatMap(({ succeeded, latency }) =>
    succeeded > 0 ? latency.meanNs : [],
  );
  if (latenciesNs.length === 0) return false;
  return (ratePerSecond * Math.min(...latenciesNs)) / 1e9 >= 0.8 * connections;
}

/** Returns why a knee is only a lower bound, or null. For an older result, the figures decide. */
export function findKneeLimit(
  figures: readonly LoadMeasurement[],
  knee: ThroughputKnee,
): KneeLimit | null {
  if (knee.limitedBy !== undefined) return knee.limitedBy;
  const own = figures.filter(({ operation }) => operation === knee.operation);
  if (occupiesConnections(own, knee.keptPerSecond ?? 0, knee.connections)) return 'connections';
  const broken = findKneeMeasurement(figures, knee, knee.brokenPerSecond);
  return broken?.limit.type === 'generator' ? 'generator' : null;
}

/** An estimate over repetitions. The bounds are its 95 % confidence interval; null below three. */
export interface Estimate {
  readonly value: number;
  readonly low: number | null;
  readonly high: number | null;
}

/** Estimates a positive quantity on a logarithmic scale. Returns null if a repetition lacks it. */
export function estimateOverRepetitions(
  { repetitions }: MeasurementGroup,
  valueOf: (one: LoadMeasurement) => number,
): Estimate | null {
  const values = repetitions.map((one) => (one === undefined ? 0 : valueOf(one)));
  const [first = 0] = values;
  if (!values.every((value) => value > 0)) return null;
  // The logarithm and its inverse would change the last digits, which matters at a threshold.
  if (values.every((value) => value === first)) return { value: first, low: null, high: null };
  const center = estimateCenter(values.map((value) => Math.log(value)));
  const width = intervalHalfWidth(center, SIGNIFICANCE_LEVEL);
  const bound = (sign: number): number | null =>
    width === undefined ? null : Math.exp(center.value + sign * width);
  return { value: Math.exp(center.value), low: bound(-1), high: bound(1) };
}

/** Returns the error rate of all repetitions together; null if no operation started. */
export function pooledErrorRate({ repetitions }: MeasurementGroup): number | null {
  const counts = sumCounts(repetitions.filter((one) => one !== undefined));
  return counts.started === 0 ? null : errorRateOf(counts);
}

export interface MeasurementSummary extends Pick<
  MeasurementGroup,
  'name' | 'operation' | 'connections'
> {
  readonly repetitions: number;
  readonly perSecond: Estimate | null;
  readonly p50Ns: Estimate | null;
  readonly p99Ns: Estimate | null;
  readonly errorRate: number | null;
  /** Absent in older results. */
  readonly limit?: ThroughputLimit;
  /** Present if the knee of some repetition is only a lower bound. */
  readonly kneeLimitedBy?: KneeLimit;
}

/** The generator is named if it has limited any repetition. */
function findCommonLimit({ repetitions }: MeasurementGroup): ThroughputLimit {
  const limits = new Set(repetitions.map((one) => one && findThroughputLimit(one)));
  if (limits.has('generator')) return 'generator';
  const [only = 'unknown'] = limits;
  return limits.size === 1 ? only : 'unknown';
}

function findLimitOfKnees({ knees }: MeasurementGroup): Pick<MeasurementSummary, 'kneeLimitedBy'> {
  const [kneeLimitedBy] = knees.flatMap(({ limitedBy }) => limitedBy ?? []);
  return kneeLimitedBy === undefined ? {} : { kneeLimitedBy };
}

export function summarizeMeasurements(results: BenchMeasurements): readonly MeasurementSummary[] {
  return groupMeasurements(results).map(summarizeGroup);
}

/** Like `summarizeMeasurements`, but each summary of an own load is followed by those of its entries. */
export function summarizeWithEntries(results: BenchMeasurements): readonly MeasurementSummary[] {
  return groupMeasurements(results).flatMap((group) => {
    const parts = group.repetitions.map((one) =>
      one?.misses === undefined ? [] : splitByFunction(one),
    );
    const names = new Set(parts.flat().map(({ operation }) => operation));
    const entries = Array.from(names.size > 1 ? names : [], (operation) => ({
      ...group,
      operation,
      name: operation + group.name.slice(group.operation.length),
      repetitions: parts.map((all) => all.find((one) => one.operation === operation)),
    }));
    // The requested rate applies to the whole load, so an entry has no limit of its own.
    const limit = findCommonLimit(group);
    return [group, ...entries].map((one) => ({ ...summarizeGroup(one), limit }));
  });
}

function summarizeGroup(group: MeasurementGroup): MeasurementSummary {
  return {
    name: group.name,
    operation: group.operation,
    connections: group.connections,
    repetitions: group.repetitions.length,
    perSecond: estimateOverRepetitions(group, ({ perSecond }) => perSecond),
    p50Ns: estimateOverRepetitions(group, ({ latency }) => latency.p50Ns),
    p99Ns: estimateOverRepetitions(group, ({ latency }) => latency.p99Ns),
    errorRate: pooledErrorRate(group),
    limit: findCommonLimit(group),
    ...findLimitOfKnees(group),
  };
}
