import type { Chart, ChartPoint, VerdictSeverity } from '../../report/browser/chart-data.ts';
import { describeDifference } from './answer.ts';
import type { StoredComparison, StoredMetricComparison } from './stored-comparison.ts';

/** An interval ends at +100 %, or at twice the largest estimate, so that it cannot dwarf the others. */
const SHOWN_CHANGE_MAX = 1;

/** A secondary metric has a colour only if its difference is significant. */
export function toneOfDifference({
  answer,
  isSignificant,
}: StoredMetricComparison): VerdictSeverity | undefined {
  if (isSignificant === false) return undefined;
  if (answer === 'better') return 'good';
  return answer === 'worse' ? 'bad' : undefined;
}

/** Plots the relative differences around zero. Benchmarks get one chart for each load. */
export function buildDifferenceCharts(
  { variants, precision }: Pick<StoredComparison, 'variants' | 'precision'>,
  metrics: readonly StoredMetricComparison[],
): readonly Chart[] {
  const measured = metrics.filter(({ ratio, isAbsolute }) => ratio !== null && !isAbsolute);
  const byLoad = Map.groupBy(measured, ({ ofLoad }) => ofLoad?.load);
  const [base, other] = variants.map(({ name }) => name);
  return Array.from(byLoad, ([load, rows]): Chart => {
    const limit = Math.max(SHOWN_CHANGE_MAX, ...rows.map(({ ratio }) => 2 * ((ratio ?? 1) - 1)));
    const isCut = rows.some(({ high }) => (high ?? 1) - 1 > limit);
    return {
      title: load ?? `${other} against ${base}`,
      note:
        `Bars are confidence intervals${isCut ? `, cut off at +${Math.round(100 * limit)} %` : ''}. ` +
        `The band is the precision, ±${Number((100 * precision).toFixed(2))} %.`,
      isWide: byLoad.size === 1,
      x: {
        label: 'relative difference',
        unit: 'change',
        includes: [-2 * precision, 2 * precision],
      },
      y: { label: 'metric', categories: rows.map(({ title, ofLoad }) => ofLoad?.title ?? title) },
      guides: [
        { axis: 'x', from: -precision, to: precision },
        { axis: 'x', from: 0 },
      ],
      series: [
        {
          name: 'difference',
          marks: 'dots',
          points: rows.map((one, row) => plotDifference(one, row, limit)),
        },
      ],
    };
  });
}

function plotDifference(one: StoredMetricComparison, row: number, limit: number): ChartPoint {
  const { ratio, low, high, title } = one;
  const tone = toneOfDifference(one);
  return {
    x: (ratio ?? 1) - 1,
    y: row,
    description: `${title}: ${describeDifference(one)}`,
    ...(low !== null && high !== null && { xInterval: [low - 1, Math.min(limit, high - 1)] }),
    ...(tone && { tone, label: one.answer }),
  };
}
