import path from 'node:path';
import type { ComposeStack } from '../../clusters/docker/compose/stack.ts';
import { formatSubnet, parseSubnet } from '../../clusters/docker/subnets.ts';
import type { Target } from '../../contracts/target.ts';
import { usageError } from '../../lib/failure-message.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import { TARGETS } from '../../targets/index.ts';
import { NODE_COUNT_MAX } from './endpoints-flag.ts';
import { type ArrangedStack, arrangeStack } from './arrange-services.ts';
import { parseIntegerFlag, splitSetting } from './flag-values.ts';
import { flagOfOption } from '../../lib/options/command-line.ts';
import type { GivenOptions, RunFlags } from '../../lib/options/values.ts';

/** A hunt resolves dozens of configurations, and each call of Compose takes a while. */
const loadedStacks = new Map<string, Promise<ComposeStack>>();

const COMPOSE_PROBE_FIX =
  "check the node's configuration in the Compose file, and that --services and --ports name the servers and their client port";

function conflictError(what: string, why: string, fix: string): Error {
  return usageError({ code: 'GONG-E221', what, why, fix });
}

/**
 * Loads the stack that `--compose` and its options describe. Returns undefined without
 * `--compose`.
 *
 * @throws UserError (`usage`): GONG-E220 for the file, GONG-E221 for conflicting options
 */
export async function readComposeFlags(
  flags: GivenOptions & Pick<RunFlags, 'cluster'>,
): Promise<ArrangedStack | undefined> {
  const { compose = [], services, ports, nodes, target = '' } = flags;
  const [file, ...overrides] = [compose].flat();
  if (file === undefined) {
    const isRemote = (flags.pods ?? flags.containers ?? flags.ssh) !== undefined;
    const option = (['services', 'ports', 'dataDir', 'egress'] as const).find(
      (one) => flags[one] !== undefined && (one !== 'dataDir' || !isRemote),
    );
    if (option === undefined) return undefined;
    throw conflictError(
      `${flagOfOption(option)} needs --compose`,
      'the option describes the nodes of a Compose file',
      'pass --compose compose.yaml',
    );
  }
  if (flags.endpoints !== undefined || !['local', 'docker'].includes(flags.cluster)) {
    const other = flags.endpoints === undefined ? `--cluster ${flags.cluster}` : '--endpoints';
    throw conflictError(
      `--compose cannot be used with ${other}`,
      'Gong starts its own copy of the stack in containers',
      `remove ${other}`,
    );
  }
  const [clientPort, peerPort, ...rest] = (ports?.split(',') ?? []).map((port) =>
    parseIntegerFlag('--ports', port.trim(), { min: 1, max: 65_535 }),
  );
  if (rest.length > 0)
    throw conflictError(
      `--ports ${ports} lists too many ports`,
      'the option takes the client port and the peer port',
      'for example --ports 2379,2380',
    );
  const builtIn = TARGETS.get(target)?.();
  const selection = {
    file,
    overrides,
    services: services?.split(',').map((one) => one.trim()),
    clientPort,
    peerPort,
    standardPorts: builtIn?.standardPorts,
    dataDir: flags.dataDir === undefined ? undefined : parseDataDir(flags.dataDir),
    egress:
      flags.egress === 'none'
        ? []
        : flags.egress?.split(',').map((one) => parseEgressSubnet(one.trim())),
  };
  const key = JSON.stringify([process.cwd(), selection]);
  const { loadComposeStack } = await import('../../clusters/docker/compose/stack.ts');
  const stack = await getOrCreate(loadedStacks, key, () => loadComposeStack(selection));
  const count = stack.nodes.length;
  if (count <= NODE_COUNT_MAX && (nodes === undefined || nodes === String(count)))
    return arrangeStack(stack, builtIn, Object.fromEntries(flags.set?.map(splitSetting) ?? []));
  throw conflictError(
    `the Compose file has ${count} nodes`,
    count > NODE_COUNT_MAX ? `a run supports at most ${NODE_COUNT_MAX}` : `--nodes is ${nodes}`,
    'select the nodes with --services, and remove --nodes',
  );
}

function parseDataDir(text: string): string {
  const directory = path.posix.resolve('/', text);
  if (text.startsWith('/') && directory !== '/') return directory.split('$').join('$$');
  throw conflictError(
    `invalid --data-dir ${text}`,
    "the option takes the absolute path of a directory in the nodes' containers, other than /",
    'for example --data-dir /var/lib/store',
  );
}

function parseEgressSubnet(text: string): string {
  const subnet = parseSubnet(text.includes('/') ? text : `${text}/32`);
  if (subnet !== undefined) return formatSubnet(subnet);
  throw conflictError(
    `invalid --egress ${text}`,
    'the option takes IPv4 addresses or subnets, or none',
    'for example --egress 192.0.2.7,198.51.100.0/24',
  );
}

/**
 * Returns the target without the features that need nodes which Gong configured.
 *
 * @throws UserError (`usage`, GONG-E221) if the target cannot test such nodes
 */
export function adaptTargetToUserNodes(target: Target, flag: string, isFile: boolean): Target {
  const isStart = flag === '--start';
  if (target.loadClusterAccess !== undefined || (isStart && target.withSettings !== undefined)) {
    throw conflictError(
      `${flag} cannot be used with ${target.name}`,
      "the target's clients depend on how the nodes are configured",
      target.loadClusterAccess === undefined
        ? 'write a target file, which can use a built-in client (docs/guides/own-store.md); or pass --compose or --endpoints'
        : 'start the cluster yourself and pass --kubeconfig',
    );
  }
  const ofBuiltIn = [
    'admin',
    'bootstrap',
    'dataFiles',
    ...(isStart ? ['versions'] : []),
    // The faults of a hunt are chosen before the servers can report their durability.
    ...(target.withSettings === undefined ? [] : ['survivesWith']),
  ];
  const omitted = ['damage', 'huntSettings', 'container', ...(isFile ? [] : ofBuiltIn)];
  const withSettings = target.withSettings?.bind(target);
  return {
    ...target,
    ...Object.fromEntries(omitted.map((name) => [name, undefined])),
    ...(!isFile && !isStart && { probeFix: COMPOSE_PROBE_FIX }),
    ...(withSettings && {
      withSettings: (settings, endpoints) =>
        adaptTargetToUserNodes(withSettings(settings, endpoints, true), flag, isFile),
    }),
  };
}
