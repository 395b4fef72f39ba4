import { cpSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { type NightScript, runScriptedNight } from '../../dev/testing/scripted-nights.ts';
import { formatDigest } from './digest.ts';
import type { NightlyRunJob } from './job.ts';
import { mergeShards } from './merge-shards.ts';
import type { NightlyResult } from './result.ts';
import { recordEvents } from '../../dev/testing/events.ts';

const LOST = { finding: 'store: lost (register)', kind: 'lost-write' } as const;
const TWICE = { finding: 'store: twice (counter)', kind: 'duplicate' } as const;
const LOG = 'nights/log.jsonl';

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['Date'], now: new Date('2027-01-01T02:00:00Z') });
});
afterEach(() => {
  vi.useRealTimers();
});

/** Each night runs a day after the previous one, in a new directory that has only the log. */
function makeNights({ root }: ScratchProject) {
  let count = 0;
  return async (script: NightScript = {}) => {
    vi.setSystemTime(Date.now() + 86_400_000);
    const [previous, directory] = [path.join(root, `${count}`), path.join(root, `${++count}`)];
    if (count > 1) cpSync(path.join(previous, LOG), path.join(directory, LOG));
    const jobs: NightlyRunJob[] = [];
    const beforeJob = (job: NightlyRunJob) => {
      vi.setSystemTime(Date.now() + 1_000);
      jobs.push(job);
    };
    const { result, folder } = await runScriptedNight(directory, { ...script, beforeJob });
    return { ...result, jobs, summary: readFileSync(path.join(folder, 'summary.md'), 'utf8') };
  };
}

const listStates = ({ findings, absentFindings = [] }: NightlyResult) =>
  [...findings, ...absentFindings].map(({ name, state }) => `${state} ${name}`);
const listTested = ({ hunts = [] }: NightlyResult) =>
  hunts.flatMap(({ subjects }) => subjects.flatMap(({ name, testedAt }) => (testedAt ? name : [])));

test('a finding is new, then recurring, and fixed only after the passes that its rate requires', async () => {
  using project = new ScratchProject();
  const night = makeNights(project);
  expect(await night({ commit: 'a' })).toMatchObject({ exit: 0, findings: [] });

  const first = await night({ commit: 'b', found: [LOST] });
  expect(first.findings).toMatchObject([
    {
      state: 'new',
      lastWithout: { commit: { id: 'a'.repeat(40) } },
      again: { runs: 10, failed: 5 },
    },
  ]);
  expect(first.summary).toMatch(
    /commit b{12}[^]*commit a{12}[^]*bisect \S+ --good a{40} --bad b{40} --build make\n```/,
  );

  const second = await night({ commit: 'c', recurs: () => true });
  expect(second.jobs[0]?.purpose).toBe('replay');
  expect([second.exit, listStates(second)]).toEqual([1, [`recurring ${LOST.finding}`]]);
  expect(second.findings[0]?.bisection).toMatchObject({
    good: 'a'.repeat(40),
    bad: 'b'.repeat(40),
  });

  // The share of the replays allows six of the 19 passes.
  const third = await night({ commit: 'd' });
  expect([third.exit, third.absentFindings]).toMatchObject([
    0,
    [{ state: 'open', passes: 6, passesToConfirm: 19 }],
  ]);
  expect(listStates(await night({ commit: 'd', budgetS: 500 }))).toEqual([`fixed ${LOST.finding}`]);

  const quiet = await night({ commit: 'd' });
  expect(listStates(quiet)).toEqual([]);
  expect((await night({ commit: 'e', found: [LOST] })).findings).toMatchObject([
    { state: 'new', lastWithout: { commit: { id: 'd'.repeat(40) } } },
  ]);
});

test('a finding is not fixed while the search finds it under another workload', async () => {
  using project = new ScratchProject();
  const night = makeNights(project);
  await night({ found: [LOST] });
  const other = { ...LOST, finding: 'store: lost (set)' };
  expect(listStates(await night({ budgetS: 2_000, found: [other] }))).toEqual([
    `recurring ${LOST.finding}`,
  ]);
});

test('a finding that appears in the replay of another one gets that replay', async () => {
  using project = new ScratchProject();
  const night = makeNights(project);
  await night({ found: [LOST] });
  const { findings } = await night({ replaysShow: { ...TWICE, exit: 1, sentence: 'twice' } });
  expect(findings).toMatchObject([
    {
      name: TWICE.finding,
      state: 'new',
      again: { runs: 0, command: expect.stringContaining('--schedule') },
    },
  ]);
  const next = await night({ recurs: (finding) => finding === TWICE.finding });
  expect(listStates(next)).toEqual([`recurring ${TWICE.finding}`, `open ${LOST.finding}`]);
});

test('after a change of the options, a finding is reported once as unconfirmed, unless the search has it', async () => {
  using project = new ScratchProject();
  const night = makeNights(project);
  await night({ found: [LOST, TWICE] });
  const changed = await night({ rate: '10/s', found: [TWICE] });
  expect(listStates(changed)).toEqual([
    `recurring ${TWICE.finding}`,
    `unconfirmed ${LOST.finding}`,
  ]);
  expect(changed.summary).toContain('options');
  expect(listStates(await night({ rate: '10/s', recurs: () => true }))).toEqual([
    `recurring ${TWICE.finding}`,
  ]);
});

test('the summary and the digest start with the new findings, and then the recurring ones', async () => {
  using project = new ScratchProject();
  const night = makeNights(project);
  await night({ found: [LOST] });
  const result = await night({ found: [TWICE], recurs: () => true });
  for (const text of [result.summary, formatDigest(result)])
    expect(text).toMatch(
      /^[^\n]*2 findings \(1 new, 1 recurring\)[^]*New: [^\n]*twice[^]*Recurring: [^\n]*lost/,
    );
});

test.each([64, 75, 5])(
  'a night whose runs all exit with %i does not say "nothing found"',
  async (exit) => {
    using project = new ScratchProject();
    const night = makeNights(project);
    await night({ commit: 'a' });
    const result = await night({
      commit: 'b',
      facts: { exit, sentence: 'the store does not start' },
    });
    for (const text of [result.summary, formatDigest(result)])
      expect(text.split('\n')[0]).toContain('could not test');
    const [finding] = (await night({ commit: 'c', found: [LOST] })).findings;
    expect(finding?.lastWithout?.commit?.id).toBe('a'.repeat(40));
  },
);

test.each([40, 200, 3_600])(
  'hunts get half of a budget of %i s, although a replay never ends',
  async (budgetS) => {
    using project = new ScratchProject();
    const night = makeNights(project);
    await night({ found: [LOST, TWICE] });
    const { hunts = [], seconds, jobs } = await night({ budgetS });
    expect(hunts[0]?.seconds).toBeGreaterThanOrEqual(budgetS / 2);
    expect(seconds).toBeLessThanOrEqual(budgetS);
    expect(Math.max(...jobs.map(({ slice }) => slice?.budgetNs ?? 0))).toBeLessThanOrEqual(300e9);
  },
);

test('each night continues the hunt of the previous one, and names what was never tested', async () => {
  using project = new ScratchProject();
  const night = makeNights(project);
  const first = await night({ budgetS: 40 });
  expect(listTested(first)).toEqual(['a']);
  expect(first.summary).toContain('Never tested: 3 scenarios (b, c, d)');
  expect(listTested(await night({ budgetS: 40 }))).toEqual(['a', 'b']);
});

test('shards start at different places, and the merged log has the turns and the findings of both', async () => {
  using project = new ScratchProject();
  const at = (name: string) => path.join(project.root, name);
  await runScriptedNight(at('parts/1'), { budgetS: 30, shard: [1, 2] });
  await runScriptedNight(at('parts/2'), { budgetS: 30, shard: [2, 2], found: [LOST] });
  const { result } = await mergeShards([at('parts')], { resultsDir: at('all') }, recordEvents());
  expect([listTested(result), listStates(result)]).toEqual([['a', 'c'], [`new ${LOST.finding}`]]);
  vi.setSystemTime(Date.now() + 86_400_000);
  const next = await runScriptedNight(at('all'), { budgetS: 40, recurs: () => true });
  expect([listTested(next.result), listStates(next.result)]).toEqual([
    ['a', 'b', 'c'],
    [`recurring ${LOST.finding}`],
  ]);
});

test('a night that is killed during a hunt keeps the finding of that hunt', async () => {
  using project = new ScratchProject();
  const beforeJob = ({ slice }: NightlyRunJob) => {
    slice?.onFinding({ ...LOST, exit: 1 }, { options: {}, terms: undefined });
    if (slice !== undefined) throw new Error('killed');
  };
  await expect(runScriptedNight(project.root, { beforeJob })).rejects.toThrow('killed');
  const { result } = await runScriptedNight(project.root);
  expect([result.exit, listStates(result)]).toEqual([1, [`new ${LOST.finding}`]]);
});
