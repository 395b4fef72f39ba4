import { randomBytes } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import type { RequestLimit } from '../contracts/footprint.ts';
import type { Target } from '../contracts/target.ts';
import { usageError } from '../lib/failure-message.ts';
import type { RunFlags } from '../lib/options/values.ts';
import { type Defect, DEFECTS } from '../raft/defects/index.ts';
import { CLIENT_BUGS, type ClientBug, isClientBug } from '../targets/client-bugs.ts';
import { makePlantedTarget } from '../targets/planted/index.ts';
import { type IsolationBugDefinition, PLANTED_STORES } from '../targets/planted/stores.ts';
import { makeRaftTarget } from '../targets/raft/index.ts';
import { selectClusterKind } from './cluster-kinds/index.ts';
import type { ClusterKind } from './cluster-kinds/kind.ts';
import { adaptKindToTarget } from './cluster-kinds/local.ts';
import { findTarget, type FoundTarget } from './find-target.ts';
import { acceptEndpoints, readEndpoints, resolveEndpoints } from './flags/endpoints-flag.ts';
import { parseDurationFlag, requireOneOf, splitSetting } from './flags/flag-values.ts';
import { applyIsolationFlag } from './flags/isolation-flag.ts';
import { isWorkloadSetting } from './flags/load-flags.ts';
import { applyRequestLimit } from './flags/request-limit-flag.ts';
import { describeUntestedRelease } from './named-version.ts';
import { requireSupportedPlatform } from './platform.ts';

type PlantedBug = Defect | ClientBug | IsolationBugDefinition;

/** The part of the system under test that no report of its servers can change. */
export interface LoadedSystem extends FoundTarget {
  readonly clusterKind: ClusterKind;
  /** The bug planted in every node or in the clients, if any. */
  readonly defect: PlantedBug | undefined;
  /** The node URLs of a running cluster; undefined if Gong starts the cluster. */
  readonly endpoints: readonly string[] | undefined;
  /** Undefined unless the target's `meter` is in force. */
  readonly requestLimit?: RequestLimit | undefined;
  /** See `ClusterKind.unsupportedFaults`. */
  readonly unsupportedFaults: ReadonlyMap<string, string>;
  readonly readMode: string;
  /** The settings that the user passed, without defaults. */
  readonly explicitSettings: Readonly<Record<string, string>>;
  /** The names in `--set`, apart from the settings of workloads. */
  readonly namedSettings: readonly string[];
  /** See `AcceptedEndpoints.replacedSettings`. */
  readonly replacedSettings: readonly string[];
  /** Warnings about an untested release, and about options that may have no effect. */
  readonly warnings: readonly string[];
  /** The prefix added to every key that is sent to the store. */
  readonly keyPrefix: string | undefined;
  /** See `ClientContext.storesNothing`. */
  readonly storesNothing?: boolean;
  readonly hookTimeoutNs: number;
}

/**
 * Loads the target, and checks that it suits the cluster kind.
 *
 * @param request - see `PlanRequest`
 * @throws UserError (`usage`)
 */
export async function loadSystem(
  all: RunFlags,
  request: {
    readonly keyPrefix?: string | undefined;
    readonly clusterKind?: ClusterKind | undefined;
    readonly storesNothing?: boolean;
  } = {},
): Promise<LoadedSystem> {
  const flags = { ...all, set: all.set.filter((pair) => !isWorkloadSetting(pair)) };
  requireSupportedPlatform(flags);
  const listed = readEndpoints(flags);
  const requested = request.clusterKind ?? (await selectClusterKind(flags, listed));
  const hookTimeoutNs = parseDurationFlag('--hook-timeout', flags.hookTimeout);
  const defect = parseDefectFlag(flags, requested);
  const { storesNothing = false } = request;
  const found = await findTarget(flags, requested, createPlantedBugTarget(defect), storesNothing);
  const { target, isUserTarget } = found;
  const given = Object.fromEntries(flags.set.map(splitSetting));
  const accepted = listed && acceptEndpoints(found, listed, given);
  const endpoints = await resolveEndpoints(flags, target, {
    endpoints: accepted?.urls,
    settings: given,
  });
  // Only the target can complete the endpoints, or find them in a kubeconfig file.
  const selected = endpoints === listed ? requested : await selectClusterKind(flags, endpoints);
  const clusterKind = adaptKindToTarget(selected, target);
  requireLaunchableTarget(flags, clusterKind, found);
  const readMode = flags.readMode ?? target.readModes[0] ?? '';
  requireOneOf('--read-mode', readMode, target.readModes);
  const { mayHaveKeys = isUserTarget } = clusterKind;
  // Simultaneous runs and the shards of a benchmark may start in the same millisecond.
  const unique = `${Date.now().toString(36)}${randomBytes(3).toString('hex')}`;
  return {
    ...found,
    clusterKind,
    defect,
    endpoints,
    requestLimit: applyRequestLimit(
      flags.requestLimit,
      target,
      !clusterKind.startsNodes && !storesNothing,
    ),
    unsupportedFaults: new Map(
      [
        ...(clusterKind.unsupportedFaults ?? []),
        ...(clusterKind.probeUnsupportedFaults?.() ?? []),
      ].filter(([name]) => !Object.hasOwn(target.faults ?? {}, name)),
    ),
    readMode,
    explicitSettings: applyIsolationFlag(target, given, flags.isolation),
    namedSettings: Object.keys(given),
    replacedSettings: accepted?.replacedSettings ?? [],
    warnings: [...describeUntestedRelease(found, clusterKind), ...(accepted?.warnings ?? [])],
    keyPrefix: request.keyPrefix ?? (mayHaveKeys && !storesNothing ? `gong-${unique}-` : undefined),
    ...(storesNothing && { storesNothing }),
    hookTimeoutNs,
  };
}

/** Whether the guarantee of a run is known only when Gong has started its nodes. */
export function readsSettingsAfterStart({
  target,
  clusterKind,
}: Pick<LoadedSystem, 'target' | 'clusterKind'>): boolean {
  return clusterKind.isUserConfigured === true && target.readServerSettings !== undefined;
}

/** @throws UserError (`usage`): GONG-E063 for an unknown bug, GONG-E280 if it cannot be planted */
function parseDefectFlag(flags: RunFlags, kind: ClusterKind): PlantedBug | undefined {
  const { defect: name, target } = flags;
  if (name === undefined) return undefined;
  requireOneOf('--defect', name, [
    ...DEFECTS.keys(),
    ...CLIENT_BUGS.keys(),
    ...PLANTED_STORES.keys(),
  ]);
  const ofClients = CLIENT_BUGS.get(name);
  if (ofClients !== undefined) return ofClients;
  const conflict = [
    target === 'raft' ? undefined : `--target ${target}`,
    kind.runsLocalPrograms && kind.loadTarget === undefined ? undefined : kind.flag,
    flags.start === undefined ? undefined : '--start',
  ].find((word) => word !== undefined);
  if (conflict === undefined) return DEFECTS.get(name) ?? PLANTED_STORES.get(name);
  throw usageError({
    code: 'GONG-E280',
    what: `--defect ${name} cannot be used with ${conflict}`,
    why: 'server bugs can be planted only in the reference Raft node, as a local process',
    fix: `remove ${conflict}, or plant a client bug: --defect ${[...CLIENT_BUGS.keys()].join(', or ')}`,
  });
}

const BUGGY_NODE_ENTRY_PATH = fileURLToPath(
  new URL('../raft/defects/process/main.ts', import.meta.url),
);

/** Planted bugs run in a separate program, because the production node has no switch for them. */
function createPlantedBugTarget(bug: PlantedBug | undefined): Target | undefined {
  if (bug === undefined || isClientBug(bug)) return undefined;
  const store = PLANTED_STORES.get(bug.name);
  return store === undefined
    ? makeRaftTarget(BUGGY_NODE_ENTRY_PATH, [bug.name])
    : makePlantedTarget(store);
}

function requireLaunchableTarget(
  flags: RunFlags,
  kind: ClusterKind,
  { target, isUserTarget }: FoundTarget,
): void {
  kind.requireTarget?.(target, isUserTarget);
  if (kind.runsLocalPrograms && target.launch === undefined) {
    throw usageError({
      code: 'GONG-E149',
      what: `Gong cannot start ${target.name}`,
      why: 'the target has no launch function',
      fix:
        target.container === undefined
          ? `test a running cluster with --endpoints URL,…${isUserTarget ? ', pass --start COMMAND, or add launch to the target' : ''}`
          : 'pass --cluster docker',
    });
  }
  const hasCount = (kind.nodeCount ?? flags.nodes) !== undefined;
  if (!isUserTarget || hasCount || target.nodesDefault !== undefined) return;
  throw usageError({
    code: 'GONG-E149',
    what: `--target ${flags.target} requires --nodes`,
    why: 'with a default node count, unreplicated nodes would be tested as one store and show false violations',
    fix: 'pass --nodes 1 for a single-process store, or the number of replicas; or declare nodes in the target file',
  });
}
