import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { propertyTestRuns } from '../../../checker/testing/runs.ts';
import type { Combination } from './combinations.ts';
import { escapeMarkdown } from '../../report/markdown.ts';
import { outcomeLines } from '../outcome/render.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { startOrResumeNightly } from './run-nightly.ts';
import { mergeShards } from './merge-shards.ts';
import type { NightlyRunJob } from './job.ts';
import type { JobRunner } from './run-job.ts';
import { type SavedNightlyRun, sendNightlyResult } from './save.ts';
import { listResults } from '../browse/catalog.ts';
import { recordEvents } from '../../dev/testing/events.ts';
import type { Shard } from '../../lib/shard.ts';

/** The documented order of exit codes, written out so that the oracle shares no code with Gong. */
const ORDER = [1, 6, 70, 130, 143, 75, 64, 5, 2, 3, 4, 0];
const UNTESTED = [null, 64, 70, 75];

const COMBINATIONS: readonly Combination[] = ['a one', 'a two', 'b one', 'b two'].map((id) => ({
  id,
  target: id.charAt(0),
  options: { duration: '1s' },
  plantedBugs: ['client-loses-writes'],
}));
const RUN_SECONDS = 10;
const RUNS_PER_NIGHT = 7;

const exitOr = (typical: number) =>
  fc.oneof(
    { weight: 8, arbitrary: fc.constant(typical) },
    { weight: 1, arbitrary: fc.constantFrom(null, 75) },
    { weight: 1, arbitrary: fc.constantFrom(0, 1, 2, 3, 5, 6, 64, 70, 75) },
  );

/** The outcome of one run. After a signal or a kill, the command is started again. */
const step = fc.record({
  search: exitOr(0),
  control: exitOr(1),
  isExcused: fc.boolean(),
  event: fc.oneof(
    { weight: 8, arbitrary: fc.constant('none') },
    { weight: 1, arbitrary: fc.constantFrom('signal', 'signal after the result', 'kill') },
  ),
});
const machine = fc.record({
  steps: fc.array(step, { maxLength: 10 }),
  /** The maximum number of times that the command is started. */
  starts: fc.constantFrom(1, 2, 10, 10),
  isUploaded: fc.constantFrom(true, true, true, true, true, false),
});
type Machine = typeof machine extends fc.Arbitrary<infer Value> ? Value : never;

/** A run that returned a result to the scheduler. */
interface FinishedRun {
  readonly job: NightlyRunJob;
  readonly exit: number | null;
  readonly isExcused: boolean;
}

class Killed extends Error {}

/**
 * Returns the exit codes that the oracle requires for these runs, each with its combination if it
 * has one.
 */
function requiredExits(ran: readonly FinishedRun[]): readonly { exit: number; cell?: string }[] {
  const searches = ran.filter(({ job }) => job.purpose === 'search');
  const failures = searches.flatMap(({ job, exit }, i) => {
    const code = exit ?? 75;
    const isRetried = searches
      .slice(i + 1)
      .some((later) => later.job.cell === job.cell && later.job.seed === job.seed);
    return code === 0 || (code === 75 && isRetried) ? [] : [{ exit: code, cell: job.cell.id }];
  });
  const abandoned = ran.flatMap(({ job, exit }, i) =>
    ran[i - 1]?.job === job && UNTESTED.includes(exit) ? [{ exit: exit ?? 75 }] : [],
  );
  const controls = ran.filter(
    ({ job, exit }) => job.purpose === 'control' && !UNTESTED.includes(exit) && exit !== 6,
  );
  const hasFinding = searches.some(({ exit }) => exit === 1 || exit === 6);
  const isBlind = !hasFinding && controls.length > 0 && controls.every(({ exit }) => exit !== 1);
  return [...failures, ...abandoned, ...(isBlind ? [{ exit: 5 }] : [])];
}

function worstOf(exits: readonly number[]): number {
  return ORDER.find((code) => exits.includes(code)) ?? 0;
}

/**
 * Runs one shard through its interruptions, checks each report, and returns its runs and exit code.
 */
async function runMachine(
  { steps, starts }: Machine,
  shard: Shard,
  resultsDir: string,
  budgetRuns: number = RUNS_PER_NIGHT,
) {
  const ran: FinishedRun[] = [];
  const pending = [...steps];
  let exit = 0;
  /** The number of search runs in the last report; undefined without one. */
  let reported: number | undefined;
  const countSearches = () => ran.filter(({ job }) => job.purpose === 'search').length;
  for (let start = 0; start < starts; start++) {
    const controller = new AbortController();
    const { signal } = controller;
    const runJob: JobRunner = async (job) => {
      const next = pending.shift() ?? { search: 0, control: 1, isExcused: false, event: 'none' };
      if (next.event === 'kill') throw new Killed();
      if (next.event !== 'none') controller.abort();
      const isSearch = job.purpose === 'search';
      const code = next.event === 'signal' ? 130 : isSearch ? next.search : next.control;
      const isExcused = isSearch && next.isExcused && code === 0;
      const isCutShort = controller.signal.aborted && [null, 75, 130].includes(code);
      if (!isCutShort) ran.push({ job, exit: code, isExcused });
      const facts = {
        exit: code,
        sentence: `cause ${code}`,
        ...(isSearch && (code === 1 || code === 6) && { finding: `${job.cell.target} ${code}` }),
        ...(isExcused && { excused: [{ kind: 'stale-read' as const, count: 1 }] }),
      };
      return { facts, seconds: RUN_SECONDS };
    };
    const budgetNs = budgetRuns * RUN_SECONDS * 1e9;
    const saved = await startOrResumeNightly(
      {
        suite: { name: 's', file: undefined, budgetNs, combinations: COMBINATIONS, skipped: [] },
        shard,
        resultsDir,
        runJob,
        seed: undefined,
        retentionMs: Infinity,
        versionOf: () => 'v',
      },
      { signal, onEvent: () => {} },
    ).catch((error: unknown) => {
      if (error instanceof Killed) return undefined;
      throw error;
    });
    const demanded = requiredExits(ran).map((each) => each.exit);
    const [listed] = await listResults(resultsDir);
    expect(listed?.exit).toBe(saved?.result.exit ?? null);
    expect(listed?.summary.includes('so far: exit 1 ')).toBe(!saved && demanded.includes(1));
    if (saved === undefined) {
      // The report of an interruption stands until a further search run makes it incomplete.
      if (reported !== countSearches()) exit = worstOf([...demanded, 75]);
      continue;
    }
    exit = worstOf([...demanded, signal.aborted ? 130 : 0]);
    reported = countSearches();
    checkReports(saved, exit, ran);
    if (!signal.aborted) break;
  }
  return { ran, exit };
}

function checkReports(
  { folder, result }: SavedNightlyRun,
  exit: number,
  ran: readonly FinishedRun[],
): void {
  const read = (name: string): string => readFileSync(path.join(folder, name), 'utf8');
  const [markdown, junit, page] = [read('summary.md'), read('junit.xml'), read('index.html')];
  const control = recordEvents();
  expect(sendNightlyResult(control, { folder, result }).exit).toBe(exit);
  const terminal = control.events
    .map((event) => ('text' in event ? String(event.text) : ''))
    .join('');
  expect(JSON.parse(read('night.json'))).toEqual(result);
  expect(result.reasons[0]?.exit ?? 0).toBe(exit);
  const excused = result.excused.reduce((sum, each) => sum + each.runs.count, 0);
  expect(excused).toBe(ran.filter(({ isExcused }) => isExcused).length);

  const lines = outcomeLines(result);
  const find = (text: string, pattern: RegExp) =>
    Array.from(text.matchAll(pattern), ([, x = '']) => x);
  const [outcomeSuite = ''] = junit.split('</testsuite>');
  expect(find(terminal, /^((?:exit \d+ \(|excused: |known or documented: ).*)$/gm)).toEqual(lines);
  // The summary and the page list the runs that could not test in a section of their own.
  expect(find(markdown, /^- ((?:exit|excused:|known or documented:) .*)$/gm).toSorted()).toEqual(
    lines.map(escapeMarkdown).toSorted(),
  );
  expect(find(page, /<li>((?:exit|excused:|known or documented:) .*?)<\/li>/g).toSorted()).toEqual(
    lines.toSorted(),
  );
  expect(find(outcomeSuite, /(?:message="|<skipped>)([^"<]*)/g)).toEqual(lines);
  expect(/<(failure|error) /.test(junit)).toBe(exit !== 0);
  const [visible] = page.split('<script>');
  expect(exit !== 0 && (markdown + visible).includes('Passed')).toBe(false);
  for (const { cell } of requiredExits(ran)) {
    if (cell === undefined) continue;
    expect(junit).toMatch(new RegExp(`<testcase name="${cell}"[^>]*[^/]>\\s*<(failure|error) `));
  }
}

test('nightly and merge exit with the worst run, and all report formats list the same reasons', async () => {
  const machines = fc.array(machine, { minLength: 1, maxLength: 3 });
  const property = fc.asyncProperty(machines, async (all) => {
    const root = mkdtempSync(path.join(tmpdir(), 'gong-nights-'));
    try {
      const uploaded = [];
      for (const [i, each] of all.entries()) {
        const isUploaded = i === 0 || each.isUploaded;
        const resultsDir = path.join(root, isUploaded ? 'parts' : 'lost', String(i));
        const shard = await runMachine(each, { index: i + 1, count: all.length }, resultsDir);
        if (isUploaded) uploaded.push(shard);
      }
      const merged = await mergeShards(
        [path.join(root, 'parts')],
        { resultsDir: root },
        recordEvents(),
      );
      const exits = [...uploaded.map(({ exit }) => exit), uploaded.length < all.length ? 75 : 0];
      checkReports(
        merged,
        worstOf(exits),
        uploaded.flatMap(({ ran }) => ran),
      );
    } finally {
      rmSync(root, { recursive: true, force: true });
    }
  });
  await fc.assert(property, { numRuns: propertyTestRuns(240), seed: 1 });
}, 300_000);

test.each([
  [[0, 0, 1], 0],
  [[0, 0, 0], 5],
])('self-test runs that exit with %j make the nightly run exit with %i', async (controls, exit) => {
  const typical = { search: 0, control: 0, isExcused: false, event: 'none' } as const;
  const steps = [typical, ...controls.map((control) => ({ ...typical, control }))];
  using project = new ScratchProject();
  const shard = { index: 1, count: 1 };
  const night = await runMachine({ steps, starts: 1, isUploaded: true }, shard, project.root, 1);
  expect([night.exit, night.ran.length]).toEqual([exit, 4]);
});
