import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readCharts, readTable } from '../../dev/testing/page-content.ts';
import { formatSweepTable, renderStoredSweepPage, renderSweepPage } from './page.ts';
import type { FinishedSweep } from './stored-sweep.ts';
import { sampleSweep } from './testing/sample-sweep.ts';
import { findTradeOff } from './trade-off.ts';

const MARKUP = '"><img src=x>';
const sweep = sampleSweep({
  frugal: { values: { p50: 9e6, cpu: 1e6, elections: 0 } },
  fast: { values: { p50: 2e6, cpu: 8e6, elections: 0 } },
  [MARKUP]: { values: { p50: 9e6, cpu: 9e6, elections: 0 } },
  wrong: { values: { p50: 1e6, cpu: 1e5, elections: 0 }, kept: false, exit: 1 },
  broken: { kept: null, exit: 75 },
});
const listFront = ({ result }: FinishedSweep): string[] =>
  Array.from(findTradeOff(result).front, ({ name }) => name);

test('the front of the plot omits combinations that are dominated, violated or not measured', async () => {
  const chart = readCharts(await renderSweepPage(sweep, 'absent')).get(
    'cluster CPU time per operation against median latency',
  );
  expect(chart?.series).toMatchObject([
    {
      name: 'Pareto front',
      points: [
        { x: 2e6, y: 8e6, label: '#2' },
        { x: 9e6, y: 1e6, label: '#1' },
      ],
    },
    { name: 'dominated', points: [{ label: '#3' }] },
    { name: 'disqualified', points: [{ label: '#4 disqualified' }] },
  ]);
});

test('the front prefers a higher throughput', () => {
  const combinations = {
    slow: { values: { rate: 10, cpu: 5 } },
    fast: { values: { rate: 90, cpu: 5 } },
  };
  expect(listFront(sampleSweep(combinations, { metric: { name: 'rate', functions: [] } }))).toEqual(
    ['fast'],
  );
});

test('with leader faults, the front is the one of the terminal and the JSON', () => {
  const run = (elections: number, leaderless: number, p99: number) => ({
    values: { elections, leaderless, p99, unavailable: 1 },
  });
  const combinations = { calm: run(0, 9, 5), quick: run(4, 1, 5), beaten: run(4, 9, 6) };
  expect(listFront(sampleSweep(combinations, { hasFaults: true }))).toEqual(['calm', 'quick']);
});

test('the table of the sweep page has the figures of the terminal, and shows markup as text', async () => {
  const page = await renderSweepPage(sweep, 'absent');
  const table = readTable(page, 'Estimates of each combination');
  expect(table.map((row) => row.slice(4))).toEqual(
    formatSweepTable(sweep.result).map((line) => line.trim().split(/ {2,}/).slice(3)),
  );
  expect(table.slice(2).map((row) => row.slice(0, 2))).toEqual([
    ['#2 fast', 'Pareto front'],
    [`#3 ${MARKUP}`, ''],
    ['#4 wrong', '1 VIOLATED, disqualified'],
    ['#5 broken', '1 FAILED'],
  ]);
  expect(page).not.toContain('<img src=x');
});

test('a sweep without a valid result.json is a usage error', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'gong-page-'));
  await expect(renderStoredSweepPage(directory.path)).rejects.toMatchObject({ code: 'GONG-E363' });
  writeFileSync(join(directory.path, 'sweep.json'), JSON.stringify(sweep.definition));
  await expect(renderStoredSweepPage(directory.path)).rejects.toMatchObject({ code: 'GONG-E367' });
  writeFileSync(join(directory.path, 'result.json'), '{"schema":1,"exit":0}');
  await expect(renderStoredSweepPage(directory.path)).rejects.toMatchObject({ code: 'GONG-E367' });
});
