/** Stores, analyzes and publishes each of several workloads as a run of its own. */
import { symlink } from 'node:fs/promises';
import path from 'node:path';
import { findDecidingWorkload } from '../../report/deciding-workload.ts';
import { makeDirectories } from '../../results/make-directories.ts';
import { readManifest, updateManifest, writeManifest } from '../../results/manifest.ts';
import type { RunPaths } from '../../results/paths.ts';
import { locateWorkload } from '../../results/workloads.ts';
import { makeFileWriteError } from '../../results/write-error.ts';
import { type ExperimentEvent, nestControl } from '../control.ts';
import { type AnalyzedRun, analyzeRun, type RunExcuses } from './analyze.ts';
import { buildManifest, type ManifestInputs } from './manifest.ts';
import { publishRun } from './publish.ts';
import type { RecordedRun, RunContext } from './record.ts';
import { type RunPlan, narrowToWorkload } from '../../plan/run-plan.ts';
import { SILENT_VIEW } from './view.ts';

/**
 * Creates the directory of each workload, with a link to the logs of the nodes.
 *
 * @throws UserError (`infrastructure`, GONG-E041)
 */
export async function createWorkloadDirectories(
  plan: RunPlan,
  run: ManifestInputs,
  paths: RunPaths,
): Promise<void> {
  for (const one of plan.workloads) {
    const { root, logsDir, manifest } = locateWorkload(paths.root, one.workload.name);
    try {
      await makeDirectories(root);
      await symlink(path.relative(root, paths.logsDir), logsDir);
    } catch (cause) {
      throw makeFileWriteError(root, cause);
    }
    const { ratePerSecond } = one.load;
    const flags = { ...run.flags, ...(ratePerSecond && { rate: `${ratePerSecond}/s` }) };
    await writeManifest(
      manifest,
      await buildManifest(narrowToWorkload(plan, one), { ...run, flags }),
    );
  }
}

/**
 * Analyzes each workload and writes its reports.
 *
 * @returns the results of the workload that decides the run, with those of all
 */
export async function analyzeWorkloads(
  recorded: RecordedRun,
  context: RunContext,
  excuses: RunExcuses,
  argv: readonly string[],
): Promise<AnalyzedRun> {
  await using checkers = new AsyncDisposableStack();
  for (const one of recorded.workloads) checkers.use(one);
  const errors = new Set<unknown>();
  // The run reports once for all workloads.
  const onEvent = (event: ExperimentEvent): void => {
    if (event.type === 'error') errors.add(event.error);
    else if (event.type === 'note') context.control.onEvent(event);
  };
  const control = nestControl({ ...context.control, onEvent });
  context.view.stage('judge');
  const analyzed: (AnalyzedRun & AnalyzedRun['results'] & { name: string; directory: string })[] =
    [];
  for (const one of recorded.workloads) {
    const { name } = one.plan.workloads[0].workload;
    const paths = { ...context.paths, ...locateWorkload(context.paths.root, name) };
    const own = { ...context, plan: one.plan, paths, control, view: SILENT_VIEW };
    const copyErrors: unknown[] = [];
    await copyProgram(context.paths, paths).catch((error: unknown) => copyErrors.push(error));
    const run = await analyzeRun({ ...one, errors: [...one.errors, ...copyErrors] }, own, excuses);
    const { exit } = await publishRun(run, own, argv);
    const results = { ...run.results, outcome: { ...run.results.outcome, exit } };
    analyzed.push({
      ...run,
      ...results,
      results,
      exit,
      name,
      directory: paths.root,
    });
  }
  const { results, exit, reads, program } = findDecidingWorkload(analyzed);
  const workloads = analyzed.map(({ name, directory, results: its }) => ({
    ...its,
    name,
    directory,
  }));
  return {
    plan: recorded.plan,
    errors: [...errors],
    results: { ...results, workloads },
    exit,
    reads,
    program,
  };
}

/** The versions and the images are known only after the start of the cluster. */
async function copyProgram(from: RunPaths, to: RunPaths): Promise<void> {
  const { program, images } = await readManifest(from.manifest);
  await updateManifest(to.manifest, { ...(program && { program }), ...(images && { images }) });
}
