import { availableParallelism } from 'node:os';
import { SIMULATED_WORKLOADS, constrainForDefect } from '../../sim/search/index.ts';
import { DEFECTS } from '../../raft/defects/index.ts';
import { SECOND } from '../../lib/duration.ts';
import { TRACE_LEVELS } from '../../sim/trace/trace.ts';
import type { SeedRange, SimCommandOptions, SimulationMode } from './plan.ts';
import { readSimSchedule } from './schedule.ts';
import { usageError } from '../../lib/failure-message.ts';
import { parseDurationFlag, parseIntegerFlag, requireOneOf } from '../../plan/flags/flag-values.ts';
import { workloads } from '../../../workloads/index.ts';
import { needsOf } from '../../analysis/checks/table.ts';

export interface SimFlags {
  readonly seed?: string;
  readonly seeds?: string;
  readonly schedule?: string;
  readonly simTime?: string;
  readonly nodes?: string;
  readonly driftBeyondBound?: boolean;
  readonly workload?: string;
  readonly defect?: string;
  readonly defects?: boolean;
  readonly duration?: string;
  readonly threads?: string;
  readonly trace?: string;
  readonly traceLevel: string;
  readonly shrink: boolean;
  readonly corpus?: boolean;
  readonly resultsDir: string;
  readonly json?: boolean;
  readonly verbose?: boolean;
}

const DEFAULT_SEED_RANGE: SeedRange = { from: 1, to: 100 };
const SEED_RANGE_WITH_TIME_LIMIT: SeedRange = { from: 1, to: 1_000_000 };
const NODE_COUNT_RANGE = { min: 1, max: 7 };
/** A run keeps its history in memory, about 1 GiB per simulated hour. */
const SIM_TIME_WARNING_THRESHOLD_NS = 3600 * SECOND;
const THREAD_COUNT_RANGE = { min: 1, max: 256 };

/**
 * Validates the flags and loads the schedule file, if any.
 *
 * @throws UserError (`usage`)
 */
export function readSimFlags(flags: SimFlags): SimCommandOptions {
  const { defect, workload, simTime, nodes, duration, threads } = flags;
  if (needsOf(workloads.get(workload ?? '') ?? {}).spansKeys) {
    throw usageError({
      code: 'GONG-E506',
      what: `gong sim does not support --workload ${workload}`,
      why: 'simulated runs are checked for per-key linearizability only',
      fix: `simulate --workload txn or bank, or use gong run --workload ${workload}`,
    });
  }
  if (workload !== undefined) requireOneOf('--workload', workload, SIMULATED_WORKLOADS.keys());
  if (defect !== undefined) requireOneOf('--defect', defect, DEFECTS.keys());
  const level = requireOneOf('--trace-level', flags.traceLevel, TRACE_LEVELS);
  const task = parseSimTask(flags);
  if (flags.trace !== undefined && task.type !== 'one') {
    throw usageError({
      code: 'GONG-E194',
      what: '--trace cannot be used with multiple seeds',
      why: 'a trace records a single run',
      fix: 'pass --seed N, or a schedule with --schedule FILE',
    });
  }
  return {
    task,
    constraints: constrainForDefect(defect, {
      simTimeNs: simTime === undefined ? undefined : parseDurationFlag('--sim-time', simTime),
      nodes: nodes === undefined ? undefined : parseIntegerFlag('--nodes', nodes, NODE_COUNT_RANGE),
      workload,
      driftsBeyondBound: flags.driftBeyondBound === true ? true : undefined,
    }),
    defect,
    durationNs: duration === undefined ? undefined : parseDurationFlag('--duration', duration),
    threads:
      threads === undefined
        ? availableParallelism()
        : parseIntegerFlag('--threads', threads, THREAD_COUNT_RANGE),
    trace: flags.trace === undefined ? undefined : { file: flags.trace, level },
    isShrunk: flags.shrink,
    runsCorpus: flags.corpus !== false,
    resultsDir: flags.resultsDir,
  };
}

/** Returns a warning if `--sim-time` is valid but unusually long. */
export function simTimeWarning({
  constraints,
}: Pick<SimCommandOptions, 'constraints'>): string | undefined {
  const { simTimeNs = 0 } = constraints;
  return simTimeNs <= SIM_TIME_WARNING_THRESHOLD_NS
    ? undefined
    : 'each run keeps its history in memory, about 1 GiB per hour; more --seeds find more bugs ' +
        'than a longer --sim-time';
}

function parseSimTask(flags: SimFlags): SimulationMode {
  const { seed, seeds, schedule, defects } = flags;
  const named = [
    ['--seed', seed],
    ['--seeds', seeds],
    ['--schedule', schedule],
  ].filter(([, value]) => value !== undefined);
  if (named.length > 1) {
    const names = named.map(([name]) => name).join(' and ');
    throw usageError({
      code: 'GONG-E192',
      what: `${names} cannot be used together`,
      why: 'each of these flags selects what to run',
      fix: 'pass only one of these flags',
    });
  }
  if (defects === true) {
    if (flags.defect !== undefined || named.length > 0) {
      throw usageError({
        code: 'GONG-E193',
        what: '--defects cannot be used with --defect, --seed or --schedule',
        why: '--defects searches for every planted bug over many seeds',
        fix: 'remove the other flag, or search for one bug with --defect NAME --seeds 1..1000',
      });
    }
    return { type: 'defects' };
  }
  if (schedule !== undefined) {
    const given = [flags.nodes, flags.simTime, flags.workload, flags.driftBeyondBound];
    if (given.some((flag) => flag !== undefined)) {
      throw usageError({
        code: 'GONG-E195',
        what: '--nodes, --sim-time, --workload and --drift-beyond-bound cannot be used with --schedule',
        why: 'a schedule file already defines all parameters of its run',
        fix: 'remove these flags, or edit the file',
      });
    }
    const scenario = readSimSchedule(schedule);
    return { type: 'one', source: { type: 'schedule', file: schedule, scenario } };
  }
  if (seed !== undefined) return { type: 'one', source: { type: 'seed', seed } };
  const fallback = flags.duration === undefined ? DEFAULT_SEED_RANGE : SEED_RANGE_WITH_TIME_LIMIT;
  return { type: 'many', seeds: seeds === undefined ? fallback : parseSeedRange(seeds) };
}

/** Parses a range such as `1..500`. @throws UserError (`usage`, GONG-E191) */
function parseSeedRange(text: string): SeedRange {
  const match = /^(\d{1,15})\.\.(\d{1,15})$/.exec(text);
  const [from, to] = [Number(match?.[1]), Number(match?.[2])];
  if (match !== null && from <= to) return { from, to };
  throw usageError({
    code: 'GONG-E191',
    what: `--seeds ${text} is not a range of seeds`,
    why: 'the format is FROM..TO, with two integers and FROM not greater than TO',
    fix: 'pass for example --seeds 1..500, or --seed 17 for a single seed',
  });
}
