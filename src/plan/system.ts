import { randomBytes } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import type { IsolationLevel } from '../../checker/index.ts';
import { nemeses } from '../../nemesis/index.ts';
import { isFaultEffect } from '../contracts/fault-effects.ts';
import { adminCapabilities } from '../clusters/admin-operations.ts';
import type { Capability } from '../contracts/cluster.ts';
import type { Nemesis } from '../contracts/nemesis.ts';
import type { ConsistencyPromise, Target } from '../contracts/target.ts';
import type { Workload } from '../contracts/workload.ts';
import { isModulePath } from '../lib/module-path.ts';
import { listRolesByPosition } from '../lib/roles.ts';
import { type Defect, DEFECTS } from '../raft/defects/index.ts';
import { CLIENT_BUGS, type ClientBug, isClientBug, withClientBug } from '../targets/client-bugs.ts';
import { withKeyPrefix } from '../targets/key-prefix.ts';
import { makePlantedTarget } from '../targets/planted/index.ts';
import { PLANTED_STORES, type IsolationBugDefinition } from '../targets/planted/stores.ts';
import { makeRaftTarget } from '../targets/raft/index.ts';
import { describeForClients, withRenamedFunctions } from '../targets/renamed-functions.ts';
import { requireSeparateNodes } from '../targets/start-command.ts';
import { withUniqueStepKeys } from '../targets/step-keys.ts';
import { requireSupportedPlatform } from './platform.ts';
import { selectClusterKind } from './cluster-kinds/index.ts';
import type { ClusterKind } from './cluster-kinds/kind.ts';
import { adaptKindToTarget } from './cluster-kinds/local.ts';
import { loadDeclaredFaults } from './user-code/custom-nemesis.ts';
import {
  acceptEndpoints,
  NODE_COUNT_MAX,
  readEndpoints,
  resolveEndpoints,
} from './flags/endpoints-flag.ts';
import { usageError } from '../lib/failure-message.ts';
import {
  parseDurationFlag,
  parseIntegerFlag,
  requireOneOf,
  splitSetting,
} from './flags/flag-values.ts';
import { findTarget, type FoundTarget } from './find-target.ts';
import {
  describeIgnoredMembers,
  documentedAnomalies,
  requireKnownFaults,
} from './documented-anomalies.ts';
import {
  selectIsolationCheck,
  weakenGuaranteeForWorkload,
  applyIsolationFlag,
} from './flags/isolation-flag.ts';
import { describeUnappliedSettings } from './unapplied-settings.ts';
import { type WorkloadChoice, chooseWorkload } from '../targets/workload-compatibility.ts';
import type { RunFlags } from '../lib/options/values.ts';
import { needsOf, WHOLE_HISTORY_CHECKS } from '../analysis/checks/table.ts';
import { describeUntestedRelease } from './named-version.ts';
import { canDamage } from '../clusters/damage.ts';
import { makeClockNemesis } from '../../nemesis/clock.ts';
import { nameNodes } from '../clusters/launch-request.ts';
import { allowReplicaReads, parseReplicasBehind } from './replicas.ts';
import { formatDuration } from '../lib/duration.ts';

type PlantedBug = Defect | ClientBug | IsolationBugDefinition;

export interface SystemUnderTest extends WorkloadChoice, FoundTarget {
  readonly clusterKind: ClusterKind;
  /** The bug planted in every node or in the clients, if any. */
  readonly defect: PlantedBug | undefined;
  readonly nodes: number;
  /** The node URLs of a running cluster; undefined if Gong starts the cluster. */
  readonly endpoints: readonly string[] | undefined;
  readonly capabilities: ReadonlySet<Capability>;
  /** The built-in nemeses, those of the target, and the files that the run names. */
  readonly nemeses: ReadonlyMap<string, Nemesis>;
  /** See `ClusterKind.unsupportedFaults`. */
  readonly unsupportedFaults: ReadonlyMap<string, string>;
  readonly readMode: string;
  /** See `RunOptions.replicasBehind`. */
  readonly replicasBehind: readonly string[];
  readonly settings: Readonly<Record<string, string>>;
  /** The settings that the user passed, without defaults. */
  readonly explicitSettings: Readonly<Record<string, string>>;
  /** Warnings about an untested release, and about those settings that may have no effect. */
  readonly settingWarnings: readonly string[];
  /** See `PromiseContext.serverSettings`. */
  readonly serverSettings: Readonly<Record<string, string>> | undefined;
  readonly promise: ConsistencyPromise;
  /** The isolation level to check; undefined if the run is checked for linearizability. */
  readonly isolation: IsolationLevel | undefined;
  /** The anomalies that are tolerated at that level. */
  readonly allow: readonly string[] | undefined;
  /** The prefix added to every key that is sent to the store. */
  readonly keyPrefix: string | undefined;
  readonly hookTimeoutNs: number;
}

export const DEFAULT_SURVIVED_FAULTS: readonly string[] = ['partition', 'kill', 'pause'];
const DEFAULT_NODE_COUNT = 5;
const NODE_COUNT_BOUNDS = { min: 1, max: NODE_COUNT_MAX };

/**
 * Loads the target and checks that target, cluster and workload are compatible.
 *
 * @param workload - undefined to use the default workload
 * @param fromServers - the result of `Target.readServerSettings`
 * @param sharedKeyPrefix - the prefix of another process, whose keys this one uses
 * @throws UserError (`usage`)
 */
export async function loadSystemUnderTest(
  flags: RunFlags,
  workload: Workload | undefined,
  fromServers: Readonly<Record<string, string>> = {},
  sharedKeyPrefix?: string,
): Promise<SystemUnderTest> {
  requireSupportedPlatform(flags);
  const listed = readEndpoints(flags);
  const requested = await selectClusterKind(flags, listed);
  const hookTimeoutNs = parseDurationFlag('--hook-timeout', flags.hookTimeout);
  const defect = parseDefectFlag(flags, requested);
  const found = await findTarget(flags, requested, createPlantedBugTarget(defect));
  const { target, isUserTarget } = found;
  const given = Object.fromEntries(flags.set.map(splitSetting));
  const accepted = listed && acceptEndpoints(found, listed, given);
  const request = { endpoints: accepted?.urls, settings: given };
  const endpoints = await resolveEndpoints(flags, target, request);
  // Only the target can complete the endpoints, or find them in a kubeconfig file.
  const selected = endpoints === listed ? requested : await selectClusterKind(flags, endpoints);
  const clusterKind = adaptKindToTarget(selected, target);
  requireLaunchableTarget(flags, clusterKind, found);
  const readMode = flags.readMode ?? target.readModes[0] ?? '';
  requireOneOf('--read-mode', readMode, target.readModes);
  const explicitSettings = applyIsolationFlag(target, given, flags.isolation);
  const resolved = Object.entries(
    target.resolveSettings({ ...clusterKind.impliedSettings, ...explicitSettings }),
  ).filter(([name]) => name in given || accepted?.replacedSettings?.includes(name) !== true);
  const settings = Object.fromEntries(
    resolved.map(([name, value]) => [name, fromServers[name] ?? value]),
  );
  const { startsNodes: controlsNodes } = clusterKind;
  const isReported = !controlsNodes || readsSettingsAfterStart({ target, clusterKind });
  const serverSettings = isReported ? fromServers : undefined;
  const count = flags.nodes ?? String(target.nodesDefault?.(settings) ?? DEFAULT_NODE_COUNT);
  const nodes = clusterKind.nodeCount ?? parseIntegerFlag('--nodes', count, NODE_COUNT_BOUNDS);
  if (flags.start !== undefined && clusterKind.sharesAddress === true)
    requireSeparateNodes(flags.start, nodes, flags.basePort);
  const replicasBehind = parseReplicasBehind(
    flags.replicasBehind,
    clusterKind.nameNodes?.(nodes) ?? nameNodes(nodes),
  );
  const context = {
    readMode,
    settings,
    nodes,
    controlsNodes,
    ...(replicasBehind.length > 0 && { hasHiddenReplicas: true }),
    ...(serverSettings && { serverSettings }),
  };
  const compatible = chooseWorkload(target, target.promises(context), workload);
  const { model } = describeForClients(compatible.workload);
  const checksIsolation = needsOf(compatible.workload).hasLevels === true;
  const promise = allowReplicaReads(
    target.promises({ ...context, model, checksIsolation }),
    replicasBehind,
  );
  const { mayHaveKeys = isUserTarget } = clusterKind;
  // Simultaneous runs and the shards of a benchmark may start in the same millisecond.
  const unique = `${Date.now().toString(36)}${randomBytes(3).toString('hex')}`;
  const keyPrefix = sharedKeyPrefix ?? (mayHaveKeys ? `gong-${unique}-` : undefined);
  const configured = configureTarget(target, { settings, endpoints, nodes, clusterKind });
  const declared = loadDeclaredFaults({ ...found, target: configured }, hookTimeoutNs);
  const clock = makeClockNemesis({
    stepNsMin: clusterKind.libcClockStepNsMin,
    offset: promise.clockOffset,
  });
  requireKnownFaults(promise, configured);
  // Built-in clients join the keys themselves, and a workload file chooses its own.
  const joinsKeys = target.hasCustomClients !== true || isModulePath(compatible.workload.name);
  const renamed = withRenamedFunctions(configured, compatible.workload);
  const ready = joinsKeys ? renamed : withUniqueStepKeys(renamed);
  const prefixed = keyPrefix === undefined ? ready : withKeyPrefix(ready, keyPrefix);
  return {
    ...compatible,
    ...found,
    target: defect && isClientBug(defect) ? withClientBug(prefixed, defect) : prefixed,
    clusterKind,
    defect,
    nodes,
    endpoints,
    unsupportedFaults: new Map([
      ...(clusterKind.unsupportedFaults ?? []),
      ...(clusterKind.probeUnsupportedFaults?.() ?? []),
    ]),
    capabilities: supportedCapabilities(clusterKind, { ...target, survives: configured.survives }),
    ...declared,
    nemeses: new Map(declared.nemeses).set(clock.kind, clock),
    readMode,
    replicasBehind,
    settings,
    explicitSettings,
    settingWarnings: [
      ...describeUntestedRelease(found, clusterKind),
      ...(accepted?.warnings ?? []),
      ...describeIgnoredMembers(promise),
      ...describeUnappliedSettings(ready, Object.keys(given), flags),
    ],
    serverSettings,
    promise: weakenGuaranteeForWorkload(promise, compatible.workload),
    ...selectIsolationCheck({ target, promise, ...compatible }, flags),
    keyPrefix,
    hookTimeoutNs,
  };
}

/** Whether the guarantee of a run is known only when Gong has started its nodes. */
export function readsSettingsAfterStart({
  target,
  clusterKind,
}: Pick<SystemUnderTest, 'target' | 'clusterKind'>): boolean {
  return clusterKind.isUserConfigured === true && target.readServerSettings !== undefined;
}

/** Configures the target for this run. Throws a usage error if its roles need more nodes. */
function configureTarget(
  found: Target,
  run: Pick<SystemUnderTest, 'settings' | 'endpoints' | 'nodes' | 'clusterKind'>,
): Target {
  const specialized = found.withSettings?.(run.settings, run.endpoints) ?? found;
  const { requests, ...withoutRequests } = specialized;
  const configured = requests?.isAvailable?.() === false ? withoutRequests : specialized;
  const further = configured.survivesWith?.(run.settings, run.nodes) ?? [];
  const survives = [...(configured.survives ?? DEFAULT_SURVIVED_FAULTS), ...further];
  const target = further.length === 0 ? configured : { ...configured, survives };
  if (target.roles === undefined) return target;
  // Endpoints list only the nodes that serve clients.
  if (!run.clusterKind.startsNodes) return { ...target, roles: undefined };
  listRolesByPosition(
    target.roles.filter(({ isServer }) => isServer !== true),
    run.nodes,
  );
  return target;
}

/** Returns the cluster's capabilities, without those that the target does not support. */
function supportedCapabilities(
  { capabilities, libcClockStepNsMin }: ClusterKind,
  target: Target,
): ReadonlySet<Capability> {
  const admin = new Set(adminCapabilities(target));
  const { survives = [] } = target;
  const ofTarget: Partial<Record<Capability, boolean>> = {
    membership: admin.has('membership'),
    leadership: admin.has('leadership'),
    damage: canDamage(target),
    wipe: survives.some((name) => nemeses.get(name.split(':')[0] ?? '')?.requires === 'wipe'),
    clocks: libcClockStepNsMin === undefined || hasLibcClock(target),
  };
  return new Set([...capabilities].filter((one) => ofTarget[one] !== false));
}

function hasLibcClock({ container }: Target): boolean {
  return container !== undefined && 'image' in container && container.hasLibcClock === true;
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

/** Returns the workload's model, or its lagging model if the target promises only weaker reads. */
export function selectModel(workload: Workload, { consistency }: ConsistencyPromise): string {
  const { model, laggingModel = model, check = '' } = workload;
  if (WHOLE_HISTORY_CHECKS.has(check) || isModulePath(check)) return check;
  return consistency === 'linearizable' ? model : laggingModel;
}

export function describeDocumentedAnomalies(
  system: Pick<SystemUnderTest, 'promise' | 'readMode' | 'workload'>,
): string | undefined {
  const { promise, readMode, workload } = system;
  const { weaknesses } = documentedAnomalies(promise, workload);
  const isMeasured = selectModel(workload, promise) !== workload.model;
  const descriptions = weaknesses.map((weakness) => {
    const { allows, note, faults, windowNs } = weakness;
    const article = weakness.needs === 'eviction' ? 'an' : 'a';
    const condition =
      weakness.needs === undefined ? '' : ` across ${article} ${weakness.needs.replace('-', ' ')}`;
    const exception =
      weakness.needsOldLeader === true
        ? ' across a leader change, except after the leader was killed'
        : condition;
    const window = windowNs === undefined ? '' : `, for the last ${formatDuration(windowNs)}`;
    const allowed = `that allows only ${allows.join(', ')}${exception}${window}`;
    if (promise.weaknesses?.includes(weakness) === true) {
      const noun = faults?.every(isFaultEffect) === true ? 'fault effect' : 'fault';
      const scope = faults === undefined ? '' : ` with the ${noun} ${faults.join(' or ')}`;
      return `this target has a documented weakness${scope}: ${note}; ${allowed}`;
    }
    return (
      `with --read-mode ${readMode} this target is not linearizable: ${note}; ` +
      (isMeasured ? 'staleness is measured and does not count as a violation' : allowed)
    );
  });
  return descriptions.length === 0 ? undefined : descriptions.join('; and ');
}

/** Returns the distinct warnings of several runs. */
export function mergeSettingWarnings(
  runs: readonly { readonly config: SystemUnderTest }[],
): readonly string[] {
  return [...new Set(runs.flatMap(({ config }) => config.settingWarnings))];
}
