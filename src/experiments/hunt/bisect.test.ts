import { expect, test } from 'vitest';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import type { ExitCode } from '../../lib/exit-codes.ts';
import { toGitExit } from '../../lib/git-exit.ts';
import { makeRandom } from '../../lib/prng.ts';
import { countPassesToBisect, judgeCommit, runBisectPredicate } from './bisect.ts';
import type { ReplayOutcome } from './replay.ts';
import type { TrialResult } from './trial.ts';

test.each([
  [0.1, 16],
  [0.3, 16],
  [0.6, 16],
  [0.9, 16],
  [0.3, 1_000],
])(
  'a replay that fails with probability %f names the right one of %i commits in 95 of 100 bisections',
  (rate, commits) => {
    const random = makeRandom(`${rate} ${commits}`);
    const fails = () => random.float() < rate;
    const results = Array.from({ length: 1_000 }).flatMap(() => {
      const failed = Array.from({ length: 10 }).filter(fails).length;
      const needed = countPassesToBisect({ runs: 10, failed }, commits);
      // A replay that has never failed gets no commands.
      if (needed === null) return [];
      const culprit = random.integer(1, commits);
      let [good, bad] = [0, commits];
      while (bad - good > 1) {
        const commit = Math.floor((good + bad) / 2);
        const outcomes: ReplayOutcome[] = [];
        while (judgeCommit(outcomes, needed) === undefined)
          outcomes.push(commit >= culprit && fails() ? 'recurred' : 'passed');
        if (judgeCommit(outcomes, needed) === 'bad') bad = commit;
        else good = commit;
      }
      return bad === culprit;
    });
    expect(results.filter(Boolean).length / results.length).toBeGreaterThanOrEqual(0.95);
  },
);

const failure = (finding: string, kind: string) => ({
  exit: 1,
  failures: [{ exit: 1, finding, kind, sentence: '' }],
});
const RESULTS: Record<string, object> = {
  pass: { exit: 0 },
  same: failure('store: lost (set)', 'lost-write'),
  other: failure('store: twice', 'duplicate'),
  nothing: { exit: 5 },
  unstarted: { exit: 64 },
  excused: { exit: 0, excused: [{ kind: 'lost-write', count: 1 }] },
};

/** The last of the results repeats. */
async function judge(
  names: readonly string[],
  reproduction: object | null = { runs: 10, failed: 10, passesToConfirm: 3 },
) {
  using project = new ScratchProject();
  const replay = {
    schema: 1,
    options: {},
    faults: [],
    finding: 'store: lost',
    kind: 'lost-write',
    reproduction,
  };
  const schedule = project.writeJson('replay.json', replay);
  let runs = 0;
  const run = async () => RESULTS[names[runs++] ?? names.at(-1) ?? ''] as TrialResult;
  const control = { signal: new AbortController().signal, onEvent: () => {}, isLive: false };
  const { exit } = await runBisectPredicate({ schedule, bisect: '16' }, control, run);
  return [toGitExit(exit), runs];
}

test.each([
  [['pass'], 0, 4],
  [['pass', 'nothing', 'other', 'pass'], 0, 6],
  [['pass', 'pass', 'same'], 1, 3],
  [['other'], 125, 4],
  [['nothing'], 125, 4],
  [['excused'], 125, 4],
  [['unstarted'], 125, 1],
])('the runs %j give git the code %i after %i runs', async (names, exit, runs) => {
  expect(await judge(names)).toEqual([exit, runs]);
});

test.each([null, { runs: 10, failed: 0 }])(
  'a replay with the rate %j is no predicate',
  async (reproduction) => {
    await expect(judge(['pass'], reproduction)).rejects.toMatchObject({ code: 'GONG-E417' });
  },
);

test.each([
  ['runs', 3e6],
  ['runs', 1e300],
  ['otherFindings', 3e6],
  ['passesToConfirm', 2e12],
])('a replay whose count %s is %d is refused with the limit', async (name, count) => {
  const reproduction = { runs: 10, failed: 10, passesToConfirm: 3, [name]: count };
  await expect(judge(['same'], reproduction)).rejects.toMatchObject({
    code: 'GONG-E122',
    message: expect.stringContaining(`reproduction.${name}`),
    why: expect.stringContaining('at most'),
  });
});

test.each<ExitCode>([64, 70, 75, 130])('git ends the bisection after the exit code %i', (exit) => {
  expect(toGitExit(exit)).toBeGreaterThan(127);
});
