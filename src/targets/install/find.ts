import { existsSync, globSync, readdirSync } from 'node:fs';
import { homedir } from 'node:os';
import path from 'node:path';
import { UserError } from '../../lib/user-error.ts';
import { type Program, programOf } from './catalog.ts';
import { isExecutable } from './command.ts';

/** A program that can be started. */
export interface FoundProgram {
  readonly file: string;
  /** What its environment needs. */
  readonly env: Readonly<Record<string, string>>;
  /** True when `gong target fetch` got it. */
  readonly isFetched: boolean;
  /** Where its packages are unpacked; absent for a program from PATH. */
  readonly root?: string;
  /** The program that runs it, if it needs one. */
  readonly runtime?: FoundProgram;
}

/** The folder, below a program's own, for scripts that start it with a newer C library than the machine's. */
export const LAUNCHERS = 'launchers';

/** The folder that holds all programs which Gong has fetched or built. */
export function programsCache(): string {
  const cache = process.env['XDG_CACHE_HOME'] ?? '';
  return path.join(cache === '' ? path.join(homedir(), '.cache') : cache, 'gong', 'programs');
}

/** Where the packages of a program are unpacked: a root file system of its own. */
export function directoryOf({ target, suite }: Program): string {
  return path.join(programsCache(), `${target}-${suite}`);
}

/** Looks in PATH first, then at what was fetched. Undefined when it or its runtime is missing. */
export function findProgram(program: Program): FoundProgram | undefined {
  const found = findInstalled(program) ?? findFetched(program);
  if (found === undefined || program.runtime === undefined) return found;
  const runtime = findProgram(program.runtime);
  return runtime === undefined ? undefined : { ...found, runtime };
}

function findInstalled({ command, isOnlyFetched }: Program): FoundProgram | undefined {
  if (isOnlyFetched === true) return undefined;
  const folders = (process.env['PATH'] ?? '').split(path.delimiter).filter((one) => one !== '');
  const file = folders.map((folder) => path.join(folder, command)).find(isExecutable);
  return file === undefined ? undefined : { file, env: {}, isFetched: false };
}

function findFetched(program: Program): FoundProgram | undefined {
  const root = directoryOf(program);
  const file = fileIn(root, program);
  if (file === undefined) return undefined;
  const launcher = path.join(root, LAUNCHERS, program.command);
  if (isExecutable(launcher)) return { file: launcher, env: {}, isFetched: true, root };
  const libraries = librariesIn(root);
  const env = libraries.length === 0 ? {} : { LD_LIBRARY_PATH: libraries.join(path.delimiter) };
  return { file: path.join(root, file), env, isFetched: true, root };
}

/** The path of a program below its unpacked packages; undefined when they do not hold it. */
export function fileIn(root: string, { folder = 'usr/bin', command }: Program): string | undefined {
  const files = globSync(`${folder}/${command}`, { cwd: root });
  return files.find((file) => isExecutable(path.join(root, file)));
}

/**
 * The program of a target that is about to start it.
 *
 * @param version - by default whichever this machine has
 * @throws UserError (`infrastructure`, GONG-E402) when this machine does not have it
 */
export function requireProgram(target: string, version?: string): FoundProgram {
  const program = programOf(target, version);
  const found = program === undefined ? undefined : findProgram(program);
  if (found !== undefined) return found;
  const name = version === undefined ? target : `${target}@${version}`;
  throw new UserError({
    kind: 'infrastructure',
    code: 'GONG-E402',
    what: `${name} is not installed`,
    why:
      program?.isOnlyFetched === true
        ? 'it was not fetched'
        : `no folder of PATH has ${program?.command ?? target}, and it was not fetched`,
    fix: `npx gong target fetch ${name}; or name a cluster that runs already: --endpoints URL,…`,
  });
}

/** Debian keeps libraries in a folder for each architecture: `usr/lib/x86_64-linux-gnu`. */
export function librariesIn(root: string): readonly string[] {
  return ['usr/lib', 'lib'].flatMap((name) => {
    const folder = path.join(root, name);
    if (!existsSync(folder)) return [];
    const found = readdirSync(folder).filter((one) => one.includes('-linux-gnu'));
    return found.map((one) => path.join(folder, one));
  });
}
