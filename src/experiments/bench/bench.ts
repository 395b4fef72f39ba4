import { mkdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { OperationCounter, sumCounts } from '../../analysis/statistics/operation-counts.ts';
import { systemClock } from '../../harness/system-clock.ts';
import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';
import { installShutdownHandlers, type ShutdownSignalHandle } from '../../lib/processes/signals.ts';
import { formatForTerminal } from '../../report/text/terminal.ts';
import type { SanityCheckFailure } from '../../results/cluster-log.ts';
import { gitRevision, type Manifest } from '../../results/manifest.ts';
import type { RunPaths } from '../../results/paths.ts';
import { BENCH_SUITE_NAME } from '../../results/run-dir.ts';
import { makeFileWriteError } from '../../results/write-error.ts';
import {
  createRunDirWithManifest,
  decideRunExit,
  executeAndCheckRun,
  printErrors,
  type RunHooks,
} from '../run/run.ts';
import { collectRunFacts } from '../run/save.ts';
import { describeDocumentedAnomalies } from '../run/system.ts';
import { formatPlantedBugWarning } from '../run/text.ts';
import type { RunProgressDisplay } from '../run/view.ts';
import type { Shard } from '../sweep/matrix.ts';
import { type BenchConfig, type BenchFlags, readBenchConfig } from './config.ts';
import { BENCH_SCHEMA_VERSION, type BenchResults } from './document.ts';
import { checkErrorRate, checkLoadPhase } from './error-rate.ts';
import { OPERATION_TIMEOUT_NS } from './load/ledger.ts';
import type { BenchResultsAccumulator } from './load/matrix.ts';
import { checkSchedule } from './load/schedule.ts';
import { runAllMeasurements } from './measure-all.ts';
import { reportBench } from './report.ts';
import { describeBenchPlan } from './text.ts';

/** The variables of GitHub Actions, GitLab CI and Jenkins. */
const CI_COMMIT_VARIABLES = ['GITHUB_SHA', 'CI_COMMIT_SHA', 'GIT_COMMIT'];

const log = (text: string): void => void process.stderr.write(text);

/** The progress of the checked clients is not shown, since they only accompany the load. */
const QUIET_PROGRESS_VIEW: RunProgressDisplay = {
  print: log,
  progress: () => {},
  stage(stage) {
    if (stage === 'up') log('starting the cluster\n');
  },
  close: () => {},
};

export async function runBench(flags: BenchFlags, argv: readonly string[]): Promise<ExitCode> {
  const config = await readBenchConfig(flags);
  const { run } = config;
  const plan =
    formatPlantedBugWarning(run, argv) +
    formatForTerminal(describeBenchPlan(config), process.stderr);
  if (flags.dryRun === true) {
    log(plan);
    for (const warning of config.run.settingWarnings) log(`warning: ${warning}\n`);
    if (flags.json === true)
      process.stdout.write(`${JSON.stringify(benchSettingsForManifest(config))}\n`);
    return EXIT.pass;
  }
  using signals = installShutdownHandlers(
    'stopping and saving results (interrupt again to exit immediately)',
    log,
  );
  const commit = flags.commit ?? (await findCommit());
  const series = { flags, argv, signals, commit, plan };
  let last = await runRepetition(series, config, undefined);
  while (last.number < config.repetitions && last.exit === EXIT.pass) {
    // Each repetition needs its own counters and its own key prefix.
    const next = await readBenchConfig({ ...flags, seed: run.seed });
    last = await runRepetition(series, next, last);
  }
  return last.exit;
}

/** Returns the commit of the working directory, or else the commit that a CI system reports. */
async function findCommit(): Promise<string | null> {
  const reported = CI_COMMIT_VARIABLES.map((name) => process.env[name]).find(Boolean);
  return (await gitRevision('.')) ?? reported ?? null;
}

interface BenchSeries {
  readonly flags: BenchFlags;
  readonly argv: readonly string[];
  readonly signals: ShutdownSignalHandle;
  readonly commit: string | null;
  readonly plan: string;
}

interface FinishedRepetition {
  readonly number: number;
  readonly exit: ExitCode;
  readonly paths: RunPaths;
  /** The results of this repetition and of all earlier ones. */
  readonly results: BenchResults;
}

/** Measures a fresh cluster. Its directory takes over the results of the earlier repetitions. */
async function runRepetition(
  { flags, argv, signals, commit, plan }: BenchSeries,
  config: BenchConfig,
  previous: FinishedRepetition | undefined,
): Promise<FinishedRepetition> {
  const { run, runFlags, repetitions, shard, startAtMs = 0 } = config;
  const number = (previous?.number ?? 0) + 1;
  const paths = await createRunDirWithManifest(run, {
    flags: runFlags,
    argv,
    startedAt: new Date(),
    suite: BENCH_SUITE_NAME,
    settings: benchSettingsForManifest(config),
  });
  if (previous === undefined) log(plan);
  if (repetitions > 1) log(`repetition ${number} of ${repetitions}\n`);
  const clock = systemClock();
  const unmeasured = new OperationCounter(OPERATION_TIMEOUT_NS);
  const measured: BenchResultsAccumulator = {
    figures: [],
    knees: [],
    unmeasured,
    loadPhase: null,
    readyMs: 0,
  };
  const load = { config, paths, clock, log, measured };
  const hooks: RunHooks = {
    nemeses: new Map(),
    beside: (cluster, signal) => runAllMeasurements(load, cluster, signal),
  };
  const outcome = await executeAndCheckRun({
    config: run,
    paths,
    signals,
    clock,
    hooks,
    view: QUIET_PROGRESS_VIEW,
  });
  const { readyMs, ...collected } = measured;
  const results = addRepetition(previous?.results, repetitions > 1 ? number : undefined, {
    ...collected,
    unmeasured: unmeasured.counts(),
    canaries: config.canaryCounts(),
  });
  const errors = [...outcome.errors];
  if (previous !== undefined)
    await adoptEarlierRepetitions(paths, previous).catch((error: unknown) => errors.push(error));
  printErrors(errors, { paths, flags });
  const { verdict, program } = outcome;
  const known = decideRunExit({ ...outcome, errors }, signals);
  const interrupted = signals.exit !== undefined;
  const texts = config.thresholds.map(({ text }) => text);
  const exit = await reportBench({
    paths,
    flags,
    time: clock.now(),
    facts: collectRunFacts({ ...outcome, errors, exit: known, isInterrupted: interrupted }),
    gateFailures: listFailedGates(
      config,
      results,
      interrupted || errors.length > 0 ? undefined : readyMs,
    ),
    thresholds: shard === undefined ? config.thresholds : [],
    hasSuccessor: number < repetitions,
    notes: [
      ...run.settingWarnings,
      ...[describeDocumentedAnomalies(run)].filter((note) => note !== undefined),
      ...(shard === undefined ? [] : [describeShard(shard, texts.length > 0)]),
    ],
    json: {
      schema: BENCH_SCHEMA_VERSION,
      exit: known,
      interrupted,
      directory: paths.root,
      seed: run.seed,
      target: run.target.name,
      program,
      commit,
      nodes: run.nodes,
      plantedBug: run.defect?.name ?? null,
      ...config.data,
      maxErrorRate: config.maxErrorRate,
      shard: shard
        ? { ...shard, startAt: new Date(startAtMs).toISOString(), thresholds: texts }
        : null,
      verdict: verdict ? { valid: verdict.valid, completed: verdict.completed } : null,
      ...results,
    },
  });
  return { number, exit, paths, results };
}

function describeShard({ index, count }: Shard, hasThresholds: boolean): string {
  const also = hasThresholds ? ', and evaluates the thresholds' : '';
  return `This is shard ${index} of ${count}. gong merge adds the shards${also}.`;
}

function addRepetition(
  earlier: BenchResults | undefined,
  repetition: number | undefined,
  results: BenchResults,
): BenchResults {
  if (repetition === undefined) return results;
  const numbered = <T>(all: readonly T[]): T[] => all.map((one) => ({ ...one, repetition }));
  const all = earlier === undefined ? [results] : [earlier, results];
  return {
    ...results,
    figures: [...(earlier?.figures ?? []), ...numbered(results.figures)],
    knees: [...(earlier?.knees ?? []), ...numbered(results.knees)],
    unmeasured: sumCounts(all.map(({ unmeasured }) => unmeasured)),
    canaries: sumCounts(all.map(({ canaries }) => canaries)),
  };
}

/** Moves the earlier run directories into the newest one, so that a benchmark has one directory. */
async function adoptEarlierRepetitions(
  paths: RunPaths,
  previous: FinishedRepetition,
): Promise<void> {
  try {
    if (previous.number === 1) await mkdir(paths.repetitionsDir);
    else await rename(previous.paths.repetitionsDir, paths.repetitionsDir);
    await rename(previous.paths.root, join(paths.repetitionsDir, String(previous.number)));
  } catch (cause) {
    throw makeFileWriteError(paths.repetitionsDir, cause);
  }
}

/** @param readyMs - undefined if an interruption or an error explains missing measurements */
function listFailedGates(
  config: BenchConfig,
  results: BenchResults,
  readyMs: number | undefined,
): readonly SanityCheckFailure[] {
  const { maxErrorRate, knee, startAtMs, operations, connections, measuredMs } = config;
  const count = operations.length * connections.length;
  return [
    checkErrorRate(results, { maxErrorRate, isKneeSearch: knee !== undefined }),
    checkLoadPhase(results, maxErrorRate),
    startAtMs === undefined || readyMs === undefined
      ? undefined
      : checkSchedule(results.figures, { count, measuredMs, readyMs }),
  ].filter((failure) => failure !== undefined);
}

/** Returns the benchmark settings that the manifest records in addition to the run flags. */
function benchSettingsForManifest(config: BenchConfig): Manifest['config'] {
  const { operations, connections, data, measuredMs, ratePerSecond, knee } = config;
  return {
    duration: `${measuredMs}ms`,
    operations: operations.map(({ name }) => name),
    connections,
    ...data,
    rate: ratePerSecond === undefined ? null : `${ratePerSecond}/s`,
    knee: knee?.text ?? null,
    maxErrorRate: config.maxErrorRate,
    warmup: `${config.warmUpMs}ms`,
    allNodes: config.usesAllNodes,
  };
}
