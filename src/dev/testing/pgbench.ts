import { execFile } from 'node:child_process';
import { realpathSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { requireProgram } from '../../targets/install/find.ts';

/** Returns the pgbench that comes with the PostgreSQL server, and the variables that it needs. */
export function findPgbench(): { readonly file: string; readonly env: NodeJS.ProcessEnv } {
  const { file, env } = requireProgram('postgres', undefined);
  return { file: path.join(path.dirname(realpathSync(file)), 'pgbench'), env };
}

/** Runs pgbench on a server that Gong started, and returns all its output. Rejects if it fails. */
export async function runPgbench(url: string, args: readonly string[]): Promise<string> {
  const { file, env } = findPgbench();
  const login = ['-h', '127.0.0.1', '-p', new URL(url).port, '-U', 'gong'];
  const { stdout, stderr } = await promisify(execFile)(file, [...login, ...args, 'gong'], {
    env: { ...env, LC_ALL: 'C' },
    maxBuffer: 2 ** 26,
  });
  return stdout + stderr;
}

/** Returns a built-in script as pgbench prints it. */
export async function showPgbenchScript(name: string): Promise<string> {
  const { file, env } = findPgbench();
  const { stdout, stderr } = await promisify(execFile)(file, [`--show-script=${name}`], { env });
  return stdout + stderr;
}
