import type { Manifest } from '../../results/manifest.ts';
import { workloads } from '../../../workloads/index.ts';
import { TARGETS } from '../../targets/index.ts';
import { listEndpointVariables } from '../../plan/flags/endpoints-flag.ts';
import { readRunConfig, type RunConfig, type RunFlags } from '../../plan/run-config.ts';
import {
  type OptionName,
  DEFAULT_RUN_FLAGS,
  listOptionsAffecting,
  omitOptions,
} from '../../lib/options/values.ts';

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
  'threshold',
];

/** Returns the effective value of every option, for `manifest.json`. */
export function collectEffectiveSettings(flags: RunFlags, config: RunConfig): Manifest['config'] {
  const endpointVariables = listEndpointVariables(flags);
  return {
    ...omitOptions(flags, [...RECORDED_ELSEWHERE, ...listOptionsAffecting('invocation')]),
    concurrency: config.load.concurrency,
    rate: flags.rate ?? null,
    workload: config.load.settings ?? {},
    keyOps: config.load.keyOps,
    values: config.load.values ?? null,
    ...(flags.faultsAtOnce !== undefined && { faultsAtOnce: Number(flags.faultsAtOnce) }),
    schedule: flags.schedule ?? null,
    ...(config.namedVersion !== undefined && { version: config.namedVersion }),
    thresholds: flags.threshold,
    readMode: config.readMode,
    readFrom: config.readFrom,
    spares: config.spares,
    basePort: config.basePort ?? null,
    stopOnViolation: config.stopOnViolation,
    maxDisk: flags.maxDisk ?? null,
    endpoints: null,
    ...config.clusterKind.recordedSettings,
    ...(endpointVariables.some((name) => name !== null) && { endpointVariables }),
    keyPrefix: config.keyPrefix ?? null,
    ...collectTargetSettings(config),
  };
}

/** Returns the target's guarantee, and the settings that determine it. */
export function collectTargetSettings(config: RunConfig): Manifest['config'] {
  return {
    promises: (config.isolation && config.promise.isolation) ?? config.promise.consistency,
    ...config.serverSettings,
    ...config.settings,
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
    const settings = collectEffectiveSettings(flags, await readRunConfig(flags));
    if (isKnown) return settings;
    return Object.fromEntries(
      Object.entries(settings).filter(([name]) => !TARGET_DEPENDENT_KEYS.includes(name)),
    );
  } catch {
    // The report is still useful without the column of defaults.
    return {};
  }
}
