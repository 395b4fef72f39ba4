import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readCharts, readTable } from '../../dev/testing/page-content.ts';
import { runPaths } from '../../results/paths.ts';
import type { BenchJson } from './document.ts';
import { makeCountsWithErrors, makeMeasurement } from './load/testing/figures.ts';
import { renderBenchPage, renderStoredBenchPage } from './page.ts';
import { sampleBench } from './testing/sample-bench.ts';
import { describeBenchResults } from './text.ts';

const MARKUP = '"><img src=x>';
const bench = sampleBench(['write', 'read']);
const render = (json: BenchJson): Promise<string> => renderBenchPage(json, runPaths('absent'));

test('the table of the bench page equals that of the terminal, and its charts equal the JSON', async () => {
  const page = await render(bench);
  const terminal = describeBenchResults(bench).split('\n').slice(0, 5);
  expect(readTable(page, 'Summary')).toEqual(terminal.map((line) => line.split(/ {2,}/)));
  const charts = readCharts(page);
  const pointsOf = (title: string) => charts.get(title)?.series.flatMap(({ points }) => points);
  expect(pointsOf('Throughput against connections')).toMatchObject(
    (bench.summary ?? []).map(({ connections, perSecond }) => ({
      x: connections,
      y: perSecond?.value,
      yInterval: [perSecond?.low, perSecond?.high],
    })),
  );
  expect(pointsOf('p99 latency against throughput')).toMatchObject(
    (bench.summary ?? []).map(({ perSecond, p99Ns }) => ({ x: perSecond?.value, y: p99Ns?.value })),
  );
  expect(charts.get('Throughput over time: write')?.series[0]?.points).toEqual([
    { x: 0.25, y: 103 },
    { x: 0.75, y: 103 },
  ]);
  // The spectrum pools the three repetitions.
  expect(charts.get('Percentile spectrum: write')?.series[0]?.points.at(-1)).toEqual({
    x: 3,
    y: 4e5,
  });
});

test('the latency chart orders a knee search by rate, and marks the knee and its bound', async () => {
  const figures = [100, 200, 141].map((rate) =>
    makeMeasurement({ askedPerSecond: rate, perSecond: rate }, rate * 1e4),
  );
  const found = { keptPerSecond: 141, brokenPerSecond: 200, brokenBy: ['latency'] } as const;
  const knees = [{ operation: 'write', connections: 16, bound: 'p95 < 1.5ms', ...found }];
  const chart = readCharts(await render({ ...bench, figures, knees })).get(
    'p95 latency against throughput',
  );
  expect(chart?.series[0]?.points.map(({ x, label }) => label ?? x)).toEqual([
    100,
    'knee: 141/s',
    200,
  ]);
  expect(chart?.guides).toMatchObject([{ from: 1.5e6 }]);
});

test('a chart of many loads has eight lines, including the first and the last load', async () => {
  const counts = Array.from({ length: 20 }, (_, i) => i + 1);
  const series =
    readCharts(await render(sampleBench(['write'], counts))).get('Percentile spectrum: write')
      ?.series ?? [];
  expect([series.length, series[0]?.name, series.at(-1)?.name]).toEqual([
    8,
    '1 connection',
    '20 connections',
  ]);
});

test('the bench page shows markup in names and errors as text', async () => {
  const figures = [
    makeMeasurement({ operation: MARKUP, ...makeCountsWithErrors(3, { kind: MARKUP }) }),
  ];
  const page = await render({
    ...bench,
    figures,
    commit: MARKUP,
    gateFailures: [{ gate: 'gate', sentence: MARKUP }],
  });
  expect(page).toContain('3 failed: &quot;&gt;&lt;img');
  expect(page).not.toContain('<img src=x');
});

test('a violation replaces the throughput in the headline, and report.html is linked if it exists', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'gong-page-'));
  const paths = runPaths(directory.path);
  const violated: BenchJson = { ...bench, exit: 1, verdict: { valid: false, completed: 5 } };
  expect(await renderBenchPage(violated, paths)).not.toContain('href="report.html"');
  writeFileSync(paths.report, '');
  expect(await renderBenchPage(violated, paths)).toMatch(/<h1>.*No result: [^]*href="report.html"/);
});

test('a broken threshold is the headline, and a line in the charts of its operation', async () => {
  const result = { value: 2e6, unit: 'ns', shown: 'p99(write) 2 ms' } as const;
  const thresholds = [
    { ...result, text: 'rate > 50/s', limit: 50, kept: true },
    { ...result, text: 'p99(write) < 1ms', limit: 1e6, kept: false },
  ];
  const page = await render({ ...bench, exit: 3, thresholds });
  expect(page).toMatch(
    /class="bad">\n<h1>.*Threshold p99\(write\) &lt; 1ms broken: p99\(write\) 2 ms/,
  );
  const lines = [...readCharts(page)].flatMap(([title, { guides = [] }]) =>
    guides.map(({ from }) => [title, from]),
  );
  expect(lines).toEqual([
    ['Throughput against connections', 50],
    ['p99 latency against throughput', 1e6],
    ['Percentile spectrum: write', 1e6],
    ['Throughput over time: write', 50],
    ['p99 latency over time: write', 1e6],
    ['Throughput over time: read', 50],
  ]);
  expect(await render({ ...bench, exit: 6 })).toMatch(/<h1>.*Benchmark: node crashed</);
});

test('the headline prefers a load whose read mode the canary clients tested', async () => {
  const page = await render(sampleBench(['read', 'read:stale']));
  expect(page).toMatch(/<h1>.*\(read, connections 16\)/);
  expect(page).toContain('did not test the read mode of read:stale');
});

test('a benchmark of one connection count has no lines of a single point', async () => {
  const titles = [...readCharts(await render(sampleBench(['write', 'read'], [16]))).keys()];
  expect(titles.filter((title) => !/^Percentile|over time/.test(title))).toEqual([]);
  expect(titles).toHaveLength(6);
});

test('a released benchmark gets all charts except the time series', async () => {
  const page = await renderStoredBenchPage(join(import.meta.dirname, 'testdata/released'));
  expect(readTable(page, 'Summary')[2]).toEqual([
    'write, connections 8',
    '1121',
    '6.15',
    '20.86',
    '0 %',
    'waiting',
  ]);
  expect([...readCharts(page).keys()]).toEqual([
    'Throughput against connections',
    'p99 latency against throughput',
    'p50 latency against throughput',
    'Percentile spectrum: write',
    'CPU: write',
  ]);
});

test.for([
  ['missing', undefined],
  ['truncated', '{"schema":'],
  ['damaged', JSON.stringify({ ...bench, figures: [makeMeasurement({ histogram: 'x' })] })],
])('a %s bench.json is a usage error', async ([, text]) => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'gong-page-'));
  if (text !== undefined) writeFileSync(runPaths(directory.path).benchJson, text);
  await expect(renderStoredBenchPage(directory.path)).rejects.toMatchObject({ code: 'GONG-E319' });
});
