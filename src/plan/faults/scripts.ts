import fs from 'node:fs';
import type { Nemesis, PlannedFault } from '../../contracts/nemesis.ts';
import { usageError } from '../../lib/failure-message.ts';

/**
 * Returns the fault scripts that the plan calls (`--nemesis exec:./cut.sh`).
 *
 * @throws UserError (`usage`, GONG-E150) if a script cannot be executed
 */
export function listFaultScripts(
  plan: readonly PlannedFault[],
  nemeses: ReadonlyMap<string, Nemesis>,
): readonly string[] {
  const hooked = plan.filter(({ kind }) => nemeses.get(kind)?.buildShapeFromName !== undefined);
  const scripts = [...new Set(hooked.map(({ shape }) => shape))];
  for (const script of scripts) {
    const why = findScriptProblem(script);
    if (why === undefined) continue;
    throw usageError({
      code: 'GONG-E150',
      what: `cannot run the fault script ${script}`,
      why,
      fix: 'make the script executable (chmod +x) and start it with a line such as #!/bin/sh',
    });
  }
  return scripts;
}

function findScriptProblem(script: string): string | undefined {
  try {
    if (!fs.statSync(script).isFile()) return 'the path is not a regular file';
    fs.accessSync(script, fs.constants.X_OK);
    return findInterpreterProblem(script);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT')
      return 'the file does not exist (relative paths start at the current directory)';
    return code === 'EACCES' ? 'the file is not executable' : String(error);
  }
}

/** Enough bytes to contain the shebang line. */
const SHEBANG_READ_BYTES = 256;

/** Detects a missing interpreter, which the OS would misreport as a missing script. */
function findInterpreterProblem(script: string): string | undefined {
  const interpreter = /^#![ \t]*([^ \t\n\0]+)/.exec(readFileHead(script))?.[1];
  if (interpreter === undefined || fs.existsSync(interpreter)) return undefined;
  return interpreter.endsWith('\r')
    ? 'the script has Windows line endings (CR LF), so its #! line names no valid interpreter'
    : `the interpreter ${interpreter} in the script's #! line does not exist`;
}

function readFileHead(script: string): string {
  let file: number;
  try {
    file = fs.openSync(script, 'r');
  } catch {
    // A file can be executable without being readable.
    return '';
  }
  try {
    const head = Buffer.alloc(SHEBANG_READ_BYTES);
    return head.toString('latin1', 0, fs.readSync(file, head, 0, SHEBANG_READ_BYTES, 0));
  } finally {
    fs.closeSync(file);
  }
}
