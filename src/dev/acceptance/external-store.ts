import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { chmod, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { PlantedStoreBugs } from '../../targets/testing/small-store.ts';
import { readNamedCodeBlock } from '../testing/manual.ts';
import { ROOT, startProcess } from './gong.ts';

export const STORE_PROGRAM: string = path.join(ROOT, 'src/targets/testing/small-store-main.ts');
export const STORE_TARGET_FILE: string = path.join(ROOT, 'src/targets/testdata/my-target.ts');

/** A store that is not started by Gong. Its process has a tag of its own. */
export interface ExternalStore extends AsyncDisposable {
  readonly url: string;
  readonly pid: number;
}

export async function startStore(
  id: string,
  planted: PlantedStoreBugs = {},
): Promise<ExternalStore> {
  const args = [STORE_PROGRAM, '0', JSON.stringify(planted)];
  const { child, ended } = startProcess(args, { id: `${id}-store` });
  if (child.stdout === null || child.pid === undefined) throw new Error('the store did not start');
  const [line] = await once(child.stdout, 'data');
  return {
    url: String(line).trim(),
    pid: child.pid,
    async [Symbol.asyncDispose]() {
      // Only SIGKILL works if a fault script left the store stopped.
      child.kill('SIGKILL');
      await ended;
    },
  };
}

/** Returns the example target file from the manual. */
export function readExampleTarget(root: string = ROOT): string {
  return readNamedCodeBlock('my-target.ts', root);
}

/** Writes an executable script that logs its arguments, and returns its path. */
export async function writeCallLoggingScript(
  directory: string,
  name: string,
  body: string,
): Promise<string> {
  const file = path.join(directory, name);
  await writeFile(file, `#!/bin/bash\ncd "$(dirname "$0")"\necho "$*" >> ${name}.calls\n${body}\n`);
  await chmod(file, 0o755);
  return file;
}

/** Returns the arguments of each call of a script from `writeCallLoggingScript`. */
export function readScriptCalls(script: string): readonly string[] {
  try {
    return readFileSync(`${script}.calls`, 'utf8').split('\n').slice(0, -1);
  } catch {
    return [];
  }
}
