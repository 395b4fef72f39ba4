import { appendFileSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { runWithCapturedOutput } from '../../dev/testing/captured.ts';
import { FLAWED_RUN_ARGS, ScratchProject } from '../../dev/testing/scratch-project.ts';
import { FakeRunPerformer } from '../../dev/testing/scripted-runs.ts';
import { changedInputs } from './inputs.ts';

const scripted = new FakeRunPerformer();
afterAll(() => scripted[Symbol.dispose]());

/** Creates a project whose target starts a shell wrapper, which starts a script with an import. */
function projectWithStore(): ScratchProject {
  const project = new ScratchProject();
  const write = (file: string, text: string): void =>
    writeFileSync(path.join(project.root, file), text);
  mkdirSync(path.join(project.root, 'server'));
  write(
    'target.mjs',
    `export const target = {
      functions: ['read', 'write'],
      resolveSettings: (given) => given,
      promises: () => ({ consistency: 'linearizable' }),
      launch: () => ({ command: 'sh', args: ['-c', 'sh serve' + '.sh >store.log'], cwd: import.meta.dirname + '/server' }),
      probe: async () => ({}),
      connect: () => ({ invoke: async () => ({ type: 'ok' }) }),
    };`,
  );
  write('server/serve.sh', 'exec python3 "$(dirname "$0")/main.py"');
  write('server/main.py', 'import engine');
  write('server/engine.py', 'DELAY = 5');
  write('server/store.log', '');
  return project;
}

async function sweep(
  { root }: ScratchProject,
  next: readonly string[],
  ...more: readonly string[]
) {
  scripted.next = [...next];
  scripted.performed = [];
  const store = [
    '--target',
    path.join(root, 'target.mjs'),
    '--nodes',
    '1',
    '--workload',
    'rw-register',
  ];
  const args = [
    'sweep',
    ...store,
    '--set',
    'x=1,2',
    '--repeat',
    '1',
    '--results-dir',
    `${root}/results`,
  ];
  const result = await runWithCapturedOutput([...args, ...more], scripted.perform);
  return { ...result, runs: scripted.performed.length };
}

test('repeating a sweep preserves an earlier crash and its logs', () => {
  using project = new ScratchProject();
  const flaws = ['--set', 'launches=1', '--set', 'crash=index-out-of-range'];
  const args = ['sweep', ...FLAWED_RUN_ARGS, ...flaws, '--set', 'x=1,2', '--repeat', '1'];
  const first = project.runGong(...args);
  expect(first.status, first.stderr).toBe(6);
  const again = project.runGong(...args);
  expect([again.status, again.stderr]).toEqual([6, expect.stringContaining('nothing left')]);
  expect(again.stdout).toMatch(/^exit 6 \(.*\): x=\d, 1 of 1 run: node n1 /m);
  const logs = globSync(`${project.root}/results/sweep/**/n1.log`).map((file) =>
    readFileSync(file, 'utf8'),
  );
  expect(logs.join()).toContain('index-out-of-range');
});

test('stored runs of an unchanged store are reused, and their age is shown', async () => {
  using project = projectWithStore();
  expect(await sweep(project, [])).toMatchObject({ exit: 0, runs: 2 });
  appendFileSync(path.join(project.root, 'server/store.log'), 'started');
  const again = await sweep(project, []);
  expect(again).toMatchObject({ exit: 0, runs: 0 });
  expect(again.stdout).toMatch(
    /2 runs are stored results, the oldest from \d{4}-.* UTC \(\d+ min ago\)/,
  );
});

test.each(['target.mjs', 'server/serve.sh', 'server/main.py', 'server/engine.py'])(
  'a sweep does not reuse stored runs after %s changes',
  async (file) => {
    using project = projectWithStore();
    await sweep(project, []);
    appendFileSync(path.join(project.root, file), '\n');
    const again = await sweep(project, ['violation']);
    expect(again).toMatchObject({ exit: 1, runs: 2 });
    expect(again.stderr).toMatch(new RegExp(`not reused: changed: \\S*${file}\n`));
    expect(globSync(`${project.root}/results/sweep-earlier/*/cells/*.json`)).toHaveLength(2);
  },
);

test('--fresh repeats all runs and preserves the earlier run directories', async () => {
  using project = projectWithStore();
  await sweep(project, ['violation']);
  expect(await sweep(project, [], '--fresh')).toMatchObject({ exit: 0, runs: 2 });
  expect(globSync(`${project.root}/results/sweep-earlier/**/history.jsonl`)).toHaveLength(2);
});

test('an earlier merge neither replaces a missing shard nor hides a new failure', async () => {
  using project = projectWithStore();
  const merge = (...shards: readonly number[]) => {
    const folders = shards.flatMap((shard) =>
      globSync(`${project.root}/results/sweep/*-${shard}-of-2`),
    );
    return runWithCapturedOutput(
      ['merge', ...folders, '--results-dir', `${project.root}/all`],
      scripted.perform,
    );
  };
  for (const shard of ['1/2', '2/2']) await sweep(project, [], '--shard', shard);
  expect((await merge(1)).exit).toBe(75);
  expect((await merge(2)).exit, 'the second call completes the first').toBe(0);
  await sweep(project, [], '--shard', '1/2', '--fresh');
  const half = await merge(1);
  expect([half.exit, half.stdout]).toEqual([
    75,
    expect.stringContaining('1 of 2 runs are missing'),
  ]);
  await sweep(project, ['violation'], '--shard', '2/2', '--fresh');
  expect((await merge(1, 2)).exit).toBe(1);
  const below = ['merge', `${project.root}/results`, '--results-dir', `${project.root}/all`];
  expect((await runWithCapturedOutput(below, scripted.perform)).exit, 'a results directory').toBe(
    1,
  );
  appendFileSync(path.join(project.root, 'server/engine.py'), '0');
  await sweep(project, [], '--shard', '2/2');
  expect(await merge(1, 2)).toMatchObject({
    exit: 64,
    stderr: expect.stringContaining('engine.py differs'),
  });
});

test('a sweep does not reuse passed runs if a launcher hides the program or sweep.json is damaged', async () => {
  using project = projectWithStore();
  await sweep(project, []);
  writeFileSync(globSync(`${project.root}/results/sweep/*/sweep.json`).join(), '{"sche');
  expect(await sweep(project, [])).toMatchObject({ exit: 0, runs: 2 });
  writeFileSync(path.join(project.root, 'server/serve.sh'), 'cd app && npm start');
  await sweep(project, []);
  expect(await sweep(project, ['crash'])).toMatchObject({ exit: 6, runs: 2 });
  const resumed = await sweep(project, []);
  expect(resumed).toMatchObject({
    exit: 6,
    runs: 0,
    stdout: expect.stringContaining('cannot verify'),
  });
});

test('two input files that swap contents count as changed, but a moved file does not', () => {
  expect(changedInputs({ a: '1', b: '2' }, { a: '2', b: '1' })).toEqual(['a', 'b']);
  expect(changedInputs({ 'here/a': '1' }, { 'there/a': '1' })).toEqual([]);
});

test("gong merge finds a violation even if the run's result file is missing", async () => {
  using project = projectWithStore();
  await sweep(project, ['violation'], '--shard', '1/2');
  rmSync(globSync(`${project.root}/results/sweep/*/cells/*`).join());
  const args = ['merge', `${project.root}/results`, '--results-dir', `${project.root}/all`];
  expect((await runWithCapturedOutput(args, scripted.perform)).exit).toBe(1);
});
