import { cpSync, existsSync, globSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { runWithCapturedOutput } from '../../dev/testing/captured.ts';
import { FLAWED_RUN_ARGS, ScratchProject } from '../../dev/testing/scratch-project.ts';
import { FakeRunPerformer } from '../../dev/testing/scripted-runs.ts';
import { listRuns } from '../../report/index.ts';
import type { ExecuteRepetition } from '../bench/bench.ts';
import { SCRIPTED_BENCH_ARGS, scriptRepetitions } from '../bench/testing/scripted-repetitions.ts';
import { listResults } from '../browse/catalog.ts';
import { defined } from '../../lib/assert.ts';

const HUNT = 'hunt --seed 1 --budget 1h --jobs 1 --no-shrink --workload register'.split(' ');
const COMPARE = ['compare', ...FLAWED_RUN_ARGS, '--sequential', '--set=x=1', '--set=x=2'];
const read = (file: string): string => readFileSync(file, 'utf8');

function setUp(...next: string[]) {
  const stack = new DisposableStack();
  onTestFinished(() => stack.dispose());
  const project = stack.use(new ScratchProject());
  const scripted = stack.use(new FakeRunPerformer());
  scripted.next = next;
  const [results, killed] = [`${project.root}/results`, `${project.root}/killed`];
  const gong = (args: readonly string[], executeRepetition = scriptRepetitions([])) =>
    runWithCapturedOutput(args, scripted.perform, {
      runTrial: scripted.runTrial,
      executeRepetition,
    });
  /** Copies the files that a kill would leave at this moment. */
  const snapshot = (): void => cpSync(results, killed, { recursive: true });
  return { project, scripted, results, killed, gong, snapshot };
}

test.for([
  ['hunt', [...HUNT, '--keep-going']],
  ['comparison', COMPARE],
  ['sweep', ['sweep', ...FLAWED_RUN_ARGS, '--sequential', '--set=x=1,2']],
  ['stale-reads', ['stale', '--read-modes=all']],
] as const)('a killed %s result is unfinished, and has its violation', async ([kind, args]) => {
  const { scripted, results, killed, gong, snapshot } = setUp('violation', 'interrupted');
  scripted.beforeRun = () => void (scripted.performed.length === 1 && snapshot());
  await gong([...args, '--results-dir', results]);
  expect(await listResults(results)).toMatchObject([{ kind, exit: 1 }]);
  const { stdout } = await gong(['ls', '--results-dir', killed]);
  expect(stdout).toMatch(new RegExp(`${kind} +unfinished .* exit 1 \\(violation`));
  const { directory, page } = defined((await listResults(killed))[0], 'no result is listed');
  expect((await gong(['report', directory])).stderr).toContain('unfinished');
  expect(read(`${directory}/${page}`)).toMatch(/Unfinished .*>exit 1 /s);
  for (const file of globSync(`${directory}/junit.xml`)) expect(read(file)).toContain('<failure');
  expect(globSync(`${killed}/hunt/*/replay.json`)).toHaveLength(kind === 'hunt' ? 1 : 0);
});

test('compare prints a violation before it continues', async () => {
  const { results, gong } = setUp('violation', 'pass', 'interrupted');
  const { stderr } = await gong([...COMPARE, '--results-dir', results]);
  expect(stderr).toMatch(/^violation in x=\d: .*\n {2}run: .*\npair 1 /m);
});

test('a hunt that cannot write its results still exits with 1 and keeps the replay', async () => {
  const { project, gong } = setUp('violation');
  const { exit, stdout } = await gong([
    ...HUNT,
    '--json',
    '--results-dir',
    project.write('file', ''),
  ]);
  const { findings, reasons } = JSON.parse(stdout);
  onTestFinished(() => rmSync(findings[0].directory, { recursive: true }));
  expect([exit, reasons]).toMatchObject([1, [{ exit: 1 }, { exit: 75 }]]);
  expect(existsSync(findings[0].replayFile)).toBe(true);
});

test('a benchmark that is killed between repetitions leaves no pass and no exports', async () => {
  const { results, killed, gong, snapshot } = setUp();
  let count = 0;
  await gong([...SCRIPTED_BENCH_ARGS, '--repeat=3', '--results-dir', results], (...args) => {
    if (++count === 3) snapshot();
    return scriptRepetitions([])(...args);
  });
  expect((await listRuns(killed, 9)).runs).toMatchObject([{ exit: null }]);
  expect(await listResults(killed)).toMatchObject([{ exit: null, meaning: 'no end' }]);
  expect(globSync(`${killed}/bench/**/bencher.json`)).toEqual([]);
  const hasErrors = (root: string) =>
    globSync(`${root}/bench/**/junit.xml`).map((file) => read(file).includes('<error'));
  expect([hasErrors(killed), hasErrors(results)]).toEqual([
    [true, true, true],
    [false, false, false],
  ]);
});

test.for(['bench.csv', 'summary.md', 'bench.html'])(
  'a benchmark that cannot write %s is not stored as a pass',
  async (name) => {
    const { results, gong } = setUp();
    const obstruct: ExecuteRepetition = (context, measured) => {
      mkdirSync(`${context.paths.root}/${name}`);
      return scriptRepetitions([])(context, measured);
    };
    expect((await gong([...SCRIPTED_BENCH_ARGS, '--results-dir', results], obstruct)).exit).toBe(
      75,
    );
    expect((await listRuns(results, 9)).runs).toMatchObject([{ exit: 75 }]);
    expect(await listResults(results)).toMatchObject([{ exit: 75 }]);
    expect(read(`${results}/latest/junit.xml`)).toContain('GONG-E041');
    expect(existsSync(`${results}/latest/bencher.json`)).toBe(false);
  },
);
