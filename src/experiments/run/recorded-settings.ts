import type { Manifest } from '../../results/manifest.ts';
import { workloads } from '../../../workloads/index.ts';
import { TARGETS } from '../../targets/index.ts';
import { readRunConfig, type RunConfig, type RunFlags } from './options.ts';
import { USUAL_FLAGS } from './defaults.ts';

/** Every option with its final value, as `manifest.json` has them. */
export function recordedSettings(flags: RunFlags, config: RunConfig): Manifest['config'] {
  return {
    duration: flags.duration,
    concurrency: config.load.concurrency,
    rate: flags.rate ?? null,
    operationTimeout: flags.operationTimeout,
    workload: config.load.settings ?? {},
    keyOps: config.load.keyOps,
    values: config.load.values ?? null,
    nemesis: flags.nemesis,
    nemesisInterval: flags.nemesisInterval,
    schedule: flags.schedule ?? null,
    ...(flags.from === undefined ? {} : { from: flags.from, to: flags.to ?? null }),
    thresholds: flags.threshold,
    readMode: config.readMode,
    readFrom: config.readFrom,
    spares: config.spares,
    basePort: config.basePort ?? null,
    budget: flags.budget,
    stopOnViolation: config.stopOnViolation,
    maxDisk: flags.maxDisk ?? null,
    endpoints: config.endpoints ?? null,
    keyPrefix: config.keyPrefix ?? null,
    hookTimeout: flags.hookTimeout,
    promises: (config.isolation && config.promise.isolation) ?? config.promise.consistency,
    ...config.serverSettings,
    ...config.settings,
  };
}

/** What depends on the target: of a user's own nobody knows it without running their code. */
const OF_TARGET = ['readMode', 'promises', 'keyPrefix', 'workload'];

/**
 * The same of a run of this target and workload for which nobody asked for anything: what differs from it was
 * chosen. Empty where there is no such run.
 */
export async function usualSettings(manifest: Manifest | undefined): Promise<Manifest['config']> {
  if (manifest === undefined) return {};
  const isKnown = TARGETS.has(manifest.target);
  const flags: RunFlags = {
    ...USUAL_FLAGS,
    ...(isKnown ? { target: manifest.target } : undefined),
    ...(isKnown && workloads.has(manifest.workload) ? { workload: manifest.workload } : undefined),
  };
  try {
    const settings = recordedSettings(flags, await readRunConfig(flags));
    if (isKnown) return settings;
    return Object.fromEntries(
      Object.entries(settings).filter(([name]) => !OF_TARGET.includes(name)),
    );
  } catch {
    // A page without this column is better than none.
    return {};
  }
}
