import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { judgeRunIsolation } from '../../analysis/judge/isolation/judge.ts';
import { formatJsonLines, recordPlantedBugHistory } from '../../dev/testing/record-planted.ts';
import type { PageData } from '../browser/data.ts';
import { isTestDependencyAvailable } from '../../dev/testing/present.ts';
import { readRunRecord } from '../record.ts';
import { openBrowser, openPage, type BrowserPageHandle } from '../../dev/testing/browser.ts';
import { addNodeLogs, createLargeRun } from '../testing/large-run.ts';
import { type TemporaryRunDirectory, createSampleRunDirectory } from '../testing/sample-run.ts';
import { auditPage } from '../../dev/testing/page-audit.ts';
import { openRecordedRun } from '../../dev/testing/recorded-runs.ts';
import { nodeLogPath } from '../../results/paths.ts';
import { regenerateReports } from '../write.ts';
import { reportPage } from './index.ts';
import { sideBySidePage } from './side-by-side.ts';
import { propertyTestRuns } from '../../../checker/testing/runs.ts';

/** The timeout allows for a busy machine. */
const LONG_TIMEOUT = { timeout: 240_000 };

/** A run directory written by commit c8fea27. */
const FIRST_RELEASE = fileURLToPath(
  new URL(
    '../../dev/acceptance/testdata/released/c8fea27/results/run/20261221T020852Z-4242/',
    import.meta.url,
  ),
);

const MARKUP = '</script><script>globalThis.isHit=1</script><img src=x onerror="isHit=1"><!--';

async function write({ paths }: TemporaryRunDirectory): Promise<string> {
  const record = await readRunRecord(paths.root);
  await reportPage.write(paths.report, record, { opsCsvHistoryBytesMax: 0 });
  return paths.report;
}

describe.runIf(await isTestDependencyAvailable('chromium'))('report.html in a browser', () => {
  let browser: Browser;

  beforeAll(async () => {
    browser = await openBrowser();
  });
  afterAll(() => browser.close());

  async function shown(run: TemporaryRunDirectory): Promise<BrowserPageHandle> {
    return openPage(browser, pathToFileURL(await write(run)).href);
  }

  test('the page of a passed run shows the verdict, the charts and the settings', async () => {
    using run = await createSampleRunDirectory();
    await using opened = await shown(run);
    const { page, problems } = opened;
    expect(await page.title()).toBe('LINEARIZABLE: Gong');
    expect(await page.locator('h1').innerText()).toContain('LINEARIZABLE');
    expect(await page.locator('canvas').count()).toBeGreaterThanOrEqual(2);
    expect(await page.locator('#diagnosis, #violations').count()).toBe(0);
    expect(await page.locator('.faults a').innerText()).toContain(
      'partition:leader-minority on n1',
    );
    expect(await page.locator('#settings').innerText()).toContain('default values');
    expect(await page.locator('header .tiles dt').allInnerTexts()).toEqual(
      expect.arrayContaining(['throughput', 'p99 latency', 'faults', 'longest unavailability']),
    );
    expect(problems).toEqual([]);
  });

  test('a run with transactions draws its cycle, and shows markup in keys as text', async () => {
    using run = await createSampleRunDirectory();
    const events = await recordPlantedBugHistory({ store: 'txn-g2-item', workload: 'write-skew' });
    const { history: path, verdict } = run.paths;
    writeFileSync(
      path,
      formatJsonLines(events).replaceAll('"k', JSON.stringify(MARKUP).slice(0, -1)),
    );
    const judged = await judgeRunIsolation(
      { path, model: 'list-append', by: 'dependencies', isolation: 'serializable' },
      { budgetNs: Infinity, memoryBytesMax: 1024 ** 3 },
    );
    writeFileSync(verdict, JSON.stringify(judged));
    await using opened = await shown(run);
    const { page, problems } = opened;
    expect(await page.locator('h1').innerText()).toContain('ISOLATION BROKEN');
    expect(await page.locator('#isolation svg').count()).toBeGreaterThan(0);
    expect(await page.locator('#isolation').innerText()).toContain('<img src=x');
    expect(await page.locator('#isolation img, #isolation script').count()).toBe(0);
    expect(problems).toEqual([]);
  });

  test('the headline, the diagnosis and the timeline show the same operations, with roles and log lines', async () => {
    using run = await openRecordedRun('stale-leader-read');
    const time = new Date(Date.parse(run.manifest?.startedAt ?? '') + 4_500).toISOString();
    mkdirSync(run.paths.logsDir);
    writeFileSync(nodeLogPath(run.paths, 'n1'), `${time} became leader ${MARKUP}\n`);
    await using opened = await shown(run);
    const { page, problems } = opened;
    const texts = (selector: string): Promise<string[]> => page.locator(selector).allTextContents();
    expect(await texts('header .lead')).toEqual([
      expect.stringMatching(
        /^Stale read from a deposed leader: n3 still reported leader of term 1/,
      ),
    ]);
    const example =
      'read of k11 → 9 misses write of k11 17, which had been acknowledged 897 ms earlier';
    expect(await page.locator('#diagnosis').innerText()).not.toContain(example);
    expect(await page.locator('main > section').first().getAttribute('id')).toBe('violations');
    expect(await texts('#violations .sentence')).toEqual([example]);
    expect(await texts('g.proof > text:first-of-type, g.culprit > text:first-of-type')).toEqual([
      expect.stringMatching(/^(\d+ )?cas 8 → 9$/),
      expect.stringMatching(/^(\d+ )?write 17$/),
      '✕ read → 9',
    ]);
    expect(await texts('.role title')).toEqual(
      expect.arrayContaining([
        'n1: leader, term 2, from the probe at 4.449 s',
        expect.stringMatching(/^n3: leader, term 1/),
      ]),
    );
    // The processes 10 to 19 continue the ten clients after their timeouts.
    expect(
      (await texts('.lanes text')).filter((lane) => !/^((extra )?client \d|n\d)$/.test(lane)),
    ).toEqual([]);
    expect(await texts('.log-mark')).toEqual([`${time} became leader ${MARKUP}`]);
    await page.locator('#violations summary', { hasText: '1 log line' }).click();
    await expect
      .poll(() => texts('#violations .log p'), LONG_TIMEOUT)
      .toEqual([`4.500 s n1 ${time} became leader ${MARKUP}`]);
    expect(await page.locator('body').innerText()).not.toMatch(
      /\d+ (proven )?stale reads|\d+ of \d+ reads/,
    );
    expect(problems).toEqual([]);
  });

  test.each(['pass', 'redis-split-brain', 'txn-g2-item'])(
    'the page of the run %s passes the audit',
    async (name) => {
      using run = await openRecordedRun(name);
      await regenerateReports(run, {});
      expect(await auditPage(browser, pathToFileURL(run.paths.report).href, `run-${name}`)).toEqual(
        [],
      );
    },
  );

  test('the page charts stale reads over time and lists the stalest ones', async () => {
    using run = await createSampleRunDirectory({ isStale: true });
    await using opened = await shown(run);
    const { page, problems } = opened;
    expect(await page.locator('#time').innerText()).toContain('Staleness of reads');
    const staleText = await page.locator('#stale').innerText();
    expect(staleText).toContain('100.0 % of 1 read (--read-mode stale) were stale');
    expect(staleText).toMatch(
      /line 6: read of k1 by process 1 on n1 .* returned 1, overwritten by 2/,
    );
    expect(problems).toEqual([]);
  });

  test('a #line link selects its operation, and arrow keys move to the next', async () => {
    using run = await createSampleRunDirectory({ isStale: true });
    const url = pathToFileURL(await write(run)).href;
    await using opened = await openPage(browser, `${url}#line-4`);
    const { page } = opened;
    const details = page.locator('.details');
    await expect.poll(() => details.innerText(), LONG_TIMEOUT).toContain('line 4 of the history');
    await page.locator('g.chosen').focus();
    await page.keyboard.press('ArrowRight');
    await expect.poll(() => details.innerText(), LONG_TIMEOUT).toContain('line 6 of the history');
    expect(page.url()).toBe(`${url}#line-6`);
  });

  test('every control is reachable with the Tab key and has an accessible name', async () => {
    using run = await createSampleRunDirectory({ isStale: true });
    await using opened = await shown(run);
    const { page } = opened;
    // Controls in a closed details element are reachable only after it is opened.
    await page.evaluate(
      `for (const each of document.querySelectorAll('details')) each.open = true`,
    );
    const controls = page.locator('a[href], button, select, summary, [tabindex="0"]');
    const count = await controls.count();
    expect(count).toBeGreaterThan(20);
    const reached = new Set<string>();
    for (let i = 0; i < count; i++) {
      await page.keyboard.press('Tab');
      reached.add(
        await page.evaluate<string>(`(() => {
          const all = [...document.querySelectorAll('a[href], button, select, summary, [tabindex="0"]')];
          const at = document.activeElement;
          return all.indexOf(at) + (at.ariaLabel || at.textContent.trim() ? '' : ' has no name');
        })()`),
      );
    }
    expect([...reached].toSorted((a, b) => Number(a) - Number(b))).toEqual(
      Array.from({ length: count }, (_, i) => String(i)),
    );
  });

  test('keys and values with markup, scripts and a megabyte of text are escaped and truncated', async () => {
    const long = 'x'.repeat(2 ** 20);
    using run = await createSampleRunDirectory({
      isStale: true,
      key: MARKUP + long,
      written: (number) => `${number}${MARKUP}${long}`,
    });
    await using opened = await shown(run);
    const { page, problems } = opened;
    expect(await page.evaluate('globalThis.isHit')).toBeUndefined();
    expect(await page.locator('img').count()).toBe(0);
    expect(await page.locator('header .lead').innerText()).toContain(MARKUP.slice(0, 50));
    expect(problems).toEqual([]);
    expect(statSync(run.paths.report).size).toBeLessThan(2 ** 20);
  });

  test('the operations of a large run are drawn as a density, and its logs sampled, in a file under 5 MB', async () => {
    const operations = propertyTestRuns(1_000_000, 4);
    using run = await createLargeRun(operations);
    addNodeLogs(run.paths, 100 * operations);
    await using opened = await shown(run);
    const { page, problems } = opened;
    expect(await page.locator('header').innerText()).toContain(
      `${operations - Math.ceil(operations / 97)} ok`,
    );
    expect(await page.locator('#time').innerText()).toContain(
      'darker cells contain more operations',
    );
    expect(problems).toEqual([]);
    expect(statSync(run.paths.report).size).toBeLessThan(5e6);
  });

  test('two runs side by side share one time axis', async () => {
    using first = await createSampleRunDirectory();
    using second = await createSampleRunDirectory({ isStale: true });
    const records = await Promise.all(
      [first, second].map(({ paths }) => readRunRecord(paths.root)),
    );
    const runs = records.map((record, i) => ({ name: `run ${i}`, href: 'report.html', record }));
    writeFileSync(first.paths.report, await sideBySidePage(runs));
    await using opened = await openPage(browser, pathToFileURL(first.paths.report).href);
    const { page, problems } = opened;
    expect(await auditPage(browser, page.url(), 'side-by-side')).toEqual([]);
    expect(await page.locator('h1').allInnerTexts()).toEqual([
      expect.stringContaining('LINEARIZABLE'),
      expect.stringContaining('NOT LINEARIZABLE'),
    ]);
    expect(await page.locator('#figures').innerText()).toMatch(/stale reads\s+0 %\s+100\.0 %/);
    expect(await page.locator('#settings').innerText()).toContain('None.');
    expect(await page.locator('h3').allInnerTexts()).toEqual(
      expect.arrayContaining(['Latency, run 0', 'Latency, run 1', 'Throughput, run 1']),
    );
    const shown = (): Promise<unknown> =>
      page.evaluate(`[...document.querySelectorAll('.faults a')].map((each) => each.style.left)`);
    const before = await shown();
    await page.getByRole('button', { name: 'Zoom into the charts' }).click();
    // One control zooms both runs, so both fault labels move.
    await expect.poll(async () => (await shown()) as string[], LONG_TIMEOUT).not.toEqual(before);
    expect(new Set((await shown()) as string[]).size).toBe(1);
    expect(problems).toEqual([]);
  });

  test('the charts cover the whole of a 12-hour run', async () => {
    using run = await createLargeRun(100_000, 12 * 3600e9);
    await using opened = await shown(run);
    const { page, problems } = opened;
    const { charts } = await page.evaluate<PageData>(
      `JSON.parse(document.querySelector('#data').textContent)`,
    );
    expect(charts?.endNs).toBeGreaterThanOrEqual(12 * 3600e9);
    expect(charts?.quantiles?.timeNs.at(-1)).toBeGreaterThan(11.9 * 3600e9);
    expect(await page.locator('#time').innerText()).toContain(
      'darker cells contain more operations',
    );
    expect(problems).toEqual([]);
    expect(statSync(run.paths.report).size).toBeLessThan(2e6);
  });
});

test('the report page allows only its own script and loads no external resources', async () => {
  using run = await createSampleRunDirectory({ isStale: true, key: MARKUP });
  const text = readFileSync(await write(run), 'utf8');
  expect(text).toMatch(/Content-Security-Policy" content="default-src 'none'; script-src 'sha256-/);
  expect(text.match(/<script/g)).toHaveLength(2);
  expect(text).not.toMatch(/(src|href)=["']?https?:/);
});

test('a run directory of the first release produces a complete page', async () => {
  using scratch = await createSampleRunDirectory();
  const record = await readRunRecord(FIRST_RELEASE);
  await reportPage.write(scratch.paths.report, record, { opsCsvHistoryBytesMax: 0 });
  const text = readFileSync(scratch.paths.report, 'utf8');
  const data = JSON.parse(/id="data">(.*)<\/script>/.exec(text)?.[1] ?? '') as PageData;
  expect(data.diagnoses[0]?.title).toBe('Stale read from a follower');
  const keys = data.violations.filter(({ notes }) => notes.length > 0);
  expect(keys).toHaveLength(6);
  // The stored verdict has a legal order, but no states.
  expect(keys.flatMap(({ states }) => states)).toEqual([]);
  expect(keys.flatMap(({ operations }) => operations.map(({ place }) => place))).toContain(1);
  expect(
    keys.map(({ operations }) => operations.filter(({ isProof }) => isProof).length),
  ).toContain(2);
  // The stored verdict gives this write an unknown outcome, but the history records ok.
  expect(
    keys.flatMap(({ operations }) => operations.filter(({ isWeak }) => isWeak)),
  ).toContainEqual(expect.objectContaining({ text: 'write 6', outcome: 'ok' }));
  expect(data.charts?.lanes.map(({ node }) => node)).toEqual(['n1', 'n2', 'n3', 'n4', 'n5']);
  expect(data.charts?.faults.length).toBeGreaterThan(0);
  expect(data.charts?.quantiles?.p99Ns.some((ns) => ns !== null)).toBe(true);
});
