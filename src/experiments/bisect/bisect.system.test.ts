import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, symlinkSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import {
  changeFiles,
  createRepository,
  type FileChanges,
  git,
} from '../../dev/testing/scratch-repository.ts';
import type { runScheduleFile, TrialResult } from '../hunt/trial.ts';
import { listBisectCommands } from '../nightly/bisection.ts';
import { type BisectFlags, runBisectCommand } from './bisect.ts';

const PROGRAM = path.resolve(import.meta.dirname, '../../cli/gong.mjs');
const FINDING = { finding: 'store: lost', kind: 'lost-write' };
const REPLAY = 'my replay.json';
const TARGET = 'The target file starts the program:\nsource';

/** Stands for a replay. The last line of the target file names the program, which may hold a bug. */
const replayOnce: typeof runScheduleFile = async ({ options: { target = '' } }) => {
  const program = existsSync(target) ? readFileSync(target, 'utf8').split('\n').at(-1) : undefined;
  if (program === undefined || !existsSync(program))
    return { exit: 64, why: 'cannot start' } as TrialResult;
  const failures = readFileSync(program, 'utf8').includes('bug') ? [{ exit: 1, ...FINDING }] : [];
  return { exit: failures.length, failures } as unknown as TrialResult;
};

/** Every file and folder, also of `.git`, with the time of its last change. */
function snapshot(root: string): readonly string[] {
  return readdirSync(root, { recursive: true, encoding: 'utf8' }).map(
    (name) => `${name} ${statSync(path.join(root, name)).mtimeMs}`,
  );
}

/** Enters a user's clone of a repository with the given history. */
function setUp(history: readonly FileChanges[], { prefix = '', cloneFlags = [] as string[] } = {}) {
  const [project, previous] = [new ScratchProject(), process.cwd()];
  onTestFinished(() => {
    process.chdir(previous);
    vi.unstubAllEnvs();
    project[Symbol.dispose]();
  });
  const at = (name: string): string => path.join(project.root, name);
  const [origin, clone, temporary] = [at('origin'), at('clone'), at('tmp')];
  const commits = createRepository(origin, history);
  git(origin, 'config', 'uploadpack.allowFilter', 'true');
  git(origin, 'config', 'uploadpack.allowAnySHA1InWant', 'true');
  git(project.root, 'clone', ...cloneFlags, `file://${origin}`, clone);
  mkdirSync(temporary);
  vi.stubEnv('TMPDIR', temporary);
  process.chdir(path.join(clone, prefix));
  const writeReplay = (options: object, faults: readonly object[] = []): void =>
    changeFiles('.', { [REPLAY]: JSON.stringify({ schema: 1, ...FINDING, faults, options }) });
  writeReplay({ target: './target.mjs' });
  const ends = { good: commits[0] ?? '', bad: commits.at(-1) ?? '' };
  const bisect = async (flags: Partial<BisectFlags> = {}, run = replayOnce) => {
    const before = snapshot(clone);
    let text = '';
    const { json } = await runBisectCommand(
      REPLAY,
      { ...ends, ...flags },
      {
        signal: new AbortController().signal,
        onEvent: (event) => void (event.type === 'text' && (text += String(event.text))),
      },
      run,
    );
    expect([snapshot(clone), readdirSync(temporary)]).toEqual([before, []]);
    return { ...json, text, index: commits.indexOf(json?.firstBadCommit ?? '') };
  };
  return { origin, clone, temporary, commits, ends, bisect, writeReplay };
}

const listVersions = (...sources: readonly string[]): readonly FileChanges[] =>
  sources.map((source, i) => ({ 'target.mjs': TARGET, source: `${source} ${i}` }));

test.each([['--depth=1'], ['--filter=blob:none']])(
  'in a subfolder of a clone with %s, it names the commit and skips one that does not build',
  async (flag) => {
    const prefix = "the store's code";
    const history = Array.from({ length: 16 }, (_, i) => ({
      [`${prefix}/target.mjs`]: 'built',
      [`${prefix}/source`]: `${i === 7 || i === 8 ? 'broken' : i < 3 ? 'fine' : 'bug'} ${i}`,
    }));
    const { bisect, commits } = setUp(history, { prefix, cloneFlags: [flag] });
    changeFiles('.', { source: 'a local change' });
    const result = await bisect({ build: "! grep -q 'broken' source && cp source built" });
    expect(result).toMatchObject({ exit: 0, index: 3 });
    expect(result.text).toContain(`${commits[3]} is the first bad commit`);
    expect(result.tested?.map(({ verdict }) => verdict)).toContain('skip');
  },
);

test.each([
  [['fine', 'fine', 'fine'], 'This machine does not reproduce the finding'],
  [['bug', 'bug', 'bug'], 'has the finding too'],
  [['broken', 'bug', 'bug'], 'cannot be tested: the build exited with 1\n  broken 0'],
])('the versions %j name no commit', async (sources, text) => {
  const result = await setUp(listVersions(...sources)).bisect({ build: '! grep broken source' });
  expect(result).toMatchObject({ exit: 5, firstBadCommit: null });
  expect(result.text).toContain(text);
});

test.each<[string, FileChanges, FileChanges]>([
  ['has moved', { 'old/t.mjs': TARGET }, { 'old/t.mjs': null, 'target.mjs': TARGET }],
  ['is newer than the bug', {}, { 'target.mjs': TARGET }],
])('it names the commit if the target file %s', async (_name, first, later) => {
  const history = [{ ...first, source: 'fine' }, {}, { source: 'bug' }, {}, later, {}];
  expect((await setUp(history).bisect()).index).toBe(2);
});

test('a commit uses its own version of a target file that has moved', async () => {
  const text = 'A line that both versions have.\n'.repeat(9);
  const moved = { 't.mjs': null, old: null, 'target.mjs': `${text}source`, source: 'the bug' };
  const history = [{ 't.mjs': `${text}old`, old: 'fine' }, { old: 'bug' }, {}, moved];
  expect((await setUp(history).bisect()).index).toBe(1);
});

test('it follows a project that has moved into a subfolder', async () => {
  const moved = { 'target.mjs': null, source: null, 'kv/target.mjs': TARGET, 'kv/source': 'bug 2' };
  const { bisect } = setUp([...listVersions('fine', 'bug', 'bug'), moved], { prefix: 'kv' });
  expect((await bisect()).index).toBe(1);
});

test('every commit gets the workload, the faults and the known violations of the bad end', async () => {
  const files = (text: string) => ({ 'load.ts': "import './keys.ts'", 'keys.ts': text });
  const [first, second] = listVersions('fine', 'bug');
  const { bisect, writeReplay } = setUp([
    { ...first, ...files('old') },
    { ...second, ...files('new'), 'known.json': '[]', 'fault.ts': 'step down' },
  ]);
  writeReplay({ target: './target.mjs', workload: './load.ts', expect: 'known.json' }, [
    { kind: './fault.ts', shape: 'one', at: '1s', duration: '1s' },
  ]);
  const seen = new Set<string>();
  await bisect({}, (...args) => {
    seen.add(
      ['keys.ts', 'known.json', 'fault.ts'].map((name) => readFileSync(name, 'utf8')).join(),
    );
    return replayOnce(...args);
  });
  expect([...seen]).toEqual(['new,[],step down']);
});

test("a build gets a copy of the packages, whose links lead to the commit's sources", async () => {
  const history = ['fine', 'bug', 'bug'].map((source) => ({ 'target.mjs': 'built', source }));
  const { bisect } = setUp(history);
  changeFiles('.', { 'node_modules/tool': '' });
  symlinkSync('../source', 'node_modules/store');
  const build = 'echo changed >> node_modules/tool && cp node_modules/store built';
  expect((await bisect({ build })).index).toBe(1);
});

test('no commit runs the output of the previous build', async () => {
  const { bisect } = setUp([{ 'target.mjs': 'built', '.gitignore': 'built' }, { source: 'bug' }]);
  const { outcome } = await bisect({ build: 'cp source built || true' });
  expect(outcome).toBe('untestable');
});

test('it fetches a commit that no branch has, and starts at the common ancestor of the ends', async () => {
  const { bisect, origin } = setUp(listVersions('fine', 'fine', 'fine'));
  git(origin, 'checkout', '--detach', 'HEAD~');
  changeFiles(origin, { source: 'bug' });
  git(origin, 'commit', '--all', '-m', 'a pull request');
  const bad = git(origin, 'rev-parse', 'HEAD');
  expect((await bisect({ good: 'HEAD', bad })).firstBadCommit).toBe(bad);
});

test('it checks out the submodules of each commit', async () => {
  const { bisect, origin, clone } = setUp([{ 'target.mjs': 'engine/source' }]);
  const engine = path.join(origin, '../engine');
  const versions = createRepository(engine, listVersions('fine', 'bug', 'bug'));
  vi.stubEnv('GIT_ALLOW_PROTOCOL', 'file');
  git(clone, 'submodule', 'add', '../engine');
  const commits = versions.map((id) => {
    git(path.join(clone, 'engine'), 'checkout', id);
    git(clone, 'commit', '--all', '-m', 'update the engine');
    return git(clone, 'rev-parse', 'HEAD');
  });
  expect((await bisect({ good: 'HEAD~2', bad: 'HEAD' })).firstBadCommit).toBe(commits[1]);
});

test("the variables and hooks of the user's git do not reach the clone", async () => {
  const { bisect, clone } = setUp(listVersions('fine', 'bug', 'bug'));
  const hook = path.join(clone, '.git/hooks');
  mkdirSync(hook, { recursive: true });
  symlinkSync('/bin/false', path.join(hook, 'post-checkout'));
  git(clone, 'config', 'core.hooksPath', hook);
  vi.stubEnv('GIT_DIR', path.join(clone, '.git'));
  vi.stubEnv('GIT_WORK_TREE', clone);
  expect((await bisect()).index).toBe(1);
});

test.each([
  [{ good: 'f'.repeat(40) }, 'cannot find the commit'],
  [{ good: 'HEAD', bad: 'HEAD~' }, 'no commits lie between'],
])('the ends %j are refused', async (flags, message) => {
  const { bisect, temporary } = setUp(listVersions('fine', 'bug'));
  await expect(bisect(flags)).rejects.toMatchObject({
    code: 'GONG-E418',
    message: expect.stringContaining(message),
  });
  expect(readdirSync(temporary)).toEqual([]);
});

test('the command of a summary runs in a shell, with any names', () => {
  const { ends } = setUp(listVersions('fine', 'bug'));
  const build = `echo "it's $((1 + 1))"; false`;
  const inputs = { ...ends, replayFile: REPLAY, build, program: PROGRAM, prefix: '' };
  const commands = listBisectCommands(inputs);
  expect(commands).toHaveLength(1);
  const { status, stdout } = spawnSync('sh', ['-c', commands.join('\n')], { encoding: 'utf8' });
  expect([status, stdout]).toEqual([5, expect.stringContaining("it's 2")]);
});

test.each(['SIGINT', 'SIGKILL'] as const)('%s leaves no clone and no build', async (signal) => {
  const { ends, temporary, clone } = setUp(listVersions('fine', 'bug'));
  const [before, pidFile] = [snapshot(clone), path.join(clone, '../pid')];
  const build = `sleep 300 & echo $! > '${pidFile}'; wait`;
  const args = [PROGRAM, 'bisect', REPLAY, '--good', ends.good, '--build', build];
  const child = spawn(process.execPath, args, { stdio: 'ignore' });
  onTestFinished(() => void child.kill('SIGKILL'));
  const patience = { timeout: 120_000 };
  const readPid = (): string => readFileSync(pidFile, 'utf8').trim();
  await expect.poll(readPid, patience).toMatch(/\d/);
  child.kill(signal);
  expect((await once(child, 'exit'))[0]).toBe(signal === 'SIGINT' ? 130 : null);
  // A zombie has no command line.
  const readCommand = () => readFile(`/proc/${readPid()}/cmdline`, 'utf8').catch(() => '');
  await expect.poll(readCommand, patience).toBe('');
  const listClones = () => readdirSync(temporary).filter((name) => name.startsWith('gong-bisect'));
  await expect.poll(listClones, patience).toEqual([]);
  expect(snapshot(clone)).toEqual(before);
});
