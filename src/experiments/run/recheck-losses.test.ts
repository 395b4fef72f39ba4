import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { buildSequentialHistory } from '../../analysis/anomalies/testing/steps.ts';
import { judgeFile } from '../../analysis/judge/index.ts';
import { measureEvents } from '../../analysis/staleness/testing/measure-steps.ts';
import { createSampleRunDirectory } from '../../report/testing/sample-run.ts';
import { readManifest, writeManifest } from '../../results/manifest.ts';
import { recheckAfterLostWrites } from './recheck-losses.ts';

test.each([
  [null, false, 'cas-register'],
  [1, true, 'lagging-register'],
])('lagging reads that end at %s after one increment are valid: %s', async (last, valid, model) => {
  using run = await createSampleRunDirectory();
  const { paths } = run;
  const reads = [null, null, null, null, last].map((output) => ({ f: 'read', output }));
  const { events, finalReadsNs } = buildSequentialHistory([
    { f: 'cas', input: [null, 1] },
    'final',
    ...reads,
  ]);
  writeFileSync(paths.history, events.map((event) => `${JSON.stringify(event)}\n`).join(''));
  const lagging = { model: 'lagging-register' };
  await writeManifest(paths.manifest, { ...(await readManifest(paths.manifest)), ...lagging });
  const { verdict } = await judgeFile(paths.history, lagging);
  const staleness = measureEvents('cas-register', events, finalReadsNs);
  expect(
    await recheckAfterLostWrites(verdict, staleness, paths, { model: 'cas-register' }),
  ).toMatchObject({ valid, model });
  expect(await readManifest(paths.manifest)).toMatchObject({ model });
});
