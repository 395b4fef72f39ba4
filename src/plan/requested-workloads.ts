/** Reads the option `--workload`, before the target is known. */
import { existsSync } from 'node:fs';
import { normalizeName } from '../../checker/startup.ts';
import { namedWorkloads } from '../../workloads/index.ts';
import type { Workload } from '../contracts/workload.ts';
import { defined } from '../lib/assert.ts';
import { usageError } from '../lib/failure-message.ts';
import { isModulePath } from '../lib/module-path.ts';
import type { RunFlags } from '../lib/options/values.ts';
import type { UserCodeBoundary } from '../targets/file/user-code.ts';
import { requireOneOf } from './flags/flag-values.ts';
import { requireMaelstromWorkload } from './flags/maelstrom-flags.ts';
import { namesScripts } from './flags/script-names.ts';
import { readYcsbProperties } from './flags/ycsb-properties.ts';
import type { RunPurpose } from './purpose.ts';
import { requireShareableOptions } from './shared-run.ts';
import { loadWorkloadFile } from './user-code/custom-workload.ts';

export interface RequestedWorkload {
  /** Undefined if the target's default workload applies. */
  readonly workload: Workload | undefined;
  /** The error boundary of a workload file. */
  readonly code?: UserCodeBoundary;
  /** True if nothing can be checked. Only a benchmark accepts that, and its run has no clients. */
  readonly isUnchecked?: boolean;
}

/** Stands in the plan for the user's own load. It needs no function of the target. */
const NO_WORKLOAD: Workload = {
  ...defined(namedWorkloads.get('register'), 'the default workload is missing'),
  functions: [],
  mutations: [],
};

/** Splits the value of `--workload`. The path of an existing file may contain commas. */
export function listWorkloadNames({
  workload,
}: {
  readonly workload?: string | undefined;
}): readonly string[] {
  if (workload === undefined) return [];
  const isFile = isModulePath(workload) && existsSync(workload);
  return isFile ? [workload] : workload.split(',').map((name) => name.trim());
}

/**
 * Returns at least one workload, in the order that the run directory stores.
 *
 * @throws UserError (`usage`)
 */
export async function loadRequestedWorkloads(
  flags: RunFlags,
  purpose: RunPurpose = 'test',
): Promise<readonly RequestedWorkload[]> {
  if (purpose === 'own-load') return [{ workload: NO_WORKLOAD, isUnchecked: true }];
  if (namesScripts(flags.workload)) {
    throw usageError({
      code: 'GONG-E981',
      what: `--workload ${flags.workload} names a pgbench script`,
      why: 'a script describes the load of a measurement, and has no model for a check',
      fix: 'pass it to gong bench, gong compare or gong sweep',
    });
  }
  const names = listWorkloadNames(flags);
  if (names.length > 1) {
    requireShareableOptions(flags, names);
    // The target is attached with the model of the first workload, so one that renames its own comes last.
    return names
      .map((workload) => ({ workload: findRequestedWorkload({ ...flags, workload }) }))
      .toSorted((a, b) => Number(renamesFunctions(a)) - Number(renamesFunctions(b)));
  }
  const { workload: file = '', bin, moduleScope } = flags;
  if (isModulePath(file) && readYcsbProperties(file) !== undefined) {
    throw usageError({
      code: 'GONG-E981',
      what: `${file} is a YCSB workload file`,
      why: 'such a file describes the load of a measurement, and has no model for a check',
      fix: 'pass the file to gong bench, or to gong compare or gong sweep outside their variants',
    });
  }
  if (isModulePath(file) && bin === undefined)
    return [await loadWorkloadFile(file, moduleScope, purpose !== 'benchmark')];
  return [{ workload: findRequestedWorkload(flags) }];
}

function renamesFunctions({ workload }: RequestedWorkload): boolean {
  return workload?.sentAs !== undefined;
}

/** Returns undefined if the target's default workload applies. */
function findRequestedWorkload(flags: RunFlags): Workload | undefined {
  const { workload, isolation, allow, bin } = flags;
  const [plain, transactional] =
    bin === undefined ? [undefined, 'list-append'] : ['lin-kv', 'txn-list-append'];
  const spelled = workload ?? ((isolation ?? allow) === undefined ? plain : transactional);
  if (spelled === undefined) return undefined;
  if (bin !== undefined) return requireMaelstromWorkload(spelled, flags);
  const name = findNamedWorkload(spelled)?.name ?? spelled;
  return namedWorkloads.get(requireOneOf('--workload', name, [...namedWorkloads.keys()]));
}

export function findNamedWorkload(spelled: string): Workload | undefined {
  return namedWorkloads.values().find(({ name }) => normalizeName(name) === normalizeName(spelled));
}
