/**
 * Turns the options of a run into its plan. Only `planRun` loads files and programs. A later fact, such
 * as the report of the servers, changes the inputs of the plan, and `revisePlan` derives all of it again.
 */
import type { AuditPlan } from '../harness/audit.ts';
import type { ClientLoadSettings } from '../harness/controlled-load.ts';
import { usageError } from '../lib/failure-message.ts';
import type { RunFlags } from '../lib/options/values.ts';
import { requireCompatibleDefect } from './defect-checks.ts';
import { describeIgnoredMembers } from './documented-anomalies.ts';
import { planAudit } from './faults/audit-plan.ts';
import { planRunFaults } from './faults/fault-plan.ts';
import { planWithQuietTime, type QuietTimePlan } from './faults/quiet-time.ts';
import { hasAudit } from './faults/requested-faults.ts';
import { warnOfIrreversibleFaults } from './faults/usable-faults.ts';
import { parseRateFlag } from './flags/flag-values.ts';
import { warnOfTightLimits } from './flags/round-trips.ts';
import { refuseFaultPhases } from './flags/threshold-flags.ts';
import { loadPlanInputs, type PlanInputs, type PlanRequest } from './inputs.ts';
import type { RunPurpose } from './purpose.ts';
import { allowsLag } from './replicas.ts';
import { listWorkloadNames } from './requested-workloads.ts';
import { planRules, type RunRules } from './rules.ts';
import { addDiscoveredNodes, requireProbedReplicas } from './shards.ts';
import { configureSystem, type SystemUnderTest } from './system.ts';
import { findPromise, planWorkloads, type WorkloadPlan, type WorkloadPlans } from './workloads.ts';
import { findClientIsolation } from './flags/isolation-flag.ts';

export interface RunPlan extends QuietTimePlan {
  readonly inputs: PlanInputs;
  readonly purpose: RunPurpose;
  readonly seed: string;
  readonly system: SystemUnderTest;
  readonly rules: RunRules;
  /** Undefined if no audit follows the final reads. Its faults activate no excuse of any workload. */
  readonly audit: AuditPlan | undefined;
  readonly workloads: WorkloadPlans;
}

/**
 * Validates all options and plans the run before anything starts.
 *
 * @throws UserError (`usage`)
 */
export async function planRun(flags: RunFlags, request: PlanRequest = {}): Promise<RunPlan> {
  return derivePlan(await loadPlanInputs(flags, request));
}

/** Like `planRun`, for a command that takes one workload. A list is refused with GONG-E930. */
export async function planSoleWorkload(flags: RunFlags, request?: PlanRequest): Promise<RunPlan> {
  if (listWorkloadNames(flags).length <= 1) return planRun(flags, request);
  throw usageError({
    code: 'GONG-E930',
    what: `this command takes one workload, not --workload ${flags.workload}`,
    why: 'only gong run combines several workloads in one run',
    fix: 'pass one of the workloads',
  });
}

/** Returns the plan that replaces this one after a change of its inputs. @throws UserError (`usage`) */
export function revisePlan({ inputs }: RunPlan, change: Partial<PlanInputs>): RunPlan {
  return derivePlan({ ...inputs, ...change });
}

function derivePlan(inputs: PlanInputs): RunPlan {
  const ofEndpoints = derivePlanOfNodes(inputs);
  const hasFaults = ofEndpoints.faults.planned.length > 0;
  // The scripts and the shells that inject faults know only the nodes of `--endpoints`.
  const all = hasFaults ? undefined : addDiscoveredNodes(inputs);
  const plan = all === undefined ? ofEndpoints : { ...derivePlanOfNodes(all), inputs };
  const { system, workloads } = plan;
  if (system.topology === undefined) return plan;
  requireProbedReplicas(
    system,
    workloads.flatMap(({ thresholds }) => thresholds),
  );
  system.target.topology?.adopt(system.topology, {
    hasFaults,
    allowsStaleReads: (clients) => allowsLag(findPromise(system, clients)),
  });
  return plan;
}

function derivePlanOfNodes(inputs: PlanInputs): RunPlan {
  const { flags, purpose, seed, wrapWorkload = (workload) => workload } = inputs;
  const system = configureSystem(inputs);
  const rules = planRules(inputs, system);
  const given = planWorkloads(inputs, system, rules);
  const timed = planWithQuietTime(inputs, given, (some) => planRunFaults(some, system, given));
  const { faults, durationNs } = timed;
  const workloads =
    durationNs === inputs.durationNs
      ? given
      : planWorkloads({ ...inputs, durationNs }, system, rules);
  for (const { workload, thresholds } of workloads) {
    requireCompatibleDefect(system, workload, faults.planned.length > 0);
    if (faults.planned.length === 0) refuseFaultPhases(thresholds);
  }
  const audit = hasAudit(flags) ? planAudit({ system, faults, workloads }, inputs) : undefined;
  const wrap = (one: WorkloadPlan): WorkloadPlan => ({
    ...one,
    workload: wrapWorkload(one.workload),
  });
  const [first, ...others] = workloads;
  return {
    inputs,
    purpose,
    seed,
    ...timed,
    system,
    rules,
    audit,
    workloads: [wrap(first), ...others.map(wrap)],
  };
}

/** Returns the plan as the directory of one workload describes it: as that of a run of its own. */
export function narrowToWorkload(plan: RunPlan, workload: WorkloadPlan): RunPlan {
  return { ...plan, workloads: [workload] };
}

/** Returns the value of `--workload` that names all workloads of the run. */
export function formatWorkloadNames({ workloads }: RunPlan): string {
  return workloads.map(({ workload }) => workload.name).join(',');
}

/**
 * Whether a crash or a violation of the protocol ends the run. Nothing excuses these, so the excuses
 * of one among several workloads do not matter.
 */
export function stopsOnViolation({ inputs, workloads }: RunPlan): boolean {
  return workloads.length > 1
    ? inputs.flags.stopOnViolation === true
    : workloads[0].stopOnViolation;
}

/** Whether the clients continue after the duration until the sanity checks have enough operations. */
export function extendsSparseLoad(plan: RunPlan): boolean {
  return plan.inputs.flags.bin !== undefined && sumLoads(plan).ratePerSecond !== undefined;
}

/** Returns the load of all workloads together. A closed loop has no rate. */
export function sumLoads({
  inputs,
  workloads,
}: RunPlan): Pick<ClientLoadSettings, 'concurrency' | 'ratePerSecond'> {
  const { rate } = inputs.flags;
  const concurrency = workloads.reduce((sum, { load }) => sum + load.concurrency, 0);
  if (workloads.length === 1)
    return { concurrency, ratePerSecond: workloads[0].load.ratePerSecond };
  // The shares of the rate are rounded.
  return {
    concurrency,
    ratePerSecond: rate === undefined ? undefined : parseRateFlag('--rate', rate),
  };
}

/** Returns an uncaught error of the user's files, or a violation of the message protocol. */
export function findUncaughtError({ inputs, system, faults }: RunPlan): Error | undefined {
  const ofWorkload = inputs.workloads.find(({ code }) => code?.uncaughtError)?.code?.uncaughtError;
  return system.uncaughtError() ?? faults.uncaughtError() ?? ofWorkload;
}

/** Returns the distinct warnings of these runs about their settings, faults and limits. */
export function listPlanWarnings(...plans: readonly RunPlan[]): readonly string[] {
  const warnings = plans.flatMap((plan) => {
    const { system, rules, faults, workloads } = plan;
    return [
      ...system.warnings,
      ...workloads.flatMap(({ promise }) => describeIgnoredMembers(promise)),
      ...warnOfIrreversibleFaults({ ...system, ...faults }, faults.planned),
      ...warnOfTightLimits(system, { ...sumLoads(plan), ...rules.limits }),
    ];
  });
  return [...new Set(warnings)];
}

/** Returns the level at which the clients of the first workload operate; undefined if the store has no levels. */
export function findPlannedIsolation({ inputs, system, workloads }: RunPlan): string | undefined {
  // The sessions of an own load keep the server's default, unless the user has chosen a level.
  if (inputs.purpose === 'own-load' && inputs.flags.isolation === undefined) return undefined;
  return findClientIsolation({ ...system, ...workloads[0] });
}

/** Whether only the leader is meant to serve reads, so that a follower may refuse or redirect them. */
export function doReadsNeedLeader({
  system: { target, readMode, readFrom },
  workloads: [{ promise }],
}: RunPlan): boolean {
  return (
    readFrom === 'leader' ||
    promise.leaderServesReads === true ||
    target.needsLeader?.('read', readMode) === true
  );
}
