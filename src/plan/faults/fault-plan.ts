import { makeClockNemesis } from '../../../nemesis/clock.ts';
import { planFirstStart } from '../../../nemesis/crash-point.ts';
import { ONE_WAY_PARTITION } from '../../../nemesis/partition.ts';
import { assignNodesToSteps, spreadVersionSteps } from '../../../nemesis/version-steps.ts';
import { needsOf } from '../../analysis/checks/table.ts';
import { nameNodes } from '../../clusters/launch-request.ts';
import type { UpgradeVersionPair } from '../../contracts/machine.ts';
import type { NodeId } from '../../contracts/names.ts';
import type { Nemesis, PlannedFault } from '../../contracts/nemesis.ts';
import {
  AUDITED_RECOVERY_NS,
  type FaultPlanRequest,
  planFaults,
} from '../../harness/faults/plan.ts';
import { loadScheduleAsFaultPlan } from '../../harness/faults/schedule.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { RunFlags } from '../../lib/options/values.ts';
import { alignForConvergence } from '../flags/convergence-flags.ts';
import {
  parseDurationFlag,
  parseDurationRangeFlag,
  parseIntegerFlag,
} from '../flags/flag-values.ts';
import { parseVersionFlags } from '../flags/version-flags.ts';
import type { PlanInputs } from '../inputs.ts';
import type { SystemUnderTest } from '../system.ts';
import {
  joinNemeses,
  loadDeclaredFaults,
  type LoadedNemeses,
} from '../user-code/custom-nemesis.ts';
import type { WorkloadPlan } from '../workloads.ts';
import { hasAudit } from './requested-faults.ts';
import { listFaultScripts } from './scripts.ts';
import { requireAllSharers } from './shared-data.ts';
import {
  adaptShapesToTarget,
  dropUnsupportedShapes,
  isOneWayCut,
  requireKnownLinks,
  requireKnownRoles,
  requireSupportedFault,
} from './usable-faults.ts';

/** The faults of a run. Its `nemeses` are the built-in ones, those of the target, and the named files. */
export interface FaultPlan extends LoadedNemeses {
  readonly planned: readonly PlannedFault[];
  /** The scripts that the planned faults call. */
  readonly scripts: readonly string[];
  /** Undefined unless the run upgrades or downgrades the nodes. */
  readonly versions: UpgradeVersionPair | undefined;
}

/** @throws UserError (`usage`) */
export function planRunFaults(
  inputs: PlanInputs,
  system: SystemUnderTest,
  workloads: readonly WorkloadPlan[],
): FaultPlan {
  const loaded = joinNemeses(loadDeclaredFaults(system), inputs.faultFiles);
  // A step must stay within the offset that the store tolerates for each workload.
  const [offset] = workloads
    .flatMap(({ promise }) => promise.clockOffset ?? [])
    .toSorted((a, b) => a.maxNs - b.maxNs);
  const clock = makeClockNemesis({ stepNsMin: system.clusterKind.libcClockStepNsMin, offset });
  const nemeses = new Map(loaded.nemeses).set(clock.kind, clock);
  const planned = listPlannedFaults(inputs, system, nemeses, workloads);
  requireKnownRoles(system, planned);
  requireAllSharers(system, planned);
  requireKnownLinks(system, listNodes(system), planned);
  if (planned.some(isOneWayCut)) requireSupportedFault(system, ONE_WAY_PARTITION);
  return {
    ...loaded,
    nemeses,
    planned,
    scripts: listFaultScripts(planned, nemeses),
    versions: parseVersionFlags(inputs.flags, { ...system, plan: planned }),
  };
}

function listNodes({ clusterKind, nodes, spares, target }: SystemUnderTest): readonly NodeId[] {
  return clusterKind.nameNodes?.(nodes) ?? nameNodes(nodes + spares, target.servers);
}

function listPlannedFaults(
  { flags, seed, durationNs }: PlanInputs,
  run: SystemUnderTest,
  known: ReadonlyMap<string, Nemesis>,
  workloads: readonly WorkloadPlan[],
): readonly PlannedFault[] {
  const { nemesis, nemesisInterval, schedule } = flags;
  const { capabilities, spares, target } = run;
  const compatible = adaptShapesToTarget(target, known, nemesis);
  const intervalNs = parseDurationFlag('--nemesis-interval', nemesisInterval);
  const nodes = listNodes(run);
  const members = nodes.slice(0, run.nodes);
  const eventual = workloads.find(({ workload }) => needsOf(workload).allowsLag === true);
  const endsWithFault = eventual !== undefined;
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
    const plan = assignNodesToSteps(
      spreadVersionSteps(planFirstStart(drawn, members), { ...run, durationNs }),
      nodes,
    );
    return alignForConvergence(plan, {
      workload: eventual?.workload.name,
      duration: flags.duration,
    });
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
