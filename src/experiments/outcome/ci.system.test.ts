import { existsSync, globSync, mkdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, afterEach, describe, expect, test, vi } from 'vitest';
import { type CapturedCommandOutput, runWithCapturedOutput } from '../../dev/testing/captured.ts';
import { recordEvents } from '../../dev/testing/events.ts';
import { FLAWED_RUN_ARGS, ScratchProject } from '../../dev/testing/scratch-project.ts';
import { type NightScript, runScriptedNight } from '../../dev/testing/scripted-nights.ts';
import { FakeRunPerformer } from '../../dev/testing/scripted-runs.ts';
import { createSampleRunDirectory } from '../../report/testing/sample-run.ts';
import { SCRIPTED_BENCH_ARGS, scriptRepetitions } from '../bench/testing/scripted-repetitions.ts';
import type { PerformRunFunction } from '../run/run.ts';
import { appendJobSummary, sendAnnotations } from './ci.ts';
import { decideOutcome } from './outcome.ts';
import { listRuns } from '../../report/index.ts';
import { listResults } from '../browse/catalog.ts';

const scripted = new FakeRunPerformer();
afterAll(() => scripted[Symbol.dispose]());
afterEach(() => void vi.unstubAllEnvs());

/** Like a real run, this one reports to CI unless its caller has forbidden that. */
const perform: PerformRunFunction = async (request, control) => {
  const run = await scripted.perform(request, control);
  await appendJobSummary(control, () => '# The summary of an inner run\n');
  sendAnnotations(control, decideOutcome([{ subject: 'an inner run', exit: 1 }]));
  return run;
};

/** A step of a GitHub workflow. */
class Job extends ScratchProject {
  readonly summaryFile = path.join(this.root, 'job.md');
  readonly results = path.join(this.root, 'results');

  /** The commands before this call only prepare inputs. */
  enter(): this {
    vi.stubEnv('GITHUB_ACTIONS', 'true').stubEnv('GITHUB_STEP_SUMMARY', this.summaryFile);
    return this;
  }

  /** Runs a command whose runs, trials or repetitions end as the scripts say. */
  async script(next: readonly string[], ...args: readonly string[]) {
    [scripted.next, scripted.performed] = [[...next], []];
    const now = performance.now.bind(performance);
    // The budget of a hunt ends with the last script.
    const isOver = (): boolean => args[0] === 'hunt' && scripted.performed.length >= next.length;
    using _clock = vi
      .spyOn(performance, 'now')
      .mockImplementation(() => now() + (isOver() ? 1e7 : 0));
    const results = args.includes('--results-dir') ? [] : ['--results-dir', this.results];
    return await runWithCapturedOutput([...args, ...results], perform, {
      runTrial: scripted.runTrial,
      executeRepetition: scriptRepetitions(next),
    });
  }

  real(...args: readonly string[]): CapturedCommandOutput {
    const { status, stdout, stderr } = this.runGong(...args);
    return { exit: status ?? -1, stdout, stderr };
  }

  async night(script: NightScript, results = this.results): Promise<CapturedCommandOutput> {
    const control = recordEvents();
    const { result } = await runScriptedNight(results, script, control);
    const texts = control.events.map((one) => (one.type === 'annotations' ? one.text : ''));
    return { exit: result.exit, stdout: texts.join(''), stderr: '' };
  }

  /** Returns the only file below the results directory that matches. */
  readResult(pattern: string): string {
    const files = globSync(path.join(this.results, pattern));
    expect(files).toHaveLength(1);
    return readFileSync(files[0] ?? '', 'utf8');
  }
}

const words = (text: string): readonly string[] => text.split(' ');
const listErrors = ({ stdout, stderr }: CapturedCommandOutput): readonly string[] =>
  `${stdout}\n${stderr}`.split('\n').filter((line) => line.startsWith('::error'));

const RUN = ['run', ...FLAWED_RUN_ARGS, '--operation-timeout', '30s'];
const HUNT = words('hunt --seed 1 --budget 1h --jobs 1 --no-shrink --workload register');
const READ_MODES = words('stale --read-modes all');
const COMPARE = ['compare', ...FLAWED_RUN_ARGS, '--variant', 'a: x=1', '--variant', 'b: x=2'];
const SWEEP = ['sweep', ...FLAWED_RUN_ARGS, ...words('--set x=1,2 --repeat 2')];
const BENCH = [...SCRIPTED_BENCH_ARGS, '--repeat=2'];
const CRASH = { facts: { exit: 6, finding: 'store: a node crashed' } };

async function mergeSweep(job: Job, next: readonly string[]) {
  const parts = path.join(job.root, 'parts');
  for (const shard of ['1/2', '2/2'])
    await job.script(next, ...SWEEP, '--shard', shard, '--results-dir', parts);
  return job.enter().script([], 'merge', parts);
}

async function mergeBench(job: Job, shards: readonly string[], next: readonly string[] = []) {
  const parts = path.join(job.root, 'parts');
  const start = `--start-at=${Math.round(Date.now() / 1000) + 600}`;
  const args = [...SCRIPTED_BENCH_ARGS, '--endpoints=http://127.0.0.1:1', start];
  for (const shard of shards)
    await job.script(next, ...args, '--shard', shard, '--results-dir', parts);
  return job.enter().script([], 'merge', parts);
}

async function mergeNight(job: Job, script: NightScript) {
  const parts = path.join(job.root, 'parts');
  for (const index of [1, 2])
    await job.night({ ...script, shard: [index, 2] }, path.join(parts, `${index}`));
  return job.enter().script([], 'merge', parts);
}

async function measureRun(job: Job, ...args: readonly string[]) {
  using run = await createSampleRunDirectory({ isStale: true });
  return await job.enter().script([], 'stale', run.paths.history, ...args);
}

async function compareStoredRuns(job: Job, next: readonly string[]) {
  const parts = path.join(job.root, 'parts');
  await job.script(next, ...COMPARE, '--results-dir', parts);
  const variants = globSync(`${parts}/compare/*/{a,b}`).toSorted();
  return job.enter().script([], 'compare', ...variants);
}

type Act = (job: Job) => CapturedCommandOutput | Promise<CapturedCommandOutput>;
const script =
  (next: readonly string[], ...args: readonly string[]): Act =>
  (job) =>
    job.enter().script(next, ...args);
const real =
  (...args: readonly string[]): Act =>
  (job) =>
    job.enter().real(...args);

/** The name, the exit code, the file that equals the job summary, and the command. */
const STORED_SUMMARIES: readonly (readonly [string, number, string, Act])[] = [
  ['run', 0, 'latest/summary.md', real(...RUN)],
  ['run', 1, 'latest/summary.md', real(...RUN, '--set', 'staleEvery=3')],
  ['bench', 0, 'latest/summary.md', script([], ...BENCH)],
  ['bench', 1, 'latest/summary.md', script(['pass', 'violation'], ...BENCH)],
  ['bench', 3, 'latest/summary.md', script(['stall', 'pass'], ...BENCH)],
  ['bench', 130, 'latest/summary.md', script(['pass', 'interrupted'], ...BENCH)],
  ['stale --read-modes', 0, 'stale-reads/*/stale.md', script(['excused'], ...READ_MODES)],
  ['stale --read-modes', 1, 'stale-reads/*/stale.md', script(['violation'], ...READ_MODES)],
  ['stale FILE', 0, 'stale-reads/*/stale.md', (job) => measureRun(job)],
  [
    'stale FILE',
    3,
    'stale-reads/*/stale.md',
    (job) => measureRun(job, '--threshold', 'versions(max) < 1'),
  ],
  ['hunt', 0, 'hunts/*/hunt.md', script(['pass', 'undecided', 'pass', 'excused'], ...HUNT)],
  ['hunt', 1, 'hunts/*/hunt.md', script(['pass', 'violation'], ...HUNT)],
  ['hunt', 5, 'hunts/*/hunt.md', script(['undecided'], ...HUNT)],
  ['compare', 0, 'compare/*/comparison.md', script(['excused'], ...COMPARE)],
  ['compare', 1, 'compare/*/comparison.md', script(['violation'], ...COMPARE)],
  ['compare DIR DIR', 0, 'compare/*/comparison.md', (job) => compareStoredRuns(job, [])],
  ['compare DIR DIR', 1, 'compare/*/comparison.md', (job) => compareStoredRuns(job, ['violation'])],
  ['sweep', 0, 'sweep/*/sweep.md', script(['excused'], ...SWEEP)],
  ['sweep', 6, 'sweep/*/sweep.md', script(['pass', 'crash'], ...SWEEP)],
  ['nightly', 0, 'nights/*/summary.md', (job) => job.enter().night({})],
  ['nightly', 6, 'nights/*/summary.md', (job) => job.enter().night(CRASH)],
  ['merge of a sweep', 0, 'sweep/*/sweep.md', (job) => mergeSweep(job, [])],
  ['merge of a sweep', 1, 'sweep/*/sweep.md', (job) => mergeSweep(job, ['violation'])],
  ['merge of a benchmark', 0, 'latest/summary.md', (job) => mergeBench(job, ['1/2', '2/2'])],
  ['merge of a benchmark', 75, 'latest/summary.md', (job) => mergeBench(job, ['1/2'])],
  ['merge of a night', 0, 'nights/*/summary.md', (job) => mergeNight(job, {})],
  ['merge of a night', 6, 'nights/*/summary.md', (job) => mergeNight(job, CRASH)],
];

const REPEAT = ['run', '--until-failure', '3'];
const recordBaseline =
  (next: readonly string[]): Act =>
  (job) =>
    job.enter().script(next, 'compare', ...FLAWED_RUN_ARGS, '--baseline', `${job.root}/base.json`);

/** These commands keep no summary file. The third column is a part of the only headline. */
const OTHER_SUMMARIES: readonly (readonly [string, number, string, Act])[] = [
  ['run --until-failure', 0, '2 of 3 runs passed', script(['undecided'], ...REPEAT)],
  ['run --until-failure', 1, '1 of 2 runs passed', script(['pass', 'violation'], ...REPEAT)],
  ['stale --no-html', 0, 'Stale reads', script([], ...READ_MODES, '--no-html')],
  ['stale --no-html', 1, 'violation', script(['violation'], ...READ_MODES, '--no-html')],
  ['a probe without reads', 6, 'no read', script(['crash'], 'stale', '--target', 'raft')],
  ['compare --baseline', 0, 'new baseline', recordBaseline([])],
  ['compare --baseline', 75, 'no baseline', recordBaseline(['infrastructure'])],
  ['a run that cannot start', 75, 'no result', script(['unstarted'], ...REPEAT)],
  ['a merge of nothing', 64, 'no result', (job) => job.enter().script([], 'merge', job.root)],
];

describe('a command appends one job summary, and annotates errors only if it fails', () => {
  test.for(STORED_SUMMARIES)('%s, exit %d', async ([, exit, file, act]) => {
    using job = new Job();
    const output = await act(job);
    expect(output.exit, output.stderr).toBe(exit);
    expect(job.read('job.md')).toBe(job.readResult(file));
    expect(job.read('job.md').match(/^# /gm)).toHaveLength(1);
    expect(listErrors(output).length > 0).toBe(exit !== 0);
    expect(listErrors(output).join()).not.toContain('inner run');
  });

  test.for(OTHER_SUMMARIES)('%s, exit %d', async ([, exit, headline, act]) => {
    using job = new Job();
    const output = await act(job);
    expect(output.exit, output.stderr).toBe(exit);
    expect(job.read('job.md').match(/^# .*/gm)).toEqual([expect.stringContaining(headline)]);
    expect(listErrors(output).length > 0).toBe(exit !== 0);
    expect(listErrors(output).join()).not.toContain('inner run');
  });
});

test('a report of read modes has one summary with their table, and no error for stale reads', () => {
  using job = new Job();
  // At a low fixed rate, no operations may overlap, and the runs would prove nothing.
  const args = 'stale --nodes 3 --read-modes all --duration 3s';
  const output = job.enter().real(...words(args));
  expect([output.exit, listErrors(output)], output.stderr).toEqual([0, []]);
  const summary = job.read('job.md');
  expect(summary.match(/^# .*/gm)).toEqual(['# Stale reads: 3 read modes']);
  expect(summary).toMatch(/^\| read mode +\| +stale reads \|/m);
  expect(summary).toMatch(/^tested raft .*, seed \w+$/m);
  expect(globSync(`${job.results}/run/*/summary.md`)).toHaveLength(3);
});

test('a failed hunt has its finding, its replay command and its subject in the job summary', () => {
  using job = new Job();
  // The hunt ends with its first finding, so the budget only has to be long enough.
  const args = 'hunt --nodes 1 --defect client-reads-old-values --budget 4m --jobs 1 --no-shrink';
  const output = job.enter().real(...words(args), '--json');
  const { findings, program, seed } = JSON.parse(output.stdout);
  expect(output.exit).toBe(1);
  expect(listErrors(output)[0]).toContain('violation');
  const summary = job.read('job.md');
  expect(summary).toContain(`\n## ${findings[0].diagnosis.title}\n\n${findings[0].name}.\n`);
  expect(summary).toContain(`\n${findings[0].command}\n`);
  expect(summary).toContain('\nPLANTED BUG client-reads-old-values');
  expect(summary).toContain(`\ntested raft ${program.version}, seed ${seed}\n`);
});

describe('a job summary that cannot be written', () => {
  test.for([
    ['run', 75, real(...RUN)],
    ['bench', 75, script([], ...BENCH)],
    ['compare', 75, script([], ...COMPARE)],
    ['sweep', 75, script([], ...SWEEP)],
    ['nightly', 75, (job: Job) => job.enter().night({})],
    ['a sweep with a violation', 1, script(['violation'], ...SWEEP)],
    ['hunt', 0, script(['pass', 'pass'], ...HUNT)],
    ['stale', 0, script([], ...READ_MODES)],
  ] as const)('ends %s with exit %d, which its files report too', async ([, exit, act]) => {
    using job = new Job();
    mkdirSync(job.summaryFile);
    const output = await act(job);
    expect([output.exit, listErrors(output).length > 0]).toEqual([exit, exit !== 0]);
    expect((await listResultExits(job))[0]).toBe(exit);
  });
});

test.for([
  ['a sweep', 75, (job: Job) => mergeSweep(job, [])],
  ['a sweep', 1, (job: Job) => mergeSweep(job, ['violation'])],
  ['a benchmark', 75, (job: Job) => mergeBench(job, ['1/2', '2/2'])],
  ['a benchmark', 1, (job: Job) => mergeBench(job, ['1/2', '2/2'], ['violation'])],
  ['a night', 75, (job: Job) => mergeNight(job, {})],
  ['a night', 6, (job: Job) => mergeNight(job, CRASH)],
] as const)('a merge of %s that cannot be saved exits with %d', async ([, exit, act]) => {
  using job = new Job();
  job.write('results', 'a file');
  const output = await act(job);
  expect([output.exit, output.stderr]).toEqual([exit, expect.stringContaining('GONG-E041')]);
  expect(listErrors(output)[0]).toContain(`::exit ${exit} `);
  expect(job.read('job.md')).toContain(`- exit ${exit} `);
});

test('the log of a crashed node cannot issue workflow commands', () => {
  using job = new Job();
  const output = job
    .enter()
    .real(...RUN, '--set', 'crash=lost\n::notice::forged\n##[notice]forged');
  expect([output.exit, output.stdout]).toEqual([6, expect.stringContaining(': :notice::forged')]);
  expect(output.stdout + output.stderr).not.toMatch(/^\s*::notice|##\[notice/m);
});

async function listResultExits(job: Job): Promise<readonly (number | null)[]> {
  const results = await listResults(job.results);
  const { runs } = await listRuns(job.results, 1);
  return [...results, ...runs].map(({ exit }) => exit);
}

test('outside GitHub Actions, a command prints no annotation', async () => {
  using job = new Job();
  const output = await job.script(['violation'], ...SWEEP);
  expect([output.exit, listErrors(output), existsSync(job.summaryFile)]).toEqual([1, [], false]);
});
