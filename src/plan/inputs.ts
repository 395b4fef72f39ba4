import { randomInt } from 'node:crypto';
import type { Workload } from '../contracts/workload.ts';
import { usageError } from '../lib/failure-message.ts';
import type { RunFlags } from '../lib/options/values.ts';
import type { UserError } from '../lib/user-error.ts';
import type { KnownViolationEntry } from '../results/expectations.ts';
import type { ClusterKind } from './cluster-kinds/kind.ts';
import { type KnownViolationsFile, readKnownViolationsFile } from './expectations.ts';
import { listRequestedFaults } from './faults/requested-faults.ts';
import { parseDurationFlag } from './flags/flag-values.ts';
import { type LoadedSystem, loadSystem } from './load-system.ts';
import type { RunPurpose } from './purpose.ts';
import { loadRequestedWorkloads, type RequestedWorkload } from './requested-workloads.ts';
import { type LoadedNemeses, loadFaultFiles } from './user-code/custom-nemesis.ts';
import type { Topology } from '../contracts/topology.ts';

/** What the caller of the planner adds to the options. */
export interface PlanRequest {
  /** By default `test`. */
  readonly purpose?: RunPurpose | undefined;
  /** The result of `Target.readServerSettings`; undefined until the servers have reported. */
  readonly reported?: Readonly<Record<string, string>> | undefined;
  /** The result of `TopologyAccess.read`; undefined until the servers have reported. */
  readonly topology?: Topology | undefined;
  /** The prefix of another process, whose keys this one uses. */
  readonly keyPrefix?: string | undefined;
  /** Replaces the kind that the options select. */
  readonly clusterKind?: ClusterKind | undefined;
  /** True if the user has left the duration open, so that the plan may extend it. */
  readonly isDurationDefault?: boolean | undefined;
}

/** Everything from which a plan is derived. Files and programs are loaded only for these inputs. */
export interface PlanInputs extends Pick<
  PlanRequest,
  'reported' | 'topology' | 'isDurationDefault'
> {
  readonly flags: RunFlags;
  readonly purpose: RunPurpose;
  readonly seed: string;
  readonly durationNs: number;
  readonly system: LoadedSystem;
  readonly workloads: readonly RequestedWorkload[];
  readonly faultFiles: LoadedNemeses;
  /** The entries of `--expect`. */
  readonly known: readonly KnownViolationEntry[];
  /** Why the servers could not report. The first request of the run then fails with this error. */
  readonly reportFailure?: UserError;
  /** Changes how the clients perform a workload, after everything has been derived from it. */
  readonly wrapWorkload?: (workload: Workload) => Workload;
}

/** @throws UserError (`usage`) */
export async function loadPlanInputs(
  flags: RunFlags,
  { purpose = 'test', reported, topology, isDurationDefault, ...given }: PlanRequest,
): Promise<PlanInputs> {
  const workloads = await loadRequestedWorkloads(flags, purpose);
  validateSuiteName(flags.suite);
  const system = await loadSystem(flags, { ...given, storesNothing: purpose === 'own-load' });
  const faults = listRequestedFaults(flags);
  return {
    flags,
    purpose,
    reported,
    topology,
    isDurationDefault,
    seed: flags.seed ?? randomSeed(),
    durationNs: parseDurationFlag('--duration', flags.duration),
    system,
    workloads,
    faultFiles: await loadFaultFiles(faults, system.hookTimeoutNs, flags.moduleScope),
    known: (await readExpectFlag(flags, system))?.entries ?? [],
  };
}

/** The file is read here, where the faults of the target are known. */
async function readExpectFlag(
  { expect: file }: RunFlags,
  { target }: LoadedSystem,
): Promise<KnownViolationsFile | undefined> {
  return file === undefined ? undefined : readKnownViolationsFile(file, target);
}

export function randomSeed(): string {
  return String(randomInt(1_000_000_000));
}

const RESERVED_SUITE_NAMES: ReadonlySet<string> = new Set([
  'latest',
  'nights',
  'sim',
  'compare',
  'sweep',
  'bench',
]);

function validateSuiteName(suite: string): void {
  const isName = /^[A-Za-z0-9_][A-Za-z0-9._-]{0,39}$/.test(suite);
  if (isName && !RESERVED_SUITE_NAMES.has(suite)) return;
  throw usageError({
    code: 'GONG-E384',
    what: `invalid suite name: --suite ${suite}`,
    why: isName
      ? `the name ${suite} is reserved in the results directory`
      : 'a suite name is a directory name of up to 40 letters, digits, dots, hyphens and underscores',
    fix: 'for example --suite nightly',
  });
}
