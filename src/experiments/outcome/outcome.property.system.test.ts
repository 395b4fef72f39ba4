import { existsSync, globSync, readFileSync, truncateSync } from 'node:fs';
import path from 'node:path';
import * as fc from 'fast-check';
import { afterAll, expect, test, vi } from 'vitest';
import { propertyTestRuns } from '../../../checker/testing/runs.ts';
import { type CapturedCommandOutput, runWithCapturedOutput } from '../../dev/testing/captured.ts';
import { FLAWED_RUN_ARGS, ScratchProject } from '../../dev/testing/scratch-project.ts';
import {
  countedExit,
  FakeRunPerformer,
  SCRIPTED_OUTCOMES,
} from '../../dev/testing/scripted-runs.ts';
import {
  REPETITION_EXITS,
  SCRIPTED_BENCH_ARGS,
  scriptRepetitions,
} from '../bench/testing/scripted-repetitions.ts';
import { listRuns } from '../../report/index.ts';
import { listResults } from '../browse/catalog.ts';

// ../nightly/outcome.property.test.ts checks the same property for nightly runs and their merges.

const scripted = new FakeRunPerformer();
afterAll(() => scripted[Symbol.dispose]());

/** The documented precedence of exit codes, most severe first. */
const ORDER = [1, 6, 70, 130, 143, 75, 64, 5, 2, 3, 4, 0];
const worst = (exits: readonly number[]): number => ORDER.find((exit) => exits.includes(exit)) ?? 0;

const script = fc.oneof(
  { arbitrary: fc.constant('pass'), weight: 3 },
  { arbitrary: fc.constantFrom(...Object.keys(SCRIPTED_OUTCOMES)), weight: 1 },
);
const scripts = (maxLength: number) => fc.array(script, { maxLength, size: 'max' });

async function gong(
  next: readonly string[],
  ...args: readonly string[]
): Promise<CapturedCommandOutput> {
  scripted.next = [...next];
  return runWithCapturedOutput(args, scripted.perform, { runTrial: scripted.runTrial });
}

const ENTITIES: Record<string, string> = {
  amp: '&',
  lt: '<',
  gt: '>',
  quot: '"',
  '#39': "'",
  apos: "'",
};
const unescaped = (text: string): string =>
  text.replaceAll(/&(#?\w+);/g, (_, name) => ENTITIES[name] ?? '');
const listed = (text: string): string[] =>
  text.split('\n').filter((line) => /^(exit \d+ |excused: |known or documented: )/.test(line));

/** The terminal lists a reason if and only if the command fails, and the first reason has its exit code. */
function expectReasons({ exit, stdout }: CapturedCommandOutput): string[] {
  const lines = listed(stdout);
  expect(Number(/^exit (\d+)/.exec(lines[0] ?? '')?.[1] ?? 0)).toBe(exit);
  return lines;
}

function expectFormatsAgree(
  result: CapturedCommandOutput,
  directory: string,
  name: string,
  json: string,
): void {
  const lines = expectReasons(result);
  const read = (file: string): string => readFileSync(path.join(directory, file), 'utf8');
  const markdown = read(`${name}.md`).replaceAll(/^- /gm, '').replaceAll(/\\(.)/g, '$1');
  const all = (text: string, pattern: RegExp): string[] =>
    Array.from(text.matchAll(pattern), (match) => unescaped(match[1] ?? match[2] ?? ''));
  expect(listed(markdown)).toEqual(lines);
  expect(listed(all(read(`${name}.html`), /<li>(.*?)<\/li>/g).join('\n'))).toEqual(lines);
  const junit = /<(?:failure|error) message="(.*?)"|<skipped>(.*?)</g;
  expect(all(read('junit.xml'), junit)).toEqual(lines);
  const { exit, reasons, excused } = JSON.parse(read(json));
  expect([exit, reasons.length + excused.length]).toEqual([result.exit, lines.length]);
}

const interrupts = (name: string): boolean => SCRIPTED_OUTCOMES[name]?.interrupts === true;

test('compare ends with the exit code of its worst run', async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(script, { maxLength: 16 }), async (next) => {
      using project = new ScratchProject();
      scripted.performed = [];
      const variants = ['--variant', 'a: x=1', '--variant', 'b: x=2'];
      const result = await gong(
        next,
        'compare',
        ...FLAWED_RUN_ARGS,
        ...variants,
        '--results-dir',
        project.root,
      );
      expect(result.exit).toBe(worst(scripted.performed.map((run) => countedExit(run.script))));
      const [directory = ''] = globSync(`${project.root}/compare/*`);
      expectFormatsAgree(result, directory, 'comparison', 'comparison.json');
    }),
    { numRuns: propertyTestRuns(80), seed: 46 },
  );
});

test('stale --read-modes ends with the exit code of its worst run', async () => {
  await fc.assert(
    fc.asyncProperty(scripts(3), async (next) => {
      using project = new ScratchProject();
      scripted.performed = [];
      const result = await gong(
        next,
        'stale',
        '--read-modes',
        'all',
        '--results-dir',
        project.root,
      );
      expect(result.exit).toBe(worst(scripted.performed.map((run) => countedExit(run.script))));
      if (next[0] !== 'unstarted') expectReasons(result);
    }),
    { numRuns: propertyTestRuns(160), seed: 46 },
  );
});

/**
 * Returns the exit code of each task. A failure is final; only infrastructure errors are retried.
 */
function exitsOfTasks(root: string): number[] {
  const own = scripted.performed.filter(({ task }) => task.startsWith(root));
  return Array.from(Map.groupBy(own, ({ task }) => task).values(), (attempts) => {
    const exits = attempts.map((attempt) => countedExit(attempt.script));
    const failures = exits.filter((exit) => ![0, 75, 130].includes(exit));
    // A passed run whose result file was damaged is repeated, so only the last attempt counts.
    return failures.length > 0 ? worst(failures) : Math.min(exits.at(-1) ?? 0, 75);
  });
}

const SWEEP_RUNS = 4;
const call = fc.record({
  shard: fc.constantFrom(1, 2),
  next: scripts(2),
  damagesCells: fc.boolean(),
});

test('resuming or merging a sweep never erases a failure or hides a missing shard', async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(call, { minLength: 1, maxLength: 5, size: 'max' }), async (calls) => {
      using project = new ScratchProject();
      scripted.performed = [];
      const sweep = [
        'sweep',
        ...FLAWED_RUN_ARGS,
        '--set',
        'x=1,2',
        '--repeat',
        '2',
        '--results-dir',
        project.root,
      ];
      for (const { shard, next, damagesCells: damagesResults } of calls) {
        const pattern = `${project.root}/sweep/*-${shard}-of-2`;
        if (damagesResults)
          for (const file of globSync(`${pattern}/cells/*`)) truncateSync(file, 20);
        const before = scripted.performed.length;
        const result = await gong(next, ...sweep, '--shard', `${shard}/2`);
        const [root = ''] = globSync(pattern);
        const wasInterrupted = scripted.performed
          .slice(before)
          .some((run) => interrupts(run.script));
        expect(result.exit).toBe(worst([...exitsOfTasks(root), wasInterrupted ? 130 : 0]));
        expectFormatsAgree(result, root, 'sweep', 'result.json');
      }
      const shards = globSync(`${project.root}/sweep/*`);
      const merged = await gong([], 'merge', ...shards, '--results-dir', `${project.root}/all`);
      const exits = exitsOfTasks(project.root);
      const stored = globSync(`${project.root}/sweep/*/cells/*`).length;
      expect(merged.exit).toBe(
        worst([...exits, Math.min(exits.length, stored) < SWEEP_RUNS ? 75 : 0]),
      );
      const [root = ''] = globSync(`${project.root}/all/sweep/*`);
      expectFormatsAgree(merged, root, 'sweep', 'result.json');
    }),
    { numRuns: propertyTestRuns(120), seed: 46 },
  );
});

const isFailure = (exit: number): boolean => [1, 3, 6].includes(exit);
const isInconclusive = (exit: number): boolean => [2, 5, 75].includes(exit);
const searchScripts = fc.array(
  fc.oneof(script, fc.constantFrom('excused', 'undecided', ...Object.keys(SCRIPTED_OUTCOMES))),
  { minLength: 1, maxLength: 5 },
);

/** Parses the JSON output. The first reason decides, and every excused run is counted and kept. */
function expectOutcomeJson({ exit, stdout }: CapturedCommandOutput, names: readonly string[]) {
  const json = JSON.parse(stdout);
  expect([json.exit, json.reasons[0]?.exit ?? 0]).toEqual([exit, exit]);
  let count = 0;
  for (const { runs, directory } of json.excused) {
    expect(existsSync(`${directory}/history.jsonl`)).toBe(true);
    count += runs.count;
  }
  expect(count).toBe(names.filter((name) => name.startsWith('excused')).length);
  return json;
}

test('a hunt ends with its worst trial, and tolerates a minority of inconclusive ones', async () => {
  const now = performance.now.bind(performance);
  await fc.assert(
    fc.asyncProperty(searchScripts, fc.boolean(), async (next, keepsGoing) => {
      using project = new ScratchProject();
      scripted.performed = [];
      // The budget ends with the last script.
      using _clock = vi
        .spyOn(performance, 'now')
        .mockImplementation(() => now() + (scripted.performed.length < next.length ? 0 : 1e7));
      const args =
        'hunt --seed 1 --budget 1h --jobs 1 --no-shrink --workload register --json'.split(' ');
      if (keepsGoing) args.push('--keep-going');
      const result = await gong(next, ...args, '--results-dir', project.root);
      const names = scripted.performed.map((run) => run.script);
      const exits = names
        .filter((name) => !['unstarted', 'interrupted'].includes(name))
        .map(countedExit);
      const passed = exits.filter((exit) => exit === 0).length;
      const withoutFinding = [
        names.some(interrupts) ? 130 : 0,
        passed === 0 && exits.filter((exit) => exit === 75).length >= 3 ? 75 : 0,
        passed === 0 || 2 * passed < exits.length ? 5 : 0,
      ];
      expect(result.exit).toBe(
        worst([
          ...exits.filter((exit) => !isInconclusive(exit)),
          names.includes('unstarted') ? 75 : 0,
          ...(exits.some(isFailure) ? [] : withoutFinding),
        ]),
      );
      expect(expectOutcomeJson(result, names).findings.length > 0).toBe(exits.some(isFailure));
      expect(await listResults(project.root)).toMatchObject([{ kind: 'hunt', exit: result.exit }]);
    }),
    {
      numRuns: propertyTestRuns(160),
      seed: 46,
      examples: [
        [['violation', 'unstarted'], true],
        [['excused', 'interrupted'], false],
      ],
    },
  );
});

test('--until-failure ends with its worst run, and only passes without excuses confirm a fix', async () => {
  await fc.assert(
    fc.asyncProperty(searchScripts, async (next) => {
      using project = new ScratchProject();
      scripted.performed = [];
      const replay = { options: { allowDocumented: true }, reproduction: { passesToConfirm: 2 } };
      const file = project.write('replay.json', JSON.stringify(replay));
      const args = ['run', '--schedule', file, `--until-failure=${next.length}`, '--json'];
      const result = await gong(next, ...args, '--results-dir', project.root);
      const names = scripted.performed.map((run) => run.script);
      const exits = names.map(countedExit);
      const passed = exits.filter((exit) => exit === 0).length;
      const decisive = worst(exits.filter((exit) => !isInconclusive(exit)));
      const expected = decisive === 0 && 2 * passed < exits.length ? worst(exits) : decisive;
      expect(result.exit).toBe(names.includes('unstarted') ? 75 : expected);
      if (next[0] === 'unstarted') return;
      expect(expectOutcomeJson(result, names).confirmsFix).toBe(
        result.exit === 0 && passed >= 2 && !names.includes('excused'),
      );
    }),
    {
      numRuns: propertyTestRuns(240),
      seed: 46,
      examples: [[['pass', 'excused', 'pass']], [['pass', 'pass', 'interrupted']]],
    },
  );
});

const repetitions = fc.array(
  fc.oneof(fc.constantFrom('pass', 'late'), fc.constantFrom(...Object.keys(REPETITION_EXITS))),
  { minLength: 2, maxLength: 3 },
);

function bench(
  next: readonly string[],
  ...args: readonly string[]
): Promise<CapturedCommandOutput> {
  const executeRepetition = scriptRepetitions(next);
  return runWithCapturedOutput([...SCRIPTED_BENCH_ARGS, ...args], scripted.perform, {
    executeRepetition,
  });
}

async function expectBenchFilesAgree(result: CapturedCommandOutput, root: string): Promise<void> {
  const { directory, exit, omissions = [] } = expectOutcomeJson(result, []);
  const read = (file: string): string => readFileSync(path.join(directory, file), 'utf8');
  expect(/<(failure|error) /.test(read('junit.xml'))).toBe(exit !== 0);
  expect(globSync(`${root}/**/bencher.json`).length > 0).toBe([0, 3].includes(exit));
  expect((await listRuns(root, 9)).runs).toMatchObject([{ exit }]);
  expect(await listResults(root)).toMatchObject([{ exit }]);
  for (const file of ['bench.html', 'summary.md', 'junit.xml'])
    expect(read(file).includes('common to all shards')).toBe(omissions.length > 0);
}

test('bench --repeat ends with the exit code of its worst repetition', async () => {
  await fc.assert(
    fc.asyncProperty(repetitions, async (next) => {
      using project = new ScratchProject();
      const result = await bench(
        next,
        `--repeat=${next.length}`,
        '--json',
        '--results-dir',
        project.root,
      );
      const exits = next.map((name) => REPETITION_EXITS[name] ?? 0);
      // Any failure other than a broken threshold ends the benchmark.
      expect(result.exit).toBe(exits.find((exit) => ![0, 3].includes(exit)) ?? worst(exits));
      await expectBenchFilesAgree(result, project.root);
    }),
    {
      numRuns: propertyTestRuns(120),
      seed: 46,
      examples: [[['pass', 'stall', 'pass']], [['pass', 'interrupted']]],
    },
  );
});

test('a merged benchmark ends with its worst shard, also outside the common time', async () => {
  await fc.assert(
    fc.asyncProperty(repetitions, fc.constantFrom(0, 0, 0, 1), async (next, missing) => {
      using project = new ScratchProject();
      const [shards, root] = [`${project.root}/shards`, `${project.root}/merged`];
      const args = [
        '--endpoints=http://127.0.0.1:1',
        `--start-at=${Math.round(Date.now() / 1000) + 600}`,
      ];
      for (const [i, name] of next.entries())
        await bench(
          [name],
          ...args,
          `--shard=${i + 1}/${next.length + missing}`,
          '--results-dir',
          shards,
        );
      const result = await gong([], 'merge', shards, '--json', '--results-dir', root);
      const exits = next.map((name) => Math.min(REPETITION_EXITS[name] ?? 0, 75));
      expect(result.exit).toBe(worst([...exits, missing > 0 ? 75 : 0]));
      const isShortened = new Set(next.map((name) => name === 'late')).size > 1;
      expect(JSON.parse(result.stdout).omissions).toHaveLength(isShortened ? 1 : 0);
      await expectBenchFilesAgree(result, root);
    }),
    {
      numRuns: propertyTestRuns(80),
      seed: 46,
      examples: [
        [['stall', 'late'], 0],
        [['late', 'timeouts'], 0],
        [['pass', 'interrupted'], 0],
      ],
    },
  );
});
