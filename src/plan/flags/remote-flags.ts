import { isIPv4 } from 'node:net';
import type { RemoteNodeName, RemoteWay } from '../../clusters/remote/access.ts';
import { nodeId } from '../../contracts/names.ts';
import { usageError } from '../../lib/failure-message.ts';
import { flagOfOption } from '../../lib/options/command-line.ts';
import type { GivenOptions } from '../../lib/options/values.ts';
import { plural } from '../../lib/text.ts';

/** The options that open a shell on each node of `--endpoints`, each with its further options. */
const OPTIONS_BY_WAY = {
  ssh: ['sshUnit', 'sshPid', 'sshStart', 'sshStop', 'sshLog'],
  pods: ['context', 'namespace', 'toolsImage'],
  containers: [],
} as const;

type WayName = keyof typeof OPTIONS_BY_WAY;
const WAY_NAMES = ['ssh', 'pods', 'containers'] as const;

/** These options describe the nodes of one list of endpoints. */
export const REMOTE_OPTION_NAMES: readonly (keyof GivenOptions)[] = [
  ...WAY_NAMES,
  ...Object.values(OPTIONS_BY_WAY).flat(),
  'peerAddresses',
];

const NAME_PATTERNS: Readonly<Record<WayName, RegExp>> = {
  ssh: /^[^\s-]\S*$/,
  pods: /^[a-z\d][a-z\d.-]*(?:\/[a-z\d][a-z\d-]*)?$/,
  containers: /^\/?[a-zA-Z\d][\w.-]*$/,
};

export interface RemoteSelection {
  readonly flag: string;
  readonly way: RemoteWay;
  readonly peerAddresses: readonly string[] | undefined;
}

/**
 * Returns the way in which Gong reaches the nodes of `--endpoints`, or undefined if none is named.
 *
 * @throws UserError (`usage`, GONG-E860)
 */
export async function readRemoteFlags(
  flags: GivenOptions,
  endpoints: readonly string[] | undefined,
): Promise<RemoteSelection | undefined> {
  const name = selectWay(flags);
  if (name === undefined) return undefined;
  const flag = flagOfOption(name);
  if (endpoints === undefined) {
    const why = 'the option names the nodes of a cluster that is already running';
    throw remoteFlagError(
      `${flag} needs --endpoints`,
      why,
      'pass the URL of each node, in the same order',
    );
  }
  const names = splitList(flag, flags[name] ?? '', endpoints, (one) =>
    NAME_PATTERNS[name].test(one),
  );
  const nodes = endpoints.map((url, i) => ({
    node: nodeId(`n${i + 1}`),
    name: names[i]?.replace(/^\//, '') ?? '',
    url,
  }));
  const peerAddresses =
    flags.peerAddresses === undefined
      ? undefined
      : splitList('--peer-addresses', flags.peerAddresses, endpoints, isIPv4);
  return { flag, way: await loadWay(name, nodes, flags), peerAddresses };
}

function selectWay(flags: GivenOptions): WayName | undefined {
  const [name, second] = WAY_NAMES.filter((one) => flags[one] !== undefined);
  if (name !== undefined && second !== undefined) {
    const what = `--${name} cannot be used with --${second}`;
    throw remoteFlagError(what, 'Gong reaches all nodes in the same way', 'remove one of them');
  }
  for (const way of WAY_NAMES.filter((one) => one !== name)) {
    const stray = OPTIONS_BY_WAY[way].find((one) => flags[one] !== undefined);
    if (stray !== undefined) throw strayOptionError(flagOfOption(stray), `--${way}`);
  }
  if (name === undefined && flags.peerAddresses !== undefined)
    throw strayOptionError('--peer-addresses', '--ssh, --pods or --containers');
  if (name === 'ssh' && flags.dataDir !== undefined)
    throw strayOptionError('--data-dir', '--compose, --pods or --containers');
  return name;
}

function splitList(
  flag: string,
  text: string,
  endpoints: readonly string[],
  isValid: (entry: string) => boolean,
): readonly string[] {
  const entries = text.split(',').map((one) => one.trim());
  const why = `${flag} takes one entry for each endpoint, in the same order and separated by commas`;
  const invalid = entries.find((one) => !isValid(one));
  const twice = entries.find((one, i) => entries.indexOf(one) !== i);
  if (invalid !== undefined)
    throw remoteFlagError(
      `${flag}: ${JSON.stringify(invalid)} is not valid`,
      why,
      'correct the entry',
    );
  if (twice !== undefined)
    throw remoteFlagError(
      `${flag} lists ${twice} twice`,
      why,
      'give each node its own host, pod or container',
    );
  if (entries.length === endpoints.length) return entries;
  const what = `${flag} lists ${plural(entries.length, 'node')}, but --endpoints lists ${endpoints.length}`;
  throw remoteFlagError(what, why, 'list every node in both options');
}

/** The Docker client is slow to load, so each way is loaded on demand. */
async function loadWay(
  name: WayName,
  nodes: readonly RemoteNodeName[],
  flags: GivenOptions,
): Promise<RemoteWay> {
  const { dataDir } = flags;
  if (dataDir?.startsWith('/') === false) {
    const why = 'the option names a directory in the containers';
    throw remoteFlagError(
      `--data-dir ${dataDir} is not an absolute path`,
      why,
      'begin the path with /',
    );
  }
  if (name === 'containers')
    return (await import('../../clusters/remote/containers.ts')).createContainersWay(
      nodes,
      dataDir,
    );
  if (name === 'pods')
    return (await import('../../clusters/remote/pods.ts')).createPodsWay(nodes, {
      ...readPodFlags(flags),
      dataDir,
    });
  const { sshUnit: unit, sshPid: pidCommand, sshStart: startCommand, sshLog: logFile } = flags;
  if (unit !== undefined && (pidCommand ?? startCommand) !== undefined) {
    const what = `--ssh-unit cannot be used with ${pidCommand === undefined ? '--ssh-start' : '--ssh-pid'}`;
    throw remoteFlagError(
      what,
      'systemd finds and starts the process of a unit',
      'remove one of them',
    );
  }
  if (startCommand !== undefined && pidCommand === undefined)
    throw strayOptionError('--ssh-start', '--ssh-pid');
  const { sshStop: stopCommand } = flags;
  if (stopCommand !== undefined && startCommand === undefined)
    throw strayOptionError('--ssh-stop', '--ssh-start');
  const { createSshWay } = await import('../../clusters/remote/ssh.ts');
  return createSshWay(nodes, { unit, pidCommand, startCommand, stopCommand, logFile });
}

function readPodFlags({ kubeconfig, context, namespace = '', toolsImage }: GivenOptions) {
  const clusterFlags = Object.entries({ kubeconfig, context }).flatMap(([name, value]) =>
    value === undefined || value === '' ? [] : `--${name}=${value}`,
  );
  if (clusterFlags.length === 0 || !/^[a-z\d][a-z\d-]*$/.test(namespace)) {
    throw remoteFlagError(
      `--pods needs ${clusterFlags.length === 0 ? '--kubeconfig or --context' : 'a valid --namespace'}`,
      'the current context of kubectl could be another cluster than you intend',
      'name the cluster and the namespace, as in --context staging --namespace store',
    );
  }
  return { clusterFlags, namespace, toolsImage };
}

function strayOptionError(flag: string, needed: string): Error {
  return remoteFlagError(
    `${flag} needs ${needed}`,
    'the option has no effect alone',
    `pass ${needed}, or remove ${flag}`,
  );
}

function remoteFlagError(what: string, why: string, fix: string): Error {
  return usageError({ code: 'GONG-E860', what, why, fix });
}
