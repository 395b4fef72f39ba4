/** The member `init` of a server: a SQL script, or a command such as a migration tool. */
import path from 'node:path';
import type { ServerDefinition } from '../../contracts/servers.ts';
import { SECOND } from '../../lib/duration.ts';
import { errorMessage } from '../../lib/text.ts';
import { readTextFile } from '../../results/text-file.ts';
import { invalidPropertyError } from '../../targets/file/definition.ts';
import { requireExistingPath, resolveLaunchPaths } from '../../targets/file/launch-paths.ts';
import { makeCommandInit, makeScriptInit, type ServerInit } from '../server-init.ts';

const INIT_TIMEOUT_NS = 300 * SECOND;

/** @throws UserError (`usage`): GONG-E143 for an invalid member, GONG-E035 for a missing file */
export function loadInit(
  file: string,
  role: string,
  init: NonNullable<ServerDefinition['init']>,
  takesScripts: boolean,
): ServerInit {
  const member = `uses.${role}.init`;
  const folders = { workingDir: process.cwd(), folder: path.dirname(path.resolve(file)) };
  const options = { subject: `the server ${role}`, timeoutNs: INIT_TIMEOUT_NS };
  if (typeof init !== 'string') {
    const { spec } = resolveLaunchPaths(
      { ...init, args: init.args ?? [], env: init.env ?? {} },
      folders,
    );
    return makeCommandInit(`${role}.init`, spec, options);
  }
  if (!takesScripts)
    throw invalidPropertyError(file, member, 'needs a SQL server, or the form { command, args }');
  const script = requireExistingPath(member, init, folders);
  try {
    return makeScriptInit(script, readTextFile(script), options);
  } catch (error) {
    throw invalidPropertyError(file, member, `cannot be read: ${errorMessage(error)}`);
  }
}
