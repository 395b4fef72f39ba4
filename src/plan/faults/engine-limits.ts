/** The faults that only a container engine or the nodes can tell that they lack. */
import { nemeses } from '../../../nemesis/index.ts';
import type { PlannedFault } from '../../contracts/nemesis.ts';
import { revisePlan, type RunPlan } from '../run-plan.ts';
import { isOneWayCut } from './usable-faults.ts';

/**
 * Plans the run again without the faults that the engine or its kernel lacks. This may build an image.
 *
 * @throws UserError (`usage`, GONG-E024) if the user has named such a fault
 */
export async function addEngineLimits(
  plan: RunPlan,
  print: (text: string) => void = () => {},
): Promise<RunPlan> {
  const limits = (await plan.system.clusterKind.probeEngineLimits?.(plan.system, print)) ?? [];
  if (limits.length === 0) return plan;
  const { system } = plan.inputs;
  const unsupportedFaults = new Map([...system.unsupportedFaults, ...limits]);
  return revisePlan(plan, { system: { ...system, unsupportedFaults } });
}

/** Like `addEngineLimits`, but only if a planned fault depends on the engine. */
export async function adaptPlanToEngine(
  plan: RunPlan,
  print: (text: string) => void,
): Promise<RunPlan> {
  const dependsOnEngine = (fault: PlannedFault): boolean =>
    isOneWayCut(fault) || nemeses.get(fault.kind)?.requires === 'resources';
  const isNeeded = plan.inputs.flags.dryRun !== true && plan.faults.planned.some(dependsOnEngine);
  return isNeeded ? addEngineLimits(plan, print) : plan;
}
