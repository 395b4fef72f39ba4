import {
  comparePairs,
  type MeasurementPair,
  type PairedComparisonResult,
  SIGNIFICANCE_LEVEL,
} from '../../analysis/statistics/comparison.ts';
import {
  findCountRounding,
  findKneeLimitOfRuns,
  metricValues,
  runsOfVariant,
} from '../compare/comparison-report.ts';
import { isKneeMetric, type MetricDefinition, metricFloor } from '../compare/metrics.ts';
import type { KneeLimit } from '../../analysis/statistics/load-measurement.ts';
import type { SweepRun } from './sweep-run.ts';
import { estimateValues, type ValueEstimates } from '../compare/estimates.ts';

/** A combination wins only by more than this share, or if its lead might be as large. */
const PRECISION = 0.05;

/**
 * Compares the combinations of one load. Each run is divided by the run of the reference in the
 * same repetition, so two other combinations are compared through their ratios to the reference.
 */
export class CombinationComparer {
  readonly #runs: readonly SweepRun[];
  readonly #reference: number;
  readonly #alpha: number;

  /** @param comparisons - the number of combinations of the sweep that are not a reference */
  constructor(runs: readonly SweepRun[], reference: number, comparisons: number) {
    this.#runs = runs;
    this.#reference = reference;
    this.#alpha = SIGNIFICANCE_LEVEL / Math.max(1, comparisons);
  }

  /** Estimates `other / base`. The intervals of all combinations hold jointly (Bonferroni). */
  compare(base: number, other: number, metric: MetricDefinition): PairedComparisonResult {
    const [bases, others] = [this.#ratios(base, metric), this.#ratios(other, metric)];
    const pairs = [...(others ?? bases ?? []).keys()].flatMap((repetition): MeasurementPair[] => {
      const [first, second] = [bases, others].map((ratios) =>
        ratios ? ratios.get(repetition) : 1,
      );
      return first === undefined || second === undefined ? [] : [{ base: first, other: second }];
    });
    return comparePairs(pairs, {
      precision: PRECISION,
      alpha: this.#alpha,
      isFixedSample: true,
      resolution: metric.resolution,
      rounding: findCountRounding(this.#runs, metric),
    });
  }

  /** @param combinations - those of this load, starting with the reference */
  estimate(combinations: readonly number[], metric: MetricDefinition): ValueEstimates {
    return estimateValues(
      metric,
      combinations.map((one) => ({
        values: metricValues(runsOfVariant(this.#runs, one), metric),
        ratio: this.compare(this.#reference, one, metric).ratio,
      })),
    );
  }

  /** Returns whether a combination is significantly better than each of at least one rival. */
  beatsAll(combination: number, rivals: readonly number[], metric: MetricDefinition): boolean {
    const better = metric.isLowerBetter ? 'less' : 'greater';
    const beats = (rival: number): boolean =>
      this.compare(rival, combination, metric).answer === better &&
      this.findLowerBoundCause(rival, metric) === undefined;
    return rivals.length > 0 && rivals.every(beats);
  }

  /** Returns why the value of a combination is only a lower bound, which no other one can beat. */
  findLowerBoundCause(combination: number, metric: MetricDefinition): KneeLimit | undefined {
    return isKneeMetric(metric)
      ? findKneeLimitOfRuns(runsOfVariant(this.#runs, combination))
      : undefined;
  }

  /** Returns the ratios to the reference by repetition; undefined for the reference itself. */
  #ratios(combination: number, metric: MetricDefinition): ReadonlyMap<number, number> | undefined {
    if (combination === this.#reference) return undefined;
    const floor = metricFloor(metric);
    const references = runsOfVariant(this.#runs, this.#reference);
    return new Map(
      runsOfVariant(this.#runs, combination).flatMap((run) => {
        const reference = run.reference ?? references.find(({ pair }) => pair === run.pair);
        const [base, other] = [reference?.values[metric.name], run.values[metric.name]];
        return typeof base === 'number' && typeof other === 'number'
          ? [[run.pair, Math.max(other, floor) / Math.max(base, floor)] as const]
          : [];
      }),
    );
  }
}
