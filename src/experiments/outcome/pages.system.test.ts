import { cpSync, globSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, test } from 'vitest';
import { openBrowser } from '../../dev/testing/browser.ts';
import { auditPage } from '../../dev/testing/page-audit.ts';
import { isTestDependencyAvailable } from '../../dev/testing/present.ts';
import { runPaths } from '../../results/paths.ts';
import { renderBenchPage } from '../bench/page.ts';
import { sampleBench } from '../bench/testing/sample-bench.ts';
import { decideComparisonOutcome } from '../compare/compare.ts';
import { buildComparisonDocument } from '../compare/document.ts';
import { renderComparisonPage, renderStoredComparisonPage } from '../compare/page.ts';
import { sampleComparison } from '../compare/testing/sample-comparison.ts';
import { renderStoredSweepPage, renderSweepPage } from '../sweep/page.ts';
import { sampleSweep } from '../sweep/testing/sample-sweep.ts';

const MARKUP = '"></script><img src=x onerror="console.log(1)">';
const RELEASED = join(
  import.meta.dirname,
  '../../dev/acceptance/testdata/released/5246978/results',
);

function copyReleased(kind: string, directory: string): string {
  const [source = ''] = globSync(join(RELEASED, kind, '*')).toSorted();
  cpSync(source, directory, { recursive: true });
  return directory;
}

const PAGES: Readonly<Record<string, (directory: string) => Promise<string>>> = {
  bench: (directory) =>
    renderBenchPage(sampleBench(['write', 'read', MARKUP]), runPaths(directory)),
  comparison(directory) {
    const result = sampleComparison({ times: 1.3, pairs: 8, names: ['old', MARKUP] });
    const outcome = decideComparisonOutcome(result, []);
    return renderComparisonPage(buildComparisonDocument(result, { directory, outcome }), directory);
  },
  sweep(directory) {
    const sweep = sampleSweep({
      frugal: { values: { p50: 9e6, cpu: 1e6 } },
      [MARKUP]: { values: { p50: 2e6, cpu: 8e6 } },
      wrong: { values: { p50: 1e6, cpu: 1e5 }, kept: false, exit: 1 },
    });
    return renderSweepPage(sweep, directory);
  },
  'released-comparison': (directory) =>
    renderStoredComparisonPage(copyReleased('compare', directory)),
  'released-sweep': (directory) => renderStoredSweepPage(copyReleased('sweep', directory)),
};

describe.runIf(await isTestDependencyAvailable('chromium'))(
  'the pages of experiments in a browser',
  () => {
    test('the pages of benchmarks, comparisons and sweeps pass the audit', async () => {
      await using browser = await openBrowser();
      for (const [name, render] of Object.entries(PAGES)) {
        using directory = mkdtempDisposableSync(join(tmpdir(), 'gong-page-'));
        const file = join(directory.path, 'page.html');
        const page = await render(directory.path);
        writeFileSync(file, page);
        expect(page, name).toContain('data-chart=');
        expect(await auditPage(browser, pathToFileURL(file).href, name), name).toEqual([]);
      }
    });
  },
);
