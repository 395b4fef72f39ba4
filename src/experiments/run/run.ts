import path from 'node:path';
import { systemClock } from '../../harness/system-clock.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import { optionsToArgs } from '../../lib/options/command-line.ts';
import { type GivenOptions, DEFAULT_RUN_FLAGS, type RunFlags } from '../../lib/options/values.ts';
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
  waitFor,
} from '../control.ts';
import { analyzeRun } from './analyze.ts';
import { loadExpectFlagFile } from '../../plan/expectations.ts';
import { recordFootprint } from '../guards/footprint.ts';
import { forecastHistorySize } from '../guards/forecast.ts';
import { buildManifest, type ManifestInputs } from './manifest.ts';
import { analyzeWorkloads, createWorkloadDirectories } from './mixed-run.ts';
import { RetainedNodeData } from './node-data.ts';
import { publishRun } from './publish.ts';
import { recordRun, type RunContext, type RunHooks } from './record.ts';
import { adoptServerReportedSettings } from '../../plan/server-settings.ts';
import { describePlan, formatPlantedBugWarning } from './text.ts';
import { makeRunView } from './view.ts';
import type { ReadMeasurements } from '../../analysis/checks/reads.ts';
import { adaptPlanToEngine } from '../../plan/faults/engine-limits.ts';
import { type RunPlan, planRun } from '../../plan/run-plan.ts';
import type { RunPurpose } from '../../plan/purpose.ts';
import type { PlannedFault } from '../../contracts/nemesis.ts';

export const INTERRUPT_MESSAGE: string =
  'healing faults, stopping and saving results (interrupt again to exit immediately)';

export interface RunRequest {
  /** The manifest records these options, and replay commands are rendered from them. */
  readonly options: GivenOptions;
  /** Applies to this run, but not to its replays. */
  readonly unrecorded?: Partial<RunFlags>;
  /** The command line for the manifest, without `gong`. By default, it is rendered. */
  readonly argv?: readonly string[] | undefined;
  /** By default `test`. */
  readonly purpose?: RunPurpose;
  readonly hooks?: RunHooks;
}

export function resolveRunFlags({ options, unrecorded }: RunRequest): RunFlags {
  return { ...DEFAULT_RUN_FLAGS, ...options, ...unrecorded };
}

export interface RunExitAndDirectory extends ExperimentResult<
  RunJson | { readonly plan: readonly PlannedFault[] }
> {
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
  const { options, argv = ['run', ...optionsToArgs(options)], purpose, hooks = {} } = request;
  const flags = resolveRunFlags(request);
  const note = (text: string): void => sendNote(control, text);
  const isDurationDefault = (request.unrecorded?.duration ?? options.duration) === undefined;
  const clusterKind = hooks.simulation?.clusterKind;
  const planning = planRun(flags, { purpose, isDurationDefault, clusterKind });
  const planned = await waitFor(control, 'loading the target and the workload', planning);
  const isShared = planned.workloads.length > 1;
  // Of several workloads, only those without known violations stop the run.
  const expected = await loadExpectFlagFile(
    isShared ? { ...flags, stopOnViolation: false } : flags,
    note,
  );
  const adapted = await waitFor(
    control,
    'asking the container engine',
    adaptPlanToEngine(planned, note),
  );
  const plan = await waitFor(
    control,
    "reading the servers' settings",
    adoptServerReportedSettings(adapted, control.signal),
  );
  if (flags.dryRun === true) return sendPlanOnly(plan, argv, control);
  // `--max-disk` leaves no room for the archives, and they could not be marked as those of a planted bug.
  const keepsData = plan.rules.maxDiskBytes === undefined && plan.system.defect === undefined;
  using nodeData = keepsData ? new RetainedNodeData() : undefined;
  const inputs = { flags, options, argv, suite: flags.suite };
  const context = { ...(await beginRun(plan, inputs, hooks, control)), nodeData };
  const recorded = await recordRun(context);
  const excuses = { expected, honorsPromise: flags.allowDocumented === true };
  const analyzed = isShared
    ? await analyzeWorkloads(recorded, context, excuses, argv)
    : await analyzeRun(recorded.workloads[0], context, excuses);
  // The other run of a pair may still show progress.
  if (purpose !== 'pair') sendProgress(control, []);
  const published = await publishRun(analyzed, context, argv);
  return hooks.keepsReads === true ? { ...published, reads: analyzed.reads } : published;
}

/** The defect banner is not wrapped, so that its command can be copied. */
async function formatPlan(plan: RunPlan, argv: readonly string[]): Promise<EventText> {
  const text = describePlan(plan, await forecastHistorySize(plan));
  return (stream) => formatPlantedBugWarning(plan, argv) + formatForTerminal(text, stream);
}

async function sendPlanOnly(plan: RunPlan, argv: readonly string[], control: ExperimentControl) {
  sendNote(control, await formatPlan(plan, argv));
  const footprint = recordFootprint(plan.system, false);
  const json = { plan: plan.faults.planned, ...(footprint && { footprint }) };
  sendResult(control, json);
  return { exit: EXIT.pass, json };
}

async function beginRun(
  plan: RunPlan,
  inputs: Omit<ManifestInputs, 'startedAt'>,
  hooks: RunHooks,
  control: ExperimentControl,
): Promise<RunContext> {
  using _wait = control.showWait?.('preparing the run');
  const text = await formatPlan(plan, inputs.argv);
  await plan.system.clusterKind.requireAvailable?.();
  sendStart(control, INTERRUPT_MESSAGE);
  // The reports place the log lines of the nodes on the clock of the run by `startedAt`.
  const [startedAt, clock] = [new Date(), hooks.simulation?.clock ?? systemClock()];
  const paths = await createRunDirWithManifest(plan, { ...inputs, startedAt });
  const view = hooks.view ?? makeRunView(control);
  view.note(text);
  hooks.onPlanned?.(plan, paths.root);
  return { plan, paths, control, hooks, view, clock };
}

/** Creates the run directory and its manifest. Throws first if the program is not installed. */
export async function createRunDirWithManifest(
  plan: RunPlan,
  run: ManifestInputs,
): Promise<DiscardableRunDir> {
  const [{ flags, startedAt, suite }, { defect }] = [run, plan.system];
  const location = { resultsDir: flags.resultsDir, suite, seed: plan.seed, startedAt };
  const manifest = await buildManifest(plan, run);
  const paths = await createDiscardableRunDir(location);
  await writeManifest(paths.manifest, manifest);
  if (plan.workloads.length > 1) await createWorkloadDirectories(plan, run, paths);
  if (defect === undefined) return paths;
  const hasScripts = plan.faults.scripts.length > 0;
  for (const name of ['supervisor.log', ...(hasScripts ? ['hooks.log'] : [])]) {
    using log = new RunLog(path.join(paths.logsDir, name));
    log.appendEntry(describePlantedBug(defect.name));
  }
  return paths;
}
