import type { Workload } from '../../contracts/workload.ts';
import { listDrawableFaults, type DrawableFault } from '../../plan/faults/drawable-faults.ts';
import { type Combination, isReferenceTarget, type CombinationOptions } from './combinations.ts';
import type { LoggedRun } from './log-line.ts';
import { selfTestSeedRange } from './simulated.ts';
import {
  CLIENT_BUGS,
  INVENTED_VALUES_BUG,
  READ_FUNCTIONS,
  WRITE_FUNCTIONS,
} from '../../targets/client-bugs.ts';
import { isModulePath } from '../../lib/module-path.ts';
import type { RunPlan } from '../../plan/run-plan.ts';

/** A self-test run: one combination of the suite with a planted bug that the run must detect. */
export interface PlantedBugRunSpec {
  readonly cell: Combination;
  readonly plantedBug: string;
  readonly plantedIn: NonNullable<LoggedRun['plantedIn']>;
  readonly options: CombinationOptions;
}

/** The properties of a combination that decide whether a bug can have an effect. */
interface BugTriggerConditions {
  readonly workload: Workload;
  readonly nodes: number;
  /** The shapes that `--nemesis` allows. */
  readonly faults: readonly DrawableFault[];
  /** True if reads must be linearizable and the leader may serve them. */
  readonly confirmsReads: boolean;
}

const hasLocks = ({ workload }: BugTriggerConditions): boolean =>
  workload.functions.includes('acquire');
/** A plan is certain to have such a shape only if `--nemesis` names it. */
const killsAll = ({ faults }: BugTriggerConditions): boolean =>
  faults.some(({ effects, isRestricted }) => isRestricted && effects.includes('crashes-cluster'));
const isolatesLeader = ({ faults }: BugTriggerConditions): boolean =>
  faults.some(({ effects, hitsLeader }) => hitsLeader && effects.includes('cuts-links'));

/** The bugs of the reference node that need no fault, and the combinations they affect. */
const BUGS_NEEDING_NO_FAULT: Readonly<Record<string, (traits: BugTriggerConditions) => boolean>> = {
  'lock-granted-while-held': hasLocks,
  'lock-released-by-others': hasLocks,
  'token-starts-again': hasLocks,
  'forwarded-twice': ({ workload, nodes }) =>
    nodes > 1 && workload.functions.some((f) => f === 'incr' || f === 'enqueue'),
};

/** The bugs of the reference node that need a fault. Some runs miss them by chance. */
const FAULT_TRIGGERED_BUGS: Readonly<Record<string, (traits: BugTriggerConditions) => boolean>> = {
  'stale-leader-read': (traits) =>
    isolatesLeader(traits) && traits.confirmsReads && workloadHasReads(traits.workload),
  'commit-without-quorum': isolatesLeader,
  'keep-conflicting-entries': isolatesLeader,
  'sync-that-lies': killsAll,
  'names-not-synced': killsAll,
  'retry-applied-twice': ({ workload, faults }) =>
    workload.inSessions === true &&
    faults.some(({ effects }) => effects.includes('resets-connections')),
};

/** Bugs that real runs rarely trigger but that the simulator finds within a few seeds. */
const SIMULATOR_ONLY_BUGS = [
  'acknowledge-before-fsync',
  'commit-unproved-entries',
  'vote-for-older-log',
  'leader-counts-unsynced',
  'truncate-on-old-append',
  'vote-twice',
];
const SIMULATED_READ_BUGS = ['read-by-earlier-round', 'read-before-own-commit'];

/** The bugs that a run can miss, because they need a well-timed fault or many seeds. */
const HARD_TO_TRIGGER_BUGS: ReadonlySet<string> = new Set([
  ...Object.keys(FAULT_TRIGGERED_BUGS),
  'leader-counts-unsynced',
  'truncate-on-old-append',
]);

/** Lists the planted bugs that can have an effect on a combination. */
export function listApplicablePlantedBugs(
  options: CombinationOptions,
  config: RunPlan,
): readonly string[] {
  const [{ nodes, readMode, readFrom, target, clusterKind }, [{ workload }]] = [
    config.system,
    config.workloads,
  ];
  const ofClients = listClientBugs(config);
  if (!isReferenceTarget(options) || !clusterKind.runsLocalPrograms) return ofClients;
  const traits: BugTriggerConditions = {
    workload,
    nodes,
    faults: listDrawableFaults(config, options.nemesis ?? 'none', config.system.spares),
    confirmsReads: readMode === target.readModes[0] && readFrom !== 'follower',
  };
  const ofNodes = Object.entries({ ...BUGS_NEEDING_NO_FAULT, ...FAULT_TRIGGERED_BUGS });
  return [...ofClients, ...ofNodes.flatMap(([name, applies]) => (applies(traits) ? [name] : []))];
}

export function listSimulatedBugs(workload: Workload | undefined): readonly string[] {
  const isReading = workload !== undefined && workloadHasReads(workload);
  return [...SIMULATOR_ONLY_BUGS, ...(isReading ? SIMULATED_READ_BUGS : [])];
}

function listClientBugs({ workloads: [{ workload, model }] }: RunPlan): readonly string[] {
  // A planted client bug imitates the results of built-in functions.
  if (isModulePath(model)) return [];
  if (workload.functions.includes('txn')) return [INVENTED_VALUES_BUG.name];
  // A model for lagging reads accepts stale values, and so a lost write that the next one replaces.
  if (model === workload.laggingModel) return [];
  const rejectsOldReads = workloadHasReads(workload) && model === workload.model;
  return [
    ...(workload.functions.some((f) => WRITE_FUNCTIONS.has(f)) ? ['client-loses-writes'] : []),
    ...(rejectsOldReads ? ['client-reads-old-values'] : []),
  ];
}

function workloadHasReads({ functions }: Workload): boolean {
  return functions.some((f) => READ_FUNCTIONS.has(f));
}

/**
 * Chooses the least recently tested pair of combination and planted bug.
 *
 * @param past - the runs of all nightly runs, in order
 * @param now.seed - determines the seeds of a simulated run
 * @returns undefined if no bug applies to any combination
 */
export function chooseSelfTest(
  combinations: readonly Combination[],
  past: readonly LoggedRun[],
  { night, seed }: { readonly night: string; readonly seed: string },
): PlantedBugRunSpec | undefined {
  const controls = past.filter(({ purpose }) => purpose === 'control');
  const lastOfPair = new Map(controls.map((run, i) => [`${run.cell} ${run.plantedBug}`, i]));
  const lastOfBug = new Map(controls.map(({ plantedBug }, i) => [plantedBug, i]));
  // Detecting no planted bug is a failure, so the first bug must not depend on luck.
  const found = controls.filter((run) => run.night === night && run.exit === 1);
  const hasFoundOne = ({ simulated }: Combination): boolean =>
    found.some(({ seeds }) => (seeds === undefined) === (simulated === undefined));
  const [next] = combinations
    .flatMap((cell) => (cell.plantedBugs ?? []).map((plantedBug) => ({ cell, plantedBug })))
    .map(({ cell, plantedBug }) => ({
      cell,
      plantedBug,
      rank: HARD_TO_TRIGGER_BUGS.has(plantedBug) && !hasFoundOne(cell) ? 1 : 0,
      pairAt: lastOfPair.get(`${cell.id} ${plantedBug}`) ?? -1,
      bugAt: lastOfBug.get(plantedBug) ?? -1,
    }))
    .toSorted((a, b) => a.rank - b.rank || a.pairAt - b.pairAt || a.bugAt - b.bugAt);
  if (next === undefined) return undefined;
  const { cell, plantedBug } = next;
  const isSimulated = cell.simulated !== undefined;
  const seeds = isSimulated ? { seeds: selfTestSeedRange(seed), shrink: false } : {};
  return {
    cell,
    plantedBug,
    plantedIn: isSimulated ? 'simulator' : CLIENT_BUGS.has(plantedBug) ? 'client' : 'node',
    options: { ...cell.options, ...seeds, defect: plantedBug },
  };
}
