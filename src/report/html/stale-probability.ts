import type { StalenessReport } from '../../analysis/staleness/report.ts';
import type { TimeSinceWriteBin } from '../../analysis/staleness/time-since-write.ts';
import { wilsonInterval } from '../../analysis/statistics/proportion.ts';
import { formatPercent, plural } from '../../lib/text.ts';
import type { Chart, ChartPoint } from '../browser/chart-data.ts';
import { formatDurationTick } from '../browser/scale.ts';
import { truncateAndSanitize } from './texts.ts';

/** A bin with fewer reads has so wide an interval that its dot would only mislead. */
const PLOTTED_READS_MIN = 10;

/**
 * Charts the probability of a stale read against the time since the write, with one series for each
 * node. The series have no points if the history has no timestamps or too few reads.
 */
export function buildStaleProbabilityChart({
  timeSinceWrite,
}: Pick<StalenessReport, 'timeSinceWrite'>): Chart {
  const nodes = timeSinceWrite.filter(({ node }) => node !== null);
  const curves = nodes.length > 0 ? nodes : timeSinceWrite;
  return chartStaleCurves(
    'Probability of a stale read, by node',
    curves.map(({ node, bins }) => ({ name: node ?? 'all nodes', bins })),
  );
}

export function chartStaleCurves(
  title: string,
  curves: readonly { readonly name: string; readonly bins: readonly TimeSinceWriteBin[] }[],
): Chart {
  return {
    title,
    note: `The share of stale reads among the reads that began this long after the newest write of their key was acknowledged or first read. Bars are 95 % confidence intervals. Bins with fewer than ${PLOTTED_READS_MIN} reads are not drawn.`,
    x: { label: 'time since the write', unit: 'nanoseconds', isLogarithmic: true },
    y: { label: 'stale reads', unit: 'fraction', includes: [0] },
    series: curves.map((curve, i) => {
      const name = truncateAndSanitize(curve.name, 40);
      // The series are spread over the middle of each bin, so that their bars do not coincide.
      const position = 0.3 + (0.4 * (i + 0.5)) / curves.length;
      const drawn = curve.bins.filter(({ reads }) => reads >= PLOTTED_READS_MIN);
      // Bars on a curve without any stale read would look like a measured probability.
      const hasBars = curve.bins.some(({ stale }) => stale > 0);
      const points = drawn.map((bin) => toChartPoint(name, bin, { position, hasBars }));
      return { name, marks: 'line-and-dots', points };
    }),
    isWide: true,
  };
}

/** @param options.position - the place of the dot in its bin on the logarithmic axis, from 0 to 1 */
function toChartPoint(
  name: string,
  bin: TimeSinceWriteBin,
  { position, hasBars }: { readonly position: number; readonly hasBars: boolean },
): ChartPoint {
  const { fromNs, toNs, reads, stale } = bin;
  const { low, high } = wilsonInterval({ count: stale, of: reads });
  const interval = `${formatPercent(low, 1)} to ${formatPercent(high, 1)}`;
  return {
    x: Math.round((fromNs || toNs / 2) ** (1 - position) * toNs ** position),
    y: stale / reads,
    ...(hasBars && { yInterval: [low, high] }),
    description: `${name}, ${formatBinRange(bin)}: ${stale} of ${plural(reads, 'read')} stale (${interval})`,
  };
}

export function formatBinRange({ fromNs, toNs }: TimeSinceWriteBin): string {
  return `${fromNs === 0 ? '0' : formatDurationTick(fromNs)} to ${formatDurationTick(toNs)}`;
}
