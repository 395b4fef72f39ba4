/** Builds the target from `--target`, `--client`, `--start` and `--bin`. */
import { existsSync, statSync } from 'node:fs';
import path from 'node:path';
import type { LaunchSpec, Target } from '../contracts/target.ts';
import { usageError } from '../lib/failure-message.ts';
import { shellQuote } from '../lib/text.ts';
import { isTargetFileSpecifier, type LoadedTarget, loadTargetFile } from '../targets/file/load.ts';
import type { UserCodeBoundary } from '../targets/file/user-code.ts';
import { makePlainHttpTarget } from '../targets/http/plain-target.ts';
import { TARGETS } from '../targets/index.ts';
import { splitVersion } from '../targets/install/catalog.ts';
import { isExecutable } from '../targets/install/command.ts';
import { loadDriverTarget, omitClientMembers } from '../targets/messages/driver-target.ts';
import { buildStartMembers, prefixLastCommandWithExec } from '../targets/start-command.ts';
import type { ClusterKind } from './cluster-kinds/kind.ts';
import { adaptTargetToUserNodes } from './flags/compose-flags.ts';
import { namesProgram, parseNamedVersion } from './named-version.ts';
import { splitSetting } from './flags/flag-values.ts';
import { DEFAULT_RUN_FLAGS, type RunFlags } from '../lib/options/values.ts';
import { flagOfOption } from '../lib/options/command-line.ts';
import { loadServers, type Server } from './service/servers.ts';
import { makeServiceTarget } from './service/target.ts';

export interface FoundTarget {
  readonly target: Target;
  /** True if the user's file, command or driver describes the nodes. */
  readonly isUserTarget: boolean;
  /** The version of the program that `--target NAME@VERSION` selects. */
  readonly namedVersion?: string | undefined;
  /** The error boundary of a target file. */
  readonly targetCode?: UserCodeBoundary | undefined;
  /** Returns an uncaught error of a target file, or a violation of the message protocol. */
  readonly uncaughtError: () => Error | undefined;
}

/**
 * @param needsNoClient - true under the user's own load, for which the address of a server suffices
 * @throws UserError (`usage`)
 */
export async function findTarget(
  flags: RunFlags,
  kind: ClusterKind,
  builtIn?: Target,
  needsNoClient = false,
): Promise<FoundTarget> {
  if (kind.loadTarget !== undefined) return { ...(await kind.loadTarget()), isUserTarget: true };
  const { client, start, isolation = null } = flags;
  if (start !== undefined)
    refuseOptions(
      flags,
      '--start',
      ['endpoints', 'compose'],
      'both options say where the nodes run',
    );
  const hasUserNodes = start !== undefined || !kind.startsNodes || kind.isUserConfigured === true;
  const isDefault = flags.target === DEFAULT_RUN_FLAGS.target;
  const plain = needsNoClient && isDefault && hasUserNodes ? makePlainHttpTarget() : undefined;
  if (isDefault && start !== undefined && (client ?? plain) === undefined) {
    throw usageError({
      code: 'GONG-E614',
      what: '--start needs a client for the store',
      why: 'the command starts the nodes, but says nothing about their API',
      fix: 'add --client COMMAND, or --target with a target file or a built-in target such as etcd',
    });
  }
  refuseUrlAsTarget(flags.target);
  const file =
    isTargetFileSpecifier(flags.target) && !namesProgram(flags.target)
      ? await loadTargetFile(flags.target, flags.moduleScope)
      : undefined;
  const isDriverAlone = isDefault && hasUserNodes && client !== undefined;
  const named = isDriverAlone
    ? undefined
    : (file?.target ?? builtIn ?? plain ?? makeBuiltInTarget(flags.target));
  if (client !== undefined && named?.loadClusterAccess !== undefined) {
    throw usageError({
      code: 'GONG-E614',
      what: `--client cannot be used with ${named.name}`,
      why: "only the target's own clients have the credentials and the namespace of the run",
      fix: 'remove --client, or remove --target and pass --endpoints URL,…',
    });
  }
  const spec = client === undefined ? file?.driver?.spec : parseProgramFlag('--client', client);
  const settings = Object.fromEntries(flags.set.map(splitSetting));
  const base = file?.driver?.declared ?? omitClientMembers(named ?? {});
  const driver = spec && (await loadDriverTarget({ spec, isolation, settings }, base));
  let target = driver?.target ?? named ?? makeBuiltInTarget(flags.target);
  if (kind.isUserConfigured === true)
    target = adaptTargetToUserNodes(target, kind.flag, file !== undefined);
  if (start !== undefined) {
    const adapted = adaptTargetToUserNodes(target, '--start', file !== undefined);
    target = { ...adapted, ...buildStartMembers(start, (given) => adapted.resolveSettings(given)) };
  }
  const servers = file === undefined ? [] : await loadUsedServers(file, kind, flags.moduleScope);
  if (servers.length > 0) target = makeServiceTarget(target, servers, settings);
  return {
    target,
    isUserTarget: file !== undefined || isDriverAlone || start !== undefined,
    namedVersion: file === undefined ? parseNamedVersion(flags, kind) : undefined,
    targetCode: file?.code,
    uncaughtError: () =>
      file?.code.uncaughtError ??
      servers.map(({ code }) => code?.uncaughtError).find(Boolean) ??
      driver?.protocolError(),
  };
}

/** The servers of a running cluster or of a Compose file are the user's. */
async function loadUsedServers(
  { uses, code }: LoadedTarget,
  kind: ClusterKind,
  moduleScope: string | undefined,
): Promise<readonly Server[]> {
  if (Object.keys(uses).length === 0 || !kind.startsNodes || kind.isUserConfigured === true)
    return [];
  if (kind.runsLocalPrograms) return loadServers(code.file, uses, moduleScope);
  throw usageError({
    code: 'GONG-E960',
    what: `${kind.flag} cannot start the servers that ${code.file} uses`,
    why: 'Gong starts those servers as local processes',
    fix: 'pass --cluster local or netns, or describe all containers in a file for --compose',
  });
}

/** The error does not repeat the URL, which may contain a password. */
function refuseUrlAsTarget(specifier: string): void {
  const scheme = /^([a-z][a-z\d+.-]*):\/\//i.exec(specifier)?.[1]?.toLowerCase();
  if (scheme === undefined) return;
  const store = [...TARGETS.keys()].find((name) => scheme.startsWith(name)) ?? 'NAME';
  throw usageError({
    code: 'GONG-E063',
    what: '--target cannot be a URL',
    why: '--target names a kind of store or a target file, and --endpoints has its address',
    fix: scheme.startsWith('http')
      ? `to measure an HTTP API: gong bench --endpoints ${scheme}://HOST:PORT --request 'GET /PATH'; to check its consistency, create a target file with gong init`
      : `pass --target ${store} --endpoints URL, or --endpoints env:NAME for a URL with a login`,
  });
}

function makeBuiltInTarget(specifier: string): Target {
  const name = splitVersion(specifier).target;
  const make = TARGETS.get(name);
  if (make !== undefined) return make();
  throw usageError({
    code: 'GONG-E063',
    what: `unknown target: --target ${name}`,
    why: `the built-in targets are ${[...TARGETS.keys()].join(', ')}; a custom target is given by its file path`,
    fix: `pass --target raft, or a path such as --target ./${name}.ts`,
  });
}

/**
 * Parses the name of a file, or else a shell command.
 *
 * @throws UserError (`usage`, GONG-E035) if the text is empty, or the file is not executable
 */
export function parseProgramFlag(flag: string, text: string): LaunchSpec {
  const isFile = existsSync(text) && statSync(text).isFile();
  if (isFile && isExecutable(text)) return { command: path.resolve(text), args: [], env: {} };
  if (!isFile && text.trim() !== '')
    return { command: 'sh', args: ['-c', prefixLastCommandWithExec(text)], env: {} };
  throw usageError({
    code: 'GONG-E035',
    what: isFile ? `${flag} ${text} is not executable` : `${flag} is empty`,
    why: `${flag} takes an executable file or a shell command`,
    fix: `${isFile ? `run chmod +x ${shellQuote(text)}, or ` : ''}pass a command such as ${flag} 'python3 main.py'`,
  });
}

/** @throws UserError (`usage`, GONG-E614) if one of the options differs from its default */
export function refuseOptions(
  flags: RunFlags,
  flag: string,
  names: readonly (keyof RunFlags)[],
  why: string,
): void {
  const name = names.find((one) => flags[one] !== DEFAULT_RUN_FLAGS[one]);
  if (name === undefined) return;
  throw usageError({
    code: 'GONG-E614',
    what: `${flag} cannot be used with ${flagOfOption(name)}`,
    why,
    fix: `remove ${flagOfOption(name)} or ${flag}`,
  });
}
