import path from 'node:path';
import { systemClock } from '../../harness/system-clock.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import { optionsToArgs } from '../../lib/options/command-line.ts';
import { type GivenOptions, DEFAULT_RUN_FLAGS } from '../../lib/options/values.ts';
import type { RunJson } from '../../report/json.ts';
import { formatForTerminal } from '../../report/text/terminal.ts';
import { writeManifest } from '../../results/manifest.ts';
import { describePlantedBug } from '../../results/planted-bug.ts';
import { createDiscardableRunDir, type DiscardableRunDir } from '../../results/run-dir.ts';
import { RunLog } from '../../results/run-log.ts';
import {
  type ExperimentControl,
  type ExperimentResult,
  type EventText,
  sendNote,
  sendResult,
  sendStart,
  sendProgress,
} from '../control.ts';
import { analyzeRun } from './analyze.ts';
import { loadExpectFlagFile } from '../../plan/expectations.ts';
import { recordFootprint } from '../guards/footprint.ts';
import { forecastHistorySize } from '../guards/forecast.ts';
import { buildManifest, type ManifestInputs } from './manifest.ts';
import { combineWorkloads, readWorkloadList } from '../../plan/mixed-config.ts';
import { analyzeWorkloads, createWorkloadDirectories } from './mixed-run.ts';
import { RetainedNodeData } from './node-data.ts';
import {
  adaptPlanToEngine,
  listWorkloadNames,
  readRunConfig,
  type RunConfig,
  type RunFlags,
  tuneForMeasurement,
} from '../../plan/run-config.ts';
import { publishRun } from './publish.ts';
import { recordRun, type RunContext, type RunHooks } from './record.ts';
import { adoptServerReportedSettings } from '../../plan/server-settings.ts';
import { describePlan, formatPlantedBugWarning } from './text.ts';
import { makeRunView } from './view.ts';
import type { ReadMeasurements } from '../../analysis/checks/reads.ts';

export const INTERRUPT_MESSAGE: string =
  'healing faults, stopping and saving results (interrupt again to exit immediately)';

export interface RunRequest {
  /** The manifest records these options, and replay commands are rendered from them. */
  readonly options: GivenOptions;
  /** Applies to this run, but not to its replays. */
  readonly unrecorded?: Partial<RunFlags>;
  /** The command line for the manifest, without `gong`. By default, it is rendered. */
  readonly argv?: readonly string[] | undefined;
  readonly hooks?: RunHooks;
}

export function resolveRunFlags({ options, unrecorded }: RunRequest): RunFlags {
  return { ...DEFAULT_RUN_FLAGS, ...options, ...unrecorded };
}

export interface RunExitAndDirectory extends ExperimentResult<RunJson | Pick<RunConfig, 'plan'>> {
  /** The run directory. A dry run has none. */
  readonly directory?: string;
  /** See `RunHooks.keepsReads`. */
  readonly reads?: ReadMeasurements;
}

export type PerformRunFunction = typeof performRun;

/** Performs one run, from planning the faults to writing the reports. */
export async function performRun(
  request: RunRequest,
  control: ExperimentControl,
): Promise<RunExitAndDirectory> {
  const { options, argv = ['run', ...optionsToArgs(options)], hooks = {} } = request;
  const flags = resolveRunFlags(request);
  const note = (text: string): void => sendNote(control, text);
  const list = listWorkloadNames(flags).length > 1 ? await readWorkloadList(flags) : undefined;
  const first = list?.[0] ?? { flags, config: await readRunConfig(flags) };
  // Of several workloads, only those without known violations stop the run.
  const expected = await loadExpectFlagFile(
    list ? { ...flags, stopOnViolation: false } : flags,
    note,
  );
  const reported = await adoptServerReportedSettings(first.config, first.flags, control.signal);
  const adapted = await adaptPlanToEngine(reported, flags, note);
  const adopted = list ? await combineWorkloads(adapted, list, flags, expected) : adapted;
  const isSimultaneous = hooks.loadController !== undefined;
  const config = isSimultaneous ? tuneForMeasurement(adopted) : adopted;
  const inputs = { flags, options, argv, suite: flags.suite, isSimultaneous };
  if (flags.dryRun === true) return sendPlanOnly(config, inputs, control);
  // `--max-disk` leaves no room for the archives, and they could not be marked as those of a planted bug.
  const keepsData = config.maxDiskBytes === undefined && config.defect === undefined;
  using nodeData = keepsData ? new RetainedNodeData() : undefined;
  const context = { ...(await beginRun(config, inputs, hooks, control)), nodeData };
  const recorded = await recordRun(context);
  const analyzed = list
    ? await analyzeWorkloads(recorded, context, expected, argv)
    : await analyzeRun(recorded, context, expected);
  // The other run of a pair may still show progress.
  if (!isSimultaneous) sendProgress(control, []);
  const published = await publishRun(analyzed, context, argv);
  return hooks.keepsReads === true ? { ...published, reads: analyzed.reads } : published;
}

type RunInputs = Omit<ManifestInputs, 'startedAt'>;

/** The defect banner is not wrapped, so that its command can be copied. */
async function formatPlan(config: RunConfig, { flags, argv }: RunInputs): Promise<EventText> {
  const disk = await forecastHistorySize(config, flags.resultsDir);
  const plan = describePlan(config, flags, disk);
  return (stream) => formatPlantedBugWarning(config, argv) + formatForTerminal(plan, stream);
}

async function sendPlanOnly(config: RunConfig, inputs: RunInputs, control: ExperimentControl) {
  sendNote(control, await formatPlan(config, inputs));
  const footprint = recordFootprint(config, false);
  const json = { plan: config.plan, ...(footprint && { footprint }) };
  sendResult(control, json);
  return { exit: EXIT.pass, json };
}

async function beginRun(
  config: RunConfig,
  inputs: RunInputs,
  hooks: RunHooks,
  control: ExperimentControl,
): Promise<RunContext> {
  const [{ flags }, plan] = [inputs, await formatPlan(config, inputs)];
  await config.clusterKind.requireAvailable?.();
  sendStart(control, INTERRUPT_MESSAGE);
  // The reports place the log lines of the nodes on the clock of the run by `startedAt`.
  const [startedAt, clock] = [new Date(), systemClock()];
  const paths = await createRunDirWithManifest(config, { ...inputs, startedAt });
  if (hooks.view === undefined) sendNote(control, plan);
  // Another rate would neither confirm a fix by a replay nor measure what a threshold limits.
  const isRateFixed = flags.schedule !== undefined || config.thresholds.length > 0;
  const seeksOverlap = hooks.seeksOverlap ?? isRateFixed;
  const view = hooks.view ?? makeRunView(control);
  return { config, flags, paths, control, hooks: { ...hooks, seeksOverlap }, view, clock };
}

/** Creates the run directory and its manifest. Throws first if the program is not installed. */
export async function createRunDirWithManifest(
  config: RunConfig,
  run: ManifestInputs,
): Promise<DiscardableRunDir> {
  const { flags, startedAt, suite } = run;
  const location = { resultsDir: flags.resultsDir, suite, seed: config.seed, startedAt };
  const manifest = await buildManifest(config, run);
  const paths = await createDiscardableRunDir(location);
  await writeManifest(paths.manifest, manifest);
  await createWorkloadDirectories(config, run, paths);
  if (config.defect === undefined) return paths;
  for (const name of ['supervisor.log', ...(config.scripts.length === 0 ? [] : ['hooks.log'])]) {
    using log = new RunLog(path.join(paths.logsDir, name));
    log.appendEntry(describePlantedBug(config.defect.name));
  }
  return paths;
}
