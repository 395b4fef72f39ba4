import {
  type OperationCounts,
  OperationCounter,
} from '../../analysis/statistics/operation-counts.ts';
import { listMeasuredFunctions, LOAD_VERSION } from './load/operations.ts';
import type { Threshold } from '../../analysis/thresholds/threshold.ts';
import { usageError } from '../../lib/failure-message.ts';
import { parseIntegerFlag } from '../../plan/flags/flag-values.ts';
import { adoptServerReportedSettings } from '../../plan/server-settings.ts';
import { TARGETS } from '../../targets/index.ts';
import { splitVersion } from '../../targets/install/catalog.ts';
import { CANARY_CLIENT_COUNT, createCanaryWorkload } from './canaries.ts';
import type { Workload } from '../../contracts/workload.ts';
import { isModulePath } from '../../lib/module-path.ts';
import { listEntryShares } from './own-entries.ts';
import type { OwnLoad } from './load/own-kinds.ts';
import { readOwnLoad, selectsOwnLoad, warnOfUnusedData } from './own-load-flags.ts';
import type { RunPurpose } from '../../plan/purpose.ts';
import { UNCHECKED_WORKLOAD_NAME } from '../../report/bench.ts';
import { parseShardFlags, type ShardFlags, type ShardSettings } from './shard-flags.ts';
import { listMetricSubjects, parseBenchThresholds } from './thresholds.ts';
import { type BenchInit, parseInitFlag } from './init.ts';
import { parseWorkersFlag, type WorkerSettings } from './workers-flag.ts';
import {
  type NamesIn,
  DEFAULT_RUN_FLAGS,
  listOptionsIn,
  pickOptions,
  type RunFlags,
} from '../../lib/options/values.ts';
import { namesUserNodes } from '../../plan/cluster-kinds/index.ts';
import { type BenchLoad, parseLoad, refuseDataFlags, type TimedLoadFlags } from './load-flags.ts';
import { readYcsbLoad } from './ycsb-file.ts';
import type { Manifest } from '../../results/manifest.ts';
import { planSoleWorkload, type RunPlan, revisePlan } from '../../plan/run-plan.ts';

export interface BenchFlags
  extends Pick<RunFlags, NamesIn<'bench'> | 'measuresLag'>, TimedLoadFlags, ShardFlags {
  readonly ceiling: boolean;
  readonly threshold?: readonly string[];
  readonly repeat?: string;
  readonly commit?: string;
}

export interface BenchConfig extends BenchLoad, ShardSettings, WorkerSettings {
  readonly run: RunPlan;
  /** The `gong run` flags that would start the same cluster. */
  readonly runFlags: RunFlags;
  /** Called when a measured interval starts or ends, so that the canary clients can back off. */
  readonly onCounting: (isCounting: boolean) => void;
  readonly isCounting: () => boolean;
  /** Counts the operations that the canary clients have completed, excluding their final reads. */
  readonly canaryCounts: () => OperationCounts;
  /** The workload without the throttle of the canary clients. */
  readonly workload: Workload;
  /** Set by a workload module, whose mix is then the only operation. */
  readonly workloadFile: string | undefined;
  /** The user's own load, which is then the only operation. */
  readonly own: OwnLoad | undefined;
  /** The operations and functions that a threshold or a metric may name. */
  readonly subjects: readonly string[];
  readonly repetitions: number;
  readonly thresholds: readonly Threshold[];
  /** The properties of a YCSB file, or the flags, that do not apply. */
  readonly warnings: readonly string[];
  /** Whether the probe of stale reads runs even if no read may lag. */
  readonly measuresLag: boolean;
  /** Whether to repeat the load on a bare HTTP server (HTTP targets in a closed loop only). */
  readonly hasCeiling: boolean;
  readonly init: BenchInit | undefined;
}

const DEFAULT_NODE_COUNT = '3';
const REPETITIONS_MAX = 100;

/**
 * Validates all flags before anything starts.
 *
 * @throws UserError (`usage`): the errors of `gong run`, and those of `readYcsbLoad`, `parseLoad`,
 *   `parseBenchThresholds`, `parseShardFlags` and `parseWorkersFlag`
 */
export async function readBenchConfig(flags: BenchFlags): Promise<BenchConfig> {
  const isOwn = selectsOwnLoad(flags);
  const file = isOwn ? undefined : readYcsbLoad(flags);
  const module = file === undefined && !isOwn ? flags.workload : undefined;
  const isCustom = module !== undefined;
  if (isCustom) refuseDataFlags(flags);
  const purpose = isOwn ? 'own-load' : 'benchmark';
  const runFlags = await applyIsolation(toRunFlags(flags, module), purpose);
  const planned = await planSoleWorkload(runFlags, { purpose });
  const own = readOwnLoad(flags, planned);
  const init = parseInitFlag(flags.init, planned.system);
  const config = flags.dryRun === true ? planned : await adoptServerReportedSettings(planned);
  const [{ system, rules }, [{ workload }]] = [config, config.workloads];
  const load = parseLoad(flags, file, config, own);
  const { operations } = load;
  const isOpen = (load.ratePerSecond ?? load.knee) !== undefined;
  const subjects = listMetricSubjects(
    operations.map((one) => [one.name, isCustom ? workload.functions : listMeasuredFunctions(one)]),
  );
  const repetitions = parseIntegerFlag('--repeat', flags.repeat ?? '1', {
    min: 1,
    max: REPETITIONS_MAX,
  });
  const hasPreparedRequests =
    system.target.requests !== undefined &&
    operations.some(({ type }) => !['ycsb', 'workload', 'own'].includes(type));
  const canaries = new OperationCounter(rules.limits.operationNs);
  let isCounting = false;
  return {
    ...load,
    run: revisePlan(config, {
      wrapWorkload: (one) =>
        rules.hasClients
          ? createCanaryWorkload(one, () => isCounting, canaries)
          : { ...one, name: UNCHECKED_WORKLOAD_NAME },
    }),
    isCounting: () => isCounting,
    onCounting: (is) => (isCounting = is),
    canaryCounts: () => canaries.counts(),
    runFlags,
    subjects,
    warnings: file?.warnings ?? warnOfUnusedData(flags, own),
    measuresLag: flags.measuresLag === true,
    workload,
    own,
    workloadFile: isCustom ? workload.name : undefined,
    ...parseWorkersFlag(flags.workers, system),
    init,
    repetitions,
    thresholds: parseBenchThresholds(flags.threshold ?? [], subjects),
    ...parseShardFlags(
      flags,
      { repetitions, isKneeSearch: flags.knee !== undefined },
      system.clusterKind,
    ),
    hasCeiling: flags.ceiling && !isOpen && hasPreparedRequests && flags.startAt === undefined,
  };
}

/** In a run, `--isolation` selects a workload of transactions. The canary clients keep theirs. */
async function applyIsolation(
  { isolation, ...flags }: RunFlags,
  purpose: RunPurpose,
): Promise<RunFlags> {
  if (isolation === undefined) return flags;
  const {
    system: { target },
    workloads: [{ workload }],
  } = await planSoleWorkload(flags, { purpose });
  if (target.isolation !== undefined) return { workload: workload.name, ...flags, isolation };
  throw usageError({
    code: 'GONG-E500',
    what: `${target.name} does not offer --isolation ${isolation}`,
    why: 'the clients of this target cannot choose a level',
    fix: 'remove --isolation',
  });
}

function toRunFlags(flags: BenchFlags, workload: string | undefined): RunFlags {
  if (workload !== undefined && !isModulePath(workload)) {
    throw usageError({
      code: 'GONG-E310',
      what: `the load of a benchmark cannot be the workload ${workload}`,
      why: '--workload takes the path of a pgbench script, of a YCSB file of at most 1 MiB or of a workload file here',
      fix: 'pass a file such as ./read.sql, ./workloada or ./seats.ts, or choose built-in operations with --operations',
    });
  }
  const builtIn = TARGETS.get(splitVersion(flags.target).target)?.();
  // A store that defaults to one node is measured with one, because its standbys serve stale reads.
  const keepsOwnDefault = builtIn?.nodesDefault?.({}) === 1 || builtIn?.roles !== undefined;
  const needsDefault = !namesUserNodes(flags) && builtIn !== undefined && !keepsOwnDefault;
  const nodes = flags.nodes ?? (needsDefault ? DEFAULT_NODE_COUNT : undefined);
  const isBuiltInOnly = !namesUserNodes(flags) && flags.client === undefined;
  const defaults = Object.entries((isBuiltInOnly && builtIn?.benchSettings) || {})
    .filter(([name]) => !flags.set.some((pair) => pair.startsWith(`${name}=`)))
    .map(([name, value]) => `${name}=${value}`);
  return {
    ...DEFAULT_RUN_FLAGS,
    ...pickOptions(flags, listOptionsIn('bench')),
    ...(workload !== undefined && { workload }),
    ...(nodes !== undefined && { nodes }),
    set: [...defaults, ...flags.set],
    concurrency: String(CANARY_CLIENT_COUNT),
  };
}

/** Returns the benchmark settings that the manifest records in addition to the run flags. */
export function benchSettingsForManifest(config: BenchConfig): Manifest['config'] {
  const { operations, connections, data, measuredMs, ratePerSecond, knee } = config;
  return {
    duration: `${measuredMs}ms`,
    operations: operations.map(({ name }) => name),
    connections,
    ...data,
    ...(config.workloadFile !== undefined && { workloadFile: config.workloadFile }),
    ...(config.own !== undefined && {
      ownLoad: config.own.digest,
      entries: listEntryShares(config.own.entries),
      usesData: config.own.usesData,
    }),
    loadVersion: LOAD_VERSION,
    workers: config.workers,
    rate: ratePerSecond === undefined ? null : `${ratePerSecond}/s`,
    knee: knee?.text ?? null,
    ...(knee?.connectionsMax !== undefined && { connectionsMax: knee.connectionsMax }),
    maxErrorRate: config.maxErrorRate,
    warmup: `${config.warmUpMs}ms`,
    allNodes: config.usesAllNodes,
    ...(config.init && { init: config.init.text }),
  };
}
