import { accessSync, constants, statSync } from 'node:fs';
import path from 'node:path';
import type { LaunchSpec } from '../../contracts/target.ts';
import { UserError, type UserErrorKind } from '../../lib/user-error.ts';

/** Node searches these directories when the environment has no PATH. */
const DEFAULT_PATH = '/usr/bin:/bin';

/**
 * Returns the absolute path of a launch's executable, using its own PATH and working directory.
 *
 * @param kind - `usage` if the user wrote the command
 * @throws UserError (GONG-E035) when there is none
 */
export function resolveExecutablePath(
  { command, cwd = '.', env }: LaunchSpec,
  kind: UserErrorKind = 'infrastructure',
): string {
  const isPath = command.includes(path.sep);
  const searched = env['PATH'] ?? process.env['PATH'] ?? DEFAULT_PATH;
  const folders = isPath ? [''] : searched.split(path.delimiter);
  const file = folders.map((folder) => path.resolve(cwd, folder, command)).find(isExecutable);
  if (file !== undefined) return file;
  throw new UserError({
    kind,
    code: 'GONG-E035',
    what: `cannot start the nodes: the program ${command} was not found`,
    why: isPath
      ? 'the file does not exist or is not executable'
      : `PATH contains no executable with that name${command.includes(' ') ? '; arguments belong in args' : ''}`,
    fix: "install the program, or correct the command in the target's launch function",
  });
}

/** Returns the first executable of that name in this process's PATH. */
export function findInPath(command: string): string | undefined {
  const folders = (process.env['PATH'] ?? '').split(path.delimiter).filter((one) => one !== '');
  return folders.map((folder) => path.join(folder, command)).find(isExecutable);
}

export function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return statSync(file).isFile();
  } catch {
    return false;
  }
}
