import { expect, test } from 'vitest';
import { makeRandom } from '../../lib/prng.ts';
import type { Combination } from './combinations.ts';
import { countPassesToFix } from './fix-evidence.ts';
import type { LoggedReplay, LoggedRun } from './log-line.ts';
import { digestCombination, selectReplay } from './replays.ts';
import { trackFindings } from './tracked-findings.ts';

const SEED = 'nights';
const [PROJECTS, NIGHTS, REPLAY_S, NIGHT_S] = [1_000, 30, 15, 1_800];
const RATES = [0.1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.8, 0.9];
const CELL: Combination = { id: 'c', target: 'store', options: {} };
const PLACE = { finding: 'store: lost', cell: CELL.id };
const CONTEXT = { budgetS: NIGHT_S, combinations: [CELL], shard: { index: 1, count: 1 } };

/**
 * Simulates a project with a new commit each night. Its search also sees the bug in some nights.
 *
 * @param fixNight - the first night without the bug
 * @returns the night in which the finding is first called fixed
 */
function simulate(project: number, rate: number, fixNight: number): number {
  const random = makeRandom(`${SEED} ${project} ${fixNight}`);
  const chance = (share: number): boolean => random.float() < share;
  const searchRate = project % 2 === 0 ? 0 : 0.5;
  const runs: LoggedRun[] = [];
  const log = (number: number, facts: Pick<LoggedRun, 'purpose' | 'exit' | 'replayed'>): void => {
    const commit = { id: `${number}`, hasChanges: false, branch: 'main', committedS: number };
    const at = String(runs.length + 1).padStart(9, '0');
    const fixed = {
      type: 'run',
      seed: 's',
      seconds: REPLAY_S,
      version: 'v',
      kind: 'lost-write',
    } as const;
    runs.push({ ...fixed, ...PLACE, ...facts, night: `${number}`, at, commit });
  };
  let failed = 0;
  // A replay that has never failed confirms nothing, so such projects would flatter the result.
  while (failed === 0) for (let i = 0; i < 10; i++) failed += Number(chance(rate));
  log(0, { purpose: 'search', exit: 1 });
  const content = { options: {}, terms: undefined, reproduction: { runs: 10, failed } };
  const combination = digestCombination(CELL);
  const replays: LoggedReplay[] = [
    { type: 'replay', ...PLACE, night: '0', at: runs[0]?.at ?? '', combination, content },
  ];

  let tracked = trackFindings({ runs, replays });
  for (let number = 1; number <= NIGHTS; number++) {
    const [start, hasBug] = [runs.length, number < fixNight];
    const select = () =>
      selectReplay(tracked, { ...CONTEXT, night: `${number}`, runs: runs.slice(start) })?.one.life;
    for (let life = select(); life !== undefined; life = select()) {
      const hasFailed = hasBug && chance(rate);
      log(number, {
        purpose: 'replay',
        exit: Number(hasFailed),
        replayed: hasFailed ? 'recurred' : 'passed',
      });
      // To save time, the log is not read again for passes that cannot yet matter.
      const count = runs.length - start;
      if (hasFailed || count >= 10 || life.passes + count >= (life.passesToConfirm ?? 0))
        tracked = trackFindings({ runs, replays });
    }
    if (hasBug && chance(searchRate)) log(number, { purpose: 'search', exit: 1 });
    if (runs.at(-1)?.purpose === 'search') tracked = trackFindings({ runs, replays });
    if (tracked.some(({ life }) => life.closed?.why === 'fixed')) return number;
  }
  return Infinity;
}

const listProjects = (rates: readonly number[]) =>
  Array.from({ length: PROJECTS }, (_, project) => ({
    project,
    rate: rates[project % rates.length] ?? NaN,
  }));

test(`at most 5 % of the bugs that stay are called fixed within ${NIGHTS} nights`, () => {
  const wrong = listProjects(RATES).filter(
    ({ project, rate }) => simulate(project, rate, Infinity) <= NIGHTS,
  );
  expect(wrong.length).toBeLessThanOrEqual(0.05 * PROJECTS);
});

test('nine in ten fixes of a bug with a rate of at least 0.5 are confirmed within three nights', () => {
  const confirmed = listProjects(RATES.filter((rate) => rate >= 0.5)).filter(
    ({ project, rate }) => {
      const fixNight = 1 + (project % 7);
      const night = simulate(project, rate, fixNight);
      return fixNight <= night && night < fixNight + 3;
    },
  );
  expect(confirmed.length).toBeGreaterThanOrEqual(0.9 * PROJECTS);
});

test.each([
  [0, 0, null],
  [1, 0, 490],
  [5, 0, 22],
  [10, 0, 5],
  [10, 1, 8],
])(
  'after %i failures in ten runs and %i spent replays, a fix needs %s passes',
  (failed, spent, passes) => {
    expect(countPassesToFix({ runs: 10, failed }, spent)).toBe(passes);
  },
);
