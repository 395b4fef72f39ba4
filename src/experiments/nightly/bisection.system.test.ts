import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { listBisectCommands } from './bisection.ts';
import { readCommit } from './commit.ts';

const PREFIX = "the store's code/";
/** Stands for Gong, and finds the bug in the result of the build. */
const PREDICATE = `process.exit(Number(require('node:fs').readFileSync('built', 'utf8').includes('bug')))`;

function git(cwd: string, ...args: readonly string[]): string {
  const identity = ['-c', 'user.name=test', '-c', 'user.email=test@example.com'];
  return execFileSync('git', [...identity, ...args], {
    cwd,
    encoding: 'utf8',
    stdio: 'pipe',
  }).trim();
}

/** Returns a shallow clone of a repository with one commit for each version of the source. */
function createClone(project: ScratchProject, sources: readonly string[]) {
  const [origin, clone] = [path.join(project.root, 'origin'), path.join(project.root, 'clone')];
  mkdirSync(path.join(origin, PREFIX), { recursive: true });
  git(origin, 'init');
  const commits = sources.map((source, i) => {
    writeFileSync(path.join(origin, PREFIX, 'source'), `${source} ${i}`);
    git(origin, 'add', '.');
    git(origin, 'commit', '-m', `version ${i}`);
    return git(origin, 'rev-parse', 'HEAD');
  });
  git(project.root, 'clone', '--depth', '1', `file://${origin}`, clone);
  return { cwd: path.join(clone, PREFIX), commits };
}

function bisect(sources: readonly string[]) {
  using project = new ScratchProject();
  const { cwd, commits } = createClone(project, sources);
  cpSync(project.write('gong.cjs', PREDICATE), path.join(cwd, 'node_modules/gong/gong.cjs'));
  writeFileSync(path.join(cwd, 'my replay.json'), '{}');
  const commands = listBisectCommands({
    good: commits[0] ?? '',
    bad: commits.at(-1) ?? '',
    replayFile: 'my replay.json',
    // The build deletes Gong and the replay.
    build: "git clean -fdxq && ! grep -q 'broken' source && cp source built",
    program: 'node_modules/gong/gong.cjs',
    prefix: PREFIX,
  });
  const env = { ...process.env, TMPDIR: project.root, LC_ALL: 'C' };
  const { stdout } = spawnSync('sh', ['-c', commands.join('\n')], { cwd, env, encoding: 'utf8' });
  expect(git(cwd, 'rev-parse', 'HEAD')).toBe(commits.at(-1));
  return commits.findIndex((id) => stdout.includes(`${id} is the first bad commit`));
}

test('the commands name the first bad commit of a shallow clone, and skip one that does not build', () => {
  const sources = Array.from({ length: 16 }, (_, i) =>
    i === 7 ? 'broken' : i < 3 ? 'fine' : 'bug',
  );
  expect(bisect(sources)).toBe(3);
});

test.each(['bug', 'broken'])('the commands blame no commit if the older end is %s', (first) => {
  expect(bisect([first, 'bug', 'bug', 'bug'])).toBe(-1);
});

test('a night reads the commit and its local changes, and else the variables of CI', async () => {
  using project = new ScratchProject();
  const { cwd, commits } = createClone(project, ['fine']);
  writeFileSync(path.join(cwd, 'untracked'), '');
  expect(await readCommit(cwd, {})).toEqual({ id: commits[0], hasChanges: false });
  writeFileSync(path.join(cwd, 'source'), 'changed');
  expect(await readCommit(cwd, {})).toEqual({ id: commits[0], hasChanges: true });
  expect(await readCommit(project.root, { GITHUB_SHA: 'f'.repeat(40) })).toEqual({
    id: 'f'.repeat(40),
    hasChanges: null,
  });
  expect(await readCommit(project.root, { GITHUB_SHA: '$(rm)' })).toBeUndefined();
});
