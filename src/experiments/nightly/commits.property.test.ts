import { cpSync, existsSync } from 'node:fs';
import path from 'node:path';
import fc from 'fast-check';
import { afterEach, expect, test, vi } from 'vitest';
import { propertyTestRuns } from '../../../checker/testing/runs.ts';
import { recordEvents } from '../../dev/testing/events.ts';
import { makeCommit, planPlainNight } from '../../dev/testing/plain-nights.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import type { Commit } from './commit.ts';
import { NightlyLog, readLogLines } from './log.ts';
import { mergeShards } from './merge-shards.ts';
import type { NightlyResult } from './result.ts';
import type { JobRunner } from './run-job.ts';
import { startOrResumeNightly } from './run-nightly.ts';

/** The hashes of the program are equal for all of these, as with `npm start`. */
const CODES = [
  makeCommit('a'),
  makeCommit('a', '1'),
  makeCommit('a', '2'),
  makeCommit('b'),
  makeCommit('c'),
];
const LOG = 'nights/log.jsonl';
const HOUR_MS = 3_600_000;

const code = fc.constantFrom(...CODES);
const job = fc.record({
  /** A job that is run again has the code of its own round. */
  ownCode: fc.oneof({ weight: 3, arbitrary: fc.constant(undefined) }, code),
  ending: fc.oneof(
    { weight: 2, arbitrary: fc.constant('finish') },
    fc.constantFrom('signal', 'kill', 'not started'),
  ),
  runsBefore: fc.nat(3),
});
const history = fc.record({
  count: fc.integer({ min: 1, max: 3 }),
  /** The combination in which each of `CODES` has a bug. */
  bugs: fc.array(
    fc.oneof({ weight: 2, arbitrary: fc.constant('none') }, fc.constantFrom('a', 'b', 'c')),
    { minLength: CODES.length, maxLength: CODES.length },
  ),
  rounds: fc.array(
    fc.record({
      code,
      pauseMs: fc.constantFrom(0, HOUR_MS, 25 * HOUR_MS),
      jobs: fc.tuple(job, job, job),
      afterwards: fc.constantFrom('nothing', 'merge', 'merge and share the log'),
    }),
    { minLength: 2, maxLength: 5, size: 'max' },
  ),
});
type Drawn<Arbitrary> = Arbitrary extends fc.Arbitrary<infer Value> ? Value : never;

/** A night is killed after its finding, and the next commit fixes the bug. Few drawn histories have that. */
const FIXED_AFTER_KILL: Drawn<typeof history> = {
  count: 1,
  bugs: ['a', 'none', 'none', 'none', 'none'],
  rounds: (['kill', 'finish'] as const).map((ending, i) => {
    const one = { ownCode: undefined, ending, runsBefore: 1 };
    return {
      code: makeCommit('ab'.charAt(i)),
      pauseMs: 0,
      jobs: [one, one, one],
      afterwards: 'nothing',
    };
  }),
};

class Killed extends Error {}

const nameCode = (commit: Commit | undefined): string =>
  `${commit?.id.charAt(0)}${commit?.changes ?? '0'}`;

/** The oracle does not trust the commits in the log: each run reports its true code as `digest`. */
class Project {
  /** The findings of all runs, each with the code that has it. */
  readonly found = new Map<string, string>();
  readonly reported = new Set<string>();
  readonly #root: string;
  readonly #history: Drawn<typeof history>;

  constructor(root: string, drawn: Drawn<typeof history>) {
    this.#root = root;
    this.#history = drawn;
  }

  async runJob(
    index: number,
    commit: Commit,
    { ending, runsBefore }: Omit<Drawn<typeof job>, 'ownCode'>,
  ) {
    if (ending === 'not started') return;
    const controller = new AbortController();
    let started = 0;
    const runJob: JobRunner = async ({ cell }) => {
      vi.setSystemTime(Date.now() + 10_000);
      if (started++ === runsBefore && ending !== 'finish') {
        if (ending === 'kill') throw new Killed();
        controller.abort();
        return { facts: { exit: 130 }, seconds: 1 };
      }
      const digest = nameCode(commit);
      if (this.#findBug(digest) !== cell.id) return { facts: { exit: 0, digest }, seconds: 10 };
      const finding = `the bug of ${digest}`;
      this.found.set(finding, digest);
      return { facts: { exit: 1, finding, digest }, seconds: 10 };
    };
    vi.setSystemTime(Date.now() + 60_000);
    const resultsDir = this.#locate(index);
    const shard = { index, count: this.#history.count };
    const saved = await startOrResumeNightly(
      { ...planPlainNight(resultsDir), shard, commit, runJob },
      { signal: controller.signal, onEvent: () => {} },
    ).catch((error: unknown) => {
      if (!(error instanceof Killed)) throw error;
    });
    if (saved === undefined) return;
    expect(saved.result.commit).toEqual(commit);
    this.#check(saved.result, resultsDir);
  }

  async merge(sharesLog: boolean): Promise<NightlyResult | undefined> {
    const [parts, resultsDir] = [path.join(this.#root, 'parts'), path.join(this.#root, 'all')];
    if (!existsSync(parts)) return undefined;
    const { result } = await mergeShards([parts], { resultsDir }, recordEvents());
    this.#check(result, resultsDir);
    if (result.exit === 0) expect(this.#findBug(nameCode(result.commit))).toBe('none');
    const { runs } = new NightlyLog(path.join(resultsDir, LOG));
    for (const [name, digest] of this.found) {
      const commits = runs.flatMap((run) => (run.finding === name ? nameCode(run.commit) : []));
      expect(new Set(commits), `the log has ${name}`).toEqual(new Set([digest]));
      expect(this.reported, 'a summary has named each finding').toContain(name);
    }
    if (!sharesLog) return result;
    for (let index = 1; index <= this.#history.count; index++)
      cpSync(path.join(resultsDir, LOG), path.join(this.#locate(index), LOG));
    return result;
  }

  #check(result: NightlyResult, resultsDir: string): void {
    const text = JSON.stringify([result.findings, result.notices]);
    for (const name of this.found.keys()) if (text.includes(name)) this.reported.add(name);
    const lines = readLogLines(path.join(resultsDir, LOG));
    const last = lines.at(-1);
    const nights =
      resultsDir.endsWith('all') && last?.type === 'merged' ? last.shards : [result.night];
    const own = lines
      .filter((line) => line.type === 'run')
      .filter(({ night }) => nights.includes(night));
    expect(own.filter(({ digest }) => digest !== nameCode(result.commit))).toEqual([]);
    for (const { cell, runs } of result.cells.filter(({ exit }) => exit === 0))
      expect(
        own.filter((run) => run.cell === cell).length,
        `passes of ${cell}`,
      ).toBeGreaterThanOrEqual(runs);
  }

  #findBug(name: string): string | undefined {
    return this.#history.bugs[CODES.map(nameCode).indexOf(name)];
  }

  #locate(index: number): string {
    return path.join(this.#root, 'parts', String(index));
  }
}

afterEach(() => {
  vi.useRealTimers();
});

test('no night reports a pass for a commit from the runs of another, and no finding is lost', async () => {
  const exits = new Set<number | undefined>();
  const property = fc.asyncProperty(history, async (drawn) => {
    vi.useFakeTimers({ toFake: ['Date'], now: new Date('2027-01-01T02:00:00Z') });
    using scratch = new ScratchProject();
    const project = new Project(scratch.root, drawn);
    for (const { code: current, pauseMs, jobs, afterwards } of drawn.rounds) {
      vi.setSystemTime(Date.now() + pauseMs);
      for (const [i, one] of jobs.slice(0, drawn.count).entries())
        await project.runJob(i + 1, one.ownCode ?? current, one);
      if (afterwards !== 'nothing') exits.add((await project.merge(afterwards !== 'merge'))?.exit);
    }
    await project.merge(false);
  });
  const numRuns = 1 + propertyTestRuns(240);
  await fc.assert(property, { numRuns, seed: 1, unbiased: true, examples: [[FIXED_AFTER_KILL]] });
  expect([...exits]).toEqual(expect.arrayContaining([0, 1, 75]));
}, 600_000);
