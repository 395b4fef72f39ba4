/** Prepares a new server with the user's SQL script or command: a service's `init`, and `--init`. */
import { readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import type { ServerAccess, ServerCommand, StartedServers } from '../contracts/servers.ts';
import { formatDuration, MILLISECOND } from '../lib/duration.ts';
import { usageError } from '../lib/failure-message.ts';
import { errorMessage } from '../lib/text.ts';
import { unlessAborted } from '../lib/unless-aborted.ts';

const SCRIPT_BYTES_MAX = 2 ** 20;

export interface InitContext {
  /** The URL of the node that accepts writes, as `Cluster.url` gives it. */
  readonly url: string;
  readonly access: ServerAccess;
  readonly cluster: Pick<StartedServers, 'runCommand'>;
  readonly signal: AbortSignal;
}

/** @throws UserError (`usage`, GONG-E961) */
export type ServerInit = (context: InitContext) => Promise<void>;

export interface InitOptions {
  /** The server in messages, such as `the server db`. */
  readonly subject: string;
  readonly timeoutNs: number;
}

export function makeScriptInit(
  file: string,
  text: string,
  { subject, timeoutNs }: InitOptions,
): ServerInit {
  return ({ url, access, signal }) =>
    unlessAborted(Promise.resolve(access.runScript?.(url, text, timeoutNs)), signal).catch(
      (cause: unknown) => {
        const isLate = errorMessage(cause) === 'timeout';
        throw usageError({
          code: 'GONG-E961',
          what: `${subject} ${isLate ? 'has not finished' : 'rejects'} ${file}`,
          why: isLate ? describeTimeout(timeoutNs) : errorMessage(cause),
          fix: 'correct the script; it runs without superuser privileges, and must not contain commands of a client such as psql',
          cause,
        });
      },
    );
}

/** @param log - the name of the command's log, without its extension */
export function makeCommandInit(
  log: string,
  command: ServerCommand,
  { subject, timeoutNs }: InitOptions,
): ServerInit {
  return async (context) => {
    const { cluster, signal } = context;
    const timeout = AbortSignal.timeout(timeoutNs / MILLISECOND);
    try {
      const hidden = context.access.clientEnvironment?.hidden;
      const stop = AbortSignal.any([signal, timeout]);
      await cluster.runCommand(log, { ...aimCommand(command, context), hidden }, stop);
    } catch (cause) {
      if (signal.aborted) return;
      throw usageError({
        code: 'GONG-E961',
        what: `the init command of ${subject} failed`,
        why: timeout.aborted ? describeTimeout(timeoutNs) : errorMessage(cause),
        fix: `correct the command; its output is in logs/${log}.log`,
        cause,
      });
    }
  };
}

/** SAFETY: with an inherited DATABASE_URL or PGHOST, the tool would change a database of the user. */
function aimCommand(command: ServerCommand, { url, access }: InitContext): ServerCommand {
  const { host, hostname, port } = new URL(url);
  const values: Readonly<Record<string, string>> = {
    url: access.formatUrl(host),
    host: hostname,
    port,
  };
  // `${host}` is a variable of the shell.
  const fill = (text: string): string =>
    text.replaceAll(/(?<!\$)\{(url|host|port)\}/g, (_, name: string) => values[name] ?? '');
  const { args = [] } = command;
  const { variables, replacingFlag } = access.clientEnvironment ?? {};
  const hasFlag = replacingFlag !== undefined && mentionsFlag(command, replacingFlag);
  const env = Object.entries({ DATABASE_URL: '{url}', ...(!hasFlag && variables), ...command.env });
  return {
    ...command,
    args: args.map(fill),
    env: Object.fromEntries(env.map(([name, value]) => [name, fill(value)])),
  };
}

/** Searches the command line, and the scripts that it names. */
function mentionsFlag({ command, args = [], cwd = '.' }: ServerCommand, flag: string): boolean {
  const words = [command, ...args].flatMap((one) => [one, ...one.split(/[\s'";]+/)]);
  return words.some(
    (word) => word.includes(flag) || readScript(path.resolve(cwd, word)).includes(flag),
  );
}

/** Returns no text for a word that names no small, readable file. */
function readScript(file: string): string {
  try {
    const stats = statSync(file);
    return stats.isFile() && stats.size <= SCRIPT_BYTES_MAX ? readFileSync(file, 'latin1') : '';
  } catch {
    return '';
  }
}

function describeTimeout(timeoutNs: number): string {
  return `it did not end within ${formatDuration(timeoutNs)}`;
}
