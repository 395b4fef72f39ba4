import type { OperationCounter } from '../../../analysis/statistics/operation-counts.ts';
import type { Measurement } from './measurement.ts';
import { type LatencyBound, type Knee, KneeSearch } from './knee.ts';
import { type BenchCombination, measure, type MeasureOptions } from './measure.ts';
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
  readonly onKnee: (knee: Knee) => void;
}

const KNEE_FIRST_RATE = 100;
/** An interrupted measurement is reported only if it ran at least this long. */
const INTERRUPTED_SECONDS_MIN = 1;
const WARM_UP = { connections: 64, leadInMs: 0, measuredMs: 1500 };

/** Measures every operation with every number of connections, until `signal` aborts. */
export async function measureMatrix(options: MatrixOptions): Promise<void> {
  const { operations, connections, ratePerSecond, knee, signal, onFigures } = options;
  await warmUp(options);
  for (const operation of operations) {
    for (const count of connections) {
      const combination = { operation, connections: count, ratePerSecond };
      if (knee !== undefined) await findKnee(combination, knee, options);
      else if (!signal.aborted) {
        const figures = await measure(combination, options);
        if (!signal.aborted || figures.seconds >= INTERRUPTED_SECONDS_MIN) onFigures(figures);
        else discard(figures, options);
      }
    }
  }
}

async function findKnee(
  combination: BenchCombination,
  bound: LatencyBound,
  options: MatrixOptions,
): Promise<void> {
  const { signal, onFigures, onKnee } = options;
  const search = new KneeSearch(bound, combination.ratePerSecond ?? KNEE_FIRST_RATE);
  for (let rate = search.next; rate !== undefined; rate = search.next) {
    const figures = await measure({ ...combination, ratePerSecond: rate }, options);
    if (signal.aborted) return discard(figures, options);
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
    const { connections, ...time } = WARM_UP;
    const uncounted = { ...options, ...time, onCounting: () => {} };
    discard(await measure({ operation, connections, ratePerSecond }, uncounted), options);
  }
}

function discard(figures: Measurement, { unmeasured }: MatrixOptions): void {
  unmeasured.add(figures.leadIn);
  unmeasured.add(figures);
}
