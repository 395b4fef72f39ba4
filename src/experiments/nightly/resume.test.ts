import { cpSync, existsSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { recordEvents } from '../../dev/testing/events.ts';
import { makeCommit, planPlainNight } from '../../dev/testing/plain-nights.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { defined } from '../../lib/assert.ts';
import { outcomeAnnotations } from '../outcome/render.ts';
import type { Commit } from './commit.ts';
import { formatDigest } from './digest.ts';
import { NightlyLog } from './log.ts';
import { mergeShards } from './merge-shards.ts';
import type { NightlyResult } from './result.ts';
import { explainWhyNotResumed } from './resume.ts';
import type { RunLogFields } from './run-facts.ts';
import { type NightlyOptions, startOrResumeNightly } from './run-nightly.ts';

const [A, B] = [makeCommit('a'), makeCommit('b')];
/** Release 0.6.0 recorded no hash of the changes. */
const UNHASHED: Commit = { ...A, hasChanges: true };
const LOST = { exit: 1, finding: 'store: lost' };
const RELEASED = path.join(import.meta.dirname, '../../dev/acceptance/testdata/released');

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['Date'], now: new Date('2027-02-01T02:00:00Z') });
});
afterEach(() => {
  vi.useRealTimers();
});

interface Script extends Partial<NightlyOptions> {
  /** The results of the first runs. The others pass. */
  readonly runs?: readonly (RunLogFields | 'signal' | 'kill')[];
}

async function runNight(resultsDir: string, { runs = [], ...options }: Script = {}) {
  vi.setSystemTime(Date.now() + 60_000);
  const controller = new AbortController();
  const cells: string[] = [];
  const runJob: NightlyOptions['runJob'] = async ({ cell }) => {
    const next = runs[cells.push(cell.id) - 1] ?? { exit: 0 };
    if (next === 'kill') throw new Error('killed');
    if (next === 'signal') controller.abort();
    return { facts: next === 'signal' ? { exit: 130 } : next, seconds: 10 };
  };
  const { folder, result } = await startOrResumeNightly(
    { ...planPlainNight(resultsDir), runJob, ...options },
    { signal: controller.signal, onEvent: () => {} },
  );
  const summary = readFileSync(path.join(folder, 'summary.md'), 'utf8');
  return { ...result, folder, summary, performed: cells };
}

test.each([
  ['the same commit', true, A, A, 'v'],
  ['another commit', false, A, B, 'v'],
  ['new local changes', false, A, makeCommit('a', '1'), 'v'],
  ['the same local changes', true, makeCommit('a', '1'), makeCommit('a', '1'), 'v'],
  ['other local changes', false, makeCommit('a', '1'), makeCommit('a', '2'), 'v'],
  ['changes that cannot be compared', false, UNHASHED, makeCommit('a', '1'), 'v'],
  ['another build of the commit', false, A, A, 'new'],
  ['the same build outside a repository', true, undefined, undefined, 'v'],
  ['another build outside a repository', false, undefined, undefined, 'new'],
  ['the same build as a log without commits', true, undefined, A, 'v'],
])('on %s, an interrupted night is resumed: %s', async (_, isResumed, before, commit, version) => {
  using project = new ScratchProject();
  const first = await runNight(project.root, { commit: before, runs: [{ exit: 0 }, 'signal'] });
  const second = await runNight(project.root, { commit, versionOf: () => version });
  expect([second.night === first.night, second.performed.length]).toEqual([
    isResumed,
    isResumed ? 3 : 4,
  ]);
});

test.each([
  [A, true],
  [undefined, false],
])(
  'the shallower hash of release 0.6.0 counts only with a commit: %#',
  async (commit, isResumed) => {
    using project = new ScratchProject();
    const first = await runNight(project.root, { commit, runs: [{ exit: 0 }, 'signal'] });
    const hashes = { versionOf: () => 'deep', computeShallowVersions: async () => () => 'v' };
    const second = await runNight(project.root, { commit, ...hashes });
    expect(second.night === first.night).toBe(isResumed);
  },
);

test('the finding of a killed night is reported once, under its own commit', async () => {
  using project = new ScratchProject();
  await expect(runNight(project.root, { commit: A, runs: [LOST, 'kill'] })).rejects.toThrow(
    'killed',
  );
  await expect(runNight(project.root, { commit: B, runs: ['kill'] })).rejects.toThrow('killed');
  const next = await runNight(project.root, { commit: makeCommit('c') });
  expect(next).toMatchObject({ exit: 0, findings: [] });
  expect(next.summary).toMatch(/unfinished nightly run .* on commit a{12} found store: lost/);
  expect((await runNight(project.root, { commit: makeCommit('c') })).notices).toEqual([]);
});

test.each([
  ['one commit', 0, A, A],
  ['two commits', 75, A, B],
  ['other local changes', 75, makeCommit('a', '1'), makeCommit('a', '2')],
  ['the same local changes', 0, makeCommit('a', '1'), makeCommit('a', '1')],
  ['release 0.6.0 with local changes', 0, UNHASHED, UNHASHED],
  ['a machine without a repository', 0, undefined, A],
])('the shards of %s merge with exit code %i, unless forced', async (_, exit, first, second) => {
  const commits = [first, second];
  using project = new ScratchProject();
  const at = (name: string): string => path.join(project.root, name);
  const folders: string[] = [];
  for (const [i, commit] of commits.entries())
    folders.push(
      (await runNight(at(`parts/${i}`), { commit, shard: { index: i + 1, count: 2 } })).folder,
    );
  const merge = async (directories: readonly string[], force = false) =>
    (await mergeShards(directories, { resultsDir: at('all'), force }, recordEvents())).result;
  for (const directories of [[at('parts')], folders])
    expect(await merge(directories)).toMatchObject({ exit, commit: commits[1] });
  const forced = await merge(folders, true);
  const isMixed = forced.notices?.some((text) => text.includes('tested different code'));
  expect([forced.exit, isMixed, forced.commit === undefined]).toEqual([0, exit > 0, exit > 0]);
});

test('a shard that release 0.6.0 resumed on another commit is outdated', async () => {
  using project = new ScratchProject();
  const shard = path.join(project.root, 'shard');
  await runNight(shard, { commit: B });
  const log = project.read('shard/nights/log.jsonl');
  project.write('shard/nights/log.jsonl', log.replace(/(?<="type":"run".*)b{40}/, A.id));
  const resultsDir = path.join(project.root, 'all');
  const { result } = await mergeShards([shard], { resultsDir }, recordEvents());
  expect(result).toMatchObject({ exit: 75, night: expect.stringMatching(/Z-s$/) });
});

test('a night without an earlier log says so, also after a resume', async () => {
  using project = new ScratchProject();
  await runNight(project.root, { runs: ['signal'] });
  const first = await runNight(project.root);
  const texts = [first.summary, formatDigest(first), outcomeAnnotations(first)[0]?.message];
  for (const text of texts) expect(text).toContain('No log of an earlier nightly run');
  expect(await runNight(project.root)).toMatchObject({ exit: 0, notices: [] });
});

test('a skipped combination leaves the headline and the exit code, but is named first everywhere', async () => {
  using project = new ScratchProject();
  await runNight(project.root);
  const suite = { ...planPlainNight('').suite, skipped: ['store queue: not supported'] };
  const night = await runNight(project.root, { suite });
  expect([night.exit, night.summary]).toEqual([
    0,
    expect.stringMatching(/^# .*: nothing found\n[^#]*## Caveats\n\n.*NOT TESTED.*store queue/),
  ]);
  expect(formatDigest(night)).toContain('store queue');
  expect(outcomeAnnotations(night)).toMatchObject([{ level: 'warning' }]);
});

test('a night says that its checkout has changed under it', async () => {
  using project = new ScratchProject();
  const { summary } = await runNight(project.root, { commit: A, readCommit: async () => B });
  expect(summary).toContain('HEAD moved to bbbbbbbbbbbb');
});

test('an interrupted night sends its digest', async () => {
  using project = new ScratchProject();
  const sendDigest = vi.fn<(result: NightlyResult) => Promise<void>>();
  await runNight(project.root, { runs: [{ exit: 0 }, 'signal'], sendDigest });
  expect(sendDigest.mock.calls).toMatchObject([[{ exit: 130 }]]);
});

test.each([
  [{ exit: 130 }, [130]],
  [LOST, [130, 1]],
  [{ exit: 75, overdue: { sentence: 'killed', mayHaveLeftFaults: true } }, [130, 130]],
])(
  'a night reports an interruption before a slow run has stopped with %j',
  async (facts, exits) => {
    using project = new ScratchProject();
    const [controller, reported] = [new AbortController(), Promise.withResolvers<void>()];
    const sent: number[] = [];
    const { result } = await startOrResumeNightly(
      {
        ...planPlainNight(project.root),
        async sendDigest({ exit }) {
          sent.push(exit);
          reported.resolve();
        },
        async runJob() {
          controller.abort();
          await reported.promise;
          const hasSummary = () => globSync('nights/*/summary.md', { cwd: project.root }).length;
          await expect.poll(hasSummary, { timeout: 50_000 }).toBe(1);
          return { facts, seconds: 10 };
        },
      },
      { signal: controller.signal, onEvent: () => {} },
    );
    expect([sent, result.exit]).toEqual([exits, exits.at(-1)]);
  },
  60_000,
);

const overdue = (mayHaveLeftFaults: boolean) => ({ sentence: 'it was overdue', mayHaveLeftFaults });

test.each([
  ['a run without a result', { exit: 75, overdue: overdue(false) }, 75, 'abca'],
  ['a run with a finding', { ...LOST, overdue: overdue(false) }, 1, 'abca'],
  ['a run that may have left a fault', { exit: 75, overdue: overdue(true) }, 75, 'a'],
])('if %s is overdue, the night names it and does not retry it', async (_, run, exit, cells) => {
  using project = new ScratchProject();
  const night = await runNight(project.root, { runs: [run] });
  expect([night.exit, night.performed.join('')]).toEqual([exit, cells]);
  expect(night.summary).toMatch(/## Could not test[^#]*it was overdue/);
});

const RELEASED_LOGS = globSync('**/nights/log.jsonl', { cwd: RELEASED }).toSorted();

test('the released logs are found', () => {
  expect(RELEASED_LOGS.length).toBeGreaterThanOrEqual(9);
});

test.each(RELEASED_LOGS)(
  '%s resumes on its own code only, and keeps its findings',
  async (file) => {
    using project = new ScratchProject();
    const copy = path.join(project.root, 'nights/log.jsonl');
    mkdirSync(path.dirname(copy));
    const lines = readFileSync(path.join(RELEASED, file), 'utf8').split('\n');
    // Without its end mark, the last night was killed.
    const isLastEnd = (line: string, i: number) =>
      i >= lines.length - 2 && line.includes('"type":"end"');
    writeFileSync(copy, lines.filter((line, i) => !isLastEnd(line, i)).join('\n'));
    const log = new NightlyLog(copy);
    const mark = defined(log.marks.at(-1), 'the log is empty');
    const runs = log.runs.filter(({ night }) => night === mark.night);
    const versions = new Map(runs.map(({ cell, version }) => [cell, version]));
    const resumes = (commit: Commit | undefined, hashes = versions): boolean =>
      explainWhyNotResumed(log, mark, { commit, versions: hashes }) === undefined;
    vi.setSystemTime(Date.parse(mark.at));
    const own = runs[0]?.commit;
    expect([resumes(own), resumes(B), resumes(own, new Map())]).toEqual([
      true,
      own === undefined,
      false,
    ]);

    const [index = 1, count = 1] = mark.shard.split('/').map(Number);
    const suite = { ...planPlainNight('').suite, name: mark.suite };
    const next = await runNight(project.root, { suite, shard: { index, count }, commit: B });
    const found = runs.flatMap(({ purpose, finding }) => (purpose === 'search' && finding) || []);
    expect(found.filter((name) => !next.notices?.join().includes(name))).toEqual([]);
    expect(new NightlyLog(copy).runs.slice(0, log.runs.length)).toEqual(log.runs);
  },
);

test.each([
  ['5246978', 0],
  ['f3bc6c8', 1],
  ['4872724', 1],
])(
  'the shards of release %s merge with exit code %i, and keep their findings',
  async (release, exit) => {
    using project = new ScratchProject();
    const shards = path.join(project.root, 'shards');
    cpSync(path.join(RELEASED, release, 'shards'), shards, { recursive: true });
    const resultsDir = path.join(project.root, 'all');
    const { result, folder } = await mergeShards([shards], { resultsDir }, recordEvents());
    expect([result.exit, result.findings.length > 0]).toEqual([exit, exit === 1]);
    expect(result.reasons.filter((one) => one.exit === 75)).toEqual([]);
    expect(existsSync(path.join(folder, 'summary.md'))).toBe(true);
  },
);
