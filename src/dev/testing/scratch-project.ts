import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const GONG_CLI_PATH = fileURLToPath(new URL('../../cli/gong.mjs', import.meta.url));

/** The path of the target file that starts `flawed-store.ts`. */
export const FLAWED_TARGET_PATH: string = fileURLToPath(
  new URL('./flawed-target.ts', import.meta.url),
);

/** The flags of a short run against that store. */
export const FLAWED_RUN_ARGS: readonly string[] = [
  '--target',
  FLAWED_TARGET_PATH,
  '--nodes',
  '1',
  '--workload',
  'rw-register',
  '--duration',
  '1s',
];

/** A temporary working directory in which a test runs Gong as a user would. */
export class ScratchProject implements Disposable {
  readonly root: string = mkdtempSync(join(tmpdir(), 'gong-project-'));

  runGong(...args: readonly string[]): SpawnSyncReturns<string> {
    return spawnSync(process.execPath, [GONG_CLI_PATH, ...args], {
      cwd: this.root,
      encoding: 'utf8',
      // The JSON of a run grows with the speed of the machine.
      maxBuffer: Infinity,
    });
  }

  read(file: string): string {
    return readFileSync(join(this.root, file), 'utf8');
  }

  /** Writes a file and returns its path. */
  write(file: string, text: string): string {
    writeFileSync(join(this.root, file), text);
    return join(this.root, file);
  }

  writeJson(file: string, content: unknown): string {
    return this.write(file, JSON.stringify(content));
  }

  [Symbol.dispose](): void {
    rmSync(this.root, { recursive: true, force: true });
  }
}
