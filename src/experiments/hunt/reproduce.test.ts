import { expect, test } from 'vitest';
import { SECOND } from '../../lib/duration.ts';
import { countPassesToConfirm, shrinkAndMeasure } from './reproduce.ts';
import type { Trial } from './trial.ts';

const WHOLE: Trial = {
  options: { duration: '42s' },
  faults: Array.from({ length: 20 }, (_, i) => {
    return {
      kind: 'kill',
      shape: 'one',
      atNs: 2 * i * SECOND,
      durationNs: SECOND,
      seed: String(i),
    };
  }),
  isExact: true,
};

function shrink(fails: (seeds: readonly string[], run: number) => boolean, runsMax = 200) {
  let runs = 0;
  return shrinkAndMeasure(WHOLE, {
    repeat: async ({ faults }, times) =>
      Array.from({ length: times }, () =>
        fails(
          faults.map(({ seed }) => String(seed)),
          ++runs,
        )
          ? 'recurred'
          : 'absent',
      ),
    jobs: 2,
    trialSeconds: 1,
    secondsLeft: () => runsMax - runs,
    report: () => {},
  });
}

test.each([
  [4, 10, 19],
  [10, 10, 3],
  [0, 10, null],
])('after %i failures in %i runs, the passes that confirm a fix are %s', (failed, runs, passes) => {
  expect(countPassesToConfirm({ failed, runs })).toBe(passes);
});

test('a schedule shrinks to the faults that the failure needs, without long gaps', async () => {
  const { trial, reproduction } = await shrink(
    (seeds) => seeds.includes('5') && seeds.includes('14'),
  );
  expect(trial.faults.map(({ seed, atNs }) => [seed, atNs / SECOND])).toEqual([
    ['5', 2.5],
    ['14', 5.5],
  ]);
  expect(trial.options.duration).toBe('8.5s');
  expect(reproduction).toEqual({ runs: 10, failed: 10, passesToConfirm: 3 });
});

test('a smaller schedule that failed only by chance is abandoned', async () => {
  const { trial, reproduction } = await shrink((seeds, run) => run <= 2 || seeds.length === 20);
  expect([trial, reproduction.failed]).toEqual([WHOLE, 10]);
});

test('faults stay if the failure becomes rare without them', async () => {
  const { trial, reproduction } = await shrink(
    (seeds, run) => seeds.includes('5') && (seeds.includes('14') || run % 5 === 0),
  );
  expect([trial.faults.map(({ seed }) => seed), reproduction.failed]).toEqual([['5', '14'], 10]);
});

test('without time, the whole schedule is reported without a rate', async () => {
  expect(await shrink(() => true, 0)).toEqual({
    trial: WHOLE,
    reproduction: { runs: 0, failed: 0, passesToConfirm: null },
  });
});

test('shrinking first tries the last round with the failing workload alone', async () => {
  const faults = WHOLE.faults.map((fault, i) => ({ ...fault, round: Math.floor(i / 5) }));
  const tried: Trial[] = [];
  const { trial } = await shrinkAndMeasure(
    { ...WHOLE, faults, options: { workload: 'register,set' } },
    {
      alone: { workload: 'set' },
      async repeat(one, times) {
        tried.push(one);
        const fails = one.faults.some(({ seed }) => seed === '16');
        return Array.from({ length: times }, () => (fails ? 'recurred' : 'absent'));
      },
      jobs: 2,
      trialSeconds: 1,
      secondsLeft: () => 200 - tried.length,
      report: () => {},
    },
  );
  expect(tried[0]?.faults.map(({ seed }) => seed)).toEqual(['15', '16', '17', '18', '19']);
  expect(tried[0]?.options).toEqual({ workload: 'set', duration: '11.5s' });
  expect([trial.options.workload, trial.faults.length]).toEqual(['set', 1]);
});
