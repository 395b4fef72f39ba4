import { globSync, readFileSync, truncateSync } from 'node:fs';
import path from 'node:path';
import * as fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';
import { propertyTestRuns } from '../../../checker/testing/runs.ts';
import { type CapturedCommandOutput, runWithCapturedOutput } from '../../dev/testing/captured.ts';
import { FLAWED_RUN_ARGS, ScratchProject } from '../../dev/testing/scratch-project.ts';
import { FakeRunPerformer, SCRIPTED_OUTCOMES } from '../../dev/testing/scripted-runs.ts';

// ../nightly/outcome.property.test.ts checks the same property for nightly runs and their merges.

const scripted = new FakeRunPerformer();
afterAll(() => scripted[Symbol.dispose]());

/** The documented precedence of exit codes, most severe first. */
const ORDER = [1, 6, 70, 130, 143, 75, 64, 5, 2, 3, 4, 0];
const worst = (exits: readonly number[]): number => ORDER.find((exit) => exits.includes(exit)) ?? 0;

/** Returns the exit code that a scripted run contributes after excuses are applied. */
function countedExit(script: string): number {
  return { excused: 0, excusedButSlow: 3 }[script] ?? SCRIPTED_OUTCOMES[script]?.exit ?? 0;
}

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
  return runWithCapturedOutput(args, scripted.perform);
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
  text.split('\n').filter((line) => /^(exit \d+ |excused: )/.test(line));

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
