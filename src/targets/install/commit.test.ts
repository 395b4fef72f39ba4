import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { buildProgramAtCommit } from './commit.ts';

/** Creates a repository whose program prints "old" in the commit and "new" in the working tree. */
function createRepository(): string {
  const cwd = mkdtempSync(path.join(tmpdir(), 'gong-commit-'));
  vi.stubEnv('XDG_CACHE_HOME', path.join(cwd, 'cache'));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(cwd, { recursive: true });
  });
  const entry = path.join(cwd, 'main.ts');
  writeFileSync(entry, "console.log('old' as string);");
  const author = '-c user.name=test -c user.email=test@example.org -c commit.gpgsign=false';
  for (const command of ['init -q', 'add .', `${author} commit -qm first`]) {
    execFileSync('git', command.split(' '), { cwd, stdio: 'ignore' });
  }
  writeFileSync(entry, "console.log('new');");
  return entry;
}

test('a program is built from the commit, not from the working tree', async () => {
  const built = await buildProgramAtCommit({ entry: createRepository(), commit: 'HEAD' });
  expect(execFileSync(process.execPath, [built], { encoding: 'utf8' })).toBe('old\n');
});

test.each(['1234567', '--all'])('the invalid commit %s is rejected', async (commit) => {
  await expect(buildProgramAtCommit({ entry: createRepository(), commit })).rejects.toMatchObject({
    code: 'GONG-E522',
    why: 'the clone has no such commit',
  });
});
