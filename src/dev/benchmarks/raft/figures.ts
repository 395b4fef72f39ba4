import { median } from '../checker/measure.ts';
import type { Measurement } from './load.ts';
import type { Operation } from './system.ts';

/** One operation at one number of connections. */
export interface OperationAndConnections {
  readonly operation: Operation;
  readonly connections: number;
}

/** One measurement of each system, taken back to back so that the noise is similar. */
export interface MeasurementPerSystem {
  readonly gong: Measurement;
  /** Undefined if etcd is not installed. */
  readonly etcd: Measurement | undefined;
  /** The nodes of the checkout given by `--against`. */
  readonly other?: Measurement | undefined;
  readonly bare: Measurement;
}

/** A repetition counts as disturbed if other programs used more cores than this. */
export const BACKGROUND_CORES_MAX = 0.35;

export function isBackgroundLoadLow({ gong, etcd, other, bare }: MeasurementPerSystem): boolean {
  return [gong, etcd, other, bare].every(
    (one) => one === undefined || one.othersCores <= BACKGROUND_CORES_MAX,
  );
}

export interface MedianAndRange {
  readonly median: number;
  readonly min: number;
  readonly max: number;
}

/** Returns the median and the extremes, or undefined for an empty list. */
export function computeMedianAndRange(numbers: readonly number[]): MedianAndRange | undefined {
  if (numbers.length === 0) return undefined;
  return { median: median(numbers), min: Math.min(...numbers), max: Math.max(...numbers) };
}

/** The aggregated repetitions of one combination. */
export interface AggregatedMeasurements {
  readonly combination: OperationAndConnections;
  /** The number of repetitions used: the undisturbed ones, or all if there are none. */
  readonly counted: number;
  readonly quiet: number;
  readonly gong: Measurement;
  readonly etcd: Measurement | undefined;
  readonly other: Measurement | undefined;
  readonly bare: Measurement;
  /** The ratio of the reference node to etcd, taken within each repetition. */
  readonly throughputToEtcd: MedianAndRange | undefined;
  readonly p99ToEtcd: MedianAndRange | undefined;
  readonly throughputToOther: MedianAndRange | undefined;
  readonly throughputToBare: MedianAndRange | undefined;
}

/** Aggregates at least one repetition. */
export function aggregateRepetitions(
  combination: OperationAndConnections,
  repetitions: readonly MeasurementPerSystem[],
): AggregatedMeasurements {
  const quiet = repetitions.filter(isBackgroundLoadLow);
  const counted = quiet.length > 0 ? quiet : repetitions;
  const ratio = (
    to: keyof MeasurementPerSystem,
    field: 'requestsPerSecond' | 'p99Ms',
  ): MedianAndRange | undefined =>
    computeMedianAndRange(
      counted.flatMap((one) => (one[to] ? one.gong[field] / one[to][field] : [])),
    );
  const etcds = counted.flatMap(({ etcd }) => etcd ?? []);
  const others = counted.flatMap(({ other }) => other ?? []);
  return {
    combination,
    counted: counted.length,
    quiet: quiet.length,
    gong: medianMeasurement(counted.map(({ gong }) => gong)),
    etcd: etcds.length === 0 ? undefined : medianMeasurement(etcds),
    other: others.length === 0 ? undefined : medianMeasurement(others),
    bare: medianMeasurement(counted.map(({ bare }) => bare)),
    throughputToEtcd: ratio('etcd', 'requestsPerSecond'),
    p99ToEtcd: ratio('etcd', 'p99Ms'),
    throughputToOther: ratio('other', 'requestsPerSecond'),
    throughputToBare: ratio('bare', 'requestsPerSecond'),
  };
}

/** Takes the median of each field separately. */
function medianMeasurement(measurements: readonly Measurement[]): Measurement {
  const of = (read: (one: Measurement) => number): number => median(measurements.map(read));
  const synced = measurements.flatMap(({ requestsPerSync }) => requestsPerSync ?? []);
  return {
    requestsPerSecond: of((one) => one.requestsPerSecond),
    p50Ms: of((one) => one.p50Ms),
    p99Ms: of((one) => one.p99Ms),
    serverMicroseconds: of((one) => one.serverMicroseconds),
    generatorMicroseconds: of((one) => one.generatorMicroseconds),
    othersCores: of((one) => one.othersCores),
    requestsPerSync: synced.length === 0 ? undefined : median(synced),
    failures: measurements.reduce((sum, { failures }) => sum + failures, 0),
  };
}
