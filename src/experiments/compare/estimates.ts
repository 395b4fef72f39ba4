import { estimateCenter, mean } from '../../analysis/statistics/center.ts';
import { type MetricDefinition, metricFloor } from './metrics.ts';

export interface ValueEstimates {
  /** One value for each variant; null if no run of the variant has a value. */
  readonly estimates: readonly (number | null)[];
  /** True for counts and for values of about 0, whose ratio says nothing. Reports then subtract them. */
  readonly isAbsolute: boolean;
}

/**
 * Returns the values that all tables and charts show. The reference has the center of its runs, and
 * every other variant has that center times its estimated ratio, so values and differences agree.
 *
 * @param variants - the reference comes first
 */
export function estimateValues(
  metric: Pick<MetricDefinition, 'name' | 'unit'>,
  variants: readonly {
    readonly values: readonly number[];
    readonly ratio?: number | null | undefined;
  }[],
): ValueEstimates {
  const floor = metricFloor(metric);
  const isAbsolute =
    metric.unit === 'count' || variants.some(({ values }) => values.some((one) => one < floor));
  const centers = variants.map(({ values }) => {
    if (new Set(values).size <= 1) return values[0] ?? null;
    return isAbsolute
      ? mean(values)
      : Number(Math.exp(estimateCenter(values.map(Math.log)).value).toPrecision(12));
  });
  const [base = null] = centers;
  const estimates = variants.map(({ ratio = null }, i) => {
    if (isAbsolute || base === null || ratio === null) return centers[i] ?? null;
    // The logarithms have changed the last digits, which would break ties.
    return Math.min(Number((base * ratio).toPrecision(12)), metric.unit === 'ratio' ? 1 : Infinity);
  });
  return { estimates, isAbsolute };
}
