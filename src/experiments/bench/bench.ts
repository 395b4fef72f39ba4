import { copyFile, mkdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { OperationCounter, sumCounts } from '../../analysis/statistics/operation-counts.ts';
import { systemClock } from '../../harness/system-clock.ts';
import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';
import { formatForTerminal } from '../../report/text/terminal.ts';
import type { SanityCheckFailure } from '../../results/cluster-log.ts';
import { markVacuousVerdictUnknown } from '../../results/nothing-proved.ts';
import { gitRevision } from '../../results/manifest.ts';
import { type RunPaths, runPaths } from '../../results/paths.ts';
import { BENCH_SUITE_NAME } from '../../results/run-dir.ts';
import { makeFileWriteError } from '../../results/write-error.ts';
import { analyzeRun } from '../run/analyze.ts';
import { sendErrors } from '../run/publish.ts';
import { type RecordedRun, recordRun, type RunContext, type RunHooks } from '../run/record.ts';
import { createRunDirWithManifest } from '../run/run.ts';
import { hasOperations, recordFootprint } from '../guards/footprint.ts';
import { formatPlantedBugWarning } from '../run/text.ts';
import { type RunProgressDisplay, SILENT_VIEW } from '../run/view.ts';
import {
  type BenchConfig,
  type BenchFlags,
  benchSettingsForManifest,
  readBenchConfig,
} from './config.ts';
import {
  BENCH_SCHEMA_VERSION,
  type BenchResults,
  hasValidFigures,
  type StoredOwnLoad,
} from './document.ts';
import { checkErrorRate, checkLoadPhase, checkReadBack, checkReads } from './error-rate.ts';
import { OPERATION_TIMEOUT_NS } from './load/ledger.ts';
import type { BenchResultsAccumulator } from './load/matrix.ts';
import { LOAD_VERSION } from './load/operations.ts';
import { sumWrongReads } from './load/read-verifier.ts';
import { checkSchedule } from './load/schedule.ts';
import { BenchCluster } from './load/store.ts';
import { runAllMeasurements } from './measure-all.ts';
import { decideBenchResult } from './outcome.ts';
import { type BenchReport, reportBench, saveEarlierRepetition } from './report.ts';
import { describeBenchPlan } from './text.ts';
import { errorReason } from '../outcome/outcome.ts';
import { readDurability } from '../outcome/durability.ts';
import { explainRunExit } from '../outcome/summarize-run.ts';
import {
  type ExperimentControl,
  type ExperimentResult,
  type EventText,
  sendNote,
  sendResult,
  sendStart,
  waitFor,
} from '../control.ts';
import { summarizeStaleness } from '../../analysis/staleness/report.ts';
import type { Shard } from '../../lib/shard.ts';
import { describeDocumentedAnomalies } from '../../plan/documented-anomalies.ts';
import { listPlanWarnings, findPlannedIsolation } from '../../plan/run-plan.ts';

/** The variables of GitHub Actions, GitLab CI and Jenkins. */
const CI_COMMIT_VARIABLES = ['GITHUB_SHA', 'CI_COMMIT_SHA', 'GIT_COMMIT'];

/** Runs the canary clients, and beside them the load, which adds its results to `measured`. */
export type ExecuteRepetition = (
  context: RunContext,
  measured: BenchResultsAccumulator,
) => Promise<RecordedRun>;

export async function runBench(
  flags: BenchFlags,
  argv: readonly string[],
  control: ExperimentControl,
  execute: ExecuteRepetition = recordRun,
): Promise<ExperimentResult> {
  const config = await waitFor(
    control,
    'loading the target and the workload',
    readBenchConfig(flags),
  );
  const { run } = config;
  const plan: EventText = (stream) =>
    formatPlantedBugWarning(run, argv) +
    formatForTerminal(describeBenchPlan(config, flags.dryRun), stream);
  if (flags.dryRun === true) {
    sendNote(control, plan);
    for (const warning of listPlanWarnings(run)) sendNote(control, `warning: ${warning}\n`);
    const footprint = recordFootprint(run.system, false);
    const json = { ...benchSettingsForManifest(config), ...(footprint && { footprint }) };
    sendResult(control, json);
    return { exit: EXIT.pass, json };
  }
  await run.system.clusterKind.requireAvailable?.();
  sendStart(control, 'stopping and saving results (interrupt again to exit immediately)');
  const commit = flags.commit ?? (await findCommit());
  const series = { flags, argv, control, commit, plan, execute };
  const earlier: BenchReport[] = [];
  let last = await runRepetition(series, config, undefined);
  while (last.hasSuccessor === true && hasValidFigures(decideBenchResult(last).exit)) {
    const errors = await saveEarlierRepetition(last, 'unfinished');
    sendErrors(errors, last);
    if (errors.length > 0) return reportBench({ ...last, problems: errors.map(errorReason) });
    earlier.push(last);
    // Each repetition needs its own counters and its own key prefix.
    const next = await readBenchConfig({ ...flags, seed: run.seed });
    last = await runRepetition(series, next, last);
  }
  const result = await reportBench(last);
  if (!hasValidFigures(result.exit)) return result;
  for (const [i, report] of earlier.entries()) {
    const paths = runPaths(join(last.paths.repetitionsDir, String(i + 1)));
    // The last repetition has saved all figures, so an error here does not change the result.
    sendErrors(await saveEarlierRepetition({ ...report, paths }, 'finished'), last);
  }
  return result;
}

/** Measures one fresh cluster for a comparison, which reports the result itself. */
export async function runComparedBench(
  flags: BenchFlags,
  argv: readonly string[],
  control: ExperimentControl,
  onPlanned?: RunHooks['onPlanned'],
): Promise<{ readonly exit: ExitCode; readonly directory: string }> {
  const config = await readBenchConfig(flags);
  onPlanned?.(config.run);
  await config.run.system.clusterKind.requireAvailable?.();
  const series = { flags, argv, control, commit: null, plan: '', execute: recordRun };
  const report = await runRepetition(series, config, undefined);
  return { exit: (await reportBench(report)).exit, directory: report.paths.root };
}

/** Returns the commit of the working directory, or else the commit that a CI system reports. */
async function findCommit(): Promise<string | null> {
  const reported = CI_COMMIT_VARIABLES.map((name) => process.env[name]).find(Boolean);
  return (await gitRevision('.')) ?? reported ?? null;
}

interface BenchSeries {
  readonly flags: BenchFlags;
  readonly argv: readonly string[];
  readonly control: ExperimentControl;
  readonly commit: string | null;
  readonly plan: EventText;
  readonly execute: ExecuteRepetition;
}

/** Measures a fresh cluster. Its directory takes over the results of the earlier repetitions. */
async function runRepetition(
  { flags, argv, control, commit, plan, execute }: BenchSeries,
  config: BenchConfig,
  previous: BenchReport | undefined,
): Promise<BenchReport> {
  const { run, runFlags, repetitions, shard, startAtMs = 0 } = config;
  const runs = previous?.runs ?? [];
  const number = runs.length + 1;
  const paths = await createRunDirWithManifest(run, {
    flags: runFlags,
    argv,
    startedAt: new Date(),
    suite: BENCH_SUITE_NAME,
    settings: benchSettingsForManifest(config),
  });
  const early: unknown[] = [];
  if (previous === undefined) sendNote(control, plan);
  else await adoptEarlierRepetitions(paths, previous).catch((error: unknown) => early.push(error));
  if (repetitions > 1) sendNote(control, `repetition ${number} of ${repetitions}\n`);
  const clock = systemClock();
  const unmeasured = new OperationCounter(OPERATION_TIMEOUT_NS);
  const measured: BenchResultsAccumulator = {
    figures: [],
    knees: [],
    unmeasured,
    loadPhase: null,
    readyMs: 0,
  };
  const log = (text: string): void => sendNote(control, text);
  const load = { paths, clock, log, measured, control };
  const hooks: RunHooks = {
    nemeses: new Map(),
    pausesProbes: config.isCounting,
    async prepare(cluster, signal) {
      if (config.init === undefined) return;
      log('running --init\n');
      const store = new BenchCluster(run.system.target, cluster, false);
      await waitFor(control, 'running --init', config.init.run(store, paths.logsDir, signal));
    },
    beside: (cluster, signal, current) =>
      runAllMeasurements({ ...load, config: { ...config, run: current } }, cluster, signal),
  };
  // The progress of the checked clients is not shown, since they only accompany the load.
  const view: RunProgressDisplay = {
    ...SILENT_VIEW,
    stage(stage) {
      if (stage === 'up') log('starting the cluster\n');
    },
  };
  const context = { plan: run, paths, control, clock, hooks, view };
  const [recorded] = (await execute(context, measured)).workloads;
  const analyzed = await analyzeRun(
    { ...recorded, errors: [...early, ...recorded.errors] },
    context,
    { honorsPromise: true },
  );
  const { results: facts, exit: known, errors, program } = analyzed;
  const { readyMs, ...collected } = measured;
  const results = addRepetition(previous?.json, repetitions > 1 ? number : undefined, {
    ...collected,
    unmeasured: unmeasured.counts(),
    canaries: config.canaryCounts(),
  });
  sendErrors(errors, { paths, control });
  const [{ verdict }, { interrupted }] = [facts, facts.outcome];
  const texts = config.thresholds.map(({ text }) => text);
  const why = explainRunExit(facts, known);
  const isExcused = verdict?.valid === false && known !== EXIT.violation;
  const excused = isExcused ? facts.outcome.anomalies : undefined;
  const durability = readDurability(facts);
  // Not every workload has a measurable staleness.
  const staleness = isExcused ? await analyzed.reads.staleness().catch(() => undefined) : undefined;
  const footprint = recordFootprint(run.system);
  return {
    footprints: [
      ...(previous?.footprints ?? []),
      (await hasOperations(paths)) || (!run.rules.hasClients && readyMs > 0)
        ? footprint
        : undefined,
    ],
    runs: [
      ...runs,
      {
        subject: run.system.target.name,
        exit: known,
        why,
        excused,
        durability,
        directory: paths.root,
      },
    ],
    paths,
    flags,
    control,
    time: clock.now(),
    facts,
    gateFailures: listFailedGates(
      config,
      results,
      interrupted || errors.length > 0 ? undefined : readyMs,
    ),
    thresholds: shard === undefined ? config.thresholds : [],
    hasSuccessor: number < repetitions,
    notes: [
      ...listPlanWarnings(run),
      ...config.warnings,
      ...[describeDocumentedAnomalies(analyzed.plan.workloads[0], run.system.readMode)].filter(
        (note): note is string => note !== undefined && run.rules.hasClients,
      ),
      ...(shard === undefined ? [] : [describeShard(shard, texts.length > 0)]),
    ],
    json: {
      schema: BENCH_SCHEMA_VERSION,
      interrupted,
      directory: paths.root,
      seed: run.seed,
      target: run.system.target.name,
      program,
      commit,
      nodes: run.system.nodes,
      plantedBug: run.system.defect?.name ?? null,
      ...config.data,
      loadVersion: LOAD_VERSION,
      workers: config.workers,
      ...(config.workloadFile !== undefined && { workload: flags.workload ?? '' }),
      ...(config.own && { ownLoad: toStoredLoad(config.own) }),
      ...(!run.rules.hasClients && { isUnchecked: true }),
      rtt: run.system.roundTrips?.description,
      isolation: findPlannedIsolation(run),
      ...(config.warnings.length > 0 && { warnings: config.warnings }),
      ...(footprint && { footprint }),
      maxErrorRate: config.maxErrorRate,
      shard: shard
        ? { ...shard, startAt: new Date(startAtMs).toISOString(), thresholds: texts }
        : null,
      verdict: verdict
        ? markVacuousVerdictUnknown({ valid: verdict.valid, completed: verdict.completed })
        : null,
      staleReads: staleness ? summarizeStaleness(staleness) : previous?.json.staleReads,
      ...results,
    },
  };
}

function toStoredLoad({ type, digest, usesData, entries }: StoredOwnLoad): StoredOwnLoad {
  const stored = entries.map(({ name, weight, source }) => ({ name, weight, source }));
  return { type, digest, usesData, entries: stored };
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
    wrongReads: sumWrongReads(all.map(({ wrongReads }) => wrongReads)),
    readBackError: all.find((one) => one.readBackError !== undefined)?.readBackError,
  };
}

/** Moves the earlier run directories into the newest one, so that a benchmark has one directory. */
async function adoptEarlierRepetitions(paths: RunPaths, previous: BenchReport): Promise<void> {
  try {
    // After a kill, these files show the figures so far, and that the benchmark has not finished.
    for (const file of ['benchJson', 'junit'] as const)
      await copyFile(previous.paths[file], paths[file]);
    if (previous.runs.length === 1) await mkdir(paths.repetitionsDir);
    else await rename(previous.paths.repetitionsDir, paths.repetitionsDir);
    await rename(previous.paths.root, join(paths.repetitionsDir, String(previous.runs.length)));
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
    checkReads(results, maxErrorRate),
    checkReadBack(results, maxErrorRate),
    checkErrorRate(results, { maxErrorRate, isKneeSearch: knee !== undefined }),
    checkLoadPhase(results, maxErrorRate),
    startAtMs === undefined || readyMs === undefined
      ? undefined
      : checkSchedule(results.figures, { count, measuredMs, readyMs }),
  ].filter((failure) => failure !== undefined);
}
