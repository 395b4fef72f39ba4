import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import axe from 'axe-core';
import type { Browser, Page } from 'playwright-core';
import { openPage, waitForCharts } from './browser.ts';

/** If this variable names a directory, every audit saves its screenshots there. */
const SCREENSHOTS_ENV_VAR = 'GONG_SCREENSHOTS';

const FIND_LAYOUT_PROBLEMS = `(() => {
  const all = (selector, root = document) => [...root.querySelectorAll(selector)];
  const { clientWidth, scrollWidth } = document.documentElement;
  const isClipped = (part, right = clientWidth) => {
    const box = part.getBoundingClientRect();
    return box.left < -1 || box.right > right + 1;
  };
  const problems = scrollWidth > clientWidth ? ['the page scrolls horizontally'] : [];
  for (const link of all('nav a'))
    if (isClipped(link)) problems.push('clipped navigation: ' + link.textContent);
  for (const chart of all('figure.chart').filter((each) => each.checkVisibility())) {
    const title = chart.querySelector('h3').textContent;
    for (const axis of ['x', 'y']) {
      if (!chart.querySelector('.axis-label.' + axis)?.textContent || !chart.querySelector('.tick.' + axis))
        problems.push(title + ' has no labelled ' + axis + ' axis');
    }
    for (const text of all('svg text', chart))
      if (isClipped(text, chart.getBoundingClientRect().right)) problems.push(title + ' clips ' + text.textContent);
  }
  for (const plot of all('.uplot'))
    if (!/: .+ against .+/.test(plot.ariaLabel)) problems.push(plot.ariaLabel + ' has no labelled axes');
  return problems;
})()`;

const FIND_ACCESSIBILITY_PROBLEMS = `axe.run({ resultTypes: ['violations'] }).then(({ violations }) =>
  violations
    .filter(({ impact }) => impact === 'serious' || impact === 'critical')
    .map(({ id, nodes }) => 'axe ' + id + ': ' + nodes[0].html.slice(0, 200)))`;

/**
 * Opens a page at 400 and 1400 pixels in both themes, and returns its problems: console messages,
 * requests, broken links, clipped navigation, charts without labelled axes, and the serious
 * violations that axe-core reports.
 *
 * @param name - the prefix of the screenshot files
 */
export async function auditPage(browser: Browser, url: string, name: string): Promise<string[]> {
  await using opened = await openPage(browser, url);
  const { page } = opened;
  const problems = await findBrokenLinks(page);
  await page.evaluate(axe.source);
  for (const width of [400, 1400]) {
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.setViewportSize({ width, height: 900 });
      await page.emulateMedia({ colorScheme });
      await waitForCharts(page);
      const found = [
        ...(await page.evaluate<string[]>(FIND_LAYOUT_PROBLEMS)),
        ...(await page.evaluate<string[]>(FIND_ACCESSIBILITY_PROBLEMS)),
      ];
      problems.push(...found.map((problem) => `${width} px, ${colorScheme}: ${problem}`));
      const directory = process.env[SCREENSHOTS_ENV_VAR];
      if (directory === undefined) continue;
      const path = join(directory, `${name}-${width}-${colorScheme}.png`);
      await page.screenshot({ path, fullPage: true });
    }
  }
  return [...problems, ...opened.problems];
}

async function findBrokenLinks(page: Page): Promise<string[]> {
  const { links, ids } = await page.evaluate<Record<'links' | 'ids', string[]>>(`({
    links: [...document.querySelectorAll('a[href]')].map((link) => link.getAttribute('href')),
    ids: [...document.querySelectorAll('[id], [data-line]')].map((part) => part.id || 'line-' + part.dataset.line),
  })`);
  const broken: string[] = [];
  for (const link of new Set(links)) {
    const target = new URL(link, page.url());
    const isLocal = target.origin === new URL(page.url()).origin;
    const resolves = link.startsWith('#')
      ? ids.includes(link.slice(1))
      : target.protocol === 'file:'
        ? existsSync(fileURLToPath(target))
        : isLocal && (await fetch(target, { method: 'HEAD' })).ok;
    if (!resolves) broken.push(`broken link: ${link}`);
  }
  return broken;
}
