import { isDeepStrictEqual } from 'node:util';
import type { GongConfig, SuiteConfig } from './config/config.ts';
import { readConfig } from './config/read.ts';
import { formatDuration, parseDuration, SECOND } from '../../lib/duration.ts';
import { isModulePath } from '../../lib/module-path.ts';
import { UserError } from '../../lib/user-error.ts';
import {
  type Combination,
  type CombinationOptions,
  expandSuite,
  listSuiteTargets,
  withNemesis,
  type DefaultWorkloadsAndFaults,
} from './combinations.ts';
import {
  lacksSimulatedTarget,
  estimateSimulationSeconds,
  simulatedCombinations,
} from './simulated.ts';
import { SIMULATED_WORKLOADS } from '../../sim/search/workloads.ts';
import { namedWorkloads } from '../../../workloads/index.ts';
import { listHuntCombinations } from './hunt-combinations.ts';
import { DEFAULT_SURVIVED_FAULTS } from '../../plan/system.ts';
import { loadExpectFlagFile } from '../../plan/expectations.ts';
import { usageError } from '../../lib/failure-message.ts';
import { parseDurationFlag, requireOneOf } from '../../plan/flags/flag-values.ts';
import { listApplicablePlantedBugs, listSimulatedBugs } from './self-test-runs.ts';
import { DEFAULT_RUN_FLAGS, type RunFlags } from '../../lib/options/values.ts';
import { addReplayOptions } from '../../plan/replay-file.ts';
import {
  planSoleWorkload,
  type RunPlan,
  listPlanWarnings,
  revisePlan,
} from '../../plan/run-plan.ts';
import { mayDocumentAnomalies } from '../../plan/workloads.ts';

/** The configuration that applies if there is no configuration file. */
const DEFAULT_CONFIG: GongConfig = { suites: { nightly: {} } };

/** The error codes for an unsupported workload (GONG-E147) or fault (GONG-E024, GONG-E154). */
const UNSUPPORTED_ERROR_CODES = new Set(['GONG-E147', 'GONG-E024', 'GONG-E154']);

/** The bounds of the default run duration, which is chosen so that several runs fit the budget. */
const RUN_DURATION_BOUNDS_NS = { least: 10 * SECOND, most: 30 * SECOND };
const DESIRED_RUNS_PER_BUDGET = 12;
/** The time that a run needs for startup and checking. */
const RUN_OVERHEAD_SECONDS = 8;
const DEFAULT_TIME_BUDGET = '1h';
/** The default amount of simulation. It takes at most a tenth of the budget. */
const SIMULATED_S_PER_BUDGET_S = 5;

export interface ResolvedSuite {
  readonly name: string;
  /** The configuration file; undefined for the default suite. */
  readonly file: string | undefined;
  readonly budgetNs: number;
  /** See `SuiteConfig.build`. */
  readonly build?: string | undefined;
  readonly combinations: readonly Combination[];
  /** Combinations that cannot be run, with the reason. */
  readonly skipped: readonly string[];
  readonly warnings?: readonly string[];
}

/**
 * Reads a suite and validates all of its combinations before any run starts.
 *
 * @param named - defaults to `nightly`, or to the only suite
 * @param flags - `only` selects the combinations whose names contain it
 * @throws UserError (`usage`) the errors of `readConfig` and `gong run`; GONG-E382 for an unknown
 *   suite, GONG-E383 if no combination can run, GONG-E385 if the budget is too short for one run,
 *   GONG-E410 if `only` matches nothing, GONG-E560 for duplicate names
 */
export async function readSuite(
  named: string | undefined,
  flags: {
    readonly config?: string;
    readonly budget?: string;
    readonly only?: string;
  },
  warn?: (text: string) => void,
): Promise<ResolvedSuite> {
  const { config: given, budget, only = '' } = flags;
  const { config, file } = (await readConfig(given, warn)) ?? {
    config: DEFAULT_CONFIG,
    file: undefined,
  };
  const names = Object.keys(config.suites);
  const name = named ?? (names.length === 1 ? (names[0] ?? 'nightly') : 'nightly');
  const suite = config.suites[name];
  if (suite === undefined || !Object.hasOwn(config.suites, name)) {
    throw usageError({
      code: 'GONG-E382',
      what: `unknown suite ${name}`,
      why:
        names.length === 0
          ? 'the configuration defines no suites'
          : `available suites: ${names.join(', ')}`,
      fix: `pass an available suite, for example gong nightly ${names[0] ?? 'NAME'}`,
    });
  }
  for (const workload of suite.workloads ?? [])
    if (!isModulePath(workload)) requireOneOf('workload', workload, namedWorkloads.keys());
  const budgetNs = parseDurationFlag('--budget', budget ?? suite.budget ?? DEFAULT_TIME_BUDGET);
  const warnings = new Set<string>();
  const all = deduplicateCombinations(
    await expandSuite(applyDefaultDuration(suite, budgetNs), (options) =>
      findDefaultWorkloadAndFaults(
        options,
        suite.workloads?.[0],
        (warning) => void warnings.add(warning),
      ),
    ),
  );
  const combinations: Combination[] = [];
  const skipped: string[] = [];
  for (const combination of all) {
    const run = await tryPlanRun(combination.options, warn);
    if (run instanceof UserError) skipped.push(`${combination.id}: ${run.message}`);
    else {
      for (const warning of listPlanWarnings(run)) warnings.add(warning);
      const plantedBugs = listApplicablePlantedBugs(combination.options, run);
      const options = honorWeaknesses(combination.options, run, isDurationOpen(suite, combination));
      combinations.push({ ...combination, options, plantedBugs });
    }
  }
  if (combinations.length === 0) {
    throw usageError({
      code: 'GONG-E383',
      what: `no combination of the suite ${name} can run`,
      why: skipped[0] ?? 'the suite has no combinations',
      fix: 'choose workloads and faults that its targets support; see gong workloads and gong nemeses',
    });
  }
  const least = Math.min(...combinations.map(estimateRunSeconds));
  if (least * SECOND > budgetNs) {
    throw usageError({
      code: 'GONG-E385',
      what: `a budget of ${formatDuration(budgetNs)} is too short for the suite ${name}`,
      why: `the shortest run of the suite takes ${least} s, including startup and checking`,
      fix: `pass --budget ${Math.ceil((least * DESIRED_RUNS_PER_BUDGET) / 60)}m to fit several runs, or set a shorter duration`,
    });
  }
  const { hunts, skipped: unhunted } = await listHuntCombinations(suite, combinations);
  combinations.push(...hunts);
  skipped.push(...unhunted);
  if (lacksSimulatedTarget(suite))
    skipped.push('simulated runs are skipped, because only the target raft can be simulated');
  const amountS = simulationSeconds(suite, budgetNs);
  const simulatable = [...SIMULATED_WORKLOADS.keys()];
  for (const combination of simulatedCombinations(suite, amountS, simulatable)) {
    const workload = SIMULATED_WORKLOADS.get(String(combination.options['workload']));
    combinations.push({ ...combination, plantedBugs: listSimulatedBugs(workload) });
  }
  return {
    name,
    file,
    budgetNs,
    build: suite.build,
    combinations: filterByName(combinations, only),
    skipped,
    warnings: [...warnings],
  };
}

/**
 * The log and the reports identify a combination by its name. Exact duplicates count once.
 *
 * @throws UserError (`usage`, GONG-E560) if two different combinations have the same name
 */
function deduplicateCombinations(combinations: readonly Combination[]): readonly Combination[] {
  const byName = new Map<string, Combination>();
  for (const combination of combinations) {
    const { options } = byName.get(combination.id) ?? combination;
    byName.set(combination.id, combination);
    if (isDeepStrictEqual(options, combination.options)) continue;
    throw usageError({
      code: 'GONG-E560',
      what: `two combinations of the suite are named "${combination.id}"`,
      why: `${combination.target} appears twice in targets, and the log and the reports could not distinguish its runs`,
      fix: `give each entry its own name, such as { "target": ${JSON.stringify(combination.options['target'])}, "name": "second" }`,
    });
  }
  return [...byName.values()];
}

function simulationSeconds({ simulated: amount }: SuiteConfig, budgetNs: number): number {
  if (amount === false) return 0;
  if (amount === undefined) return SIMULATED_S_PER_BUDGET_S * (budgetNs / SECOND);
  return parseDurationFlag('simulated', amount) / SECOND;
}

/** @throws UserError (`usage`, GONG-E410) if no name contains the text */
function filterByName(combinations: readonly Combination[], only: string): readonly Combination[] {
  const chosen = combinations.filter(({ id }) => id.includes(only));
  if (chosen.length > 0) return chosen;
  throw usageError({
    code: 'GONG-E410',
    what: `no combination has "${only}" in its name`,
    why: `--only expects part of a combination name, such as ${combinations[0]?.id ?? ''}`,
    fix: 'run gong nightly --dry-run to list all names',
  });
}

function applyDefaultDuration(suite: SuiteConfig, budgetNs: number): SuiteConfig {
  const { least, most } = RUN_DURATION_BOUNDS_NS;
  const durationNs = Math.min(most, Math.max(least, budgetNs / DESIRED_RUNS_PER_BUDGET));
  const duration = `${Math.round(durationNs / SECOND)}s`;
  return { ...suite, options: { duration, ...suite.options } };
}

function isDurationOpen(suite: SuiteConfig, { target }: Combination): boolean {
  const own = listSuiteTargets(suite).find(({ name }) => name === target);
  return (own?.options?.duration ?? suite.options?.duration) === undefined;
}

/**
 * Excuses the documented weaknesses as a hunt does, unless the suite names a read mode. If the suite
 * sets no duration, the run gets additional time for the quiet time before a loss.
 */
function honorWeaknesses(
  given: CombinationOptions,
  plan: RunPlan,
  mayGrow: boolean,
): CombinationOptions {
  const isHonored =
    given.readMode === undefined && mayDocumentAnomalies(plan.system, plan.workloads[0]);
  const options = { ...given, ...(isHonored && { allowDocumented: true }) };
  if (!mayGrow || given.schedule !== undefined) return options;
  const flags = { ...plan.inputs.flags, ...(isHonored && { allowDocumented: true }) };
  const { faultDelayNs } = revisePlan(plan, { flags, isDurationDefault: true });
  const seconds = Math.ceil((plan.inputs.durationNs + faultDelayNs) / SECOND);
  return faultDelayNs === 0 ? options : { ...options, duration: `${seconds}s` };
}

export function estimateRunSeconds({
  options: { duration },
  simulated: amount,
}: Pick<Combination, 'options' | 'simulated'>): number {
  if (amount !== undefined) return estimateSimulationSeconds(amount);
  return (parseDuration(String(duration)) ?? 0) / SECOND + RUN_OVERHEAD_SECONDS;
}

/** Returns the error for an unsupported workload or fault, and throws any other error. */
async function tryPlanRun(
  options: CombinationOptions,
  warn?: (text: string) => void,
): Promise<RunPlan | UserError> {
  try {
    const flags = toRunFlags(options);
    const config = await planSoleWorkload(flags);
    await loadExpectFlagFile(flags, warn);
    return config;
  } catch (error) {
    if (error instanceof UserError && UNSUPPORTED_ERROR_CODES.has(error.code)) return error;
    throw error;
  }
}

export function toRunFlags(options: CombinationOptions): RunFlags {
  return { ...DEFAULT_RUN_FLAGS, ...(addReplayOptions(options) ?? options), seed: '0' };
}

/** Returns the target's default workload, and the default faults that it supports and survives. */
async function findDefaultWorkloadAndFaults(
  options: CombinationOptions,
  listed: string | undefined,
  warn: (warning: string) => void,
): Promise<DefaultWorkloadsAndFaults> {
  // An invalid fault option must fail in its combination, and not remove the fault.
  const plain = withNemesis(options, 'none');
  let fallback: string | undefined;
  const {
    system: { target, clusterKind },
    workloads: [{ workload }],
  } = await planSoleWorkload(toRunFlags(plain)).catch((error: unknown) => {
    // A target with functions of its own supports no built-in workload.
    if (listed === undefined || !(error instanceof UserError) || error.code !== 'GONG-E147')
      throw error;
    fallback = listed;
    return planSoleWorkload(toRunFlags({ ...plain, workload: listed }));
  });
  if (clusterKind.injectsOnlyNamedFaults === true) {
    warn(`with ${clusterKind.flag}, a suite injects only the faults that it lists in nemeses`);
    return { workloads: [workload.name], nemeses: ['none'] };
  }
  const survived = target.survives ?? DEFAULT_SURVIVED_FAULTS;
  const ofKinds = DEFAULT_SURVIVED_FAULTS.map((kind) =>
    survived.filter((spec) => spec.split(':')[0] === kind).join(','),
  ).filter((specs) => specs !== '');
  const nemeses: string[] = [];
  for (const nemesis of new Set(['none', ...ofKinds, ofKinds.join(',') || 'none'])) {
    const flags = toRunFlags({ ...plain, workload: fallback ?? workload.name, nemesis });
    const config = await planSoleWorkload(flags).catch((error: unknown) => {
      if (error instanceof UserError && error.code === 'GONG-E022')
        warn(`default faults are omitted: ${error.message}`);
    });
    if (config !== undefined) nemeses.push(nemesis);
  }
  return { workloads: [workload.name], nemeses };
}
