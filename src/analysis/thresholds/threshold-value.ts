import { assertNever } from '../../lib/assert.ts';
import { formatDuration } from '../../lib/duration.ts';
import type { ThresholdResult } from '../statistics/snapshot.ts';
import type { ComparisonOperator, Threshold } from './threshold.ts';

/** A measured value, or the reason why there is none. */
export type MetricValueOrReason = number | { readonly why: string };

export function withNote(result: ThresholdResult, note: string): ThresholdResult {
  const all = result.note === undefined ? note : `${result.note}; ${note}`;
  return { ...result, note: all, shown: `${result.shown} (${note})` };
}

export function buildThresholdResult(
  threshold: Threshold,
  name: string,
  measured: MetricValueOrReason,
): ThresholdResult {
  const { text, comparator, limit, unit } = threshold;
  if (typeof measured !== 'number') {
    return { text, value: null, shown: measured.why, limit, unit, kept: false };
  }
  const kept = compareWithLimit(measured, comparator, limit);
  const shown = `${name} ${formatMeasuredValue({ value: measured, limit, unit })}`;
  return { text, value: measured, shown, limit, unit, kept };
}

/** Formats a measured value. It is shown unrounded if rounding would make it equal its limit. */
export function formatMeasuredValue({
  value,
  limit,
  unit,
}: Pick<ThresholdResult, 'limit' | 'unit'> & { readonly value: number }): string {
  switch (unit) {
    case 'ns': {
      const isClose = value !== limit && formatDuration(value) === formatDuration(limit);
      return isClose ? `${value / 1e6} ms` : formatDuration(value);
    }
    case 'ratio':
      return `${roundDistinctFromLimit(value * 100, limit * 100, 2)} %`;
    case 'perSecond':
      return `${roundDistinctFromLimit(value, limit, value < 10 ? 2 : 0)}/s`;
    case 'count':
      return Number.isInteger(value) ? String(value) : roundDistinctFromLimit(value, limit, 2);
    default:
      return assertNever(unit);
  }
}

function roundDistinctFromLimit(value: number, limit: number, digits: number): string {
  const short = value.toFixed(digits);
  return value !== limit && Number(short) === limit ? String(value) : short;
}

function compareWithLimit(value: number, comparator: ComparisonOperator, limit: number): boolean {
  if (value === limit) return comparator.endsWith('=');
  return comparator.startsWith('<') ? value < limit : value > limit;
}
