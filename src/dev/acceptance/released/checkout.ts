import { symlinkSync } from 'node:fs';
import path from 'node:path';
import { GONG_PROGRAM, ROOT, runShellScript } from '../gong.ts';

/** Extracts a commit into an empty directory, which shares the dependencies of this clone. */
export async function extractCommit(commit: string, directory: string, id: string): Promise<void> {
  const script = 'set -o pipefail; git archive "$COMMIT" | tar -x -C "$DIRECTORY"';
  await runShellScript(script, ROOT, id, { COMMIT: commit, DIRECTORY: directory });
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(directory, 'node_modules'));
}

/** Builds a commit in an empty directory, and returns its entry point. */
export async function buildRelease(commit: string, directory: string, id: string): Promise<string> {
  await extractCommit(commit, directory, id);
  await runShellScript('npm run build', directory, id);
  return path.join(directory, path.relative(ROOT, GONG_PROGRAM));
}
