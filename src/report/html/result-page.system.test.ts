import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, test } from 'vitest';
import { openBrowser, openPage } from '../../dev/testing/browser.ts';
import { auditPage } from '../../dev/testing/page-audit.ts';
import { isTestDependencyAvailable } from '../../dev/testing/present.ts';
import type { Chart } from '../browser/chart-data.ts';
import { renderCharts, renderLink, renderResultPage, renderTable } from './result-page.ts';

const MARKUP = '"></script><img src=x onerror="isHit=1">';

const chart: Chart = {
  title: MARKUP,
  x: { label: 'connections', isLogarithmic: true },
  y: { label: 'latency', unit: 'nanoseconds', includes: [0] },
  guides: [{ axis: 'y', from: 2e6, label: MARKUP }],
  series: [1, 2].map((factor) => ({
    name: `${MARKUP} ${factor}`,
    marks: 'line-and-dots',
    points: [0, 1, 8, 64].map((x) => ({ x, y: factor * x * 1e5, yInterval: [0, x * 3e5] })),
  })),
};

const table = renderTable({
  label: 'figures',
  columns: [{ title: 'name' }, { title: 'p99', isNumeric: true }],
  rows: [
    [MARKUP, { content: '2 s', sortValue: 2e9 }],
    ['missing', '-'],
    ['fast', { content: '9 ms', sortValue: 9e6 }],
  ],
  isSortable: true,
});

describe.runIf(await isTestDependencyAvailable('chromium'))('a result page in a browser', () => {
  test('markup stays text, a column sorts by value, and the audit finds a broken link and an unlabelled axis', async () => {
    using directory = mkdtempDisposableSync(join(tmpdir(), 'gong-page-'));
    const file = join(directory.path, 'page.html');
    const unlabelled = { ...chart, title: 'second', x: { label: '' } };
    const content = [table, renderCharts([chart, unlabelled]), renderLink('gone', 'gone.html')];
    const sections = [{ id: 'figures', title: 'Figures', content }];
    writeFileSync(file, await renderResultPage({ headline: MARKUP, tone: 'good', sections }));
    await using browser = await openBrowser();
    const url = pathToFileURL(file).href;
    const problems = await auditPage(browser, url, 'components');
    expect(new Set(problems.map((problem) => problem.replace(/^\d+ px, \w+: /, '')))).toEqual(
      new Set(['broken link: gone.html', 'second has no labelled x axis']),
    );
    await using opened = await openPage(browser, url);
    const { page } = opened;
    expect(await page.locator('img').count()).toBe(0);
    for (const order of [
      ['fast', MARKUP, 'missing'],
      [MARKUP, 'fast', 'missing'],
    ]) {
      await page.getByRole('button', { name: 'p99' }).click();
      expect(await page.locator('tbody th').allInnerTexts()).toEqual(order);
    }
  });
});
