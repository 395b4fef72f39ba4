import { randomInt } from 'node:crypto';
import { existsSync } from 'node:fs';
import type { UpgradeVersionPair } from '../contracts/machine.ts';
import type { Nemesis, PlannedFault } from '../contracts/nemesis.ts';
import { STORAGE_MODELS, type StorageModel } from '../contracts/storage.ts';
import type { Workload } from '../contracts/workload.ts';
import { READ_ROUTING_MODES, type ReadRoutingMode } from '../harness/interpreter/placement.ts';
import type { AuditPlan } from '../harness/audit.ts';
import { AUDITED_RECOVERY_NS, type FaultPlanRequest, planFaults } from '../harness/faults/plan.ts';
import { loadScheduleAsFaultPlan } from '../harness/faults/schedule.ts';
import { readScheduleFile } from '../harness/faults/schedule-file.ts';
import { planFirstStart } from '../../nemesis/crash-point.ts';
import { assignNodesToSteps, spreadVersionSteps } from '../../nemesis/version-steps.ts';
import type { ClientLoadSettings } from '../harness/controlled-load.ts';
import type { RunTimeouts } from '../harness/run-options.ts';
import type { Threshold } from '../analysis/thresholds/threshold.ts';
import { SECOND } from '../lib/duration.ts';
import { nemeses } from '../../nemesis/index.ts';
import { ONE_WAY_PARTITION } from '../../nemesis/partition.ts';
import { normalizeName } from '../../checker/startup.ts';
import { namedWorkloads } from '../../workloads/index.ts';
import { isModulePath } from '../lib/module-path.ts';
import type { ClusterKind } from './cluster-kinds/kind.ts';
import { addCustomNemeses } from './user-code/custom-nemesis.ts';
import { loadWorkloadFile } from './user-code/custom-workload.ts';
import { planAudit } from './faults/audit-plan.ts';
import { alignForConvergence, readConvergenceLimits } from './flags/convergence-flags.ts';
import { readKnownViolationsFile } from './expectations.ts';
import { documentedAnomalies } from './documented-anomalies.ts';
import { usageError } from '../lib/failure-message.ts';
import {
  type Budget,
  parseBudgetFlag,
  parseDurationFlag,
  parseDurationRangeFlag,
  parseIntegerFlag,
  requireOneOf,
  parseSizeFlag,
} from './flags/flag-values.ts';
import { isWorkloadSetting, parseLoadFlags, parseOperationTimeout } from './flags/load-flags.ts';
import { requireMaelstromWorkload } from './flags/maelstrom-flags.ts';
import { listFaultScripts } from './faults/scripts.ts';
import {
  selectModel,
  loadSystemUnderTest,
  readsSettingsAfterStart,
  type SystemUnderTest,
} from './system.ts';
import { parseThresholdFlags } from './flags/threshold-flags.ts';
import {
  dropUnsupportedShapes,
  adaptShapesToTarget,
  isOneWayCut,
  requireKnownRoles,
  requireSupportedFault,
  warnOfIrreversibleFaults,
} from './faults/usable-faults.ts';
import { parseVersionFlags } from './flags/version-flags.ts';
import { INVENTED_VALUES_BUG } from '../targets/client-bugs.ts';
import { plantedStoreConflictError } from '../targets/planted/index.ts';
import { addSessions } from '../targets/workload-compatibility.ts';
import { PLANTED_STORES } from '../targets/planted/stores.ts';
import type { RunFlags } from '../lib/options/values.ts';
import { needsOf } from '../analysis/checks/table.ts';
import { nameNodes } from '../clusters/launch-request.ts';
import { countReadNodes, planLagMeasurement, whyNoStalenessMetric } from './lag-measurement.ts';
import { readYcsbProperties } from './flags/ycsb-properties.ts';
import type { RoundTrips } from '../contracts/round-trips.ts';
import { extendFinalReads, readRoundTrips, warnOfTightLimits } from './flags/round-trips.ts';

export type { RunFlags };

/** The validated configuration of a run, including its fault plan. */
export interface RunConfig extends SystemUnderTest {
  readonly model: string;
  readonly durationNs: number;
  readonly load: ClientLoadSettings;
  readonly limits: Partial<RunTimeouts>;
  /** See `RunOptions.extendsSparseLoad`. */
  readonly extendsSparseLoad?: boolean;
  /** The number of extra nodes that membership faults can add to the cluster. */
  readonly spares: number;
  readonly readFrom: ReadRoutingMode;
  readonly hasWeakReads: boolean;
  readonly basePort: number | undefined;
  /** If true, local nodes connect directly, without the proxies that network faults need. */
  readonly hasDirectLinks?: boolean;
  /** Undefined without `--rtt`. */
  readonly roundTrips?: RoundTrips | undefined;
  /** `RunOptions` documents this field and the next. */
  readonly linesWaitMs?: number;
  readonly isMeasuring?: () => boolean;
  readonly seed: string;
  readonly plan: readonly PlannedFault[];
  /** Undefined unless the run upgrades or downgrades the nodes. */
  readonly versions?: UpgradeVersionPair | undefined;
  readonly scripts: readonly string[];
  readonly thresholds: readonly Threshold[];
  readonly budget: Budget;
  readonly stopOnViolation: boolean;
  readonly checksProtocol: boolean;
  readonly checksSetup: boolean;
  readonly progressTimeoutNs: number | undefined;
  readonly failoverTimeoutNs: number | undefined;
  readonly audit: AuditPlan | undefined;
  readonly storageModel: StorageModel;
  readonly maxDiskBytes: number | undefined;
  readonly allowsDataLoss: boolean;
  /**
   * Present if several workloads share the run, each with its share of the load. The fields that
   * depend on the workload then describe the first one, and `load` is the total.
   */
  readonly workloads?: readonly RunConfig[];
}

/** Splits the value of `--workload`. The path of an existing file may contain commas. */
export function listWorkloadNames({
  workload,
}: {
  readonly workload?: string | undefined;
}): readonly string[] {
  if (workload === undefined) return [];
  const isFile = isModulePath(workload) && existsSync(workload);
  return isFile ? [workload] : workload.split(',').map((name) => name.trim());
}

/** Returns the value of `--workload` that names all workloads of the run. */
export function formatWorkloadNames(config: RunConfig): string {
  return (config.workloads ?? [config]).map(({ workload }) => workload.name).join(',');
}

/**
 * Validates all options and plans the faults before anything starts.
 *
 * @param serverSettings - the result of `Target.readServerSettings`
 * @throws UserError (`usage`)
 */
export async function readRunConfig(
  flags: RunFlags,
  serverSettings?: Readonly<Record<string, string>>,
  keyPrefix?: string,
): Promise<RunConfig> {
  const { workload: file = '', bin, moduleScope } = flags;
  if (listWorkloadNames(flags).length > 1) {
    throw usageError({
      code: 'GONG-E930',
      what: `this command takes one workload, not --workload ${file}`,
      why: 'only gong run combines several workloads in one run',
      fix: 'pass one of the workloads',
    });
  }
  if (isModulePath(file) && readYcsbProperties(file) !== undefined) {
    throw usageError({
      code: 'GONG-E981',
      what: `${file} is a YCSB workload file`,
      why: 'such a file describes the load of a measurement, and has no model for a check',
      fix: 'pass the file to gong bench, or to gong compare or gong sweep outside their variants',
    });
  }
  const isCustom = isModulePath(file) && bin === undefined;
  const custom = isCustom ? await loadWorkloadFile(file, moduleScope) : undefined;
  const requested = custom?.workload ?? findRequestedWorkload(flags);
  validateSuiteName(flags.suite);
  const set = flags.set.filter((pair) => !isWorkloadSetting(pair));
  const loaded = await loadSystemUnderTest({ ...flags, set }, requested, serverSettings, keyPrefix);
  const system = await addCustomNemeses(loaded, listRequestedFaults(flags), moduleScope);
  const workload = flags.sessions === true ? addSessions(system) : system.workload;
  const load = parseLoadFlags(flags, workload, system.nodes, countReadNodes(system));
  const durationNs = parseDurationFlag('--duration', flags.duration);
  const seed = flags.seed ?? randomSeed();
  const spares = countSpareNodes(flags, system);
  const roundTrips = readRoundTrips(flags, system, spares);
  const plan = buildFaultPlan(flags, { ...system, spares, seed, durationNs });
  requireKnownRoles(system, plan);
  requireCompatibleDefect(system, plan.length > 0);
  const scripts = listFaultScripts(plan, system.nemeses);
  const thresholds = parseThresholdFlags(flags.threshold, {
    functions: workload.functions,
    workload: workload.name,
    hasFaults: plan.length > 0,
    whyNotMeasured: whyNoStalenessMetric(workload.model, flags.values),
    measuresConvergence: needsOf(workload).allowsLag === true && workload.hasDecrements !== true,
    countsMessages: bin !== undefined,
  });
  // A run that stopped at an excused violation would pass without its sanity checks and thresholds.
  const mayExcuse =
    flags.allowDocumented === true &&
    (readsSettingsAfterStart(system) ||
      documentedAnomalies(system.promise, workload).weaknesses.length > 0);
  const { hasWeakReads } = documentedAnomalies(system.promise, workload);
  const lag = planLagMeasurement(flags, { ...system, workload, thresholds, hasWeakReads });
  const operationNs = parseOperationTimeout(flags.operationTimeout);
  return {
    ...system,
    uncaughtError: () => system.uncaughtError() ?? custom?.code.uncaughtError,
    settingWarnings: [
      ...system.settingWarnings,
      ...warnOfIrreversibleFaults(system, plan),
      ...warnOfTightLimits(roundTrips, system, { ...load, operationNs }),
    ],
    workload,
    model: selectModel(workload, system.promise),
    durationNs,
    load: { ...load, ...lag.load },
    spares,
    roundTrips,
    readFrom: requireOneOf('--read-from', flags.readFrom, READ_ROUTING_MODES),
    hasWeakReads,
    limits: extendFinalReads(roundTrips, {
      operationNs,
      ...startupTimeouts(system),
      // A target that admits stale reads gets more time to converge.
      ...(hasWeakReads && { convergeNs: 3 * SECOND }),
      ...lag.limits,
      // These workloads read every key at the end, and a longer run has more keys.
      ...((needsOf(workload).spansKeys ?? needsOf(workload).hasInvariants) && {
        finalReadsNs: 30 * SECOND + durationNs / 2 + (workload.finalReadPatienceNs ?? 0),
      }),
      ...readConvergenceLimits(flags, system, durationNs),
    }),
    extendsSparseLoad: bin !== undefined && load.ratePerSecond !== undefined,
    basePort:
      flags.basePort === undefined
        ? undefined
        : parseIntegerFlag('--base-port', flags.basePort, { min: 1024, max: 32_767 }),
    seed,
    budget: parseBudgetFlag('--budget', flags.budget),
    stopOnViolation: flags.stopOnViolation === true && !mayExcuse,
    checksProtocol: flags.protocolChecks !== false,
    checksSetup:
      system.isUserTarget ||
      system.clusterKind.isUserConfigured === true ||
      flags.client !== undefined,
    progressTimeoutNs:
      flags.progressTimeout === undefined
        ? undefined
        : parseDurationFlag('--progress-timeout', flags.progressTimeout),
    failoverTimeoutNs:
      flags.failoverTimeout === undefined
        ? undefined
        : parseDurationFlag('--failover-timeout', flags.failoverTimeout),
    storageModel: parseStorageModel(flags, system),
    audit: await readAuditFlags(flags, { ...system, workload }),
    maxDiskBytes:
      flags.maxDisk === undefined ? undefined : parseSizeFlag('--max-disk', flags.maxDisk),
    allowsDataLoss: flags.allowDataLoss === true,
    plan,
    versions: parseVersionFlags(flags, { ...system, spares, plan }),
    scripts,
    thresholds,
  };
}

/** Adds the faults that the container engine or its kernel lacks. This may build an image. */
export async function addEngineLimits(
  config: RunConfig,
  print: (text: string) => void = () => {},
): Promise<RunConfig> {
  const limits = (await config.clusterKind.probeEngineLimits?.(config, print)) ?? [];
  if (limits.length === 0) return config;
  return { ...config, unsupportedFaults: new Map([...config.unsupportedFaults, ...limits]) };
}

/**
 * Plans the faults again if the engine cannot inject them.
 *
 * @throws UserError (`usage`, GONG-E024) if the user has named such a fault
 */
export async function adaptPlanToEngine(
  config: RunConfig,
  flags: RunFlags,
  print: (text: string) => void,
): Promise<RunConfig> {
  const dependsOnEngine = (fault: PlannedFault): boolean =>
    isOneWayCut(fault) || nemeses.get(fault.kind)?.requires === 'resources';
  if (flags.dryRun === true || !config.plan.some(dependsOnEngine)) return config;
  const limited = await addEngineLimits(config, print);
  return limited === config ? config : { ...limited, plan: buildFaultPlan(flags, limited) };
}

function parseStorageModel(
  { storageModel = 'ext4' }: RunFlags,
  { capabilities, clusterKind }: SystemUnderTest,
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

function hasAudit({ audit, auditFaults }: RunFlags): boolean {
  return audit ?? auditFaults !== undefined;
}

async function readAuditFlags(
  flags: RunFlags,
  system: SystemUnderTest,
): Promise<AuditPlan | undefined> {
  // Every run reads the file here, where the faults of its target are known.
  const { expect: file } = flags;
  const known = file === undefined ? undefined : await readKnownViolationsFile(file, system.target);
  if (!hasAudit(flags)) return undefined;
  return planAudit(system, flags.auditFaults, known?.entries ?? [], flags.nemesis);
}

const MEASURING_LINES_WAIT_MS = 5000;

/** Removes Gong's own influence from a run without faults: needless proxies and frequent file writes. */
export function tuneForMeasurement(config: RunConfig): RunConfig {
  const hasDirectLinks = config.target.needsLinkProxies !== true && config.roundTrips === undefined;
  // Compared runs must draw the same operations, whatever their lag.
  const { outlivesLag, ...load } = config.load;
  const ofKeys = outlivesLag === 'steady' && { load };
  return { ...config, ...ofKeys, hasDirectLinks, linesWaitMs: MEASURING_LINES_WAIT_MS };
}

/** Returns undefined if the target's default workload applies. */
function findRequestedWorkload(flags: RunFlags): Workload | undefined {
  const { workload, isolation, allow, bin } = flags;
  const [plain, transactional] =
    bin === undefined ? [undefined, 'list-append'] : ['lin-kv', 'txn-list-append'];
  const spelled = workload ?? ((isolation ?? allow) === undefined ? plain : transactional);
  if (spelled === undefined) return undefined;
  if (bin !== undefined) return requireMaelstromWorkload(spelled, flags);
  const name = findNamedWorkload(spelled)?.name ?? spelled;
  return namedWorkloads.get(requireOneOf('--workload', name, [...namedWorkloads.keys()]));
}

export function findNamedWorkload(spelled: string): Workload | undefined {
  return namedWorkloads.values().find(({ name }) => normalizeName(name) === normalizeName(spelled));
}

export function randomSeed(): string {
  return String(randomInt(1_000_000_000));
}

const RESERVED_SUITE_NAMES: ReadonlySet<string> = new Set([
  'latest',
  'nights',
  'sim',
  'compare',
  'sweep',
  'bench',
]);

function validateSuiteName(suite: string): void {
  const isName = /^[A-Za-z0-9_][A-Za-z0-9._-]{0,39}$/.test(suite);
  if (isName && !RESERVED_SUITE_NAMES.has(suite)) return;
  throw usageError({
    code: 'GONG-E384',
    what: `invalid suite name: --suite ${suite}`,
    why: isName
      ? `the name ${suite} is reserved in the results directory`
      : 'a suite name is a directory name of up to 40 letters, digits, dots, hyphens and underscores',
    fix: 'for example --suite nightly',
  });
}

/** Returns the startup timeouts. Nodes start slowly on a busy host. */
function startupTimeouts({ target, clusterKind }: SystemUnderTest): Partial<RunTimeouts> {
  if (!clusterKind.startsNodes) return {};
  const ns = target.startNsMax ?? clusterKind.startTimeoutNs;
  return ns === undefined ? { settleNs: 30 * SECOND } : { settleNs: ns, settleAgainNs: ns };
}

function buildFaultPlan(
  flags: RunFlags,
  run: SystemUnderTest & Pick<RunConfig, 'spares' | 'seed' | 'durationNs'>,
): readonly PlannedFault[] {
  const { nemesis, nemesisInterval, schedule } = flags;
  const { capabilities, spares, seed, durationNs, target } = run;
  const compatible = adaptShapesToTarget(target, run.nemeses, nemesis);
  const intervalNs = parseDurationFlag('--nemesis-interval', nemesisInterval);
  const nodes =
    run.clusterKind.nameNodes?.(run.nodes) ?? nameNodes(run.nodes + spares, target.servers);
  const members = nodes.slice(0, run.nodes);
  const endsWithFault = needsOf(run.workload).allowsLag === true;
  const common = { nemeses: compatible, capabilities, spares, seed, durationNs, endsWithFault };
  const overlap = parseOverlapFlags(flags);
  const isOverlapGiven = flags.faultsAtOnce !== undefined || flags.faultDuration !== undefined;
  if (schedule === undefined) {
    const drawn = planFaults({
      ...common,
      ...overlap,
      nemeses: dropUnsupportedShapes(run, compatible, nemesis),
      specs: nemesis,
      nodes: run.nodes,
      intervalNs,
    });
    if (isOverlapGiven && drawn.length === 0) throw overlapWithoutNemesisError();
    const plan = assignNodesToSteps(spreadVersionSteps(planFirstStart(drawn, members), run), nodes);
    return alignForConvergence(plan, { workload: run.workload.name, duration: flags.duration });
  }
  if (isOverlapGiven) throw overlapWithoutNemesisError();
  if (nemesis !== 'none') {
    throw usageError({
      code: 'GONG-E121',
      what: `--schedule ${schedule} cannot be used with --nemesis ${nemesis}`,
      why: '--schedule fixes the faults and their times, whereas --nemesis generates them randomly',
      fix: 'pass only one of the two options',
    });
  }
  const plan = loadScheduleAsFaultPlan({
    ...common,
    path: schedule,
    nodes,
    ...(hasAudit(flags) && { recoveryNs: AUDITED_RECOVERY_NS }),
  });
  for (const { kind, shape } of plan) requireSupportedFault(run, `${kind}:${shape}`);
  if (plan.some(isOneWayCut)) requireSupportedFault(run, ONE_WAY_PARTITION);
  return assignNodesToSteps(planFirstStart(plan, members), nodes);
}

const FAULTS_AT_ONCE_MAX = 16;

export function parseOverlapFlags({
  faultsAtOnce,
  faultDuration,
}: Pick<RunFlags, 'faultsAtOnce' | 'faultDuration'>): Pick<
  FaultPlanRequest,
  'faultsAtOnce' | 'faultDuration'
> {
  const bounds = { min: 1, max: FAULTS_AT_ONCE_MAX };
  return {
    faultsAtOnce:
      faultsAtOnce === undefined
        ? undefined
        : parseIntegerFlag('--faults-at-once', faultsAtOnce, bounds),
    faultDuration:
      faultDuration === undefined
        ? undefined
        : parseDurationRangeFlag('--fault-duration', faultDuration),
  };
}

function overlapWithoutNemesisError(): Error {
  return usageError({
    code: 'GONG-E127',
    what: '--faults-at-once and --fault-duration need --nemesis',
    why: 'these options apply to generated faults; a schedule has its own times',
    fix: 'pass --nemesis, such as --nemesis partition,kill, or remove these options',
  });
}

const DEFAULT_SPARE_NODES = 2;
const SPARE_NODES_MAX = 4;

/** Returns the value of `--spares`, or a default if the run has faults that change the members. */
function countSpareNodes(
  { spares, nemesis, schedule }: RunFlags,
  { clusterKind, capabilities, target, nemeses: known }: SystemUnderTest,
): number {
  const usesSpares = ({ effects, requires }: Nemesis): boolean =>
    effects.includes('changes-members') && capabilities.has(requires) && hasSpares(clusterKind);
  const changing = [...known.values()].filter(usesSpares).map(({ kind }) => kind);
  if (spares === undefined) {
    const specs = nemesis.split(',').map((spec) => spec.trim().split(':')[0] ?? '');
    const kinds = schedule === undefined ? specs : readScheduledFaultKinds(schedule);
    return kinds.some((kind) => changing.includes(kind)) ? DEFAULT_SPARE_NODES : 0;
  }
  const count = parseIntegerFlag('--spares', spares, { min: 0, max: SPARE_NODES_MAX });
  if (count === 0 || changing.length > 0) return count;
  throw usageError({
    code: 'GONG-E165',
    what: `--spares ${spares} cannot be used with ${clusterKind.startsNodes ? target.name : clusterKind.flag}`,
    why: 'spare nodes are useful only if Gong can change the cluster membership',
    fix: hasSpares(clusterKind)
      ? 'remove --spares, define admin in the target file, or declare the effect changes-members in a custom fault'
      : 'remove --spares',
  });
}

function hasSpares({ capabilities, nodeCount }: ClusterKind): boolean {
  return capabilities.has('membership') && nodeCount === undefined;
}

function listRequestedFaults({ nemesis, auditFaults = '', schedule }: RunFlags): readonly string[] {
  const scheduled = schedule === undefined ? [] : readScheduledFaultKinds(schedule);
  return [...nemesis.split(','), ...auditFaults.split(','), ...scheduled];
}

/** Ignores an invalid schedule, which `buildFaultPlan` rejects later. */
function readScheduledFaultKinds(schedule: string): readonly string[] {
  try {
    return readScheduleFile(schedule).faults.map(({ kind }) => kind);
  } catch {
    return [];
  }
}

/**
 * Rejects a run that would pass despite its planted bug, or fail for an unrelated reason.
 *
 * @throws UserError (`usage`): GONG-E504 for a planted store, GONG-E505 for a client bug
 */
function requireCompatibleDefect(
  { defect, nodes, workload }: SystemUnderTest,
  hasFaults: boolean,
): void {
  if (defect === undefined) return;
  if (PLANTED_STORES.has(defect.name)) {
    if (nodes > 1) throw plantedStoreConflictError(defect.name, `--nodes ${nodes}`);
    if (hasFaults) throw plantedStoreConflictError(defect.name, 'faults');
  }
  const isOfTransactions = defect === INVENTED_VALUES_BUG;
  const isIneffective = isOfTransactions
    ? !workload.functions.includes('txn')
    : 'fakeCompletion' in defect && needsOf(workload).spansKeys === true;
  if (!isIneffective) return;
  throw usageError({
    code: 'GONG-E505',
    what: `--defect ${defect.name} has no effect on the workload ${workload.name}`,
    why: `this defect affects only ${isOfTransactions ? 'transactions' : 'single reads and writes'}`,
    fix: isOfTransactions
      ? 'pass --workload list-append'
      : `pass --defect ${INVENTED_VALUES_BUG.name}`,
  });
}
