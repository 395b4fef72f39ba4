import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { SAMPLE_PARSED_RUN_FLAGS } from '../../dev/testing/run-flags.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { SECOND } from '../../lib/duration.ts';
import { forecastHistorySize, GrowthForecast } from './forecast.ts';
import type { RunFlags } from '../../lib/options/values.ts';
import { planSoleWorkload } from '../../plan/run-plan.ts';

const configure = (flags: Partial<RunFlags>) =>
  planSoleWorkload({ ...SAMPLE_PARSED_RUN_FLAGS, ...flags });

test.each<[Partial<RunFlags>, unknown]>([
  [{ rate: '2000/s', duration: '10s' }, undefined],
  [{ duration: '8h' }, undefined],
  [
    { rate: '2000/s', duration: '8h', maxDisk: '50MiB' },
    'the history will take about 12 GiB, so --max-disk will stop the run after about 114 s',
  ],
  [{ rate: '1000000/s', duration: '2000h' }, expect.stringMatching(/free and will be full after/)],
])('the size of the history is predicted before a run with %j', async (flags, expected) => {
  using project = new ScratchProject();
  const directory = join(project.root, 'not/yet/created');
  expect(await forecastHistorySize(await configure({ ...flags, resultsDir: directory }))).toEqual(
    expected,
  );
});

/** Returns the notes of the first minute of a run whose history grows by 10 KiB per second. */
async function observeFirstMinute(flags: Partial<RunFlags>): Promise<readonly string[]> {
  using project = new ScratchProject();
  const history = join(project.root, 'history.jsonl');
  const notes: string[] = [];
  const forecast = new GrowthForecast({
    plan: await configure(flags),
    histories: [history],
    directories: [project.root],
    note: (text) => void notes.push(text),
  });
  for (let second = 1; second <= 60; second++) {
    appendFileSync(history, Buffer.alloc(10 * 1024));
    await forecast.observe(second * SECOND);
  }
  return notes;
}

test('the measured growth gives one warning if the run will not fit', async () => {
  expect(await observeFirstMinute({ duration: '1h' })).toEqual([]);
  expect(await observeFirstMinute({ duration: '1h', maxDisk: '12000KiB' })).toEqual([
    'at the current rate, the run will write about 35 MiB, so --max-disk will stop the run after about 18 min',
  ]);
});

test('the measured growth gives a warning that the estimate before the run missed', async () => {
  const flags = { workload: 'churn', duration: '1h', rate: '1/s', budget: '60s,6000KiB' };
  expect(await observeFirstMinute(flags)).toEqual([
    expect.stringMatching(/^churn .* the current rate .* after about 10 min/),
  ]);
});
