import type { OperationCounter } from '../../../analysis/statistics/operation-counts.ts';
import type {
  LoadMeasurement,
  ThroughputKnee,
} from '../../../analysis/statistics/load-measurement.ts';
import type { Target } from '../../../contracts/target.ts';
import { findKnee, type LatencyBound } from './knee.ts';
import { type BenchCombination, measureCombination, type MeasureOptions } from './measure.ts';
import type { BenchOperation } from './operations.ts';
import type { LoadPhase } from './populate.ts';
import type { WrongReads } from './read-verifier.ts';

/** Collects the results while the load runs, so that they survive an error. */
export interface BenchResultsAccumulator {
  readonly figures: LoadMeasurement[];
  readonly knees: ThroughputKnee[];
  /** Counts the operations that belong to no reported measurement, such as those of the warm-up. */
  readonly unmeasured: OperationCounter;
  loadPhase: LoadPhase | null;
  /** Includes those of the warm-up. */
  wrongReads?: WrongReads | undefined;
  readBackError?: string | undefined;
  /** The Unix time at which the process was ready to start its first load. */
  readyMs: number;
}

export interface MatrixOptions
  extends MeasureOptions, Pick<BenchResultsAccumulator, 'knees' | 'unmeasured'> {
  readonly operations: readonly BenchOperation[];
  readonly connections: readonly number[];
  readonly ratePerSecond: number | undefined;
  /** If set, searches for the highest rate that meets this bound. */
  readonly knee: LatencyBound | undefined;
  /** The duration of the warm-up of each operation. */
  readonly warmUpMs: number;
  readonly signal: AbortSignal;
  readonly onFigures: (figures: LoadMeasurement) => void;
}

const KNEE_SEARCH_START_RATE = 100;
/** An interrupted measurement is reported only if it ran longer than this. */
const INTERRUPTED_MEASUREMENT_S_MIN = 1;
const WARM_UP_CONNECTIONS = 64;

/** Measures every operation with every number of connections, until `signal` aborts. */
export async function measureMatrix(options: MatrixOptions): Promise<void> {
  const { operations, connections, ratePerSecond, knee, signal, onFigures } = options;
  if (options.warmUpMs > 0) await warmUp(options);
  for (const operation of operations) {
    for (const count of connections) {
      const combination = { operation, connections: count, ratePerSecond };
      if (knee !== undefined) await findThroughputKnee(combination, knee, options);
      else if (!signal.aborted) {
        const figures = await measureCombination(combination, options);
        // A process that is late for its schedule may have missed the whole interval.
        if (figures.seconds > (signal.aborted ? INTERRUPTED_MEASUREMENT_S_MIN : 0))
          onFigures(figures);
        else countAsUnmeasured(figures, options);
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
  const knee = await findKnee({
    bound,
    firstPerSecond: combination.ratePerSecond ?? KNEE_SEARCH_START_RATE,
    connections: combination.connections,
    async measure(ratePerSecond, connections) {
      const load = { ...combination, ratePerSecond, connections };
      const figures = await measureCombination(load, options);
      if (signal.aborted) countAsUnmeasured(figures, options);
      else onFigures(figures);
      return signal.aborted ? undefined : figures;
    },
  });
  if (knee !== undefined) knees.push({ operation: combination.operation.name, ...knee });
}

/** Runs each operation unmeasured, so that JIT compilation is done before the measurements. */
async function warmUp(options: MatrixOptions): Promise<void> {
  const { operations, ratePerSecond, warmUpMs, signal } = options;
  const uncounted = {
    ...options,
    leadInMs: 0,
    measuredMs: warmUpMs,
    onCounting: () => {},
    isWarmUp: true,
  };
  const connections = countWarmUpConnections(options.store.target, options);
  for (const operation of operations) {
    if (signal.aborted) return;
    const combination = { operation, connections, ratePerSecond };
    countAsUnmeasured(await measureCombination(combination, uncounted), options);
  }
}

export function countWarmUpConnections(
  target: Target,
  { operations, connections }: Pick<MatrixOptions, 'operations' | 'connections'>,
): number {
  // Driver processes that no measurement uses would be warmed up for nothing. An own load may meet
  // a store in use, which must get no more connections than the user has chosen.
  const isLimited = target.hasCostlyClients === true || operations.some(({ own }) => own);
  return isLimited ? Math.max(...connections) : WARM_UP_CONNECTIONS;
}

function countAsUnmeasured(figures: LoadMeasurement, { unmeasured }: MatrixOptions): void {
  unmeasured.add(figures.leadIn);
  unmeasured.add(figures);
}
