import type { OperationCounter } from '../../../analysis/statistics/operation-counts.ts';
import type { Measurement } from './measurement.ts';
import { type LatencyBound, type ThroughputKnee, KneeSearch } from './knee.ts';
import { type BenchCombination, measureCombination, type MeasureOptions } from './measure.ts';
import type { BenchOperation } from './operations.ts';

export interface MatrixOptions extends MeasureOptions {
  readonly operations: readonly BenchOperation[];
  readonly connections: readonly number[];
  readonly ratePerSecond: number | undefined;
  /** If set, searches for the highest rate that meets this bound. */
  readonly knee: LatencyBound | undefined;
  readonly signal: AbortSignal;
  /** Counts the operations that belong to no reported measurement, such as those of the warm-up. */
  readonly unmeasured: OperationCounter;
  readonly onFigures: (figures: Measurement) => void;
  readonly onKnee: (knee: ThroughputKnee) => void;
}

const KNEE_FIRST_RATE = 100;
/** An interrupted measurement is reported only if it ran at least this long. */
const PARTIAL_MEASUREMENT_S_MIN = 1;
const WARM_UP_OPTIONS = { connections: 64, leadInMs: 0, measuredMs: 1500 };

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
  const { signal, onFigures, onKnee } = options;
  const search = new KneeSearch(bound, combination.ratePerSecond ?? KNEE_FIRST_RATE);
  for (let rate = search.next; rate !== undefined; rate = search.next) {
    const figures = await measureCombination({ ...combination, ratePerSecond: rate }, options);
    if (signal.aborted) return discardMeasurement(figures, options);
    onFigures(figures);
    search.take(figures);
  }
  onKnee({
    operation: combination.operation.name,
    connections: combination.connections,
    ...search.found,
  });
}

/** Runs each operation unmeasured, so that JIT compilation is done before the measurements. */
async function warmUp(options: MatrixOptions): Promise<void> {
  const { operations, ratePerSecond, signal } = options;
  for (const operation of operations) {
    if (signal.aborted) return;
    const { connections, ...time } = WARM_UP_OPTIONS;
    const uncounted = { ...options, ...time, onCounting: () => {} };
    discardMeasurement(
      await measureCombination({ operation, connections, ratePerSecond }, uncounted),
      options,
    );
  }
}

function discardMeasurement(figures: Measurement, { unmeasured }: MatrixOptions): void {
  unmeasured.add(figures.leadIn);
  unmeasured.add(figures);
}
