import { listOptionsAffecting, omitOptions } from '../../lib/options/values.ts';
import { UserError } from '../../lib/user-error.ts';
import { prepareHunt } from '../hunt/prepare.ts';
import { namesRunningCluster } from '../../plan/flags/endpoints-flag.ts';
import { type Combination, nameScope } from './combinations.ts';
import type { SuiteConfig } from './config/config.ts';
import { toHuntChoices } from './hunt-job.ts';

/** A hunt would ignore these options, so a suite with one of them hunts only on request. */
const PLANNING_OPTIONS = [...listOptionsAffecting('faults'), 'threshold', 'from', 'to'] as const;

/**
 * Returns one hunt for each target and group of settings, and the reasons for those that cannot run.
 *
 * @param others - the usable combinations with real processes
 */
export async function listHuntCombinations(
  suite: SuiteConfig,
  others: readonly Combination[],
): Promise<{ readonly hunts: readonly Combination[]; readonly skipped: readonly string[] }> {
  const [hunts, skipped]: [Combination[], string[]] = [[], []];
  for (const own of Map.groupBy(others, nameScope).values()) {
    const cell = toHuntCombination(suite, own);
    if (cell === undefined) continue;
    try {
      await prepareHunt(toHuntChoices(cell));
      hunts.push(cell);
    } catch (error) {
      // A suite that did not ask for hunts must keep working.
      if (!(error instanceof UserError) || suite.hunt !== undefined) throw error;
      skipped.push(`${cell.id}: ${error.message}`);
    }
  }
  return { hunts, skipped };
}

function toHuntCombination(
  suite: SuiteConfig,
  own: readonly Combination[],
): Combination | undefined {
  const { target, options: all } = own.at(-1) ?? {};
  if (target === undefined || all === undefined || suite.hunt === false) return undefined;
  const isPlanned = PLANNING_OPTIONS.some((name) => name !== 'nemesis' && name in all);
  if (suite.hunt === undefined && (suite.nemeses !== undefined || isPlanned)) return undefined;
  const asked = typeof suite.hunt === 'object' ? suite.hunt : {};
  const named = new Set(own.flatMap(({ options }) => options.nemesis?.split(',') ?? []));
  named.delete('none');
  // SAFETY: a running cluster gets only the faults that the suite names.
  const nemesis =
    asked.nemesis ?? (namesRunningCluster(all) ? [...named].join(',') || 'none' : undefined);
  const options = {
    ...omitOptions(all, ['nemesis', 'nemesisInterval', 'schedule', 'threshold', 'from', 'to']),
    ...(nemesis !== undefined && { nemesis }),
  };
  const workloads = suite.workloads && [
    ...new Set(own.flatMap((one) => one.options.workload ?? [])),
  ];
  const id = [target, 'hunt', ...(all.set ?? [])].join(' ');
  return { id, target, options, hunt: { workloads, jobs: asked.jobs } };
}
