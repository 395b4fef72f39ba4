import { usageError } from '../../lib/failure-message.ts';
import { trimTrailingSlashes } from '../../lib/endpoint.ts';
import { listPlaceholders, namesPeers, requireSeparatePorts } from '../../targets/start-command.ts';
import { readComposeFlags } from '../../plan/flags/compose-flags.ts';
import { NODE_COUNT_MAX } from '../../plan/flags/endpoints-flag.ts';
import { parseIntegerFlag, requireOneOf } from '../../plan/flags/flag-values.ts';
import type { StarterSuiteOptions } from './config-file.ts';
import { STARTABLE_CLUSTERS } from '../../plan/cluster-kinds/index.ts';
import { LOCAL_CLUSTER_KIND } from '../../plan/cluster-kinds/local.ts';
import type { GivenOptions } from '../../lib/options/values.ts';

export const TARGET_MODULE_FILE_NAME = 'gong-target.ts';
export const DEFAULT_STORE_ADDRESS = 'http://127.0.0.1:8080';

export const DRAWN_FAULTS_HINT = 'Without nemeses, Gong draws the faults that the target survives.';

const BASE_PORT_RANGE = { min: 1024, max: 32_767 };
/** Partitions need a majority and a minority. */
const PARTITION_NODES_MIN = 3;

/** The options of `gong init` that say where the nodes run. */
export type PlacementFlags = Pick<
  GivenOptions,
  'start' | 'nodes' | 'cluster' | 'compose' | 'services' | 'ports' | 'egress'
>;

export interface Placement {
  /** The options of `gong run`. */
  readonly options: StarterSuiteOptions['options'];
  /** The number of nodes that Gong starts; 0 for a running store. */
  readonly nodes: number;
  /** True if the nodes of a Compose file have an etcd image. */
  readonly isEtcd?: boolean;
  /** True if the nodes do not learn each other's addresses, so that no partition can affect them. */
  readonly lacksLinks?: boolean;
}

function placementError(what: string, why: string, fix: string): Error {
  return usageError({ code: 'GONG-E387', what, why, fix });
}

/** @throws UserError (`usage`) */
export async function resolvePlacement(flags: PlacementFlags, address: string): Promise<Placement> {
  const { start, compose, ports, egress, cluster = LOCAL_CLUSTER_KIND.name } = flags;
  if (!/^https?:\/\//.test(address) || !URL.canParse(address)) {
    throw placementError(
      `--address ${address} is not an HTTP URL`,
      'gong init generates targets only for HTTP stores',
      `for example --address ${DEFAULT_STORE_ADDRESS}; for other protocols see docs/guides/own-store.md`,
    );
  }
  const local = [...STARTABLE_CLUSTERS.values()]
    .filter((kind) => kind.runsLocalPrograms)
    .map(({ name }) => name);
  requireOneOf('--cluster', cluster, local);
  if (start !== undefined && compose !== undefined)
    throw placementError(
      '--start cannot be used with --compose',
      'both options start the nodes',
      'pass only one of them',
    );
  const stack = await readComposeFlags({ ...flags, cluster });
  if (stack !== undefined && compose !== undefined) {
    const names = stack.nodes.map(({ service }) => service);
    return {
      options: {
        compose,
        services: names.join(','),
        ...(ports !== undefined && { ports }),
        ...(egress !== undefined && { egress }),
      },
      nodes: names.length,
      isEtcd: names.every((name) => /\betcd\b/.test(stack.model.services[name]?.image ?? '')),
    };
  }
  if (start !== undefined) return placeStartedNodes({ ...flags, start, cluster }, address);
  if (flags.nodes === undefined && flags.cluster === undefined)
    return { options: { endpoints: trimTrailingSlashes(address) }, nodes: 0 };
  throw placementError(
    `${flags.nodes === undefined ? '--cluster' : '--nodes'} needs --start`,
    'without a command, Gong cannot start nodes',
    "for example --start './my-store --port {port} --peer-port {peerPort} --peers {peers} --data {data}'",
  );
}

function placeStartedNodes(
  { start, cluster, nodes: count = '1' }: PlacementFlags & Record<'start' | 'cluster', string>,
  address: string,
): Placement {
  const nodes = parseIntegerFlag('--nodes', count, { min: 1, max: NODE_COUNT_MAX });
  const used = listPlaceholders(start);
  const port = Number(new URL(address).port || 80);
  const sharesAddress = STARTABLE_CLUSTERS.get(cluster)?.sharesAddress === true;
  if (sharesAddress) requireSeparatePorts(start, nodes, port);
  const options = { nodes, ...(cluster !== LOCAL_CLUSTER_KIND.name && { cluster }) };
  if (used.includes('port'))
    return { options, nodes, lacksLinks: sharesAddress && !namesPeers(start) };
  if (port <= BASE_PORT_RANGE.min || port > BASE_PORT_RANGE.max) {
    throw placementError(
      `Gong cannot start a store on port ${port}`,
      `the port must be between ${BASE_PORT_RANGE.min + 1} and ${BASE_PORT_RANGE.max}`,
      "let Gong choose the port: --start './my-store --port {port}'",
    );
  }
  // The client port of the first node is the base port plus one.
  return { options: { ...options, basePort: port - 1 }, nodes };
}

export function buildStarterSuite(
  { options, nodes }: Placement,
  isEtcd: boolean,
): StarterSuiteOptions {
  const store = isEtcd
    ? ({ target: 'etcd', name: 'etcd', workloads: ['register', 'append', 'lock'] } as const)
    : { target: `./${TARGET_MODULE_FILE_NAME}`, name: 'store' };
  if (nodes > 0) return { ...store, options, hint: DRAWN_FAULTS_HINT };
  const hint =
    "Without endpoints, Gong starts the nodes, which then support 'kill' and 'partition'.";
  return { ...store, options, nemeses: ['none'], hint };
}

/** Returns the `survives` of a generated target file. A single node may keep its data only in memory. */
export function guessSurvivedFaults({ nodes, lacksLinks }: Placement): readonly string[] {
  if (nodes <= 1) return ['pause'];
  const hasPartitions = nodes >= PARTITION_NODES_MIN && lacksLinks !== true;
  return [...(hasPartitions ? ['partition'] : []), 'kill', 'pause'];
}
