import { mkdtempDisposableSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { workloads } from '../../../workloads/index.ts';
import { buildSampleRequest } from '../../clusters/launch-request.ts';
import type { Workload } from '../../contracts/workload.ts';
import { UserError } from '../../lib/user-error.ts';
import { DEFECTS } from '../../raft/defects/index.ts';
import { coversWorkload, type KnownViolationEntry } from '../../results/expectations.ts';
import { PLANTED_STORES } from '../../targets/planted/stores.ts';
import { joinNemeses, loadFaultFiles } from '../../plan/user-code/custom-nemesis.ts';
import { documentedAnomalies } from '../../plan/documented-anomalies.ts';
import { loadExpectFlagFile } from '../../plan/expectations.ts';
import type { ReplayOptions } from '../../plan/replay-file.ts';
import {
  findDelayKind,
  listDrawableFaults,
  type DrawableFault,
} from '../../plan/faults/drawable-faults.ts';
import { isKill } from './schedules.ts';
import { DEFAULT_RUN_FLAGS, mergeOptions } from '../../lib/options/values.ts';
import { causesUndeclaredDuplicates } from '../../analysis/losses/consequences.ts';
import { findNamedWorkload, listWorkloadNames } from '../../plan/requested-workloads.ts';
import { addEngineLimits } from '../../plan/faults/engine-limits.ts';
import { type RunPlan, planRun, revisePlan } from '../../plan/run-plan.ts';
import { canShareRun } from '../../plan/shared-run.ts';
import { mayDocumentAnomalies, type WorkloadPlan } from '../../plan/workloads.ts';
import type { SystemUnderTest } from '../../plan/system.ts';

/** Small clusters start sooner, and fewer faults take their quorum. Some bugs need five nodes. */
const NODE_COUNTS = [3, 3, 3, 5];
/** A single node has no replica that could repair its mistakes. */
const SINGLE_NODE = 1;
const JOBS_MAX = 8;
/** Containers and heavy targets need about this many cores per cluster. */
const CORES_PER_HEAVY_JOB = 4;

/** The user's choices. A hunt draws everything that they leave open. */
export interface HuntChoices {
  readonly options: ReplayOptions;
  readonly defect: string | undefined;
  readonly nemesis: string | undefined;
  /** Limits the workloads from which the trials draw their mixes. */
  readonly workloads?: readonly string[] | undefined;
  /** Whether to start a container that finds the faults which the engine lacks. */
  readonly probesEngine?: boolean;
}

/** A workload with a read mode that a trial may use. */
export interface WorkloadChoice extends WorkloadPlan {
  /** The system in that read mode. */
  readonly system: SystemUnderTest;
  /** Whether the target documents violations for this choice, which are then no findings. */
  readonly hasDocumentedAnomalies: boolean;
  /** The faults and effects that activate an excuse of the target or of `--expect`. */
  readonly excusingFaults: readonly string[];
  /** Whether the workload can run beside others. */
  readonly canShare: boolean;
}

export interface ClusterChoice {
  readonly nodes: number;
  readonly faults: readonly DrawableFault[];
  /** See `ScenarioMeans.delayKind`. */
  readonly delayKind: string | undefined;
}

export interface SearchSpace {
  /** The run with the user's options and the defaults. */
  readonly base: RunPlan;
  /** The value of `--nemesis`. */
  readonly nemesis: string | undefined;
  /** False if the user has chosen the workload. */
  readonly isWorkloadOpen: boolean;
  /** Groups of similar choices. The group of the default workload comes first. */
  readonly workloads: readonly (readonly WorkloadChoice[])[];
  /** A cluster is listed several times if it should be drawn more often. */
  readonly clusters: readonly ClusterChoice[];
}

/** Adds the options without which a planted bug is inactive. The user's options take precedence. */
export function activateDefect(options: ReplayOptions, defect: string | undefined): ReplayOptions {
  return mergeOptions(DEFECTS.get(defect ?? '')?.activeWith, options);
}

/**
 * Determines the workloads, read modes, cluster sizes and faults that a target supports.
 *
 * @throws UserError (`usage`) as `gong run` does for the user's options
 */
export async function resolveSearchSpace(
  choices: HuntChoices,
  warn?: (text: string) => void,
): Promise<SearchSpace> {
  const { options, defect, nemesis } = choices;
  const [first] = choices.workloads ?? [];
  const flags = {
    ...DEFAULT_RUN_FLAGS,
    ...(first && { workload: first }),
    ...options,
    ...(defect !== undefined && { defect }),
  };
  const named = listWorkloadNames(flags);
  const resolve = (change: ReplayOptions): Promise<RunPlan> => {
    if (named.length < 2) return planRun({ ...flags, ...change });
    // The trials choose the number of clients.
    const enough = { concurrency: String(4 * named.length), ...options, ...change };
    return planRun({ ...flags, ...enough, workload: named.join(',') });
  };
  const planned = await addFaultFiles(await resolveBaseRun(resolve, options), nemesis);
  const known = (await loadExpectFlagFile(flags, warn))?.entries ?? [];
  const base = choices.probesEngine === true ? await addEngineLimits(planned, warn) : planned;
  const isSizeOpen =
    options.nodes === undefined &&
    base.system.clusterKind.nodeCount === undefined &&
    base.system.target.nodesDefault === undefined;
  // Only a built-in target is known to run with five nodes.
  const counts =
    isSizeOpen && !base.system.isUserTarget
      ? NODE_COUNTS
      : NODE_COUNTS.map(() => base.system.nodes);
  const hasSingle = isSizeOpen && (await canRunAlone(base, nemesis, resolve));
  const spares = options.spares === undefined ? undefined : base.system.spares;
  const clusters = [...counts, ...(hasSingle ? [SINGLE_NODE] : [])].map((nodes) => {
    const sized = { ...base, system: { ...base.system, nodes } };
    const all = PLANTED_STORES.has(defect ?? '') ? [] : listDrawableFaults(sized, nemesis, spares);
    // A node that is alone loses its quorum if a crash interrupts the addition of a second voter.
    const mayGrow = nodes > SINGLE_NODE || (!hasSingle && nemesis !== undefined);
    const faults = all.filter(({ effects }) => mayGrow || !effects.includes('changes-members'));
    return { nodes, faults, delayKind: findDelayKind(sized, faults, nemesis) };
  });
  const size = base.system.clusterKind.startsNodes ? { nodes: String(clusters[0]?.nodes) } : {};
  // A Maelstrom program implements one workload.
  const isWorkloadOpen = first !== undefined || (options.workload ?? options.bin) === undefined;
  const listed = named.length < 2 ? [] : named.map((name) => findNamedWorkload(name)?.name ?? name);
  const names = isWorkloadOpen ? (choices.workloads ?? workloads.keys()) : listed;
  const found = await listWorkloadChoices(base, names, { ...choices, known }, (change) =>
    resolve({ ...size, ...change }),
  );
  const groups = Map.groupBy(found, ({ workload }) =>
    found.find((other) => hasAllOperationsOf(other.workload, workload)),
  );
  return { base, nemesis, isWorkloadOpen, workloads: [...groups.values()], clusters };
}

/** The trials may draw the fault files that `--nemesis` names, although the base run has no faults. */
async function addFaultFiles(plan: RunPlan, nemesis: string | undefined): Promise<RunPlan> {
  const named = await loadFaultFiles(nemesis?.split(',') ?? [], plan.system.hookTimeoutNs);
  if (named.nemeses.size === 0) return plan;
  return revisePlan(plan, { faultFiles: joinNemeses(plan.inputs.faultFiles, named) });
}

/** Whether one node keeps the guarantee of the cluster under the faults, which must include `kill:all`. */
async function canRunAlone(
  base: RunPlan,
  nemesis: string | undefined,
  resolve: (change: ReplayOptions) => Promise<RunPlan>,
): Promise<boolean> {
  try {
    const alone = await resolve({ nodes: String(SINGLE_NODE) });
    const promiseOf = ({ workloads: all, system }: RunPlan) => [
      all.map(({ promise }) => promise),
      system.target.survives,
    ];
    // This throws if a named fault needs more nodes.
    listDrawableFaults({ ...base, system: { ...base.system, nodes: SINGLE_NODE } }, nemesis);
    return (
      isDeepStrictEqual(promiseOf(alone), promiseOf(base)) &&
      listDrawableFaults(base, nemesis).some((one) => isKill(one) && one.shape === 'all')
    );
  } catch (error) {
    if (error instanceof UserError) return false;
    throw error;
  }
}

/** Workloads with the same operations test the same code of a store, so a trial avoids a second one. */
function hasAllOperationsOf(one: Workload, other: Workload): boolean {
  return other.functions.every((f) => one.functions.includes(f));
}

/** A target file need not declare its size if it elects a leader, because it is then replicated. */
async function resolveBaseRun(
  resolve: (change: ReplayOptions) => Promise<RunPlan>,
  options: ReplayOptions,
): Promise<RunPlan> {
  try {
    return await resolve({});
  } catch (error) {
    const isSizeMissing =
      error instanceof UserError && error.code === 'GONG-E149' && options.nodes === undefined;
    const sized = isSizeMissing ? await resolve({ nodes: String(NODE_COUNTS[0]) }) : undefined;
    if (sized?.system.target.hasLeader !== true) throw error;
    return sized;
  }
}

async function listWorkloadChoices(
  base: RunPlan,
  names: Iterable<string>,
  { options, defect, known }: HuntChoices & { readonly known: readonly KnownViolationEntry[] },
  resolve: (change: ReplayOptions) => Promise<RunPlan>,
): Promise<readonly WorkloadChoice[]> {
  // A bug in leases is inactive in any other read mode.
  const needed = DEFECTS.get(defect ?? '')?.sought?.readsByLease === true ? 'lease' : undefined;
  const named = options.readMode ?? needed;
  const all: WorkloadChoice[] = [];
  const ofBase = base.workloads[0].workload.name;
  for (const name of new Set([ofBase, ...names])) {
    for (const readMode of named === undefined ? base.system.target.readModes : [named]) {
      const plan = await resolve({ workload: name, readMode }).catch((error: unknown) => {
        if (error instanceof UserError) return undefined;
        throw error;
      });
      if (plan === undefined) continue;
      const planned = plan.workloads.find((one) => one.workload.name === name) ?? plan.workloads[0];
      const [{ system }, { workload, promise }] = [plan, planned];
      // The probe replaces `staleness` for a target without `cas`, but its load is too light for a hunt.
      if (workload.polling !== undefined && name !== ofBase) continue;
      const { weaknesses } = documentedAnomalies(promise, workload);
      // A documented loss would appear as a finding of another kind.
      const isUnclassified = weaknesses.some(({ allows }) =>
        causesUndeclaredDuplicates(workload.model, allows),
      );
      if (isUnclassified && name !== ofBase) continue;
      const hasDocumentedAnomalies = mayDocumentAnomalies(system, planned);
      const own = known.filter((one) => coversWorkload(one, workload.name));
      const excuses = [...weaknesses, ...own.filter((one) => one.target === system.target.name)];
      const excusingFaults = excuses.flatMap(({ faults = [] }) => faults);
      const canShare = canShareRun(system, workload);
      all.push({ ...planned, system, hasDocumentedAnomalies, excusingFaults, canShare });
    }
  }
  // A user who names a weak read mode wants its violations reported, as by `gong run`.
  if (options.readMode !== undefined)
    return all.map((choice) => ({ ...choice, hasDocumentedAnomalies: false }));
  const strong = all.filter(({ promise }) => promise.consistency === 'linearizable');
  // A workload without reads is linearizable in a weak mode too, but that mode would add nothing.
  const first = strong[0]?.workload.name;
  const modes = strong.filter(({ workload }) => workload.name === first);
  const chosen = strong.filter(({ system }) =>
    modes.some((one) => one.system.readMode === system.readMode),
  );
  // A workload with a weaker promise still shows the violations that the promise does not excuse.
  const isChosen = ({ workload }: WorkloadChoice): boolean =>
    chosen.some((one) => one.workload.name === workload.name);
  return all.filter((one) =>
    isChosen(one) ? chosen.includes(one) : one.system.readMode === base.system.readMode,
  );
}

/** The number of trials that always run at once, and the limit while cores are idle. */
export interface JobLimits {
  readonly min: number;
  readonly max: number;
}

/** Returns how many trials can run at once without disturbing each other. */
export function findDefaultJobLimits({ system }: RunPlan): JobLimits {
  const { clusterKind } = system;
  const sharesMachine = system.isUserTarget && clusterKind.isolatesRuns !== true;
  if (!clusterKind.startsNodes || (sharesMachine && !usesAssignedResources(system)))
    return { min: 1, max: 1 };
  const isHeavy = clusterKind.isHeavy === true || system.target.isHeavy === true;
  const cores = availableParallelism() / (isHeavy ? CORES_PER_HEAVY_JOB : 1);
  const min = Math.max(1, Math.min(JOBS_MAX, Math.floor(cores)));
  return { min, max: isHeavy ? min : Math.min(JOBS_MAX, 2 * min) };
}

/**
 * Returns whether the command of a node mentions its port and data directory. If not, it may use
 * fixed ones, and two clusters would corrupt each other.
 */
function usesAssignedResources({ target, settings, nodes }: SystemUnderTest): boolean {
  using directory = mkdtempDisposableSync(path.join(tmpdir(), 'gong-'));
  const clientPort = 20_471;
  try {
    const spec = target.launch?.(
      buildSampleRequest({ dataDir: directory.path, clientPort, settings }, nodes, target.servers),
    );
    const text = JSON.stringify(spec ?? {});
    // A service keeps its data in its servers.
    const hasOwnData = target.servers !== undefined || text.includes(path.basename(directory.path));
    return hasOwnData && text.includes(String(clientPort));
  } catch {
    return false;
  }
}
