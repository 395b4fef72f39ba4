import { INTERVAL_SAMPLES_MIN } from '../../analysis/statistics/center.ts';
import { formatDuration } from '../../lib/duration.ts';
import { plural } from '../../lib/text.ts';
import type { Chart, ChartPoint } from '../../report/browser/chart-data.ts';
import { escapedHtml } from '../../report/html/html.ts';
import { formatUtcMinute } from '../../report/html/result-grid.ts';
import {
  renderCharts,
  renderFindingBox,
  renderLink,
  renderList,
} from '../../report/html/result-page.ts';
import type { Markup } from '../../report/result-page.ts';
import { shortenCommit } from './result-kinds.ts';
import type { Trend, TrendCommit, TrendPoint, TrendSeries } from './trends.ts';

const SHOWN_COMMITS_MAX = 30;
const ALWAYS_NAMED_SETTINGS = ['target', 'nodes', 'machine', 'plantedBug'];
const NAMED_SETTINGS_MAX = 10;

/** Returns the URL of the page of the benchmark in a directory. */
type BenchmarkLinker = (directory: string) => string;

/** Renders the regressions and one chart for each measurement, setup by setup. */
export function renderTrends(trends: readonly Trend[], linkTo: BenchmarkLinker): readonly Markup[] {
  if (trends.length === 0) return [];
  return [
    escapedHtml`<p class="fact">Each trend covers one target, machine and set of settings. Bars are 95 % confidence intervals. A regression is marked only between commits that have an interval, which takes ${INTERVAL_SAMPLES_MIN} repetitions (gong bench --repeat), and the same version of the load.</p>`,
    ...trends.flatMap((trend) => {
      const first = Math.max(0, trend.commits.length - SHOWN_COMMITS_MAX);
      const series = trend.series.map((one) => ({
        ...one,
        points: one.points.filter(({ at }) => at >= first),
      }));
      const shown = { ...trend, series };
      return [
        escapedHtml`<h3>${nameSetup(trend, trends)}</h3>`,
        renderRegressions(shown, linkTo),
        renderCharts(series.map((one) => chartSeries(one, { ...shown, first }, linkTo))),
      ];
    }),
  ];
}

/** Names a setup, with the settings that distinguish it from the other setups of its target. */
function nameSetup({ setup }: Trend, all: readonly Trend[]): string {
  const peers = all.filter((other) => other.setup['target'] === setup['target']);
  const differing = Object.keys(setup).filter(
    (name) =>
      !ALWAYS_NAMED_SETTINGS.includes(name) &&
      peers.some((other) => other.setup[name] !== setup[name]),
  );
  const { target, nodes, machine, plantedBug } = setup;
  return [
    `${target} × ${nodes}${machine === undefined ? '' : ` on ${machine}`}`,
    ...(plantedBug === undefined ? [] : [`planted bug ${plantedBug}`]),
    ...differing.slice(0, NAMED_SETTINGS_MAX).map((name) => `${name}=${setup[name]}`),
  ].join('; ');
}

function nameCommit(one: TrendCommit | undefined): string {
  return one?.commit ? shortenCommit(one.commit) : formatUtcMinute(one?.startedAt ?? '').slice(5);
}

function renderRegressions({ commits, series }: Trend, linkTo: BenchmarkLinker): Markup {
  const link = (at: number): Markup =>
    renderLink(nameCommit(commits[at]), commits[at] && linkTo(commits[at].directory));
  const items = series
    .flatMap((one) => one.points.map((point) => ({ ...one, point })))
    .toSorted((a, b) => b.point.at - a.point.at)
    .flatMap(({ name, metric, point: { at, regression } }) => {
      if (regression === undefined) return [];
      const { since, ratio, low, high } = regression;
      const change = `${formatChange(ratio)} (${formatChange(low)} to ${formatChange(high)})`;
      return [
        escapedHtml`${link(at)}: ${metric} of ${name} changed by ${change} since ${link(since)}`,
      ];
    });
  if (items.length === 0) return undefined;
  return renderFindingBox('bad', plural(items.length, 'regression'), [renderList(items)]);
}

function formatChange(ratio: number): string {
  return `${ratio < 1 ? '−' : '+'}${Math.abs(100 * (ratio - 1)).toFixed(0)} %`;
}

/** @param trend.first - the index of the first commit on the axis */
function chartSeries(
  { name, metric, points }: TrendSeries,
  { commits, first }: Trend & { readonly first: number },
  linkTo: BenchmarkLinker,
): Chart {
  const isRate = metric === 'throughput';
  const format = (value: number): string =>
    isRate ? `${value.toFixed(0)} ok/s` : formatDuration(value);
  const toChartPoint = (point: TrendPoint, i: number): ChartPoint => {
    const { at, value, low, high, samples, regression, loadVersion } = point;
    const commit = commits[at];
    const hasInterval = low !== null && high !== null;
    const interval = hasInterval ? `${format(low)} to ${format(high)}` : 'no interval';
    const hasNewLoad = loadVersion !== (points[i - 1] ?? point).loadVersion;
    const label = regression
      ? `regression ${formatChange(regression.ratio)}`
      : hasNewLoad && `load version ${loadVersion}`;
    return {
      x: at - first,
      y: value,
      description: `${nameCommit(commit)}: ${format(value)} (${interval}; ${plural(samples.length, 'repetition')})${label ? `, ${label}` : ''}`,
      ...(commit && { href: linkTo(commit.directory) }),
      ...(hasInterval && { yInterval: [low, high] }),
      ...(label && { label }),
      ...(regression && { tone: 'bad' }),
    };
  };
  return {
    title: name,
    x: {
      label: 'commit, in order of measurement',
      categories: commits.slice(first).map(nameCommit),
    },
    y: isRate
      ? { label: 'throughput (ok/s)', includes: [0] }
      : { label: metric, unit: 'nanoseconds', includes: [0] },
    series: [{ name, marks: 'line-and-dots', points: points.map(toChartPoint) }],
  };
}
