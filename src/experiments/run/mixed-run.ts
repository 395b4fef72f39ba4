/** Stores, analyzes and publishes each of several workloads as a run of its own. */
import { symlink } from 'node:fs/promises';
import path from 'node:path';
import { findDecidingWorkload } from '../../report/deciding-workload.ts';
import { makeDirectories } from '../../results/make-directories.ts';
import { readManifest, updateManifest, writeManifest } from '../../results/manifest.ts';
import type { RunPaths } from '../../results/paths.ts';
import { locateWorkload } from '../../results/workloads.ts';
import { makeFileWriteError } from '../../results/write-error.ts';
import type { ExperimentEvent } from '../control.ts';
import { type AnalyzedRun, analyzeRun } from './analyze.ts';
import type { KnownViolationsFile } from '../../plan/expectations.ts';
import { buildManifest, type ManifestInputs } from './manifest.ts';
import type { RunConfig } from '../../plan/run-config.ts';
import { publishRun } from './publish.ts';
import type { RecordedRun, RunContext } from './record.ts';

/**
 * Creates the directory of each workload, with a link to the logs of the nodes.
 *
 * @throws UserError (`infrastructure`, GONG-E041)
 */
export async function createWorkloadDirectories(
  { workloads = [] }: RunConfig,
  run: ManifestInputs,
  paths: RunPaths,
): Promise<void> {
  for (const config of workloads) {
    const { root, logsDir, manifest } = locateWorkload(paths.root, config.workload.name);
    try {
      await makeDirectories(root);
      await symlink(path.relative(root, paths.logsDir), logsDir);
    } catch (cause) {
      throw makeFileWriteError(root, cause);
    }
    const { ratePerSecond } = config.load;
    const flags = { ...run.flags, ...(ratePerSecond && { rate: `${ratePerSecond}/s` }) };
    await writeManifest(manifest, await buildManifest(config, { ...run, flags }));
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
  expected: KnownViolationsFile | undefined,
  argv: readonly string[],
): Promise<AnalyzedRun> {
  await using _checkers = recorded;
  const errors = new Set<unknown>();
  // The run reports once for all workloads.
  const onEvent = (event: ExperimentEvent): void => {
    if (event.type === 'error') errors.add(event.error);
    else if (event.type === 'note') context.control.onEvent(event);
  };
  const control = { ...context.control, onEvent };
  const hooks = { ...context.hooks, isQuiet: true, view: context.view };
  const view = { progress: () => {}, stage: () => {} };
  context.view.stage('judge');
  const analyzed: (AnalyzedRun & AnalyzedRun['results'] & { name: string; directory: string })[] =
    [];
  for (const one of recorded.workloads ?? []) {
    const paths = {
      ...context.paths,
      ...locateWorkload(context.paths.root, one.config.workload.name),
    };
    const own = { ...context, config: one.config, paths, control, hooks, view };
    const copyErrors: unknown[] = [];
    await copyProgram(context.paths, paths).catch((error: unknown) => copyErrors.push(error));
    const run = await analyzeRun({ ...one, errors: [...one.errors, ...copyErrors] }, own, expected);
    const { exit } = await publishRun(run, own, argv);
    const results = { ...run.results, outcome: { ...run.results.outcome, exit } };
    analyzed.push({
      ...run,
      ...results,
      results,
      exit,
      name: one.config.workload.name,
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
    config: context.config,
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
