import { existsSync, statSync } from 'node:fs';
import path from 'node:path';
import type { LaunchSpec } from '../../contracts/target.ts';
import { UserError } from '../../lib/user-error.ts';

const PROGRAM_FILE_PATTERN = /\.(?:[cm]?[jt]s|py|rb|sh|jar|java|dll|php|pl|lua|exs|go)$/;

/** The directories in which a target file's relative paths are resolved, in this order. */
export interface SearchDirectories {
  /** Gong's working directory. */
  readonly workingDir: string;
  /** The directory of the target file. */
  readonly folder: string;
}

export interface LaunchPathResolution {
  readonly spec: LaunchSpec;
  /** A note for each path argument that does not exist. The node may create it itself. */
  readonly missing: readonly string[];
}

/**
 * Resolves relative paths that do not exist in the node's working directory against the target
 * file's directory.
 *
 * @param dataDir - the node's data directory, which does not exist yet
 * @throws UserError (`usage`, GONG-E035) when the command or `cwd` is not found
 */
export function resolveLaunchPaths(
  spec: LaunchSpec,
  searchDirs: SearchDirectories,
  dataDir?: string,
): LaunchPathResolution {
  const { workingDir, folder } = searchDirs;
  const given = path.resolve(workingDir, spec.cwd ?? '');
  const isInData =
    dataDir !== undefined && (given + path.sep).startsWith(path.resolve(dataDir) + path.sep);
  const cwd =
    spec.cwd === undefined || isInData ? given : requireExistingPath('cwd', spec.cwd, searchDirs);
  const missing: string[] = [];
  const args = spec.args.map((text) => {
    if (!isRelativePath(text) || existsSync(path.resolve(cwd, text))) return text;
    const found = findExistingPath(searchDirs, text);
    // SAFETY: such a node means its own `./data` or `nodes.conf`, and must not write to those of the user.
    if (isInData && found !== undefined && !isProgram(found)) {
      missing.push(
        `${text} is relative to the node's data directory; to use ${found}, pass that path`,
      );
      return text;
    }
    if (found === undefined && /^\.\.?[/\\]/.test(text)) {
      missing.push(`${text} exists neither in ${cwd} nor in ${folder}`);
    }
    return found ?? text;
  });
  // A bare command name is looked up in PATH.
  const isPath = /[/\\]/.test(spec.command) && !path.isAbsolute(spec.command);
  const command = isPath ? requireExistingPath('command', spec.command, searchDirs) : spec.command;
  return { spec: { ...spec, command, args, ...(spec.cwd === undefined ? {} : { cwd }) }, missing };
}

export function requireExistingPath(
  what: string,
  text: string,
  searchDirs: SearchDirectories,
): string {
  const found = findExistingPath(searchDirs, text);
  if (found !== undefined) return found;
  throw new UserError({
    kind: 'usage',
    code: 'GONG-E035',
    what: `cannot start the nodes: ${text} does not exist`,
    why: path.isAbsolute(text)
      ? `the target file names this path as ${what}`
      : `the ${what} from the target file exists neither in ${searchDirs.workingDir} nor in ` +
        searchDirs.folder,
    fix: `correct ${what} in the target file`,
  });
}

function isProgram(file: string): boolean {
  return PROGRAM_FILE_PATTERN.test(file) && statSync(file).isFile();
}

/** Excludes options, and arguments that contain neither a dot nor a slash. */
function isRelativePath(text: string): boolean {
  return /^[^-].*[./\\]|^\.\.?[/\\]/.test(text) && !path.isAbsolute(text);
}

function findExistingPath(
  { workingDir, folder }: SearchDirectories,
  text: string,
): string | undefined {
  return [workingDir, folder].map((directory) => path.resolve(directory, text)).find(existsSync);
}
