import type { RunFlags } from '../../lib/options/values.ts';
import type { FaultPlan } from '../../plan/faults/fault-plan.ts';
import { listPlanWarnings, planSoleWorkload, type RunPlan } from '../../plan/run-plan.ts';
import type { SystemUnderTest } from '../../plan/system.ts';
import type { WorkloadPlan } from '../../plan/workloads.ts';

export type FlatPlan = RunPlan & SystemUnderTest & FaultPlan & WorkloadPlan;

/** Plans a run of one workload, and repeats the fields of its parts at the top level. */
export async function planFlat(flags: RunFlags): Promise<FlatPlan> {
  const plan = await planSoleWorkload(flags);
  const warnings = listPlanWarnings(plan);
  return { ...plan, ...plan.system, ...plan.faults, ...plan.workloads[0], warnings };
}
