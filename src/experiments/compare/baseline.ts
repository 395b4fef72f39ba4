import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { hasMetricValues, type MeasuredRun, describeTestedSubjects } from './comparison-report.ts';
import type { MetricDefinition } from './metrics.ts';
import {
  listSharedOptions,
  createRunTemplate,
  planRunPair,
  templateToArgs,
  type SeriesRunner,
  type VariantRunOptions,
  type SeriesCommandLine,
} from './series.ts';
import { describeHardware } from '../../results/machine.ts';
import { sendRemainingKeys } from '../guards/footprint.ts';
import { runPaths } from '../../results/paths.ts';
import { COMPARE_SUITE_NAME, createComparisonDir } from '../../results/run-dir.ts';
import { writeJson } from '../../results/atomic-file.ts';
import { ROBUST_SAMPLES_MIN } from '../../analysis/statistics/center.ts';
import { simultaneousRunsError } from './method.ts';
import { EXIT, interruptExit } from '../../lib/exit-codes.ts';
import { usageError } from '../../lib/failure-message.ts';
import {
  decideOutcome,
  listInterruptFailures,
  provedNothingReason,
  type FailureReason,
} from '../outcome/outcome.ts';
import { publishResult } from '../outcome/publish.ts';
import { outcomeText, outcomeMarkdown } from '../outcome/render.ts';
import { buildManifest } from '../run/manifest.ts';
import { type BaselineFile, type BaselineRuns, readBaseline } from './baseline-file.ts';
import { readMeasuredRun } from './measured-run.ts';
import { rejectIncomparableRuns } from './comparable.ts';
import { type ComparisonOptions, reportNewFindings } from './pairs.ts';
import { type ComparisonPlan, type CompareFlags } from './plan.ts';
import type { Manifest } from '../../results/manifest.ts';
import { plural } from '../../lib/text.ts';
import { markFinished, markUnfinished } from '../outcome/unfinished.ts';
import { type ExperimentControl, type ExperimentResult, sendResult } from '../control.ts';
import { findMetricScope, selectMetrics } from './select-metrics.ts';
import { benchSettingsForManifest } from '../bench/config.ts';
import { randomSeed } from '../../plan/inputs.ts';

/** The number of runs in a baseline. This many pairs usually resolve a small difference. */
const BASELINE_RUN_COUNT = 50;

export interface ComparisonPlanWithBaseline {
  readonly plan: ComparisonPlan;
  /** The stored runs to compare with; undefined if new runs are to be recorded. */
  readonly baselineRuns: BaselineRuns | undefined;
  /** Why the stored runs cannot decide the comparison. */
  readonly problems: readonly FailureReason[];
}

/**
 * Plans a comparison with the runs that the file stores for this machine type.
 *
 * @throws UserError (`usage`) for invalid run options, and for runs that are not comparable
 */
export async function planWithBaseline(
  file: string,
  request: SeriesCommandLine<CompareFlags>,
  control: ExperimentControl,
): Promise<ComparisonPlanWithBaseline> {
  const { flags } = request;
  if (flags.variant.length > 0) {
    throw usageError({
      code: 'GONG-E351',
      what: '--baseline cannot be used with --variant',
      why: 'the runs in the baseline file are the variant to compare against',
      fix: 'remove one of the two options; use --set to change settings',
    });
  }
  if (flags.simultaneous === true) throw simultaneousRunsError('the runs of a baseline are stored');
  const template = await createRunTemplate(request, listSharedOptions(request, flags.set));
  const metrics = selectMetrics(flags.metric, findMetricScope([template], flags.metric));
  const now = { ...template, name: 'now' };
  const planFor = (name: string): ComparisonPlan => ({
    variants: [{ ...now, name }, now],
    metrics,
    method: 'sequential',
  });
  const baseline = readBaseline(file);
  if (baseline === undefined || flags.updateBaseline === true) {
    return { plan: planFor('a new baseline'), baselineRuns: undefined, problems: [] };
  }
  const manifest = await buildBaselineManifest(template, new Date());
  const stored = baseline.machines[describeHardware()];
  if (stored === undefined) {
    const others = Object.keys(baseline.machines).join('; ') || 'none';
    const text = `${file} has no runs for this machine type; --update-baseline adds them. This machine: ${describeHardware()}. In the file: ${others}`;
    const baselineRuns = { manifest, seed: '0', runs: [] };
    return { plan: planFor('the baseline'), baselineRuns, problems: [provedNothingReason(text)] };
  }
  rejectIncomparableRuns([stored.manifest, manifest], flags.force === true, control);
  const [{ name, title }] = metrics;
  const runs = await backfillMetricValues(stored.runs, metrics);
  const usable = runs.filter(({ values }) => typeof values[name] === 'number');
  const text = `${file} has ${usable.length} runs with ${title}, and a comparison needs ${ROBUST_SAMPLES_MIN}; --update-baseline records new ones`;
  return {
    plan: planFor(`the baseline of ${stored.manifest.startedAt.slice(0, 10)}`),
    baselineRuns: { ...stored, runs: usable },
    problems: usable.length < ROBUST_SAMPLES_MIN ? [provedNothingReason(text)] : [],
  };
}

/** Reads metrics that the baseline lacks from its run directories, if they still exist. */
async function backfillMetricValues(
  runs: readonly MeasuredRun[],
  metrics: readonly MetricDefinition[],
): Promise<readonly MeasuredRun[]> {
  const completed: MeasuredRun[] = [];
  for (const run of runs) {
    const { directory, values, operations, variant, pair } = run;
    const isComplete = operations !== undefined && metrics.every(({ name }) => name in values);
    const isReadable = directory !== null && existsSync(runPaths(directory).manifest);
    const read =
      isComplete || !isReadable
        ? run
        : await readMeasuredRun(directory, { variant, pair }, metrics);
    completed.push({ ...read, ...run, values: { ...read.values, ...values } });
  }
  return completed;
}

/** Performs the baseline runs and stores those that passed in the file. */
export async function recordBaseline(
  series: SeriesRunner,
  { plan, maxTime }: ComparisonOptions,
  { file, flags }: { readonly file: string; readonly flags: CompareFlags },
): Promise<ExperimentResult> {
  const { control } = series;
  const seed = flags.seed ?? randomSeed();
  const startedAt = new Date();
  const [template] = plan.variants;
  const manifest = await buildBaselineManifest(template, startedAt);
  const location = { resultsDir: flags.resultsDir, seed, startedAt };
  const { root, folders } = await createComparisonDir(location, ['baseline', 'now']);
  const subject = 'the new baseline';
  await markUnfinished(root, 'comparison');
  const runs: MeasuredRun[] = [];
  const endMs = performance.now() + maxTime.ns / 1e6;
  while (runs.length < BASELINE_RUN_COUNT && (runs.length === 0 || performance.now() < endMs)) {
    const pair = runs.length + 1;
    const run = await series.measureRun(
      { template, variant: 0, pair, seed: planRunPair(seed, pair)[0].seed, resultsDir: folders[0] },
      { title: `run ${pair} of ${BASELINE_RUN_COUNT}` },
    );
    if (series.shouldKeepRun(run)) {
      runs.push(run);
      await reportNewFindings(control, root, { names: [subject], runs }, [run]);
    }
    if (control.signal.aborted || !hasMetricValues(run)) break;
  }
  const decided = decideOutcome(
    runs.map((run) => ({ ...run, subject })),
    listInterruptFailures(interruptExit(control.signal)),
  );
  const isComplete = !control.signal.aborted && runs.every(hasMetricValues);
  const passed = isComplete ? runs.filter(({ exit }) => exit === EXIT.pass) : [];
  let recorded = 0;
  const writeBaseline = async (): Promise<void> => {
    if (passed.length === 0) return;
    const known = readBaseline(file)?.machines;
    const machines = { ...known, [describeHardware()]: { manifest, seed, runs: passed } };
    await writeJson(file, { schema: 1, machines } satisfies BaselineFile);
    recorded = passed.length;
    const type = flags.json === true ? 'note' : 'text';
    control.onEvent({ type, text: `${describeSavedBaseline(file, recorded).join('\n')}\n` });
  };
  const { outcome } = await publishResult(control, {
    outcome: decided,
    markdown: (final) =>
      outcomeMarkdown(recorded === 0 ? 'no baseline was recorded' : 'new baseline', final, [
        ...describeTestedSubjects(runs, seed),
        ...(recorded === 0 ? [] : describeSavedBaseline(file, recorded)),
      ]),
    before: [
      writeBaseline,
      // A recorded baseline has no reports that would replace those of the unfinished result.
      () => rm(join(root, 'junit.xml'), { force: true }).then(() => markFinished(root)),
    ],
  });
  sendRemainingKeys(control, [template.config], root);
  const json = { schema: 1, ...outcome, baseline: file, recorded, directory: root };
  sendResult(control, json, outcomeText(outcome));
  return { exit: outcome.exit, json };
}

function buildBaselineManifest(template: VariantRunOptions, startedAt: Date): Promise<Manifest> {
  const { config, flags, options, bench } = template;
  const argv = templateToArgs(template);
  const settings = bench ? benchSettingsForManifest(bench.config) : {};
  return buildManifest(config, {
    flags,
    options,
    argv,
    settings,
    startedAt,
    suite: COMPARE_SUITE_NAME,
  });
}

function describeSavedBaseline(file: string, count: number): readonly string[] {
  const next =
    count < ROBUST_SAMPLES_MIN
      ? `warning: a comparison needs ${ROBUST_SAMPLES_MIN} runs and would end with exit code 5; repeat with --update-baseline and a longer --max-time`
      : 'run the same command again to compare with this baseline';
  return [`recorded ${plural(count, 'run')} as the baseline for this machine type: ${file}`, next];
}
