import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import {
  type NightScript,
  runScriptedNight,
  type ScriptedFinding,
} from '../../dev/testing/scripted-nights.ts';
import { recordEvents } from '../../dev/testing/events.ts';
import type { DiagnosisName } from '../../results/diagnosis.ts';
import type { Commit } from './commit.ts';
import { formatDigest } from './digest.ts';
import { mergeShards } from './merge-shards.ts';

const diagnose = (name: DiagnosisName, title: string) => ({
  name,
  title,
  summary: 's',
  typicalCause: null,
});
const MISSED = {
  finding: 'store: not linearizable (register, stale-or-lost)',
  kind: 'stale-or-lost',
} as const;
const LOST = { finding: 'store: not linearizable (set, lost-write)', kind: 'lost-write' } as const;
const CACHED: ScriptedFinding = { ...MISSED, priorFaults: ['pause'], shrinksTo: [] };
const FORGOTTEN: ScriptedFinding = {
  ...MISSED,
  diagnosis: diagnose('missing-after-restart', 'Write missing after a restart'),
  priorFaults: ['pause', 'restart'],
  shrinksTo: ['kill'],
};
const FAILS = { recurs: () => true };

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['Date'], now: new Date('2027-01-01T02:00:00Z') });
});
afterEach(() => {
  vi.useRealTimers();
});

function createProject(): ScratchProject {
  const project = new ScratchProject();
  onTestFinished(() => project[Symbol.dispose]());
  return project;
}

/** The default budget has time for the 22 passes that confirm a fix. */
function makeNights({ root } = createProject()) {
  return async (commit: string | Commit, script: NightScript = {}) => {
    vi.setSystemTime(Date.now() + 86_400_000);
    let replays = 0;
    const beforeJob: NightScript['beforeJob'] = ({ replay }) => {
      vi.setSystemTime(Date.now() + 1_000);
      replays += Number(replay !== undefined);
    };
    const { result, folder } = await runScriptedNight(root, {
      budgetS: 900,
      ...script,
      commit,
      beforeJob,
    });
    const { findings, absentFindings = [] } = result;
    const states = [
      ...findings.map(({ state, reopened }) => (reopened ? `${state} again` : state)),
      ...absentFindings.map(({ state, passedOn }) =>
        state === 'open' ? `open on ${passedOn}` : state,
      ),
    ];
    const read = (file: string): string => readFileSync(path.join(folder, file), 'utf8');
    const texts = [read('summary.md'), read('index.html'), formatDigest(result)];
    return { ...result, states, replays, texts };
  };
}

const id = (digit: string): string => digit.repeat(40);

test('passes on the code that has failed confirm no fix, and only lower the rate', async () => {
  const night = makeNights();
  await night('a', { found: [LOST] });
  for (let i = 0; i < 3; i++) {
    const { states, texts, exit } = await night('a');
    expect([exit, states]).toEqual([0, ['open on same']]);
    for (const text of texts) expect(text).toContain('1 did not recur on the same code');
  }
  expect((await night('a', FAILS)).findings).toMatchObject([
    { state: 'recurring', reopened: null, again: { runs: 41, failed: 6 } },
  ]);
});

test.each<[string, Partial<Commit>, NightScript, string]>([
  ['other local changes', { hasChanges: true, changes: 'y' }, {}, 'fixed'],
  ['another program', { hasChanges: true, changes: 'x' }, { build: 'w' }, 'fixed'],
  ['the same local changes', { hasChanges: true, changes: 'x' }, {}, 'open on same'],
  ['local changes without a hash', { hasChanges: true }, {}, 'open on same'],
])('after a failure with local changes, passes with %s', async (_, changes, script, state) => {
  const night = makeNights();
  await night({ id: id('a'), hasChanges: true, changes: 'x' }, { found: [LOST] });
  expect((await night({ id: id('a'), hasChanges: false, ...changes }, script)).states).toEqual([
    state,
  ]);
});

test('a fixed finding is replayed briefly, and is bisected from its fix when it returns', async () => {
  const night = makeNights();
  await night('a');
  const [first] = (await night('b', { found: [FORGOTTEN] })).findings;
  expect((await night('c')).states).toEqual(['fixed']);
  expect(await night('d')).toMatchObject({ states: [], replays: 3 });
  expect(await night('d', { budgetS: 200 })).toMatchObject({ states: [], replays: 1 });

  const { exit, findings, texts } = await night('e', FAILS);
  expect([exit, findings]).toMatchObject([
    1,
    [
      {
        id: first?.id,
        name: MISSED.finding,
        state: 'new',
        since: { commit: { id: id('e') } },
        reopened: { firstSeen: { commit: { id: id('b') } }, fixed: { commit: { id: id('c') } } },
        bisection: { good: id('c'), bad: id('e') },
      },
    ],
  ]);
  for (const text of texts) expect(text).toMatch(/1 finding \(1 reopened\)[^]*Reopened: /);
  expect((await night('e', FAILS)).states).toEqual(['recurring again']);
  expect((await night('f')).states).toEqual(['fixed']);
});

test('a finding that a search shows on code where its replay passes gets a new replay', async () => {
  const night = makeNights();
  const [first] = (await night('a', { found: [LOST] })).findings;
  const partial = await night('b', { budgetS: 100, found: [LOST] });
  expect([partial.replays, partial.findings]).toMatchObject([
    3,
    [{ id: first?.id, state: 'recurring', again: { runs: 10, failed: 5 } }],
  ]);
});

test('a replay confirms no fix of a later failure in another combination', async () => {
  const night = makeNights();
  await night('a', { found: [LOST] });
  expect((await night('b', { budgetS: 200, foundInRun: LOST })).states).toEqual(['recurring']);
  const { states, texts } = await night('c', { budgetS: 3_000 });
  expect(states).toEqual(['unconfirmed']);
  expect(texts[0]).toContain('its replay passes, but did not show its last failure');
});

test('in a shallow clone, a commit without a branch does not continue a named one', async () => {
  const [commit, night] = [makeRepository(true), makeNights()];
  await night(commit('main'), { found: [LOST] });
  expect((await night({ ...commit('other'), branch: undefined })).states).toEqual([
    'open on other',
  ]);
});

test('the replay of a fixed finding never takes the place of the only search', async () => {
  const project = createProject();
  const night = makeNights(project);
  await night('a', { found: [LOST] });
  expect((await night('b')).states).toEqual(['fixed']);
  const beforeJob = vi.fn<NonNullable<NightScript['beforeJob']>>();
  await runScriptedNight(project.root, { commit: 'c', budgetS: 40, beforeJob });
  expect(beforeJob.mock.calls[0]?.[0].purpose).toBe('search');
});

test('fixed findings take turns in a short night', async () => {
  const night = makeNights();
  await night('a', { found: [LOST, { finding: 'store: twice', kind: 'duplicate' }] });
  expect((await night('b', { budgetS: 2_000 })).states).toEqual(['fixed', 'fixed']);
  const replayed = new Set<string>();
  const recurs = (finding: string): boolean => replayed.add(finding).size === 0;
  for (const commit of 'cd')
    expect((await night(commit, { budgetS: 200, recurs })).replays).toBe(1);
  expect(replayed.size).toBe(2);
});

test('a second bug with the name of the first is a new finding with its own range', async () => {
  const night = makeNights();
  await night('a');
  await night('b', { found: [CACHED] });
  await night('c', { budgetS: 200 });
  const { states, findings, texts } = await night('d', { found: [FORGOTTEN] });
  expect([states, findings]).toMatchObject([
    ['new', 'fixed'],
    [{ name: MISSED.finding, bisection: { good: id('c'), bad: id('d') } }],
  ]);
  for (const text of texts) expect(text).toContain('New: Write missing after a restart');
});

const needs = (kind: string, ...priorFaults: readonly string[]): ScriptedFinding => ({
  ...LOST,
  priorFaults,
  shrinksTo: [kind],
});
const FOLLOWER_READ = { ...MISSED, diagnosis: diagnose('follower-read', 'Stale read') };

test.each<[string, number, readonly ScriptedFinding[]]>([
  ['need different faults', 2, [needs('kill', 'pause', 'restart'), needs('pause', 'pause')]],
  ['have diagnoses of different families', 2, [FOLLOWER_READ, LOST]],
  ['differ in their workload and kind', 1, [MISSED, LOST]],
  ['need faults of one class', 1, [needs('kill', 'restart'), needs('power', 'restart')]],
  [
    'share the fault that one needs',
    1,
    [needs('kill', 'restart'), needs('kill', 'pause', 'restart')],
  ],
  [
    'differ in faults that neither is known to need',
    1,
    [
      { ...LOST, priorFaults: ['pause'] },
      { ...LOST, priorFaults: ['restart'] },
    ],
  ],
  ['differ in a restart that shrinking removes', 1, [CACHED, { ...FORGOTTEN, shrinksTo: [] }]],
])('two failures that %s are %i findings, on one machine and on two', async (_, count, found) => {
  expect((await makeNights()('a', { found })).states).toHaveLength(count);
  const at = path.join.bind(path, createProject().root);
  for (const [i, one] of found.entries())
    await runScriptedNight(at(`parts/${i}`), { shard: [i + 1, 2], found: [one] });
  const { result } = await mergeShards([at('parts')], { resultsDir: at('all') }, recordEvents());
  expect(result.findings).toHaveLength(count);
});

/** Returns a function that makes a commit. Git does not know the commits of a shallow clone. */
function makeRepository(isShallow: boolean) {
  const [{ root }, before] = [createProject(), process.cwd()];
  const identity = ['-c', 'user.name=test', '-c', 'user.email=test@example.com'];
  const git = (...args: readonly string[]): string =>
    execFileSync('git', [...identity, ...args], {
      cwd: root,
      encoding: 'utf8',
      stdio: 'pipe',
    }).trim();
  git('init');
  const tree = git('write-tree');
  if (!isShallow) {
    process.chdir(root);
    onTestFinished(() => process.chdir(before));
  }
  let count = 0;
  return (branch: string, ...parents: readonly Commit[]): Commit => ({
    id: git('commit-tree', tree, '-m', `${++count}`, ...parents.flatMap((one) => ['-p', one.id])),
    hasChanges: false,
    // Only git's answer can relate these commits.
    ...(isShallow ? { branch, committedS: count } : { branch: `${count}` }),
  });
}

describe.each([
  ['a full clone', false],
  ['a shallow clone', true],
])('in %s', (_, isShallow) => {
  test('the passes of a repeated old job confirm nothing, and its failure reopens nothing', async () => {
    const [commit, night] = [makeRepository(isShallow), makeNights()];
    const good = commit('main');
    const untested = commit('main', good);
    const bad = commit('main', untested);
    const fix = commit('main', bad);
    await night(good);
    await night(bad, { found: [LOST] });
    expect((await night(good)).states).toEqual(['open on other']);
    await night(good, { rate: '1/s' });
    expect((await night(fix, { budgetS: 400 })).absentFindings).toMatchObject([
      { state: 'open', passes: 12 },
    ]);
    await night(bad, FAILS);
    expect((await night(fix, { budgetS: 400 })).states).toEqual(['fixed']);
    for (const old of [bad, untested]) {
      expect(await night(old, FAILS)).toMatchObject({ exit: 1, states: ['recurring'] });
      expect((await night(commit('main', fix))).states).toEqual([]);
    }
  });

  test('a fix on one branch neither closes the finding of another, nor is reopened by it', async () => {
    const [commit, night] = [makeRepository(isShallow), makeNights()];
    const bad = commit('main');
    await night(bad, { found: [LOST] });
    let [main, release] = [bad, commit('release', bad)];
    expect((await night(release, FAILS)).states).toEqual(['recurring']);
    for (const expected of [['fixed'], []]) {
      [main, release] = [commit('main', main), commit('release', release)];
      expect((await night(main)).states).toEqual(expected);
      expect((await night(release, FAILS)).states).toEqual(['recurring']);
    }
    expect((await night(commit('release', release))).states).toEqual(['fixed']);
  });

  test('a branch that never had the bug does not fix it, and is no end of its bisection', async () => {
    const [commit, night] = [makeRepository(isShallow), makeNights()];
    const good = commit('main');
    const [release, bad] = [commit('release', good), commit('main', good)];
    await night(good);
    await night(release);
    const { findings } = await night(bad, { found: [LOST] });
    expect(findings).toMatchObject([{ bisection: { good: good.id, bad: bad.id } }]);
    const later = commit('release', release);
    for (const state of ['open on other', 'open on other', 'unconfirmed'])
      expect((await night(later)).states).toEqual([state]);
    expect((await night(commit('main', bad), FAILS)).states).toEqual(['recurring']);
  });
});
