import { expect, test } from 'vitest';
import { escapedHtml } from '../../report/html/html.ts';
import { readListedRun } from '../../report/list.ts';
import { createSampleRunDirectory } from '../../report/testing/sample-run.ts';
import { renderStaticRuns } from './run-table.ts';

test.each([
  [0, ['good']],
  [3, ['bad']],
  [5, ['doubt']],
  [6, ['bad']],
] as const)('the row of a valid history with exit %i has the colours %j', async (exit, tones) => {
  using run = await createSampleRunDirectory({ outcome: { exit } });
  const table = renderStaticRuns([await readListedRun(run.paths.root)], () => 'report.html');
  expect(escapedHtml`${table}`.text.match(/(?<=class="text )\w+/g)).toEqual(tones);
});
