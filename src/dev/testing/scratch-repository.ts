import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';

/** The text of each file by its path; null deletes the file. */
export type FileChanges = Readonly<Record<string, string | null>>;

export function git(cwd: string, ...args: readonly string[]): string {
  const identity = ['-c', 'user.name=test', '-c', 'user.email=test@example.com'];
  // Maintenance would go on in the background.
  const quiet = ['-c', 'maintenance.auto=false', '-c', 'gc.auto=0'];
  const options = { cwd, encoding: 'utf8', stdio: 'pipe' } as const;
  return execFileSync('git', [...identity, ...quiet, ...args], options).trim();
}

export function changeFiles(root: string, changes: FileChanges): void {
  for (const [name, text] of Object.entries(changes)) {
    const file = path.join(root, name);
    mkdirSync(path.dirname(file), { recursive: true });
    if (text === null) rmSync(file);
    else writeFileSync(file, text);
  }
}

/** Creates a repository with the branch `main` and one commit for each change, and returns their ids. */
export function createRepository(root: string, history: readonly FileChanges[]): readonly string[] {
  mkdirSync(root, { recursive: true });
  git(root, 'init', '--initial-branch=main');
  return history.map((changes, i) => {
    changeFiles(root, changes);
    git(root, 'add', '--all');
    git(root, 'commit', '--allow-empty', '-m', `version ${i}`);
    return git(root, 'rev-parse', 'HEAD');
  });
}
