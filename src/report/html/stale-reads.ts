import type { StaleReadPoints, StaleReadsSectionData } from '../browser/data.ts';
import type { ReportedStaleRead, StalenessReport } from '../../analysis/staleness/report.ts';
import { formatStalenessReport, deviatesFromSingleCopy } from '../text/stale-reads.ts';
import { hasSeveralPoints } from './result-page.ts';
import { buildStaleProbabilityChart } from './stale-probability.ts';
import { truncateAndSanitize } from './texts.ts';

/** The maximum number of drawn points. More would only hide each other. */
export const PLOTTED_READS_MAX = 5_000;

export function buildStaleReadsSection(report: StalenessReport): StaleReadsSectionData {
  // The diagnoses count the violations. A second count by another method would contradict theirs.
  const { headline, header, rows, properties, worst } = formatStalenessReport(report, {
    isCounted: false,
  });
  const isAny = deviatesFromSingleCopy(report);
  const chart = buildStaleProbabilityChart(report);
  const series = chart.series.filter(({ points }) => points.length > 0);
  const table = { title: 'Stale reads by node', header, rows };
  return {
    headline: truncateAndSanitize(headline, 1_000),
    table: isAny && rows.length > 0 ? table : null,
    properties: isAny ? properties.map((line) => truncateAndSanitize(line, 1_000)) : [],
    chart: isAny && hasSeveralPoints(chart) ? { ...chart, series } : null,
    worst: worst.map((line) => truncateAndSanitize(line, 1_000)),
  };
}

/** Builds the points of the staleness chart; null without stale reads or timestamps. */
export function buildStalePoints(
  stale: readonly Pick<ReportedStaleRead, 'atNs' | 'lateNs' | 'node' | 'line'>[],
  total: number = stale.length,
): StaleReadPoints | null {
  const timed = stale.flatMap(({ atNs, lateNs, node, line }) =>
    atNs === null || lateNs === null ? [] : [{ atNs, lateNs, node: node ?? '?', line }],
  );
  if (timed.length === 0) return null;
  const drawn = timed.toSorted((a, b) => b.lateNs - a.lateNs).slice(0, PLOTTED_READS_MAX);
  const nodes = [...new Set(drawn.map(({ node }) => node))].toSorted((a, b) =>
    a.localeCompare(b, 'en', { numeric: true }),
  );
  return {
    timeUs: drawn.map(({ atNs }) => Math.round(atNs / 1e3)),
    lateUs: drawn.map(({ lateNs }) => Math.round(lateNs / 1e3)),
    node: drawn.map(({ node }) => nodes.indexOf(node)),
    line: drawn.map(({ line }) => line),
    nodes: nodes.map((node) => truncateAndSanitize(node, 40)),
    leftOut: total - drawn.length,
  };
}
