import { existsSync } from 'node:fs';
import { hasMetricValues } from '../compare/comparison-report.ts';
import { describeMethodChoice } from '../compare/method.ts';
import { listCombinations, type PlannedSweepRun } from './matrix.ts';
import { exitOfSweepRun, type SweepRun } from './sweep-run.ts';
import { formatDuration } from '../../lib/duration.ts';
import { exitCodeName } from '../../report/index.ts';
import { sanitizeLine } from '../../report/markdown.ts';
import { EXIT, interruptExit } from '../../lib/exit-codes.ts';
import { listInterruptFailures } from '../outcome/outcome.ts';
import { buildSweepDefinition, SweepStore, sweepDirectoryPath } from './folder.ts';
import { lockFolder } from '../outcome/lock.ts';
import { planSweep, type SweepPlan, type SweepFlags, type SweepDefinition } from './plan.ts';
import { decideSweepOutcome, publishSweep } from './results.ts';
import { summarizeSweep } from './summary.ts';
import { findResumableRuns } from './resume.ts';
import {
  listVariantWarnings,
  planRunPair,
  SeriesRunner,
  type SeriesCommandLine,
  type SeriesRunSpec,
} from '../compare/series.ts';
import { refuseDataLossInSeries } from '../guards/data-loss.ts';
import { sendRemainingKeys, sendSeriesWrites } from '../guards/footprint.ts';
import { defined } from '../../lib/assert.ts';
import { markUnfinished } from '../outcome/unfinished.ts';
import type { ProgressLabel } from '../compare/live.ts';
import { type ExperimentControl, type ExperimentResult, sendNote, waitFor } from '../control.ts';
import { formatSweepTable } from './page.ts';
import { listPlannedLoadLines } from '../compare/text.ts';
import { buildCombinationLabels } from './sweep-report.ts';

/**
 * Implements `gong sweep`: compares every combination with the first one. A failed run
 * does not stop the sweep. The same command line resumes an earlier sweep, unless the store or its
 * settings have changed. Returns the worst exit code of the runs.
 */
export async function runSweepCommand(
  request: SeriesCommandLine<SweepFlags>,
  control: ExperimentControl,
): Promise<ExperimentResult> {
  const { flags, argv } = request;
  const plan = await waitFor(control, 'loading the variants', planSweep(request));
  const planned = buildSweepDefinition(plan);
  const root = sweepDirectoryPath(flags.resultsDir, planned);
  const folder = new SweepStore(root);
  const resumption = await waitFor(
    control,
    'reading the stored runs',
    findResumableRuns(folder, { plan, definition: planned }, flags),
  );
  const { done, method, outdated, warning } = resumption;
  const definition = { ...planned, method };
  const { runs, runNs } = plan;
  const missing = runs.length - done.size;
  const left = missing === 0 ? 'nothing left to run' : `about ${formatDuration(missing * runNs)}`;
  const known = done.size === 0 ? '' : `, ${done.size} already done`;
  sendNote(control, `gong sweep  ${runs.length} runs${known}: ${left}\n  ${root}\n`);
  sendNote(
    control,
    `  method: ${describeMethodChoice(method === plan.method ? plan : { method })}\n`,
  );
  const names = listCombinations(plan.dimensions).map((one) => buildCombinationLabels(one).name);
  for (const line of listPlannedLoadLines(names, plan.templates)) sendNote(control, `  ${line}\n`);
  const configs = plan.templates.map(({ config }) => config);
  sendSeriesWrites(control, configs);
  if (outdated !== undefined)
    sendNote(control, `  the stored runs are not reused: ${sanitizeLine(outdated)}\n`);
  const warnings = [warning ?? [], listVariantWarnings(plan.templates)].flat();
  for (const text of warnings) sendNote(control, `  warning: ${text}\n`);
  if (flags.dryRun === true) return { exit: EXIT.pass };
  await waitFor(
    control,
    'inspecting the running clusters',
    refuseDataLossInSeries(configs, control.signal),
  );
  if (existsSync(root)) await (await lockFolder(root, 'this sweep'))[Symbol.asyncDispose]();
  if (outdated !== undefined)
    sendNote(control, `  the stored runs were moved to ${await folder.moveToArchive()}\n`);
  await folder.initialize(definition);
  await using _lock = await lockFolder(root, 'this sweep');
  await markUnfinished(root, 'sweep', decideSweepOutcome(definition, done));
  for (const [number, run] of done) await folder.saveRun(number, run);
  const reused = [...done.values()];
  const series = new SeriesRunner(request, control, plan.metrics);
  await performRemainingRuns(series, { plan, definition, folder, done });
  sendRemainingKeys(control, configs, root);
  return await publishSweep(root, definition, {
    done,
    reused,
    warnings,
    cells: runs.length,
    argv,
    control,
    problems: listInterruptFailures(interruptExit(control.signal)),
  });
}

interface SweepState {
  readonly plan: SweepPlan;
  readonly definition: SweepDefinition;
  readonly folder: SweepStore;
  /** The finished runs by number. Each new run is added. */
  readonly done: Map<number, SweepRun>;
}

async function performRemainingRuns(series: SeriesRunner, state: SweepState): Promise<void> {
  const { plan, definition, folder, done } = state;
  const total = plan.runs.length;
  const missing = plan.runs.filter(({ number }) => !done.has(number));
  const beganMs = performance.now();
  let left = formatDuration(missing.length * plan.runNs);
  for (const [i, planned] of missing.entries()) {
    const { number, choices } = planned;
    if (series.control.signal.aborted) return;
    const name = choices.map((choice) => choice.name).join(' ');
    const run = await performSweepRun(series, state, planned, {
      title: `${done.size + 1}/${total}, ${left} left  ${name}`,
      table: formatSweepTable(summarizeSweep(definition, done, total)),
    });
    // An interrupted run is repeated when the sweep is resumed.
    const exit = exitOfSweepRun(run);
    if (!series.shouldKeepRun({ ...run, exit })) return;
    await folder.saveRun(number, run);
    done.set(number, run);
    await markUnfinished(folder.root, 'sweep', decideSweepOutcome(definition, done));
    const eachNs = ((performance.now() - beganMs) * 1e6) / (i + 1);
    left = formatDuration(eachNs * (missing.length - i - 1));
    const rest = i + 1 < missing.length ? `; ${left} left` : '';
    const status = `${hasMetricValues(run) ? '' : 'FAILED: '}${exitCodeName(exit)}`;
    sendNote(series.control, `${done.size}/${total}  ${name}  ${status}${rest}\n`);
  }
}

/**
 * In a simultaneous sweep, every run shares the machine with a run of its reference. The reference
 * itself runs beside a second copy, so that the medians of all combinations are comparable.
 */
async function performSweepRun(
  series: SeriesRunner,
  { plan, definition, folder }: SweepState,
  { number, combination, repetition }: PlannedSweepRun,
  label: ProgressLabel,
): Promise<SweepRun> {
  const specify = (variant: number, resultsDir: string): SeriesRunSpec => ({
    template: defined(plan.templates[variant], 'a combination has no run template'),
    variant,
    pair: repetition,
    // All combinations of a repetition get the same operations and faults.
    seed: `${plan.seed}-${repetition}`,
    resultsDir,
  });
  const own = specify(combination, folder.runFolder(number));
  if (definition.method !== 'simultaneous') return series.measureRun(own, label);
  const other = specify(plan.references[combination] ?? 0, folder.referenceFolder(number));
  const startsFirst = planRunPair(plan.seed, number)[0].variant === 0;
  const [first, second] = await series.measureSimultaneously(
    startsFirst ? [own, other] : [other, own],
    label,
  );
  return startsFirst ? { ...first, reference: second } : { ...second, reference: first };
}
