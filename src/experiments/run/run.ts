import { existsSync, rmSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { requireEngine } from '../../clusters/docker/engine.ts';
import type { Clock } from '../../contracts/clock.ts';
import type { Cluster } from '../../contracts/cluster.ts';
import { run } from '../../harness/run.ts';
import type { HarnessStage, RunResult } from '../../harness/run-options.ts';
import { systemClock } from '../../harness/system-clock.ts';
import { type RunJudge, startRunJudge } from '../../analysis/judge/index.ts';
import type { IsolationBudget } from '../../analysis/judge/isolation/judge.ts';
import { describeAnomalies } from '../../report/text/anomalies.ts';
import { explain, describeExit, hasCrashed, meaningOfExit, runJson } from '../../report/index.ts';
import { UserError } from '../../lib/user-error.ts';
import { nemeses } from '../../../nemesis/index.ts';
import type { NodeExit } from '../../results/cluster-log.ts';
import type { AppliedExpectations } from '../../results/expectations.ts';
import { diskUse } from '../../results/disk-use.ts';
import { createDiscardableRunDir, type DiscardableRunDir } from '../../results/run-dir.ts';
import { readManifest, writeManifest } from '../../results/manifest.ts';
import type { RunPaths } from '../../results/paths.ts';

import { describePlantedBug } from '../../results/planted-bug.ts';
import { formatProgram, type TestedProgram } from '../../results/program.ts';
import { RunLog } from '../../results/run-log.ts';
import { withVersions } from '../../results/served-versions.ts';
import { writeJson } from '../../results/whole-file.ts';
import { coloured } from '../../report/text/coloured.ts';
import { exitOfVerdict } from '../../results/verdict-exit.ts';
import { bringUp, notBack } from './bring-up.ts';
import { EXIT, type ExitCode, worstExit } from '../../lib/exit-codes.ts';
import { exitCodeOf, stackOf } from '../../lib/failure-message.ts';
import { printFailure } from '../../report/text/print-failure.ts';
import { type Assessment, assessViolations } from './assess-violations.ts';
import { documentedAnomalies } from './documented-anomalies.ts';
import { dayOf, type ExpectationFile, expectationsOf } from './expectations.ts';
import { readRunConfig, type RunConfig, type RunFlags } from './options.ts';
import { describeDoubts, describeResult } from '../../report/text/result.ts';
import { manifestOf, type RunIdentity } from './manifest.ts';
import { factsOf, saveReports } from './save.ts';
import { isMissingProgram, recordVersions } from './tested-program.ts';
import { applyServerSettings } from './server-settings.ts';
import { describeDefect, describePlan } from './text.ts';
import { makeRunView, type RunView } from './view.ts';
import { describePromise } from './system.ts';
import { borrowed, onSignals, type Signals } from '../../lib/processes/signals.ts';
import { describeThresholds } from './threshold-text.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import { errorMessage } from '../../lib/text.ts';

/** The checker's time budget after an interruption, when the user wants a quick exit. */
const INTERRUPTED_BUDGET_NS = 5_000_000_000;

export type RunStage = HarnessStage | 'judge' | 'report';

/** The nodes' archived data is deleted after these exit codes. Only a failed run needs it. */
const WITHOUT_DATA: ReadonlySet<ExitCode> = new Set([EXIT.pass, EXIT.interrupted, EXIT.terminated]);

/** Extension points for acceptance scenarios and for commands that perform several runs. */
export interface RunHooks {
  readonly onStage?: (stage: RunStage) => void;
  /** Replaces the fault implementations. The plan is still generated from the built-in ones. */
  readonly nemeses?: typeof nemeses;
  /** A task that runs alongside the clients. The clients stop when it finishes. */
  readonly beside?: (cluster: Cluster, signal: AbortSignal) => Promise<void>;
  readonly seeksOverlap?: boolean;
  /** If true, the summary is not printed, because the caller reports several runs together. */
  readonly isQuiet?: boolean;
  /** Replaces the terminal output of the run, except for error messages. */
  readonly view?: RunView;
  /** The signal handlers of a command that performs several runs. */
  readonly signals?: Signals;
}

export interface RunRequest {
  readonly flags: RunFlags;
  /** The command line to record in the manifest, without `gong`. */
  readonly argv: readonly string[];
  readonly hooks?: RunHooks;
}

export interface PerformedRun {
  readonly exit: ExitCode;
  /** The run directory. A dry run has none. */
  readonly directory?: string;
}

export type PerformRun = typeof performRun;

/** Performs one run, from planning the faults to writing the reports. */
export async function performRun({ flags, argv, hooks = {} }: RunRequest): Promise<PerformedRun> {
  const planned = await readRunConfig(flags);
  const expected = await expectationsOf(flags);
  const config = await applyServerSettings(planned, flags, hooks.signals?.signal);
  const view = hooks.view ?? makeRunView(process.stderr, flags);
  const say = (text: string): void => view.say(text);
  // The defect banner is not wrapped, so that its command can be copied.
  const plan = describeDefect(config, argv) + coloured(describePlan(config), process.stderr);
  if (flags.dryRun === true) {
    say(plan);
    if (flags.json === true) process.stdout.write(`${JSON.stringify({ plan: config.plan })}\n`);
    return { exit: EXIT.pass };
  }
  if (config.isInContainers) await requireEngine();
  using signals =
    hooks.signals === undefined
      ? onSignals(
          'healing faults, stopping and saving results (interrupt again to exit immediately)',
          say,
        )
      : borrowed(hooks.signals);
  const startedAt = new Date();
  const paths = await openRunDir(config, { flags, argv, startedAt, suite: flags.suite });
  if (hooks.view === undefined) say(plan);
  const clock = systemClock();
  const parts = { config, paths, signals, hooks, view, clock };
  const outcome = await runAndJudge(parts).finally(() => view.close());
  const assessed = await assess(parts, outcome, expected, startedAt);
  return { exit: await report({ ...parts, flags, ...assessed }), directory: paths.root };
}

interface Assessed extends Partial<Assessment> {
  readonly outcome: Outcome;
}

/** Classifies the violations and applies the excuses. If this fails, nothing is excused. */
async function assess(
  { config, paths, signals }: Parts,
  outcome: Outcome,
  expected: ExpectationFile | undefined,
  startedAt: Date,
): Promise<Assessed> {
  const { target, workload, promise } = config;
  try {
    const assessment = await assessViolations(outcome.verdict, {
      paths,
      run: { target: target.name, workload: workload.name, today: dayOf(startedAt) },
      documented: documentedAnomalies(promise, workload),
      expected,
      limits: judgeLimits(config, signals),
    });
    return { ...assessment, outcome };
  } catch (error) {
    return { outcome: { ...outcome, errors: [...outcome.errors, error] } };
  }
}

/** Creates the run directory and its manifest. Throws first if the program is not installed. */
export async function openRunDir(config: RunConfig, run: RunIdentity): Promise<DiscardableRunDir> {
  const { flags, startedAt, suite } = run;
  const { seed } = config;
  const manifest = await manifestOf(config, run);
  const paths = await createDiscardableRunDir({
    resultsDir: flags.resultsDir,
    suite,
    seed,
    startedAt,
  });
  await writeManifest(paths.manifest, manifest);
  if (config.defect !== undefined) markLogs(paths, config.defect.name, config.scripts);
  return paths;
}

/** Notes the planted bug in the logs of the supervisor and the fault scripts. */
function markLogs(paths: RunPaths, plantedBug: string, scripts: readonly string[]): void {
  const names = ['supervisor.log', ...(scripts.length === 0 ? [] : ['hooks.log'])];
  for (const name of names) {
    using log = new RunLog(path.join(paths.logsDir, name));
    log.line(describePlantedBug(plantedBug));
  }
}

export interface Outcome {
  readonly result: RunResult | undefined;
  readonly verdict: (JudgeVerdict & Pick<JudgeVerdict, 'nodeCrashes'>) | undefined;
  /** Null if the manifest cannot be read. */
  readonly program: TestedProgram | null;
  /** The nodes that exited unexpectedly. They are recorded even if the run has no result. */
  readonly exits: readonly NodeExit[];
  /** The errors of the run, in order. The verdict on the recorded history still counts. */
  readonly errors: readonly unknown[];
  /** Additional lines for `run.log`. */
  readonly notes: readonly string[];
}

export interface Parts {
  readonly config: RunConfig;
  readonly paths: DiscardableRunDir;
  readonly signals: Signals;
  readonly hooks: RunHooks;
  readonly view: RunView;
  /** Time 0 is the start of the run. */
  readonly clock: Clock;
}

/**
 * Executes the run and checks its history. Errors during the run become part of the outcome.
 *
 * @throws UserError if the program is missing. No node has started then, and the run directory is
 *   removed
 */
export async function runAndJudge(parts: Parts): Promise<Outcome> {
  const errors: unknown[] = [];
  const notes: string[] = [];
  const exits: NodeExit[] = [];
  let result: RunResult | undefined;
  let verdict: Outcome['verdict'];
  await using background = startJudge(parts, (text) => {
    notes.push(text);
    // Without the background checker, --stop-on-violation has no effect, so warn the user.
    if (parts.config.stopOnViolation) parts.view.say(`${text}\n`);
  });
  try {
    result = await runOnce(parts, background, (exit) => {
      exits.push(exit);
      parts.view.say(`${describeExit(exit)}\n`);
    });
    const { endpoints } = parts.config;
    // A run that stops at a violation does not wait for the cluster to recover.
    const isAsked = !result.interrupted && result.endedEarly?.type !== 'violation';
    const isBack = result.settledAgain || !isAsked;
    if (endpoints !== undefined && !isBack) errors.push(notBack(result.silentNodes));
  } catch (error) {
    if (isMissingProgram(error)) {
      await parts.paths.discard();
      throw error;
    }
    errors.push(error);
  }
  const escaped = parts.config.escaped();
  if (escaped !== undefined && !errors.includes(escaped)) errors.push(escaped);
  // If there is no history, an error was already recorded above.
  if (existsSync(parts.paths.history)) {
    try {
      parts.view.stage('judge');
      parts.hooks.onStage?.('judge');
      const judged = await background.verdict(judgeLimits(parts.config, parts.signals));
      verdict = { ...judged, nodeCrashes: exits.filter(hasCrashed) };
      const first = parts.config.versions?.first;
      if (first !== undefined && result !== undefined) {
        verdict = await withVersions(
          verdict,
          { first, faults: result.faults },
          parts.paths.history,
        );
      }
      parts.hooks.onStage?.('report');
      // `verdict` is already set, so a full disk cannot lose it.
      const plantedBug = parts.config.defect?.name;
      await writeJson(parts.paths.verdict, { ...verdict, plantedBug });
    } catch (error) {
      errors.push(error);
    }
  }
  const manifest = await readManifest(parts.paths.manifest).catch(() => undefined);
  return { result, verdict, program: manifest?.program ?? null, exits, errors, notes };
}

function startJudge({ config, paths, clock }: Parts, note: (text: string) => void): RunJudge {
  const { model, isolation, workload, stopOnViolation: isWatching, budget } = config;
  return startRunJudge(
    paths.history,
    { model, isolation, isolationBy: workload.isolationBy },
    { isWatching, note, memoryBytesMax: budget.memoryBytes, now: () => clock.now() },
  );
}

async function runOnce(
  { config, paths, signals, hooks, view, clock }: Parts,
  judge: RunJudge,
  onNodeExit: (exit: NodeExit) => void,
): Promise<RunResult> {
  const { maxDiskBytes, target, versions } = config;
  let cluster: Cluster | undefined;
  const isOnThisMachine = config.endpoints === undefined && !config.isInContainers;
  const dataDir = isOnThisMachine ? await makeDataDir() : undefined;
  const places = [paths.root, ...(dataDir === undefined ? [] : [dataDir])];
  // Remove the data on any exit. If this process is killed, the supervisor removes it.
  const remove = (): void => {
    if (dataDir !== undefined) rmSync(dataDir, { recursive: true, force: true });
  };
  process.once('exit', remove);
  try {
    return await run({
      ...config,
      plantedBug: config.defect?.name,
      nemeses: hooks.nemeses ?? nemeses,
      beside: hooks.beside,
      seeksOverlap: hooks.seeksOverlap,
      paths,
      clock,
      signal: signals.signal,
      judge,
      ...(maxDiskBytes === undefined
        ? undefined
        : { disk: { maxBytes: maxDiskBytes, usedBytes: () => diskUse(places) } }),
      onNodeExit,
      onProgress: (progress) => view.progress(progress),
      progressIntervalNs: view.progressIntervalNs,
      onStage: async (stage) => {
        if (cluster !== undefined && !signals.signal.aborted) {
          await recordVersions(stage, { manifest: paths.manifest, target, cluster, versions });
        }
        view.stage(stage);
        hooks.onStage?.(stage);
      },
      up: async (signal) => {
        const say = (text: string): void => view.say(text);
        cluster = await bringUp({ config, paths, dataDir, clock, signal, say });
        return cluster;
      },
    });
  } finally {
    // A failed removal must not lose the result. The exit handler tries again.
    const isRemoved =
      dataDir === undefined ||
      (await rm(dataDir, { recursive: true, force: true }).then(
        () => true,
        () => false,
      ));
    // Exit handlers would otherwise accumulate over a series of runs.
    if (isRemoved) process.off('exit', remove);
  }
}

/** Node data is large and adds little to the logs, so it is stored outside the run directory. */
async function makeDataDir(): Promise<string> {
  try {
    return await mkdtemp(path.join(tmpdir(), 'gong-'));
  } catch (cause) {
    throw new UserError({
      kind: 'infrastructure',
      code: 'GONG-E042',
      what: `cannot create a data directory for the nodes in ${tmpdir()}`,
      why: errorMessage(cause),
      fix: 'make the directory writable, or set TMPDIR to a writable directory',
      cause,
    });
  }
}

function judgeLimits({ budget }: RunConfig, signals: Signals): IsolationBudget {
  const isInterrupted = signals.exit !== undefined;
  const { timeNs } = budget;
  return {
    budgetNs: isInterrupted ? Math.min(timeNs, INTERRUPTED_BUDGET_NS) : timeNs,
    memoryBytesMax: budget.memoryBytes,
    signal: isInterrupted ? undefined : signals.signal,
  };
}

/** Prints the verdict before it writes the reports, which can be slow and can fail. */
async function report(parts: Parts & Assessed & { readonly flags: RunFlags }): Promise<ExitCode> {
  const { flags, config, paths, signals, outcome, expectations, anomalies, clock, hooks } = parts;
  const { result, verdict, program, exits, errors, notes } = outcome;
  const promise = describePromise(config);
  const known = exitOfRun(outcome, { signals, expectations });
  const isInterrupted = signals.exit !== undefined;
  const facts = factsOf({
    exit: known,
    isInterrupted,
    result,
    verdict,
    exits,
    errors,
    expectations,
    anomalies,
  });
  const plantedBug = config.defect?.name;
  const text = [
    plantedBug === undefined ? '' : `${describePlantedBug(plantedBug)}\n`,
    describeResult(facts),
    `tested  ${formatProgram({ target: config.target.name, program })}\n`,
    describeThresholds(config.thresholds, result),
    verdict === undefined ? '' : explain(verdict),
    verdict === undefined || promise === undefined ? '' : `  ${promise}\n`,
    describeAnomalies(anomalies),
    describeDoubts(facts),
  ].join('');
  sayErrors(errors, parts);
  const isJson = flags.json === true;
  if (!isJson && hooks.isQuiet !== true) process.stdout.write(coloured(text, process.stdout));
  const time = clock.now();
  const late = await saveReports({
    paths,
    facts,
    verdict,
    time,
    isJson,
    isDiskBounded: config.maxDiskBytes !== undefined,
    html: flags.html !== false,
    isOneOfSeveral: hooks.view !== undefined,
  });
  sayErrors(late, parts);
  const exit = worstExit([known, ...late.map((error) => exitCodeOf(error))]);
  if (WITHOUT_DATA.has(exit)) await rm(paths.archiveDir, { recursive: true, force: true });
  if (isJson) {
    const { seed, nodes, target, workload } = config;
    const names = { target: target.name, program, workload: workload.name };
    const identity = { seed, nodes, plantedBug: plantedBug ?? null, ...names };
    const said = { ...facts, outcome: facts.outcome && { ...facts.outcome, exit } };
    const json = runJson(said, { directory: paths.root, ...identity });
    process.stdout.write(`${JSON.stringify(json)}\n`);
  }
  const meaning = expectations?.excuses === true && exit === 0 ? 'known' : meaningOfExit(exit);
  if (hooks.view === undefined) {
    process.stderr.write(`\nexit ${exit} (${meaning})   seed ${config.seed}   ${paths.root}\n`);
  }
  logReport(paths, [...notes, text, ...[...errors, ...late].map(stackOf), `exit ${exit}`]);
  return exit;
}

/** Returns the exit code of a run, not counting errors in writing its reports. */
export function exitOfRun(
  { result, verdict, exits, errors }: Outcome,
  {
    signals,
    expectations,
  }: {
    readonly signals: Signals;
    readonly expectations?: AppliedExpectations | undefined;
  },
): ExitCode {
  return worstExit([
    ...errors.map((error) => exitCodeOf(error)),
    ...(verdict === undefined ? [] : [exitOfVerdict(verdict, expectations)]),
    ...(signals.exit === undefined ? [] : [signals.exit]),
    ...exits.flatMap(exitOfNode),
    ...((result?.gateFailures.length ?? 0) > 0 ? [EXIT.provedNothing] : []),
    ...(result?.statistics?.thresholds.some(({ kept }) => !kept) ? [EXIT.thresholdBroken] : []),
  ]);
}

/** Returns the exit code that an unexpected node exit causes, or none if a fault explains it. */
function exitOfNode(exit: NodeExit): readonly ExitCode[] {
  if (hasCrashed(exit)) return [EXIT.nodeCrashed];
  return exit.explainedBy === undefined ? [EXIT.infrastructure] : [];
}

export function sayErrors(
  errors: readonly unknown[],
  { paths, flags }: { readonly paths: RunPaths; readonly flags: RunFlags },
): void {
  for (const error of errors) {
    printFailure(error, paths.runLog);
    if (flags.verbose === true) process.stderr.write(stackOf(error));
  }
}

/** Appends the summary to `run.log`. It was already printed, so a failure here is not fatal. */
function logReport(paths: RunPaths, parts: readonly string[]): void {
  try {
    using log = new RunLog(paths.runLog);
    for (const part of parts) if (part !== '') log.line(part);
  } catch (error) {
    printFailure(error);
  }
}
