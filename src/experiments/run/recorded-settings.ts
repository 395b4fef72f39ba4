import type { Manifest } from '../../results/manifest.ts';
import { workloads } from '../../../workloads/index.ts';
import { TARGETS } from '../../targets/index.ts';
import { listEndpointVariables } from '../../plan/flags/endpoints-flag.ts';
import {
  type OptionName,
  DEFAULT_RUN_FLAGS,
  listOptionsAffecting,
  omitOptions,
  type RunFlags,
} from '../../lib/options/values.ts';
import { planSoleWorkload, type RunPlan, sumLoads, stopsOnViolation } from '../../plan/run-plan.ts';

/** The manifest has these options in other fields, or under other names. */
const RECORDED_ELSEWHERE: readonly OptionName[] = [
  'target',
  'defect',
  'cluster',
  'nodes',
  'isolation',
  'allow',
  'seed',
  'set',
  'absentKeys',
  'threshold',
];

/** Returns the effective value of every option, for `manifest.json`. */
export function collectEffectiveSettings(flags: RunFlags, plan: RunPlan): Manifest['config'] {
  const { system } = plan;
  // The directory of each of several workloads has its own values.
  const [{ load }] = plan.workloads;
  const endpointVariables = listEndpointVariables(flags);
  return {
    ...omitOptions(flags, [...RECORDED_ELSEWHERE, ...listOptionsAffecting('invocation')]),
    concurrency: sumLoads(plan).concurrency,
    rate: flags.rate ?? null,
    workload: load.settings ?? {},
    ...(plan.workloads.some((one) => one.absentKeys !== undefined) && { absentKeys: true }),
    keyOps: load.keyOps,
    values: load.values ?? null,
    ...(flags.faultsAtOnce !== undefined && { faultsAtOnce: Number(flags.faultsAtOnce) }),
    schedule: flags.schedule ?? null,
    ...(system.namedVersion !== undefined && { version: system.namedVersion }),
    thresholds: flags.threshold,
    readMode: system.readMode,
    readFrom: system.readFrom,
    spares: system.spares,
    basePort: system.basePort ?? null,
    stopOnViolation: stopsOnViolation(plan),
    maxDisk: flags.maxDisk ?? null,
    endpoints: null,
    ...system.clusterKind.recordedSettings,
    ...(endpointVariables.some((name) => name !== null) && { endpointVariables }),
    // A run whose servers did not report writes nothing, so `gong remove-keys` has no reason to contact them.
    keyPrefix: plan.inputs.reportFailure === undefined ? (system.keyPrefix ?? null) : null,
    ...collectTargetSettings(plan),
  };
}

/** Returns the target's guarantee, and the settings that determine it. */
export function collectTargetSettings({ system, workloads }: RunPlan): Manifest['config'] {
  const [{ isolation, promise }] = workloads;
  return {
    promises: (isolation && promise.isolation) ?? promise.consistency,
    ...system.serverSettings,
    ...system.settings,
  };
}

/** These defaults depend on the target. For a custom target they are unknown without running it. */
const TARGET_DEPENDENT_KEYS = ['readMode', 'promises', 'keyPrefix', 'workload'];

/**
 * Returns the default settings for the manifest's target and workload, so that a report can
 * highlight the changed ones. Returns an empty object if the defaults are unknown.
 */
export async function readDefaultSettings(
  manifest: Manifest | undefined,
): Promise<Manifest['config']> {
  if (manifest === undefined) return {};
  const isKnown = TARGETS.has(manifest.target);
  const flags: RunFlags = {
    ...DEFAULT_RUN_FLAGS,
    ...(isKnown ? { target: manifest.target } : undefined),
    ...(isKnown && workloads.has(manifest.workload) ? { workload: manifest.workload } : undefined),
  };
  try {
    const settings = collectEffectiveSettings(flags, await planSoleWorkload(flags));
    if (isKnown) return settings;
    return Object.fromEntries(
      Object.entries(settings).filter(([name]) => !TARGET_DEPENDENT_KEYS.includes(name)),
    );
  } catch {
    // The report is still useful without the column of defaults.
    return {};
  }
}
