import { symlinkSync } from 'node:fs';
import path from 'node:path';
import { ROOT, runShellScript } from '../gong.ts';

/** Extracts a commit into an empty directory, which shares the dependencies of this clone. */
export async function extractCommit(commit: string, directory: string, id: string): Promise<void> {
  const script = 'set -o pipefail; git archive "$COMMIT" | tar -x -C "$DIRECTORY"';
  await runShellScript(script, ROOT, id, { COMMIT: commit, DIRECTORY: directory });
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(directory, 'node_modules'));
}
