import type { IsolationLevel } from '../../checker/index.ts';
import { needsOf } from '../analysis/checks/table.ts';
import type { Threshold } from '../analysis/thresholds/threshold.ts';
import type { Allowance } from '../contracts/allowance.ts';
import type {
  ConnectOptions,
  ConsistencyPromise,
  PromiseContext,
  Target,
} from '../contracts/target.ts';
import type { ClientLoadSettings } from '../harness/controlled-load.ts';
import type { RunTimeouts } from '../harness/run-options.ts';
import { defined } from '../lib/assert.ts';
import { SECOND } from '../lib/duration.ts';
import { coversWorkload } from '../results/expectations.ts';
import { withKeyPrefix } from '../targets/key-prefix.ts';
import { requireDeclaredSteps } from '../targets/optional-steps.ts';
import { describeForClients, withRenamedFunctions } from '../targets/renamed-functions.ts';
import {
  addSessions,
  chooseWorkload,
  type WorkloadChoice,
} from '../targets/workload-compatibility.ts';
import { type AbsentKeyPlan, planAbsentKeys } from './absent-keys.ts';
import { planAllowance } from './allowance.ts';
import { documentedAnomalies, requireKnownFaults, selectModel } from './documented-anomalies.ts';
import { readConvergenceLimits } from './flags/convergence-flags.ts';
import { selectIsolationCheck, weakenGuaranteeForWorkload } from './flags/isolation-flag.ts';
import { parseLoadFlags } from './flags/load-flags.ts';
import { extendFinalReads } from './flags/round-trips.ts';
import { parseThresholdFlags } from './flags/threshold-flags.ts';
import type { PlanInputs } from './inputs.ts';
import {
  countReadNodes,
  isLeaderRead,
  planLagMeasurement,
  whyNoStalenessMetric,
} from './lag-measurement.ts';
import { readsSettingsAfterStart } from './load-system.ts';
import { allowReplicaReads } from './replicas.ts';
import type { RunRules } from './rules.ts';
import { requireShareableWorkloads, selectSettings, shareLoad } from './shared-run.ts';
import { hasReplicatedShards, pollShards } from './shards.ts';
import type { SystemUnderTest } from './system.ts';

/** Everything that depends on a workload, or on what the store promises to it. */
export interface WorkloadPlan extends WorkloadChoice {
  readonly promise: ConsistencyPromise;
  readonly model: string;
  /** The isolation level to check; undefined if the workload is checked for linearizability. */
  readonly isolation: IsolationLevel | undefined;
  /** The anomalies that are tolerated at that level. */
  readonly allow: readonly string[] | undefined;
  readonly allowance: Allowance;
  /** The workload's share of the clients and of the rate. */
  readonly load: ClientLoadSettings;
  /** Undefined unless the workload tests conditions on absent keys in this run. */
  readonly absentKeys: AbsentKeyPlan | undefined;
  readonly limits: Partial<RunTimeouts>;
  readonly thresholds: readonly Threshold[];
  /** Whether a violation of this workload ends the run. */
  readonly stopOnViolation: boolean;
  /** Separates the keys of several workloads. It follows the key prefix of the system. */
  readonly ownKeyPrefix: string | undefined;
}

export type WorkloadPlans = readonly [WorkloadPlan, ...WorkloadPlan[]];

/**
 * Plans each workload as if it ran alone, and then gives it a share of the load.
 *
 * @throws UserError (`usage`)
 */
export function planWorkloads(
  inputs: PlanInputs,
  system: SystemUnderTest,
  rules: RunRules,
): WorkloadPlans {
  const {
    flags,
    system: { target },
  } = inputs;
  const promise = target.promises(toPromiseContext(system));
  const choices = inputs.workloads.map(({ workload }) => chooseWorkload(target, promise, workload));
  const count = choices.length;
  if (count > 1)
    requireShareableWorkloads(
      flags,
      system,
      choices.map(({ workload }) => workload),
    );
  const [first, ...others] = choices.map((choice, position): WorkloadPlan => {
    if (count === 1) return planWorkload(inputs, system, rules, choice);
    const own = { ...flags, set: selectSettings(flags.set, [choice.workload]) };
    const alone = planWorkload({ ...inputs, flags: own }, system, rules, choice);
    const load = shareLoad(alone.load, { position, count });
    return { ...alone, load, ownKeyPrefix: `w${position + 1}-` };
  });
  return [defined(first, 'a run needs a workload'), ...others];
}

/** Whether the target documents anomalies, or may do so once its servers have reported their settings. */
export function mayDocumentAnomalies(
  system: SystemUnderTest,
  { promise, workload }: Pick<WorkloadPlan, 'promise' | 'workload'>,
): boolean {
  return (
    documentedAnomalies(promise, workload).weaknesses.length > 0 || awaitsServerSettings(system)
  );
}

/** Whether a run will plan again with the settings that its servers report. */
export function awaitsServerSettings(system: SystemUnderTest): boolean {
  const isExternal = !system.clusterKind.startsNodes;
  return isExternal
    ? system.target.readServerSettings !== undefined
    : readsSettingsAfterStart(system);
}

/** Returns the target as the clients of one workload use it. */
export function adaptTargetToWorkload(
  target: Target,
  { workload, ownKeyPrefix }: WorkloadPlan,
): Target {
  const renamed = withRenamedFunctions(target, workload);
  return ownKeyPrefix === undefined ? renamed : withKeyPrefix(renamed, ownKeyPrefix);
}

/** Returns what the store promises to these clients, whose read mode may differ from that of the run. */
export function findPromise(
  system: SystemUnderTest,
  { readMode, model }: Pick<ConnectOptions, 'readMode' | 'model'>,
): ConsistencyPromise {
  const promise = system.target.promises({ ...toPromiseContext(system), readMode, model });
  return allowReplicaReads(promise, system.replicasBehind);
}

function toPromiseContext(system: SystemUnderTest): PromiseContext {
  const { readMode, settings, nodes, clusterKind, replicasBehind, serverSettings } = system;
  return {
    readMode,
    settings,
    nodes,
    controlsNodes: clusterKind.startsNodes,
    ...(replicasBehind.length > 0 && { hasHiddenReplicas: true }),
    ...(serverSettings && { serverSettings }),
    ...(hasReplicatedShards(system.topology) && { hasReplicatedShards: true }),
  };
}

function planWorkload(
  inputs: PlanInputs,
  system: SystemUnderTest,
  rules: RunRules,
  choice: WorkloadChoice,
): WorkloadPlan {
  const {
    flags,
    durationNs,
    system: { target },
  } = inputs;
  const workload =
    flags.sessions === true ? addSessions({ ...system, ...choice }) : choice.workload;
  const needs = needsOf(workload);
  const check = {
    model: describeForClients(workload).model,
    checksIsolation: needs.hasLevels === true,
  };
  const declared = allowReplicaReads(
    target.promises({ ...toPromiseContext(system), ...check }),
    system.replicasBehind,
  );
  requireKnownFaults(declared, system.target);
  const promise = weakenGuaranteeForWorkload(declared, workload);
  const documented = documentedAnomalies(promise, workload);
  const isolationCheck = selectIsolationCheck({ target, promise: declared, workload }, flags);
  const known = inputs.known.filter(
    (one) => one.target === target.name && coversWorkload(one, workload.name),
  );
  const allowance = planAllowance(documented, known, isolationCheck.isolation);
  const shards = pollShards(system, isLeaderRead(system) ? 'primaries' : 'all');
  const readNodes = shards?.flatMap(({ nodes }) => nodes).length ?? countReadNodes(system);
  const load = parseLoadFlags(flags, workload, system.nodes, readNodes);
  requireDeclaredSteps(target, declared, load);
  const thresholds = parseThresholdFlags(flags.threshold, {
    functions: workload.functions,
    workload: workload.name,
    whyNotMeasured: whyNoStalenessMetric(workload.model, flags.values),
    measuresConvergence: needs.allowsLag === true && workload.hasDecrements !== true,
    countsMessages: flags.bin !== undefined,
  });
  const lag = planLagMeasurement(flags, {
    ...system,
    ...rules,
    workload,
    thresholds,
    allowance,
  });
  // A run that stopped at an excused violation would pass without its sanity checks and thresholds.
  const mayExcuse =
    (flags.allowDocumented === true &&
      (readsSettingsAfterStart(system) || documented.weaknesses.length > 0)) ||
    known.length > 0;
  const absentKeys = planAbsentKeys(inputs, system, workload, lag.load?.outlivesLag === 'always');
  const deletes = absentKeys?.requests.includes('delete') === true;
  return {
    ...choice,
    ...isolationCheck,
    workload: deletes ? { ...workload, mutations: [...workload.mutations, 'delete'] } : workload,
    promise,
    model: selectModel(workload, promise),
    allowance,
    load: {
      ...load,
      ...lag.load,
      ...(load.polling && shards && { polling: { ...load.polling, shards } }),
    },
    absentKeys,
    limits: extendFinalReads(system.roundTrips, {
      ...rules.limits,
      // A target that admits stale reads gets more time to converge.
      ...(allowance.hasWeakReads && { convergeNs: 3 * SECOND }),
      ...lag.limits,
      // These workloads read every key at the end, and a longer run has more keys.
      ...((needs.spansKeys ?? needs.hasInvariants) && {
        finalReadsNs: 30 * SECOND + durationNs / 2 + (workload.finalReadPatienceNs ?? 0),
      }),
      ...readConvergenceLimits(flags, { ...system, workload }, durationNs),
    }),
    thresholds,
    stopOnViolation: flags.stopOnViolation === true && !mayExcuse,
    ownKeyPrefix: undefined,
  };
}
