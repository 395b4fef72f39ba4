import type { OperationCounter } from '../../../analysis/statistics/operation-counts.ts';
import type { Measurement } from './measurement.ts';
import { type LatencyBound, type ThroughputKnee, KneeSearch } from './knee.ts';
import { type BenchCombination, measureCombination, type MeasureOptions } from './measure.ts';
import type { BenchOperation } from './operations.ts';

/** Collects the results while the load runs, so that they survive an error. */
export interface MeasuredLoad {
  readonly figures: Measurement[];
  readonly knees: ThroughputKnee[];
  /** Counts the operations that belong to no reported measurement, such as those of the warm-up. */
  readonly unmeasured: OperationCounter;
}

export interface MatrixOptions extends MeasureOptions, Omit<MeasuredLoad, 'figures'> {
  readonly operations: readonly BenchOperation[];
  readonly connections: readonly number[];
  readonly ratePerSecond: number | undefined;
  /** If set, searches for the highest rate that meets this bound. */
  readonly knee: LatencyBound | undefined;
  readonly signal: AbortSignal;
  readonly onFigures: (figures: Measurement) => void;
}

const KNEE_FIRST_RATE = 100;
/** An interrupted measurement is reported only if it ran at least this long. */
const PARTIAL_MEASUREMENT_S_MIN = 1;
const WARM_UP_CONNECTIONS = 64;
const WARM_UP_MS = 1500;

/** Measures every operation with every number of connections, until `signal` aborts. */
export async function measureMatrix(options: MatrixOptions): Promise<void> {
  const { operations, connections, ratePerSecond, knee, signal, onFigures } = options;
  await warmUp(options);
  for (const operation of operations) {
    for (const count of connections) {
      const combination = { operation, connections: count, ratePerSecond };
      if (knee !== undefined) await findThroughputKnee(combination, knee, options);
      else if (!signal.aborted) {
        const figures = await measureCombination(combination, options);
        if (!signal.aborted || figures.seconds >= PARTIAL_MEASUREMENT_S_MIN) onFigures(figures);
        else discardMeasurement(figures, options);
      }
    }
  }
}

async function findThroughputKnee(
  combination: BenchCombination,
  bound: LatencyBound,
  options: MatrixOptions,
): Promise<void> {
  const { signal, onFigures, knees } = options;
  const search = new KneeSearch(bound, combination.ratePerSecond ?? KNEE_FIRST_RATE);
  for (let rate = search.next; rate !== undefined; rate = search.next) {
    const figures = await measureCombination({ ...combination, ratePerSecond: rate }, options);
    if (signal.aborted) return discardMeasurement(figures, options);
    onFigures(figures);
    search.take(figures);
  }
  const { operation, connections } = combination;
  knees.push({ operation: operation.name, connections, ...search.found });
}

/** Runs each operation unmeasured, so that JIT compilation is done before the measurements. */
async function warmUp(options: MatrixOptions): Promise<void> {
  const { operations, ratePerSecond, signal } = options;
  const uncounted = { ...options, leadInMs: 0, measuredMs: WARM_UP_MS, onCounting: () => {} };
  for (const operation of operations) {
    if (signal.aborted) return;
    const combination = { operation, connections: WARM_UP_CONNECTIONS, ratePerSecond };
    discardMeasurement(await measureCombination(combination, uncounted), options);
  }
}

function discardMeasurement(figures: Measurement, { unmeasured }: MatrixOptions): void {
  unmeasured.add(figures.leadIn);
  unmeasured.add(figures);
}
