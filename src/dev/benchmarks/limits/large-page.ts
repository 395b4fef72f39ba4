import { statSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { addNodeLogs, createLargeRun } from '../../../report/testing/large-run.ts';
import { openBrowser, openPage } from '../../testing/browser.ts';
import { gong } from '../../acceptance/gong.ts';
import { must, type Scenario } from '../../acceptance/scenario.ts';

export const largePage: Scenario = {
  name: 'large-page',
  promise:
    'the page of a run with a million operations and 100 MB of node logs is under 5 MB, and opens in 2 s',
  async run({ id, log }) {
    using run = await createLargeRun(1_000_000);
    addNodeLogs(run.paths, 100e6);
    const { seconds } = await gong(['report', run.paths.root], { id, exit: 0 });
    const { size } = statSync(run.paths.report);
    await using browser = await openBrowser();
    const beganMs = performance.now();
    await using opened = await openPage(browser, pathToFileURL(run.paths.report).href);
    const openMs = performance.now() - beganMs;
    log(
      `${(size / 1e6).toFixed(2)} MB, opened in ${openMs.toFixed(0)} ms; gong report took ${seconds.toFixed(0)} s`,
    );
    must(opened.problems.length === 0, opened.problems.join('\n'));
    must(
      /^1\d{3} log lines .*sample/m.test(await opened.page.locator('#time').innerText()),
      'the page has a sample of the logs',
    );
    must(size < 5e6 && openMs < 2_000, 'the page is too large or too slow');
  },
};
