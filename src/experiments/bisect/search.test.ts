import { expect, test } from 'vitest';
import { makeRandom } from '../../lib/prng.ts';
import type { ReplayOutcome } from '../hunt/replay.ts';
import { type CommitTester, searchCommits } from './search.ts';

/** The rate on the machine that had the finding. */
const RECORDED = { runs: 10, failed: 10 };

/** Searches a line of commits, which are named from 0 (good) to `last` (bad). */
function search(last: number, replay: (commit: number) => ReplayOutcome) {
  const listSuspects = async (bad: string, good: readonly string[]) => {
    const [from, to] = [Math.max(...good.map(Number)), Number(bad)];
    const distance = (commit: number): number => Math.abs(commit - (from + to) / 2);
    return Array.from({ length: to - from }, (_, i) => from + i + 1)
      .toSorted((a, b) => distance(a) - distance(b))
      .map(String);
  };
  const tester: CommitTester = async (commit, _role, judge) => {
    const all: ReplayOutcome[] = [];
    while (judge(all) === undefined) all.push(replay(Number(commit)));
    const count = (wanted: string): number => all.filter((one) => one === wanted).length;
    const counts = { runs: all.length, passed: count('passed'), failed: count('recurred') };
    return { commit, verdict: judge(all) ?? 'skip', ...counts, why: undefined };
  };
  return searchCommits({ good: '0', bad: String(last), listSuspects }, RECORDED, tester);
}

test.each([
  ['passed', 'passed', 'not-reproduced', ['8']],
  ['passed', 'other-finding', 'untestable', ['8']],
  ['recurred', 'recurred', 'good-end-fails', ['8', '0']],
  ['changed-terms', 'recurred', 'untestable', ['8', '0']],
] as const)(
  'a good end that is %s and a bad end that is %s name no commit',
  async (good, bad, outcome, commits) => {
    const result = await search(8, (commit) => (commit === 0 ? good : bad));
    expect(result).toMatchObject({ outcome, suspects: [] });
    expect(result.tested.map(({ commit }) => commit)).toEqual(commits);
  },
);

test('commits that cannot be tested before the first bad one are suspects too', async () => {
  const { outcome, suspects } = await search(16, (commit) =>
    commit < 5 ? 'passed' : commit < 7 ? 'inconclusive' : 'recurred',
  );
  expect([outcome, suspects.toSorted()]).toEqual(['ambiguous', ['5', '6', '7']]);
});

test('the search leaves a long stretch of broken commits after a few of them', async () => {
  const { suspects, tested } = await search(256, (commit) =>
    commit < 20 ? 'passed' : commit > 90 && commit < 160 ? 'inconclusive' : 'recurred',
  );
  expect(suspects).toEqual(['20']);
  expect(tested.length).toBeLessThan(25);
});

test.each([0.05, 0.1, 0.3, 0.6, 0.9])(
  'if the replay fails only with probability %f on this machine, at most 5 of 100 searches name a wrong commit',
  async (rate) => {
    const random = makeRandom(`bisect ${rate}`);
    const counts = { right: 0, wrong: 0 };
    for (let i = 0; i < 200; i++) {
      const culprit = random.integer(1, 16);
      const { outcome, suspects } = await search(16, (commit) =>
        commit >= culprit && random.float() < rate ? 'recurred' : 'passed',
      );
      if (outcome === 'found') counts[suspects[0] === String(culprit) ? 'right' : 'wrong']++;
    }
    expect(counts.wrong).toBeLessThanOrEqual(10);
    expect(counts.right).toBeGreaterThan(160 * (1 - (1 - rate) ** 10));
  },
);
