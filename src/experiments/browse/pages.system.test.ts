import { existsSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { openBrowser, openPage } from '../../dev/testing/browser.ts';
import { auditPage } from '../../dev/testing/page-audit.ts';
import { isTestDependencyAvailable } from '../../dev/testing/present.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { serveRuns } from './server.ts';
import { writeSite } from './site.ts';
import { writeSampleResults } from './testing/sample-results.ts';

describe.runIf(await isTestDependencyAvailable('chromium'))('the pages of results', () => {
  let project: ScratchProject;
  let browser: Browser;
  const at = (name: string): string => path.join(project.root, name);
  const urlOf = (name: string): string => pathToFileURL(at(name)).href;

  beforeAll(async () => {
    project = new ScratchProject();
    await writeSampleResults(at('results'));
    await writeSite(at('results'), at('site'));
    browser = await openBrowser();
  });

  afterAll(async () => {
    project[Symbol.dispose]();
    await browser.close();
  });

  test.for([
    ['nightly', 'results/nights/20261221T020000Z-nightly/index.html'],
    ['hunt', 'results/hunts/20261221T090000Z-1/hunt.html'],
    ['stale', 'site/runs/stale-reads/20261221T040000Z-4/stale.html'],
    ['site', 'site/index.html'],
  ] as const)('the %s page passes the audit', async ([name, file]) => {
    expect(await auditPage(browser, urlOf(file), name)).toEqual([]);
  });

  test('the links that the script of a run page creates resolve in a site', async () => {
    const url = urlOf('site/runs/nightly/20261221T020000Z-7/report.html');
    await using opened = await openPage(browser, url);
    const links = await opened.page.evaluate<string[]>(
      `[...document.querySelectorAll('a[href]:not([href^="#"])')].map((link) => link.href)`,
    );
    expect(links).not.toEqual([]);
    expect(links.filter((link) => !existsSync(new URL(link)))).toEqual([]);
  });

  test('the index of gong serve passes the audit, marks a regression and submits its filter', async () => {
    await using server = await serveRuns(at('results'), 0);
    expect(await auditPage(browser, server.url, 'serve')).toEqual([]);
    await using opened = await openPage(browser, server.url);
    const { page } = opened;
    expect(await page.locator('img').count()).toBe(0);
    expect(await page.locator('#trends svg .bad').allTextContents()).toEqual([
      expect.stringContaining('regression −30 %'),
    ]);
    await page.getByLabel('verdict', { exact: true }).selectOption('invalid');
    await page.getByRole('button', { name: 'Filter' }).click();
    await page.waitForURL(/verdict=invalid/);
    expect(await page.locator('#runs tbody tr').count()).toBe(1);
    expect(opened.problems).toEqual([]);
  });
});
