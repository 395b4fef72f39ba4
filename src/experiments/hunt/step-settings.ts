import {
  OPTIONAL_STEPS,
  type OptionalStep,
  STEP_SHARE_SETTINGS,
  WAIT_MS_SETTING,
} from '../../contracts/transaction-steps.ts';
import type { SeededRandomGenerator } from '../../lib/prng.ts';
import type { WorkloadPlan } from '../../plan/workloads.ts';

/** A waiting transaction may hold locks, so that frequent waits would stall a correct store. */
const SHARES: Readonly<Record<OptionalStep, readonly number[]>> = {
  range: [0, 0.2, 0.2, 0.5],
  wait: [0, 0.01, 0.02],
};
/** Half of the operation timeout limits each wait, so only patient clients wait this long. */
const WAIT_MS_MAX = 4000;

/** Draws the values of `--set` for the optional steps that the target declares. */
export function drawStepSettings(
  mix: readonly Pick<WorkloadPlan, 'promise' | 'workload'>[],
  random: SeededRandomGenerator,
): Readonly<Record<string, string>> {
  const settings: Record<string, string> = {};
  for (const step of OPTIONAL_STEPS) {
    const setting = STEP_SHARE_SETTINGS[step];
    const users = mix.filter(({ workload }) => workload.settings?.includes(setting) === true);
    if (users.length === 0 || users.some(({ promise }) => promise.steps?.includes(step) !== true))
      continue;
    const share = random.pick(SHARES[step]);
    if (share === 0) continue;
    settings[`workload.${setting.name}`] = String(share);
    if (step === 'wait') settings[`workload.${WAIT_MS_SETTING.name}`] = String(WAIT_MS_MAX);
  }
  return settings;
}
