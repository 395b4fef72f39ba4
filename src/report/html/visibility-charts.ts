import type { StalenessReport } from '../../analysis/staleness/report.ts';
import { formatDuration, SECOND } from '../../lib/duration.ts';
import { formatPercent } from '../../lib/text.ts';
import type { Chart, ChartGuide } from '../browser/chart-data.ts';
import { formatNodeWithRole } from '../text/visibility.ts';
import { truncateAndSanitize } from './texts.ts';

export type VisibilityData = Pick<StalenessReport, 'charts' | 'visibility'>;

/** @param limits - the thresholds, as guides on the axis of the time since the write */
export function buildVisibilityCharts(
  { charts: { nodes, faults }, visibility }: VisibilityData,
  limits: readonly ChartGuide[],
): readonly Chart[] {
  const named = nodes.map((one) => {
    const role = visibility.find(({ node }) => node === one.node)?.role ?? null;
    return { ...one, name: truncateAndSanitize(formatNodeWithRole({ ...one, role }), 40) };
  });
  const timesNs = nodes.flatMap(({ lag }) => lag.map(([atNs]) => atNs));
  const [firstNs, lastNs] = [Math.min(...timesNs), Math.max(...timesNs)];
  // The times of a log may count from any origin.
  const originNs = firstNs > 3600 * SECOND ? firstNs : 0;
  const toSeconds = (ns: number): number => (ns - originNs) / SECOND;
  const bands = faults.map(({ kind, victims, startTime, healTime }): ChartGuide => ({
    axis: 'x',
    from: toSeconds(startTime),
    to: toSeconds(healTime ?? lastNs),
    label: truncateAndSanitize([kind, ...victims].join(' '), 40),
  }));
  const lag: Chart = {
    title: 'Lag over time',
    note: `The greatest age of a read in each interval. After the last write, the age grows only on a node that does not catch up.${bands.length === 0 ? '' : ' Shaded bands are faults.'}`,
    x: { label: 'time (s)' },
    y: { label: 'age of the reads', unit: 'nanoseconds', includes: [0] },
    series: named.map(({ name, lag: points }) => ({
      name,
      marks: 'line',
      points: points.map(([atNs, y]) => ({ x: toSeconds(atNs), y })),
    })),
    guides: [...bands, ...limits.map((one) => ({ ...one, axis: 'y' as const }))],
    isWide: true,
  };
  const distribution: Chart = {
    title: 'Time to visibility',
    note: 'The share of the writes that every later read of the node returned after this time. A curve that ends below 100 % has writes that never became visible.',
    x: { label: 'time since the acknowledgment', unit: 'nanoseconds', includes: [0] },
    y: { label: 'visible writes', unit: 'fraction', includes: [0, 1] },
    series: named.map(({ name, visible }) => ({
      name,
      marks: 'line',
      points: visible.map(([x, y]) => ({
        x,
        y,
        description: `${name}: ${formatPercent(y, 1)} visible after ${formatDuration(x)}`,
      })),
    })),
    guides: limits,
    isWide: true,
  };
  return [lag, distribution].filter(({ series }) => series.some(({ points }) => points.length > 2));
}
