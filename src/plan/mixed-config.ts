/** Reads the configuration of a run of several workloads: `--workload register,txn,set`. */
import { coversWorkload } from '../results/expectations.ts';
import { namedWorkloads } from '../../workloads/index.ts';
import { needsOf } from '../analysis/checks/table.ts';
import { defined } from '../lib/assert.ts';
import { usageError } from '../lib/failure-message.ts';
import { isModulePath } from '../lib/module-path.ts';
import { planAudit } from './faults/audit-plan.ts';
import type { KnownViolationsFile } from './expectations.ts';
import { splitSetting } from './flags/flag-values.ts';
import { isWorkloadSetting } from './flags/load-flags.ts';
import {
  findNamedWorkload,
  listWorkloadNames,
  readRunConfig,
  type RunConfig,
  type RunFlags,
} from './run-config.ts';
import { readsSettingsAfterStart } from './system.ts';

/** With one client, the operations of a workload never overlap. */
const CLIENTS_PER_WORKLOAD_MIN = 2;
const OF_PROGRAM = 'a program for --bin implements one workload';
const OF_WORKLOAD_FILE = 'a workload file defines its own keys, which may not accept a prefix';

/** Whether this workload with this target may be one of several in a run. */
export function canShareRun(config: RunConfig): boolean {
  return explainSoleWorkload(config) === undefined;
}

/** Returns why the workload needs a run of its own, if it does. */
function explainSoleWorkload(config: RunConfig): string | undefined {
  const { workload, target, clusterKind } = config;
  if (clusterKind.loadTarget !== undefined) return OF_PROGRAM;
  if (namedWorkloads.get(workload.name) === undefined) return OF_WORKLOAD_FILE;
  if (needsOf(workload).allowsLag === true)
    return 'its convergence check needs a store without other load after the last fault';
  if (workload.polling !== undefined) return 'it sets its own number of clients and its own pace';
  if (target.resources !== undefined)
    return `the clients of ${target.name} prepare their namespace for one workload`;
  if (target.separateModels?.includes(workload.model) === true)
    return `${target.name} keeps its data in another replication group, and a run observes only one`;
  if (readsSettingsAfterStart(config))
    return `with ${clusterKind.flag}, the guarantee of ${target.name} is known only after the start`;
  return undefined;
}

/** Returns the options for reading one workload, without the settings that only others have. */
function selectWorkload(flags: RunFlags, workload: string, own: readonly string[]): RunFlags {
  const set = flags.set.filter(
    (pair) => !isWorkloadSetting(pair) || own.includes(splitSetting(pair)[0]),
  );
  return { ...flags, workload, set };
}

/** The options and the configuration that one workload would have in a run of its own. */
export interface SoleWorkload {
  readonly flags: RunFlags;
  readonly config: RunConfig;
}

/**
 * Validates each workload of a list, and that they can share a run.
 *
 * @throws UserError (`usage`): GONG-E931 to GONG-E934, and the errors of `readRunConfig`
 */
export async function readWorkloadList(flags: RunFlags): Promise<readonly SoleWorkload[]> {
  if (flags.threshold.length > 0) {
    throw usageError({
      code: 'GONG-E932',
      what: '--threshold cannot be used with several workloads',
      why: 'a threshold limits the measurements of one workload, which the load of the others distorts',
      fix: 'remove --threshold, or run each workload alone',
    });
  }
  const all: SoleWorkload[] = [];
  // All workloads use the target of the first, which must therefore rename no function.
  const renames = (name: string): number => Number(findNamedWorkload(name)?.sentAs !== undefined);
  for (const name of listWorkloadNames(flags).toSorted((a, b) => renames(a) - renames(b))) {
    if (isModulePath(name) || flags.bin !== undefined) {
      throw soleWorkloadError(name, flags.bin === undefined ? OF_WORKLOAD_FILE : OF_PROGRAM);
    }
    const own = selectWorkload(flags, name, listSettingNames(name));
    const config = await readRunConfig({ ...own, ...(all[0] && { seed: all[0].config.seed }) });
    const isRepeated = all.some((one) => one.config.workload.name === config.workload.name);
    const why = isRepeated ? 'the list names it twice' : explainSoleWorkload(config);
    if (why !== undefined) throw soleWorkloadError(name, why);
    all.push({ flags: own, config });
  }
  requireKnownSettings(flags, all);
  const { concurrency } = defined(all[0], 'a run needs a workload').config.load;
  const least = CLIENTS_PER_WORKLOAD_MIN * all.length;
  if (concurrency >= least) return all;
  throw usageError({
    code: 'GONG-E933',
    what: `--concurrency ${flags.concurrency} is too low for ${all.length} workloads`,
    why: `the workloads share the clients, and each needs ${CLIENTS_PER_WORKLOAD_MIN} so that its operations overlap`,
    fix: `pass --concurrency ${least} or more`,
  });
}

function listSettingNames(workload: string): readonly string[] {
  return (findNamedWorkload(workload)?.settings ?? []).map(({ name }) => `workload.${name}`);
}

function requireKnownSettings(flags: RunFlags, all: readonly SoleWorkload[]): void {
  const unknown = flags.set.find((pair) => !all.some((one) => one.flags.set.includes(pair)));
  if (unknown === undefined) return;
  const known = new Set(all.flatMap(({ config }) => listSettingNames(config.workload.name)));
  throw usageError({
    code: 'GONG-E934',
    what: `none of the workloads has the setting ${splitSetting(unknown)[0]}`,
    why: known.size === 0 ? 'they have no settings' : `their settings are ${[...known].join(', ')}`,
    fix: 'correct the name or remove the setting',
  });
}

function soleWorkloadError(name: string, why: string): Error {
  return usageError({
    code: 'GONG-E931',
    what: `the workload ${name} cannot be one of several in a run`,
    why,
    fix: `remove ${name} from the list, or pass --workload ${name} alone`,
  });
}

/**
 * Combines the workloads into one run.
 *
 * @param first - the final configuration of the first workload, whose target and cluster all use
 */
export async function combineWorkloads(
  first: RunConfig,
  all: readonly SoleWorkload[],
  flags: RunFlags,
  expected: KnownViolationsFile | undefined,
): Promise<RunConfig> {
  const { target, clusterKind, nemeses, uncaughtError, keyPrefix, plan, seed, serverSettings } =
    first;
  const configs = [first];
  for (const one of all.slice(1)) {
    // The guarantee depends on the settings that the servers have reported meanwhile.
    const isCurrent = first.serverSettings === all[0]?.config.serverSettings;
    configs.push(
      isCurrent ? one.config : await readRunConfig({ ...one.flags, seed }, serverSettings),
    );
  }
  const known = expected?.entries ?? [];
  const audit = first.audit && planAudit(first, flags.auditFaults, known, flags.nemesis, configs);
  const { concurrency } = first.load;
  const workloads = configs.map((config, i): RunConfig => {
    const { load, workload, audit: own } = config;
    const isKnownToFail = known.some(
      (one) => one.target === target.name && coversWorkload(one, workload.name),
    );
    return {
      ...config,
      target,
      clusterKind,
      nemeses,
      uncaughtError,
      keyPrefix,
      plan,
      audit: audit && own && { ...audit, hasWeakReads: own.hasWeakReads },
      load: {
        ...load,
        concurrency: Math.ceil((concurrency - i) / configs.length),
        ratePerSecond:
          load.ratePerSecond && Number((load.ratePerSecond / configs.length).toPrecision(4)),
      },
      stopOnViolation: config.stopOnViolation && !isKnownToFail,
    };
  });
  // Nothing excuses a crash or a violation of the protocol.
  return { ...first, audit, workloads, stopOnViolation: flags.stopOnViolation === true };
}
