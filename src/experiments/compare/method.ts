import { usageError } from '../../lib/failure-message.ts';
import type { VariantRunOptions } from './series.ts';
import { isLagMetric } from './metrics.ts';

/** How the two runs of a pair share the time. These strings appear in the JSON output. */
export type ComparisonMethod = 'simultaneous' | 'sequential';

export interface MethodFlags {
  readonly sequential?: boolean;
  readonly simultaneous?: boolean;
  readonly metric?: string;
}

export interface MethodChoice {
  readonly method: ComparisonMethod;
  /** Why the runs are sequential, although the user did not request that. */
  readonly why?: string;
}

/**
 * Chooses simultaneous runs if every pair of variants supports them.
 *
 * @throws UserError (`usage`, GONG-E353) if `--simultaneous` is impossible
 */
export function chooseMethod(
  pairs: readonly (readonly VariantRunOptions[])[],
  flags: MethodFlags,
): MethodChoice {
  const ofMetric = isLagMetric(flags.metric ?? '')
    ? 'the lag must be measured under one steady load'
    : undefined;
  const [obstacle = ofMetric] = pairs.flatMap((pair) => explainObstacle(pair) ?? []);
  if (flags.simultaneous === true) {
    const why = flags.sequential === true ? '--sequential was also given' : obstacle;
    if (why !== undefined) throw simultaneousRunsError(why);
    return { method: 'simultaneous' };
  }
  if (flags.sequential === true) return { method: 'sequential' };
  const why =
    obstacle ??
    (pairs.flat().some(mayUseFixedResources)
      ? 'the store may use fixed ports or paths; if it does not, --simultaneous answers sooner'
      : undefined);
  return why === undefined ? { method: 'simultaneous' } : { method: 'sequential', why };
}

export function describeMethodChoice({ method, why }: MethodChoice): string {
  return why === undefined ? method : `${method}, because ${why}`;
}

export function simultaneousRunsError(why: string): Error {
  return usageError({
    code: 'GONG-E353',
    what: 'these variants cannot run simultaneously',
    why,
    fix: 'remove --simultaneous',
  });
}

function explainObstacle(pair: readonly VariantRunOptions[]): string | undefined {
  if (pair.some(({ bench }) => bench !== undefined))
    return 'two data sets would share the disk and the page cache';
  const configs = pair.map(({ config }) => config);
  if (configs.some(({ faults }) => faults.planned.length > 0)) return 'the runs have faults';
  const loads = configs.map(
    ({ durationNs, workloads: [{ load }] }) => `${durationNs} ${load.ratePerSecond}`,
  );
  if (new Set(loads).size > 1) return 'the variants differ in --duration or --rate';
  const exclusive = configs
    .map(({ system }) => system)
    .find(({ clusterKind }) => clusterKind.isExclusive === true);
  return exclusive && `${exclusive.clusterKind.flag} supports one cluster at a time`;
}

function mayUseFixedResources({ config, flags }: VariantRunOptions): boolean {
  if (!config.system.clusterKind.startsNodes) return false;
  // A start command replaces the launch function that a target file has vouched for.
  if ((flags.start ?? flags.bin) !== undefined) return true;
  return config.system.isUserTarget && config.system.target.simultaneous !== true;
}
