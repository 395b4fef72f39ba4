import path from 'node:path';
import { UserError } from '../../lib/user-error.ts';
import { type FoundProgram, LAUNCHERS, requireProgram } from '../install/find.ts';

/**
 * The server of a database, which needs the tools that come with it.
 *
 * @throws UserError (`infrastructure`): GONG-E402 when it is missing, GONG-E468 when its tools cannot run here
 */
export function requireServer(target: string, version: string | undefined): FoundProgram {
  const program = requireProgram(target, version);
  const { file, root } = program;
  if (root === undefined || path.dirname(file) !== path.join(root, LAUNCHERS)) return program;
  throw new UserError({
    kind: 'infrastructure',
    code: 'GONG-E468',
    what: `the fetched ${target} cannot run on this machine`,
    why: "its tools need a newer C library than this machine's",
    fix: 'start a server yourself, and pass --endpoints URL; or run Gong on Debian 12 or newer',
  });
}
