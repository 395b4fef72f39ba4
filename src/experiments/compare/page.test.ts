import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readCharts, readTable } from '../../dev/testing/page-content.ts';
import { decideComparisonOutcome } from './compare.ts';
import { buildComparisonDocument } from './document.ts';
import { renderComparisonPage, renderStoredComparisonPage } from './page.ts';
import { sampleComparison } from './testing/sample-comparison.ts';
import { formatComparisonText } from './text.ts';

const MARKUP = '"><img src=x>';
const WRITTEN_AT = 'results/compare/sample';
const result = sampleComparison({
  times: 0.8,
  pairs: 20,
  names: ['old', MARKUP],
  change: ({ values, variant, pair }) => ({
    values: { ...values, p99: 70e6, elections: 0 },
    directory: `${WRITTEN_AT}/${variant}/#${pair}`,
  }),
});
const outcome = decideComparisonOutcome(result, []);
const document = buildComparisonDocument(result, { directory: WRITTEN_AT, outcome });

test('the comparison page has the numbers of the JSON and the terminal, and no count that is always 0', async () => {
  const page = await renderComparisonPage(document, 'absent');
  const terminal = formatComparisonText(result, outcome).split('\n').slice(2, 8);
  expect(readTable(page, 'Estimates and differences').map((row) => row.filter(Boolean))).toEqual(
    terminal.map((line) => line.trim().split(/ {2,}/)),
  );
  const [difference, distribution, , ...rest] = readCharts(page).values();
  const { ratio, low, high, estimates } = document.primary;
  const [x, ...xInterval] = [ratio, low, high].map((one) => Number(one) - 1);
  expect(difference?.series[0]?.points).toMatchObject([{ x, xInterval, tone: 'good' }, { x: 0 }]);
  expect(difference?.guides).toContainEqual({ axis: 'x', from: -0.05, to: 0.05 });
  expect(distribution?.series.map(({ points }) => points.map((point) => point.x))).toEqual([
    document.runs.map(({ values }) => values['p50']),
    estimates,
  ]);
  expect(rest).toEqual([]);
  expect(page).not.toContain('<img src=x');
});

test('a comparison that has moved links to the pages or directories of the runs that still exist', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'gong-page-'));
  for (const file of ['0/#1/manifest.json', '0/#2/manifest.json', '0/#2/report.html']) {
    mkdirSync(join(directory.path, file, '..'), { recursive: true });
    writeFileSync(join(directory.path, file), '');
  }
  writeFileSync(join(directory.path, 'comparison.json'), JSON.stringify(document));
  const page = await renderStoredComparisonPage(directory.path);
  expect(page.match(/(?<=<a href=")[^#"]+/g)).toEqual(['0/%231/', '0/%232/report.html']);
  expect(page).toBe(await renderComparisonPage(document, directory.path));
});

test.for([
  ['missing', undefined],
  ['truncated', '{"schema":'],
  ['damaged', JSON.stringify({ ...document, runs: [null] })],
])('a %s comparison.json is a usage error', async ([, text]) => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'gong-page-'));
  if (text !== undefined) writeFileSync(join(directory.path, 'comparison.json'), text);
  await expect(renderStoredComparisonPage(directory.path)).rejects.toMatchObject({
    code: 'GONG-E354',
  });
});

test.for([
  [2, 'Cannot tell'],
  [1, 'Comparison: violation'],
  [6, 'Comparison: node crashed'],
] as const)(
  'with exit code %i, an undecided comparison has the headline "%s"',
  async ([exit, headline]) => {
    const undecided = sampleComparison({ times: 0.8, pairs: 2 });
    const own = buildComparisonDocument(undecided, {
      directory: null,
      outcome: { ...outcome, exit },
    });
    expect(await renderComparisonPage(own, 'absent')).toMatch(
      new RegExp(`<h1>.*</span>${headline}`),
    );
  },
);

test('an older comparison without a headline and directions has the same page', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'gong-page-'));
  const older = JSON.stringify(document, (key, value: unknown) =>
    ['headline', 'isLowerBetter'].includes(key) ? undefined : value,
  );
  writeFileSync(join(directory.path, 'comparison.json'), older);
  expect(await renderStoredComparisonPage(directory.path)).toBe(
    await renderComparisonPage(document, directory.path),
  );
});
