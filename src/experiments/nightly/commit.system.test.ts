import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { git } from '../../dev/testing/scratch-repository.ts';
import { readCommit } from './commit.ts';

const PREFIX = "the store's code/";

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

test('a night reads the commit and its local changes, and else the variables of CI', async () => {
  using project = new ScratchProject();
  const { cwd, commits } = createClone(project, ['fine']);
  writeFileSync(path.join(cwd, 'untracked'), '');
  expect(await readCommit(cwd, {})).toMatchObject({ id: commits[0], hasChanges: false });
  writeFileSync(path.join(cwd, 'source'), 'changed');
  expect(await readCommit(cwd, {})).toMatchObject({ id: commits[0], hasChanges: true });
  expect(await readCommit(project.root, { GITHUB_SHA: 'f'.repeat(40) })).toEqual({
    id: 'f'.repeat(40),
    hasChanges: null,
  });
  expect(await readCommit(project.root, { GITHUB_SHA: '$(rm)' })).toBeUndefined();
});
