import path from 'node:path';
import { UserError } from '../../lib/user-error.ts';
import { type FoundProgram, LAUNCH_SCRIPTS_SUBDIR, requireProgram } from '../install/find.ts';

/**
 * Finds a database server and checks that its companion tools can run.
 *
 * @throws UserError (`infrastructure`): GONG-E402 if it is missing, GONG-E468 if they cannot
 */
export function requireServerProgram(target: string, version: string | undefined): FoundProgram {
  const program = requireProgram(target, version);
  const { file, root } = program;
  if (root === undefined || path.dirname(file) !== path.join(root, LAUNCH_SCRIPTS_SUBDIR))
    return program;
  throw new UserError({
    kind: 'infrastructure',
    code: 'GONG-E468',
    what: `the fetched ${target} cannot run on this machine`,
    why: "the server's tools require a newer C library than this machine has",
    fix: 'start a server yourself and pass --endpoints URL, or run Gong on Debian 12, Ubuntu 24.04 or a later release',
  });
}
