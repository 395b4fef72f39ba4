import { expect, test } from 'vitest';
import { writeLossyTarget } from '../../dev/testing/lossy-target.ts';
import { planHunt } from '../../dev/testing/planned-trials.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { SECOND } from '../../lib/duration.ts';
import { shrinkAndMeasure } from './reproduce.ts';
import { toReplayFile, type Trial } from './trial.ts';

async function planTrials(windowNs: number, nemesis: string, budgetNs = 3_600 * SECOND) {
  using project = new ScratchProject();
  const target = writeLossyTarget(project, { windowNs });
  const { trials } = await planHunt({ target }, { nemesis, budgetNs, trialsMax: 10 });
  return trials.filter(({ faults }) => faults.length > 0);
}

const hasQuietTime = (trial: Trial): boolean => 'hasQuietTime' in toReplayFile(trial);

test('a trial has the quiet time if its faults open a window, and keeps it while it shrinks', async () => {
  expect((await planTrials(4 * SECOND, 'pause')).some(hasQuietTime)).toBe(false);
  const trials = await planTrials(4 * SECOND, 'kill');
  expect(new Set(trials.map(hasQuietTime))).toEqual(new Set([true]));
  const failed = trials.reduce((a, b) => (b.faults.length > a.faults.length ? b : a));
  const { trial } = await shrinkAndMeasure(failed, {
    repeat: async ({ faults }, times) =>
      Array(times).fill(faults.length > 0 ? 'recurred' : 'absent'),
    jobs: 1,
    trialSeconds: 1,
    secondsLeft: () => 1_000,
    report() {},
  });
  expect([trial.faults.length, hasQuietTime(trial)]).toEqual([1, true]);
});

test('a long window leaves time for other trials, and never exceeds the budget', async () => {
  const [first, second] = (await planTrials(120 * SECOND, 'kill')).map(hasQuietTime);
  expect([first, second]).toEqual([true, false]);
  expect((await planTrials(120 * SECOND, 'kill', 60 * SECOND)).some(hasQuietTime)).toBe(false);
});
