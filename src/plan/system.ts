import { nemeses } from '../../nemesis/index.ts';
import { adminCapabilities } from '../clusters/admin-operations.ts';
import { canDamage } from '../clusters/damage.ts';
import { nameNodes } from '../clusters/launch-request.ts';
import type { Capability } from '../contracts/cluster.ts';
import type { RoundTrips } from '../contracts/round-trips.ts';
import { STORAGE_MODELS, type StorageModel } from '../contracts/storage.ts';
import type { Target } from '../contracts/target.ts';
import { READ_ROUTING_MODES, type ReadRoutingMode } from '../harness/interpreter/placement.ts';
import { usageError } from '../lib/failure-message.ts';
import { isModulePath } from '../lib/module-path.ts';
import type { RunFlags } from '../lib/options/values.ts';
import { listRolesByPosition } from '../lib/roles.ts';
import type { UserError } from '../lib/user-error.ts';
import { isClientBug, withClientBug } from '../targets/client-bugs.ts';
import { withKeyPrefix } from '../targets/key-prefix.ts';
import { requireSeparateNodes } from '../targets/start-command.ts';
import { withOptionalSteps } from '../targets/optional-steps.ts';
import { withUniqueStepKeys } from '../targets/step-keys.ts';
import type { ClusterKind } from './cluster-kinds/kind.ts';
import { countSpareNodes } from './faults/requested-faults.ts';
import { NODE_COUNT_MAX } from './flags/endpoints-flag.ts';
import { parseIntegerFlag, requireOneOf } from './flags/flag-values.ts';
import { readRoundTrips } from './flags/round-trips.ts';
import type { PlanInputs } from './inputs.ts';
import { type LoadedSystem, readsSettingsAfterStart } from './load-system.ts';
import { isMeasurement } from './purpose.ts';
import { parseReplicasBehind } from './replicas.ts';
import { describeUnappliedSettings } from './unapplied-settings.ts';
import { loadDeclaredFaults } from './user-code/custom-nemesis.ts';
import type { Topology } from '../contracts/topology.ts';
import { warnOfUnprobedReplicas } from './shards.ts';
import { parsePrimaryFlag } from './topology.ts';

/** The store, its nodes and its network. Its `target` has the settings and the key prefix of the run. */
export interface SystemUnderTest extends LoadedSystem {
  readonly nodes: number;
  /** The number of extra nodes that membership faults can add to the cluster. */
  readonly spares: number;
  readonly capabilities: ReadonlySet<Capability>;
  readonly settings: Readonly<Record<string, string>>;
  /** See `PromiseContext.serverSettings`. */
  readonly serverSettings: Readonly<Record<string, string>> | undefined;
  /** Undefined until the servers of `--endpoints` have reported. */
  readonly topology: Topology | undefined;
  /** The endpoint that `--primary` names. */
  readonly statedPrimary: string | undefined;
  readonly readFrom: ReadRoutingMode;
  /** `HarnessOptions` documents this field and the next. */
  readonly replicasBehind: readonly string[];
  readonly checksSetup: boolean;
  readonly basePort: number | undefined;
  /** If true, local nodes connect directly, without the proxies that network faults need. */
  readonly hasDirectLinks?: boolean;
  /** Undefined without `--rtt`. */
  readonly roundTrips: RoundTrips | undefined;
  readonly storageModel: StorageModel;
}

export const DEFAULT_SURVIVED_FAULTS: readonly string[] = ['partition', 'kill', 'pause'];
const DEFAULT_NODE_COUNT = 5;
const NODE_COUNT_BOUNDS = { min: 1, max: NODE_COUNT_MAX };

/**
 * Applies the options and the report of the servers to the loaded system.
 *
 * @throws UserError (`usage`)
 */
export function configureSystem(inputs: PlanInputs): SystemUnderTest {
  const { flags, system: loaded, reported = {}, topology } = inputs;
  const { clusterKind, explicitSettings, namedSettings, replacedSettings } = loaded;
  const resolved = Object.entries(
    loaded.target.resolveSettings({ ...clusterKind.impliedSettings, ...explicitSettings }),
  ).filter(([name]) => namedSettings.includes(name) || !replacedSettings.includes(name));
  const settings = Object.fromEntries(
    resolved.map(([name, value]) => [name, reported[name] ?? value]),
  );
  const isReported = !clusterKind.startsNodes || readsSettingsAfterStart(loaded);
  const count = flags.nodes ?? String(loaded.target.nodesDefault?.(settings) ?? DEFAULT_NODE_COUNT);
  const nodes = clusterKind.nodeCount ?? parseIntegerFlag('--nodes', count, NODE_COUNT_BOUNDS);
  if (flags.start !== undefined && clusterKind.sharesAddress === true)
    requireSeparateNodes(flags.start, nodes, flags.basePort);
  const names = clusterKind.nameNodes?.(nodes) ?? nameNodes(nodes);
  const target = configureTarget(loaded.target, { ...loaded, settings, nodes });
  const { survives } = target;
  const capabilities = supportedCapabilities(clusterKind, { ...loaded.target, survives });
  const cluster = { ...loaded, target, settings, nodes, capabilities };
  const declared = loadDeclaredFaults(cluster).nemeses;
  const spares = countSpareNodes(flags, cluster, [
    ...declared.values(),
    ...inputs.faultFiles.nemeses.values(),
  ]);
  const roundTrips = readRoundTrips(flags, cluster, spares);
  return {
    ...cluster,
    target: wrapTarget(target, inputs),
    spares,
    serverSettings: isReported ? reported : undefined,
    topology,
    statedPrimary: parsePrimaryFlag(flags, cluster),
    readFrom: requireOneOf('--read-from', flags.readFrom, READ_ROUTING_MODES),
    replicasBehind: parseReplicasBehind(flags.replicasBehind, names),
    checksSetup:
      loaded.isUserTarget || clusterKind.isUserConfigured === true || flags.client !== undefined,
    basePort:
      flags.basePort === undefined
        ? undefined
        : parseIntegerFlag('--base-port', flags.basePort, { min: 1024, max: 32_767 }),
    ...(isMeasurement(inputs.purpose) && {
      hasDirectLinks: target.needsLinkProxies !== true && roundTrips === undefined,
    }),
    roundTrips,
    storageModel: parseStorageModel(flags, cluster),
    warnings: [
      ...loaded.warnings,
      ...(topology?.warnings ?? []),
      ...warnOfUnprobedReplicas({ topology, nodes }),
      ...describeUnappliedSettings(target, namedSettings, flags),
    ],
  };
}

function wrapTarget(configured: Target, { flags, system, reportFailure }: PlanInputs): Target {
  const { keyPrefix, defect } = system;
  // Built-in clients join the keys themselves, and a workload file chooses its own.
  const joinsKeys = system.target.hasCustomClients !== true || isModulePath(flags.workload ?? '');
  const ready = withOptionalSteps(joinsKeys ? configured : withUniqueStepKeys(configured));
  const prefixed = keyPrefix === undefined ? ready : withKeyPrefix(ready, keyPrefix);
  const target = defect && isClientBug(defect) ? withClientBug(prefixed, defect) : prefixed;
  return reportFailure === undefined ? target : failAtFirstRequest(target, reportFailure);
}

function failAtFirstRequest(target: Target, error: UserError): Target {
  const fail = (): Promise<never> => Promise.reject(error);
  const footprint = target.footprint && { ...target.footprint, findVolatileData: fail };
  return { ...target, probe: fail, ...(footprint && { footprint }) };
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

function parseStorageModel(
  { storageModel = 'ext4' }: RunFlags,
  { capabilities, clusterKind }: Pick<SystemUnderTest, 'capabilities' | 'clusterKind'>,
): StorageModel {
  const model = requireOneOf('--storage-model', storageModel, STORAGE_MODELS);
  if (model === 'ext4' || capabilities.has('storage')) return model;
  throw usageError({
    code: 'GONG-E772',
    what: `--storage-model ${model} cannot be used with ${clusterKind.flag}`,
    why: 'Gong can model the file system only for processes that it starts on this machine',
    fix: 'remove --storage-model, or pass --cluster local',
  });
}
