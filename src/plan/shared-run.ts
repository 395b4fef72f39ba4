/** The rules for a run of several workloads: `--workload register,txn,set`. */
import { namedWorkloads } from '../../workloads/index.ts';
import { needsOf } from '../analysis/checks/table.ts';
import type { Workload } from '../contracts/workload.ts';
import type { ClientLoadSettings } from '../harness/controlled-load.ts';
import { usageError } from '../lib/failure-message.ts';
import { isModulePath } from '../lib/module-path.ts';
import type { RunFlags } from '../lib/options/values.ts';
import { splitSetting } from './flags/flag-values.ts';
import { isWorkloadSetting } from './flags/load-flags.ts';
import { type LoadedSystem, readsSettingsAfterStart } from './load-system.ts';

/** With one client, the operations of a workload never overlap. */
const CLIENTS_PER_WORKLOAD_MIN = 2;
const OF_PROGRAM = 'a program for --bin implements one workload';
const OF_WORKLOAD_FILE = 'a workload file defines its own keys, which may not accept a prefix';

/** Whether this workload with this target may be one of several in a run. */
export function canShareRun(system: LoadedSystem, workload: Workload): boolean {
  return explainSoleWorkload(system, workload) === undefined;
}

/** Returns why the workload needs a run of its own, if it does. */
function explainSoleWorkload(system: LoadedSystem, workload: Workload): string | undefined {
  const { target, clusterKind } = system;
  if (clusterKind.loadTarget !== undefined) return OF_PROGRAM;
  if (namedWorkloads.get(workload.name) === undefined) return OF_WORKLOAD_FILE;
  if (needsOf(workload).allowsLag === true)
    return 'its convergence check needs a store without other load after the last fault';
  if (workload.polling !== undefined) return 'it sets its own number of clients and its own pace';
  if (target.resources !== undefined)
    return `the clients of ${target.name} prepare their namespace for one workload`;
  if (target.separateModels?.includes(workload.model) === true)
    return `${target.name} keeps its data in another replication group, and a run observes only one`;
  if (readsSettingsAfterStart(system))
    return `with ${clusterKind.flag}, the guarantee of ${target.name} is known only after the start`;
  return undefined;
}

/** Checks a list before any file or program is loaded. @throws UserError (`usage`): GONG-E931, GONG-E932 */
export function requireShareableOptions(flags: RunFlags, names: readonly string[]): void {
  if (flags.threshold.length > 0) {
    throw usageError({
      code: 'GONG-E932',
      what: '--threshold cannot be used with several workloads',
      why: 'a threshold limits the measurements of one workload, which the load of the others distorts',
      fix: 'remove --threshold, or run each workload alone',
    });
  }
  const name = names.find((one) => isModulePath(one) || flags.bin !== undefined);
  if (name !== undefined)
    throw soleWorkloadError(name, flags.bin === undefined ? OF_WORKLOAD_FILE : OF_PROGRAM);
}

/** @throws UserError (`usage`): GONG-E931, and GONG-E934 for a setting that none of the workloads has */
export function requireShareableWorkloads(
  flags: RunFlags,
  system: LoadedSystem,
  workloads: readonly Workload[],
): void {
  for (const [i, workload] of workloads.entries()) {
    const isRepeated = workloads.findIndex(({ name }) => name === workload.name) < i;
    const why = isRepeated ? 'the list names it twice' : explainSoleWorkload(system, workload);
    if (why !== undefined) throw soleWorkloadError(workload.name, why);
  }
  const accepted = selectSettings(flags.set, workloads);
  const unknown = flags.set.find((pair) => !accepted.includes(pair));
  if (unknown === undefined) return;
  const known = new Set(workloads.flatMap(listSettingNames));
  throw usageError({
    code: 'GONG-E934',
    what: `none of the workloads has the setting ${splitSetting(unknown)[0]}`,
    why: known.size === 0 ? 'they have no settings' : `their settings are ${[...known].join(', ')}`,
    fix: 'correct the name or remove the setting',
  });
}

/** Returns the values of `--set` without the workload settings that none of these workloads has. */
export function selectSettings(
  pairs: readonly string[],
  workloads: readonly Workload[],
): readonly string[] {
  const known = workloads.flatMap(listSettingNames);
  return pairs.filter((pair) => !isWorkloadSetting(pair) || known.includes(splitSetting(pair)[0]));
}

function listSettingNames({ settings = [] }: Workload): readonly string[] {
  return settings.map(({ name }) => `workload.${name}`);
}

/**
 * Returns one workload's share of the clients and of the rate.
 *
 * @throws UserError (`usage`, GONG-E933) if the clients are too few
 */
export function shareLoad(
  load: ClientLoadSettings,
  { position, count }: { readonly position: number; readonly count: number },
): ClientLoadSettings {
  const { concurrency, ratePerSecond } = load;
  const least = CLIENTS_PER_WORKLOAD_MIN * count;
  if (concurrency < least) {
    throw usageError({
      code: 'GONG-E933',
      what: `--concurrency ${concurrency} is too low for ${count} workloads`,
      why: `the workloads share the clients, and each needs ${CLIENTS_PER_WORKLOAD_MIN} so that its operations overlap`,
      fix: `pass --concurrency ${least} or more`,
    });
  }
  return {
    ...load,
    concurrency: Math.ceil((concurrency - position) / count),
    ratePerSecond: ratePerSecond && Number((ratePerSecond / count).toPrecision(4)),
  };
}

function soleWorkloadError(name: string, why: string): Error {
  return usageError({
    code: 'GONG-E931',
    what: `the workload ${name} cannot be one of several in a run`,
    why,
    fix: `remove ${name} from the list, or pass --workload ${name} alone`,
  });
}
