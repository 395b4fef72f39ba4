import {
  type ChartData,
  OPERATION_OUTCOMES,
  type PageData,
  type SideBySideData,
  type SideBySideRun,
  type Table,
} from '../browser/data.ts';
import { formatDuration } from '../../lib/duration.ts';
import { LatencyHistogram } from '../../analysis/statistics/latency.ts';
import type { LoadedRunDirectory } from '../record.ts';
import { cachedRunStaleness } from '../run-staleness.ts';
import { formatStaleShare } from '../text/stale-reads.ts';
import { cachedPageBundle } from './bundle.ts';
import { renderScriptedPage } from './shell.ts';
import { buildPageData } from './page-data.ts';
import { truncateAndSanitize } from './texts.ts';

export interface NamedRun {
  readonly name: string;
  readonly href: string;
  readonly record: LoadedRunDirectory;
}

export async function sideBySidePage(runs: readonly NamedRun[]): Promise<string> {
  const pages: PageData[] = [];
  // The runs are read in sequence to limit memory use.
  for (const { record } of runs) pages.push((await buildPageData(record, {})).data);
  const figures = await Promise.all(runs.map(({ record }) => formatComparedStatistics(record)));
  const names = runs.map(({ name }) => truncateAndSanitize(name, 80));
  const functions = [...new Set(pages.flatMap(({ charts }) => charts?.functions ?? []))];
  const data: SideBySideData = {
    title: `${names.join(' and ')}: Gong`,
    runs: pages.map((page, i): SideBySideRun => {
      const { headline, tone, warning, facts, charts } = page;
      const [name = '', href = ''] = [names[i], runs[i]?.href];
      const drawn = charts && unifyFunctionIndexes(functions, shiftToFirstOperation(charts));
      return {
        name,
        href,
        headline,
        tone,
        ...(warning !== undefined && { warning }),
        facts,
        charts: drawn,
      };
    }),
    figures: buildComparisonTable('Statistics', names, figures),
    settings: diffSettings(names, pages),
  };
  return renderScriptedPage(data, await cachedPageBundle());
}

/** Builds a table with one row for each name that occurs in any column. */
function buildComparisonTable(
  title: string,
  names: readonly string[],
  columns: readonly ReadonlyMap<string, string>[],
): Table {
  const rows = new Set(columns.flatMap((column) => [...column.keys()]));
  return {
    title,
    header: ['', ...names],
    rows: [...rows].map((row) => [row, ...columns.map((column) => column.get(row) ?? '–')]),
  };
}

function diffSettings(names: readonly string[], pages: readonly PageData[]): Table {
  const columns = pages.map(
    ({ settings }) => new Map(settings.map(({ name, value }) => [name, value])),
  );
  const table = buildComparisonTable('Settings that differ', names, columns);
  return { ...table, rows: table.rows.filter(([, ...values]) => new Set(values).size > 1) };
}

async function formatComparedStatistics(
  record: LoadedRunDirectory,
): Promise<ReadonlyMap<string, string>> {
  const figures = new Map<string, string>();
  const { statistics } = record;
  if (statistics !== undefined) {
    const { operations, okPerSecond, unavailability, rows } = statistics;
    const latency = new LatencyHistogram();
    for (const { outcome, histogram } of rows) {
      if (outcome === 'ok') latency.merge(LatencyHistogram.decode(histogram));
    }
    const { p50Ns, p99Ns, maxNs } = latency.summary();
    figures.set('ok per second', okPerSecond.toFixed(0));
    figures.set('ok', String(operations.ok));
    figures.set('failed', String(operations.fail));
    figures.set('outcome unknown', String(operations.info));
    figures.set('latency p50', formatDuration(p50Ns));
    figures.set('latency p99', formatDuration(p99Ns));
    figures.set('latency max', formatDuration(maxNs));
    figures.set('longest unavailability', formatDuration(unavailability.durationNs));
  }
  const [all] = (await cachedRunStaleness(record)).staleness?.rows ?? [];
  if (all !== undefined && all.reads > 0) figures.set('stale reads', formatStaleShare(all));
  return figures;
}

/** Shifts all times to start at the first operation, rounded to a throughput interval. */
function shiftToFirstOperation(charts: ChartData): ChartData {
  const { throughput, density, points, quantiles, staleReads } = charts;
  const byNs = throughput.first * throughput.widthNs;
  const earlier = <T extends { readonly startNs: number; readonly endNs: number }>(part: T): T => ({
    ...part,
    startNs: part.startNs - byNs,
    endNs: part.endNs - byNs,
  });
  const earlierUs = (times: readonly number[]): readonly number[] =>
    times.map((us) => us - byNs / 1e3);
  return {
    ...earlier(charts),
    startNs: 0,
    faults: charts.faults.map((fault) => ({
      ...fault,
      startNs: fault.startNs - byNs,
      healNs: fault.healNs - byNs,
    })),
    points: points && { ...points, timeUs: earlierUs(points.timeUs) },
    // Each throughput interval is a whole number of density intervals.
    density: density && {
      ...density,
      time: density.time.map((time) => time - byNs / density.widthNs),
    },
    throughput: { ...throughput, first: 0 },
    quantiles: quantiles && { ...quantiles, timeNs: quantiles.timeNs.map((ns) => ns - byNs) },
    staleReads: staleReads && { ...staleReads, timeUs: earlierUs(staleReads.timeUs) },
    lanes: charts.lanes.map((lane) => ({
      ...lane,
      intervals: lane.intervals.map(earlier),
      restartsNs: lane.restartsNs.map((ns) => ns - byNs),
    })),
    unavailable: charts.unavailable.map(earlier),
  };
}

/** Renumbers the functions, so that each function has the same marker in all runs. */
function unifyFunctionIndexes(functions: readonly string[], charts: ChartData): ChartData {
  const renumbered = (kinds: readonly number[]): readonly number[] =>
    kinds.map((kind) => {
      const outcome = kind % OPERATION_OUTCOMES.length;
      const f = charts.functions[(kind - outcome) / OPERATION_OUTCOMES.length] ?? '';
      return functions.indexOf(f) * OPERATION_OUTCOMES.length + outcome;
    });
  const { points, density } = charts;
  return {
    ...charts,
    functions,
    points: points && { ...points, kind: renumbered(points.kind) },
    density: density && { ...density, kind: renumbered(density.kind) },
  };
}
