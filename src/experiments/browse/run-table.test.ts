import { expect, test } from 'vitest';
import { escapedHtml } from '../../report/html/html.ts';
import { readTable } from '../../dev/testing/page-content.ts';
import { writeManifest } from '../../results/manifest.ts';
import { createSampleRunDirectory, SAMPLE_MANIFEST } from '../../report/testing/sample-run.ts';
import { readRunRow } from './run-row.ts';
import { renderStaticRuns } from './run-table.ts';

test.each([
  [0, ['good']],
  [3, ['bad']],
  [5, ['doubt']],
  [6, ['bad']],
] as const)('the row of a valid history with exit %i has the colours %j', async (exit, tones) => {
  using run = await createSampleRunDirectory({ outcome: { exit } });
  const table = renderStaticRuns([await readRunRow(run.paths.root)], () => 'report.html');
  expect(escapedHtml`${table}`.text.match(/(?<=class="text )\w+/g)).toEqual(tones);
});

test('a row starts with the verdict, the headline and the options that differ from their defaults', async () => {
  using run = await createSampleRunDirectory({ isStale: true });
  const options = { target: 'raft', readMode: 'stale', rtt: '40ms', set: ['a=<b>'], json: true };
  await writeManifest(run.paths.manifest, { ...SAMPLE_MANIFEST, options });
  const table = renderStaticRuns([await readRunRow(run.paths.root)], () => 'report.html');
  const [header, [verdict, headline, changed] = []] = readTable(
    escapedHtml`${table}`.text,
    'List of runs',
  );
  expect(header?.slice(0, 3)).toEqual(['verdict', 'headline', 'options that differ']);
  expect(verdict).toBe('✕ NOT linearizable');
  expect(headline).toMatch(/^read of key k1 .* returned 1/);
  expect(
    changed
      ?.trim()
      .split(/ (?=--)/)
      .toSorted(),
  ).toEqual(['--read-mode stale', '--rtt 40ms', '--set a=<b>']);
});
