/** The member `init` of a server: a SQL script, or a command such as a migration tool. */
import path from 'node:path';
import type { ServerAccess, ServerDefinition, StartedServers } from '../../contracts/servers.ts';
import { formatDuration, MILLISECOND, SECOND } from '../../lib/duration.ts';
import { usageError } from '../../lib/failure-message.ts';
import { errorMessage } from '../../lib/text.ts';
import { unlessAborted } from '../../lib/unless-aborted.ts';
import { readTextFile } from '../../results/text-file.ts';
import { invalidPropertyError } from '../../targets/file/definition.ts';
import { requireExistingPath, resolveLaunchPaths } from '../../targets/file/launch-paths.ts';
import type { LaunchSpec } from '../../contracts/target.ts';

const INIT_TIMEOUT_NS = 300 * SECOND;

export interface InitContext {
  /** The URL of the server's first node, as `Cluster.url` gives it. */
  readonly url: string;
  readonly access: ServerAccess;
  readonly cluster: StartedServers;
  readonly signal: AbortSignal;
}

/** @throws UserError (`usage`, GONG-E961) */
export type ServerInit = (context: InitContext) => Promise<void>;

/** @throws UserError (`usage`): GONG-E143 for an invalid member, GONG-E035 for a missing file */
export function loadInit(
  file: string,
  role: string,
  init: NonNullable<ServerDefinition['init']>,
  takesScripts: boolean,
): ServerInit {
  const member = `uses.${role}.init`;
  const folders = { workingDir: process.cwd(), folder: path.dirname(path.resolve(file)) };
  if (typeof init !== 'string') {
    const { spec } = resolveLaunchPaths(
      { ...init, args: init.args ?? [], env: init.env ?? {} },
      folders,
    );
    return (context) => runCommand(role, spec, context);
  }
  if (!takesScripts)
    throw invalidPropertyError(file, member, 'needs a SQL server, or the form { command, args }');
  const script = requireExistingPath(member, init, folders);
  try {
    const text = readTextFile(script);
    return ({ url, access, signal }) =>
      unlessAborted(Promise.resolve(access.runScript?.(url, text, INIT_TIMEOUT_NS)), signal).catch(
        (cause: unknown) => {
          throw usageError({
            code: 'GONG-E961',
            what: `the server ${role} rejects ${script}`,
            why: errorMessage(cause),
            fix: 'correct the script; it runs without superuser privileges, and must not contain commands of a client such as psql',
            cause,
          });
        },
      );
  } catch (error) {
    throw invalidPropertyError(file, member, `cannot be read: ${errorMessage(error)}`);
  }
}

async function runCommand(
  role: string,
  spec: LaunchSpec,
  { url, access, cluster, signal }: InitContext,
): Promise<void> {
  const { host, hostname, port } = new URL(url);
  const fill = (text: string): string =>
    text
      .replaceAll('{url}', access.formatUrl(host))
      .replaceAll('{host}', hostname)
      .replaceAll('{port}', port);
  // SAFETY: with an inherited DATABASE_URL, the tool would migrate a database of the user.
  const env = Object.entries({ DATABASE_URL: '{url}', ...spec.env }).map(([name, value]) => [
    name,
    fill(value),
  ]);
  const command = { ...spec, args: spec.args.map(fill), env: Object.fromEntries(env) };
  const timeout = AbortSignal.timeout(INIT_TIMEOUT_NS / MILLISECOND);
  try {
    await cluster.runCommand(`${role}.init`, command, AbortSignal.any([signal, timeout]));
  } catch (cause) {
    if (signal.aborted) return;
    throw usageError({
      code: 'GONG-E961',
      what: `the init command of the server ${role} failed`,
      why: timeout.aborted
        ? `it did not end within ${formatDuration(INIT_TIMEOUT_NS)}`
        : errorMessage(cause),
      fix: `correct the command; its output is in logs/${role}.init.log`,
      cause,
    });
  }
}
